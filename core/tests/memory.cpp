// A second frame allocates nothing, and wherever memory runs out there is a status and a context that still works.

#include <atomic>
#include <new>

#include "testing.h"

std::atomic<long> allocations{0}, failing{-1};  // the allocation of this number fails

extern "C" void *__real_malloc(size_t size);
extern "C" void *__wrap_malloc(size_t size) { return allocations++ == failing ? nullptr : __real_malloc(size); }

void *operator new(size_t size)
{
    if (void *memory = __wrap_malloc(size)) return memory;
    throw std::bad_alloc();
}
void operator delete(void *memory) noexcept { std::free(memory); }
void operator delete(void *memory, size_t) noexcept { std::free(memory); }

int main()
{
    const Frames frames(96, 70), other(40, 30);
    std::vector<float> flow(2 * 96 * 70), confidence(96 * 70);
    const mdflow_outputs outputs = {flow.data(), nullptr, confidence.data()};
    const auto compute = [&](Context &by, const Frames &pair) {
        return mdflow_compute(by.context, &pair.one, &pair.two, nullptr, &outputs, &by.error);
    };
    for (const char *preset : {"fast", "best", "half"}) {
        Context context(preset, 2);
        CHECK(compute(context, frames) == MDFLOW_OK);
        const long before = allocations;
        CHECK(before > 0 && compute(context, frames) == MDFLOW_OK && allocations == before);
    }

    Context fast("fast", 2);
    const std::vector<float> expected = fast.flow(frames.one, frames.two);
    int failures = 0;
    for (;; failures++) {
        CHECK(compute(fast, other) == MDFLOW_OK);
        failing = allocations + failures;
        const mdflow_status status = compute(fast, frames);
        failing = -1;
        if (status == MDFLOW_OK) break;
        CHECK(status == MDFLOW_NO_MEMORY && std::strstr(fast.error.text, "not enough memory"));
        CHECK(compute(fast, frames) == MDFLOW_OK && flow == expected);
    }
    CHECK(failures > 0);

    // A helper thread of MinGW allocates as it starts and ends, at no fixed time. So only one thread gives a sure count.
    long count = -allocations;
    CHECK(Context("fast", 1).status == MDFLOW_OK);
    count += allocations;
    for (failures = 0;; failures++) {
        failing = allocations + failures;
        const Context starved("fast", 2);
        failing = -1;
        if (starved.status == MDFLOW_OK) break;
        CHECK(starved.status == MDFLOW_NO_MEMORY && !starved.context);
    }
    CHECK(failures >= count);
}
