// What a solid looks like: its material and its outline.
#pragma once
#include "vectors.h"

constexpr int TEXTURE_SIDE = 512, TEXELS = (4 * TEXTURE_SIDE * TEXTURE_SIDE - 1) / 3, OUTLINE_SIDE = 256;

// Square textures, each followed by all levels of its mipmap.
struct Textures {
    const uint32_t *texels;

    // Bilinear on one level. The texture is mirrored at its edges.
    Vec on_level(int texture, int level, float x, float y) const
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
    Vec at(int texture, float x, float y, float footprint) const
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
    void draw(Random &random, int textures, float pixels, float blank, const Material *like = nullptr)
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

    Vec colour(const Textures &textures, float x, float y, float footprint) const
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

// A shape within the square from -1 to 1, given as a mask of OUTLINE_SIDE pixels a side.
struct Outline {
    const uint8_t *mask;

    bool covers(float x, float y) const
    {
        auto pixel = [](float place) { return int((place + 1) * .5f * (OUTLINE_SIDE - 1) + .5f); };
        return fabsf(x) < 1 && fabsf(y) < 1 && mask[pixel(y) * OUTLINE_SIDE + pixel(x)] > 127;
    }
};
