// Red-black over-relaxation of a learned variational step, and its gradients; see `swept` in mdflow/kernels/sweeps.py.
// Equations are (2 colours, 9, count). Solutions and their gradients are (2, margin + count + margin), for u and v.

#include "lanes.h"

enum { CONSTANT = 0, DIAGONAL = 2, ACROSS = 4, TIES = 5, TERMS = 9 };

// Up to LANES cells of one colour. `solutions` has the other colour's latest one, behind this colour's.
struct Cells {
    long around[4];  // where the neighbours are: to the right, below, to the left and above
    Lanes terms[TERMS], neighbours[2][4], pull[2], before[2], change[2];

    Cells(const float *equations, const float *solutions, long colour, long first, long count, long margin)
    {
        const long line = count + 2 * margin, left = count - first, steps[4] = {0, margin - 1, -1, -margin};
        for (int i = 0; i < TERMS; i++) terms[i] = load_some(equations + (colour * TERMS + i) * count + first, left);
        for (int axis = 0; axis < 2; axis++) {
            before[axis] = load_some(solutions + axis * line + margin + first, left);
            pull[axis] = terms[CONSTANT + axis];
            for (int i = 0; i < 4; i++) {
                around[i] = margin + first + colour + steps[i];
                neighbours[axis][i] = load_some(solutions + (2 + axis) * line + around[i], left);
                pull[axis] += terms[TIES + i] * neighbours[axis][i];
            }
        }
        for (int axis = 0; axis < 2; axis++)
            change[axis] = terms[DIAGONAL + axis] * pull[axis] + terms[ACROSS] * pull[1 - axis] - before[axis];
    }
};

// `solutions` are 2 + halves, all zero. Each half sweep writes the next one.
extern "C" void sweep(const float *equations, const float *beyond, float *solutions, long halves, long count, long margin,
                      int)
{
    const long line = count + 2 * margin;
    for (long half = 0; half < halves; half++, solutions += 2 * line)
        for (long first = 0; first < count; first += LANES) {
            const Cells cells(equations, solutions, half % 2, first, count, margin);
            for (int axis = 0; axis < 2; axis++)
                store_some(solutions + (4 + axis) * line + margin + first,
                           cells.before[axis] + beyond[half] * cells.change[axis], count - first);
        }
}

// `of_found` has the gradients of both colours' last solutions, and is used up. Those of the equations are added.
extern "C" void sweep_gradients(const float *equations, const float *beyond, const float *solutions, float *of_found,
                                float *of_equations, float *of_beyond, long halves, long count, long margin, int)
{
    const long line = count + 2 * margin;
    for (long half = halves - 1; half >= 0; half--) {
        const long colour = half % 2;
        float *own = of_found + colour * 2 * line + margin, *other = of_found + (1 - colour) * 2 * line;
        Lanes of_far = {};
        for (long first = 0; first < count; first += LANES) {
            const Cells cells(equations, solutions + half * 2 * line, colour, first, count, margin);
            const long left = count - first;
            Lanes of_change[2], of_terms[TERMS] = {};
            for (int axis = 0; axis < 2; axis++) {
                const Lanes of_own = load_some(own + axis * line + first, left);
                of_far += of_own * cells.change[axis];
                of_change[axis] = beyond[half] * of_own;
                store_some(own + axis * line + first, of_own - of_change[axis], left);
            }
            for (int axis = 0; axis < 2; axis++) {
                const Lanes of_pull =
                    cells.terms[DIAGONAL + axis] * of_change[axis] + cells.terms[ACROSS] * of_change[1 - axis];
                of_terms[CONSTANT + axis] = of_pull;
                of_terms[DIAGONAL + axis] = of_change[axis] * cells.pull[axis];
                of_terms[ACROSS] += of_change[1 - axis] * cells.pull[axis];
                for (int i = 0; i < 4; i++) {
                    of_terms[TIES + i] += of_pull * cells.neighbours[axis][i];
                    add_some(other + axis * line + cells.around[i], of_pull * cells.terms[TIES + i], left);
                }
            }
            for (int i = 0; i < TERMS; i++) add_some(of_equations + (colour * TERMS + i) * count + first, of_terms[i], left);
        }
        of_beyond[half] = sum_of(of_far);
    }
}
