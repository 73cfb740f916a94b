#include "tools/repro/explain/tell_versions.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/world/upgrade_plan.hpp"
#include "support/text/lists.hpp"
#include "tools/repro/explain/versions.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace lockstep::repro {
namespace {

struct VersionsAt {
    std::map<sim::ProcessId, bool> is_old;
    std::set<bool> seen;  ///< the values of `is_old` so far

    std::string name(const Phrases& words, sim::ProcessId process) const {
        const auto found = is_old.find(process);
        if (found == is_old.end()) return words.who(process);
        return fmt::format("{} ({})", words.who(process), found->second ? "old" : "new");
    }
};

VersionsAt versions_at(const Chronicle& log, const scenario::Resolved& settings, Place end) {
    VersionsAt versions;
    for (Place place = 0; place <= end && place < log.size(); ++place) {
        if (log.world_event<sim::ProcessStarted>(place) == nullptr) continue;
        const sim::ProcessId process = log.process(place);
        if (process.value <= settings.servers.size())
            versions.is_old[process] = world::life_from(settings, process, log.time(place)).is_old;
        else if (has_client_version(log.outcome(), settings, process))
            versions.is_old[process] = world::is_old_client(settings, process);
        else
            continue;
        versions.seen.insert(versions.is_old[process]);
    }
    return versions;
}

/// Returns the last note of the audit of versions. Prefers the process in which the run fails. The
/// objection of a check counts only if there is no such note.
Place last_misreading(const Chronicle& log, const Explanation& out, sim::ProcessId process) {
    std::pair<int, Place> best(0, nowhere);
    for (Place place = 0; place < log.size() && log.time(place) <= out.at; ++place) {
        if (log.note(place, world::NoteKind::Objection) != nullptr)
            best = std::max(best, {1, place});
        if (log.note(place, world::NoteKind::Misreading) != nullptr)
            best = std::max(best, {log.process(place) == process ? 3 : 2, place});
    }
    return best.second;
}

}  // namespace

void tell_versions(const Chronicle& log, const Phrases& words, const scenario::Resolved& settings,
                   const std::string& facts, Explanation& out) {
    if (out.versions.empty() || out.story.empty()) return;
    const auto marked = std::ranges::find(out.story, true, &ExplainedStep::decisive);
    const ExplainedStep& step = marked != out.story.end() ? *marked : out.story.back();
    if (versions_at(log, settings, out.story.back().position).seen.size() < 2) return;
    std::vector<std::string> sentences;
    if (!facts.empty()) sentences.push_back(facts);
    if (const Place note = last_misreading(log, out, step.process); note != nowhere)
        sentences.push_back(fmt::format(
            "At {}, {} {}.", words.when(note),
            versions_at(log, settings, note).name(words, log.process(note)), words.text(note)));
    const VersionsAt versions = versions_at(log, settings, step.position);
    const auto names =
        mapped(versions.is_old, [&](const auto& one) { return versions.name(words, one.first); });
    sentences.push_back(fmt::format("The versions at the decisive step ({}): {}.",
                                    words.when(step.at), Phrases::listed(names)));
    sentences.emplace_back("If each version passes alone, the fault lies in their disagreement.");
    out.cause = joined(sentences, " ");
    out.looks_like.clear();
}

}  // namespace lockstep::repro
