// A flow brought nearer to what two gray images show: their gradients stay as they are along it, and it is smooth but
// where it or the image has an edge (Brox et al., ECCV 2004, without their term of brightness). The equations are solved
// by successive over-relaxation in the order of a chessboard. All sweeps pass over the image at once, each a row behind
// the one before, so that what a row needs is still in the processor's cache. Rows are kept as their even columns and
// their odd ones: so the fields of one colour, and the neighbours that they look at, are loaded at one go.

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <memory>

#include "arithmetic.h"

// Rows of numbers from `low` on, with room on both sides for the neighbours of each; of a ring the oldest are replaced.
class Rows {
    long half, count, low;  // half: of a row, its even or its odd columns
    std::unique_ptr<float[]> numbers;
    float *first;

  public:
    Rows(long width, long low, long count)
        : half((width / 2 + LANES) / LANES * LANES + 2 * LANES),
          count(count),
          low(low),
          numbers(new float[2 * half * count + LANES])
    {
        const uintptr_t size = LANES * sizeof(float), start = reinterpret_cast<uintptr_t>(numbers.get());
        first = reinterpret_cast<float *>((start + size - 1) / size * size) + LANES;
    }
    // Where the values lie that are `step` columns beside every other one, from column `odd` on.
    float *at(long row, int odd, int step = 0) const
    {
        const int column = odd + step;
        return first + ((row - low) % count * 2 + (column & 1)) * half + (column >> 1);
    }
    float &operator()(long row, long column) const { return at(row, column & 1)[column >> 1]; }

    void take(long row, const float *values, long width) const
    {
        float *even = at(row, 0), *odd = at(row, 1);
        long i = 0;
        for (; 2 * (i + LANES) <= width; i += LANES) {
            const Lanes a = load(values + 2 * i), b = load(values + 2 * i + LANES);
            store(even + i, every_other<0>(a, b, EVERY_LANE)), store(odd + i, every_other<1>(a, b, EVERY_LANE));
        }
        for (long x = 2 * i; x < width; x++) (*this)(row, x) = values[x];
        extend(row, width);
    }
    void give(long row, float *values, long width) const
    {
        const float *even = at(row, 0), *odd = at(row, 1);
        long i = 0;
        for (; 2 * (i + LANES) <= width; i += LANES) {
            const Lanes a = load(even + i), b = load(odd + i);
            store(values + 2 * i, by_turns<0>(a, b, EVERY_LANE));
            store(values + 2 * i + LANES, by_turns<LANES / 2>(a, b, EVERY_LANE));
        }
        for (long x = 2 * i; x < width; x++) values[x] = (*this)(row, x);
    }
    // The last value again at the right of `width`, and at the left the first.
    void extend(long row, long width) const
    {
        const float left = (*this)(row, 0), right = (*this)(row, width - 1);
        for (int odd = 0; odd < 2; odd++) {
            float *values = at(row, odd);
            std::fill_n(values - LANES, LANES, left);
            std::fill(values + (width - odd + 1) / 2, values + half - LANES, right);
        }
    }
    void clear(long row) const { std::fill_n(at(row, 0) - LANES, 2 * half, 0.0f); }
    void copy(long from, long to) const { std::copy_n(at(from, 0) - LANES, 2 * half, at(to, 0) - LANES); }
};

struct Energy {
    float smoothness, softness, edge, flat, beyond;  // see mdflow/kernels/refinement.py
};

struct Images {
    const float *gray1, *gray2;
    long height, width;
};

// The equations of the rows `low` to `high`, and the flow that solves them.
class System {
    const Images images;
    const Energy energy;
    const long low, high, width;
    const int sweeps;
    Rows u0, v0, u, v;  // the flow that was given, and that so far
    Rows mean, change;  // of image 1 and image 2 seen along the flow that was given
    // Rings of rows: how strongly a pixel is tied to the next one and to that below, and its equation, solved.
    Rows next, below, inverse11, inverse12, inverse22, constant1, constant2;

    Rows rows(long beyond = 0) const { return Rows(width, low - beyond, high - low + 2 * beyond); }
    Rows ring() const { return Rows(width, low - 1, 2 * sweeps + 2); }

