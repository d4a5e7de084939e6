// FastFlowNet's flow of two frames. A frame keeps its features, for the backward flow and for a video's next pair.

#pragma once

#include "../kernels/fastflownet.h"
#include "carrying.h"
#include "frame.h"
#include "grid.h"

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
    return box_sums<shrink>(picture, [=](Four sums) { return sums * (1.f / (255 * shrink * shrink)) - mean; });
}

// What is subtracted from a frame. With BGR each channel has its own mean; the file's first layer takes them as RGB.
inline Four mean_colour(const Features &own, const Features &other, int preprocessing)
{
    const Features &second = preprocessing == FastFlowNet::EACH ? own : other;
    Four mean = {};
    for (int c = 0; c < 3; c++) mean[c] = float((own.sums[c] + second.sums[c]) / (2 * 255) / own.pixels);
    return preprocessing == FastFlowNet::BGR ? mean : (mean[0] + mean[1] + mean[2]) / 3 * Four{1, 1, 1, 0};
}

// The network of a step, for pictures that it shrinks by 1, 2 or 4. Their sides are multiples of its stride.
struct ShrinkingNetwork {
    const Step &step;
    int shrink, coarse_passes;

    void encode(const Picture &picture, Four mean, Features &features) const
    {
        constexpr int MOST_ENLARGED = 1 << 23;  // pixels, as in the reference
        const auto &encoder = step.fastflownet->encoder;
        const auto shrunk = [&](int by) {
            return (by == 1 ? centred_image<1> : by == 2 ? centred_image<2> : centred_image<4>)(picture, mean);
        };
        Map image = shrunk(shrink);
        features.mean = mean;
        if (step.options.fine_iterations && (shrink > 1 || image.cells() <= MOST_ENLARGED / 4))
            features.fine = through(encoder.quarter,
                                    shrink > 1 ? shrunk(shrink / 2) : resampled(image, 2 * image.height, 2 * image.width));
        for (int left = coarse_passes; left >= 0; left--) {
            features.pyramids.push_back(pyramid_of(encoder, image, FastFlowNet::LEVELS, pooled));
            if (left) image = resampled(image, 64 * parts_of(image.height, 128), 64 * parts_of(image.width, 128));
        }
    }

    // In units of DIV_FLOW. seen(frame) gives the picture that the network gets.
    template <class Seen> Map flow(Frame &one, Frame &two, Seen seen) const
    {
        Frame *const frames[] = {&one, &two};
        for (Frame *frame : frames) {
            if (frame->features.pixels) continue;
            const Picture &picture = seen(*frame);
            frame->features.sums = channel_sums(picture), frame->features.pixels = Index(picture.height) * picture.width;
        }
        Four means[2];
        for (int i = 0; i < 2; i++) {
            Features &own = frames[i]->features;
            means[i] = mean_colour(own, frames[!i]->features, step.options.preprocessing);
            if (std::memcmp(&own.mean, &means[i], sizeof own.mean)) own.pyramids.clear();
        }
        const auto is_due = [&](int i) { return frames[i]->features.pyramids.empty(); };
        const auto complete = [&](int i) {
            if (is_due(i)) encode(seen(*frames[i]), means[i], frames[i]->features);
        };
        is_due(0) && is_due(1) ? for_both(complete) : (complete(0), complete(1));

        const Decoders decoders(step);
        Map found;
        for (int pass = coarse_passes; pass >= 0; pass--)
            found = decoders.pass(one.features.pyramids[pass], two.features.pyramids[pass], found, pass ? 0 : last_level());
        if (one.features.fine.cells()) found = decoders.refined(one.features.fine, two.features.fine, found);
        return found;
    }

    int last_level() const { return step.options.finest_decoder ? 0 : 1; }

    // The cells of such a flow from (top, left) on.
    Grid cut(const Map &flow, const Grid &result, int top = 0, int left = 0) const
    {
        return result.filled(2, [&, unit = DIV_FLOW / (4 << last_level())](int part, int y, float *to) {
            for (int x = 0; x < result.columns; x++) to[x] = unit * flow.at(top + y, left + x)[part];
        });
    }
};

// By how much a SHRUNK step shrinks a frame.
inline int shrink_for(const Step &step, const Frame &frame)
{
    int shrink = step.cell;
    while (shrink > 1 && std::min(frame.height, frame.width) < step.least_side * shrink) shrink /= 2;
    return shrink;
}

// The network's flow of the means of 2x2 pixels of the frames' `pixels`, which are padded by whole cells of that flow.
inline Grid flow_at_shrink(const Step &step, Frame &one, Frame &two, int shrink)
{
    const ShrinkingNetwork network{step, 2, 0};
    const int side = 8 << network.last_level();  // pixels of a cell
    const int height = one.pixels(shrink).height, width = one.pixels(shrink).width;
    const int top = (-height & 31) / 2 / side, left = (-width & 31) / 2 / side;
    Picture pictures[2];
    const Map flow = network.flow(one, two, [&](Frame &frame) -> const Picture & {
        Picture &own = pictures[&frame == &two];
        if (!own.pixels)
            own = padded(frame.pixels(shrink), 32 * parts_of(height, 32), 32 * parts_of(width, 32), side * top, side * left);
        return own;
    });
    return network.cut(flow, Grid(2, parts_of(height, side), parts_of(width, side), shrink * side / 2), top, left);
}

