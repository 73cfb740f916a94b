#include "extras/history/check/fault_strength.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace lockstep::history {
namespace {

bool is_pause_or_cut(std::string_view fault) {
    return fault == "pause" || fault == "cut" || fault == "black-hole" || fault == "partition";
}

}  // namespace

void FaultStrength::on(const Record& record) {
    if (record.ttl) ttl_ = std::max(ttl_, record.ttl.value);
    if (record.op == Op::Lost || (record.op == Op::Renew && record.kind == Kind::No))
        any_loss_ = true;
    if (record.op == Op::Fault) fault(record);
}

void FaultStrength::fault(const Record& record) {
    const Key key(record.process, record.id);
    if (record.kind == Kind::Call) {
        if (is_pause_or_cut(record.fault)) open_.emplace(key, Silence{record.time, 0, record.line});
        return;
    }
    // The end of a process's only fault need not repeat the id.
    const auto begun = open_.lower_bound(key);
    if (begun == open_.end() || begun->first.first != key.first ||
        (!record.id.empty() && begun->first != key))
        return;
    begun->second.length = record.time - begun->second.from;
    Silence& longest = longest_[key.first];
    if (begun->second.length > longest.length) longest = begun->second;
    open_.erase(begun);
}

std::optional<Warning> FaultStrength::warning(const std::vector<Finding>& findings,
                                              const Numbering& clients,
                                              std::int64_t last_time) const {
    const bool has_lease = ttl_ > 0 || self_renewing_;
    const bool taken_over = findings[static_cast<std::size_t>(PropertyId::Lock3)].checks > 0;
    if (!has_lease || any_loss_ || taken_over ||
        std::ranges::contains(findings, State::Violated, &Finding::state))
        return std::nullopt;
    Silence longest;
    bool only_clients = true;
    const auto consider = [&](const std::string& process, const Silence& silence) {
        if (silence.length > longest.length) longest = silence;
        only_clients = only_clients && clients.contains(process);
    };
    for (const auto& [process, silence] : longest_) consider(process, silence);
    for (const auto& [key, silence] : open_)
        consider(key.first, {silence.from, last_time - silence.from, silence.line});
    const bool too_short = longest.length <= ttl_;
    // A lock that outlives a long silence of a server has passed a test.
    if (longest.line == 0 || (!too_short && !only_clients)) return std::nullopt;
    const std::string lease = ttl_ > 0 ? "the TTL of " + span_text(ttl_) : "the lease";
    const std::string text = fmt::format(
        "the longest pause or cut lasted {}, and no holder lost its lock. To test a takeover, {} "
        "longer than {}{}",
        span_text(longest.length), too_short ? "let it last" : "aim it at the holder for", lease,
        too_short ? "" : ", while another client waits");
    return Warning{"weak-fault", {longest.from, text, {longest.line}}, longest.length};
}

}  // namespace lockstep::history
