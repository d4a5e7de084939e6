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

// It stands before its memory.
struct alignas(LINE) Heap::Block {
    size_t lines;  // with itself
    Chunk *chunk;
    Block *next;  // of a free one: the next such in its chunk
};

struct Heap::Chunk {
    Chunk *next;
    Block *free;  // the first; no two of them touch

    Block *take(size_t lines)
    {
        Block **link = &free;
        while (*link && (*link)->lines < lines) link = &(*link)->next;
        Block *block = *link;
        if (!block) return nullptr;
        *link = block->next;
        if (block->lines > lines) {
            ASAN_UNPOISON_MEMORY_REGION(block + lines, LINE);
            block[lines] = {block->lines - lines, this, block->next};
            *link = block + lines, block->lines = lines;
        }
        return block;
    }

    void give(Block *block)
    {
        Block **link = &free, *before = nullptr;
        while (*link && *link < block) before = *link, link = &before->next;
        block->next = *link, *link = block;
        for (Block *one : {block, before})
            if (one && one + one->lines == one->next) one->lines += one->next->lines, one->next = one->next->next;
    }

    static Chunk *of(size_t lines)
    {
        lines = std::max(lines, SMALLEST_CHUNK / LINE);
        void *memory = std::malloc((lines + 2) * LINE);
        if (!memory) throw std::bad_alloc();
        ask_for_huge_pages(reinterpret_cast<uintptr_t>(memory), lines * LINE);
        Block *first = reinterpret_cast<Block *>((reinterpret_cast<uintptr_t>(memory) / LINE + 2) * LINE);
        Chunk *chunk = new (memory) Chunk{nullptr, first};
        *first = {lines, chunk, nullptr};
        ASAN_POISON_MEMORY_REGION(first + 1, (lines - 1) * LINE);
        return chunk;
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
    ASAN_POISON_MEMORY_REGION(memory, (block->lines - 1) * LINE);
    block->chunk->give(block);
}

void Heap::release()
{
    while (Chunk *chunk = chunks) chunks = chunk->next, std::free(chunk);
}

}  // namespace mdflow
