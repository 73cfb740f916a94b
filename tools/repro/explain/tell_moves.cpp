#include "tools/repro/explain/tell_moves.hpp"

#include "core/base/format.hpp"
#include "scenarios/services/adversary/scheduler.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace {

/// Only a run that was not shrunk has more.
constexpr std::size_t most_told_moves = 80;
/// Of the single messages and syncs, the story shows only the last ones.
constexpr std::size_t last_details = 6;

}  // namespace

Explanation tell_moves(const Outcome& outcome, sim::SimTime at, const std::string& ending) {
    using services::adversary::detail;
    Explanation out;
    out.at = out.begins = at;
    out.harm = ending;
    std::size_t details = 0;
    std::size_t left_out = 0;
    for (std::size_t place = outcome.log.size(); place-- > 0;) {
        const LoggedEvent& logged = outcome.log[place];
        const auto* note = std::get_if<MessageLine>(&logged.what);
        if (note == nullptr) continue;
        const bool is_detail = note->text.starts_with(detail);
        if (is_detail && ++details > last_details) continue;
        if (out.story.size() == most_told_moves) {
            ++left_out;
            continue;
        }
        out.story.push_back({logged.at, logged.process,
                             note->text.substr(is_detail ? detail.size() : 0), false, place});
        out.chain.push_back(place);
        out.begins = logged.at;
    }
    std::ranges::reverse(out.story);
    std::ranges::reverse(out.chain);
    if (left_out > 0)
        out.cause = fmt::format(
            "The story leaves out {} earlier steps. `shrink` finds those that matter.", left_out);
    return out;
}

}  // namespace lockstep::harness
