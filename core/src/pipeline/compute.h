// What mdflow_compute does, once its arguments are checked.

#pragma once

#include "ambiguities.h"
#include "distilled.h"
#include "lighting.h"
#include "refiner.h"
#include "reliability.h"

namespace mdflow {
namespace {

inline void compute(const Request &request)
{
    Frame one(request.image1), two(request.image2);
    const mdflow_outputs &outputs = request.outputs;
    Buffer<float> own[2];  // flows that the caller needs but does not want
    std::optional<Distilled> distilled;
    if (request.model.steps[0].kind == FASTFLOWNET) distilled.emplace(request.model.steps, one.whole(), two.whole());
    const auto flow_of = [&](Frame &first, Frame &second, const float *before, float *result, Buffer<float> &otherwise) {
        if (!result) result = (otherwise = Buffer<float>(Index(2) * one.height * one.width)).get();
        if (distilled) return distilled->give(&first == &two, result), result;
        auto lit = evenly_lit(first, second);
        Frame &from = lit[0] ? *lit[0] : first, &to = lit[1] ? *lit[1] : second;
        follow(request.model, from, to, before, result);
        follow_outlines(from.whole(), to.whole(), from.pixels(8), result);
        hold_overlays(first.whole(), second.whole(), result);
        (request.still_background ? still_background : moving_background)(first.whole(), second.whole(), result);
        return result;
    };
    const bool judged = outputs.occlusion || outputs.confidence || outputs.backward_occlusion || outputs.backward_confidence;
    const float *forth = judged || outputs.flow ? flow_of(one, two, request.before, outputs.flow, own[0]) : nullptr;
    const float *back =
        judged || outputs.backward_flow ? flow_of(two, one, nullptr, outputs.backward_flow, own[1]) : nullptr;
    const BothWays forward{one.whole(), two.whole(), forth, back}, backward{two.whole(), one.whole(), back, forth};
    if (outputs.occlusion) forward.occlusion(outputs.occlusion);
    if (outputs.confidence) forward.confidence(outputs.confidence);
    if (outputs.backward_occlusion) backward.occlusion(outputs.backward_occlusion);
    if (outputs.backward_confidence) backward.confidence(outputs.backward_confidence);
}

}  // namespace
}  // namespace mdflow
