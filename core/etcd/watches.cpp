// A watch is only a hint to look at a queue again. A compaction can end it, and it can miss a
// change.
#include "core/etcd/translator.hpp"

#include <algorithm>

namespace lockstep::etcd {
namespace {

constexpr Duration longest_between_looks = seconds(3);
/// If every watch fails, as behind some proxies, a waiter looks this often.
constexpr Duration after_failed_watch = milliseconds(250);
/// Short waits for many locks must not use up the descriptors.
constexpr std::size_t most_idle_streams = 16;
constexpr Duration longest_stream = seconds(86'400);

}  // namespace

Duration Translator::between_looks() const {
    return lease_.id == 0 ? longest_between_looks
                          : std::min(lease_.length / 3, longest_between_looks);
}

void Translator::wait_for(Task& task, Request watch, LocalTime now) {
    const Duration pause = between_looks();
    task.due = std::min(now + pause, task.wait_end());
    const bool is_first = std::exchange(task.watched, watch.key) != watch.key;
    if (streams_.size() > tasks_.size() + most_idle_streams) close_idle_streams();
    Stream& stream = streams_[task.watched];
    stream.needed_until = now + longest_between_looks * 2;
    const bool may_be_dead = (is_first && task.call.fresh) || stream.server != task.call.server;
    if (stream.id && stream.from <= watch.from && !may_be_dead) return;
    if (stream.id) end_request(stream.id);
    stream.id = last_request_ = last_request_.next();
    stream.server = task.call.server;
    stream.from = watch.from;
    traffic_.sendings.push_back(
        {stream.id, task.call.server, std::move(watch), logins_.current(), longest_stream});
}

void Translator::close_idle_streams() {
    std::set<std::string> watched;
    for (const auto& [call, task] : tasks_) watched.insert(task.watched);
    std::erase_if(streams_, [&](const auto& item) {
        if (watched.contains(item.first)) return false;
        end_request(item.second.id);
        return true;
    });
}

void Translator::on_stream(RequestId id, const Response& response, LocalTime now) {
    const auto found =
        std::ranges::find_if(streams_, [id](const auto& item) { return item.second.id == id; });
    if (found == streams_.end() || (response.problem == Problem::None && !response.has_changes))
        return;
    for (auto& [call, task] : tasks_)
        if (task.watched == found->first && !task.is_busy())
            task.due =
                std::min(task.due, response.has_changes ? now : task.sent + after_failed_watch);
    end_request(id);
    streams_.erase(found);
}

}  // namespace lockstep::etcd
