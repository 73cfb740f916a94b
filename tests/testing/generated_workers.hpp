#pragma once

#include "tools/testing/testing.hpp"

#include <rapidcheck.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <ostream>
#include <string>

/// Workers for the laws of verify(). Whether one is right follows from how it is put together.
namespace lockstep::test::generated {

using namespace std::chrono_literals;

enum class Work : std::uint8_t {
    Deposit,  ///< the slip: its write has no token
    Report,   ///< the slip: its call has no idempotency key
    Invoice,  ///< the slip: each turn makes the same call without a key
    Switch,   ///< the slip: it does not claim the work of its call
    Mails,    ///< the slip: a leader that has lost its lock sends keys of its own
    Rebuild,  ///< the slip: without the lock it does the work, and does not just report that
};

/// What a holder does before its work.
struct Job {
    int rounds = 0;
    std::chrono::milliseconds sleep{};
    bool has_heartbeat = false;
};

enum class Look : std::uint8_t { None, Key, Service, Stopping, OwnLock };

struct Design {
    Work work = Work::Deposit;
    bool is_right = true;
    Job job{};
    std::string prefix{};    ///< of the names of its lock, keys and effects
    Look look = Look::None;  ///< a call that changes nothing for others
    int neighbours = 0;      ///< quick workers with their own lock and key
    bool neighbours_first = false;
};

inline std::ostream& operator<<(std::ostream& out, const Design& design) {
    return out << "work " << static_cast<int>(design.work)
               << (design.is_right ? ", right" : ", wrong") << ", " << design.job.rounds
               << " rounds of " << design.job.sleep.count() << " ms"
               << (design.job.has_heartbeat ? ", heartbeat" : "") << ", prefix '" << design.prefix
               << "', look " << static_cast<int>(design.look) << ", " << design.neighbours
               << (design.neighbours_first ? " neighbours first" : " neighbours");
}

struct Settings {
    int version = 1;
};

/// The heartbeat only reads, so it claims nothing.
inline void do_job(Worker& me, const Job& job, const std::string& prefix) {
    const auto works = std::make_shared<bool>(job.has_heartbeat);
    const auto beat = [&me, works, key = prefix + "pulse"] {
        for (me.sleep(1500ms); *works; me.sleep(3s)) me.store().read(key);
    };
    const auto rounds = [&] {
        for (int round = 0; round < job.rounds; ++round) {
            me.store().read(prefix + "page-" + std::to_string(round));
            me.sleep(job.sleep);
        }
    };
    if (!job.has_heartbeat) return rounds();
    auto task = me.spawn(beat);
    rounds();
    *works = false;
    task.join();
}

inline void take_turn(Worker& me, const Design& design) {
    const std::string& prefix = design.prefix;
    auto lock = me.locks().acquire(prefix + "lock");
    const auto rebuild = [&] {
        me.check("only the holder rebuilds", lock.has_value());
        me.call(prefix + "rebuild" + me.new_id());
    };
    if (!lock && design.work == Work::Rebuild)
        design.is_right ? void(me.call(prefix + "busy" + me.new_id())) : rebuild();
    if (!lock) return;
    const Token token = lock->token();
    const auto count = me.store().read(prefix + "count", token);
    if (!count) return;
    do_job(me, design.job, prefix);
    if (design.look == Look::Key) me.store().read(prefix + "settings", token);
    if (design.look == Look::Service)
        me.remote<Settings>("get", [](const Settings& settings) { return settings.version; });
    if (design.look == Look::Stopping) static_cast<void>(me.stopping());
    const auto own =
        design.look == Look::OwnLock ? me.locks().acquire("own " + me.new_id()) : std::nullopt;
    if (design.look == Look::OwnLock && !own) return;
    const auto key_if_right = [&](const std::string& key) { return design.is_right ? key : ""; };
    switch (design.work) {
        case Work::Deposit:
            me.store().write(prefix + "count", *count + 1, design.is_right ? token : no_token);
            return;
        case Work::Report:
            if (const std::string report = prefix + std::to_string(*count);
                me.call(report, key_if_right(report)))
                me.store().write(prefix + "count", *count + 1, token);
            return;
        case Work::Invoice:
            me.call(prefix + "pay", key_if_right(prefix + "pay"));
            return;
        case Work::Switch:
            if (!design.is_right || me.store().write(prefix + "count", *count + 1, token))
                me.call(prefix + me.new_id());
            return;
        case Work::Rebuild:
            if (me.store().write(prefix + "count", *count + 1, token)) rebuild();
            return;
        case Work::Mails:
            for (int mail = 0; design.is_right ? mail < 4 : !me.stopping(); ++mail) {
                const std::string key =
                    prefix + (design.is_right ? std::to_string(mail) : me.new_id());
                if (!design.is_right) me.check("only the holder sends new mails", lock->held());
                me.call("mail " + key, key);
                me.sleep(2s);
            }
            return;
    }
}

inline Test test_of(const Design& design) {
    const auto quick = [](Worker& me) {
        auto lock = me.locks().acquire("neighbours");
        if (!lock) return;
        if (auto visits = me.store().read("visits", lock->token()))
            me.store().write("visits", *visits + 1, lock->token());
    };
    const auto add_neighbours = [&](const Test& test, bool first) {
        return design.neighbours > 0 && design.neighbours_first == first
                   ? test.workers(design.neighbours, quick)
                   : test;
    };
    const Test declared = Test().harmless(design.prefix + "busy");
    return add_neighbours(add_neighbours(design.is_right ? declared.common_keys() : declared, true)
                              .workers(2, [design](Worker& me) { take_turn(me, design); }),
                          false);
}

template <class Value, class... Values>
Value one_of(Value first, Values... others) {
    return *rc::gen::element<Value>(std::move(first), Value(others)...);
}

inline Job short_job() {
    return {one_of(0, 1, 2, 5), one_of<std::chrono::milliseconds>(0ms, 100ms, 1s),
            one_of(false, false, true)};
}

inline Design any_design() {
    return {.work = one_of(Work::Deposit, Work::Report, Work::Invoice, Work::Switch, Work::Mails,
                           Work::Rebuild),
            .is_right = one_of(true, false),
            .job = short_job()};
}

}  // namespace lockstep::test::generated
