#include "extras/models/kv/watchers.hpp"

#include <algorithm>

namespace lockstep::kv {

void Watchers::add(sim::Process& process, sim::ProcessId client, const Watch& watch,
                   const Table& table) {
    std::uint64_t last = forgotten_;
    const auto& records = table.records();
    for (auto it = records.lower_bound(watch.prefix);
         it != records.end() && it->first.starts_with(watch.prefix); ++it)
        last = std::max(last, it->second.modified);
    for (auto it = removed_.lower_bound(watch.prefix);
         it != removed_.end() && it->first.starts_with(watch.prefix); ++it)
        last = std::max(last, it->second);
    if (last > watch.after)
        process.send(client, sim::Payload::make(Notice{watch.id, last}));
    else
        all_.push_back({client, watch});
}

void Watchers::tell(sim::Process& process, const Change& change) {
    if (change.removes()) removed_[change.item.key] = change.revision;
    constexpr std::uint64_t kept_revisions = 4'000;
    if (removed_.size() > 2 * kept_revisions && change.revision > kept_revisions) {
        forgotten_ = change.revision - kept_revisions;
        std::erase_if(removed_, [this](const auto& key) { return key.second <= forgotten_; });
    }
    if (change.how == Change::How::Refreshed) return;
    std::erase_if(all_, [&](const Watcher& watcher) {
        if (!change.item.key.starts_with(watcher.watch.prefix)) return false;
        process.send(watcher.client, sim::Payload::make(Notice{watcher.watch.id, change.revision}));
        return true;
    });
}

}  // namespace lockstep::kv
