// A ray-traced room or landscape of simple solids, some of which move, before a camera that turns and travels.
// The axes are x to the right, y down and z ahead; the nearest solids are about one unit away.
#pragma once
#include "surfaces.h"

constexpr int MOST_SOLIDS = 40;
constexpr float MISSED = 1e9f;

struct Hit {
    float depth;
    Vec point, normal;
};  // the point and the normal in the solid's own coordinates

// In its own coordinates a solid fills the cube from -1 to 1. Arrays of two have a value for each frame.
struct Solid {
    enum Kind { BALL, BOX, COLUMN, CARD, GROUND, ROOM } kind;
    Material material;
    Outline outline;  // of a card
    Matrix from_camera[2], to_second_camera;
    Vec size, eye[2], sun[2], centre[2];  // the eye and the sun as it sees them, and its centre as the camera sees it
    float gloss;

    // `time` is in frames from the middle of the exposure.
    Hit intersect(int frame, float time, Vec ray) const
    {
        Vec origin = eye[frame], way = from_camera[frame] * ray;
        if (time)
            origin = origin + (eye[1] - eye[0]) * time, way = way + (from_camera[1] * ray - from_camera[0] * ray) * time;
        Hit hit = kind == CARD                     ? Hit{-origin.z / way.z, {}, {0, 0, origin.z > 0 ? 1.f : -1.f}}
                  : kind == GROUND                 ? Hit{-origin.y / way.y, {}, {0, -1, 0}}
                  : kind == BALL || kind == COLUMN ? intersect_round(origin, way)
                                                   : intersect_box(origin, way);
        hit.point = origin + way * hit.depth;
        bool is_seen = hit.depth > .05f && hit.depth < 1e4f && (kind != CARD || outline.covers(hit.point.x, hit.point.y));
        return is_seen ? hit : Hit{MISSED};
    }

    Hit intersect_round(Vec origin, Vec way) const
    {
        Vec axes{1, kind == BALL ? 1.f : 0.f, 1}, from = origin * axes, along = way * axes;
        float square = dot(along, along), nearest = -dot(from, along) / square;
        Vec closest = from + along * nearest;
        if (dot(closest, closest) > 1) return {MISSED};
        float depth = nearest - sqrtf((1 - dot(closest, closest)) / square);
        if (kind == BALL || fabsf(origin.y + way.y * depth) <= 1) return {depth, {}, from + along * depth};
        float lid = origin.y > 0 ? 1 : -1;
        depth = (lid - origin.y) / way.y;
        return {norm(from + along * depth) > 1 ? MISSED : depth, {}, {0, lid, 0}};
    }

    // A room is a box that is seen from within.
    Hit intersect_box(Vec origin, Vec way) const
    {
        Vec steps = inverse(way), middle = origin * steps * -1, in = middle - absolute(steps),
            out = middle + absolute(steps);
        float enters = fmaxf(in.x, fmaxf(in.y, in.z)), leaves = fminf(out.x, fminf(out.y, out.z));
        if (enters > leaves) return {MISSED};
        Vec faces = kind == ROOM ? out : in;
        float depth = kind == ROOM ? leaves : enters;
        Vec axis = depth == faces.x ? Vec{1, 0, 0} : depth == faces.y ? Vec{0, 1, 0} : Vec{0, 0, 1};
        return {depth, {}, axis * (dot(axis, way) > 0 ? -1 : 1)};
    }
};

// What is asked of a scene: its size and about how far it moves, in pixels, and the share of blank materials.
struct Request {
    int height, width, textures, outline_count;
    const uint8_t *outlines;
    float motion, blank;
    bool is_fixed_camera;
};

struct World {
    float focal, middle_x, middle_y, fog, ambient;
    Matrix camera[2];
    Material sky;
    Vec haze;
    int count;
    Solid solids[MOST_SOLIDS];

    // What all solids of a world share while they are drawn.
    struct Setting {
        bool is_upright, looks_down;
        float height, far, heading, moving, alike;
        Vec travel, sun, wind;
    };

