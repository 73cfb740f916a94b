#pragma once

#include "support/locks/locks.hpp"
#include "tools/testing/fingerprint.hpp"

#include <any>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <vector>

/// What your worker and your promises see of the simulated world.
namespace lockstep {

namespace tools::testing {

/// All whole numbers are stored as one type, and so are all texts.
template <class T>
using Stored = std::conditional_t<
    std::is_integral_v<T> || std::is_enum_v<T>, std::int64_t,
    std::conditional_t<std::is_convertible_v<T, std::string_view>, std::string, T>>;

[[noreturn]] void wrong_type(std::string_view key);

template <class T>
T value_as(const std::any& value, std::string_view key) {
    static_assert(!std::is_same_v<T, std::string_view>, "read a text as std::string");
    if (!value.has_value()) return T{};
    const auto* stored = std::any_cast<Stored<T>>(&value);
    if (stored == nullptr) wrong_type(key);
    return static_cast<T>(*stored);
}

template <class T>
T& made(std::any& slot) {
    return slot.has_value() ? std::any_cast<T&>(slot) : slot.emplace<T>();
}

enum class Writing : std::uint8_t { Update, Overwrite, Async };

/// A function that runs at a user's service, without its types.
struct RemoteCall {
    const std::type_info* service = nullptr;
    std::function<std::any(std::any& service)> run{};
    bool may_have_references = false;
    /// Set if its captures may hold addresses. Copies them into zeroed room, and calls `look`.
    std::function<void(void* room, const std::function<void()>& look)> show{};
    std::size_t size = 0;
    const std::type_info* function = nullptr;
    Fingerprint (*fingerprint)(std::any& service) = nullptr;
};

template <class Service, class Function>
RemoteCall remote_call(const Function& function) {
    static_assert(std::is_default_constructible_v<Service> && std::is_copy_constructible_v<Service>,
                  "a service must be a struct that can be copied, and be made without arguments");
    RemoteCall call{
        &typeid(Service), [copy = function](std::any& slot) mutable -> std::any {
            if constexpr (std::is_void_v<std::invoke_result_t<Function&, Service&>>)
                return std::invoke(copy, made<Service>(slot)), std::any();
            else
                return std::make_any<std::decay_t<std::invoke_result_t<Function&, Service&>>>(
                    std::invoke(copy, made<Service>(slot)));
        }};
    // A lambda that captures by reference has no standard layout. Nor has one that captures a
    // std::map by value, but that one cannot be copied bytewise.
    constexpr bool standard = std::is_standard_layout_v<Function>;
    call.may_have_references = !standard && std::is_trivially_copyable_v<Function>;
    call.size = sizeof(Function);
    call.function = &typeid(Function);
    call.fingerprint = [](std::any& slot) {
        Fingerprint print;
        print.add(made<Service>(slot));
        // The body of a generic lambda might not compile with a constant service.
        if constexpr (std::is_pointer_v<Function> || requires { &Function::operator(); })
            print.is_whole = print.is_whole || std::is_invocable_v<Function&, const Service&>;
        return print;
    };
    if (!standard || std::has_unique_object_representations_v<Function>)
        call.show = [&function](void* room, const std::function<void()>& look) {
            Function* copy = std::construct_at(static_cast<Function*>(room), function);
            look();
            std::destroy_at(copy);
        };
    return call;
}

[[noreturn]] inline void not_offered(const char* function) {
    throw std::logic_error(std::string(function) + " works only in verify() and explore()");
}

}  // namespace tools::testing

/// What became of a write or a call. True if it is confirmed.
struct Answer {
    bool refused = false;    ///< it had no effect, and never will
    bool timed_out = false;  ///< it may have taken effect, and it may still do so
    explicit operator bool() const { return !refused && !timed_out; }
};

/// The result of a function at one of your services. It is empty unless the call is confirmed.
template <class T>
struct Reply {
    std::optional<T> result{};
    bool refused = false;    ///< it had no effect, and never will
    bool timed_out = false;  ///< it may have taken effect, and it may still do so

