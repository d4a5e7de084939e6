// What two images say of flows between them: how well a motion fits, who else claims its end, how a flow runs around a
// cell. Lengths are in cells. The weights of the vote (fusion.h) were learned from exactly these figures.

#pragma once

#include "descriptor.h"
#include "plane.h"

namespace mdflow {
namespace {

// How unlike two patches are. In each lane the low half is of 4x4 pixels, the high one of the cell's own 2x2.
struct Misfit {
    Wholes colour, pattern;

    static Lanes around(Wholes sums) { return octaves(floats(sums & 0xffff) + 32); }
    static Lanes inside(Wholes sums) { return octaves(floats(sums >> 16) + 8); }
    Lanes whole() const { return around(colour + pattern); }
};

inline Lanes length(Lanes u, Lanes v) { return octaves(apart(u, v) + 0.03f); }

struct Pair {
    const Looks one, two;
    const int rows = one.rows, columns = one.columns;

    template <class Make> Plane plane(Make make, int work = 3) const { return Plane::of(rows, columns, work, make); }

    // Of the cells from (y, x) on along a motion, to half a pixel.
    INLINED Misfit misfit(int y, int x, Lanes u, Lanes v) const
    {
        const Wholes right = wholes(within(4 * (counted_from(x) + u) + 0.5f, 0, 2 * two.width - 2));
        const Wholes down = wholes(within(4 * (float(y) + v) + 0.5f, 0, 2 * two.height - 2));
        const Wholes first = (down >> 1) * two.stride + (right >> 1), second = first + (down & 1) * two.stride + (right & 1);
        const uint64_t *own = one.at(2 * y - 1, -1), *other = two.at(-1, -1);
        const Index stride = one.stride;
        const auto cell = [&](int lane) __attribute__((always_inline)) {
            const uint64_t *patch = own + 2 * std::min(x + lane, columns - 1);
            const uint64_t *near = other + first[lane], *far = other + second[lane];
            const auto line = [&](Index at) {
                return pair_sums(distance(read<Bytes>(patch + at), average(read<Bytes>(near + at), read<Bytes>(far + at))));
            };
            static constexpr int64_t MIDDLE[] = {0, -1, -1, 0};
            Words sums = {};  // no sum overflows its 16 bits
            for (int i = 0; i < 4; i += PIXELS) {
                const Shorts inner = line(stride + i) + line(2 * stride + i), all = inner + line(i) + line(3 * stride + i);
                sums += pair_sums(all) + (pair_sums(inner & read<Shorts>(MIDDLE + i)) << 16);
            }
            return folded((Ints)sums);
        };
        const auto two_cells = [&](int lane) __attribute__((always_inline)) {
            const FourInts a = cell(lane), b = cell(lane + 1);
            return shuffled<0, 4, 1, 5>(a, b) + shuffled<2, 6, 3, 7>(a, b);
        };
        FourInts colours[LANES / 4], patterns[LANES / 4];
#pragma GCC unroll 2
        for (int i = 0; i < LANES / 4; i++) {
            const FourInts a = two_cells(4 * i), b = two_cells(4 * i + 2);
            colours[i] = shuffled<0, 1, 4, 5>(a, b), patterns[i] = shuffled<2, 3, 6, 7>(a, b);
        }
        return {joined(colours), joined(patterns)};
    }

    // The cells of image 2 where a motion ends.
    Wholes ends(int y, int x, Lanes u, Lanes v) const
    {
        return wholes(within(y + 0.5f + v, 0, rows - 1)) * columns +
               wholes(within(counted_from(x) + 0.5f + u, 0, columns - 1));
    }

    // By how many cells, up to two, it leaves the frame.
    Lanes leaves(int y, int x, Lanes u, Lanes v) const
    {
        const Lanes right = counted_from(x) + u, down = float(y) + v;
        return within(apart(right - within(right, 0, columns - 1), down - within(down, 0, rows - 1)), 0, 2);
    }
};

// What is known of each cell of image 2: its own best match, and the cell of image 1 that ends there and fits best. A
// motion that ends where another fits well is wrong, or of something that gets hidden.
class Claims {
    static constexpr float NOBODY = 14;  // a misfit beyond all
    struct Claim {
        int back, motion;  // two halves each, in sixteenths of a cell
        float misfit;
    };
    const Buffer<Claim> claims;

    static Wholes packed(Lanes u, Lanes v)
    {
        return (wholes(within(16 * u, -32767, 32767)) & 0xffff) | wholes(within(16 * v, -32767, 32767)) * 65536;
    }
    static Lanes from(Wholes both, Lanes u, Lanes v)
    {
        return length(floats(((both & 0xffff) ^ 0x8000) - 0x8000) * (1.f / 16) - u, floats(both >> 16) * (1.f / 16) - v);
    }

  public:
    struct Found {
        Lanes from_back, from_claim, misfit;
    };

