#include "scenarios/world/recorder.hpp"

#include "core/base/assert.hpp"
#include "properties/facts/ledger.hpp"
#include "scenarios/world/fingerprint_words.hpp"

#include <algorithm>
#include <array>
#include <type_traits>

namespace lockstep::world {
namespace {

// Event kinds of the simulator come after those of the core, so the two never share a number.
constexpr std::uint64_t world_kinds_from = 0x100;

template <class Kind, class... Kinds>
constexpr std::uint64_t place_of() {
    constexpr std::array is_it{std::is_same_v<Kind, Kinds>...};
    return static_cast<std::uint64_t>(std::ranges::find(is_it, true) - is_it.begin());
}

template <std::uint64_t FirstKind, class... Kinds>
[[gnu::always_inline]] inline std::uint64_t fold_fields(sim::ProcessId process,
                                                        const std::variant<Kinds...>& event) {
    return std::visit(
        [process]<class Kind>(const Kind& e) {
            // As a constant, the kind saves a part of the first step.
            constexpr std::uint64_t kind = FirstKind + place_of<Kind, Kinds...>();
            std::uint64_t hash = lockstep::fold(kind, process.value);
            e.visit([&hash](const char*, const auto& field) {
                hash = lockstep::fold(hash, events::word_of(field));
            });
            return hash;
        },
        event);
}

}  // namespace

bool is_replication(std::size_t kind) {
    const auto is = [kind](const events::Event& event) { return event.index() == kind; };
    return is(events::Appended{}) || is(events::LogDurable{}) || is(events::CommitAdvanced{}) ||
           is(events::Applied{});
}

bool is_routine(std::size_t kind) {
    return is_replication(kind) || kind == events::Event(events::PointReached{}).index();
}

Recorder::Recorder() : ledger_(std::make_unique<properties::Ledger>()), page_(ledger_->open()) {}

Recorder::~Recorder() = default;

void Recorder::add(Observer& observer) {
    observers_.push_back(&observer);
    for (std::size_t kind = 0; kind < by_kind_.size(); ++kind)
        if (!observer.ignores_kind(kind)) by_kind_[kind].push_back(&observer);
}

void Recorder::emit(sim::ProcessId process, const events::Event& event, std::uint32_t group) {
    LOCKSTEP_ASSERT(world_ != nullptr,
                    "process {} reported an event before Recorder::attach was called",
                    process.value);
    world_->fold(fold_fields<0>(process, event));
    const Stamp at{world_->now(), process, ++ordinal_, group, world_->acting_worker(process)};
    // A loop makes a million events, so a sample of them is enough.
    if (ordinal_ % 256 == 0) [[unlikely]]
        count(at.at);
    for (Observer* observer : by_kind_[event.index()]) observer->on_event(at, event);
}

/// Stops a program that loops without ever waiting. Such a program takes no steps, so the limit on
/// steps does not stop it.
void Recorder::count(sim::SimTime now) {
    if (now != instant_) {
        instant_ = now;
        before_ = ordinal_;
        return;
    }
    LOCKSTEP_ASSERT(ordinal_ - before_ <= events_per_instant,
                    "{} events at {} ns of simulated time: a program loops without waiting",
                    ordinal_ - before_, now.ns);
}

void Recorder::on_world_event(sim::SimTime at, sim::ProcessId process,
                              const sim::WorldEvent& event) {
    LOCKSTEP_ASSERT(world_ != nullptr,
                    "process {} reported an event before Recorder::attach was called",
                    process.value);
    world_->fold(fold_fields<world_kinds_from>(process, event));
    const Stamp stamped = stamp(at, process);
    for (Observer* observer : observers_) observer->on_world_event(stamped, event);
}

void Recorder::testify(sim::ProcessId process, const properties::Testimony& testimony) {
    const Stamp stamped{world_->now(), process, ordinal_};
    for (Observer* observer : observers_) observer->on_testimony(stamped, testimony);
}

void Recorder::on_point(sim::SimTime, sim::ProcessId process, std::uint32_t point) {
    emit(process, events::PointReached{point});
}

void Recorder::on_message(sim::SimTime at, const sim::Envelope& message, sim::SimTime arrives,
                          const char* dropped) {
    for (Observer* observer : observers_) observer->on_message(at, message, arrives, dropped);
}

void Recorder::on_message_taken(sim::SimTime at, const sim::Envelope& message) {
    for (Observer* observer : observers_) observer->on_message_taken(at, message);
}

void Recorder::on_disk(sim::SimTime, sim::ProcessId process, std::uint32_t operation) {
    for (Observer* observer : observers_) observer->on_disk(process, operation);
}

void Recorder::checked() {
    page_.checked(properties::PropertyId::Own1);
}

void Recorder::violated(std::string_view promise, sim::ProcessId process,
                        std::string_view evidence) {
    constexpr auto id = properties::PropertyId::Own1;
    process = known(process);
    std::string kind = fingerprint_words(promise, true);
    if (kind.empty()) kind = "unnamed";
    page_.violated(id, kind, {world_->now(), process, ordinal_}, [&] {
        const bool is_new = std::ranges::none_of(
            page_.kept(),
            [&](const properties::Violation& one) { return one.id == id && one.kind == kind; });
        return tell_breach(process, !process, kind, evidence, is_new);
    });
}

void Recorder::violated(const properties::ViolationKind& kind, sim::ProcessId process,
                        std::string_view evidence, const properties::Mentions& about) {
    process = known(process);
    if (!kind.is_early_warning) audits_ended_[static_cast<std::size_t>(kind.property)] = true;
    // An audit looks inside one process, and a server answers for what it says over HTTP. All other
    // checks depend on what others did.
    const bool is_culprit =
        !process || (kind.property == properties::PropertyId::Http1
                         ? world_->process(process).kind() == sim::ProcessKind::Server
                         : !kind.is_between_versions);
    page_.violated(kind, {world_->now(), process, ordinal_}, [&] {
        properties::cite(about);
        return tell_breach(process, is_culprit, kind.name, evidence, true);
    });
}

sim::ProcessId Recorder::known(sim::ProcessId process) const {
    LOCKSTEP_ASSERT(world_ != nullptr, "process {} objected before Recorder::attach was called",
                    process.value);
    return process.value > world_->processes() ? sim::ProcessId() : process;
}

std::string Recorder::tell_breach(sim::ProcessId process, bool is_culprit, std::string_view promise,
                                  std::string_view evidence, bool is_noted) {
    const std::string text = fmt::format(
        "{} {}: {}", is_culprit ? "breaks the promise" : "notices a breach of the promise", promise,
        evidence);
    if (is_noted)
        add_note(
            process,
            {is_culprit ? NoteKind::Breach : NoteKind::Objection, text, {}, topic_of(promise)});
    properties::cite(process);
    return fmt::format("{} {}", process ? world_->process(process).name() : "the service", text);
}

void Recorder::add_note(sim::ProcessId process, const Note& note) {
    if (!keeps_notes_) return;
    LOCKSTEP_ASSERT(world_ != nullptr, "process {} wrote a note before Recorder::attach was called",
                    process.value);
    for (Observer* observer : observers_) observer->on_note(world_->now(), process, note);
}

}  // namespace lockstep::world
