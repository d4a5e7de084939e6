#include "model.h"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstring>
#include <map>
#include <utility>

#include "failure.h"

#ifdef _WIN32
#include <filesystem>
#endif

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "files and kernels have the lowest byte first");

namespace mdflow {
namespace {

constexpr char MAGIC[] = "MDFLOW\r\n";
constexpr int VERSION = 9, NAME = 16;
constexpr size_t HEADER = 20, LARGEST_FILE = 64 << 20;

template <class... Values> Failure bad(const char *format, Values... values)
{
    return Failure(MDFLOW_BAD_WEIGHTS, format, values...);
}

void require(bool holds, const char *what)
{
    if (!holds) throw bad("The weights are not valid: %s. Export them again with `mdflow export`.", what);
}

struct Reader {
    const uint8_t *next;
    size_t left;
    int version = 0;

    const uint8_t *take(size_t bytes)
    {
        require(bytes <= left, "they end too early");
        left -= bytes, next += bytes;
        return next - bytes;
    }
    template <class Number> Number any()
    {
        Number value;
        std::memcpy(&value, take(sizeof value), sizeof value);
        return value;
    }
    template <class Number> Number within(Number low, Number high, const char *name)
    {
        const Number value = any<Number>();
        if (value >= low && value <= high) return value;
        throw bad("The weights have %g as %s, expected %g to %g. Export them again with `mdflow export`.", double(value),
                  name, double(low), double(high));
    }
};

uint32_t adler32(const uint8_t *bytes, size_t size)
{
    uint64_t low = 1, high = 0;  // no file is so long that they overflow
    for (size_t i = 0; i < size; i++) low += bytes[i], high += low;
    return uint32_t(high % 65521 << 16 | low % 65521);
}

void check_header(Reader &file)
{
    const size_t size = file.left;
    if (size < HEADER || size > LARGEST_FILE || std::memcmp(file.take(8), MAGIC, 8))
        throw bad("These %lu bytes are no .mdflow file; `mdflow export ... -o NAME.mdflow` writes one.",
                  (unsigned long)size);
    const unsigned long version = file.any<uint32_t>(), whole = file.any<uint32_t>(), sum = file.any<uint32_t>();
    if (version < 1 || version > VERSION)
        throw bad("The weights have version %lu of the format, this library reads up to %d; update it.", version, VERSION);
    file.version = version;
    if (whole != size) throw bad("The weights have %lu bytes of %lu; copy the file again.", (unsigned long)size, whole);
    if (sum != adler32(file.next, file.left)) throw bad("The weights are damaged: wrong checksum. Copy the file again.");
}

float from_half(uint16_t bits)
{
    const int exponent = bits >> 10 & 31, fraction = bits & 1023;
    const float size = exponent == 31 ? NAN : (exponent ? 1024 + fraction : 2 * fraction) * 0x1p-25f * (1 << exponent);
    return bits >> 15 ? -size : size;
}

struct Array {
    int bits;
    size_t count;
    const uint8_t *bytes;