    explicit Claims(const Pair &pair) : claims(Index(pair.rows) * pair.columns) {}
    void begin(const Pair &pair, const float *back)
    {
        const Plane u(pair.rows, pair.columns, back), v(pair.rows, pair.columns, back + Index(pair.rows) * pair.columns);
        for (int y = 0; y < pair.rows; y++)
            for (int x = 0; x < pair.columns; x += LANES) {
                const Wholes motion = packed(-u(y, x), -v(y, x));
                for (int i = 0; i < std::min(LANES, pair.columns - x); i++)
                    claims[Index(y) * pair.columns + x + i] = {motion[i], motion[i], NOBODY};
            }
    }
    void enter(const Pair &pair, const Plane &u, const Plane &v, const Plane &misfits)
    {
        for (int y = 0; y < pair.rows; y++)
            for (int x = 0; x < pair.columns; x += LANES) {
                const Wholes ends = pair.ends(y, x, u(y, x), v(y, x)), motion = packed(u(y, x), v(y, x));
                const Lanes misfit = misfits(y, x);
                for (int i = 0; i < std::min(LANES, pair.columns - x); i++) {
                    Claim &claim = claims[ends[i]];
                    if (misfit[i] < claim.misfit) claim.motion = motion[i], claim.misfit = misfit[i];
                }
            }
    }
    // It reads nothing that `enter` writes.
    Lanes from_back(Wholes ends, Lanes u, Lanes v) const
    {
        Wholes back;
        for (int i = 0; i < LANES; i++) back[i] = claims[ends[i]].back;
        return from(back, u, v);
    }
    INLINED Found at(Wholes ends, Lanes u, Lanes v) const
    {
        Wholes first[2], last[2];  // two of a claim's three numbers
        fetch(&claims[0].back, 3 * ends, first), fetch(&claims[0].motion, 3 * ends, last);
        return {from(first[0], u, v), from(first[1], u, v), (Lanes)last[1]};
    }
};

// A flow, and how far it can be trusted around each cell.
struct Field {
    Plane u, v, misfit, misfit_around, roughness, disputed;

    void take(const Pair &pair, const float *flow)
    {
        u = Plane(pair.rows, pair.columns, flow), v = Plane(pair.rows, pair.columns, flow + Index(pair.rows) * pair.columns);
    }
    void judge(const Pair &pair, const Claims &claims)
    {
        misfit = pair.plane([&](int y, int x) { return pair.misfit(y, x, u(y, x), v(y, x)).whole(); }, 50);
        misfit_around = misfit.blurred(1).blurred(3);
        roughness = pair.plane([&](int y, int x) { return length(steps(u, y, x), steps(v, y, x)); }).blurred(1);
        disputed = pair.plane([&](int y, int x) { return dispute(pair, claims, y, x); }, 10).blurred(1).blurred(2);
    }

  private:
    static Lanes steps(const Plane &of, int y, int x)
    {
        return apart(of(y, x + 1) - of(y, x - 1), of(y + 1, x) - of(y - 1, x));
    }
    Lanes dispute(const Pair &pair, const Claims &claims, int y, int x) const
    {
        return claims.from_back(pair.ends(y, x, u(y, x), v(y, x)), u(y, x), v(y, x));
    }
};

// How u and v grow to the right, and downwards, on the surface around each cell: its edges do not count.
inline std::array<Plane, 4> slopes_of(const Pair &pair, const Field &flow)
{
    const auto slope = [&](int which, int y, int x) {
        const Plane &of = which % 2 ? flow.v : flow.u;
        const int down = which / 2, right = 1 - down;
        return 0.5f * (of(y + down, x + right) - of(y - down, x - right));
    };
    const auto spread = [](const Plane &plane) { return plane.blurred(2).blurred(5); };
    const Plane weight = pair.plane([&](int y, int x) {
        Lanes steep = Lanes{} + 1;
        for (int which = 0; which < 4; which++) steep += 60 * slope(which, y, x) * slope(which, y, x);
        return 1 / (steep * steep);
    });
    const Plane total = spread(weight);
    std::array<Plane, 4> slopes;
    for (int which = 0; which < 4; which++) {
        const Plane sum = spread(pair.plane([&](int y, int x) { return weight(y, x) * slope(which, y, x); }));
        slopes[which] = pair.plane([&](int y, int x) { return sum(y, x) / (total(y, x) + 0.003f); });
    }
    return slopes;
}

// Of each cell of an image: brightness, red and blue, and how strong its pattern is.
inline std::array<Plane, 4> surface_of(const Looks &looks)
{
    std::array<Plane, 4> planes;
    for (Plane &plane : planes) plane = Plane(looks.rows, looks.columns);
    for (int y = 0; y < looks.rows; y++) {
        float *level = planes[0].row(y), *red = planes[1].row(y), *blue = planes[2].row(y), *pattern = planes[3].row(y);
        const auto four_sums = [&](int y, int x) {
            const Longs pixels = read<Longs>(looks.at(y, x)),
                        steps = (Longs)pair_sums(distance((Bytes)pixels, Bytes{} + 128));
            return (pixels & 0xff) | (pixels & 0xff00) << 8 | (pixels & 0xff000000) << 8 |
                   ((steps >> 32) + (steps >> 48)) << 48;
        };
        for (int x = 0; x < looks.columns; x += PIXELS / 2) {
            const Longs both = four_sums(2 * y, 2 * x) + four_sums(2 * y + 1, 2 * x);
            for (int i = 0; i < PIXELS / 2; i++) {
                const uint64_t sums = both[2 * i] + both[2 * i + 1];
                level[x + i] = uint16_t(sums), red[x + i] = uint16_t(sums >> 16), blue[x + i] = uint16_t(sums >> 32);
                pattern[x + i] = uint16_t(sums >> 48);
            }
        }
        for (const Plane &plane : planes) plane.extend(y);
    }
    planes[3] = planes[3].blurred(1);
    return planes;
}

}  // namespace
}  // namespace mdflow