  public:
    System(const Images &images, const Energy &energy, const float *flow, long low, long high, int sweeps)
        : images(images),
          energy(energy),
          low(low),
          high(high),
          width(images.width),
          sweeps(sweeps),
          u0(rows()),
          v0(rows()),
          u(rows()),
          v(rows()),
          mean(rows(2)),
          change(rows(2)),
          next(ring()),
          below(ring()),
          inverse11(ring()),
          inverse12(ring()),
          inverse22(ring()),
          constant1(ring()),
          constant2(ring())
    {
        const std::unique_ptr<float[]> means(new float[width + LANES]), changes(new float[width + LANES]);
        for (long y = low; y < high; y++) {
            const float *along = flow + y * width, *down = along + images.height * width;
            for (const Rows *map : {&u0, &u}) map->take(y, along, width);
            for (const Rows *map : {&v0, &v}) map->take(y, down, width);
            look(y, along, down, means.get(), changes.get());
            mean.take(y, means.get(), width), change.take(y, changes.get(), width);
        }
        for (const Rows *rows : {&mean, &change})
            for (int i = 1; i <= 2; i++) rows->copy(low, low - i), rows->copy(high - 1, high - 1 + i);
    }

    void solve() const
    {
        below.clear(low - 1);
        for (long y = low; y < high + 2 * sweeps; y++) {
            if (y < high) {
                tie(y);
                for (int odd = 0; odd < 2; odd++) equate(y, odd);
            }
            for (int sweep = 0; sweep < 2 * sweeps; sweep++)
                if (y - sweep >= low && y - sweep < high) relax(y - sweep, (y + 1) & 1);
        }
    }

    // Rows of the solution, into a flow (2, height, width).
    void give(float *flow, long first, long last) const
    {
        for (long y = first; y < last; y++) {
            u.give(y, flow + y * width, width);
            v.give(y, flow + (images.height + y) * width, width);
        }
    }

  private:
    // Bilinear values of image 2 along a row of the flow, its edge outside.
    void look(long y, const float *along, const float *down, float *means, float *changes) const
    {
        const float *gray1 = images.gray1 + y * width, *gray2 = images.gray2;
        typedef double Twos __attribute__((vector_size(sizeof(Lanes))));  // two neighbours in each lane
        const auto some = [&](int x, size_t bytes) __attribute__((always_inline)) {
            Lanes u = {}, v = {}, own = {};
            std::memcpy(&u, along + x, bytes), std::memcpy(&v, down + x, bytes), std::memcpy(&own, gray1 + x, bytes);
            const Lanes column = within(counted_from(x) + u, 0, width - 1), row = within(float(y) + v, 0, images.height - 1);
            const Wholes left = wholes(within(column, 0, width - 2)), top = wholes(within(row, 0, images.height - 2));
            const auto between = [&](const float *image) {
                Twos twos[2];
#pragma GCC unroll 16
                for (int i = 0; i < LANES; i++) {
                    double two;
                    std::memcpy(&two, image + top[i] * width + left[i], sizeof two);
                    twos[2 * i / LANES][i % (LANES / 2)] = two;
                }
                const Lanes first = every_other<0>((Lanes)twos[0], (Lanes)twos[1], EVERY_LANE);
                return first +
                       (column - floats(left)) * (every_other<1>((Lanes)twos[0], (Lanes)twos[1], EVERY_LANE) - first);
            };
            const Lanes above = between(gray2), value = above + (row - floats(top)) * (between(gray2 + width) - above);
            store(means + x, 0.5f * (value + own)), store(changes + x, value - own);
        };
        int x = 0;
        for (; x + LANES <= width; x += LANES) some(x, sizeof(Lanes));
        if (x < width) some(x, (width - x) * sizeof(float));
    }

