// What mdflow_compute does, once its arguments are checked.

#pragma once

#include "ambiguities.h"
#include "confidence.h"
#include "lighting.h"
#include "refiner.h"
#include "reliability.h"

namespace mdflow {
namespace {

// The flow of a FastFlowNet and its head as PyTorch has it: on padded frames, and without the presets' rules.
inline void network_alone(const std::vector<Step> &plan, Frame &one, Frame &two, float *result)
{
    const Padding padding(plan, one);
    const auto network = [&](Frame &from, Frame &to) { return padding.network_flow(from, to); };
    padding.undo(follow(plan, padding.of(one), padding.of(two), network, false).so_far(), result);
}

// A preset's flow, with the rules around its steps. Returns whether it has also written the `confidence`, which may be null.
inline bool preset(const Request &request, Frame &one, Frame &two, float *result, float *confidence)
{
    const Model &model = request.model;
    auto lit = evenly_lit(one, two);
    Frame &from = lit[0] ? *lit[0] : one, &to = lit[1] ? *lit[1] : two;
    const auto network = [&](Frame &first, Frame &second) { return initial_flow(model, first, second); };
    const Refiner refiner = follow(model.steps, from, to, network, confidence);
    refiner.give(result, final_solve(model.steps));
    follow_outlines(from.whole(), to.whole(), from.pixels(8), result);
    hold_overlays(one.whole(), two.whole(), result);
    (request.still_background ? still_background : moving_background)(one.whole(), two.whole(), result);
    if (!refiner.seen.network) return false;
    give_values(learned_confidence(refiner.seen, from, to, result), one.height, one.width, confidence);
    return true;
}

// The outputs of one direction. Its flow is computed when it is first asked for.
struct Direction {
    const Request &request;
    Frame &one, &two;
    float *result;
    uint8_t *occlusion;
    float *confidence;  // null once it is written
    bool has_flow = false;
    Buffer<float> own{};  // a flow that the caller needs but does not want

    const float *flow()
    {
        if (std::exchange(has_flow, true)) return result;
        if (!result) result = (own = Buffer<float>(Index(2) * one.height * one.width)).get();
        if (request.model.steps[0].kind == FASTFLOWNET)
            network_alone(request.model.steps, one, two, result);
        else if (preset(request, one, two, result, confidence))
            confidence = nullptr;
        return result;
    }

    void give(Direction &other)
    {
        if (result || occlusion || confidence) flow();
        if (!occlusion && !confidence) return;
        const BothWays both{one.whole(), two.whole(), flow(), other.flow()};
        if (occlusion) both.occlusion(occlusion);
        if (confidence) both.confidence(confidence);
    }
};

// In a video, frame 1 is the last call's frame 2, and so has what the steps made of it then.
inline std::shared_ptr<Frame> first_frame(const Request &request)
{
    auto frame = std::static_pointer_cast<Frame>(std::exchange(request.kept, nullptr));
    if (frame && is_picture_of(frame->whole(), request.image1)) return frame;
    frame.reset();
    return Frame::shared(picture_of(request.image1));
}

inline void compute(const Request &request)
{
    const std::shared_ptr<Frame> one = first_frame(request), two = Frame::shared(picture_of(request.image2));
    const mdflow_outputs &to = request.outputs;
    Direction forward{request, *one, *two, to.flow, to.occlusion, to.confidence};
    Direction backward{request, *two, *one, to.backward_flow, to.backward_occlusion, to.backward_confidence};
    forward.give(backward), backward.give(forward);
    request.kept = two;
}

}  // namespace
}  // namespace mdflow
