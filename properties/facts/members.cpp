#include "properties/facts/members.hpp"

#include <algorithm>

namespace lockstep::properties {

Members::View Members::at(End entry) const {
    const auto office = offices_.find(entry.term);
    if (office == offices_.end()) return first_;
    View found = office->second.views.front();
    for (const View& view : office->second.views)
        if (view.index <= entry.index) found = view;
    return found;
}

std::optional<Members::View> Members::in_log_of(sim::ProcessId server) {
    if (!ends_[server].index) return std::nullopt;
    return at(ends_[server]);
}

void Members::on(const Stamp& stamp, const events::BecameLeader& e) {
    offices_[e.term] = {stamp.process, {at(ends_[stamp.process])}};
}

void Members::on(const Stamp& stamp, const events::MembersChanged& e) {
    replaced_.reset();
    const End end = ends_[stamp.process];
    const auto office = offices_.find(end.term);
    if (office == offices_.end() || office->second.leader != stamp.process) return;
    std::vector<View>& views = office->second.views;
    if (e.index != end.index || e.index <= views.back().index) return;
    replaced_ = views.back();
    views.push_back(e);
    find_possible();
}

void Members::on(const Stamp& /*stamp*/, const events::CommitAdvanced& e) {
    if (!e.as_leader || e.index <= commit_.index) return;
    commit_ = {e.index, std::max(commit_.term, e.term)};
    if (possible_.size() == 1) return;
    const View before = std::exchange(committed_, at({e.index, e.term}));
    removed_[committed_.index].value |= (before.voters.value | before.learners.value) &
                                        ~(committed_.voters.value | committed_.learners.value);
    find_possible();
}

/// A commit in a later term ends all hope for the uncommitted changes of earlier terms.
void Members::find_possible() {
    std::vector<View> found{committed_};
    for (auto office = offices_.lower_bound(commit_.term); office != offices_.end(); ++office)
        for (const View& view : office->second.views)
            if (view.index > commit_.index) found.push_back(view);
    news_ = news_ || !std::ranges::equal(found, possible_, {}, &View::index, &View::index);
    possible_ = std::move(found);
}

events::ServerSet Members::removed_by(LogIndex index) const {
    events::ServerSet all;
    for (const auto& [since, servers] : removed_)
        if (since <= index) all.value |= servers.value;
    return all;
}

bool Members::could_commit(events::ServerSet servers, LogIndex index, Term term) const {
    if (is_majority(servers, at({index, term}).voters)) return true;
    const auto office = offices_.find(term);
    return office != offices_.end() &&
           std::ranges::any_of(office->second.views, [&](const View& view) {
               return view.index > index && is_majority(servers, view.voters);
           });
}

}  // namespace lockstep::properties
