// What a layer or a solid looks like: its material and its outline.
#pragma once
#include "vectors.h"

constexpr int TEXTURE_SIDE = 512, TEXELS = (4 * TEXTURE_SIDE * TEXTURE_SIDE - 1) / 3;

// Square textures, each followed by all levels of its mipmap.
struct Textures {
    const uint32_t *texels;
    int count;

    // Bilinear on one level. The texture is mirrored at its edges.
    DEVICE Vec on_level(int texture, int level, float x, float y) const
    {
        int side = TEXTURE_SIDE >> level;
        const uint32_t *map = texels + long{texture} * TEXELS + (TEXTURE_SIDE * TEXTURE_SIDE - side * side) / 3 * 4;
        x = x / (1 << level) - .5f, y = y / (1 << level) - .5f;
        float left = floorf(x), top = floorf(y);
        auto mirror = [side](int i) { return (i &= 2 * side - 1) < side ? i : 2 * side - 1 - i; };
        auto along = [&](int row) {
            const uint32_t *line = map + mirror(row) * side;
            return lerp(unpack_rgb(line[mirror(int(left))]), unpack_rgb(line[mirror(int(left) + 1)]), x - left);
        };
        return lerp(along(int(top)), along(int(top) + 1), y - top);
    }

    // Trilinear, for a sample that covers `footprint` texels a side.
    DEVICE Vec at(int texture, float x, float y, float footprint) const
    {
        float detail = clamp(log2f(footprint + 1e-6f), 0, 7.99f);
        int level = int(detail);
        x = clamp(x, -1e7f, 1e7f), y = clamp(y, -1e7f, 1e7f);
        Vec fine = on_level(texture, level, x, y);
        return detail > level ? lerp(fine, on_level(texture, level + 1, x, y), detail - level) : fine;
    }
};

// A turned and recoloured texture, faded towards a plain colour, and multiplied by a finer one.
struct Material {
    int texture, fine_texture, channel_order;
    float cosine, sine, shift_x, shift_y, density, fine_density, fine_contrast, contrast;
    Vec gain, plain;

    // A unit of the surface has about `pixels` in the frame. A share `blank` has little contrast. `like` lends its look.
    DEVICE void draw(Random &random, int textures, float pixels, float blank, const Material *like = nullptr)
    {
        float angle = random.odds(.6f) ? 0 : random.angle();
        texture = random.below(textures), fine_texture = random.below(textures);
        channel_order = random.odds(.35f) ? random.below(6) : 0;
        cosine = cosf(angle), sine = sinf(angle), shift_x = random.uniform(0, 1024), shift_y = random.uniform(0, 1024);
        density = pixels * random.log_uniform(.7f, 4), fine_density = random.log_uniform(1, 4);
        contrast = random.odds(blank) ? random.log_uniform(.015f, .3f) : random.uniform(.65f, 1.15f);
        fine_contrast = random.odds(.6f) ? random.log_uniform(.1f, .9f) * fminf(1, 3 * contrast) : 0;
        gain = gray(random.log_uniform(.6f, 1.4f)) + random.normals() * .06f;
        plain = gray(random.uniform(.08f, .9f)) + random.normals() * random.log_uniform(.01f, .2f);
        if (!like) return;
        texture = like->texture, channel_order = like->channel_order, gain = like->gain;
        plain = like->plain + random.normals() * .04f;
    }

    DEVICE Vec colour(const Textures &textures, float x, float y, float footprint) const
    {
        float u = (cosine * x + sine * y) * density + shift_x, v = (cosine * y - sine * x) * density + shift_y;
        Vec found = textures.at(texture, u, v, footprint * density);
        if (channel_order & 1) found = {found.z, found.y, found.x};
        for (int turns = channel_order >> 1; turns; turns--) found = {found.y, found.z, found.x};
        found = lerp(plain, found * gain, contrast);
        if (!fine_contrast) return found;
        Vec fine = textures.at(fine_texture, v * fine_density, u * fine_density, footprint * density * fine_density);
        return found * (1 + 2 * fine_contrast * (luma(fine) - .45f));
    }
};

// A shape within the square from -1 to 1.
struct Outline {
    enum Kind { BLOB, POLYGON, LIMBS, LEAVES, FENCE, RECTANGLE } kind;
    int count;
    uint32_t seed;
    float frequency, cross_frequency, amount;  // of a blob's bumps, of leaves, or of a fence's bars
    Vec points[6];  // a polygon's edges as normals over their distance; or the limbs' joints with their radius

    DEVICE void draw(Random &random)
    {
        float choice = random.uniform();
        kind = choice < .3f    ? BLOB
               : choice < .5f  ? POLYGON
               : choice < .74f ? LIMBS
               : choice < .85f ? LEAVES
               : choice < .9f  ? FENCE
                               : RECTANGLE;
        seed = random.bits(), count = 3 + random.below(4);
        if (kind == BLOB) frequency = random.log_uniform(1, 4), amount = random.uniform(0, .3f);
        if (kind == LEAVES) frequency = random.log_uniform(2, 12), amount = random.uniform(-.7f, 0);
        if (kind == FENCE) {
            frequency = random.log_uniform(1, 7), amount = random.uniform(.08f, .4f);
            cross_frequency = random.odds(.5f) ? random.log_uniform(.7f, 5) : .01f;
        }
        for (int i = 0; kind == POLYGON && i < count; i++) {
            float angle = TURN * (i + random.uniform(-.3f, .3f)) / count;
            points[i] = Vec{cosf(angle), sinf(angle), 0} * (1 / random.uniform(.35f, .8f));
        }
        for (int i = 0; kind == LIMBS && i < count; i++)
            points[i] = {random.uniform(-.8f, .8f), random.uniform(-.8f, .8f),
                         random.log_uniform(.025f, i < 2 ? .35f : .18f)};
    }

    DEVICE bool covers(float x, float y) const
    {
        if (fabsf(x) > 1 || fabsf(y) > 1) return false;
        float radius = sqrtf(x * x + y * y);
        switch (kind) {
            case BLOB: return radius < .7f + amount * bumps(x, y, .3f);
            case LEAVES: return bumps(x, y, .5f) > amount + 1.5f * radius * radius * radius;
            case FENCE: return on_bar(x * frequency) || on_bar(y * cross_frequency + .6f);
            case LIMBS: return on_limb(x, y);
            case POLYGON:
                for (int i = 0; i < count; i++)
                    if (x * points[i].x + y * points[i].y > 1) return false;
            default: return true;
        }
    }

    DEVICE float bumps(float x, float y, float finer) const
    {
        x *= frequency, y *= frequency;
        return value_noise(x, y, seed) + finer * value_noise(2.8f * x, 2.8f * y, seed + 1);
    }

    DEVICE bool on_bar(float place) const { return place - floorf(place) < amount; }

    // The joints form a binary tree, and a limb tapers from one to the next.
    DEVICE bool on_limb(float x, float y) const
    {
        for (int i = 1; i < count; i++) {
            Vec from = points[(i - 1) / 2], limb = points[i] - from;
            float along = ((x - from.x) * limb.x + (y - from.y) * limb.y) / (limb.x * limb.x + limb.y * limb.y + 1e-6f);
            Vec off = from + limb * clamp(along, 0, 1) - Vec{x, y, 0};
            if (off.x * off.x + off.y * off.y < off.z * off.z) return true;
        }
        return false;
    }
};
