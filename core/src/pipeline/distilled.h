// A result of `mdflow distill`, a FastFlowNet with or without its head, on frames of any size as `Predictor` pads them.

#pragma once

#include "../kernels/fastflownet.h"
#include "head.h"

namespace mdflow {
namespace {

// The sums of red, green and blue.
inline std::array<double, 3> channel_sums(const Picture &picture)
{
    std::array<double, 3> sums{};
    for (int y = 0; y < picture.height; y++) {
        const uint32_t *from = picture.row(y);
        int red = 0, green = 0, blue = 0;
        for (int x = 0; x < picture.width; x++)
            red += channel(from[x], 0), green += channel(from[x], 1), blue += channel(from[x], 2);
        sums[0] += red, sums[1] += green, sums[2] += blue;
    }
    return sums;
}

// The means of shrink x shrink pixels from 0 to 1, less `mean`.
template <int shrink> Map centred_image(const Picture &picture, Four mean)
{
    Map map(picture.height / shrink, picture.width / shrink, 4);
    in_bands(map.height, 4 * picture.width, [&](int first, int last) {
        for (int y = first; y < last; y++) {
            const uint32_t *from = picture.row(shrink * y);
            float *__restrict to = map.at(y, 0);
            for (Index x = 0, end = map.width; x < end; x++) {
                uint32_t outer = 0, green = 0;
                for (int i = 0; i < shrink * shrink; i++) {
                    const uint32_t pixel = from[shrink * (i / shrink * end + x) + i % shrink];
                    outer += pixel & TWO, green += pixel >> 8 & 255;
                }
                const int sums[] = {int(outer & 0xffff), int(green), int(outer >> 16), 0};
                for (int c = 0; c < 4; c++) to[4 * x + c] = sums[c] * (1.f / (255 * shrink * shrink)) - mean[c];
            }
        }
    });
    return map;
}

// With the preprocessing "bgr" each channel has its own mean; the file's first layer takes them in the order of RGB.
inline Four mean_colour(const Picture &first, const Picture &second, bool bgr)
{
    const auto one = channel_sums(first), two = channel_sums(second);
    Four mean = {};
    for (int c = 0; c < 3; c++) mean[c] = float((one[c] + two[c]) / (2 * 255) / first.height / first.width);
    return bgr ? mean : (mean[0] + mean[1] + mean[2]) / 3 * Four{1, 1, 1, 0};
}

// Encodes both frames once, for the flow in either direction.
class Distilled {
    static constexpr int LARGE = 720 * 1280, MOST_ENLARGED = 1 << 23;  // pixels, as in the reference
    const std::vector<Step> &plan;
    const FastFlowNet::Options &options = plan[0].options;
    const int height, width, shrink = shrunk_by(), binning = binned_by();
    const int stride = std::max(binning * (shrink == 2 ? 32 : 64), options.seen_side ? 64 : 0);
    const int more_rows = -height & (stride - 1), more_columns = -width & (stride - 1);
    Frame frames[2];
    Vector<Vector<Map>> pyramids[2];  // of each pass, the largest images first
    Map fine[2];                      // empty without fine iterations

    // With a seen_side, as scale_for in mdflow/networks/fastflownet.py.
    int shrunk_by() const { return options.seen_side && std::min(height, width) > options.seen_side ? 2 : plan[0].cell; }

    int binned_by() const
    {
        int found = options.binning;
        while (options.seen_side && found < 8 && std::min(height, width) > 2 * found * options.seen_side) found *= 2;
        return found;
    }

    Frame frame_of(const Picture &picture) const
    {
        const auto prepared = binning == 1 ? padded : binning == 2 ? binned<2> : binning == 4 ? binned<4> : binned<8>;
        return Frame(prepared(picture, height + more_rows, width + more_columns, more_rows / 2, more_columns / 2));
    }

    int coarse_passes(Index pixels) const
    {
        if (options.coarse_passes >= 0) return options.coarse_passes;
        if (Index(height + more_rows) * (width + more_columns) < LARGE) return 0;
        const int limit = plan.size() > 1 || shrink * binning > 1 ? LARGE / 2 : LARGE;
        return pixels < limit ? 0 : 1 + coarse_passes(pixels / 4);
    }

    void encode(int which, Four mean)
    {
        const auto &encoder = plan[0].fastflownet->encoder;
        const auto shrunk = [&](int by) {
            return (by == 1 ? centred_image<1> : by == 2 ? centred_image<2> : centred_image<4>)(frames[which].whole(), mean);
        };
        Map image = shrunk(shrink);
        if (options.fine_iterations && (shrink > 1 || image.cells() <= MOST_ENLARGED / 4))
            fine[which] = through(encoder.quarter,
                                  shrink > 1 ? shrunk(shrink / 2) : resampled(image, 2 * image.height, 2 * image.width));
        for (int left = coarse_passes(image.cells()); left >= 0; left--) {
            pyramids[which].push_back(pyramid_of(encoder, image, FastFlowNet::LEVELS, pooled));
            if (left) image = resampled(image, 64 * parts_of(image.height, 128), 64 * parts_of(image.width, 128));
        }
    }

    Grid decoded(int from, int to) const
    {
        const Decoders decoders(plan[0]);
        const int last = options.finest_decoder ? 0 : 1;
        Map flow;
        for (int pass = int(pyramids[0].size()) - 1; pass >= 0; pass--)
            flow = decoders.pass(pyramids[from][pass], pyramids[to][pass], flow, pass ? 0 : last);
        if (fine[0].cells()) flow = decoders.refined(fine[from], fine[to], flow);
        return Grid(2, flow.height, flow.width, frames[0].width / flow.width).filled(2, [&](int part, int y, float *row) {
            for (int x = 0; x < flow.width; x++) row[x] = DIV_FLOW / (4 << last) * flow.at(y, x)[part];
        });
    }

  public:
    Distilled(const std::vector<Step> &plan, const Picture &one, const Picture &two)
        : plan(plan), height(one.height), width(one.width), frames{frame_of(one), frame_of(two)}
    {
        const Four mean = mean_colour(frames[0].whole(), frames[1].whole(), options.bgr);
        for_both([&](int which) { encode(which, mean); });
    }

    // Into the caller's array (height, width, 2).
    void give(bool backward, float *result)
    {
        Grid flow = through_head(plan, frames[backward], frames[!backward], decoded(backward, !backward));
        flow.cell *= binning;
        give_pixels(flow, height, width, result, more_rows / 2, more_columns / 2);
    }
};

}  // namespace
}  // namespace mdflow
