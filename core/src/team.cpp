#include "team.h"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <new>
#include <thread>

#include "cores.h"

#ifdef _WIN32
#include <windows.h>
#else
#include <pthread.h>
#include <signal.h>
#include <unistd.h>
#endif

namespace mdflow {
namespace {

// Changes of a flow fade out over still ground, and numbers below the normal ones are slow: they become zero.
#if defined(__x86_64__)
constexpr uint64_t FLUSH_TO_ZERO = 0x9fc0;  // results and operands; also: to the nearest, and no traps
uint64_t float_mode() { return __builtin_ia32_stmxcsr(); }
void set_float_mode(uint64_t mode) { __builtin_ia32_ldmxcsr(unsigned(mode)); }
#elif defined(__aarch64__)
constexpr uint64_t FLUSH_TO_ZERO = 1 << 24;
uint64_t float_mode()
{
    uint64_t mode;
    __asm__ volatile("mrs %0, fpcr" : "=r"(mode));
    return mode;
}
void set_float_mode(uint64_t mode) { __asm__ volatile("msr fpcr, %0" : : "r"(mode)); }
#else
constexpr uint64_t FLUSH_TO_ZERO = 0;
uint64_t float_mode() { return 0; }
void set_float_mode(uint64_t) {}
#endif

// What a thread works with during a call; no state outlives the call here.
#ifdef _WIN32
// MinGW's thread_local allocates when a thread first uses it, in whichever frame that is, and aborts without memory.
template <class T> class OfThread {
    const DWORD slot = TlsAlloc();

  public:
    ~OfThread() { TlsFree(slot); }
    void operator=(T *value) { TlsSetValue(slot, value); }
    operator T *() const { return static_cast<T *>(TlsGetValue(slot)); }
    T *operator->() const { return *this; }
};
__attribute__((init_priority(101))) OfThread<Heap> heap;  // before a caller's own static objects
__attribute__((init_priority(101))) OfThread<Team::State> led;
#else
thread_local Heap *heap = nullptr;
thread_local Team::State *led = nullptr;
#endif

#if defined(_WIN32) || defined(__EMSCRIPTEN__)
long this_process() { return 0; }  // nothing forks
struct BlockedSignals {};
#else
long this_process() { return getpid(); }

// Threads that start while it lives never take a signal that is meant for the host. Their own faults still reach its
// handlers.
class BlockedSignals {
    sigset_t before;

  public:
    BlockedSignals()
    {
        sigset_t blocked;
        sigfillset(&blocked);
        for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS}) sigdelset(&blocked, fault);
        pthread_sigmask(SIG_BLOCK, &blocked, &before);
    }
    ~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before, nullptr); }
};
#endif

}  // namespace

struct Team::State {
    struct alignas(64) Share {
        Heap heap;
        std::atomic<unsigned> round{0};  // the last in which it was taken
    };
    const int size;
    const bool crowded;  // it has more threads than cores
    const long process = this_process();
    const std::unique_ptr<Share[]> shares{new Share[size]};
    std::shared_ptr<void> kept;
    std::vector<std::thread> helpers;
    std::mutex mutex;
    std::condition_variable changed;
    std::atomic<unsigned> round{0};
    std::atomic<int> unfinished{0};
    std::atomic<bool> failed{false}, ended{false};
    void (*task)(const void *, int) = nullptr;
    const void *with = nullptr;
    int count = 0;

    State(int size, int cores) : size(size), crowded(size > cores)
    {
        announce([] {});  // MinGW allocates at a mutex's first lock, and a helper or the destructor could not report that
    }
    ~State()
    {
        announce([&] { ended = true; });
        for (std::thread &helper : helpers) helper.join();
    }

    template <class Change> void announce(Change change)
    {
        if (size == 1) return;
        const std::lock_guard<std::mutex> lock(mutex);
        change();
        changed.notify_all();
    }

    // Tasks follow each other closely, and to wake a sleeper takes longer than many of them. But in a crowded team a
    // thread that spins keeps the core from the one that it waits for.
    template <class Holds> void await(Holds holds)
    {
        const auto end = std::chrono::steady_clock::now() + std::chrono::microseconds(crowded ? 0 : 500);
        while (!holds() && std::chrono::steady_clock::now() < end) continue;
        if (holds()) return;
        std::unique_lock<std::mutex> lock(mutex);
        changed.wait(lock, holds);
    }

    void take(int share, unsigned now)
    {
        unsigned before = now - 1;
        if (!shares[share].round.compare_exchange_strong(before, now)) return;
        heap = &shares[share].heap;
        try {
            for (int i = share; i < count; i += size) task(with, i);
        } catch (const std::bad_alloc &) {
            failed = true;
        }
        if (--unfinished == 0) announce([] {});
    }

    void help(int share)
    {
        set_float_mode(FLUSH_TO_ZERO);
        for (unsigned seen = 0; !ended; take(share, seen = round)) await([&] { return round != seen || ended; });
    }
};

Team::Team(int threads) : asked(threads)
{
    constexpr int ENOUGH = 8;
    const int cores = threads == 1 ? 1 : allowed_cores();
    state.reset(new State(threads ? threads : std::min(cores, ENOUGH), cores));
    [[maybe_unused]] const BlockedSignals blocked{};
    for (int share = 1; share < state->size; share++) state->helpers.emplace_back(&State::help, state.get(), share);
}

Team::~Team()
{
    if (!inherited()) return;
    release_memory();
    (void)state.release();  // its threads are the parent's: to join them, or to destroy what they wait on, never ends
}

bool Team::inherited() const { return state->process != this_process(); }

std::shared_ptr<void> &Team::kept() { return state->kept; }

void Team::release_memory()
{
    state->kept.reset();
    for (int share = 0; share < state->size; share++) state->shares[share].heap.release();
}

Team::Lead::Lead(Team &team) : mode(float_mode()), outer(led)
{
    if (team.inherited()) Team(team.asked).state.swap(team.state);
    led = team.state.get(), heap = &led->shares[0].heap;
    set_float_mode(FLUSH_TO_ZERO);
}

Team::Lead::~Lead()
{
    led = outer, heap = outer ? &outer->shares[0].heap : nullptr;
    set_float_mode(mode);
}

Heap &own_heap() { return *heap; }

int threads() { return led ? led->size : 1; }

void run_tasks(int count, void (*task)(const void *, int), const void *with)
{
    if (count < 2 || threads() == 1) {
        for (int i = 0; i < count; i++) task(with, i);
        return;
    }
    Team::State &team = *led;
    team.task = task, team.with = with, team.count = count, team.unfinished = team.size;
    team.announce([&] { team.round++; });
    led = nullptr;
    for (int share = 0; share < team.size; share++) team.take(share, team.round);
    led = &team, heap = &team.shares[0].heap;
    team.await([&] { return team.unfinished == 0; });
    if (team.failed.exchange(false)) throw std::bad_alloc();
}

}  // namespace mdflow