    Vec ray_at(float x, float y) const { return {(x - middle_x) / focal, (y - middle_y) / focal, 1}; }

    void draw(Random &random, const Request &request)
    {
        focal = fmaxf(request.height, request.width) * random.log_uniform(.45f, 1.5f);
        middle_x = request.width * random.uniform(.42f, .58f), middle_y = request.height * random.uniform(.4f, .6f);
        bool is_room = random.odds(.42f), is_upright = random.odds(.8f),
             has_ground = is_room || is_upright || random.odds(.5f);
        float pitch = random.odds(.82f) ? .12f * random.normal() - .06f : random.uniform(-1.3f, .3f);
        Vec tilt = is_upright ? Vec{pitch, 0, random.normal() * (random.odds(.8f) ? .04f : .3f)} : random.normals() * .5f;
        Setting setting{is_upright, tilt.x < -.4f};
        setting.height = setting.looks_down ? random.uniform(1, 1.8f) : random.log_uniform(.3f, 1.4f);
        setting.far = is_room ? random.log_uniform(2, 7) : random.log_uniform(2.5f, 25), setting.heading = random.angle();
        setting.moving =
            request.is_fixed_camera ? random.uniform(.1f, .8f) : random.log_uniform(.1f, .9f) * random.odds(.6f);
        setting.alike = random.uniform(0, .8f) * random.odds(.5f);
        setting.sun = normalized(random.normals() + Vec{0, -1.2f, -.4f}), setting.wind = random.normals();
        camera[0] = rotation(tilt);
        setting.travel = draw_camera_motion(random, request.is_fixed_camera ? 0 : request.motion / focal, setting.height);
        ambient = random.uniform(.35f, 1), fog = random.odds(.3f) ? random.log_uniform(.1f, 1.5f) / setting.far : 0;
        sky.draw(random, request.textures, focal, .6f), haze = lerp(sky.plain, {.7f, .7f, .75f}, random.uniform());
        count = 0;
        if (is_room) add_room(random, request, setting);
        if (has_ground) add_ground(random, request, setting);
        for (int wanted = 2 + int(random.log_uniform(8, MOST_SOLIDS - 2)); count < wanted;)
            add_solid(random, request, setting);
    }

    // Turns the second camera by about `angle`, and gives its travel: ahead, sideways, around a point, or anywhere.
    Vec draw_camera_motion(Random &random, float angle, float height)
    {
        Vec travel, spin = random.normals() * Vec{.5f, .8f, random.log_uniform(.2f, 2.5f)} * angle;
        float choice = random.uniform();
        if (choice < .3f) {
            travel = Vec{.15f * random.normal(), .06f * random.normal(), random.odds(.8f) ? 1.f : -1.f} *
                     fminf(angle * random.uniform(2, 7), .45f);
            spin = spin * random.log_uniform(.03f, .7f);
        } else if (choice < .42f) {
            travel = camera[0].x * (2 * angle * random.sign()), spin = spin * (.15f * random.odds(.5f));
        } else if (choice < .56f) {
            Vec own = random.normals() * Vec{1.5f, .7f, .7f} * angle;
            travel = camera[0] * own, spin = spin * .15f + Vec{own.y, -own.x, 0} * random.uniform(.2f, .7f);
        } else {
            travel = random.normals() * Vec{1, .5f, 1.3f} * (angle * random.log_uniform(.15f, 2));
        }
        camera[1] = camera[0] * rotation({spin.x, spin.y, clamp(spin.z, -.3f, .3f)});
        return {clamp(travel.x, -.6f, .6f), clamp(travel.y, -.5f * height, .5f * height), clamp(travel.z, -.5f, .5f)};
    }

    void add_room(Random &random, Request request, const Setting &setting)
    {
        Vec size{random.uniform(.5f, 1.1f) * setting.far + 1, setting.height * random.uniform(1, 2.5f),
                 random.uniform(.6f, 1.1f) * setting.far + 1};
        Matrix pose = rotation({0, setting.heading, 0});
        Vec centre = pose * Vec{random.uniform(-1, 1) * (size.x - 1.1f), setting.height - size.y,
                                random.uniform(-1, 1) * (size.z - 1.1f)};
        request.blank = fmaxf(request.blank, .45f);
        place(paint(random, request, setting, Solid::ROOM, size, .6f * setting.far), setting, pose, centre, {}, {});
    }

