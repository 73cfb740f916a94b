#pragma once

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/prng.hpp"
#include "properties/facts/design.hpp"
#include "properties/facts/ledger.hpp"
#include "properties/facts/margins.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/long_names.hpp"
#include "scenarios/world/recorder.hpp"
#include "tools/adversary/settings.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace lockstep::adversary {

using properties::cite;
using world::note_of;
using world::NoteKind;

/// Lets the simulated time pass. Returns false if the run must end before that time.
using Advance = std::function<bool(sim::SimTime)>;

/// Steps order everything that happens. The time only serves to judge leases.
struct Moment {
    std::uint64_t step = 0;
    sim::SimTime time;
    std::uint64_t note = 0;  ///< the number of the last note, from one; zero if none are kept
};

/// What a judge knows about the cause of a violation. Only reports read it.
struct Clue {
    std::string facts{};  ///< whole sentences, with what was observed and no guess
    /// Its note tells the decisive step. Without a note, the last step of the run is decisive.
    Moment decided{};
};

/// A kind of violation that the adversary reports. See KindTraits for the words.
struct Promise : properties::ViolationKind {
    Promise(properties::PropertyId id, std::string_view its_name, std::string_view its_harm,
            std::string_view bug, bool warns = false)
        : ViolationKind(id, its_name,
                        {.looks_like = bug,
                         .harm = its_harm,
                         .is_early_warning = warns,
                         .is_of_adversary = true}) {}
    /// A rule of today's design.
    Promise(properties::PropertyId id, std::string_view its_name, std::string_view its_harm,
            std::string_view bug, properties::Rule its_rule)
        : Promise(id, its_name, its_harm, bug) {
        rule = its_rule;
    }
};

/// Ends a run at its first broken promise. Its catchers add to the clue, and the last records it.
struct Broken : std::runtime_error {
    Broken(const properties::ViolationKind& its_kind, const std::string& evidence,
           Clue its_clue = {})
        : std::runtime_error(world::with_short_names(evidence)),
          kind(&its_kind),
          clue(std::move(its_clue)) {}

    const properties::ViolationKind* kind;
    Clue clue;
};

/// Thrown when the run is cut off before its end.
struct CutOff : std::exception {};

namespace kinds {
// NOLINTNEXTLINE(google-build-using-namespace): the adversary adds to the simulator's kinds
using namespace lockstep::kinds;
}  // namespace kinds

inline std::uint64_t cite_call(std::uint64_t number) {
    return cite(properties::CallNumber(number));
}

/// Returns the time as a story shows it: "1.250".
std::string time_text(sim::SimTime time);

/// Returns a request or a reply as text, and cites what it names.
std::string wire_text(const auto& message) {
    properties::cite_fields(message);
    return to_string(message);
}

/// One bit for each server's id.
using Servers = std::uint64_t;
constexpr Servers only(NodeId id) {
    return id.value < 64 ? Servers{1} << id.value : 0;
}

/// What all parts of one run share.
struct Stage {
    const scenario::Resolved& settings;
    world::Recorder& recorder;
    Moment now{};
    std::uint64_t digest = 0;
    properties::LedgerPage& page = recorder.page();
    /// From then on, no fault has an effect: each group has a leader that keeps all members up to
    /// date, and timers fire when they are due. It may be in the future, or never.
    sim::SimTime fault_free_since = sim::SimTime::never();
    Servers members = 0;                   ///< of all groups, while it is calm
    std::optional<std::size_t> subject{};  ///< if set, the next call is about this lock
    bool has_had_fault = false;
    /// JSON members that node::routes lists, but for which HttpCallers cannot draw a value.
    std::set<std::string_view> undrawn_members{};
    /// What cite() has seen since the last note. It belongs to the next note, or to the violation.
    properties::Mentions cited{};
    bool is_silent = false;  ///< this is a copy for a future that no story shows
    Moment decided{};        ///< the decisive step of a future; see Clue

    /// Records an early warning, after which the run can go on. Repeats would add nothing.
    void note_violation(const properties::ViolationKind& kind, const std::string& evidence) {
        if (page.is_violated(kind.property)) return;
        page.violated(kind, {now.time, {}, now.note}, [&] { return evidence; });
    }

    bool waives(const properties::ViolationKind& kind) const {
        return recorder.ledger().waives(kind);
    }
    bool relies_on_clocks() const {
        const properties::Design* design = recorder.ledger().design();
        return design != nullptr && design->relies_on_clocks();
    }

