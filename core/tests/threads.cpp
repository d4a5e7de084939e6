// Two contexts on two threads, each with helpers of its own, give the flows that they give one after the other.
// sanitized.sh runs it under ThreadSanitizer.

#include <thread>

#include "testing.h"

using Results = std::vector<std::vector<float>>;

// From creation to destruction: every output, a second pair, a refusal, and another size.
Results life(const char *preset, int threads)
{
    const Frames frames(131, 97), smaller(40, 33);
    Context made({preset, file_with(preset, "../weights/presets.mdflow"), nullptr, 0, threads});
    const size_t pixels = frames.one.width * frames.one.height;
    std::vector<float> flow(2 * pixels), confidence(pixels);
    std::vector<uint8_t> occlusion(pixels);
    const mdflow_outputs outputs = {flow.data(), occlusion.data(), confidence.data()};
    CHECK(mdflow_compute(made.context, &frames.one, &frames.two, nullptr, &outputs, &made.error) == MDFLOW_OK);
    CHECK(mdflow_compute(made.context, &frames.one, &smaller.two, nullptr, &outputs, &made.error) == MDFLOW_BAD_ARGUMENT);
    return {flow,
            confidence,
            {occlusion.begin(), occlusion.end()},
            made.flow(frames.one, frames.two),
            made.flow(smaller.one, smaller.two)};
}

int main()
{
    for (const char *preset : {"fastest", "fast", "balanced", "best", "half"}) {
        Results one, two;  // together first, so that whatever is set up at a first call is raced for
        std::thread first([&] { one = life(preset, 2); }), second([&] { two = life(preset, 3); });
        first.join(), second.join();
        const Results alone = life(preset, 1);
        CHECK(one == alone && two == alone);
    }
    std::puts("two contexts on two threads: the same flows as alone");
}