    // NOLINTBEGIN(bugprone-unchecked-optional-access): as with std::optional
    explicit operator bool() const { return result.has_value(); }
    bool has_value() const { return result.has_value(); }
    T& operator*() { return *result; }
    const T& operator*() const { return *result; }
    T* operator->() { return &*result; }
    const T* operator->() const { return &*result; }
    const T& value() const { return result.value(); }
    T value_or(T other) const { return result.value_or(std::move(other)); }
    // NOLINTEND(bugprone-unchecked-optional-access)
};

/// A background task. It goes on if you drop this handle.
class Task {
public:
    explicit Task(std::function<bool(bool wait)> has_ended) : has_ended_(std::move(has_ended)) {}
    void join() const { has_ended_(true); }
    [[nodiscard]] bool done() const { return has_ended_(false); }

private:
    std::function<bool(bool wait)> has_ended_;
};

/// A key-value store on another machine. For each key, it remembers the highest token of any read
/// or write, and refuses lower ones. It does not check requests without a token.
class Store {
public:
    virtual ~Store() = default;

    /// Returns std::nullopt if the read is refused or times out. A new key has the value T{}.
    template <class T = std::int64_t>
    std::optional<T> read(std::string_view key, Token token = no_token,
                          int line = __builtin_LINE()) {
        comes_from(line, {});
        const std::any* value = get(key, token);
        if (value == nullptr) return std::nullopt;
        return tools::testing::value_as<T>(*value, key);
    }
    /// Writes a value that depends on this worker's last read of the key. If another worker has
    /// written since that read, its update is lost.
    template <class T>
    Answer write(std::string_view key, T value, Token token = no_token,
                 int line = __builtin_LINE()) {
        return send(key, tools::testing::Stored<T>(std::move(value)), token,
                    tools::testing::Writing::Update, line);
    }
    /// Writes a value that is meant to replace whatever is there, such as the leader's name.
    template <class T>
    Answer overwrite(std::string_view key, T value, Token token = no_token,
                     int line = __builtin_LINE()) {
        return send(key, tools::testing::Stored<T>(std::move(value)), token,
                    tools::testing::Writing::Overwrite, line);
    }
    /// Like write(), but does not wait for the answer.
    template <class T>
    void write_async(std::string_view key, T value, Token token = no_token,
                     int line = __builtin_LINE()) {
        send(key, tools::testing::Stored<T>(std::move(value)), token,
             tools::testing::Writing::Async, line);
    }
    /// Waits for this turn's asynchronous writes since the last flush. True if all are confirmed.
    virtual Answer flush() = 0;

private:
    template <class T>
    Answer send(std::string_view key, T value, Token token, tools::testing::Writing how, int line) {
        tools::testing::Fingerprint print;
        print.add(value);
        comes_from(line, print);
        return put(key, std::move(value), token, how);
    }
    /// The line of the user's code that makes the next request, and the value that it writes.
    virtual void comes_from(int /*line*/, const tools::testing::Fingerprint& /*value*/) {}
    virtual const std::any* get(std::string_view key, Token token) = 0;
    virtual Answer put(std::string_view key, std::any value, Token token,
                       tools::testing::Writing how) = 0;
};

/// One process of your application. Your function is one turn of it, and is called again and again.
///
/// * Simulated time passes only in calls of this interface, of the locks and of the store. A fault
///   can strike in each of them, and between any two.
/// * A crash leaves such a call as an exception that is no std::exception. Later calls of the dead
///   process have no effect.
/// * After a crash, the process starts with a new copy of your function and its captures.
/// * Take time and randomness only from here, start no threads, and change no outside variable.
class Worker {
public:
    virtual ~Worker() = default;

    virtual Locks& locks() = 0;
    virtual Store& store() = 0;
    /// Asks an outside service for an effect that must happen at most once, such as "pay order 17".
    /// The service ignores a call whose idempotency key it has seen before.
    virtual Answer call(std::string_view effect, std::string_view idempotency_key = {}) = 0;
    /// The same. The judges also learn which line of your code makes the call.
    template <std::convertible_to<std::string_view> Text>
    Answer call(const Text& effect, std::string_view idempotency_key = {},
                const char* file = __builtin_FILE(), int line = __builtin_LINE()) {
        calls_from(file, line);
        return call(std::string_view(effect), idempotency_key);
    }
    virtual void sleep(std::chrono::nanoseconds time) = 0;

