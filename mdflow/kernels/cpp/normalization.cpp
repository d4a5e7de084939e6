// Normalisation of maps (batch, pixels, channels), and ReLU behind it.

#include <cmath>

#include "lanes.h"
#include "sums.h"

template <typename Number>
static void item_statistics(const Number *x, float *scale, float *shift, long pixels, long channels, float least,
                            int threads)
{
    std::vector<float> origin(channels);  // near the mean, so that the squares do not cancel
    for (long i = 0; pixels && i < channels; i++) origin[i] = single(x[i]);
    const Totals totals = channel_sums(x, origin.data(), pixels, channels, threads);
    for (long i = 0; i < channels; i++) {
        const double mean = totals[i] / pixels, variance = totals[channels + i] / pixels - mean * mean;
        const double factor = 1 / std::sqrt(std::max(variance, 0.0) + least);
        scale[i] = factor;
        shift[i] = -(origin[i] + mean) * factor;
    }
}

// The factors and the shifts (batch, channels) that take each item's channels to mean 0 and variance 1; `least` is added to
// the variance.
extern "C" void statistics(const void *x, float *scale, float *shift, long batch, long pixels, long channels, float least,
                           int half, int threads)
{
    with_numbers(half, [&](auto number) {
        for (long item = 0; item < batch; item++)
            item_statistics(at<decltype(number)>(x, item * pixels * channels), scale + item * channels,
                            shift + item * channels, pixels, channels, least, threads);
    });
}

static inline float positive(float value) { return value > 0 ? value : 0; }

template <bool relu, bool added, typename Number>
static void change_lines(Number *__restrict x, const float *scale, const float *shift, const Number *shortcut, long count,
                         long line)
{
    for (long start = 0; start < count; start += line, x += line) {
        const long length = std::min(line, count - start);
        for (long i = 0; i < length; i++) {
            float value = single(x[i]) * scale[i] + shift[i];
            if (relu) value = positive(value);
            put(x[i], added ? positive(value + single(shortcut[i])) : value);
        }
        if (added) shortcut += line;
    }
}

// In place: x times `scale` plus `shift` (batch, channels), its ReLU where that is asked for; where there is a shortcut,
// ReLU, then ReLU of the sum with it.
extern "C" void affine(void *x, const float *scale, const float *shift, const void *shortcut, long batch, long pixels,
                       long channels, int relu, int half, int threads)
{
    const long line = pixels_of_line(channels) * channels, count = pixels * channels, piece = BLOCK * line;
    if (!count) return;
    std::vector<float> scales(batch * line), shifts(batch * line);
    for (long i = 0; i < batch * line; i++) {
        const long own = i / line * channels + i % line % channels;
        scales[i] = scale[own];
        shifts[i] = shift[own];
    }
    with_numbers(half, [&](auto number) {
        typedef decltype(number) Number;
        const auto run = shortcut ? change_lines<true, true, Number>
                         : relu   ? change_lines<true, false, Number>
                                  : change_lines<false, false, Number>;
#pragma omp parallel for schedule(static) collapse(2) num_threads(threads)
        for (long item = 0; item < batch; item++)
            for (long start = 0; start < count; start += piece) {
                const long place = item * count + start;
                run(at<Number>(x, place), &scales[item * line], &shifts[item * line],
                    shortcut ? at<Number>(shortcut, place) : nullptr, std::min(piece, count - start), line);
            }
    });
}

// `affine` in float32 without a shortcut, into y: the way back needs x.
extern "C" void normalize(const float *x, const float *scale, const float *shift, float *y, long batch, long pixels,
                          long channels, int relu, int threads)
{
#pragma omp parallel for schedule(static) collapse(2) num_threads(threads)
    for (long item = 0; item < batch; item++)
        for (long pixel = 0; pixel < pixels; pixel++)
            for (long i = 0; i < channels; i += LANES) {
                const long at = (item * pixels + pixel) * channels + i, own = item * channels + i, left = channels - i;
                const Lanes value = load_some(x + at, left) * load_some(scale + own, left) + load_some(shift + own, left);
                store_some(y + at, relu ? (value < 0 ? Lanes{} : value) : value, left);
            }
}

// The way back through `statistics` and `normalize`: from the outputs' gradient to that of x.
extern "C" void normalization_gradient(const float *x, const float *scale, const float *shift, const float *gradient,
                                       float *result, long batch, long pixels, long channels, int relu, int threads)
{
    for (long item = 0; item < batch; item++, scale += channels, shift += channels) {
        // Calls `found` for a pixel's channels, LANES at a time, with their normalised values and those values' gradients.
        const auto visit = [&](long pixel, auto found) {
            for (long i = 0, at = (item * pixels + pixel) * channels; i < channels; i += LANES, at += LANES) {
                const long left = channels - i;
                const Lanes value = load_some(x + at, left) * load_some(scale + i, left) + load_some(shift + i, left);
                const Lanes own = load_some(gradient + at, left);
                found(i, at, value, relu ? (value > 0 ? own : Lanes{}) : own);
            }
        };
        const long line = channels + LANES;
        const Totals totals = totals_by_thread(pixels, 2 * line, threads, [&](long first, long last, Totals &totals) {
            for (; first < last; first += BLOCK) {
                std::vector<float> sums(2 * line);
                for (long pixel = first; pixel < std::min(last, first + BLOCK); pixel++)
                    visit(pixel, [&](long i, long, Lanes value, Lanes own) {
                        add_some(&sums[i], own, LANES);
                        add_some(&sums[line + i], own * value, LANES);
                    });
                for (long i = 0; i < 2 * line; i++) totals[i] += sums[i] / pixels;
            }
        });
        const std::vector<float> means(totals.begin(), totals.end());
#pragma omp parallel for schedule(static) num_threads(threads)
        for (long pixel = 0; pixel < pixels; pixel++)
            visit(pixel, [&](long i, long at, Lanes value, Lanes own) {
                const Lanes centred = own - load(&means[i]) - value * load(&means[line + i]);
                store_some(result + at, centred * load_some(scale + i, channels - i), channels - i);
            });
    }
}
