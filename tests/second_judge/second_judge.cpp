#include "tests/second_judge/second_judge.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::second_judge {

namespace {

std::string in_ms(Nanoseconds time) {
    return std::to_string(time / 1'000'000) + " ms";
}

}  // namespace

void Judge::read(std::string_view line) {
    const Event event(line);
    now_ = static_cast<Nanoseconds>(event.number("at_ns"));
    // The adversary's runs export only notes, which do not show who got a lock.
    if (is_worker(event.process) && event.name != "note") findings_.has_workers = true;
    follow_leases(event);
    follow_holders(event);
    follow_service(event);
    follow_resource(event);
    follow_waits(event);
}

Findings Judge::finish() {
    for (const auto& [name, client] : clients_)
        for (const auto& [request, wait] : client.acquires) measure(name, wait);
    return findings_;
}

void Judge::note(std::string& finding, const std::string& text) const {
    if (finding.empty()) finding = "at " + in_ms(now_) + ", " + text;
}

// Waits

void Judge::measure(const std::string& client, const Wait& wait) {
    if (!is_worker(client) || clients_.at(client).pauses > 0 ||
        now_ - wait.since <= findings_.longest_wait)
        return;
    findings_.longest_wait = now_ - wait.since;
    findings_.longest_waiter =
        client + " had waited for " + in_ms(now_ - wait.since) + " at " + in_ms(now_);
}

void Judge::follow_waits(const Event& event) {
    if (event.name == "open-sent") {
        Client& client = clients_[event.process];
        const Wait wait{now_ - std::exchange(client.waited_in_lost_session, 0), now_};
        // An opening may be given up without an event, so it counts only while it is repeated.
        measure(event.process,
                client.openings.try_emplace(event.in_shard("nonce"), wait).first->second);
    } else if (event.name == "session-told") {
        Client& client = clients_[event.process];
        const auto opening = client.openings.extract(event.in_shard("nonce"));
        if (!opening) return;
        measure(event.process, opening.mapped());
        client.opened = {opening.mapped(), now_};
    } else if (event.name == "acquire-called") {
        Client& client = clients_[event.process];
        const auto opened = std::exchange(client.opened, std::nullopt);
        client.acquires[{event.session(), event.number("seq")}] = {
            opened && opened->second == now_ ? opened->first.since : now_, now_};
        client.waited_in_lost_session = 0;
    } else if (event.name == "acquire-returned") {
        Client& client = clients_[event.process];
        const auto call = client.acquires.extract({event.session(), event.number("seq")});
        if (!call) return;
        measure(event.process, call.mapped());
        // With several workers, the events do not say whose session is opened next.
        if (event.text("outcome") == "session-over" && terms_.one_worker_in_each_client)
            client.waited_in_lost_session = now_ - call.mapped().since;
    } else if (event.is_one_of({"paused", "resumed", "process-stopped"})) {
        Client& client = clients_[event.process];
        for (const auto& [request, wait] : client.acquires) measure(event.process, wait);
        for (auto& [request, wait] : client.acquires) wait.since = now_;
        for (auto& [nonce, wait] : client.openings) wait.since = now_;
        client.pauses = std::max(client.pauses + (event.name == "paused" ? 1 : -1), 0);
        client.waited_in_lost_session = 0;
        client.opened.reset();
        if (event.name == "process-stopped") client = {};
    }
}

// Leases

/// Returns the time that passes at least while any clock within the drift bound measures `span`.
Nanoseconds Judge::surely(Nanoseconds span) const {
    return span / 1'000'000 * (1'000'000 - terms_.drift_bound_ppm);
}

bool Judge::lease_runs(const Hold& hold) const {
    const auto lease = leases_.find({hold.client, hold.session});
    if (lease == leases_.end()) return false;
    const auto since = lease->second.since;
    return since && now_ < *since + surely(terms_.ttl) &&
           (terms_.hold_max == 0 || now_ < hold.asked + surely(terms_.hold_max));
}

void Judge::follow_leases(const Event& event) {
    if (event.name == "session-told") {
        const auto& openings = clients_[event.process].openings;
        const auto opening = openings.find(event.in_shard("nonce"));
        Lease& lease = leases_[{event.process, event.session()}] = {};
        lease.has_numbered_answers = opening != openings.end();
        // Other clients report a session for each acquire, just before they send it.
        if (lease.has_numbered_answers)
            lease.since = opening->second.asked;
        else if (terms_.acquire_begins_lease)
            lease.since = now_;
    } else if (event.name == "renewal-sent") {
        leases_[{event.process, event.session()}].renewals.try_emplace(event.number("sending"),
                                                                       now_);
    } else if (event.name == "renewal-answered") {
        Lease& lease = leases_[{std::string(event.text("client")), event.session()}];
        const auto sent = lease.renewals.find(event.number("sending"));
        if (lease.has_numbered_answers && sent != lease.renewals.end())
            lease.since = std::max(lease.since.value_or(0), sent->second);
    } else if (event.name == "deadline-moved") {
        // The event does not say which renewal was answered. The oldest promises the least.
        Lease& lease = leases_[{event.process, event.session()}];
        if (lease.has_numbered_answers || lease.renewals.empty()) return;
        lease.since = lease.renewals.extract(lease.renewals.begin()).mapped();
    }
}

