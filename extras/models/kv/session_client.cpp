#include "extras/models/kv/session_client.hpp"

#include "core/base/format.hpp"
#include "extras/models/kv/library.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::kv {
namespace {

/// Enough for one call to a healthy store. With a shorter timeout, no call might ever succeed.
Duration slowest_call(const scenario::Resolved& settings) {
    return (settings.client_link.delay.max + settings.disk.sync_max) * 8;
}

}  // namespace

SessionClient::Settings SessionClient::Settings::usual(const scenario::Resolved& settings) {
    return {settings.ttl, settings.renew_every, settings.usable_ttl(),
            std::max(settings.renew_every / 2, slowest_call(settings))};
}

SessionClient::Settings SessionClient::Settings::of_library(const scenario::Resolved& settings,
                                                            Duration retry_every) {
    Settings session = usual(settings);
    session.habits = library_habits(settings);
    if (careful_client.in(settings)) return session;
    session.usable = Duration::max();
    session.retry_every = std::min(retry_every, settings.renew_every);
    // Real clients are back soon after a cut has healed, however long their lease is.
    session.timeout = std::min(session.timeout, seconds(2) + slowest_call(settings));
    return session;
}

SessionClient::SessionClient(sim::Process& process, world::Reporter& reporter,
                             world::ClientSlot slot, Settings settings,
                             std::vector<sim::ProcessId> servers)
    : GuestClient(process, reporter, slot),
      settings_(settings),
      name_(fmt::format("session/{}.{}.{}", process.name(), process.life(), slot.index)),
      servers_(std::move(servers)),
      store_(process, slot, servers_, settings.timeout) {
    set_habits(settings.habits);
    if (settings.stream) stream_.emplace(process, slot, servers_, *settings.stream);
}

void SessionClient::connect() {
    if (renewing_) return;
    renewing_ = true;
    spawn_renewer("session", [this] { keep_alive(); });
    if (settings_.longest_silence != Duration::max())
        spawn_renewer("silence", [this] { watch_silence(); });
    if (settings_.health_check > Duration{})
        process().spawn("agent", [this] { answer_health_checks(); });
}

void SessionClient::watch_silence() {
    process().sleep(about(settings_.looks_every));  // the loop is older than the session
    for (;; process().sleep(settings_.looks_every)) {
        if (session_.empty() || process().now() - answered_ <= settings_.longest_silence) continue;
        if (settings_.tells_loss) lose_all(events::LossReason::DeadlinePassed);
        end_session();
    }
}

/// The record of the node owns the session. Any server that hears from the node keeps it alive.
void SessionClient::answer_health_checks() {
    for (;; process().sleep(settings_.health_check / 6))
        for (const sim::ProcessId server : servers_)
            if (!session_.empty()) store_.send(server, {{}, {refresh(node())}, {}});
}

Transaction SessionClient::opening(const std::string& key) const {
    if (settings_.health_check == Duration{}) return {{}, {put(key, {}, settings_.ttl)}, {}};
    const Operation open = put(key, {}, settings_.ttl, node());
    return {{present(node())},
            {refresh(node()), open},
            {put(node(), {}, settings_.health_check), open}};
}

std::optional<std::string> SessionClient::session(LocalTime until) {
    end_if_overdue();
    if (!session_.empty()) return session_;
    const std::string key = fmt::format("{}.{}", name_, ++opened_);
    while (process().now() < until) {
        const LocalTime sent = process().now();
        if (!store_.call_once(opening(key))) {
            // If the call failed instantly, sleep before the retry. Otherwise this loop could spin
            // forever without advancing simulated time.
            if (process().now() - sent < microseconds(10)) process().sleep(milliseconds(1));
            continue;
        }
        session_ = key;
        if (stream_) stream_->open(store_.server());
        report_lease(sent);
        deadline_ = deadline_of(sent);
        answered_ = process().now();
        begins_.notify_all();
        on_opened(key);
        return session_;
    }
    return std::nullopt;
}

void SessionClient::end_session() {
    session_.clear();
    if (settings_.tells_loss) lose_all();
    store_.stop_waiting();
}

/// The store may keep a session longer than the client relies on it. The client has given up its
/// locks then, so it must not keep the old session alive.
bool SessionClient::end_if_overdue() {
    if (session_.empty() || process().now() < deadline_ + settings_.grace) return false;
    end_session();
    return true;
}

void SessionClient::close_session() {
    if (session_.empty()) return;
    store_.send({{}, {erase(session_)}, {}});
    end_session();
    lose_all();  // a program knows that it has closed its session
}

void SessionClient::keep_alive() {
    const Duration retry =
        settings_.retry_every > Duration{} ? settings_.retry_every : settings_.renew_every / 3;
    bool answered = true;
    for (;;) {
        if (session_.empty()) process().wait(begins_);
        process().sleep(answered ? settings_.renew_every : retry);
        answered = session_.empty() || refresh_session();
    }
}

std::optional<RenewalStream::Answer> SessionClient::send_refresh(const std::string& key) {
    Transaction refreshing{{present(key)}, {refresh(key)}, {}};
    if (stream_)
        return stream_->renew(refreshing, [&] {
            store_.stop_waiting();  // a notice may be missing, too
            return session_ == key && !end_if_overdue();
        });
    const LocalTime sent = process().now();
    auto got = settings_.keeps_server && !was_reset_ ? store_.call_and_stay(std::move(refreshing))
                                                     : store_.call_once(std::move(refreshing));
    if (!got) return std::nullopt;
    return RenewalStream::Answer{*std::move(got), sent};
}

/// Returns false if no answer came.
bool SessionClient::refresh_session() {
    if (end_if_overdue()) return true;
    const std::string key = session_;
    report_renewal();
    const auto got = send_refresh(key);
    if (session_ != key || end_if_overdue()) return true;
    if (!got) {
        // The next call may go to another server, which does not know what this client waits for.
        store_.stop_waiting();
        return false;
    }
    take_refresh(got->result, got->sent);
    return true;
}

void SessionClient::take_refresh(const Result& result, LocalTime sent) {
    if (!result.met) return end_session();
    report_lease(sent);
    deadline_ = deadline_of(sent);
    answered_ = process().now();
    was_reset_ = false;
    extend_all(deadline_);
    on_refreshed();
}

LocalTime SessionClient::deadline_of(LocalTime sent) const {
    return settings_.usable == Duration::max() ? LocalTime::never() : sent + settings_.usable;
}

}  // namespace lockstep::kv
