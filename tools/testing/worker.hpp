#pragma once

#include "support/locks/locks.hpp"

#include <any>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <vector>

/// What your worker and your promises see of the simulated world.
namespace lockstep {

namespace own {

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

}  // namespace own

/// What became of a write or a call. True if it is confirmed.
struct Answer {
    bool refused = false;    ///< it had no effect, and never will
    bool timed_out = false;  ///< it may have taken effect, and it may still do so
    explicit operator bool() const { return !refused && !timed_out; }
};

/// A key-value store on another machine. For each key, it remembers the highest token of any read
/// or write, and refuses lower ones. It does not check requests without a token.
class Store {
public:
    virtual ~Store() = default;

    /// Returns std::nullopt if the read is refused or times out. A new key has the value T{}.
    template <class T = std::int64_t>
    std::optional<T> read(std::string_view key, Token token = no_token) {
        const std::any* value = get(key, token);
        if (value == nullptr) return std::nullopt;
        return own::value_as<T>(*value, key);
    }
    /// Writes a value that depends on this worker's last read of the key. If another worker has
    /// written since that read, its update is lost.
    template <class T>
    Answer write(std::string_view key, T value, Token token = no_token) {
        return put(key, own::Stored<T>(std::move(value)), token, own::Writing::Update);
    }
    /// Writes a value that is meant to replace whatever is there, such as the leader's name.
    template <class T>
    Answer overwrite(std::string_view key, T value, Token token = no_token) {
        return put(key, own::Stored<T>(std::move(value)), token, own::Writing::Overwrite);
    }
    /// Like write(), but does not wait for the answer.
    template <class T>
    void write_async(std::string_view key, T value, Token token = no_token) {
        put(key, own::Stored<T>(std::move(value)), token, own::Writing::Async);
    }
    /// Waits for this turn's asynchronous writes since the last flush. True if all are confirmed.
    virtual Answer flush() = 0;

private:
    virtual const std::any* get(std::string_view key, Token token) = 0;
    virtual Answer put(std::string_view key, std::any value, Token token, own::Writing how) = 0;
};

/// One process of your application. Your function is one turn of it, and is called again and again.
///
/// * Simulated time passes only in `sleep`, `call`, and the calls of the locks and the store. A
/// fault
///   can strike in each of them, and between any two.
/// * A crash leaves such a call as an exception that is no std::exception. So rethrow in
///   `catch (...)`, and make no such call in a destructor or a noexcept function.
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
    virtual void sleep(std::chrono::nanoseconds time) = 0;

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
        return own::made<T>(shared_slot(typeid(T)));
    }

private:
    virtual std::any& shared_slot(const std::type_info& type) = 0;
};

/// The true state of a run, as a promise sees it: at once, and without faults.
class State {
public:
    virtual ~State() = default;

    template <class T = std::int64_t>
    T value(std::string_view key) const {
        return own::value_as<T>(get(key), key);
    }
    /// Returns the keys that have been written, in alphabetical order.
    virtual std::vector<std::string> keys() const = 0;
    /// Returns the effects of Worker::call that have happened, in their order.
    virtual const std::vector<std::string>& effects() const = 0;
    template <class T>
    const T& shared() const {
        return own::made<T>(shared_slot(typeid(T)));
    }

private:
    virtual const std::any& get(std::string_view key) const = 0;
    virtual std::any& shared_slot(const std::type_info& type) const = 0;
};

}  // namespace lockstep
