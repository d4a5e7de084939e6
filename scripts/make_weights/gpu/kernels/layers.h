// Flat layers that move and bend. A layer lies undistorted in frame 2, and frame 1 looks it up along the flow,
// so any smooth flow is exact.
#pragma once
#include "surfaces.h"

struct Layer {
    Material material;
    Outline outline;
    uint32_t seed;
    float x, y, reach;  // its middle in frame 1, and the radius beyond which it has no pixel
    float to_outline[4];
    Vec shift, by_x, by_y, perspective;  // the flow in its middle, and how that changes
    float wave, wave_frequency;
    Vec light;     // the slope of its brightness
    float shadow;  // above 0 the layer only darkens what lies behind it, by this factor, and has no flow

    // A motion of about so many pixels. A share `bent` of the layers get waves too.
    DEVICE void draw_motion(Random &random, float motion, float radius, float bent)
    {
        float angle = random.angle(),
              slope = fminf(motion / radius, .4f) * random.log_uniform(.03f, .6f) * random.odds(.85f);
        shift = Vec{cosf(angle), sinf(angle) * random.uniform(.3f, 1), 0} * (motion * random.uniform(.3f, 1.3f));
        float zoom = slope * clamp(random.normal(), -1.5f, 1.5f), roll = .8f * slope * random.normal();
        Vec shear = Vec{1, 1, 0} * (.3f * slope * random.odds(.7f));
        by_x = Vec{zoom, roll, 0} + shear * random.normals(), by_y = Vec{-roll, zoom, 0} + shear * random.normals();
        perspective = random.normals() * (.25f * slope / radius), seed = random.bits();
        wave_frequency = random.log_uniform(.5f, 3.5f) / radius;
        wave = random.odds(bent) ? fminf(motion * random.uniform(.1f, .7f), .2f / wave_frequency) : 0;
    }

    DEVICE void draw_shape(Random &random, float radius)
    {
        float angle = random.odds(.3f) ? 0 : random.angle(), c = cosf(angle) / radius, s = sinf(angle) / radius;
        float width = random.odds(.12f) ? random.log_uniform(.04f, .3f) : random.uniform(.45f, 1);
        outline.draw(random), reach = 1.42f * radius;
        to_outline[0] = c / width, to_outline[1] = s / width, to_outline[2] = -s, to_outline[3] = c;
        shadow = random.odds(.08f) ? random.uniform(.45f, .9f) : 0, light = random.normals() * (.15f / radius);
    }

    // The flow at a pixel of frame 1.
    DEVICE Vec flow(float column, float row) const
    {
        Vec off{column - x, row - y, 0};
        Vec found = shift + by_x * off.x + by_y * off.y + off * clamp(dot(perspective, off), -.25f, .25f);
        if (!wave) return found;
        off = off * wave_frequency;
        return found + Vec{value_noise(off.x, off.y, seed), value_noise(off.x, off.y, seed + 9), 0} * wave;
    }

    // Where a pixel of frame 2 lies from the layer's middle.
    DEVICE Vec offset(float column, float row) const { return {column - x - shift.x, row - y - shift.y, 0}; }

    DEVICE bool covers(Vec off) const
    {
        return outline.covers(to_outline[0] * off.x + to_outline[1] * off.y, to_outline[2] * off.x + to_outline[3] * off.y);
    }
};
