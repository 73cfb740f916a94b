#include "sim/fiber.hpp"

#include "core/base/assert.hpp"

#include <boost/context/fiber.hpp>
#include <boost/context/stack_context.hpp>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <new>
#include <sys/mman.h>
#include <unistd.h>
#include <utility>

#if __has_include(<valgrind/valgrind.h>)
#include <valgrind/valgrind.h>
#endif

namespace __cxxabiv1 {
struct __cxa_eh_globals;
extern "C" __cxa_eh_globals* __cxa_get_globals() noexcept;
extern "C" void __cxa_end_catch();
}  // namespace __cxxabiv1

// A user may compile only their own code with the address sanitizer. So these functions are weak:
// they are null unless the program has the sanitizer.
extern "C" {
[[gnu::weak]] void __sanitizer_start_switch_fiber(void** save, const void* low, std::size_t size);
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void* saved, const void** low,
                                                   std::size_t* size);
[[gnu::weak]] void __asan_unpoison_memory_region(const volatile void* low, std::size_t size);
[[gnu::weak]] void* __asan_get_current_fake_stack();
[[gnu::weak]] void* __asan_addr_is_in_fake_stack(void* fake, void* at, void** begin, void** end);
[[gnu::weak]] void __lsan_ignore_object(const void* object);
}

