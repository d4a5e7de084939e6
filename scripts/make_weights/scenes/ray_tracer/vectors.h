// Points and colours, rotations, and seeded random numbers.
#pragma once
#include <cmath>
#include <cstdint>

constexpr float TURN = 6.2831853f;

inline float clamp(float value, float least, float most) { return fminf(fmaxf(value, least), most); }

struct Vec {
    float x, y, z;
};
inline Vec gray(float level) { return {level, level, level}; }
inline Vec operator+(Vec a, Vec b) { return {a.x + b.x, a.y + b.y, a.z + b.z}; }
inline Vec operator-(Vec a, Vec b) { return {a.x - b.x, a.y - b.y, a.z - b.z}; }
inline Vec operator*(Vec a, Vec b) { return {a.x * b.x, a.y * b.y, a.z * b.z}; }
inline Vec operator*(Vec a, float factor) { return a * gray(factor); }
inline Vec inverse(Vec a) { return {1 / a.x, 1 / a.y, 1 / a.z}; }
inline Vec absolute(Vec a) { return {fabsf(a.x), fabsf(a.y), fabsf(a.z)}; }
inline float dot(Vec a, Vec b) { return a.x * b.x + a.y * b.y + a.z * b.z; }
inline float norm(Vec a) { return sqrtf(dot(a, a) + 1e-20f); }
inline Vec normalized(Vec a) { return a * (1 / norm(a)); }
inline Vec lerp(Vec a, Vec b, float share) { return a + (b - a) * share; }
inline float luma(Vec colour) { return dot(colour, {.299f, .587f, .114f}); }
inline Vec unpack_rgb(uint32_t pixel)
{
    return Vec{float(pixel & 255), float(pixel >> 8 & 255), float(pixel >> 16 & 255)} * (1 / 255.f);
}

struct Matrix {
    Vec x, y, z;
};  // its columns
inline Vec operator*(const Matrix &m, Vec v) { return m.x * v.x + m.y * v.y + m.z * v.z; }
inline Matrix operator*(const Matrix &a, const Matrix &b) { return {a * b.x, a * b.y, a * b.z}; }
inline Matrix transposed(const Matrix &m) { return {{m.x.x, m.y.x, m.z.x}, {m.x.y, m.y.y, m.z.y}, {m.x.z, m.y.z, m.z.z}}; }
inline Matrix diagonal(Vec v) { return {{v.x, 0, 0}, {0, v.y, 0}, {0, 0, v.z}}; }

// A roll about z, then a pitch about x, then a yaw about y, in radians.
inline Matrix rotation(Vec angles)
{
    Vec c{cosf(angles.x), cosf(angles.y), cosf(angles.z)}, s{sinf(angles.x), sinf(angles.y), sinf(angles.z)};
    Matrix yaw{{c.y, 0, -s.y}, {0, 1, 0}, {s.y, 0, c.y}}, pitch{{1, 0, 0}, {0, c.x, s.x}, {0, -s.x, c.x}};
    return yaw * pitch * Matrix{{c.z, s.z, 0}, {-s.z, c.z, 0}, {0, 0, 1}};
}

// The constants are those of Chris Wellons's lowbias32.
inline uint32_t hash(uint32_t x)
{
    x = (x ^ x >> 16) * 0x7feb352dU;
    x = (x ^ x >> 15) * 0x846ca68bU;
    return x ^ x >> 16;
}

// Knuth's linear congruential generator, hashed.
struct Random {
    uint64_t state;
    Random(uint32_t high, uint32_t low) : state(uint64_t{hash(high)} << 32 | hash(low)) {}
    uint32_t bits() { return hash((state = state * 6364136223846793005ULL + 1442695040888963407ULL) >> 32); }
    int below(int count) { return bits() % count; }
    float uniform(float least = 0, float most = 1) { return least + (most - least) * (bits() >> 8) / (1 << 24); }
    float log_uniform(float least, float most) { return least * powf(most / least, uniform()); }
    bool odds(float share) { return uniform() < share; }
    float sign() { return odds(.5f) ? -1 : 1; }
    float angle() { return uniform(0, TURN); }
    float normal() { return sqrtf(-2 * logf(uniform(1e-4f, .9999f))) * cosf(angle()); }
    Vec normals() { return {normal(), normal(), normal()}; }
};
