// Training samples with their flow, rendered on the device that learns from them.
// A sample is a background and some layers before it. The background is a plane, a world, or a crop from the pool.
#include "layers.h"
#include "recording.h"

constexpr int MOST_LAYERS = 12, MOST_SAMPLES = 8;
constexpr float FULL_POOL = 60;  // a source with fewer pairs than these is drawn less often than its share

// A pixel while it is rendered from front to back. `open` has a bit for each sample that no layer has covered yet.
struct Pixel {
    int frame, open;
    float x, y, dither, light[MOST_SAMPLES];
    bool needs_flow;
    Vec sum, flow;
};

struct Scene {
    int source, height, width, layer_count, samples, padding_x, padding_y;
    float shutter, softness, bars;  // the exposure in frames; a pixel's width; black bars, above 0 at top and bottom
    Layer layers[MOST_LAYERS + 1];  // from back to front; the first is the plane
    World world;
    Crop crop;
    Recording recording;

    // `shares` are those of the pool's sources, and then that of the worlds among the other samples.
    DEVICE void draw(Random &random, Request request, const Pool &pool, const float *shares)
    {
        height = request.height, width = request.width;
        float pace = random.uniform(), choice = random.uniform();
        request.motion = sqrtf(height * width) / 248 *
                         (pace < .12f   ? random.log_uniform(.15f, 1.5f)
                          : pace < .92f ? random.log_uniform(1.5f, 42)
                                        : random.log_uniform(35, 80));
        request.blank = random.odds(.65f) ? .08f : random.uniform(.1f, .7f), request.is_fixed_camera = random.odds(.14f);
        for (source = 0; source < POOLED && choice >= shares[source];) choice -= shares[source++];
        if (source == POOLED || !random.odds(pool.counts[source] / FULL_POOL))
            source = random.odds(shares[POOLED]) ? WORLDS : PLANES;
        bool is_new = source >= POOLED;
        if (source == WORLDS) world.draw(random, request);
        if (!is_new) crop.draw(random, request, pool, source);
        draw_layers(random, request);
        recording.draw(random, request, source, !is_new && crop.is_still);
        shutter = is_new && random.odds(.35f) ? random.uniform(.1f, .7f) : 0, samples = shutter ? MOST_SAMPLES : 4;
        softness = is_new && random.odds(.2f) ? random.log_uniform(1, 3.5f) : random.uniform(.75f, 1.1f);
        bars = is_new && random.odds(.03f) ? random.uniform(.03f, .14f) * (random.odds(.5f) ? height : -width) : 0;
        padding_x = random.below(9) * random.odds(.2f), padding_y = random.below(9) * random.odds(.35f);
    }

    DEVICE void draw_layers(Random &random, const Request &request)
    {
        float size = sqrtf(height * width), alike = random.uniform(0, .7f) * random.odds(.4f);
        Layer &plane = layers[0];
        plane.x = width * random.uniform(.2f, .8f), plane.y = height * random.uniform(.2f, .8f), plane.shadow = 0,
        plane.light = {};
        plane.material.draw(random, request.textures, 1, .6f * request.blank);
        plane.draw_motion(random,
                          request.is_fixed_camera || source != PLANES ? 0 : request.motion * random.log_uniform(.3f, 1.2f),
                          .6f * size, .3f);
        if (source == PLANES)
            layer_count = random.odds(.04f) ? 0 : 2 + random.below(MOST_LAYERS - 1);
        else
            layer_count = random.odds(source == WORLDS || source == VIDEO ? .4f : .07f) ? 1 + random.below(4) : 0;
        for (int i = 1; i <= layer_count; i++) {
            Layer &layer = layers[i], &behind = layers[i - 1];
            float radius = size * (source == DRIVES || random.odds(.25f) ? random.log_uniform(.025f, .15f)
                                                                         : random.log_uniform(.12f, .75f));
            layer.x = width * random.uniform(), layer.y = height * random.uniform();
            layer.draw_shape(random, radius);
            layer.material.draw(random, request.textures, 1, request.blank, random.odds(alike) ? &behind.material : nullptr);
            layer.draw_motion(random, fminf(request.motion * random.log_uniform(.15f, 2.2f), .4f * size), radius, .55f);
            layer.shift = layer.shift + plane.flow(layer.x, layer.y) * (random.uniform(.8f, 1.6f) * random.odds(.6f));
            if (i > 1 && random.odds(.35f)) {  // a limb of the layer behind it
                layer.x = behind.x + .4f * behind.reach * random.normal(),
                layer.y = behind.y + .4f * behind.reach * random.normal();
                layer.shift = behind.flow(layer.x, layer.y) + layer.shift * .3f;
            }
            if (random.odds(.025f)) layer.draw_motion(random, 0, radius, 0);  // an overlay
        }
    }

    // A sample's offset within its pixel, and as z its time from the middle of the exposure.
    DEVICE Vec jitter(const Pixel &pixel, int sample) const
    {
        const float X[] = {-.125f, .375f, .125f, -.375f, -.31f, .31f, .06f, -.06f},
                    Y[] = {-.375f, -.125f, .375f, .125f, -.19f, .19f, -.44f, .44f};
        return {X[sample] * softness, Y[sample] * softness,
                shutter * ((5 * sample % MOST_SAMPLES + pixel.dither) / MOST_SAMPLES - .5f)};
    }