    /// Runs `function(service)` atomically at the run's one Service, which is on another machine.
    /// Returns a Reply with the function's result, or an Answer if it has none. A late request runs
    /// after this call has returned, so the function must capture by value.
    template <class Service, class Function>
    // NOLINTNEXTLINE(performance-unnecessary-value-param): a plain function must become a pointer
    auto remote(std::string_view name, Function function) {
        using Result = std::decay_t<std::invoke_result_t<Function&, Service&>>;
        std::any result;
        const Answer answer =
            call_service(name, tools::testing::remote_call<Service>(function), result);
        if constexpr (std::is_void_v<Result>) {
            return answer;
        } else {
            Reply<Result> reply;
            if (answer) reply.result.emplace(std::any_cast<Result&&>(std::move(result)));
            reply.refused = answer.refused;
            reply.timed_out = answer.timed_out;
            return reply;
        }
    }
    /// Starts `function()` or `function(me)` as a task that pauses and dies with this process. Like
    /// a thread, it must end before the variables that it captures by reference.
    template <class Function>
    Task spawn(Function function) {
        if constexpr (std::is_invocable_v<Function&, Worker&>)
            return start_task([this, body = std::move(function)]() mutable { body(*this); });
        else
            return start_task(std::move(function));
    }

    virtual const std::string& name() const = 0;                           ///< "worker-a"
    virtual std::chrono::steady_clock::time_point now() const = 0;         ///< may drift
    virtual std::chrono::system_clock::time_point wall_clock() const = 0;  ///< may also jump
    /// Returns a number from 0 to `count` - 1.
    virtual std::uint64_t random(std::uint64_t count) = 0;
    /// Returns a text that no other call in this run returns, as a UUID would be.
    virtual std::string new_id() = 0;
    /// True at the end of the run. A turn with a loop of its own should then return.
    virtual bool stopping() const = 0;

    /// Fails the test unless `holds`.
    virtual void check(std::string_view promise, bool holds) = 0;
    /// Adds a line to the story.
    virtual void note(std::string_view text) = 0;
    /// Returns the run's one T, in which workers record facts for the promises. It survives
    /// crashes.
    template <class T>
    T& shared() {
        T& facts = tools::testing::made<T>(shared_slot(typeid(T)));
        if constexpr (std::has_unique_object_representations_v<T>)
            shared_as_bytes(typeid(T), std::as_bytes(std::span(&facts, 1)));
        return facts;
    }

private:
    virtual std::any& shared_slot(const std::type_info& type) = 0;
    /// These bytes are the whole value, so a search can recognise it.
    virtual void shared_as_bytes(const std::type_info&, std::span<const std::byte>) {}
    virtual Answer call_service(std::string_view, const tools::testing::RemoteCall&,
                                std::any& /*result*/) {
        tools::testing::not_offered("remote()");
    }
    virtual void calls_from(const char* /*file*/, int /*line*/) {}
    virtual Task start_task(const std::function<void()>&) {
        tools::testing::not_offered("spawn()");
    }
};

/// The true state of a run, as a promise sees it: at once, and without faults.
class State {
public:
    virtual ~State() = default;

    template <class T = std::int64_t>
    T value(std::string_view key) const {
        return tools::testing::value_as<T>(get(key), key);
    }
    /// Returns the keys that have been written, in alphabetical order.
    virtual std::vector<std::string> keys() const = 0;
    /// Returns the effects of Worker::call that have happened, in their order.
    virtual const std::vector<std::string>& effects() const = 0;
    template <class T>
    const T& shared() const {
        return tools::testing::made<T>(shared_slot(typeid(T)));
    }
    /// Returns a service that workers call with Worker::remote.
    template <class Service>
    const Service& remote() const {
        return tools::testing::made<Service>(service_slot(typeid(Service)));
    }

private:
    virtual std::any& service_slot(const std::type_info&) const {
        tools::testing::not_offered("remote()");
    }
    virtual const std::any& get(std::string_view key) const = 0;
    virtual std::any& shared_slot(const std::type_info& type) const = 0;
};

}  // namespace lockstep