namespace lockstep::sim {

/// The C++ runtime's record of the exceptions that are caught or in flight. Each thread has one.
/// The layout is that of the Itanium ABI, which libstdc++ and libc++abi share. The type is not in
/// the unnamed namespace, because g++ warns about members of such a type when another file includes
/// this one.
struct ExceptionState {
    void* caught = nullptr;
    unsigned int uncaught = 0;
};

namespace {

ExceptionState* exceptions_of_thread() {
    return reinterpret_cast<ExceptionState*>(__cxxabiv1::__cxa_get_globals());
}

/// Tells the address sanitizer about switches of the stack. Does nothing without the sanitizer.
namespace announce {
[[gnu::always_inline]] inline void start(void** save, const void* low, std::size_t size) {
    if (__sanitizer_start_switch_fiber != nullptr) __sanitizer_start_switch_fiber(save, low, size);
}
[[gnu::always_inline]] inline void finish(void* saved, const void** low, std::size_t* size) {
    if (__sanitizer_finish_switch_fiber != nullptr)
        __sanitizer_finish_switch_fiber(saved, low, size);
}
void unpoison(const void* low, std::size_t size) {
    if (__asan_unpoison_memory_region != nullptr) __asan_unpoison_memory_region(low, size);
}
/// What these words point to is no leak. The sanitizer may keep variables on a stack of its own.
[[gnu::no_sanitize_address]] void forget(void* begin, void* end, void* fake_stack) {
    for (auto* word = static_cast<void**>(begin); word < end; ++word) {
        void* low = nullptr;
        void* high = nullptr;
        if (fake_stack != nullptr && __asan_addr_is_in_fake_stack(fake_stack, *word, &low, &high))
            forget(low, high, nullptr);
        else if (*word != nullptr)
            __lsan_ignore_object(*word);
    }
}
void forget(void* begin, void* end) {
    if (__lsan_ignore_object == nullptr) return;
    forget(begin, end, __asan_get_current_fake_stack ? __asan_get_current_fake_stack() : nullptr);
}
}  // namespace announce

unsigned int register_stack([[maybe_unused]] const StackPool::Stack& stack) {
#ifdef VALGRIND_STACK_REGISTER
    return VALGRIND_STACK_REGISTER(stack.low, stack.low + stack.size);
#else
    return 0;
#endif
}

void deregister_stack([[maybe_unused]] unsigned int number) {
#ifdef VALGRIND_STACK_DEREGISTER
    VALGRIND_STACK_DEREGISTER(number);
#endif
}

constexpr std::uint32_t max_kills = 1000;

constinit thread_local Fiber* running_fiber = nullptr;

std::size_t in_whole_pages(std::size_t bytes) {
    const auto page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
    return (bytes + page - 1) / page * page;
}

[[noreturn]] void refuses_to_die() {
    std::fputs(
        "a killed fiber keeps running: its code catches FiberKilled and does not rethrow it\n",
        stderr);
    std::abort();
}

}  // namespace

bool is_mapped(const void* address) {
    const std::uintptr_t page =
        reinterpret_cast<std::uintptr_t>(address) & ~(in_whole_pages(1) - 1);
    return msync(reinterpret_cast<void*>(page), 1, MS_ASYNC) == 0;
}

StackPool::StackPool(std::size_t size, std::size_t guard)
    : guard_(in_whole_pages(guard)), size_(in_whole_pages(size)) {}

StackPool::~StackPool() {
    for (const Stack& stack : idle_) munmap(stack.low - guard_, stack.size + guard_);
}

StackPool::Stack StackPool::take() {
    if (!idle_.empty()) {
        const Stack stack = idle_.back();
        idle_.pop_back();
        return stack;
    }
    void* const memory = mmap(nullptr, size_ + guard_, PROT_NONE,
                              MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    if (memory == MAP_FAILED) throw std::bad_alloc();
    if (mprotect(static_cast<std::byte*>(memory) + guard_, size_, PROT_READ | PROT_WRITE) != 0) {
        munmap(memory, size_ + guard_);
        throw std::bad_alloc();
    }
    ++made_;
    idle_.reserve(made_);  // so that give_back cannot fail
    return {static_cast<std::byte*>(memory) + guard_, size_};
}

void StackPool::give_back(Stack stack) noexcept {
    announce::unpoison(stack.low, stack.size);
    idle_.push_back(stack);
}

struct Fiber::Context {
    Context(Fiber& whose, StackPool& pool, std::function<void()> code)
        : owner(whose), stacks(pool), body(std::move(code)) {}

    /// Gives Boost.Context a stack from the pool, and takes it back when the fiber has ended.
    struct Stacks {
        Context* owner;
        boost::context::stack_context allocate() const {
            boost::context::stack_context whole;
            whole.size = owner->stack.size;
            whole.sp = owner->stack.low + owner->stack.size;
            return whole;
        }
        void deallocate(boost::context::stack_context& /*whole*/) const noexcept {
            deregister_stack(owner->stack_number);
            owner->stacks.give_back(owner->stack);
        }
    };

    void create() {
        live_exceptions = exceptions_of_thread();
        stack = stacks.take();
        stack_number = register_stack(stack);
        fiber = boost::context::fiber(
            std::allocator_arg, Stacks{this},
            [this](boost::context::fiber&& back) { return entry(std::move(back)); });
    }

    /// The first function on the fiber's stack.
    boost::context::fiber entry(boost::context::fiber&& back) {
        arrived();
        main = std::move(back);
        try {
            body();
        } catch (const FiberKilled&) {
            if (!dying) thrown = std::current_exception();
        } catch (...) {
            thrown = std::current_exception();
        }
        body = nullptr;
        done = true;
        // Null tells the sanitizer to forget this stack, because nothing returns to it.
        announce::start(nullptr, main_low, main_size);
        return std::move(main);
    }

    void arrived() { announce::finish(fake_stack, &main_low, &main_size); }

    [[gnu::always_inline]] void switch_in() {
        if (!fiber) create();
        void* main_fake_stack = nullptr;
        std::swap(*live_exceptions, exceptions);
        announce::start(&main_fake_stack, stack.low, stack.size);
        Fiber* const before = std::exchange(running_fiber, &owner);
        fiber = std::move(fiber).resume();
        running_fiber = before;
        announce::finish(main_fake_stack, nullptr, nullptr);
        std::swap(*live_exceptions, exceptions);
    }

    [[gnu::always_inline]] void switch_out() {
        announce::start(&fake_stack, main_low, main_size);
        main = std::move(main).resume();
        arrived();
    }

    Fiber& owner;
    StackPool& stacks;
    std::function<void()> body;
    StackPool::Stack stack;
    unsigned int stack_number = 0;
    boost::context::fiber fiber;
    boost::context::fiber main;
    ExceptionState* live_exceptions = nullptr;  ///< the thread's record, looked up once
    ExceptionState exceptions;                  ///< the fiber's record while it does not run
    std::exception_ptr thrown;
    bool started = false;
    bool done = false;
    bool dying = false;
    bool of_user = false;
    std::uint32_t kills = 0;  ///< number of times that FiberKilled was thrown
    // For the address sanitizer.
    void* fake_stack = nullptr;
    const void* main_low = nullptr;
    std::size_t main_size = 0;
};

Fiber::Fiber(StackPool& stacks, std::function<void()> body)
    : context_(std::make_unique<Context>(*this, stacks, std::move(body))) {}

Fiber::~Fiber() {
    kill();
}

void Fiber::resume() {
    LOCKSTEP_ASSERT(!context_->done && !context_->dying, "a fiber was resumed after its end");
    context_->started = true;
    context_->switch_in();
    if (context_->thrown) std::rethrow_exception(std::exchange(context_->thrown, nullptr));
}

void Fiber::suspend() {
    if (unwinding()) return;
    if (!context_->dying) context_->switch_out();
    if (!context_->dying) return;
    // From now on, each call of `suspend` throws at once. So one resumption runs the fiber to its
    // end, unless its code catches FiberKilled in a loop.
    if (++context_->kills > max_kills) context_->of_user ? abandon() : refuses_to_die();
    throw FiberKilled();
}

std::exception_ptr Fiber::kill() {
    if (context_->done) return nullptr;
    context_->dying = true;
    if (!context_->started) {
        context_->body = nullptr;
        context_->done = true;
        return nullptr;
    }
    // The runtime calls this handler if the exception cannot leave a function.
    const std::terminate_handler usual = context_->of_user ? std::set_terminate(abandon) : nullptr;
    context_->switch_in();
    if (usual != nullptr) std::set_terminate(usual);
    LOCKSTEP_ASSERT(context_->done, "a killed fiber has not ended");
    if (context_->fiber) {  // it was abandoned, and Boost's destructor would unwind it
        new (&context_->fiber) boost::context::fiber();
        deregister_stack(context_->stack_number);
        context_->stacks.give_back(context_->stack);
        context_->body = nullptr;
    }
    return std::exchange(context_->thrown, nullptr);
}

bool Fiber::done() const {
    return context_->done;
}

const void* Fiber::saved_registers() const {
    // Boost.Context keeps nothing but this pointer, and has no accessor for it.
    const void* saved = nullptr;
    static_assert(sizeof context_->fiber == sizeof saved);
    std::memcpy(&saved, static_cast<const void*>(&context_->fiber), sizeof saved);
    return saved;
}

bool Fiber::unwinding() const {
    return context_->live_exceptions->uncaught > 0 && (context_->dying || !context_->of_user);
}

Fiber* Fiber::running() {
    return running_fiber;
}

void Fiber::host_users_code() {
    context_->of_user = true;
}

bool Fiber::hosts_users_code() const {
    return context_->of_user;
}

void Fiber::abandon() {
    if (running_fiber == nullptr || !running_fiber->context_->dying) std::abort();
    Context& context = *running_fiber->context_;
    announce::forget(__builtin_frame_address(0), context.stack.low + context.stack.size);
    while (context.live_exceptions->caught != nullptr) __cxxabiv1::__cxa_end_catch();
    context.done = true;
    announce::start(nullptr, context.main_low, context.main_size);
    context.main = std::move(context.main).resume();
    std::abort();
}

bool Fiber::has_on_stack(const void* address) const {
    const auto at = reinterpret_cast<std::uintptr_t>(address);
    if (at - reinterpret_cast<std::uintptr_t>(context_->stack.low) < context_->stack.size)
        return true;
    return running_fiber == this && __asan_addr_is_in_fake_stack != nullptr &&
           __asan_addr_is_in_fake_stack(__asan_get_current_fake_stack(), const_cast<void*>(address),
                                        nullptr, nullptr) != nullptr;
}

bool Fiber::has_in_guard(const void* address) const {
    const auto low = reinterpret_cast<std::uintptr_t>(context_->stack.low);
    return low - 1 - reinterpret_cast<std::uintptr_t>(address) < context_->stacks.guard();
}

}  // namespace lockstep::sim
