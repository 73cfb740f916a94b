#include "harness/explore/crash_log.hpp"

#include "core/base/codec.hpp"
#include "harness/engine/crash_trap.hpp"
#include "harness/engine/engine.hpp"
#include "harness/engine/run_witness.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/results_file.hpp"
#include "harness/explore/summary.hpp"
#include "support/posix/descriptor.hpp"

#include <array>
#include <cstring>
#include <span>
#include <sys/mman.h>
#include <type_traits>
#include <utility>

namespace lockstep::harness {

namespace {

/// A file in memory, in which a child leaves records for its parent. Each record is written at
/// once, so it is out of reach when the tested code damages the child's memory.
class Journal {
public:
    void append(const Writer& body) {
        Writer record;
        record.u32(static_cast<std::uint32_t>(body.size()));
        record.raw(body.bytes());
        if (results_file::write_at(file_.get(), record.bytes(), at_)) at_ += record.size();
    }
    /// All records must have the same size.
    void replace_all(const Writer& body) {
        at_ = 0;
        append(body);
    }
    /// Returns false after the last complete record.
    bool read(std::vector<std::byte>& body) {
        std::array<std::byte, 4> size{};
        if (!results_file::read_at(file_.get(), size, at_)) return false;
        body.resize(Reader(size).u32());
        const std::uint64_t begin = std::exchange(at_, at_ + size.size() + body.size());
        return results_file::read_at(file_.get(), body, begin + size.size());
    }

private:
    posix::Descriptor file_{::memfd_create("crash log", MFD_CLOEXEC)};
    std::uint64_t at_ = 0;
};

// Child and parent are the same program, so they can exchange plain objects as bytes.
template <class Plain>
void put_plain(Writer& out, const Plain& value) {
    static_assert(std::is_trivially_copyable_v<Plain>);
    out.raw(std::as_bytes(std::span(&value, 1)));
}

template <class Plain>
Plain get_plain(Reader& in) {
    const auto bytes = in.raw(sizeof(Plain));
    Plain value{};
    std::memcpy(static_cast<void*>(&value), bytes.data(), bytes.size());
    return value;
}

Writer encode_names(const Outcome& outcome) {
    Writer out;
    for (const auto* names : {&outcome.process_names, &outcome.lock_names, &outcome.point_names,
                              &outcome.resolved_lines}) {
        out.varint(names->size());
        for (const std::string& name : *names) out.text(name);
    }
    put_plain(out, outcome.traits);
    for (const sim::ProcessKind kind : outcome.process_kinds) put_plain(out, kind);
    return out;
}

void decode_names(Reader in, Outcome& outcome) {
    for (auto* names : {&outcome.process_names, &outcome.lock_names, &outcome.point_names,
                        &outcome.resolved_lines})
        for (auto n = in.count(); n > 0; --n) names->push_back(in.text());
    outcome.traits = get_plain<RunTraits>(in);
    while (in.left() > 0) outcome.process_kinds.push_back(get_plain<sim::ProcessKind>(in));
}

Writer encode_logged(const LoggedEvent& logged) {
    Writer out;
    put_plain(out, logged.at);
    put_plain(out, logged.process);
    put_plain(out, logged.group);
    put_plain(out, logged.worker);
    put_plain(out, logged.what.index());
    std::visit(
        [&](const auto& what) {
            if constexpr (std::is_same_v<std::decay_t<decltype(what)>, MessageLine>) {
                for (const std::string* text : {&what.text, &what.kind, &what.dropped, &what.brief})
                    out.text(*text);
                put_plain(out, what.is_note);
                put_plain(out, what.number);
                put_plain(out, what.to);
                put_plain(out, what.arrives);
                put_plain(out, what.note);
                put_plain(out, what.topic);
                for (const properties::Mention& one : what.about.all()) put_plain(out, one);
            } else {
                put_plain(out, what);
            }
        },
        logged.what);
    return out;
}

MessageLine decode_message_line(Reader& in) {
    MessageLine line;
    for (std::string* text : {&line.text, &line.kind, &line.dropped, &line.brief})
        *text = in.text();
    line.is_note = get_plain<bool>(in);
    line.number = get_plain<std::uint64_t>(in);
    line.to = get_plain<sim::ProcessId>(in);
    line.arrives = get_plain<sim::SimTime>(in);
    line.note = get_plain<world::NoteKind>(in);
    line.topic = get_plain<std::uint64_t>(in);
    while (in.left() > 0) line.about.add(get_plain<properties::Mention>(in));
    return line;
}

LoggedEvent decode_logged(Reader in) {
    LoggedEvent logged;
    logged.at = get_plain<sim::SimTime>(in);
    logged.process = get_plain<sim::ProcessId>(in);
    logged.group = get_plain<std::uint32_t>(in);
    logged.worker = get_plain<sim::ProcessId>(in);
    const auto index = get_plain<std::size_t>(in);
    if (index == 0) logged.what.emplace<0>(get_plain<events::Event>(in));
    if (index == 1) logged.what.emplace<1>(get_plain<sim::WorldEvent>(in));
    if (index == 2) logged.what.emplace<2>(decode_message_line(in));
    if (index == 3) logged.what.emplace<3>(get_plain<MessageTaken>(in));
    return logged;
}

/// Runs in the child. Writes the names, and then each record of the log as soon as it exists.
class JournalledRun final : public world::Observer {
public:
    JournalledRun(Journal& journal, const scenario::Scenario& scenario, std::uint64_t seed,
                  RunOptions options)
        : journal_(journal), engine_(make_engine(scenario, seed, observed(std::move(options)))) {}