    void tie(long y) const
    {
        const bool lowest = y == high - 1;
        const float soft = energy.softness * energy.softness, sharp = 1 / (energy.edge * energy.edge);
        u.extend(y, width), v.extend(y, width);
        for (int odd = 0; odd < 2; odd++) {
            const float *u1 = u.at(y, odd), *u2 = u.at(y, odd, 1), *u3 = u.at(y + !lowest, odd);
            const float *v1 = v.at(y, odd), *v2 = v.at(y, odd, 1), *v3 = v.at(y + !lowest, odd);
            const float *gray1 = mean.at(y, odd), *gray2 = mean.at(y, odd, 1), *gray3 = mean.at(y + 1, odd);
            float *to_next = next.at(y, odd), *to_below = below.at(y, odd);
            for (long i = 0; 2 * i + odd < width; i += LANES) {
                const Lanes a = load(u1 + i), b = load(v1 + i), gray = load(gray1 + i);
                const Lanes slope = squared(load(u2 + i) - a) + squared(load(v2 + i) - b) + squared(load(u3 + i) - a) +
                                    squared(load(v3 + i) - b) + soft;
                const Lanes edge1 = 1 + sharp * squared(load(gray2 + i) - gray);
                const Lanes edge2 = 1 + sharp * squared(load(gray3 + i) - gray);
                store(to_next + i, energy.smoothness * inverse_root(slope * edge1));
                store(to_below + i, energy.smoothness * inverse_root(slope * edge2));
            }
        }
        next(y, -1) = next(y, width - 1) = 0;
        if (lowest) below.clear(y);
    }

    void equate(long y, int odd) const
    {
        const auto pixel = [&](const Rows &map, int down, int right) { return map.at(y + down, odd, right); };
        const float *gray = pixel(mean, 0, 0), *left = pixel(mean, 0, -2), *right = pixel(mean, 0, 2);
        const float *above = pixel(mean, -2, 0), *under = pixel(mean, 2, 0);
        const float *corner1 = pixel(mean, -1, -1), *corner2 = pixel(mean, -1, 1);
        const float *corner3 = pixel(mean, 1, -1), *corner4 = pixel(mean, 1, 1);
        const float *change1 = pixel(change, 0, -1), *change2 = pixel(change, 0, 1);
        const float *change3 = pixel(change, -1, 0), *change4 = pixel(change, 1, 0);
        const float *tie1 = pixel(next, 0, -1), *tie2 = pixel(next, 0, 0);
        const float *tie3 = pixel(below, -1, 0), *tie4 = pixel(below, 0, 0);
        const float *given1 = pixel(u0, 0, 0), *given2 = pixel(v0, 0, 0);
        const float *found1 = pixel(u, 0, 0), *found2 = pixel(v, 0, 0);
        const float last_column = width - 1, last_row = images.height - 1;
        float *i11 = pixel(inverse11, 0, 0), *i12 = pixel(inverse12, 0, 0), *i22 = pixel(inverse22, 0, 0);
        float *c1 = pixel(constant1, 0, 0), *c2 = pixel(constant2, 0, 0);
        Lanes column;
        for (int i = 0; i < LANES; i++) column[i] = 2 * i + odd;
        for (long i = 0; 2 * i + odd < width; i += LANES, column += 2 * LANES) {
            const Lanes twice = 2 * load(gray + i);
            const Lanes xx = 0.25f * (load(left + i) + load(right + i) - twice);
            const Lanes yy = 0.25f * (load(above + i) + load(under + i) - twice);
            const Lanes xy = 0.25f * (load(corner4 + i) + load(corner1 + i) - load(corner3 + i) - load(corner2 + i));
            const Lanes xt = 0.5f * (load(change2 + i) - load(change1 + i));
            const Lanes yt = 0.5f * (load(change4 + i) - load(change3 + i));
            // How far the gradient along the flow is from that of image 1, to first order, in pixels.
            const Lanes a = load(given1 + i), b = load(given2 + i), du = load(found1 + i) - a, dv = load(found2 + i) - b;
            const Lanes flat = squared(xy) + energy.flat * energy.flat;
            const Lanes unit1 = squared(inverse_root(xx * xx + flat)), unit2 = squared(inverse_root(yy * yy + flat));
            const Lanes error1 = xt + xx * du + xy * dv, error2 = yt + xy * du + yy * dv;
            const Lanes robust = inverse_root(error1 * error1 * unit1 + error2 * error2 * unit2 + 0.01f);
            // Nothing is known of what leaves the frame.
            const Lanes end = column + a, row = float(y) + b;
            const Lanes known = (end >= 0) & (end <= last_column) & (row >= 0) & (row <= last_row) ? robust : Lanes{};
            const Lanes weight1 = known * unit1, weight2 = known * unit2;
            const Lanes a11 = weight1 * xx * xx + weight2 * xy * xy, a12 = xy * (weight1 * xx + weight2 * yy);
            const Lanes a22 = weight1 * xy * xy + weight2 * yy * yy;
            store(c1 + i, a11 * a + a12 * b - weight1 * xx * xt - weight2 * xy * yt);
            store(c2 + i, a12 * a + a22 * b - weight1 * xy * xt - weight2 * yy * yt);
            const Lanes ties = load(tie1 + i) + load(tie2 + i) + load(tie3 + i) + load(tie4 + i) + 1e-6f;
            const Lanes b11 = a11 + ties, b22 = a22 + ties, whole = 1 / (b11 * b22 - a12 * a12);
            store(i11 + i, b22 * whole), store(i12 + i, -a12 * whole), store(i22 + i, b11 * whole);
        }
    }

