// One client within the limits takes neither a server's memory nor the service from others.
#include "properties/audit/audit_violation.hpp"
#include "scenarios/services/lockstepd/audit/http_audit.hpp"
#include "scenarios/services/lockstepd/scene.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string_view>

namespace lockstep::kinds {
const ViolationKind answers_fit_memory{
    Http1, "answers-fit-memory", {.looks_like = "large answers that no limit holds back"}};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {

/// With a low limit, or beside several crowds, a server may have no room for anybody.
void HttpAudit::note_crowd(Record& record) {
    const node::Config& config = scene_.config;
    if (record.call.verb == Verb::Crowd || config.calls_max < 32 ||
        config.server.pending < config.calls_max * 4 * scene_.settings.servers.size())
        return;
    const auto& open = servers_[record.server.value].open;
    std::map<std::string_view, std::size_t> crowds;
    std::size_t largest = 0;
    for (const auto& [due, id] : open)
        if (const Call& call = calls_.at(id).call; call.verb == Verb::Crowd)
            largest = std::max(largest, ++crowds[call.crowd]);
    record.crowded = largest >= scene_.fewest_calls;
    record.bystander = largest > 0 && open.size() - largest <= config.calls_max / 8;
}

/// A bystander keeps its locks, and gets free ones. It may find no place in a queue.
bool HttpAudit::deserves_service(const Record& record) const {
    const Verb verb = record.call.verb;
    if (!record.bystander) return false;
    if (verb != Verb::Acquire)
        return verb == Verb::Renew || verb == Verb::RenewSession || verb == Verb::Release;
    const Claims::Lock& lock = scene_.claims[record.call.lock];
    return !meets_quiet(record) && lock.holder() == nullptr && !lock.delayed &&
           lock.changed < record.received;
}

/// Answers that are closer together than a frame needs to travel were in memory, or on their way
/// from the leaders, at the same time. Their size must follow from the limit of open calls.
void HttpAudit::check_bytes(const Record& record, const sim::Process& server, std::size_t bytes) {
    const Verb verb = record.call.verb;
    if (verb != Verb::RenewSession && verb != Verb::Show && verb != Verb::List &&
        verb != Verb::Crowd)
        return;
    if (bytes <= 1'024) return;  // each connection may have a short answer, such as a refusal
    const Duration moment = std::min(scene_.settings.server_link.delay.min, microseconds(500));
    auto& lists = servers_[record.server.value].lists;
    while (!lists.empty() && lists.front().first + moment < server.true_now()) lists.pop_front();
    lists.emplace_back(server.true_now(), bytes);
    largest_answer_ = std::max(largest_answer_, bytes);
    std::size_t sum = 0;
    for (const auto& [at, size] : lists) sum += size;
    constexpr std::size_t for_each_call = 8'192;
    LOCKSTEP_DEMAND(kinds::answers_fit_memory,
                    sum <= scene_.config.calls_max * for_each_call + largest_answer_ * 2,
                    "it has {} answers of {} bytes in all at once, with a limit of {} calls",
                    lists.size(), sum, scene_.config.calls_max);
}

}  // namespace lockstep::services::lockstepd
