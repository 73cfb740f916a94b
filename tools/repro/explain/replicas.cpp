#include "tools/repro/explain/replicas.hpp"

#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>

namespace lockstep::repro {

void Replicas::cut(Replica& replica, LogIndex from) {
    replica.entries.erase(replica.entries.lower_bound(from), replica.entries.end());
    replica.stored_up_to = std::min(replica.stored_up_to, from.prev());
    replica.unknown_up_to = std::min(replica.unknown_up_to, from.prev());
}

void Replicas::store(Replica& replica, LogIndex up_to) {
    for (auto entry = replica.entries.upper_bound(replica.stored_up_to);
         entry != replica.entries.end() && entry->first <= up_to; ++entry)
        replica.ever_stored.emplace(entry->first, entry->second.hash);
    replica.stored_up_to = up_to;
}

void Replicas::continue_from(Replica& replica, LogIndex index, std::uint64_t hash) {
    cut(replica, index.next());
    const auto last = replica.entries.find(index);
    if (last != replica.entries.end() && last->second.hash == hash) return store(replica, index);
    replica.entries.clear();
    replica.unknown_up_to = replica.stored_up_to = index;
}

Replicas& Replicas::advance_to(Place place) {
    const Chronicle& log = telling_.log;
    for (; next_ < std::min(place, log.size()); ++next_) {
        Replica& replica = replicas_[log.process(next_)];
        if (const auto* appended = log.event<events::Appended>(next_)) {
            cut(replica, appended->index);
            replica.entries[appended->index] = {appended->term, appended->prefix_hash, next_};
        } else if (const auto* truncated = log.event<events::Truncated>(next_)) {
            cut(replica, truncated->from);
        } else if (const auto* durable = log.event<events::LogDurable>(next_)) {
            store(replica, durable->index);
        } else if (const auto* recovered = log.event<events::Recovered>(next_)) {
            continue_from(replica, recovered->last_index, recovered->last_hash);
        } else if (const auto* installed = log.event<events::SnapshotInstalled>(next_)) {
            // Entries after the snapshot stay if the server already had its last entry.
            const Copy* had = copy(log.process(next_), installed->index);
            if (had == nullptr || had->hash != installed->prefix_hash)
                continue_from(replica, installed->index, installed->prefix_hash);
        }
    }
    return *this;
}

const Replicas::Copy* Replicas::copy(sim::ProcessId server, LogIndex index) const {
    const auto replica = replicas_.find(server);
    if (replica == replicas_.end()) return nullptr;
    const auto entry = replica->second.entries.find(index);
    return entry != replica->second.entries.end() ? &entry->second : nullptr;
}

bool Replicas::lacks(sim::ProcessId server, const events::CommitAdvanced& commit) const {
    if (const Copy* own = copy(server, commit.index)) return own->hash != commit.prefix_hash;
    const auto replica = replicas_.find(server);
    return replica == replicas_.end() || replica->second.unknown_up_to < commit.index;
}

bool Replicas::never_stored(sim::ProcessId server, const events::CommitAdvanced& commit) const {
    const auto replica = replicas_.find(server);
    return replica == replicas_.end() ||
           (replica->second.unknown_up_to < commit.index &&
            !replica->second.ever_stored.contains({commit.index, commit.prefix_hash}));
}

std::vector<sim::ProcessId> voters_of(const Telling& t, sim::ProcessId server, Place place) {
    const auto* members =
        t.log.event<events::MembersChanged>(last_of<events::MembersChanged>(t, server, place));
    const std::size_t first_voters = t.settings.first_servers();
    const auto& kinds = t.log.outcome().process_kinds;
    std::vector<sim::ProcessId> voters;
    for (std::uint32_t number = 1; number <= kinds.size(); ++number) {
        const sim::ProcessId other(number);
        if (kinds[number - 1] == sim::ProcessKind::Server &&
            (members != nullptr ? (members->voters.value & events::only(other).value) != 0
                                : voters.size() < first_voters))
            voters.push_back(other);
    }
    return voters;
}

}  // namespace lockstep::repro
