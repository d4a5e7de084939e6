// A crop of a labelled pair that lies in the pool, scaled, mirrored, and perhaps with synthetic camera motion.
#pragma once
#include "world.h"

enum Source { DRIVES, SCENES, VIDEO, PLANES, WORLDS };  // as in pool.py; the pool holds the first three
constexpr int POOLED = 3, MOST_ENTRIES = 1 << 17;
constexpr float UNIT_WEIGHT = 32;  // an image's fourth byte is the weight of that pixel's flow, times this

// Where a pair's maps begin among the pool's pixels. The flow has two half floats for each.
struct Entry {
    long images[2], flow, height, width;
};
struct Pool {
    const uint32_t *pixels;
    const Entry *entries;
    const int *counts;
};

struct Crop {
    Entry entry;
    bool is_still;         // frame 1 is shown twice
    Vec to_x[2], to_y[2];  // for each frame, from a sample's (x, y, 1) about its middle to the pair's pixel
    float spread;          // of the four samples of a pixel, where the pair is shrunk

    DEVICE void draw(Random &random, const Request &request, const Pool &pool, int source)
    {
        bool is_portrait = request.height > request.width, is_drive = source == DRIVES;
        for (int tries = 0; tries < 3; tries++) {
            entry = pool.entries[source * MOST_ENTRIES + random.below(pool.counts[source])];
            if ((entry.height > entry.width) == is_portrait) break;
        }
        is_still = source != SCENES && random.odds(.06f);
        bool swaps = !is_drive && random.odds((entry.height > entry.width) != is_portrait ? .6f : .05f);
        float width = swaps ? entry.height : entry.width, height = swaps ? entry.width : entry.height;
        float zoom = fminf(width / request.width, height / request.height) *
                     (random.odds(.6f) ? random.uniform(.93f, 1.04f) : random.log_uniform(.55f, 1));
        float zoom_x = zoom * random.uniform(.94f, 1) * random.sign(),
              zoom_y = zoom * random.uniform(.94f, 1) * (!is_drive && random.odds(.2f) ? -1 : 1);
        // A drive's crop mostly shows the own lane.
        float x = width / 2 + (width - fabsf(zoom_x) * request.width) * random.uniform(-.5f, .5f) *
                                  (is_drive && random.odds(.6f) ? .3f : 1);
        float y = height / 2 + (height - fabsf(zoom_y) * request.height) *
                                   (is_drive && random.odds(.5f) ? .5f : random.uniform(-.5f, .5f));
        float shake = random.odds(source == VIDEO ? .5f : is_drive ? 0 : .1f) ? fminf(request.motion, 24) : 0;
        for (int frame = 0; frame < 2; frame++) {
            float slope = frame * shake / request.width * random.log_uniform(.1f, 1), c = 1 + slope * random.normal(),
                  s = slope * random.normal();
            Vec across = Vec{c, -s, .7f * frame * shake * random.normal()} * zoom_x + Vec{0, 0, x};
            Vec down = Vec{s, c, .4f * frame * shake * random.normal()} * zoom_y + Vec{0, 0, y};
            to_x[frame] = swaps ? down : across, to_y[frame] = swaps ? across : down;
        }
        spread = .25f * fmaxf(0, 1 - 1 / (zoom * zoom));
    }

    // One of the four samples of a pixel, which is given about the crop's middle.
    DEVICE Vec colour(const Pool &pool, int frame, Vec place, int sample) const
    {
        place = place + Vec{sample & 1 ? spread : -spread, sample & 2 ? spread : -spread, 0};
        float x = clamp(dot(to_x[frame], place) - .5f, 0, entry.width - 1.001f),
              y = clamp(dot(to_y[frame], place) - .5f, 0, entry.height - 1.001f);
        const uint32_t *upper = pool.pixels + entry.images[frame && !is_still] + int(y) * entry.width + int(x),
                       *lower = upper + entry.width;
        x -= int(x), y -= int(y);
        return lerp(lerp(unpack_rgb(upper[0]), unpack_rgb(upper[1]), x), lerp(unpack_rgb(lower[0]), unpack_rgb(lower[1]), x),
                    y);
    }

    // The flow of a pixel of frame 1, and as z its weight in the loss.
    DEVICE Vec flow(const Pool &pool, Vec place) const
    {
        float x = dot(to_x[0], place), y = dot(to_y[0], place);
        if (x < 0 || y < 0 || x >= entry.width || y >= entry.height) return {};
        long pixel = int(y) * entry.width + int(x);
        uint32_t halves = is_still ? 0 : pool.pixels[entry.flow + pixel];
        Vec a = to_x[1], b = to_y[1];
        x += from_half(halves & 0xffff) - a.z, y += from_half(halves >> 16) - b.z;
        float determinant = a.x * b.y - a.y * b.x, weight = (pool.pixels[entry.images[0] + pixel] >> 24) / UNIT_WEIGHT;
        return {(b.y * x - a.y * y) / determinant - place.x, (a.x * y - b.x * x) / determinant - place.y, weight};
    }
};