    void add_ground(Random &random, const Request &request, const Setting &setting)
    {
        Solid &ground =
            paint(random, request, setting, Solid::GROUND, gray(1), (setting.looks_down ? 1.3f : 2.6f) * setting.height);
        place(ground, setting, rotation({0, setting.heading, 0}), {0, .999f * setting.height, 0}, {}, {});
    }

    void add_solid(Random &random, const Request &request, const Setting &setting)
    {
        Vec ray =
            camera[0] * ray_at(request.width * random.uniform(-.15f, 1.15f), request.height * random.uniform(-.1f, 1.1f));
        float depth = random.log_uniform(1, setting.far), choice = random.uniform();
        if (setting.looks_down && ray.y > .1f) depth = fminf(depth, fmaxf(setting.height / ray.y, .8f));
        float radius = depth * random.log_uniform(.04f, .45f) * sqrtf(request.height * request.width) / focal;
        Solid::Kind kind = choice < .15f   ? Solid::BALL
                           : choice < .45f ? Solid::BOX
                           : choice < .6f  ? Solid::COLUMN
                                           : Solid::CARD;
        bool is_card = kind == Solid::CARD, stands = setting.is_upright && random.odds(.75f);
        Vec size = Vec{random.log_uniform(.4f, 1.5f), random.log_uniform(.4f, 1.8f), random.log_uniform(.4f, 1.5f)} * radius;
        if (!is_card && random.odds(.22f)) size = size * Vec{.15f, 2.5f, .15f};  // a pole
        Vec centre = ray * (depth + fmaxf(size.x, size.z) * !is_card), velocity{}, spin{};
        if (stands) centre.y = setting.height - size.y;
        float yaw = is_card ? .5f * random.normal() : random.odds(.7f) ? setting.heading : random.angle();
        Matrix pose = rotation(stands ? Vec{0, yaw, 0} : random.normals() * (is_card ? .6f : 3));
        if (random.odds(setting.moving)) {
            float speed =
                fminf(request.motion * random.log_uniform(.15f, 2.5f), .3f * fmaxf(request.height, request.width)) / focal *
                depth;
            velocity = (random.odds(.3f) ? setting.wind : random.normals()) * Vec{.8f, stands ? 0 : .5f, .8f} * speed;
            velocity = velocity + setting.travel * random.odds(.25f);  // it keeps up with the camera
            spin = random.normals() * (stands ? Vec{0, 1, .5f * is_card} : gray(1)) *
                   fminf(speed / radius * random.uniform(0, .5f), .15f);
        }
        place(paint(random, request, setting, kind, size, depth), setting, pose, centre, velocity, spin);
    }

    // Appends a solid whose texture suits the depth at which it is seen.
    Solid &paint(Random &random, const Request &request, const Setting &setting, Solid::Kind kind, Vec size, float depth)
    {
        const Material *like = count && random.odds(setting.alike) ? &solids[random.below(count)].material : nullptr;
        Solid &solid = solids[count++];
        solid.kind = kind, solid.size = size, solid.gloss = random.odds(.2f) ? random.uniform(.05f, .5f) : 0;
        solid.material.draw(random, request.textures, focal / depth, request.blank, like);
        solid.outline.mask = request.outlines + random.below(request.outline_count) * OUTLINE_SIDE * OUTLINE_SIDE;
        return solid;
    }

    void place(Solid &solid, const Setting &setting, Matrix pose, Vec centre, Vec velocity, Vec spin) const
    {
        for (int frame = 0; frame < 2; frame++) {
            if (frame) pose = rotation(spin) * pose, centre = centre + velocity - setting.travel;
            Matrix from_world = diagonal(inverse(solid.size)) * transposed(pose);
            solid.from_camera[frame] = from_world * camera[frame], solid.eye[frame] = from_world * centre * -1;
            solid.sun[frame] = transposed(pose) * setting.sun, solid.centre[frame] = transposed(camera[frame]) * centre;
        }
        solid.to_second_camera = transposed(camera[1]) * pose * diagonal(solid.size);
    }

