#include "extras/real/verify/run/shrinking.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::verify {

std::size_t faults_in(const Episode& episode) {
    return episode.faults.size() + episode.choices.faults.size();
}

Episode without_fault(Episode episode, std::size_t fault) {
    const auto remove = [](auto& all, std::size_t place) {
        all.erase(all.begin() + static_cast<std::ptrdiff_t>(place));
    };
    if (fault < episode.faults.size())
        remove(episode.faults, fault);
    else
        remove(episode.choices.faults, fault - episode.faults.size());
    return episode;
}

std::vector<Episode> simpler_episodes(const Episode& episode) {
    std::vector<Episode> all;
    for (std::size_t i = faults_in(episode); i-- > 0;) all.push_back(without_fault(episode, i));
    for (std::size_t i = 0; i < episode.choices.faults.size(); ++i)
        if (episode.choices.faults[i].strikes_all)
            all.emplace_back(episode).choices.faults[i].strikes_all = false;
    if (episode.jitters) all.emplace_back(episode).jitters = false;
    if (!episode.choices.is_serial) return all;
    Choices& natural = all.emplace_back(episode).choices;
    natural.is_serial = false;
    natural.order.clear();
    natural.patience = {};
    if (const std::size_t turns = episode.choices.order.size(); turns > 0)
        all.emplace_back(episode).choices.order.resize(turns / 2);
    return all;
}

Episode without_faults(Episode episode) {
    episode.faults.clear();
    episode.choices.faults.clear();
    return episode;
}

std::vector<Episode> single_faults(const Episode& episode, const Observed& failed,
                                   const Observed& fault_free) {
    std::vector<Episode> all;
    for (RequestFault fault : episode.choices.faults) {
        if (!fault.has_place()) continue;
        const auto place_of = [&](const Hint& hint, const Observed& run) -> const Place* {
            const auto place = fault.is_at_send() ? hint.first_send : hint.last_receive;
            return place && run.places[*place].program == fault.program ? &run.places[*place]
                                                                        : nullptr;
        };
        const auto struck = std::ranges::find_if(failed.hints, [&](const Hint& hint) {
            const Place* const place = place_of(hint, failed);
            return place != nullptr && place->number == fault.number;
        });
        if (struck == failed.hints.end()) continue;
        const auto same = std::ranges::find_if(fault_free.hints, [&](const Hint& hint) {
            return hint.request == struck->request && place_of(hint, fault_free) != nullptr;
        });
        if (same == fault_free.hints.end()) continue;
        fault.number = place_of(*same, fault_free)->number;
        all.emplace_back(without_faults(episode)).choices.faults = {fault};
    }
    return all;
}

/// Takes the same time out of all that is long, so that their ends keep their distances. Each
/// length is a little more than a usual lease.
std::vector<Episode> shorter_episodes(const Episode& episode) {
    std::vector<Episode> all;
    for (const std::int64_t length : {1, 3, 12, 35, 70, 360, 1'260, 4'200, 25'200}) {
        Episode changed = episode;
        std::vector<Duration*> spans;
        for (sim::Fault& fault : changed.faults) {
            spans.push_back(&fault.duration);
            if (fault.kind == sim::FaultKind::Delay) spans.push_back(&fault.amount);
        }
        for (RequestFault& fault : changed.choices.faults) spans.push_back(&fault.lasts);
        for (Duration& start : changed.starts) spans.push_back(&start);
        std::erase_if(spans, [&](const Duration* span) { return *span < seconds(length) * 2; });
        if (spans.empty()) break;
        const Duration shortest =
            **std::ranges::min_element(spans, {}, [](const Duration* span) { return *span; });
        for (Duration* span : spans)
            *span = seconds(length) +
                    std::min(*span - shortest, seconds(std::max<std::int64_t>(length, 5)));
        all.push_back(std::move(changed));
    }
    return all;
}

}  // namespace lockstep::real::verify
