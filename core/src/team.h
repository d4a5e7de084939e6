// The threads of a context. Tasks are dealt into a share for each thread, and each share has a heap of its own, so every
// frame needs the same memory. A share whose thread is late, as on a busy machine, is taken by the caller.

#pragma once

#include <algorithm>
#include <atomic>
#include <memory>

#include "heap.h"
#include "mdflow.h"

namespace mdflow {

class Team {
  public:
    struct State;
    // The caller is one of the threads; 0: one for each allowed core. Throws std::bad_alloc or std::system_error.
    explicit Team(int threads);
    ~Team();
    std::shared_ptr<void> &kept();  // something on its heaps that outlives a call, until the memory is released
    void release_memory();

    // While it lives, the calling thread leads the team: the functions below and `own_heap` may be called.
    // After a fork it starts the threads anew, and throws as the team does.
    class Lead {
        uint64_t mode;
        State *outer;  // a GIVEN network may call the core again

      public:
        explicit Lead(Team &team);
        ~Lead();
    };

  private:
    const int asked;
    std::unique_ptr<State> state;

    bool inherited() const;  // by a fork, which copies no threads
};

int threads();  // 1 within a task
void run_tasks(int count, void (*task)(const void *, int), const void *with);

// task(i) for each i below `count`.
template <class Task> void parallel(int count, const Task &task)
{
    run_tasks(count, [](const void *with, int i) { (*static_cast<const Task *>(with))(i); }, &task);
}

// `work`: about how many instructions a row takes; little is not shared.
inline int bands_of(int rows, Index work)
{
    constexpr int64_t WORTH = 10000;
    return int(std::clamp<int64_t>(int64_t(rows) * work / WORTH, 1, std::max(std::min(threads(), rows), 1)));
}

// task(first, last) for the rows of each thread.
template <class Task> void in_bands(int rows, Index work, const Task &task)
{
    const int parts = bands_of(rows, work);
    parallel(parts, [&](int part) { task(rows * part / parts, rows * (part + 1) / parts); });
}

// For rows of unequal work: two threads go towards each other. task(y, step, more) takes the row y, then y + step and so
// on, each after more() has said yes.
template <class Task> void from_both_ends(int rows, Index work, const Task &task)
{
    const int parts = bands_of(rows, work);
    std::atomic<int> taken[(MDFLOW_MAX_THREADS + 1) / 2] = {};
    parallel(parts, [&](int part) {
        const int pair = part / 2, first = rows * 2 * pair / parts, last = rows * std::min(2 * pair + 2, parts) / parts;
        task(part % 2 ? last - 1 : first, part % 2 ? -1 : 1, [&] { return taken[pair]++ < last - first; });
    });
}

}  // namespace mdflow
