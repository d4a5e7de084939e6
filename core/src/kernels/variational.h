// A flow brought nearer to what two gray images show: their gradients stay as they are along it, and it is smooth but
// where it or the image has an edge (Brox et al., ECCV 2004, without their term of brightness). The equations are solved
// by successive over-relaxation in the order of a chessboard. All sweeps pass over the image at once, each a row behind
// the one before, so that what a row needs is still in the processor's cache. Rows are kept as their even columns and
// their odd ones: so the fields of one colour, and the neighbours that they look at, are loaded at one go.

#pragma once

#include "arithmetic.h"

namespace mdflow {
namespace {

// The last rows of a map, with room on both sides for the neighbours of each number.
class Rows {
    const int half, count;  // half: of a row, its even or its odd columns
    const Buffer<float> numbers = Buffer<float>::zeros(Index(2) * half * count);

  public:
    Rows(int width, int count) : half((width / 2 + LANES) / LANES * LANES + 2 * LANES), count(count) {}

    // Where the values lie that are `step` columns beside every other one, from column `odd` on.
    float *at(int row, int odd, int step = 0) const
    {
        const int column = odd + step;
        return numbers.get() + ((row + count) % count * 2 + (column & 1)) * half + LANES + (column >> 1);
    }
    float &operator()(Index row, Index column) const { return at(row, column & 1)[column >> 1]; }

    void take(Index row, const float *values, Index width) const
    {
        float *even = at(row, 0), *odd = at(row, 1);
        Index i = 0;
        for (; 2 * (i + LANES) <= width; i += LANES) {
            const Lanes a = load(values + 2 * i), b = load(values + 2 * i + LANES);
            store(even + i, every_other<0>(a, b)), store(odd + i, every_other<1>(a, b));
        }
        for (Index x = 2 * i; x < width; x++) (*this)(row, x) = values[x];
        extend(row, width);
    }
    void give(Index row, float *values, Index width) const
    {
        const float *even = at(row, 0), *odd = at(row, 1);
        Index i = 0;
        for (; 2 * (i + LANES) <= width; i += LANES) {
            const Lanes a = load(even + i), b = load(odd + i);
            store(values + 2 * i, by_turns<0>(a, b, EVERY_LANE));
            store(values + 2 * i + LANES, by_turns<LANES / 2>(a, b, EVERY_LANE));
        }
        for (Index x = 2 * i; x < width; x++) values[x] = (*this)(row, x);
    }
    // The last value again at the right of `width`, and at the left the first.
    void extend(Index row, Index width) const
    {
        const float left = (*this)(row, 0), right = (*this)(row, width - 1);
        for (int odd = 0; odd < 2; odd++) {
            float *values = at(row, odd);
            std::fill_n(values - LANES, LANES, left);
            std::fill(values + (width - odd + 1) / 2, values + half - LANES, right);
        }
    }
    void clear(Index row) const { std::fill_n(at(row, 0) - LANES, 2 * half, 0.0f); }
};

struct Energy {
    float smoothness, softness, edge, flat, beyond;  // see mdflow/kernels/variational.py
};

struct Images {
    const float *gray1, *gray2;
    int height, width;
};

// The equations around a flow so far, and the flow that solves them.
class System {
    const Images images;
    const Energy energy;
    const int height = images.height, width = images.width, halves;  // halves of sweeps
    const Rows u0{width, 1}, v0{width, 1};                           // the flow that was given
    const Rows u{width, halves + 2}, v{width, halves + 2};           // and that so far
    const Rows mean{width, 5}, change{width, 5};               // of image 1 and image 2 seen along the flow that was given
    const Rows next{width, halves}, below{width, halves + 1};  // how strongly a pixel is tied to those
    struct Equation {
        Lanes constant1, constant2, inverse11, inverse12, inverse22;
    };
    const Index registers = parts_of(width, 2 * LANES);
    const Buffer<Equation> equations{2 * halves * registers};
    const Buffer<float> means{width + LANES}, changes{width + LANES};

    Equation *equations_of(int y, int odd) const { return &equations[(2 * (y % halves) + odd) * registers]; }
    int inside(int y) const { return std::clamp(y, 0, height - 1); }

  public:
    System(const Images &images, const Energy &energy, int sweeps) : images(images), energy(energy), halves(2 * sweeps) {}

    // The rows `first` to `last` of a flow, and as many more as each sweep must pass on: so any number of threads gives the
    // same.
    void solve(const float *given, const float *so_far, float *result, bool by_pixel, int first, int last) const
    {
        const int low = std::max(first - halves + 1, 0);
        for (int y = low - 5; y < last + halves - 1; y++) {
            if (y + 2 >= 0 && y + 2 < height) see(y + 2, given);
            if (y + 1 >= 0 && y + 1 < height) take(u, v, y + 1, so_far);
            if (y >= std::max(low - 1, 0) && y < height) tie(y);
            if (y < low) continue;
            if (y < height && so_far == given) equate<true>(y, 0), equate<true>(y, 1);
            if (y < height && so_far != given) take(u0, v0, y, given), equate<false>(y, 0), equate<false>(y, 1);
            for (int half = 0; half < halves; half++)
                if (y - half >= std::max(first - (halves - 1 - half), 0) && y - half < height) relax(y - half, (y + 1) & 1);
            if (y + 1 - halves >= first) give(y + 1 - halves, result, by_pixel);
        }
    }

