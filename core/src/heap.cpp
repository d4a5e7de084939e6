#include "heap.h"

#include <algorithm>
#include <cstdlib>
#include <new>

#ifdef __linux__
#include <sys/mman.h>
#endif

#if __has_include(<sanitizer/asan_interface.h>)
#include <sanitizer/asan_interface.h>  // so that the sanitizer sees the ends of blocks; without it these do nothing
#else
#define ASAN_POISON_MEMORY_REGION(start, size)
#define ASAN_UNPOISON_MEMORY_REGION(start, size)
#endif

namespace mdflow {

constexpr size_t LINE = 64, SMALLEST_CHUNK = 8 << 20;

// For fewer misses in the tables of pages; a refusal does no harm.
static void ask_for_huge_pages([[maybe_unused]] uintptr_t start, [[maybe_unused]] size_t bytes)
{
#ifdef MADV_HUGEPAGE
    constexpr uintptr_t PAGE = 2 << 20;
    const uintptr_t first = (start + PAGE - 1) / PAGE, end = (start + bytes) / PAGE;
    madvise(reinterpret_cast<void *>(first * PAGE), (end - first) * PAGE, MADV_HUGEPAGE);
#endif
}

// It stands before its memory, and the next one behind that.
struct alignas(LINE) Heap::Block {
    size_t lines;  // with itself
    bool taken;
};

struct Heap::Chunk {
    Chunk *next;
    Block *first, *end;

    Block *take(size_t lines)
    {
        for (Block *block = first; block < end; block += block->lines) {
            if (block->taken) continue;
            while (block + block->lines < end && !block[block->lines].taken) block->lines += block[block->lines].lines;
            if (block->lines < lines) continue;
            if (block->lines > lines) {
                ASAN_UNPOISON_MEMORY_REGION(block + lines, LINE);
                block[lines] = {block->lines - lines, false};
            }
            *block = {lines, true};
            return block;
        }
        return nullptr;
    }

    static Chunk *of(size_t lines)
    {
        lines = std::max(lines, SMALLEST_CHUNK / LINE);
        void *memory = std::malloc((lines + 2) * LINE);
        if (!memory) throw std::bad_alloc();
        ask_for_huge_pages(reinterpret_cast<uintptr_t>(memory), lines * LINE);
        Block *first = reinterpret_cast<Block *>((reinterpret_cast<uintptr_t>(memory) / LINE + 2) * LINE);
        *first = {lines, false};
        ASAN_POISON_MEMORY_REGION(first + 1, (lines - 1) * LINE);
        return new (memory) Chunk{nullptr, first, first + lines};
    }
};

void *Heap::take(uint64_t bytes)
{
    if (bytes > SIZE_MAX / 4) throw std::bad_alloc();
    const size_t lines = 1 + (bytes + LINE - 1) / LINE;
    for (Chunk **chunk = &chunks;; chunk = &(*chunk)->next) {
        if (!*chunk) *chunk = Chunk::of(lines);
        if (Block *block = (*chunk)->take(lines)) {
            ASAN_POISON_MEMORY_REGION(block + 1, (lines - 1) * LINE);
            ASAN_UNPOISON_MEMORY_REGION(block + 1, bytes);
            return block + 1;
        }
    }
}

void Heap::give(void *memory)
{
    Block *block = static_cast<Block *>(memory) - 1;
    block->taken = false;
    ASAN_POISON_MEMORY_REGION(memory, (block->lines - 1) * LINE);
}

void Heap::release()
{
    while (Chunk *chunk = chunks) chunks = chunk->next, std::free(chunk);
}

}  // namespace mdflow