    void run() {
        Outcome names;
        engine_->report_so_far(names);
        journal_.append(encode_names(names));
        engine_->run();
    }

    void on_event(const world::Stamp&, const events::Event&) override { save(); }
    void on_world_event(const world::Stamp&, const sim::WorldEvent&) override { save(); }
    void on_message(sim::SimTime, const sim::Envelope&, sim::SimTime, const char*) override {
        save();
    }
    void on_message_taken(sim::SimTime, const sim::Envelope&) override { save(); }
    void on_note(sim::SimTime, sim::ProcessId, const world::Note&) override { save(); }

private:
    RunOptions observed(RunOptions options) {
        options.keep_log = true;
        options.observer = this;
        return options;
    }
    void save() {
        for (const LoggedEvent& logged : engine_->take_log())
            journal_.append(encode_logged(logged));
    }

    Journal& journal_;
    const std::unique_ptr<Engine> engine_;
};

/// Appends the names and the log. A crash that depends on the layout of the heap may come later in
/// the repeated run, so this function stops at the position of the original.
void read_journal(Journal& journal, bool position_known, Outcome& outcome) {
    std::vector<std::byte> body;
    if (!journal.read(body)) return;
    decode_names(Reader(body), outcome);
    std::uint64_t events = 0;
    while (journal.read(body)) {
        LoggedEvent logged = decode_logged(Reader(body));
        if (!std::holds_alternative<MessageLine>(logged.what) &&
            !std::holds_alternative<MessageTaken>(logged.what))
            ++events;
        if (position_known && events > outcome.events) break;
        outcome.log.push_back(std::move(logged));
    }
    if (position_known || outcome.log.empty()) return;
    outcome.events = events;
    outcome.simulated = outcome.log.back().at - sim::SimTime();
}

/// Runs in the child. The process may die at any moment after the last event but one, and its heap
/// may be damaged by then. So this writes the results at each chance, and the last record counts.
class LastResults final : public RunWitness {
public:
    /// With zero `events`, it only writes the number of each event.
    LastResults(Journal& journal, std::uint64_t events) : journal_(journal), last_(events) {}

    void begin(const Engine& engine) override { engine_ = &engine; }
    void on_event(const world::Stamp&, const events::Event&) override { look(); }
    void on_world_event(const world::Stamp&, const sim::WorldEvent&) override { look(); }
    void look() override {
        const std::uint64_t events = engine_->events_so_far();
        Writer record;
        if (last_ == 0) {
            record.u64(events);
            journal_.replace_all(record);
        } else if (events == last_ || events + 1 == last_) {
            Outcome so_far;
            engine_->report_so_far(so_far);
            encode_summary(so_far, record);
            journal_.append(record);
        }
    }

private:
    Journal& journal_;
    const std::uint64_t last_;
    const Engine* engine_ = nullptr;
};

/// Returns the last record of LastResults. It is empty if there was none.
std::vector<std::byte> witness_job(const std::function<Outcome()>& job, std::uint64_t events,
                                   const std::function<bool()>& stop) {
    Journal journal;
    const Outcome ended = IsolatedJobs([&](std::size_t) {
                              LastResults witness(journal, events);
                              RunWitness::of_this_process() = &witness;
                              return job();
                          }).run(0, stop);
    std::vector<std::byte> last;
    if (ended.end == End::OutOfTime) return last;
    for (std::vector<std::byte> body; journal.read(body);) last = body;
    return last;
}

}  // namespace

void add_last_results(Outcome& crash, const std::function<Outcome()>& job,
                      const std::function<bool()>& stop) {
    if (!is_fatal(crash.end_detail)) return;
    std::uint64_t events = crash.events;
    // After SIGKILL or _exit(), nobody knows how far the run has come.
    if (events == 0) events = Reader(witness_job(job, 0, stop)).u64();
    Outcome last;
    if (events == 0 || !decode_summary(witness_job(job, events, stop), last)) return;
    crash.messages = last.messages;
    crash.reports = std::move(last.reports);
    crash.marks = std::move(last.marks);
    crash.faults = std::move(last.faults);
    crash.roles = std::move(last.roles);
    crash.triggers = last.triggers;
}

Outcome run_with_last_results(const scenario::Scenario& scenario, std::uint64_t seed,
                              const RunOptions& options) {
    Outcome outcome = run_isolated(scenario, seed, options);
    add_last_results(outcome, [&] { return run(scenario, seed, options); }, options.stop);
    return outcome;
}

Outcome with_crash_log(const scenario::Scenario& scenario, const Outcome& crash,
                       const RunOptions& options) {
    Outcome outcome = crash;
    RunOptions again = options;
    again.observer = nullptr;
    const bool position_known = crash.events > 0;
    if (position_known) again.until = sim::SimTime() + crash.simulated;
    Journal journal;
    IsolatedJobs([&](std::size_t) {
        const WatchedRun watched(&scenario, scenario.name.c_str(), crash.seed);
        JournalledRun(journal, scenario, crash.seed, again).run();
        return Outcome();
    }).run(0, options.stop);
    read_journal(journal, position_known, outcome);
    again.keep_log = false;
    add_last_results(outcome, [&] { return run(scenario, crash.seed, again); }, options.stop);
    return outcome;
}

}  // namespace lockstep::harness