  private:
    void take(const Rows &along, const Rows &down, Index y, const float *flow) const
    {
        along.take(y, flow + y * width, width), down.take(y, flow + (height + y) * width, width);
    }

    void give(Index y, float *result, bool by_pixel) const
    {
        float *along = by_pixel ? means.get() : result + y * width;  // between two rows those are free
        float *down = by_pixel ? changes.get() : result + (height + y) * width;
        u.give(y, along, width), v.give(y, down, width);
        if (!by_pixel) return;
        float *__restrict to = result + 2 * y * width;
        for (Index x = 0, end = width; x < end; x++) to[2 * x] = along[x], to[2 * x + 1] = down[x];
    }

    void see(Index y, const float *flow) const
    {
        look(y, flow + y * width, flow + (height + y) * width, means.get(), changes.get());
        mean.take(y, means.get(), width), change.take(y, changes.get(), width);
    }

    // Bilinear values of image 2 along a row of the flow, its edge outside.
    void look(Index y, const float *along, const float *down, float *means, float *changes) const
    {
        const float *gray1 = images.gray1 + y * width, *gray2 = images.gray2;
        const auto some = [&](int x, size_t bytes) __attribute__((always_inline)) {
            Lanes u = {}, v = {}, own = {};
            std::memcpy(&u, along + x, bytes), std::memcpy(&v, down + x, bytes), std::memcpy(&own, gray1 + x, bytes);
            const Lanes column = within(counted_from(x) + u, 0, width - 1), row = within(float(y) + v, 0, images.height - 1);
            const Wholes left = wholes(within(column, 0, width - 2)), top = wholes(within(row, 0, images.height - 2));
            const Wholes places = top * width + left;
            const bool in_a_row = !any(places != places[0] + wholes(counted_from(0)));
            const auto between = [&](const float *image) {
                Wholes two[2];
                if (in_a_row)
                    two[0] = read<Wholes>(image + places[0]), two[1] = read<Wholes>(image + places[0] + 1);
                else
                    fetch(image, places, two);
                return (Lanes)two[0] + (column - floats(left)) * ((Lanes)two[1] - (Lanes)two[0]);
            };
            const Lanes above = between(gray2), value = above + (row - floats(top)) * (between(gray2 + width) - above);
            store(means + x, 0.5f * (value + own)), store(changes + x, value - own);
        };
        int x = 0;
        for (; x + LANES <= width; x += LANES) some(x, sizeof(Lanes));
        if (x < width) some(x, (width - x) * sizeof(float));
    }

