#include "extras/models/kv/lock_queue.hpp"

#include <string_view>

namespace lockstep::kv {
namespace {

constexpr std::string_view prefix = "lock/";

}  // namespace

std::string queue_of(LockId lock) {
    return std::string(prefix) + std::to_string(lock.value) + "/";
}

void LockQueues::on_change(sim::ProcessId server, const Change& change) {
    const Item& item = change.item;
    if (!item.key.starts_with(prefix) || change.how == Change::How::Refreshed) return;
    const LockId lock(static_cast<std::uint32_t>(std::stoul(item.key.substr(prefix.size()))));
    if (change.removes()) return remove(server, lock, change);
    const SessionId session(std::stoull(item.record.value));
    Queue& queue = queues_[lock];
    // A client that got no answer can write several records. Only the first one counts.
    for (const auto& [created, waiting] : queue)
        if (waiting == session) return;
    queue.emplace(item.record.created, session);
    if (queue.size() == 1)
        reporter_.granted(server, lock, session, FencingToken(item.record.created));
    else
        reporter_.queued(server, lock, session, queue.size() - 2);
}

void LockQueues::remove(sim::ProcessId server, LockId lock, const Change& change) {
    Queue& queue = queues_[lock];
    const auto found = queue.find(change.item.record.created);
    if (found == queue.end()) return;
    const SessionId session = found->second;
    const bool held = found == queue.begin();
    const FencingToken token(found->first);
    queue.erase(found);
    if (change.how == Change::How::Expired)
        reporter_.expired(server, session);
    else if (held)
        reporter_.released(server, lock, session, token);
    else
        reporter_.left_queue(server, lock, session);
    if (held && !queue.empty())
        reporter_.granted(server, lock, queue.begin()->second, FencingToken(queue.begin()->first));
}

}  // namespace lockstep::kv
