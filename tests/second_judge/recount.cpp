#include "tests/second_judge/recount.hpp"

#include <algorithm>
#include <cctype>

namespace lockstep::second_judge {
namespace {

/// Returns 2 for "job-2" and "store-2", and 1 for "job" and "store".
int number_in(std::string_view name) {
    return std::isdigit(static_cast<unsigned char>(name.back())) != 0
               ? std::stoi(std::string(name.substr(name.rfind('-') + 1)))
               : 1;
}

}  // namespace

void Recount::read(std::string_view line) {
    const Event event(line);
    const auto at = static_cast<Nanoseconds>(event.number("at_ns"));
    if (!stopped_ && at > now_) {
        const auto holds = [](const Turn& turn) { return turn.is_held && !turn.is_overdue; };
        const bool is_held = std::ranges::any_of(turns_, holds);
        if (is_held || std::ranges::all_of(turns_, &Turn::is_held))
            own_spans_.push_back({now_, at, is_held});
    }
    now_ = at;
    follow_grants(event);
    if (stopped_) return;
    if (event.name == "stopping") stopped_ = now_;
    if (event.is_one_of({"write-accepted", "call-accepted"}))
        work_[number_in(event.process)].push_back(now_);
    if (event.is_one_of({"write-accepted", "call-accepted"}) ||
        (is_worker(event.process) && event.name == "acquire-called"))
        signs_of_life_.push_back(now_);
    if (!is_worker(event.process)) return;
    const std::size_t turns = turns_.size();
    std::set<int> unserved;
    for (const Turn& turn : turns_)
        if (!turn.is_held || turn.is_overdue) unserved.insert(number_in(turn.lock));
    for (const auto& [worker, lock] : awaiting_) unserved.insert(lock);
    follow_turns(event);
    follow_wishes(event, unserved);
    if (turns_.size() >= turns) return;
    for (const auto& [lock, asked] : requests_)
        if (!std::ranges::contains(turns_, lock,
                                   [](const Turn& turn) { return number_in(turn.lock); }))
            left_alone_[lock].push_back(now_);
}

void Recount::follow_turns(const Event& event) {
    const auto in_session = [&](const Turn& turn) {
        return turn.worker == event.process && turn.session.second == event.number("session");
    };
    const auto is_meant = [&](const Turn& turn) {
        return in_session(turn) && turn.lock == event.text("lock");
    };
    if (!first_request_ && event.is_one_of({"open-sent", "session-awaited", "acquire-called"}))
        first_request_ = now_;
    if (event.name == "acquire-called") {
        turns_.push_back({event.process, std::string(event.text("lock")), event.session()});
        requests_[number_in(event.text("lock"))].push_back(now_);
    } else if (event.name == "acquire-returned" && event.text("outcome") != "granted") {
        std::erase_if(turns_, [&](const Turn& turn) { return is_meant(turn) && !turn.is_held; });
    } else if (event.is_one_of({"release-called", "loss-told"})) {
        std::erase_if(turns_, [&](const Turn& turn) { return is_meant(turn) && turn.is_held; });
    } else if (event.name == "close-called") {
        std::erase_if(turns_, in_session);
    } else if (event.name == "process-stopped") {
        std::erase_if(turns_, [&](const Turn& turn) { return turn.worker == event.process; });
    }
    const std::uint64_t key = event.name == "deadline-passed" ? event.number("key") : 0;
    for (Turn& turn : turns_) {
        if (event.name == "grant-told" && is_meant(turn)) turn.token = event.number("token");
        if (event.name == "acquire-returned" && is_meant(turn)) turn.is_held = true;
        if (event.name == "deadline-moved" && in_session(turn)) turn.is_overdue = turn.is_final;
        if (turn.is_held && turn.worker == event.process && key == turn.session.second)
            turn.is_overdue = true;
        if (turn.is_held && turn.worker == event.process && key >= key_of_grant &&
            (key & token_in_key) == turn.token)
            turn.is_overdue = turn.is_final = true;
    }
}

void Recount::follow_wishes(const Event& event, const std::set<int>& asked_before) {
    if (event.is_one_of({"session-awaited", "acquire-called"})) {
        const std::pair wish(event.process, number_in(event.text("lock")));
        idle_.try_emplace(wish.second, 1);
        if (event.name == "session-awaited" && event.text("given_up") != "true")
            awaiting_.insert(wish);
        else if (awaiting_.contains(wish))
            awaiting_.erase(awaiting_.find(wish));
    } else if (event.name == "process-stopped") {
        std::erase_if(awaiting_, [&](const auto& wish) { return wish.first == event.process; });
    }
    std::set<int> wanted;
    for (const Turn& turn : turns_) wanted.insert(number_in(turn.lock));
    for (const auto& [worker, lock] : awaiting_) wanted.insert(lock);
    for (auto& [lock, spans] : idle_) {
        if (wanted.contains(lock))
            spans.back().to = std::min(spans.back().to, now_);
        else if (spans.back().to <= now_)
            spans.push_back({.from = now_, .follows_refusal = asked_before.contains(lock)});
    }
}

/// A worker that did not get the lock may still want it, for up to one lease.
Nanoseconds Recount::wanted_time(int lock, Span gap, Nanoseconds lease) const {
    if (!idle_.contains(lock)) return 0;
    Nanoseconds wanted = gap.to - gap.from;
    for (const Idle& idle : idle_.at(lock)) {
        const Nanoseconds length = std::min(idle.to, gap.to) - std::max(idle.from, gap.from);
        wanted -= std::max<Nanoseconds>(0, length - (idle.follows_refusal ? lease : 0));
    }
    return wanted;
}

Nanoseconds Recount::longest_standstill() const {
    Nanoseconds last = first_request_.value_or(0);
    Nanoseconds longest = 0;
    for (const Nanoseconds time : signs_of_life_)
        longest = std::max(longest, time - std::exchange(last, time));
    return std::max(longest, end() - last);
}

Nanoseconds Recount::left_alone_from(int lock, Nanoseconds time) const {
    const auto times = left_alone_.find(lock);
    if (times == left_alone_.end()) return end();
    const auto next = std::ranges::lower_bound(times->second, time);
    return next == times->second.end() ? end() : *next;
}

Bounds Recount::without_work(const OwnTimes& own) const {
    Bounds longest;
    if (!own.has_one_lock) longest.most = std::max<Nanoseconds>(0, longest_standstill() - own.rest);
    auto requests = requests_;
    for (const auto& [lock, spans] : idle_) requests.try_emplace(lock);
    requests.try_emplace(1);
    for (const auto& [lock, asked] : requests) {
        std::vector<Nanoseconds> ends;
        if (work_.contains(lock)) ends = work_.at(lock);
        ends.push_back(end());
        Nanoseconds from = first_request_.value_or(0);
        for (const Nanoseconds to : ends) {
            if (own.has_one_lock) {
                Nanoseconds held = 0;
                Nanoseconds rested = 0;
                for (auto span = std::ranges::upper_bound(own_spans_, from, {}, &Span::to);
                     span != own_spans_.end() && span->from < to; ++span)
                    (span->is_held ? held : rested) +=
                        std::min(span->to, to) - std::max(span->from, from);
                longest.least = longest.most =
                    std::max(longest.most,
                             to - from - std::min(held, own.hold) - std::min(rested, own.rest));
            } else {
                longest.most = std::max(longest.most, wanted_time(lock, {from, to}, own.lease));
                // The lock may have been left alone until the next request. Without any work, it
                // may guard nothing.
                const auto wanted = std::ranges::upper_bound(asked, from);
                if (wanted != asked.end() && (work_.contains(lock) || lock == 1))
                    longest.least =
                        std::max(longest.least, std::min(to, left_alone_from(lock, *wanted)) -
                                                    *wanted - own.hold - own.rest);
            }
            from = to;
        }
    }
    return longest;
}

void Recount::interrupt(const SessionId& session) {
    const auto is_hit = [session](const Grant& grant) { return grant.session == session; };
    if (std::erase_if(grants_, is_hit) > 0) ++interrupted_;
}

void Recount::follow_grants(const Event& event) {
    const bool is_told = event.name == "grant-told" && is_worker(event.process);
    if (is_told || event.name == "granted") {
        const Grant grant{event.process, std::string(event.text("lock")), event.session(),
                          event.number("token")};
        is_told_[{grant.lock, grant.token}] |= is_told;
        const auto other = std::ranges::find_if(grants_, [&](const Grant& one) {
            return one.lock == grant.lock && one.session != grant.session;
        });
        const auto newer = is_told_.upper_bound({grant.lock, grant.token});
        const bool is_stale = std::ranges::contains(expired_, grant.session) ||
                              (newer != is_told_.end() && newer->first.first == grant.lock);
        if (other != grants_.end() && other->token <= grant.token)
            interrupt(SessionId(other->session));
        if (is_told && is_stale) ++told_too_late_;
        if (is_told && !is_stale) grants_.push_back(grant);
    } else if (event.name == "session-ended" && event.text("reason") == "expired") {
        interrupt(event.session());
        expired_.push_back(event.session());
    } else if (event.name == "loss-told" && event.text("reason") != "hold-ended") {
        interrupt(event.session());
    } else if (event.is_one_of({"loss-told", "hold-ended", "release-called", "close-called"})) {
        std::erase_if(grants_, [&](const Grant& grant) {
            return grant.session == event.session() &&
                   (event.name == "close-called" || grant.lock == event.text("lock"));
        });
    } else if (event.name == "process-stopped") {
        std::erase_if(grants_, [&](const Grant& grant) { return grant.worker == event.process; });
    }
}

Bounds Recount::interrupted_holders() const {
    const auto untold =
        std::ranges::count_if(is_told_, [](const auto& one) { return !one.second; });
    return {interrupted_, interrupted_ + told_too_late_ + untold};
}

}  // namespace lockstep::second_judge
