// Working memory that stays with its context: the same requests in the same order ask nothing more of the system.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <vector>

namespace mdflow {

using Index = std::ptrdiff_t;  // `long` has 32 bits on Windows

// First fit, in the order in which the chunks were made. For one thread at a time.
class Heap {
    struct Block;
    struct Chunk;
    Chunk *chunks = nullptr;

  public:
    Heap() = default;
    Heap(const Heap &) = delete;
    ~Heap() { release(); }

    void *take(uint64_t bytes);      // aligned for any register; throws std::bad_alloc
    static void give(void *memory);  // by the thread that took it, or while that one waits
    void release();                  // to the system, when all was given back
};

Heap &own_heap();  // of the share that this thread works on (team.h)

// Numbers without a value yet.
template <class T> class Buffer {
    static_assert(std::is_trivially_destructible_v<T>);
    struct Give {
        void operator()(T *memory) const { Heap::give(memory); }
    };
    std::unique_ptr<T, Give> numbers;

  public:
    Buffer() = default;
    explicit Buffer(Index count) : numbers(static_cast<T *>(own_heap().take(uint64_t(count) * sizeof(T)))) {}
    static Buffer zeros(Index count)
    {
        Buffer buffer(count);
        std::uninitialized_value_construct_n(buffer.get(), count);
        return buffer;
    }
    T *get() const { return numbers.get(); }
    T &operator[](Index i) const { return get()[i]; }
    explicit operator bool() const { return bool(numbers); }
};

template <class T> struct OnHeap {
    using value_type = T;
    OnHeap() = default;
    template <class Other> OnHeap(const OnHeap<Other> &) {}
    T *allocate(size_t count) { return static_cast<T *>(own_heap().take(uint64_t(count) * sizeof(T))); }
    void deallocate(T *memory, size_t) { Heap::give(memory); }
    bool operator==(const OnHeap &) const { return true; }
    bool operator!=(const OnHeap &) const { return false; }
};

template <class T> using Vector = std::vector<T, OnHeap<T>>;

}  // namespace mdflow
