// Every preset and three FastFlowNets, by all instructions that run here, against the flows of the reference in Python.
// $MDFLOW_EXPECT: the instructions that must be chosen.

#include <cmath>

#include "testing.h"

double difference(const std::vector<float> &flow, const std::vector<float> &recorded)
{
    constexpr int EVERY = 3;
    double sum = 0;
    size_t i = 0;
    for (int y = 0; y < Frames::HEIGHT; y += EVERY)
        for (int x = 0; x < Frames::WIDTH; x += EVERY, i += 2) {
            const float *found = &flow[2 * (y * Frames::WIDTH + x)];
            sum += std::hypot(found[0] - recorded.at(i), found[1] - recorded.at(i + 1));
        }
    return 2 * sum / i;
}

int main()
{
    const Frames frames;
    const char *expected = std::getenv("MDFLOW_EXPECT");
    CHECK(!expected || !std::strcmp(expected, mdflow_instructions(Context("fast").context)));
    std::vector<const char *> names(PRESETS, std::end(PRESETS));
    for (const char *network : NETWORKS) names.push_back(network);
    int compared = 0;
    for (const char *instructions : {"scalar", "sse2", "avx2", "avx512", "neon", "simd128"})
        for (const char *preset : names) {
            Context alone(preset, 1, instructions);
            if (alone.status == MDFLOW_BAD_ARGUMENT) break;
            const std::vector<float> flow = alone.flow(frames.one, frames.two);
            const double off = difference(flow, content<float>(std::string("recorded/") + preset + ".f32"));
            std::printf("%-8s %-9s %.5f px from the recorded flow\n", instructions, preset, off);
            CHECK(off < 0.01);
            CHECK(Context(preset, 2 + compared++ % 2, instructions).flow(frames.one, frames.two) == flow);
        }
    CHECK(compared >= 7 && compared % 7 == 0);
}
