// libFuzzer's target for the reader of weights: a file is refused with a sentence, or it computes a flow.
//
// Random bytes pass neither the checksum nor have the half megabyte that a network needs, so the first byte of an input
// says what the rest is. The first inputs are written into the folder $MDFLOW_CORPUS.

#include <algorithm>
#include <random>

#include "testing.h"

namespace {

using Bytes = std::vector<uint8_t>;

// AS_IT_IS: a file. MENDED: the same, and its size and checksum are put right.
// LISTED: two words, a place among the shipped arrays and a mask that flips bits there, and then the presets behind those
// arrays; none of them is asked for. COMPUTED: the same, and the first is asked for.
// The byte's next bit chooses between the arrays of the presets and those of a FastFlowNet.
enum Use : uint8_t { AS_IT_IS, MENDED, LISTED, COMPUTED, USES };
constexpr size_t HEADER = 20, FLIP = 8, NAME = 16;

Bytes all_arrays[2];  // each of the two files up to its plans

uint32_t word(const uint8_t *bytes)
{
    uint32_t value;
    return std::memcpy(&value, bytes, 4), value;
}

void put(uint8_t *bytes, uint32_t value) { std::memcpy(bytes, &value, 4); }

__attribute__((no_sanitize("address", "undefined"))) void mend(uint8_t *file, size_t size)
{
    uint64_t low = 1, high = 0;
    for (size_t i = HEADER; i < size; i++) low += file[i], high += low;
    put(file + 12, size), put(file + 16, high % 65521 << 16 | low % 65521);
}

// In a block of just its size, so that a byte read behind it is noticed.
Bytes file_of(const Bytes &arrays, Use use, const uint8_t *input, size_t size)
{
    if (use < LISTED || size < FLIP) return Bytes(input, input + size);
    Bytes file(arrays.size() + size - FLIP);
    std::copy(input + FLIP, input + size, std::copy(arrays.begin(), arrays.end(), file.begin()));
    uint8_t *place = &file[word(input) % (arrays.size() / 4) * 4];
    put(place, word(place) ^ word(input + 4));
    return file;
}

void seed(const std::string &path, int use, const Bytes &bytes)
{
    std::FILE *file = std::fopen((path + char('0' + use)).c_str(), "wb");
    CHECK(file && std::fputc(use, file) == use && std::fwrite(bytes.data(), bytes.size(), 1, file) && !std::fclose(file));
}

template <class Names> void prepare(int which, const char *path, const Names &names)
{
    Bytes &arrays = all_arrays[which];
    const Bytes shipped = content<uint8_t>(path);
    const uint8_t *next = &shipped[HEADER + 4], *const end = shipped.data() + shipped.size();
    for (uint32_t left = word(&shipped[HEADER]); left; left--) next += 8 + (word(next) / 8 * word(next + 4) + 3) / 4 * 4;
    arrays.assign(shipped.data(), next);
    const char *corpus = std::getenv("MDFLOW_CORPUS");
    if (!corpus) return;
    std::vector<const uint8_t *> starts{end};
    for (std::string name : names) name.resize(NAME), starts.push_back(std::search(next, end, name.begin(), name.end()));
    std::sort(starts.begin(), starts.end());
    for (size_t i = 0; i + 1 < starts.size(); i++) {
        Bytes alone(FLIP + 4);
        alone[FLIP] = 1, alone.insert(alone.end(), starts[i], starts[i + 1]);
        Bytes whole = file_of(arrays, COMPUTED, alone.data(), alone.size());
        mend(whole.data(), whole.size());
        CHECK(Context({nullptr, nullptr, whole.data(), whole.size(), 1}).status == MDFLOW_OK);
        for (Use use : {LISTED, COMPUTED})
            seed(std::string(corpus) + "/" + (const char *)starts[i], use + USES * which, alone);
    }
    Bytes small(shipped.begin(), shipped.begin() + HEADER);  // one array of two halves, and the start of the presets
    small.insert(small.end(), {1, 0, 0, 0, 16, 0, 0, 0, 2, 0, 0, 0, 0, 60, 0, 60});
    small.insert(small.end(), next, next + 256);
    for (Use use : {AS_IT_IS, MENDED}) seed(std::string(corpus) + "/small", use + USES * which, small);
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int *, char ***)
{
    prepare(0, "../weights/presets.mdflow", PRESETS), prepare(1, NETWORKS_FILE, NETWORKS);
    return 0;
}

extern "C" size_t LLVMFuzzerMutate(uint8_t *input, size_t size, size_t room);

// Most of libFuzzer's changes shift the words of a plan, which is then refused. Every other change sets one word
// instead, or cuts the end off.
extern "C" size_t LLVMFuzzerCustomMutator(uint8_t *input, size_t size, size_t room, unsigned seed)
{
    std::mt19937 random(seed);
    if (size < 5 || random() % 2) return LLVMFuzzerMutate(input, size, room);
    if (random() % 4 == 0) return 1 + random() % size;
    uint8_t *place = input + 1 + random() % ((size - 1) / 4) * 4;
    const uint32_t power = 1u << random() % 13, any = random();
    const uint32_t values[] = {any % 8, power, -power, word(place) + 1, word(place) - 1, any};
    put(place, values[random() % std::size(values)]);
    return size;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    if (size < 2) return 0;
    const Use use = Use(input[0] % USES);
    Bytes file = file_of(all_arrays[input[0] / USES % 2], use, input + 1, size - 1);
    if (use != AS_IT_IS && file.size() >= HEADER) mend(file.data(), file.size());
    Context made({use == LISTED ? "none" : nullptr, nullptr, file.data(), file.size(), 1});
    const bool accepted = made.status == MDFLOW_OK;
    CHECK(accepted == bool(made.context) && accepted == !made.error.text[0] && made.status != MDFLOW_NO_MEMORY);
    static const Frames frames(37, 22);
    if (accepted) made.flow(frames.one, frames.two);
    return 0;
}
