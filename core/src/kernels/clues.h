// What two images say of small changes of a flow between them, and the clues by which a network judges how far to believe
// it (learned_variational.h). A pixel is a cell here. The networks' weights were learned from exactly these figures.

#pragma once

#include "band.h"

namespace mdflow {
namespace {

constexpr int RIM = 2, TAIL = 40;  // pixels around the finer images, and more behind each of their rows

inline Lanes reciprocal(Lanes values) { return (Lanes)(0x7f000000 - (Wholes)values); }  // within an eighth
inline Lanes reciprocal_root(Lanes values) { return (Lanes)(0x5f400000 - ((Wholes)values >> 1)); }

// The sum of (x·du + y·dv + t)² of some things that should stay the same along the flow, if it changes by (du, dv).
struct Term {
    Lanes xx, xy, yy, xt, yt, tt;

    static Term of(Lanes x, Lanes y, Lanes t) { return {x * x, x * y, y * y, x * t, y * t, t * t}; }
    Term &add(Lanes x, Lanes y, Lanes t)
    {
        xx += x * x, xy += x * y, yy += y * y, xt += x * t, yt += y * t, tt += t * t;
        return *this;
    }
    Lanes strength() const { return xx + yy + 0.25f; }
    // By which it becomes about a length in cells.
    Lanes weight() const { return reciprocal_root(strength() * (tt + 0.01f * strength())); }
};

// Two bytes for each lane.
inline Wholes pairs_at(const uint8_t *bytes)
{
    Wholes pairs;
    for (int i = 0; i < LANES; i += FEW) write((int *)&pairs + i, widened(bytes + 2 * i));
    return pairs;
}

// The shares of three pixels in a quadratic B-spline. Unlike a straight line it blurs alike wherever it is read.
struct Spline {
    Lanes before, after, middle = 1 - before - after;

    Spline(Lanes part) : before(0.5f * squared(1 - part)), after(0.5f * squared(part)) {}
    Lanes operator()(const Lanes *three) const { return before * three[0] + middle * three[1] + after * three[2]; }
};

struct Frames {
    const uint32_t *image1, *image2;  // R, G, B and a byte that is not read
    const uint8_t *fine1, *fine2;     // gray, with 2x2 pixels for a cell
    const float *flow, *camera;       // (2, height, width); an affine flow (3, 2): at the corner, to the right, downwards
    int height, width;
    const float *planar;  // null, or the flow of local planes: it replaces the camera's, and its slopes cost nothing

    // Of the finer images at the 3x3 corners of a cell's pixels, less their mean. The cells from (y, x) on end at (row,
    // column).
    INLINED Term detail(int y, int x, Lanes row, Lanes column) const
    {
        const int stride = 2 * width + 2 * RIM + TAIL, start = (RIM - 1) * (stride + 1);
        const Wholes left = wholes(2 * column), top = wholes(2 * row), first = top * stride + left;
        const Spline across(2 * column - floats(left)), down(2 * row - floats(top));
        Lanes seen[3][5], sums[4][3], steps[4][3];
#pragma GCC unroll 5
        for (int i = 0; i < 5; i++) {
            Wholes bytes[2];
            Lanes line[5];
            fetch(fine2 + start + i * stride, first, bytes);
            for (int j = 0; j < 5; j++) line[j] = floats(bytes[j / 4] >> j % 4 * 8 & 255);
            for (int j = 0; j < 3; j++) seen[j][i] = across(line + j);
        }
#pragma GCC unroll 4
        for (int i = 0; i < 4; i++)
            for (int j = 0; j < 3; j++) {
                const Wholes two = pairs_at(fine1 + start + (Index(2) * y + i) * stride + 2 * x + j);
                sums[i][j] = floats((two >> 8) + (two & 255)), steps[i][j] = floats((two >> 8) - (two & 255));
            }
        Term all{};
        Lanes xs = {}, ys = {}, ts = {};
#pragma GCC unroll 9
        for (int corner = 0; corner < 9; corner++) {
            const int i = corner / 3, j = corner % 3;
            const Lanes x = steps[i][j] + steps[i + 1][j], y = sums[i + 1][j] - sums[i][j];
            const Lanes t = down(seen[j] + i) - 0.25f * (sums[i][j] + sums[i + 1][j]);
            all.add(x, y, t), xs += x, ys += y, ts += t;
        }
        const auto centred = [](Lanes sum, Lanes a, Lanes b) { return (sum - a * b * (1.f / 9)) * (1.f / 9); };
        return {centred(all.xx, xs, xs), centred(all.xy, xs, ys), centred(all.yy, ys, ys),
                centred(all.xt, xs, ts), centred(all.yt, ys, ts), absolute(centred(all.tt, ts, ts))};
    }
};

// Image 2 along the flow, beside image 1.
class Overlay {
    enum { MEAN, CHANGE = 3, U = 6, V, INSIDE, DETAIL, CHANNELS = DETAIL + 6 };  // the first two: of gray, red and blue
    static constexpr int OFF_PLANE = CHANNELS;                                   // two more, where there are planes
    const Frames frames;
    Band band;