    DEVICE void add_layer(const Textures &textures, int number, Pixel &pixel) const
    {
        const Layer &layer = layers[number];
        Vec flow = layer.flow(pixel.x, pixel.y), at = Vec{pixel.x, pixel.y, 0} + flow * (1 - pixel.frame),
            off = layer.offset(at.x, at.y);
        float blur = norm(flow) * shutter;
        if (number && norm(off) > layer.reach + blur + 3) return;
        if (pixel.needs_flow && !layer.shadow && (!number || layer.covers(off))) {
            bool is_small = number && layer.reach * layer.reach < .01f * height * width;
            pixel.flow = {flow.x, flow.y, is_small ? 2.5f : 1}, pixel.needs_flow = false;
        }
        for (int sample = 0; sample < samples; sample++) {
            Vec moved = jitter(pixel, sample);
            moved = Vec{moved.x, moved.y, 0} - flow * moved.z;
            if (!(pixel.open >> sample & 1) || (number && !layer.covers(off + moved))) continue;
            if (layer.shadow) {
                pixel.light[sample] *= layer.shadow;
                continue;
            }
            Vec colour =
                layer.material.colour(textures, at.x + moved.x, at.y + moved.y, .6f * fmaxf(softness, blur / MOST_SAMPLES));
            pixel.sum = pixel.sum + colour * (pixel.light[sample] * (1 + dot(layer.light, off + moved)));
            pixel.open &= ~(1 << sample);
        }
    }

    DEVICE void add_world(const Textures &textures, Pixel &pixel) const
    {
        uint64_t candidates = world.find_candidates(pixel.frame, pixel.x, pixel.y, shutter);
        if (pixel.needs_flow) pixel.flow = world.flow(candidates, pixel.x, pixel.y);
        for (int sample = 0; sample < samples; sample++) {
            if (!(pixel.open >> sample & 1)) continue;
            Vec moved = jitter(pixel, sample);
            Vec colour = world.colour(textures, candidates, pixel.frame, moved.z, pixel.x + moved.x, pixel.y + moved.y,
                                      .6f * softness);
            pixel.sum = pixel.sum + colour * pixel.light[sample];
        }
    }

    DEVICE void add_crop(const Pool &pool, Pixel &pixel) const
    {
        Vec place{pixel.x - .5f * width, pixel.y - .5f * height, 1};
        if (pixel.needs_flow) pixel.flow = crop.flow(pool, place);
        for (int sample = 0; sample < samples; sample++)
            if (pixel.open >> sample & 1)
                pixel.sum = pixel.sum + crop.colour(pool, pixel.frame, place, sample) * pixel.light[sample];
    }

    // The colour of a pixel. In frame 1 it also sets `flow`, whose z is the weight in the loss.
    DEVICE Vec render(const Textures &textures, const Pool &pool, int frame, int column, int row, Vec &flow) const
    {
        // The edge is repeated outwards, as in frames that were padded to a network's stride.
        float x = clamp(column, padding_x, width - 1 - padding_x) + .5f,
              y = clamp(row, padding_y, height - 1 - padding_y) + .5f;
        float dither = hash(recording.seed + int(y) * 4099 + int(x) * 2 + frame) / 4294967296.f;
        Pixel pixel{frame, (1 << samples) - 1, x, y, dither, {1, 1, 1, 1, 1, 1, 1, 1}, frame == 0};
        for (int number = layer_count; number >= (source != PLANES) && (pixel.open || pixel.needs_flow); number--)
            add_layer(textures, number, pixel);
        if (source == WORLDS) add_world(textures, pixel);
        if (source < POOLED) add_crop(pool, pixel);
        Vec off{2 * x - width, 2 * y - height, 0},
            light = recording.pass_air(textures, pixel.sum * (1.f / samples), frame, x, y);
        Vec colour = recording.expose(light, frame, x, y, dot(off, off) / (width * width + height * height));
        if (bars > 0 ? fminf(y, height - y) < bars : fminf(x, width - x) < -bars) colour = {}, pixel.flow = {0, 0, 1};
        bool counts = int(x) == column && int(y) == row && hypotf(pixel.flow.x, pixel.flow.y) < .8f * sqrtf(height * width);
        if (frame == 0) flow = counts ? pixel.flow : Vec{};
        return colour;
    }
};

extern "C" long scene_bytes() { return sizeof(Scene); }

// Fills images (2,B,H,W,3), flows (B,H,W,3) with their weights, and each sample's source (B). H and W are multiples of 8.
extern "C" void render(void *stream, Scene *scenes, const long *seed, const uint32_t *texels, long texture_count,
                       const uint32_t *pixels, const Entry *entries, const int *counts, const float *shares, long B, long H,
                       long W, Vec *images, Vec *flows, int *sources)
{
    constexpr int WARP = 32, TILE_WIDTH = 8, TILE_HEIGHT = WARP / TILE_WIDTH;
    Textures textures{texels, int(texture_count)};
    Pool pool{pixels, entries, counts};
    int height = H, width = W, batch = B;
    for_each(WARP * B, stream, [=] DEVICE(int index) {
        if (index % WARP) return;  // a warp for each scene, since no two take the same branches
        int number = index / WARP;
        Random random(*seed * 7919 + number, *seed + number * 104729);
        scenes[number].draw(random, Request{height, width, textures.count}, pool, shares);
        sources[number] = scenes[number].source;
    });
    for_each(2 * B * H * W, stream, [=] DEVICE(int index) {
        int image = index / (height * width), tile = index % (height * width) / WARP, tiles = width / TILE_WIDTH;
        int column = tile % tiles * TILE_WIDTH + index % TILE_WIDTH,
            row = tile / tiles * TILE_HEIGHT + index % WARP / TILE_WIDTH;
        int number = image % batch, pixel = row * width + column;
        images[image * height * width + pixel] =
            scenes[number].render(textures, pool, image / batch, column, row, flows[number * height * width + pixel]);
    });
}