    void tie(Index y) const
    {
        const bool lowest = y == height - 1;
        const float soft = energy.softness * energy.softness, sharp = 1 / (energy.edge * energy.edge);
        for (int odd = 0; odd < 2; odd++) {
            const float *u1 = u.at(y, odd), *u2 = u.at(y, odd, 1), *u3 = u.at(y + !lowest, odd);
            const float *v1 = v.at(y, odd), *v2 = v.at(y, odd, 1), *v3 = v.at(y + !lowest, odd);
            const float *gray1 = mean.at(y, odd), *gray2 = mean.at(y, odd, 1), *gray3 = mean.at(inside(y + 1), odd);
            float *to_next = next.at(y, odd), *to_below = below.at(y, odd);
            for (Index i = 0; 2 * i + odd < width; i += LANES) {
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

    template <bool first> void equate(Index y, int odd) const
    {
        const auto pixel = [&](const Rows &map, int down, int right) { return map.at(inside(y + down), odd, right); };
        const float *gray = pixel(mean, 0, 0), *left = pixel(mean, 0, -2), *right = pixel(mean, 0, 2);
        const float *above = pixel(mean, -2, 0), *under = pixel(mean, 2, 0);
        const float *corner1 = pixel(mean, -1, -1), *corner2 = pixel(mean, -1, 1);
        const float *corner3 = pixel(mean, 1, -1), *corner4 = pixel(mean, 1, 1);
        const float *change1 = pixel(change, 0, -1), *change2 = pixel(change, 0, 1);
        const float *change3 = pixel(change, -1, 0), *change4 = pixel(change, 1, 0);
        const float *tie1 = pixel(next, 0, -1), *tie2 = pixel(next, 0, 0);
        const float *tie3 = below.at(y - 1, odd), *tie4 = pixel(below, 0, 0);
        const float *given1 = pixel(u0, 0, 0), *given2 = pixel(v0, 0, 0);
        const float *found1 = pixel(u, 0, 0), *found2 = pixel(v, 0, 0);
        const float last_column = width - 1, last_row = images.height - 1;
        Equation *one = equations_of(y, odd);
        Lanes column;
        for (int i = 0; i < LANES; i++) column[i] = 2 * i + odd;
        for (Index i = 0; 2 * i + odd < width; i += LANES, column += 2.f * LANES, one++) {
            const Lanes twice = 2 * load(gray + i);
            const Lanes xx = 0.25f * (load(left + i) + load(right + i) - twice);
            const Lanes yy = 0.25f * (load(above + i) + load(under + i) - twice);
            const Lanes xy = 0.25f * (load(corner4 + i) + load(corner1 + i) - load(corner3 + i) - load(corner2 + i));
            const Lanes xt = 0.5f * (load(change2 + i) - load(change1 + i));
            const Lanes yt = 0.5f * (load(change4 + i) - load(change3 + i));
            // How far the gradient along the flow is from that of image 1, to first order, in pixels.
            const Lanes a = load((first ? found1 : given1) + i), b = load((first ? found2 : given2) + i);
            const Lanes du = load(found1 + i) - a, dv = load(found2 + i) - b;
            const Lanes flat = squared(xy) + energy.flat * energy.flat;
            const Lanes unit1 = squared(inverse_root(xx * xx + flat)), unit2 = squared(inverse_root(yy * yy + flat));
            const Lanes error1 = first ? xt : xt + xx * du + xy * dv, error2 = first ? yt : yt + xy * du + yy * dv;
            const Lanes robust = inverse_root(error1 * error1 * unit1 + error2 * error2 * unit2 + 0.01f);
            // Nothing is known of what leaves the frame.
            const Lanes end = column + a, row = float(y) + b;
            const Lanes known = ((end >= 0) & (end <= last_column) & (row >= 0) & (row <= last_row)) ? robust : Lanes{};
            const Lanes weight1 = known * unit1, weight2 = known * unit2;
            const Lanes a11 = weight1 * xx * xx + weight2 * xy * xy, a12 = xy * (weight1 * xx + weight2 * yy);
            const Lanes a22 = weight1 * xy * xy + weight2 * yy * yy;
            one->constant1 = a11 * a + a12 * b - weight1 * xx * xt - weight2 * xy * yt;
            one->constant2 = a12 * a + a22 * b - weight1 * xy * xt - weight2 * yy * yt;
            const Lanes ties = load(tie1 + i) + load(tie2 + i) + load(tie3 + i) + load(tie4 + i) + 1e-6f;
            const Lanes b11 = a11 + ties, b22 = a22 + ties, whole = 1 / (b11 * b22 - a12 * a12);
            one->inverse11 = b22 * whole, one->inverse12 = -a12 * whole, one->inverse22 = b11 * whole;
        }
    }

    // Every other pixel of the row goes beyond what its neighbours ask of it.
    __attribute__((noinline)) void relax(Index y, int odd) const
    {
        const float beyond = energy.beyond;
        const int above = inside(y - 1), under = inside(y + 1);
        const float *u1 = u.at(y, odd, -1), *u3 = u.at(above, odd), *u4 = u.at(under, odd);
        const float *v1 = v.at(y, odd, -1), *v3 = v.at(above, odd), *v4 = v.at(under, odd);
        const float *tie1 = next.at(y, odd, -1), *tie2 = next.at(y, odd);
        const float *tie3 = below.at(y - 1, odd), *tie4 = below.at(y, odd);
        const Equation *one = equations_of(y, odd);
        float *along = u.at(y, odd), *down = v.at(y, odd);
        for (Index i = 0, end = (width - odd + 1) / 2; i < end; i += LANES, one++) {
            const Lanes w1 = load(tie1 + i), w2 = load(tie2 + i), w3 = load(tie3 + i), w4 = load(tie4 + i);
            const Lanes pull1 =
                one->constant1 + w1 * load(u1 + i) + w2 * load(u1 + i + 1) + w3 * load(u3 + i) + w4 * load(u4 + i);
            const Lanes pull2 =
                one->constant2 + w1 * load(v1 + i) + w2 * load(v1 + i + 1) + w3 * load(v3 + i) + w4 * load(v4 + i);
            const Lanes a = load(along + i), b = load(down + i);
            const Lanes du = one->inverse11 * pull1 + one->inverse12 * pull2 - a,
                        dv = one->inverse12 * pull1 + one->inverse22 * pull2 - b;
            store(along + i, a + beyond * du), store(down + i, b + beyond * dv);
        }
    }
};

// flow and result (2, height, width) in pixels, images of at least 2x2. `points`: how often the equations are made anew.
// `by_pixel`: the result is (height, width, 2).
inline void refine_flow(const Images &images, const Energy &energy, const float *flow, float *result, int points, int sweeps,
                        bool by_pixel = false)
{
    const Buffer<float> between(points > 1 ? Index(2) * images.height * images.width : 0);
    const float *so_far = flow;
    for (int left = points - 1; left >= 0; left--) {
        float *to = left % 2 ? between.get() : result;
        in_bands(images.height, 50 * images.width, [&](int first, int last) {
            System(images, energy, sweeps).solve(flow, so_far, to, by_pixel && !left, first, last);
        });
        so_far = to;
    }
}

}  // namespace
}  // namespace mdflow