    // A bit for each solid whose bounding sphere comes near a pixel during the exposure.
    uint64_t find_candidates(int frame, float x, float y, float shutter) const
    {
        Vec ray = normalized(ray_at(x, y));
        uint64_t found = 0;
        for (int i = 0; i < count; i++) {
            const Solid &solid = solids[i];
            float along = dot(solid.centre[frame], ray), blur = .5f * shutter * norm(solid.centre[1] - solid.centre[0]);
            float radius = norm(solid.size) + blur + 3 * fabsf(along) / focal;
            bool is_near = dot(solid.centre[frame], solid.centre[frame]) - along * along < radius * radius;
            found |= uint64_t{solid.kind >= Solid::GROUND || is_near} << i;
        }
        return found;
    }

    // The nearest of the candidates along a ray, or none.
    const Solid *trace(uint64_t candidates, int frame, float time, Vec ray, Hit &nearest) const
    {
        const Solid *found = nullptr;
        nearest.depth = MISSED;
        for (; candidates; candidates &= candidates - 1) {
            const Solid *solid = solids + __builtin_ctzll(candidates);
            Hit hit = solid->intersect(frame, time, ray);
            if (hit.depth < nearest.depth) nearest = hit, found = solid;
        }
        return found;
    }

    // The flow of a pixel of frame 1, and as z its weight in the loss.
    Vec flow(uint64_t candidates, float x, float y) const
    {
        Hit hit;
        const Solid *solid = trace(candidates, 0, 0, ray_at(x, y), hit);
        Vec seen = solid ? solid->to_second_camera * hit.point + solid->centre[1]
                         : transposed(camera[1]) * (camera[0] * ray_at(x, y));
        if (seen.z < .08f) return {};
        return {middle_x + focal * seen.x / seen.z - x, middle_y + focal * seen.y / seen.z - y, solid ? 1 : .5f};
    }

    // The colour of a sample that covers `footprint` pixels a side.
    Vec colour(const Textures &textures, uint64_t candidates, int frame, float time, float x, float y, float footprint) const
    {
        Vec ray = ray_at(x, y);
        Hit hit;
        const Solid *solid = trace(candidates, frame, time, ray, hit);
        if (solid) {
            Vec lit = shade(textures, *solid, hit, frame, ray, footprint);
            return fog ? lerp(haze, lit, expf(-fog * hit.depth)) : lit;
        }
        Vec way = normalized(camera[frame] * ray + (camera[1] * ray - camera[0] * ray) * time);
        way = way * (2 / (1.01f + way.z));  // the stereographic projection
        return lerp(sky.colour(textures, way.x, way.y, footprint / focal), haze, fog ? .7f : 0);
    }

    Vec shade(const Textures &textures, const Solid &solid, const Hit &hit, int frame, Vec ray, float footprint) const
    {
        Vec at = hit.point * solid.size, view = normalized(solid.from_camera[frame] * ray * solid.size);
        Vec normal = normalized(hit.normal * inverse(solid.size)), faces = absolute(hit.normal);
        float facing = dot(normal, view);
        bool is_level = faces.y > faces.x && faces.y > faces.z;
        footprint *= hit.depth / focal / sqrtf(fabsf(facing) + .01f);
        Vec lit = solid.material.colour(textures, is_level ? at.x : at.x + at.z, is_level ? at.z : at.y, footprint);
        lit = lit * (ambient + (1 - ambient) * 1.5f * fmaxf(0, .3f + .7f * dot(normal, solid.sun[frame])));
        if (!solid.gloss) return lit;
        Vec mirrored = view - normal * (2 * facing);
        lit = lerp(lit, sky.colour(textures, .5f * mirrored.x, .5f * mirrored.y, 4 / focal), .6f * solid.gloss);
        return lit + gray(solid.gloss * powf(fmaxf(0, dot(mirrored, solid.sun[frame])), 24));
    }
};