// Whether most cells of a flow move by more than so many pixels.
inline bool is_mostly_faster(const Grid &flow, float pixels)
{
    const float *u = flow[0], *v = flow[1], limit = pixels / flow.cell;
    Index count = 0;
    for (Index i = 0; i < flow.cells(); i++) count += u[i] * u[i] + v[i] * v[i] > limit * limit;
    return 2 * count > flow.cells();
}

// A SHRUNK step's flow. If most of it is near the end of the network's reach, the network runs again at half the size.
// That flow is taken if it fits about as well: where both are right, it fits worse by a tenth or more.
inline Grid shrunk_flow(const Step &step, Frame &one, Frame &two)
{
    constexpr int REACH = 20, LEAST_SIDE = 64;  // pixels as the network sees them
    constexpr double AS_WELL = 1.1;
    const int shrink = shrink_for(step, one);
    const Grid flow = flow_at_shrink(step, one, two, shrink);
    const bool may_halve = step.scales_cells && std::min(one.height, one.width) >= 2 * shrink * LEAST_SIDE;
    if (!may_halve || !is_mostly_faster(flow, REACH * shrink)) return flow;
    const auto smaller = [=](Frame &frame) {  // a frame of its own, since a frame keeps the features of one size
        const Picture &picture = frame.pixels(2 * shrink);
        return Frame::shared(padded(picture, picture.height, picture.width, 0, 0));
    };
    Grid coarser = flow_at_shrink(step, *smaller(one), *smaller(two), 2);
    coarser.cell *= shrink;
    coarser = enlarged(coarser, flow.rows, flow.columns, flow.cell);
    const auto misfit = [&](const Grid &grid) {
        const Grid cells = gradient_misfit(one.gray(grid.cell), two.gray(grid.cell), grid);
        return std::accumulate(cells[0], cells[1], 0.0);
    };
    return misfit(coarser) < AS_WELL * misfit(flow) ? coarser : flow;
}

// How a plan that begins with FASTFLOWNET pads and bins frames of a size, as `Predictor` does for a network.
class Padding {
    static constexpr int LARGE = 720 * 1280;  // pixels, as in the reference
    const std::vector<Step> &plan;
    const FastFlowNet::Options &options = plan[0].options;
    const int height, width, shrink = shrunk_by(), binning = binned_by();
    const int stride = std::max(binning * (shrink == 2 ? 32 : 64), options.seen_side ? 64 : 0);
    const int more_rows = -height & (stride - 1), more_columns = -width & (stride - 1);

    // With a seen_side, as scale_for in mdflow/networks/scaled_fastflownet.py.
    int shrunk_by() const { return options.seen_side && std::min(height, width) > options.seen_side ? 2 : plan[0].cell; }

    int binned_by() const
    {
        int found = options.binning;
        while (options.seen_side && found < 8 && std::min(height, width) > 2 * found * options.seen_side) found *= 2;
        return found;
    }

    int coarse_passes(Index pixels) const
    {
        if (options.coarse_passes >= 0) return options.coarse_passes;
        if (Index(height + more_rows) * (width + more_columns) < LARGE) return 0;
        const int limit = plan.size() > 1 || shrink * binning > 1 ? LARGE / 2 : LARGE;
        return pixels < limit ? 0 : 1 + coarse_passes(pixels / 4);
    }

  public:
    Padding(const std::vector<Step> &plan, const Frame &frame) : plan(plan), height(frame.height), width(frame.width) {}

    Frame &of(Frame &frame) const
    {
        const auto prepared = binning == 1 ? padded : binning == 2 ? binned<2> : binning == 4 ? binned<4> : binned<8>;
        return frame.derived([&] {
            return prepared(frame.whole(), height + more_rows, width + more_columns, more_rows / 2, more_columns / 2);
        });
    }

    // Of two padded frames.
    Grid network_flow(Frame &one, Frame &two) const
    {
        const ShrinkingNetwork network{plan[0], shrink, coarse_passes(Index(one.height / shrink) * (one.width / shrink))};
        const Map flow = network.flow(one, two, [](Frame &frame) -> const Picture & { return frame.whole(); });
        return network.cut(flow, Grid(2, flow.height, flow.width, one.width / flow.width));
    }

    // A flow of padded frames into the caller's array (height, width, 2).
    void undo(Grid flow, float *result) const
    {
        flow.cell *= binning;
        give_pixels(flow, height, width, result, more_rows / 2, more_columns / 2);
    }
};

}  // namespace
}  // namespace mdflow
