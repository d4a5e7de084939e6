// What the air, the glass and the sensor do to a scene's light. None of it changes the true flow.
#pragma once
#include "pool.h"

struct Recording {
    uint32_t seed;
    float smoke, patch_size, reflection;
    Vec smoke_motion;
    Material reflected;
    float rain, drop_width, drop_length, slant, rain_threshold;  // streaks or flakes, none of which is in both frames
    float vignette, relighting, saturation, gamma, noise, colour_noise;
    Vec gain[2], lift[2];

    // A pair from the pool has been through a camera already, and gets less.
    DEVICE void draw(Random &random, const Request &request, int source, bool is_still)
    {
        bool is_new = source >= POOLED, is_dark = random.odds(is_new ? .12f : .03f);
        seed = random.bits(), patch_size = sqrtf(request.height * request.width) * random.log_uniform(.1f, .6f);
        smoke = is_new && random.odds(.07f) ? random.uniform(.1f, .55f) : 0,
        smoke_motion = random.normals() * request.motion;
        reflection = random.odds(source == DRIVES ? .2f : .03f) ? random.uniform(.03f, .3f) : 0;
        reflected.draw(random, request.textures, .5f, 0);
        rain = random.odds(source == SCENES ? 0 : .05f) ? random.uniform(.15f, .8f) : 0;
        drop_width = random.log_uniform(.8f, 3), drop_length = drop_width * random.log_uniform(1.2f, 25);
        slant = .25f * random.normal(), rain_threshold = random.uniform(.4f, .82f);
        vignette = is_new && random.odds(.3f) ? random.uniform(0, .5f) : 0;
        relighting = is_new && random.odds(.15f) ? random.log_uniform(.01f, .2f) : 0;
        saturation = random.odds(.12f) ? 0 : random.uniform(.4f, 1.25f), gamma = random.log_uniform(.7f, 1.45f);
        noise = random.log_uniform(.1f, 2.5f) / 255 * random.odds(is_new || is_still ? .8f : .2f);
        if (random.odds(is_new ? .1f : .02f)) noise = random.log_uniform(3, 12) / 255;
        colour_noise = saturation ? random.uniform() : 0;
        Vec exposure = (gray(1) + random.normals() * .05f) *
                       (is_dark ? random.log_uniform(.15f, .6f) : random.log_uniform(.75f, 1.35f));
        float flicker = random.odds(.3f) ? random.log_uniform(.005f, .16f) : 0,
              haze = random.odds(.2f) ? random.uniform(0, .5f) : 0;
        for (int frame = 0; frame < 2; frame++) {
            Vec change = gray(1 + clamp(flicker * random.normal(), -.4f, .4f)) + random.normals() * (.2f * flicker);
            gain[frame] = exposure * change * (1 - haze),
            lift[frame] = exposure * (.55f * haze + .1f * flicker * random.normal());
        }
    }

    DEVICE Vec pass_air(const Textures &textures, Vec light, int frame, float x, float y) const
    {
        if (smoke) {
            Vec at = (Vec{x, y, 0} - smoke_motion * frame) * (1 / patch_size);
            float density =
                .4f + .6f * value_noise(at.x, at.y, seed) + .25f * value_noise(3 * at.x + .3f * frame, 3 * at.y, seed + 1);
            light = lerp(light, reflected.plain, smoke * clamp(density, 0, 1));
        }
        if (rain) {
            float drop = value_noise((x + slant * y) / drop_width, (y - slant * x) / drop_length, hash(seed + 2 + frame));
            light = lerp(light, gray(1), rain * clamp(1.5f * (drop - rain_threshold) / (1 - rain_threshold), 0, 1));
        }
        return reflection ? lerp(light, reflected.colour(textures, x, y, 3), reflection) : light;
    }

    // A pixel's colour from 0 to 1. `off_axis` is its squared distance from the middle, which is 1 in a corner.
    DEVICE Vec expose(Vec light, int frame, float x, float y, float off_axis) const
    {
        light = light * (1 - vignette * off_axis);
        if (relighting) light = light * (1 + relighting * value_noise(x / patch_size, y / patch_size, seed + 7 + frame));
        light = lerp(gray(luma(light)), light, saturation) * gain[frame] + lift[frame];
        Vec grain{};
        if (noise) {
            Random random(seed + frame, int(y) * 8191 + int(x));
            grain = lerp(gray(random.normal()), random.normals(), colour_noise) * noise;
        }
        float levels = seed & 1 ? 255 : 510;  // frames that were shrunk have levels in between
        auto develop = [&](float value, float added) {
            return rintf(clamp(powf(clamp(value, 1e-5f, 1), gamma) + added, 0, 1) * levels) / levels;
        };
        return {develop(light.x, grain.x), develop(light.y, grain.y), develop(light.z, grain.z)};
    }
};
