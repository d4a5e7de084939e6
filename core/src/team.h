// The threads of a context. Tasks are dealt into a share for each thread, and each share has a heap of its own, so every
// frame needs the same memory. A share whose thread is late, as on a busy machine, is taken by the caller.

#pragma once

#include <algorithm>
#include <memory>

#include "heap.h"

namespace mdflow {

class Team {
  public:
    struct State;
    explicit Team(int threads);  // the caller is one of them; throws std::bad_alloc or std::system_error
    ~Team();
    void release_memory();

    // While it lives, the calling thread leads the team: the functions below and `own_heap` may be called.
    class Lead {
        uint64_t mode;

      public:
        explicit Lead(Team &team);
        ~Lead();
    };

  private:
    std::unique_ptr<State> state;
};

int threads();  // 1 within a task
void run_tasks(int count, void (*task)(const void *, int), const void *with);

// task(i) for each i below `count`.
template <class Task> void parallel(int count, const Task &task)
{
    run_tasks(count, [](const void *with, int i) { (*static_cast<const Task *>(with))(i); }, &task);
}

// task(first, last) for the rows of each thread. `work`: about how many instructions a row takes; little is not shared.
template <class Task> void in_bands(int rows, Index work, const Task &task)
{
    constexpr int64_t WORTH = 10000;
    const int parts = int(std::clamp<int64_t>(int64_t(rows) * work / WORTH, 1, std::max(std::min(threads(), rows), 1)));
    parallel(parts, [&](int part) { task(rows * part / parts, rows * (part + 1) / parts); });
}

}  // namespace mdflow
