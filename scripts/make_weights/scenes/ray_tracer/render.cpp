// Two frames of a random world, and their flow.
#include "world.h"

// Where the samples of a pixel lie within it. Without motion blur the first four are taken.
constexpr int MOST_SAMPLES = 8;
constexpr float SAMPLE_X[] = {-.125f, .375f, .125f, -.375f, -.31f, .31f, .06f, -.06f};
constexpr float SAMPLE_Y[] = {-.375f, -.125f, .375f, .125f, -.19f, .19f, -.44f, .44f};

// Fills the light (2,H,W,3), in which 1 is white, and the flow (H,W,3), whose third value is its weight in a loss.
extern "C" __attribute__((visibility("default"))) void render(int seed, int height, int width, int texture_count,
                                                              int outline_count, const uint32_t *texels,
                                                              const uint8_t *outlines, Vec *light, Vec *flow)
{
    Random random(seed, 0);
    Textures textures{texels};
    float side = sqrtf(height * width), pace = random.uniform();
    float motion = pace < .12f   ? random.log_uniform(.15f, 1.5f)
                   : pace < .92f ? random.log_uniform(1.5f, 42)
                                 : random.log_uniform(35, 80);
    float blank = random.odds(.65f) ? .08f : random.uniform(.1f, .7f);
    World world;
    world.draw(random,
               {height, width, texture_count, outline_count, outlines, motion * side / 248, blank, random.odds(.14f)});
    float shutter = random.odds(.35f) ? random.uniform(.1f, .7f) : 0;  // the exposure, in frames
    int samples = shutter ? MOST_SAMPLES : 4;
    for (int index = 0; index < 2 * height * width; index++) {
        int frame = index / (height * width);
        float x = index % width + .5f, y = index / width % height + .5f, dither = random.uniform();
        uint64_t candidates = world.find_candidates(frame, x, y, shutter);
        Vec sum{};
        for (int i = 0; i < samples; i++) {
            float time = shutter * ((5 * i % MOST_SAMPLES + dither) / MOST_SAMPLES - .5f);
            sum = sum + world.colour(textures, candidates, frame, time, x + SAMPLE_X[i], y + SAMPLE_Y[i], .6f);
        }
        light[index] = sum * (1.f / samples);
        if (frame) continue;
        Vec found = world.flow(candidates, x, y);
        flow[index] = hypotf(found.x, found.y) < .8f * side ? found : Vec{};
    }
}