    struct Colour {
        Lanes gray, red, blue;
        Colour(Lanes r, Lanes g, Lanes b) : gray(0.299f * r + 0.587f * g + 0.114f * b), red(r - gray), blue(b - gray) {}
    };

    INLINED void look(int y, int x, size_t bytes, float *to) const
    {
        const int height = frames.height, width = frames.width;
        const Index place = Index(y) * width + x;
        Lanes u = {}, v = {};
        Wholes own = {};
        std::memcpy(&u, frames.flow + place, bytes), std::memcpy(&v, frames.flow + Index(height) * width + place, bytes);
        std::memcpy(&own, frames.image1 + place, bytes);
        const Lanes column = within(counted_from(x) + u, 0, width - 1), row = within(float(y) + v, 0, height - 1);
        const Wholes left = wholes(within(column, 0, width - 2)), top = wholes(within(row, 0, height - 2));
        const Wholes first = top * width + left;
        Wholes corners[4];
        fetch(frames.image2, first, corners), fetch(frames.image2 + width, first, corners + 2);
        const Lanes right = column - floats(left), down = row - floats(top), both = right * down;
        const auto between = [&](int unit) {
            const auto of = [&](int corner) { return floats(corners[corner] & 255 * unit); };
            return ((1 - right - down + both) * of(0) + (right - both) * of(1) + (down - both) * of(2) + both * of(3)) *
                   (1.f / unit);
        };
        const Colour one(floats(own & 255), floats(own >> 8 & 255), floats(own >> 16 & 255));
        const Colour two(between(1), between(1 << 8), between(1 << 16));
        const Lanes inside = within(1 - 2 * apart(counted_from(x) + u - column, float(y) + v - row), 0, 1);
        const auto [xx, xy, yy, xt, yt, tt] = frames.detail(y, x, row, column);
        const Lanes all[CHANNELS] = {0.5f * (one.gray + two.gray),
                                     0.5f * (one.red + two.red),
                                     0.5f * (one.blue + two.blue),
                                     two.gray - one.gray,
                                     two.red - one.red,
                                     two.blue - one.blue,
                                     u,
                                     v,
                                     inside,
                                     xx,
                                     xy,
                                     yy,
                                     xt,
                                     yt,
                                     tt};
        for (Index c = 0, stride = band.stride; c < CHANNELS; c++) store(to + c * stride + x, all[c]);
        for (Index part = 0; frames.planar && part < 2; part++) {
            Lanes plane = {};
            std::memcpy(&plane, frames.planar + part * height * width + place, bytes);
            store(to + (OFF_PLANE + part) * band.stride + x, (part ? v : u) - plane);
        }
    }

  public:
    // `kept`: so many rows before the last one asked for can be asked for again.
    Overlay(const Frames &frames, int kept)
        : frames(frames), band(frames.height, frames.width, CHANNELS + (frames.planar ? 2 : 0), kept + 5)
    {
    }

    // The figures of a row, for a register of cells from column x on.
    struct Row {
        const float *rows[5], *camera;
        const Index stride;
        const float y;
        const bool planar;

