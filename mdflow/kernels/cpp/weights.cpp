// The weights of a convolution by minimal filtering: to their values at the places, and their gradient back from there.

#include "tiles.h"

// Tiles that the gradient takes up at once. Few sums stay in the cache beside few tiles; many have to be fetched for each.
constexpr long block_for(int places, long sums) { return places == 1 ? 128 : sums < 400000 ? 24 : 64; }

// Where a weight is: the distance in memory from one output, and one input, to the next; whether taps run backwards.
struct Weights {
    long output_step, input_step;
    bool turned;
};

template <int high, int wide>
static void transform_all(const Shape &shape, const float *from, Weights order, float *values, int threads)
{
    constexpr int rows = taps_of(high), columns = taps_of(wide), taps = rows * columns, places = high * wide;
    const long inputs = shape.group_inputs(), outputs = shape.group_outputs(), width = rounded_up(outputs, PANEL);
    const long count = shape.outputs * inputs * taps;
#pragma omp parallel for schedule(static) collapse(3) num_threads(threads)
    for (long group = 0; group < shape.groups; group++)
        for (long column = 0; column < width; column += PANEL)
            for (long input = 0; input < inputs; input++)
                for (long output = column; output < column + PANEL; output += LANES) {
                    Lanes kernel[LANES < taps ? 2 * LANES : LANES], half[high * columns], line[8];
                    const long first =
                        group * inputs * outputs * taps + input * order.input_step + output * order.output_step;
                    for (int tap = 0; tap < taps; tap += LANES) {
                        for (long lane = 0; lane < LANES; lane++) {
                            const long at = first + lane * order.output_step + tap;
                            kernel[tap + lane] = output + lane < outputs ? load_some(from + at, count - at) : Lanes{};
                        }
                        transpose(kernel + tap);
                    }
                    if (order.turned) std::reverse(kernel, kernel + taps);
                    float *panel = values + (group * places * width + output / PANEL * PANEL) * inputs;
                    for (int j = 0; j < columns; j++) {
                        for (int i = 0; i < rows; i++) line[i] = kernel[i * columns + j];
                        transform_taps<high>(line, half + j, columns);
                    }
                    for (int i = 0; i < high; i++) {
                        transform_taps<wide>(half + i * columns, line, 1);
                        for (int j = 0; j < wide; j++) {
                            float *to = panel + (i * wide + j) * width * inputs + input * PANEL + output % PANEL;
                            __builtin_prefetch(to + 2 * PANEL, 0, 2);
                            store(to, line[j]);
                        }
                    }
                }
}

// To (groups, places, panels of outputs, inputs, PANEL). `weights` are (outputs, inputs of a group, taps); `turned`: of
// the convolution whose outputs' gradients they take to those of its inputs, (inputs, outputs of a group, taps).
extern "C" void transform_weights(const float *weights, float *values, long inputs, long outputs, long groups, int rows,
                                  int columns, int turned, int threads)
{
    Shape shape{1, 1, 1, inputs, outputs, groups};
    with_places(rows, columns, [&](auto high, auto wide) {
        constexpr long count = taps_of(high.value) * taps_of(wide.value);
        Weights order = turned ? Weights{count, shape.group_outputs() * count, true}
                               : Weights{shape.group_inputs() * count, count, false};
        transform_all<high.value, wide.value>(shape, weights, order, values, threads);
    });
}

extern "C" int panel() { return PANEL; }

// The sums of up to LANES inputs and outputs, `step` numbers from place to place, to the gradient of their weights,
// `output_step` from output to output.
template <int high, int wide>
static inline void restore_gradient(const float *sums, long step, float *gradient, long output_step, long inputs,
                                    long outputs)
{
    constexpr int rows = taps_of(high), columns = taps_of(wide), taps = rows * columns;
    Lanes kernels[LANES * taps] = {};
    for (long input = 0; input < inputs; input++, sums += PANEL) {
        Lanes line[8], half[rows * wide];
        for (int j = 0; j < wide; j++) {
            for (int i = 0; i < high; i++) line[i] = load(sums + (i * wide + j) * step);
            restore_taps<high>(line, half + j, wide);
        }
        for (int i = 0; i < rows; i++) restore_taps<wide>(half + i * wide, kernels + input * taps + i * columns, 1);
    }
    for (long first = 0; first < inputs * taps; first += LANES) {
        transpose(kernels + first);
        for (long output = 0; output < outputs; output++)
            store_some(gradient + output * output_step + first, kernels[first + output], inputs * taps - first);
    }
}

