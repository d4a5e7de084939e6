// Points and colours, rotations, and seeded random numbers.
#pragma once
#include "launch.h"

constexpr float TURN = 6.2831853f;

struct Vec {
    float x, y, z;
};
DEVICE inline Vec gray(float level) { return {level, level, level}; }
DEVICE inline Vec operator+(Vec a, Vec b) { return {a.x + b.x, a.y + b.y, a.z + b.z}; }
DEVICE inline Vec operator-(Vec a, Vec b) { return {a.x - b.x, a.y - b.y, a.z - b.z}; }
DEVICE inline Vec operator*(Vec a, Vec b) { return {a.x * b.x, a.y * b.y, a.z * b.z}; }
DEVICE inline Vec operator*(Vec a, float factor) { return a * gray(factor); }
DEVICE inline Vec inverse(Vec a) { return {1 / a.x, 1 / a.y, 1 / a.z}; }
DEVICE inline Vec absolute(Vec a) { return {fabsf(a.x), fabsf(a.y), fabsf(a.z)}; }
DEVICE inline float dot(Vec a, Vec b) { return a.x * b.x + a.y * b.y + a.z * b.z; }
DEVICE inline float norm(Vec a) { return sqrtf(dot(a, a) + 1e-20f); }
DEVICE inline Vec normalized(Vec a) { return a * (1 / norm(a)); }
DEVICE inline Vec lerp(Vec a, Vec b, float share) { return a + (b - a) * share; }
DEVICE inline float luma(Vec colour) { return dot(colour, {.299f, .587f, .114f}); }
DEVICE inline Vec unpack_rgb(uint32_t pixel)
{
    return Vec{float(pixel & 255), float(pixel >> 8 & 255), float(pixel >> 16 & 255)} * (1 / 255.f);
}

struct Matrix {
    Vec x, y, z;
};  // its columns
DEVICE inline Vec operator*(const Matrix &m, Vec v) { return m.x * v.x + m.y * v.y + m.z * v.z; }
DEVICE inline Matrix operator*(const Matrix &a, const Matrix &b) { return {a * b.x, a * b.y, a * b.z}; }
DEVICE inline Matrix transposed(const Matrix &m)
{
    return {{m.x.x, m.y.x, m.z.x}, {m.x.y, m.y.y, m.z.y}, {m.x.z, m.y.z, m.z.z}};
}
DEVICE inline Matrix diagonal(Vec v) { return {{v.x, 0, 0}, {0, v.y, 0}, {0, 0, v.z}}; }

// A roll about z, then a pitch about x, then a yaw about y, in radians.
DEVICE inline Matrix rotation(Vec angles)
{
    Vec c{cosf(angles.x), cosf(angles.y), cosf(angles.z)}, s{sinf(angles.x), sinf(angles.y), sinf(angles.z)};
    Matrix yaw{{c.y, 0, -s.y}, {0, 1, 0}, {s.y, 0, c.y}}, pitch{{1, 0, 0}, {0, c.x, s.x}, {0, -s.x, c.x}};
    return yaw * pitch * Matrix{{c.z, s.z, 0}, {-s.z, c.z, 0}, {0, 0, 1}};
}

// The constants are those of Chris Wellons's lowbias32.
DEVICE inline uint32_t hash(uint32_t x)
{
    x = (x ^ x >> 16) * 0x7feb352dU;
    x = (x ^ x >> 15) * 0x846ca68bU;
    return x ^ x >> 16;
}

// Knuth's linear congruential generator, hashed.
struct Random {
    uint64_t state;
    DEVICE Random(uint32_t high, uint32_t low) : state(uint64_t{hash(high)} << 32 | hash(low)) {}
    DEVICE uint32_t bits() { return hash((state = state * 6364136223846793005ULL + 1442695040888963407ULL) >> 32); }
    DEVICE int below(int count) { return bits() % count; }
    DEVICE float uniform(float least = 0, float most = 1) { return least + (most - least) * (bits() >> 8) / (1 << 24); }
    DEVICE float log_uniform(float least, float most) { return least * powf(most / least, uniform()); }
    DEVICE bool odds(float share) { return uniform() < share; }
    DEVICE float sign() { return odds(.5f) ? -1 : 1; }
    DEVICE float angle() { return uniform(0, TURN); }
    DEVICE float normal() { return sqrtf(-2 * logf(uniform(1e-4f, .9999f))) * cosf(angle()); }
    DEVICE Vec normals() { return {normal(), normal(), normal()}; }
};

// Smooth noise from -1 to 1, with one random value in each unit square.
DEVICE inline float value_noise(float x, float y, uint32_t seed)
{
    constexpr uint32_t COLUMN = 374761393U, ROW = 668265263U;
    float left = floorf(x), top = floorf(y), across = x - left, down = y - top;
    across *= across * (3 - 2 * across), down *= down * (3 - 2 * down);
    uint32_t key = seed + uint32_t(int(left)) * COLUMN + uint32_t(int(top)) * ROW;
    float upper = hash(key) * (1 - across) + hash(key + COLUMN) * across;
    float lower = hash(key + ROW) * (1 - across) + hash(key + ROW + COLUMN) * across;
    return (upper + (lower - upper) * down) / 2147483648.f - 1;
}