    bool is_fault_free() const { return fault_free_since <= now.time; }
    /// True if the server has been a member of a calm cluster since that time.
    bool serves_without_faults(NodeId server, sim::SimTime since) const {
        return fault_free_since <= since && (members & only(server)) != 0;
    }
    /// True if a member was added that never started. Its id is above those of the hosts.
    bool has_unstarted_member() const {
        const auto hosts = static_cast<std::uint32_t>(settings.servers.size());
        return members >= only(NodeId(hosts + 1));
    }
    /// Messages take no time in a calm cluster, so this is ample for whatever is done "at once".
    Duration soon() const { return settings.election_min; }

    /// True if at most `limit` has passed since `from`. `name` is for properties::Margins.
    bool is_within(std::string_view name, sim::SimTime from, Duration limit) const {
        properties::Margins::note(name, now.time - from, limit);
        return now.time - from <= limit;
    }

    /// Begins a step, and returns its moment.
    Moment step() {
        ++now.step;
        return now;
    }
    template <class... Words>
    void add_to_digest(Words... words) {
        ((digest = fold(digest, static_cast<std::uint64_t>(words))), ...);
    }
    /// False in most runs. Check this before you compute an argument of tell().
    bool tells() const { return recorder.keeps_notes() && !is_silent; }
    template <class... Args>
    void tell(NodeId who, fmt::format_string<Args...> format, Args&&... args) {
        tell(NoteKind::Plain, who, format, std::forward<Args>(args)...);
    }
    template <class... Args>
    void tell(NoteKind kind, NodeId who, fmt::format_string<Args...> format, Args&&... args) {
        has_had_fault = has_had_fault || kind == NoteKind::Fault || kind == NoteKind::Restart;
        if (tells()) add_note(who, note_of(kind, format, std::forward<Args>(args)...));
    }
    /// The same for an application. One that exists only in a future is named in the text.
    template <class... Args>
    void tell_of(NoteKind kind, NodeId who, const std::string& name,
                 fmt::format_string<Args...> format, Args&&... args) {
        if (!tells()) return;
        world::Note note = note_of(kind, format, std::forward<Args>(args)...);
        const bool is_listed = who < caller_id(settings.clients.size());
        if (!is_listed) note.text.insert(0, name + " ");
        add_note(is_listed ? who : NodeId(), std::move(note));
    }
    /// Call this only if tells().
    void add_note(NodeId who, world::Note note);
    /// The end of all faults is no step of a story unless there was one.
    NoteKind kind_of_healing() const { return has_had_fault ? NoteKind::Healing : NoteKind::Plain; }
    /// Returns " in shard 1", or nothing if there is only one.
    std::string in_shard(std::uint32_t group) const;
    /// Servers have the ids from 1. The callers follow them.
    NodeId caller_id(std::size_t caller) const {
        return NodeId(static_cast<std::uint32_t>(settings.servers.size() + caller + 1));
    }
    std::string name(NodeId id) const;
    /// Returns the name of a lock for a note or for evidence, and cites the lock.
    const std::string& lock_text(std::size_t lock) const;
};

/// The choices of one move. Write each choice so that 0 is its plainest value.
class Choices {
public:
    explicit Choices(std::uint32_t variant) : plain_(variant == 0), prng_(variant) {}
    std::uint64_t below(std::uint64_t n) { return plain_ ? 0 : prng_.below(n); }
    /// True once in `n` times.
    bool rarely(std::uint64_t n) { return below(n) == n - 1; }
    /// Returns one of the items. Later items come more often. There must be one.
    template <class Items>
    auto& recent(Items& items) {
        const std::uint64_t reach = std::min<std::uint64_t>(items.size(), 1U << below(7));
        return items[items.size() - 1 - below(reach)];
    }

private:
    bool plain_;
    Prng prng_;
};

inline constexpr world::Setting<std::uint64_t> shards{
    "shards", 1, "Raft groups on each server; only the layers node and client have several", 1, 4};

}  // namespace lockstep::adversary

/// Counts a check of the kind's property, and ends the run unless `condition` holds, or the kind is
/// a waived rule. The other arguments are evaluated only then.
#define LOCKSTEP_PROMISE(stage, kind, condition, ...) \
    LOCKSTEP_PROMISE_WITH(stage, kind, condition, {}, __VA_ARGS__)

/// The same, with a Clue. A promise that breaks because time passes needs one, because the last
/// step has then nothing to do with it.
#define LOCKSTEP_PROMISE_WITH(stage, kind, condition, clue, ...)                         \
    do {                                                                                 \
        (stage).page.checked((kind).property);                                           \
        if (!(condition) && !(stage).waives(kind)) [[unlikely]]                          \
            throw ::lockstep::adversary::Broken(kind, ::fmt::format(__VA_ARGS__), clue); \
    } while (false)