// The gradient of one group's weights; x, the outputs' gradient and the result begin at that group.
template <int high, int wide>
static void sum_gradients(const Shape &shape, const float *x, const float *gradient, float *result, int threads)
{
    const Tiles<high, wide> tiles(shape);
    constexpr int places = high * wide, taps = taps_of(high) * taps_of(wide);
    const long inputs = shape.group_inputs(), outputs = shape.group_outputs();
    const long lines = rounded_up(inputs, ROWS / 3), width = rounded_up(outputs, PANEL);
    const long block = block_for(places, places * lines * width), sum_plane = apart(lines * width);
    static thread_local Floats kept_values, kept_sums;
    const long value_count = rounded_up(lines, CACHE_LINE), step = apart(value_count + outputs), plane = apart(block * step);
    float *values = room(kept_values, places * plane), *gradients = values + value_count;  // side by side for each tile
    float *sums = room(kept_sums, places * sum_plane);  // (places, panels of outputs, lines, PANEL)
    const Floats nothing(std::max(inputs, outputs));
    if (!tiles.count) std::fill_n(sums, places * sum_plane, 0.0f);
#pragma omp parallel num_threads(threads)
    {
        for (long start = 0; start < tiles.count; start += block) {
            const long count = std::min(block, tiles.count - start);
#pragma omp for schedule(static)
            for (long tile = 0; tile < count; tile++) {
                const float *pixels[places];
                tiles.locate_inputs(start + tile, x, shape.inputs, nothing.data(), pixels);
                transform_tile<high, wide, false>(pixels, inputs, values + tile * step, plane);
                tiles.locate_outputs(start + tile, gradient, shape.outputs, nothing.data(), pixels);
                transform_tile<high, wide, true>(pixels, outputs, gradients + tile * step, plane);
            }
#pragma omp for schedule(static) collapse(2)
            for (long place = 0; place < places; place++)
                for (long column = 0; column < width; column += PANEL)
                    for (long line = 0; line < lines; line += ROWS) {
                        const long first = place * plane, done = (column / PANEL * lines + line) / ROWS;
                        const float *ahead = values + first + plane + std::min(done * CACHE_LINE, step) * count;
                        float *total = sums + place * sum_plane + column * lines + line * PANEL;
                        multiply({values + first + line, 1, step, gradients + first + column, step, count, total, PANEL,
                                  start > 0, ahead},
                                 lines - line, outputs - column);
                    }
        }
#pragma omp for schedule(static) collapse(2)
        for (long output = 0; output < outputs; output += LANES)
            for (long input = 0; input < inputs; input += LANES)
                restore_gradient<high, wide>(sums + (output / PANEL * lines + input) * PANEL + output % PANEL, sum_plane,
                                             result + (output * inputs + input) * taps, inputs * taps,
                                             std::min<long>(LANES, inputs - input), std::min<long>(LANES, outputs - output));
    }
}

// The gradient (outputs, inputs of a group, taps) of the weights, from inputs x and the gradient of the outputs.
extern "C" void weight_gradient(const float *x, const float *gradient, float *result, long batch, long height, long width,
                                long inputs, long outputs, long groups, int rows, int columns, int threads)
{
    Shape shape{batch, height, width, inputs, outputs, groups};
    for (long group = 0; group < groups; group++) {
        const long input = group * shape.group_inputs(), output = group * shape.group_outputs();
        float *own = result + output * shape.group_inputs() * rows * columns;
        with_places(rows, columns, [&](auto high, auto wide) {
            sum_gradients<high.value, wide.value>(shape, x + input, gradient + output, own, threads);
        });
    }
}