        Lanes at(int channel, int x, int down = 0) const { return load(rows[2 + down] + channel * stride + x); }
        Lanes across(int channel, int x) const { return 0.5f * (at(channel, x + 1) - at(channel, x - 1)); }
        Lanes downwards(int channel, int x) const { return 0.5f * (at(channel, x, 1) - at(channel, x, -1)); }
        Lanes step(int channel, int x, int down) const { return at(channel, x + !down, down) - at(channel, x); }

        Lanes inside(int x) const { return at(INSIDE, x); }
        Lanes flow_step(int part, int x, int down) const { return step((planar ? OFF_PLANE : U) + part, x, down); }
        Lanes to_camera(int part, int x) const
        {
            if (planar) return -at(OFF_PLANE + part, x);
            return camera[part] + y * camera[4 + part] + counted_from(x) * camera[2 + part] - at(U + part, x);
        }
        INLINED Term gradients(int x) const
        {
            const Lanes twice = 2 * at(MEAN, x);
            const Lanes xx = 0.25f * (at(MEAN, x - 2) + at(MEAN, x + 2) - twice);
            const Lanes yy = 0.25f * (at(MEAN, x, -2) + at(MEAN, x, 2) - twice);
            const Lanes xy = 0.5f * (downwards(MEAN, x + 1) - downwards(MEAN, x - 1));
            return Term::of(xx, xy, across(CHANGE, x)).add(xy, yy, downwards(CHANGE, x));
        }
        INLINED Term level(int x, int c = 0) const
        {
            return Term::of(across(MEAN + c, x), downwards(MEAN + c, x), at(CHANGE + c, x));
        }
        INLINED Term tints(int x) const
        {
            return level(x, 1).add(across(MEAN + 2, x), downwards(MEAN + 2, x), at(CHANGE + 2, x));
        }
        INLINED Term detail(int x) const
        {
            const auto part = [&](int which) { return at(DETAIL + which, x); };
            return {part(0), part(1), part(2), part(3), part(4), part(5)};
        }
        Lanes jump(int x, int down) const { return apart(step(U, x, down), step(V, x, down)) + 0.01f; }
        // How strongly a cell is tied to the next one, or to that below, before the network has its say.
        Lanes tie(int x, int down) const { return reciprocal(jump(x, down) + 0.03f); }

        INLINED void clues(int x, Lanes *__restrict to) const
        {
            const auto tell = [&](const Term &term) { *to++ = octaves(term.strength()), *to++ = octaves(term.tt + 0.05f); };
            tell(gradients(x)), tell(level(x)), tell(tints(x)), tell(detail(x));
#pragma GCC unroll 2
            for (int down = 0; down < 2; down++) {
                Lanes edge = Lanes{} + 1;  // in image 1
                for (int c = 0; c < 3; c++) edge += absolute(step(MEAN + c, x, down) - 0.5f * step(CHANGE + c, x, down));
                *to++ = octaves(edge), *to++ = octaves(jump(x, down));
            }
            const Lanes opening = across(U, x) + downwards(V, x);  // below zero where something gets hidden
            const auto bend = [&](int c) { return at(c, x - 2) + at(c, x + 2) + at(c, x, -2) + at(c, x, 2) - 4 * at(c, x); };
            *to++ = opening * reciprocal_root(absolute(opening) + 0.02f), *to++ = octaves(apart(bend(U), bend(V)) + 0.01f);
            *to++ = inside(x), *to++ = at(MEAN, x) * (1.f / 64);
            *to++ = octaves(apart(at(U, x), at(V, x)) + 0.1f);
            *to++ = octaves(apart(to_camera(0, x), to_camera(1, x)) + 0.02f);
        }
    };

    Row operator[](int y)
    {
        band.fill(y - 2, y + 2, [&](int y, float *to) {
            int x = 0;
            for (; x + LANES <= frames.width; x += LANES) look(y, x, sizeof(Lanes), to);
            if (x < frames.width) look(y, x, (frames.width - x) * sizeof(float), to);
        });
        return {{band[y - 2], band[y - 1], band[y], band[y + 1], band[y + 2]},
                frames.camera,
                band.stride,
                float(y),
                bool(frames.planar)};
    }
};

}  // namespace
}  // namespace mdflow