    // Every other pixel of the row goes beyond what its neighbours ask of it.
    void relax(long y, int odd) const
    {
        const float beyond = energy.beyond;
        const long above = std::max(y - 1, low), under = std::min(y + 1, high - 1);
        const float *u1 = u.at(y, odd, -1), *u2 = u.at(y, odd, 1), *u3 = u.at(above, odd), *u4 = u.at(under, odd);
        const float *v1 = v.at(y, odd, -1), *v2 = v.at(y, odd, 1), *v3 = v.at(above, odd), *v4 = v.at(under, odd);
        const float *tie1 = next.at(y, odd, -1), *tie2 = next.at(y, odd);
        const float *tie3 = below.at(y - 1, odd), *tie4 = below.at(y, odd);
        const float *i11 = inverse11.at(y, odd), *i12 = inverse12.at(y, odd), *i22 = inverse22.at(y, odd);
        const float *c1 = constant1.at(y, odd), *c2 = constant2.at(y, odd);
        float *along = u.at(y, odd), *down = v.at(y, odd);
        for (long i = 0; 2 * i + odd < width; i += LANES) {
            const Lanes w1 = load(tie1 + i), w2 = load(tie2 + i), w3 = load(tie3 + i), w4 = load(tie4 + i);
            const Lanes pull1 = load(c1 + i) + w1 * load(u1 + i) + w2 * load(u2 + i) + w3 * load(u3 + i) + w4 * load(u4 + i);
            const Lanes pull2 = load(c2 + i) + w1 * load(v1 + i) + w2 * load(v2 + i) + w3 * load(v3 + i) + w4 * load(v4 + i);
            const Lanes a = load(along + i), b = load(down + i), across = load(i12 + i);
            store(along + i, a + beyond * (load(i11 + i) * pull1 + across * pull2 - a));
            store(down + i, b + beyond * (across * pull1 + load(i22 + i) * pull2 - b));
        }
    }
};

// flow and result (2, height, width) in pixels, images of at least 2x2. Each thread solves rows of its own, and as many
// more on both sides as sweeps can reach over: the result is the same by any number of threads.
extern "C" void refine_flow(const float *gray1, const float *gray2, const float *flow, float *result, long height,
                            long width, long points, long sweeps, float smoothness, float softness, float edge, float flat,
                            float beyond, int threads)
{
    const Images images{gray1, gray2, height, width};
    threads = std::clamp<long>(height / (4 * sweeps + 1), 1, threads);
#pragma omp parallel for schedule(static, 1) num_threads(threads)
    for (int part = 0; part < threads; part++) {
        const long first = height * part / threads, last = height * (part + 1) / threads;
        const long reach = 2 * sweeps * points + 2;
        const long low = std::max(0l, first - reach), high = std::min(height, last + reach);
        const System system(images, Energy{smoothness, softness, edge, flat, beyond}, flow, low, high, sweeps);
        for (long point = 0; point < points; point++) system.solve();
        system.give(result, first, last);
    }
}