    std::vector<float> numbers() const
    {
        std::vector<float> values(count);
        Reader reader{bytes, count * bits / 8};
        for (float &value : values) {
            value = bits == 16 ? from_half(reader.any<uint16_t>()) : reader.any<float>();
            require(std::abs(value) < 1e12f, "one of them is huge or no number");
        }
        return values;
    }
};

Array read_array(Reader &file)
{
    const int bits = file.any<int>();
    require(bits == 16 || bits == 32, "their numbers have neither 16 nor 32 bits");
    const size_t count = file.within(0, int(LARGEST_FILE / 4), "a count of weights");
    return {bits, count, file.take((count * bits / 8 + 3) / 4 * 4)};
}

FastFlowNet::Options read_options(Reader &file)
{
    return {file.within(0, 1, "normalize"),
            file.within(0, 1, "activate_costs"),
            file.within(0, file.version > 7 ? 2 : 1, "preprocessing"),
            file.within(0, 1, "border"),
            file.within(-1, 8, "coarse_passes"),
            file.within(0, 32, "fine_iterations"),
            file.within(0, 1, "the mark of the finest decoder"),
            file.version > 3 ? file.within(1, 8, "binning") : 1,
            file.version > 5 ? file.within(0, 1 << 16, "seen_side") : 0};
}

// What follows a step's cell and array; returns how many weights it needs.
size_t read_settings(Reader &file, Step &step)
{
    switch (step.kind) {
        case INITIAL:
        case REVERSE:
            step.coarse_steps = file.within(1, 32, "coarse steps"), step.finest_steps = file.within(1, 32, "finest steps");
            return Network::parameters();
        case SEARCH: step.sweeps = file.within(0, 64, "sweeps"), step.trials = file.within(0, 64, "trials"); return 0;
        case VOTE:
            step.hidden = file.within(8, MOST, "a vote's width"), step.calm = file.within(0.f, 1e6f, "calm");
            require(step.hidden % 8 == 0, "a vote's width is no multiple of 8");
            step.candidates.resize(file.within(1, MOST, "a count of candidates"));
            for (Candidate &one : step.candidates)
                one = {file.within(0, FIELDS - 1, "a field"), file.within(-4096, 4096, "a candidate's column"),
                       file.within(-4096, 4096, "a candidate's row")};
            return (2 * FEATURES + SECOND + step.candidates.size()) * step.hidden + 2 * SECOND;
        case SETTLE:
            step.hidden = file.any<int>(), step.depth = file.within(0, 16, "a depth");
            step.sweeps = file.within(1, 64, "sweeps");
            step.planar = file.version > 1 && file.within(0, 1, "the mark of local planes");
            require(step.hidden == 8 || step.hidden == 16 || step.hidden == 32, "a step's width is not 8, 16 or 32");
            return 2 * step.sweeps + (1 + CLUES) * step.hidden +
                   (1 + 2 * step.hidden) * (step.depth * step.hidden + VERDICTS);
        case SOLVE:
            step.points = file.within(1, 16, "points"), step.sweeps = file.within(1, 64, "sweeps");
            step.softness = file.within(1e-6f, 1e6f, "a softness");
            return 0;
        case MEET: step.last = file.within(0, 1, "the mark of the last meeting"); return 0;
        case FASTFLOWNET: step.options = read_options(file); return FastFlowNet::parameters();
        case GIVEN: step.takes_pyramid = file.within(0, 1, "the mark of the pyramid"); return 0;
        case SHRUNK:
            step.options = {1, 1, 0, 1, 0, 0, file.within(0, 1, "the mark of the finest decoder"), 1, 0};
            step.least_side = file.within(0, 1 << 16, "the least side");
            require(step.cell <= 16, "FastFlowNet's shrink is above 16");
            step.scales_cells = file.version > 7;
            if (step.scales_cells) {
                require(step.cell > 1, "FastFlowNet's shrink is 1");
                step.options.normalize = file.within(0, 1, "normalize");
                step.options.activate_costs = file.within(0, 1, "activate_costs");
                step.options.preprocessing = file.within(0, 2, "preprocessing");
                step.options.replicate = file.within(0, 1, "border");
            }
            return FastFlowNet::parameters();
        case LAST_STEP:
            require(step.cell >= 8 && step.cell <= 32, "the last step's cells have not 8, 16 or 32 pixels");
            return LastStepNetwork::parameters(
                file.version < 8 ? 0 : file.within(0, file.version < 9 ? 1 : 2, "the confidence's layers"));
        case STILL: return 8;
        case BACKWARD:
        case CAMERA_STEP:
        case PYRAMID: return 0;
    }
    return 0;
}

// Each step finds what it needs, also in frames so large that the steps on single pixels are left out.
void check_order(const std::vector<Step> &steps, bool large)
{
    bool matches = false, back = false, back_matches = false;
    for (const Step &step : steps) {
        const bool is_initial = step.kind == INITIAL || step.kind == GIVEN || step.kind == SHRUNK;
        require(is_initial == (&step == &steps[0]), "a plan has not one initial flow, at its start");
        require(step.kind <= MEET || step.kind >= CAMERA_STEP, "a preset has a step of FastFlowNet");
        if (large && step.cell == 1) continue;
        if (step.kind == REVERSE || step.kind == BACKWARD) back = true, back_matches = false;
        if (step.kind == VOTE) require(matches && (back_matches || !back), "a vote comes before any search");
        if (step.planar) require(matches && (back_matches || !back), "local planes come before any search");
        if (step.kind == MEET) require(back, "a meeting has no backward flow"), back = !step.last;
        if (step.kind == SEARCH || step.kind == MEET) matches = back_matches = true;
    }
}

void check_fastflownet(const std::vector<Step> &steps)
{
    require(steps[0].cell <= 4, "FastFlowNet's shrink is not 1, 2 or 4");
    require(8 % steps[0].options.binning == 0, "FastFlowNet's binning is not 1, 2, 4 or 8");
    require(!steps[0].options.seen_side ||
                (steps[0].cell == 1 && steps[0].options.binning == 1 && steps[0].options.finest_decoder),
            "FastFlowNet has both a seen_side and a size of its own");
    require(steps[0].options.finest_decoder || !steps[0].options.fine_iterations, "fine iterations lack their decoder");
    const size_t end = steps.size() - (steps.back().kind == LAST_STEP && steps.back().cell == 8);
    for (size_t i = 1; i < end; i++) {
        const Step &step = steps[i];
        const int cell_before = i == 1 ? 8 : steps[i - 1].cell;
        if (step.kind == CAMERA_STEP && i + 1 == end && cell_before == 2 && (step.cell == 2 || step.cell == 4)) break;
        require(step.planar || (step.kind == STILL && cell_before == 2), "a head has a step that it cannot take");
        require(step.cell >= 2 && step.cell <= cell_before, "a head's cells do not go from 8 pixels down to 2");
    }
}

// Puts a head into the terms of a preset. Its planar steps smooth towards the trend, and its camera step stands for
// STILL too, with STILL_LIMITS of mdflow/networks/head.py.
void spell_out_head(std::vector<Step> &steps)
{
    for (Step &step : steps) step.trend = std::exchange(step.planar, 0);
    const auto camera = steps.end() - 1 - (steps.back().kind == LAST_STEP);
    if (camera->kind != CAMERA_STEP) return;
    if (steps[0].options.binning > 1) camera->cell = 2;  // BINNED_CELL of mdflow/ops/camera_step.py
    Step still{};
    still.kind = STILL, still.cell = 2, still.weights = {0.3f, 0.8f, 0.05f, 0.25f, 0.06f, 0.12f, 0.125f, 0.375f};
    steps.insert(camera, still);
}

// Its weights are read only if it is `wanted`.
std::vector<Step> read_plan(Reader &file, const std::vector<Array> &arrays, bool wanted)
{
    std::vector<Step> steps(file.within(1, 128, "a count of steps"));
    std::map<int, std::shared_ptr<const Network>> networks;
    for (Step &step : steps) {
        constexpr Kind LAST_KINDS[VERSION] = {MEET, MEET, STILL, STILL, CAMERA_STEP, PYRAMID, LAST_STEP, BACKWARD, BACKWARD};
        step.kind = Kind(file.within<int>(INITIAL, LAST_KINDS[file.version - 1], "a kind of step"));
        step.cell = file.within(1, COARSEST, "a cell");
        require((step.cell & (step.cell - 1)) == 0, "a cell is no power of two");
        const int array = file.within(-1, int(arrays.size()) - 1, "an array");
        const size_t count = read_settings(file, step);
        require(count == (array < 0 ? 0 : arrays[array].count), "a step has not as many as it needs");
        if (!wanted || !count) continue;
        if (step.kind == FASTFLOWNET || step.kind == SHRUNK) {
            require(&step == &steps[0], "FastFlowNet is not at the start of its plan");
            step.fastflownet = std::make_shared<FastFlowNet>(arrays[array].numbers());
        } else if (step.kind == LAST_STEP) {
            step.last_step = std::make_shared<LastStepNetwork>(arrays[array].numbers());
        } else if (step.kind == VOTE || step.kind == SETTLE || step.kind == STILL) {
            step.weights = arrays[array].numbers();
        } else {
            if (!networks[array]) networks[array] = std::make_shared<Network>(arrays[array].numbers());
            step.network = networks[array];
        }
    }
    if (steps[0].kind == FASTFLOWNET)
        check_fastflownet(steps), spell_out_head(steps);
    else
        check_order(steps, false), check_order(steps, true);
    return steps;
}

std::FILE *open_file(const char *path)
{
#ifdef _WIN32  // names are UTF-8, or else in the system's code page
    try {
        if (std::FILE *file = _wfopen(std::filesystem::u8path(path).c_str(), L"rb")) return file;
    } catch (const std::system_error &) {
    }
#endif
    return std::fopen(path, "rb");
}

}  // namespace

Model read_model(const uint8_t *bytes, size_t size, const char *name)
{
    Reader file{bytes, size};
    check_header(file);
    std::vector<Array> arrays(file.within(0, 1024, "a count of arrays"));
    for (Array &array : arrays) array = read_array(file);
    std::string others;
    for (int presets = file.within(1, 16, "a count of presets"); presets > 0; presets--) {
        const char *letters = reinterpret_cast<const char *>(file.take(NAME));
        const std::string own(letters, std::find(letters, letters + NAME, 0));
        require(std::all_of(own.begin(), own.end(), [](char c) { return c >= ' ' && c <= '~'; }), "a name is no text");
        const bool wanted = !name || own == name;
        std::vector<Step> steps = read_plan(file, arrays, wanted);
        if (wanted) return {own, std::move(steps)};
        others += (others.empty() ? "" : ", ") + own;
    }
    throw Failure(MDFLOW_BAD_ARGUMENT, "These weights have no preset '%.60s'; choose from %s.", name, others.c_str());
}

std::vector<uint8_t> read_file(const char *path)
{
    const std::unique_ptr<std::FILE, int (*)(std::FILE *)> file(open_file(path), std::fclose);
    std::vector<uint8_t> bytes;
    for (size_t size = 0; file && size <= LARGEST_FILE;) {
        bytes.resize(size + (1 << 20));
        size += std::fread(bytes.data() + size, 1, 1 << 20, file.get());
        if (std::ferror(file.get())) break;
        if (size < bytes.size()) return bytes.resize(size), bytes;
    }
    const char *reason = bytes.size() > LARGEST_FILE ? "it is too large for a .mdflow file" : std::strerror(errno);
    throw bad("The weights '%.300s' cannot be read: %s.", path, reason);
}

}  // namespace mdflow
