// Counts the marks that only calls and their answers show.
#include "scenarios/services/lockstepd/audit/http_audit.hpp"
#include "scenarios/services/lockstepd/scene.hpp"

#include <algorithm>

namespace lockstep::services::lockstepd {

void HttpAudit::count_marks(const Record& record, const Answer& answer) {
    const Verb verb = record.call.verb;
    if (verb == Verb::Bad) scene_.hit("http-bad-request");
    if (answer.status == 503) scene_.hit("http-unavailable");
    const Server& server = servers_[record.server.value];
    if (answer.status == 503 && !server.leaving && server.open.size() >= scene_.fewest_calls)
        scene_.hit("http-overloaded");
    if (answer.status == 503 && meets_quiet(record)) scene_.hit("http-quiet");
    if (answer.ok() && record.bystander && record.crowded) scene_.hit("http-bystander-served");
    if (!scene_.weather.disks_honest()) return;
    if (verb == Verb::RenewSession && answer.locks.size() > 1) scene_.hit("http-session-renewed");
    if (verb != Verb::Acquire || record.hung_up) return;
    answer.ok() ? count_grant(record, answer) : count_refusal(record, answer);
}

void HttpAudit::count_grant(const Record& record, const Answer& answer) {
    const Claim* claim = scene_.claims.grant(record.call.lock, answer.token);
    if (claim == nullptr) return;
    if (record.server != scene_.weather.leader_of(scene_.groups.group_of(claim->lock)))
        scene_.hit("http-forwarded");
    if (claim->granted < record.received)
        scene_.hit("http-grant-repeated");
    else if (claim->began < record.received)
        scene_.hit("http-place-kept");
    if (claim->granted - claim->began > scene_.times.lease) scene_.hit("http-long-wait");
}

void HttpAudit::count_refusal(const Record& record, const Answer& answer) {
    const Call& call = record.call;
    if (answer.unknown() && !std::ranges::all_of(scene_.claims[call.ask].claims, &Claim::over))
        scene_.hit("http-unknown-applied");
    const Claim* holder = scene_.claims[call.lock].holder();
    if (answer.status == 409 && holder != nullptr && holder->ask != call.ask &&
        scene_.claims[holder->ask].client == call.client)
        scene_.hit("http-same-client-refused");
}

}  // namespace lockstep::services::lockstepd
