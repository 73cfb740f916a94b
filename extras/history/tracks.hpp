#pragma once

#include "extras/history/check/checker.hpp"
#include "extras/history/check/listener.hpp"
#include "harness/run.hpp"
#include "tools/repro/timeline/model.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::history {

/// Collects what the timeline page shows of a history: beliefs, writes, renewals, faults, and a
/// sentence for each line.
class Tracks final : public Listener {
public:
    /// Times on the page count from `first_time`. The checker must outlive this object.
    Tracks(const Checker& checker, std::int64_t first_time)
        : checker_(checker), first_(first_time) {}

    void called(const OpenCall& call) override;
    void ended(const OpenCall& call, const End& end) override;
    void lost(const OpenCall& said) override;
    void fault(const Record& record) override;
    void believed(std::uint32_t lock, const Span& span) override;

    /// The number of sentences.
    std::size_t size() const { return said_.size(); }
    /// Forgets the older half of the sentences, and what had ended before the newer half began.
    void forget_older_half();

    struct Result {
        harness::Outcome outcome;  ///< its log has the sentences as notes
        repro::timeline::Model model;
        std::vector<std::uint64_t> lines;  ///< the line of each sentence; zero: no line says this
        bool any_token = false;
    };
    /// Ends the page at this time. Call this once, after Checker::finish.
    Result finish(std::int64_t last_time);

    sim::SimTime at(std::int64_t time) const;

private:
    using ProcessId = sim::ProcessId;
    struct Said {
        sim::SimTime at;
        ProcessId process;
        const char* kind;
        std::string text;
        std::uint64_t line = 0;
    };
    struct Fault {
        std::string id;
        std::string kind;
        repro::timeline::FaultSpan span;
    };
    /// What is known about a resource from its answers.
    struct Seen {
        std::uint64_t token = 0;
        std::uint64_t version = 0;
    };

    ProcessId process(std::string_view name, sim::ProcessKind kind);
    ProcessId client(std::uint32_t number);
    ProcessId resource(std::uint32_t number);
    std::string lock_name(std::uint32_t number) const;
    std::string resource_name(std::uint32_t number) const;
    void say(std::int64_t time, ProcessId process, const char* kind, std::string text,
             std::uint64_t line);
    void wrote(const OpenCall& call, const End& end);
    void notices(std::uint32_t process, std::uint32_t lock, std::int64_t time);
    void end_fault(Fault& fault, sim::SimTime to);

    const Checker& checker_;
    const std::int64_t first_;
    std::vector<Said> said_;
    Result result_;
    std::map<std::pair<std::string, bool>, ProcessId> processes_;  ///< by name and "is a resource"
    /// Beliefs whose lease expired, by process and lock. Their processes may not know it yet.
    std::map<std::pair<std::uint32_t, std::uint32_t>, repro::timeline::Belief> expired_;
    std::map<std::uint32_t, Seen> resources_;
    std::vector<Fault> faults_;  ///< not over yet
};

}  // namespace lockstep::history
