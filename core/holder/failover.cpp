#include "core/holder/failover.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::holder {

Failover::Failover(Terms terms) : terms_(std::move(terms)) {
    LOCKSTEP_ASSERT(terms_.servers > 0, "a client needs a server");
}

/// The first round looks for a server that answers quickly. Later rounds allow for slow ones.
void Failover::send(Line& line, Call call, LocalTime now, Effects& effects) {
    LOCKSTEP_ASSERT(!line.open, "call={}", line.call.id.value);
    call.id = last_call_ = last_call_.next();
    call.server = server_;
    call.wait = std::clamp(call.wait, Duration(), terms_.longest_wait);
    if (call.patience.ns == 0)
        call.patience =
            call.wait + (has_tried_all(line) ? terms_.answer_patience() : terms_.short_patience());
    effects.calls.push_back(call);
    line.call = std::move(call);
    line.sent = now;
    line.open = true;
}

void Failover::hang_up(Line& line, Effects& effects) {
    if (!std::exchange(line.open, false)) return;
    const auto is_it = [&](const Call& call) { return call.id == line.call.id; };
    if (std::erase_if(effects.calls, is_it) == 0) effects.hang_ups.push_back(line.call.id);
}

std::optional<Setback> Failover::take(Line& line, const Answer& answer, LocalTime now,
                                      Effects& effects) {
    using Kind = Answer::Kind;
    const Duration wait = line.call.wait;
    line.open = false;
    line.next = now;
    has_reached_ = has_reached_ || answer.kind <= Kind::Unknown;
    bad_certificates_ = answer.kind == Kind::BadCertificate ? bad_certificates_ + 1 : 0;
    if (answer.decides()) {
        if (std::exchange(line.failures, 0) >= terms_.servers) has_warned_ = false;
        return std::nullopt;
    }
    if (answer.kind == Kind::WaitTooLong && wait.ns > 0) {
        terms_.longest_wait =
            std::min(terms_.longest_wait, wait / 2 < milliseconds(100) ? Duration{} : wait / 2);
        return std::nullopt;
    }
    if (line.call.server == server_) server_ = (server_ + 1) % terms_.servers;
    if (line.failures == 0) line.trying_since = std::min(line.sent + wait, now);
    if (++line.failures % terms_.servers == 0) line.next = line.sent + between_rounds;
    // Another server may know more about the members.
    if (answer.kind == Kind::Unsupported)
        return has_tried_all(line) ? std::optional(Setback::Unsupported) : std::nullopt;
    if (answer.kind >= Kind::WaitTooLong || bad_certificates_ >= terms_.servers)
        return Setback::Rejected;
    if (has_tried_all(line) && now >= line.trying_since + terms_.timeout &&
        !std::exchange(has_warned_, true))
        effects.notices.push_back(Notice::StillTrying);
    return std::nullopt;
}

}  // namespace lockstep::holder
