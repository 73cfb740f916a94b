#include "extras/raft_kit/c_runtime.hpp"

#include "core/base/assert.hpp"
#include "extras/raft_kit/c_heap.hpp"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <new>
#include <string>

namespace lockstep::raft_kit {

struct alignas(std::max_align_t) CRuntime::Block {
    void* memory = nullptr;  ///< from the C library; alignment may put the Block further on
    std::size_t size = 0;
    CRuntime* owner = nullptr;
    Block* previous = nullptr;
    Block* next = nullptr;
    std::uint64_t state = 0;

    unsigned char* bytes() { return reinterpret_cast<unsigned char*>(this + 1); }
};

namespace {

using Block = CRuntime::Block;

constexpr std::uint64_t in_use = 0x6b63'6f6c'622d'6e69;
constexpr std::uint64_t freed = ~in_use;
constexpr unsigned char poison = 0xdd;
constexpr std::size_t largest_block = std::size_t{1} << 30;
// AddressSanitizer finds more, but only in memory that is really freed or out of bounds.
#if defined(__SANITIZE_ADDRESS__)
constexpr std::size_t fence_bytes = 0;
constexpr std::size_t retired_at_most = 0;
#else
constexpr std::size_t fence_bytes = 8;
constexpr std::size_t retired_at_most = std::size_t{256} * 1024;
#endif

CRuntime*& running() {
    thread_local CRuntime* runtime = nullptr;
    return runtime;
}

[[noreturn]] void fail_or_abort(const char* condition, const char* file, unsigned line,
                                const char* function) {
    if (running() != nullptr && running()->guards())
        running()->fail(condition, file, line, function);
    (void)std::fprintf(stderr, "%s:%u: %s: Assertion `%s' failed.\n", file, line, function,
                       condition);
    std::abort();
}

Block& checked_block(void* bytes, const char* function) {
    Block& block = *(static_cast<Block*>(bytes) - 1);
    const auto demand = [function](bool holds, const char* condition) {
        if (!holds) fail_or_abort(condition, "c_heap.hpp", 0, function);
    };
    demand(block.state != freed, "a block is freed only once");
    demand(block.state == in_use, "a freed block comes from lockstep_malloc");
    const unsigned char* fence = block.bytes() + block.size;
    demand(std::all_of(fence, fence + fence_bytes, [](unsigned char c) { return c == poison; }),
           "nothing is written behind a block");
    return block;
}

}  // namespace

CRuntime::~CRuntime() {
    if (running() == this) leave();
    for (const Block* block : retired_) std::free(block->memory);
    while (blocks_ != nullptr) {
        const Block* const block = blocks_;
        blocks_ = block->next;
        std::free(block->memory);
    }
}

void CRuntime::enter() {
    running() = this;
}

void CRuntime::leave() {
    running() = nullptr;
}

void CRuntime::guard(const std::function<void()>& body) {
    struct Guarding {
        bool& guards;
        ~Guarding() {
            guards = false;
            leave();
        }
    } const guarding{guards_};
    guards_ = true;
    enter();
    if (setjmp(way_back_) == 0) return body();
    assertion_failed(failure_.condition, failure_.file, static_cast<int>(failure_.line),
                     std::string("in ") + failure_.function);
}

void CRuntime::fail(const char* condition, const char* file, unsigned line, const char* function) {
    failure_ = {condition, file, line, function != nullptr ? function : "the library"};
    std::longjmp(way_back_, 1);
}

void CRuntime::adopt(Block& block) {
    block.owner = this;
    block.next = blocks_;
    if (blocks_ != nullptr) blocks_->previous = &block;
    blocks_ = &block;
}

void CRuntime::retire(Block& block) {
    (block.previous != nullptr ? block.previous->next : blocks_) = block.next;
    if (block.next != nullptr) block.next->previous = block.previous;
    block.state = freed;
    std::memset(block.bytes(), poison, block.size);
    retired_.push_back(&block);
    retired_bytes_ += sizeof(Block) + block.size;
    while (retired_bytes_ > retired_at_most) {
        const Block* const oldest = retired_.front();
        retired_.pop_front();
        retired_bytes_ -= sizeof(Block) + oldest->size;
        std::free(oldest->memory);
    }
}

extern "C" {

void* lockstep_aligned_alloc(std::size_t alignment, std::size_t size) {
    if (size > largest_block || alignment > largest_block || !std::has_single_bit(alignment))
        return nullptr;
    const std::size_t slack = alignment > alignof(Block) ? alignment : 0;
    auto* memory =
        static_cast<unsigned char*>(std::calloc(1, slack + sizeof(Block) + size + fence_bytes));
    if (memory == nullptr) return nullptr;
    const std::size_t excess = reinterpret_cast<std::uintptr_t>(memory + sizeof(Block)) % alignment;
    auto* block = new (memory + (excess == 0 ? 0 : alignment - excess)) Block{memory, size};
    block->state = in_use;
    std::memset(block->bytes() + size, poison, fence_bytes);
    if (running() != nullptr) running()->adopt(*block);
    return block->bytes();
}

void* lockstep_malloc(std::size_t size) {
    return lockstep_aligned_alloc(alignof(Block), size);
}

void* lockstep_calloc(std::size_t count, std::size_t size) {
    return size != 0 && count > largest_block / size ? nullptr : lockstep_malloc(count * size);
}

void* lockstep_realloc(void* block, std::size_t size) {
    if (block == nullptr) return lockstep_malloc(size);
    const std::size_t kept = std::min(size, checked_block(block, "realloc").size);
    void* const moved = lockstep_malloc(size);
    if (moved == nullptr) return nullptr;
    std::memcpy(moved, block, kept);
    lockstep_free(block);
    return moved;
}

char* lockstep_strdup(const char* text) {
    const std::size_t size = std::strlen(text) + 1;
    void* const copy = lockstep_malloc(size);
    return copy == nullptr ? nullptr : static_cast<char*>(std::memcpy(copy, text, size));
}

void lockstep_free(void* block) {
    if (block == nullptr) return;
    Block& head = checked_block(block, "free");
    if (head.owner != nullptr)
        head.owner->retire(head);
    else
        std::free(head.memory);
}

/// Replaces the C library's function, whose state all servers and runs would share.
int rand() noexcept {
    if (running() == nullptr) return static_cast<int>(::random());
    return static_cast<int>(running()->prng().below(std::uint64_t{RAND_MAX} + 1));
}

/// Replaces the function behind assert(), also for shared libraries.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
void __assert_fail(const char* condition, const char* file, unsigned line,
                   const char* function) noexcept {
    fail_or_abort(condition, file, line, function);
}

}  // extern "C"

}  // namespace lockstep::raft_kit