// Grants

void Judge::end_grant(Hold& hold, const Event& event) {
    if (!std::exchange(hold.is_ended, true) && lease_runs(hold))
        note(findings_.ended_early, std::string(event.name) + " ended the grant of " + hold.lock +
                                        " to " + hold.client + " (token " +
                                        std::to_string(hold.token) + ") within its lease");
}

void Judge::follow_holders(const Event& event) {
    const auto is_own = [&](const Hold& hold) { return hold.client == event.process; };
    if (event.name == "grant-told") {
        if (is_worker(event.process)) findings_.anybody_got_a_lock = true;
        Hold told{event.process, std::string(event.text("lock")), event.session(),
                  event.number("token")};
        const auto& calls = clients_[event.process].acquires;
        if (const auto call = calls.find({told.session, event.number("seq")}); call != calls.end())
            told.asked = call->second.asked;
        const bool is_reported = granted_.contains({told.lock, told.token});
        told.is_ended = is_reported && !live_.contains({told.lock, told.session, told.token});
        for (Hold& other : holds_) {
            if (other.lock != told.lock) continue;
            if (other.is_believed)
                note(findings_.two_holders,
                     other.client + " and " + told.client + " both held " + told.lock);
            if (!is_reported && other.token < told.token) end_grant(other, event);
        }
        holds_.push_back(std::move(told));
    } else if (event.is_one_of({"release-called", "loss-told"})) {
        std::erase_if(holds_, [&](const Hold& hold) {
            return is_own(hold) && hold.lock == event.text("lock") &&
                   hold.token == event.number("token");
        });
    } else if (event.name == "close-called") {
        std::erase_if(holds_, [&](const Hold& hold) {
            return is_own(hold) && hold.session == event.session();
        });
    } else if (event.name == "process-stopped") {
        std::erase_if(holds_, is_own);
    } else if (event.name == "deadline-passed") {
        const std::uint64_t key = event.number("key");
        for (Hold& hold : holds_)
            if (is_own(hold) && (key >= key_of_grant ? (key & token_in_key) == hold.token
                                                     : key == hold.session.second))
                hold.is_believed = false;
    }
}

void Judge::follow_service(const Event& event) {
    const bool frees_one = event.is_one_of({"released", "hold-ended"}) ||
                           (event.name == "cancelled" && event.text("effect") == "released-grant");
    if (event.name == "granted") {
        const std::string lock(event.text("lock"));
        const bool is_new = granted_.emplace(lock, event.number("token")).second;
        if (!is_new && live_.contains({lock, event.session(), event.number("token")})) return;
        for (Hold& hold : holds_)
            if (hold.lock == lock) end_grant(hold, event);
        if (std::erase_if(live_, [&](const auto& grant) { return std::get<0>(grant) == lock; }) > 0)
            note(findings_.granted_twice,
                 event.process + " granted " + lock + " before its last grant had ended");
        live_.emplace(lock, event.session(), event.number("token"));
    } else if (frees_one || event.name == "session-ended") {
        const auto is_hit = [&, session = event.session()](const std::string& lock,
                                                           const SessionId& of) {
            return of == session && (!frees_one || lock == event.text("lock"));
        };
        for (Hold& hold : holds_)
            if (is_hit(hold.lock, hold.session)) end_grant(hold, event);
        std::erase_if(live_, [&](const auto& grant) {
            return is_hit(std::get<0>(grant), std::get<1>(grant));
        });
    } else if (event.name == "note" && event.text("text").starts_with("begins a new cluster")) {
        for (Hold& hold : holds_) hold.is_ended = true;
        live_.clear();
    }
}

void Judge::follow_resource(const Event& event) {
    if (!event.is_one_of({"read-accepted", "write-accepted"})) return;
    std::uint64_t& highest = highest_token_[event.process];
    const std::uint64_t token = event.number("token");
    if (event.name == "write-accepted" && token < highest)
        note(findings_.late_write, event.process + " took a write with token " +
                                       std::to_string(token) + " after token " +
                                       std::to_string(highest));
    highest = std::max(highest, token);
}

}  // namespace lockstep::second_judge
