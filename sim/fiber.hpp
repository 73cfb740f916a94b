#pragma once

#include <cstddef>
#include <exception>
#include <functional>
#include <memory>
#include <vector>

namespace lockstep::sim {

/// A pool of stacks for fibers. Each stack has a guard page below it. Stacks are reused, because a
/// new one costs a thousand times as much. The pool must outlive the worlds that use it. Only one
/// thread may use it.
class StackPool {
public:
    struct Stack {
        std::byte* low = nullptr;  ///< lowest usable byte; the guard page lies below
        std::size_t size = 0;
    };

    static constexpr std::size_t usual_size = std::size_t{256} * 1024;
    /// A guard that a large array of a user does not reach across. It costs only addresses.
    static constexpr std::size_t wide_guard = std::size_t{16} * 1024 * 1024;

    /// Both sizes are rounded up to whole pages.
    explicit StackPool(std::size_t size = usual_size, std::size_t guard = 1);
    ~StackPool();
    StackPool(const StackPool&) = delete;
    StackPool& operator=(const StackPool&) = delete;

    Stack take();
    void give_back(Stack stack) noexcept;
    std::size_t made() const { return made_; }  ///< number of stacks ever allocated
    std::size_t idle() const { return idle_.size(); }
    std::size_t guard() const { return guard_; }

private:
    std::size_t guard_;
    std::size_t size_;
    std::size_t made_ = 0;
    std::vector<Stack> idle_;
};

/// True if the process has memory at this address.
bool is_mapped(const void* address);

/// `suspend` throws this to unwind a fiber that is being killed. It is not a std::exception, so
/// code that handles those does not stop the unwinding.
struct FiberKilled {};

/// Code with a stack of its own. `resume` runs it until it suspends itself or ends. Only the main
/// stack of the thread resumes fibers: fibers do not resume each other.
///
/// Each fiber has its own record of exceptions in flight, so it may suspend inside a catch block. A
/// fiber must not suspend below a noexcept function, because a kill would then end the program.
/// `host_users_code` lifts this rule.
class Fiber {
public:
    Fiber(StackPool& stacks, std::function<void()> body);
    /// Kills the fiber. If the fiber throws an exception while it is unwound, the exception is
    /// lost.
    ~Fiber();
    Fiber(const Fiber&) = delete;
    Fiber& operator=(const Fiber&) = delete;

    /// Call from the main stack. Runs the fiber until it suspends or ends. Rethrows an exception
    /// that left the body.
    void resume();
    /// Call from the fiber. Switches back to the main stack. Returns at once while an exception
    /// unwinds this stack, for example if a destructor wants to wait. Throws FiberKilled when the
    /// fiber is being killed.
    void suspend();
    /// Call from the main stack. Unwinds the fiber. Returns the exception if the body threw one
    /// instead of ending, or null.
    std::exception_ptr kill();

    bool done() const;
    /// For debuggers: where the registers of a suspended fiber are saved. Null for any other fiber.
    const void* saved_registers() const;
    /// Call from the fiber. True if `suspend` would return at once.
    bool unwinding() const;

    /// The fiber on whose stack this call is made, or null.
    static Fiber* running();
    /// Lets the fiber suspend anywhere, also in destructors and during an exception. If a kill
    /// cannot unwind it, it is abandoned.
    void host_users_code();
    bool hosts_users_code() const;
    /// Ends the running fiber at once. Its remaining destructors never run.
    [[noreturn]] static void abandon();
    bool has_on_stack(const void* address) const;
    bool has_in_guard(const void* address) const;

private:
    struct Context;
    std::unique_ptr<Context> context_;
};

}  // namespace lockstep::sim
