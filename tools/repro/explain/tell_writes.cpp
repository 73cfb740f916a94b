// Explains writes that came too late, and what the resource did with them.
#include "core/base/format.hpp"
#include "tools/repro/explain/telling.hpp"

#include <algorithm>

namespace lockstep::repro {
namespace {

/// Returns the lock that guards the resource, or an empty id if the process is not a resource.
LockId lock_of(const Telling& t, sim::ProcessId resource) {
    const auto before =
        static_cast<std::uint32_t>(t.settings.servers.size() + t.settings.clients.size());
    const auto& kinds = t.log.outcome().process_kinds;
    if (resource.value > kinds.size() || resource.value <= before) return {};
    return LockId(resource.value - before);
}

sim::ProcessId resource_of(const Telling& t, LockId lock) {
    const auto before =
        static_cast<std::uint32_t>(t.settings.servers.size() + t.settings.clients.size());
    return sim::ProcessId(before + lock.value);
}

bool fences(const Telling& t) {
    return t.settings.resource == scenario::ResourceKind::Store &&
           t.settings.fencing == scenario::Fencing::Fenced;
}

/// Names the kind of bug if the resource accepts late writes.
const char* why_accepted(const Telling& t) {
    if (!t.settings.has_tokens) return "a lock without fencing tokens";
    if (fences(t)) {
        const bool restarted = std::ranges::any_of(t.log.downs(), [&](const SpanTale& down) {
            return down.process == t.log.process(t.at) && down.from < t.at;
        });
        return restarted ? "a resource that forgot the highest token that it had seen" : "";
    }
    if (t.settings.fencing == scenario::Fencing::WriteOnly &&
        t.settings.resource == scenario::ResourceKind::Store)
        return "a resource that does not check the tokens of reads";
    return "a resource that does not check tokens";
}

/// Says how the resource checks writes, which explains why it accepted a late one.
std::string how_it_looks(const Telling& t) {
    switch (t.settings.resource) {
        case scenario::ResourceKind::Row:
            return "compares versions, not tokens";
        case scenario::ResourceKind::Endpoint:
            return "recognises repeated calls, but checks no tokens";
        case scenario::ResourceKind::Mailer:
            return "carries out every call";
        case scenario::ResourceKind::Store:
            break;
    }
    switch (t.settings.fencing) {
        case scenario::Fencing::Fenced:
            return "checks the tokens of reads and writes";
        case scenario::Fencing::WriteOnly:
            return "checks the tokens of writes, but not of reads";
        case scenario::Fencing::None:
            return "checks no tokens";
    }
    return "";
}

/// True if the client's check said yes after its grant had ended, because its clock was behind.
bool blame_slow_clock(Telling& t, const HoldTale& hold, Place asked) {
    const auto* check = t.log.event<events::MayActAsked>(asked);
    if (check == nullptr || check->deadline == LocalTime::never() || hold.freed > asked)
        return false;
    for (const SpanTale& span : t.log.faults()) {
        if (span.process != hold.client || span.from > asked ||
            span.fault >= t.settings.plan.size() ||
            t.log.time(span.to) + t.settings.ttl < t.log.time(hold.freed))
            continue;
        const sim::Fault& fault = t.settings.plan[span.fault];
        const bool stops =
            fault.kind == sim::FaultKind::ClockFreeze || fault.clock == sim::ClockMode::Frozen;
        if (!stops && (fault.kind != sim::FaultKind::ClockDrift || fault.ppm > 0)) continue;
        t.pivot = fmt::format(
            "{}'s clock {}. So its check at {} still said that it held {}, {} after the service "
            "had "
            "taken the lock away.",
            t.name(hold.worker), stops ? "stood still" : "ran " + harness::rate_words(fault.ppm),
            t.words.when(asked), t.words.lock(hold.lock), t.words.between(hold.freed, asked));
        t.looks_like = why_accepted(t);
        t.decide(span.from);
        return true;
    }
    return false;
}

class StaleWrite {
public:
    explicit StaleWrite(Telling& telling)
        : t_(telling), log_(telling.log), write_(log_.event<events::WriteAccepted>(t_.at)) {}

    bool tell() {
        if (write_ == nullptr) return false;
        find_rival();
        const LockId lock = lock_of(t_, log_.process(t_.at));
        const HoldTale* writer = log_.hold(write_->token, t_.at, lock);
        const auto* other = log_.event<events::WriteAccepted>(rival_);
        const HoldTale* rival = other != nullptr ? log_.hold(other->token, rival_, lock) : nullptr;
        if (writer == nullptr) return false;
        if (lock) t_.focus.locks.insert(lock);
        t_.about(*writer);
        if (rival != nullptr) t_.about(*rival);
        t_.about(log_.process(t_.at));
        say(*writer, rival);
        t_.step(t_.at, Rank::Needed);
        if (rival != nullptr && knew_only_old_data(*writer)) return true;
        if (rival == nullptr && writer->freed > t_.at && writer->belief_end > t_.at)
            return true;  // nothing shows that a write was late
        // Of the two writes, the one with the lower token is late.
        const bool other_is_late = rival != nullptr && rival->token < writer->token;
        const Place late_at = other_is_late ? rival_ : t_.at;
        late(other_is_late ? *rival : *writer, other_is_late ? writer : rival, late_at);
        return true;
    }

private:
    /// Finds the earlier write that was overwritten, or that had a higher token.
    void find_rival() {
        for (Place place = t_.at; place-- > 0;) {
            if (log_.process(place) != log_.process(t_.at)) continue;
            const auto* write = log_.event<events::WriteAccepted>(place);
            if (write == nullptr) continue;
            const bool overwritten =
                write_->read_version != write_->prior_version && write->token != write_->token;
            if (overwritten || write->token > write_->token) {
                rival_ = place;
                return;
            }
            if (write->version <= write_->read_version && write->token <= write_->token) return;
        }
    }

    void say(const HoldTale& writer, const HoldTale* rival) {
        const std::string store = t_.name(log_.process(t_.at));
        const std::string who = t_.name(writer.worker);
        if (rival == nullptr) {
            t_.harm =
                fmt::format("{} accepted {}'s write at {}{}, but should have refused it", store,
                            who, t_.words.when(t_.at), t_.words.in_brackets(writer.token));
            t_.broke = t_.violation.evidence;
            return;
        }
        const std::string whose = rival->worker == writer.worker
                                      ? who + "'s earlier update"
                                      : t_.name(rival->worker) + "'s update";
        t_.harm = fmt::format("{} accepted {}'s write at {}{}, {} {}'s write from {}{}", store, who,
                              t_.words.when(t_.at), t_.words.in_brackets(writer.token),
                              writer.token < rival->token ? "after" : "and overwrote",
                              t_.name(rival->worker), t_.words.when(rival_),
                              t_.words.in_brackets(rival->token));
        if (write_->read_version != write_->prior_version) {
            t_.harm += fmt::format(": {} is lost", whose);
            t_.broke = fmt::format(
                "{}'s write was computed from version {} of {}, and overwrote version {}, {}", who,
                write_->read_version, store, write_->prior_version, whose);
        } else {
            t_.broke = fmt::format("{} accepted a write with token {} after a write with token {}",
                                   store, writer.token.value, rival->token.value);
        }
        t_.step(rival->began(), Rank::Needed);
        t_.step(rival_, Rank::Needed);
        t_.step(writer.began(), Rank::Needed);
    }

    /// True if the writer got the lock after the update that it overwrote, but did not read the
    /// resource again.
    bool knew_only_old_data(const HoldTale& writer) {
        if (writer.told == nowhere || rival_ > writer.told || write_->n > 1) return false;
        for (Place place = writer.told; place < t_.at; ++place) {
            const auto* read = log_.event<events::ReadAccepted>(place);
            if (read != nullptr && read->token == writer.token) return false;
        }
        const std::string who = t_.name(writer.worker);
        t_.pivot = fmt::format(
            "{} got {} at {}, after that update. But it did not read {} again, and relied on what "
            "it knew from before.",
            who, t_.words.lock(writer.lock), t_.words.when(writer.told),
            t_.name(log_.process(t_.at)));
        t_.looks_like = "an application that relies on data from before its grant";
        t_.fencing = fmt::format(
            "cannot help: {}'s token is the newest. A conditional update would have been refused.",
            who);
        t_.decide(writer.told);
        return true;
    }

    /// The way of one write. A client repeats a write until it gets an answer, and the network may
    /// duplicate each attempt.
    struct Journey {
        Place first_sent = nowhere;
        Place last_sent = nowhere;
        Place first_accepted = nowhere;
        Place arrived = nowhere;  ///< the acceptance that came too late

        bool was_repeated() const { return first_sent != last_sent; }
        bool is_copy() const { return first_accepted != arrived; }
    };
    Journey journey_to(Place arrived) const {
        const auto* write = log_.event<events::WriteAccepted>(arrived);
        const auto is_same = [&](const auto* other) {
            return other != nullptr && other->op == write->op && other->token == write->token &&
                   other->n == write->n;
        };
        Journey way{.first_accepted = arrived, .arrived = arrived};
        for (Place place = arrived; place-- > 0;) {
            if (is_same(log_.event<events::WriteSent>(place))) {
                way.first_sent = place;
                if (way.last_sent == nowhere) way.last_sent = place;
            }
            if (is_same(log_.event<events::WriteAccepted>(place)) &&
                log_.process(place) == log_.process(arrived))
                way.first_accepted = place;
        }
        return way;
    }
    void show(const HoldTale& hold, const Journey& way) {
        t_.step(way.first_sent, way.was_repeated() ? Rank::Needed : Rank::Linked);
        if (way.was_repeated())
            t_.step(way.last_sent, Rank::Linked, "repeats the write" + t_.words.token(hold.token));
        if (!way.is_copy()) return;
        const auto* copy = log_.event<events::WriteAccepted>(way.arrived);
        t_.step(way.first_accepted, Rank::Needed);
        t_.step(way.arrived, Rank::Needed,
                fmt::format("ACCEPTS a copy of {}'s write{}: version {}, computed from version {}",
                            t_.name(hold.worker), t_.words.token(hold.token), copy->version,
                            copy->read_version));
    }
    Place asked_before(const HoldTale& hold, Place before) const {
        return t_.last<events::MayActAsked>(before, [&](const auto& e, Place place) {
            return e.token == hold.token && log_.process(place) == hold.client;
        });
    }

    /// Explains why this holder's write was late.
    void late(const HoldTale& hold, const HoldTale* next, Place arrived) {
        const Journey way = journey_to(arrived);
        const Place sent = way.first_sent;
        const Place asked = asked_before(hold, sent != nowhere ? sent : arrived);
        t_.step(hold.began(), Rank::Needed);
        t_.step(asked, Rank::Linked);
        show(hold, way);
        t_.step(hold.belief_end, Rank::Linked);
        t_.troubles({hold.client, log_.process(arrived)}, asked != nowhere ? asked : hold.told,
                    arrived, Rank::Linked);
        const SessionTale* session = log_.session(hold.session);
        LeaseAccount account;
        const bool ended = session != nullptr && session->ended != nowhere &&
                           session->ended < arrived && hold.freed == session->ended;
        if (ended) account = account_for(t_, *session);
        if (account.flawed) {
            t_.pivot = account.pivot;
            t_.looks_like = account.looks_like;
        } else if (!broke_off(hold, way) && !applied_twice(hold, way) &&
                   !blame_slow_clock(t_, hold, asked) && !overslept(hold, asked, way) &&
                   !(next != nullptr && blame_unnoticed_loss(t_, hold, *next))) {
            if (way.was_repeated()) blame_repetition(hold, way);
            t_.looks_like = why_accepted(t_);
        }
        if (t_.decisive == nowhere) t_.decide(ended ? session->ended : arrived);
        t_.fencing = fencing_of(t_, {&hold});
        if (next != nullptr && t_.fencing.empty() && !fences(t_))
            t_.fencing = "a store that checks tokens would have refused the write";
    }

    /// True if the client sent its write after its hold had ended, and knew that or could have
    /// known it.
    bool broke_off(const HoldTale& hold, const Journey& way) {
        const Place sent = way.first_sent;
        if (sent == nowhere || hold.belief_end == nowhere || way.last_sent < hold.belief_end)
            return false;
        const bool began_in_time = sent < hold.belief_end;
        const std::string who = t_.name(hold.worker);
        if (log_.event<events::ReleaseCalled>(hold.belief_end) != nullptr) {
            t_.pivot = fmt::format("{} released {} at {}, but {} afterwards, at {}.", who,
                                   t_.words.lock(hold.lock), t_.words.when(hold.belief_end),
                                   began_in_time ? "repeated its write" : "sent its write only",
                                   t_.words.when(began_in_time ? way.last_sent : sent));
            t_.looks_like = "a client that writes after it has released the lock";
            t_.decide(hold.belief_end);
            return true;
        }
        if (began_in_time || log_.still_since(hold.client, hold.belief_end) != nowhere)
            return false;
        for (const PauseTale& pause : log_.pauses())
            if (pause.process == hold.client && pause.from <= hold.belief_end &&
                hold.belief_end < pause.to)
                return false;
        // A note of the client's library says why it gave the lock up before any deadline.
        if (const auto* loss = log_.event<events::LossTold>(hold.belief_end);
            loss != nullptr && loss->reason != events::LossReason::DeadlinePassed) {
            t_.pivot = fmt::format(
                "{} learned at {} that it had lost {}, but it still sent its write at {}.{}", who,
                t_.words.when(hold.belief_end), t_.words.lock(hold.lock), t_.words.when(sent),
                last_note(t_, hold.client, hold.told, hold.belief_end));
            t_.looks_like = "a client that goes on working after it has lost the lock";
            t_.decide(hold.belief_end);
            return true;
        }
        t_.pivot =
            fmt::format("{}'s own deadline had passed at {}, but it still sent its write at {}.",
                        who, t_.words.when(hold.belief_end), t_.words.when(sent));
        t_.looks_like = "a client that acts past its deadline";
        t_.decide(hold.belief_end);
        return true;
    }

    /// True if the resource had accepted the same write before.
    bool applied_twice(const HoldTale& hold, const Journey& way) {
        if (!way.is_copy()) return false;
        t_.pivot =
            fmt::format("{} had accepted {}'s write at {}, and applied a copy of it again at {}.",
                        t_.name(log_.process(way.arrived)), t_.name(hold.worker),
                        t_.words.when(way.first_accepted), t_.words.when(way.arrived));
        if (way.was_repeated())
            t_.pivot += fmt::format(" {} had no answer, and had repeated the write at {}.",
                                    t_.name(hold.worker), t_.words.when(way.last_sent));
        t_.decide(way.arrived);
        t_.looks_like = why_accepted(t_);
        return true;
    }

    void blame_repetition(const HoldTale& hold, const Journey& way) {
        t_.pivot = fmt::format(
            "{} first sent its write at {}{}. It got no answer, and repeated the write at {}",
            t_.name(hold.worker), t_.words.when(way.first_sent),
            way.first_sent < std::min(hold.belief_end, hold.freed) ? ", in time" : "",
            t_.words.when(way.last_sent));
        if (hold.belief_end < way.last_sent)
            t_.pivot += fmt::format(", although it could rely on {} only until {}",
                                    t_.words.lock(hold.lock), t_.words.when(hold.belief_end));
        t_.pivot += fmt::format(". The write arrived at {}.", t_.words.when(way.arrived));
        t_.decide(way.last_sent);
    }

    /// True if the client was paused before it sent its write, or if the write took too long to
    /// arrive.
    bool overslept(const HoldTale& hold, Place asked, const Journey& way) {
        const Place sent = way.first_sent;
        const Place arrived = way.arrived;
        const std::string who = t_.name(hold.worker);
        const Place from = asked != nowhere ? asked : hold.told;
        // A write that is on its way is not held up by a pause, but its repetition can be.
        const auto holds_up = [&](const PauseTale& one) {
            return one.from <= std::min(sent, arrived) ||
                   (one.from < way.last_sent && one.from < hold.freed && hold.freed < one.to);
        };
        const auto length = [&](const PauseTale& one) {
            return log_.time(one.to) - log_.time(one.from);
        };
        const PauseTale* longest = nullptr;
        for (const PauseTale& pause : log_.pauses()) {
            if (pause.process != hold.client || pause.to == nowhere) continue;
            if (!holds_up(pause) || pause.to < from || pause.from < hold.told) continue;
            if (longest == nullptr || length(pause) > length(*longest)) longest = &pause;
        }
        if (longest != nullptr) {
            const PauseTale& pause = *longest;
            t_.pivot = fmt::format(
                "{} {}was {} at {}, before its write arrived.", who,
                asked != nowhere && asked < pause.from
                    ? fmt::format("checked at {} that it still held the lock, and ",
                                  t_.words.when(asked))
                    : "",
                pause.strand == 0 ? "paused" : "partly stalled", t_.words.when(pause.from));
            t_.decide(pause.from);
            t_.looks_like = why_accepted(t_);
            return true;
        }
        if (sent == nowhere || way.was_repeated() ||
            log_.time(arrived) - log_.time(sent) < milliseconds(100))
            return false;
        t_.pivot = fmt::format("{}'s write was in flight from {} to {}.", who, t_.words.when(sent),
                               t_.words.when(arrived));
        t_.decide(sent);
        t_.looks_like = why_accepted(t_);
        return true;
    }

    Telling& t_;
    const Chronicle& log_;
    const events::WriteAccepted* write_;
    Place rival_ = nowhere;
};

/// What the resource did with the writes of one holder after it had seen a higher token.
struct LateWrites {
    Place refused = nowhere;
    Place taken = nowhere;
    FencingToken seen;  ///< the highest token at that time
    Place seen_at = nowhere;
};

LateWrites late_writes(const Telling& t, const HoldTale& hold, sim::ProcessId resource) {
    LateWrites late;
    FencingToken highest;
    Place since = nowhere;
    for (Place place = 0; place < t.log.size(); ++place) {
        if (t.log.process(place) != resource) continue;
        if (const auto* refused = t.log.event<events::WriteRejected>(place);
            refused != nullptr && refused->token == hold.token &&
            refused->held_token > refused->token && late.refused == nowhere) {
            late.refused = place;
            late.seen = refused->held_token;
        }
        const auto* taken = t.log.event<events::WriteAccepted>(place);
        const auto* read = t.log.event<events::ReadAccepted>(place);
        if (taken != nullptr && taken->token == hold.token && highest > hold.token &&
            late.taken == nowhere) {
            late.taken = place;
            late.seen = highest;
            late.seen_at = since;
        }
        const FencingToken token = taken != nullptr  ? taken->token
                                   : read != nullptr ? read->token
                                                     : FencingToken();
        if (token > highest) {
            highest = token;
            since = place;
        }
    }
    return late;
}

/// Looks for a worker that woke for its tick only after another had done the job and released.
void blame_late_tick(Telling& t, Place first_call, FencingToken first_token,
                     FencingToken second_token) {
    const HoldTale* first = t.log.hold(first_token, first_call);
    const HoldTale* second = t.log.hold(second_token, t.at);
    if (first == nullptr || second == nullptr || first == second) return;
    t.about(*first);
    t.about(*second);
    for (const Place place : {first->told, first->belief_end, second->told})
        t.step(place, Rank::Needed);
    const auto asked = [&t](const HoldTale& hold) {
        return t.last<events::AcquireCalled>(hold.told, [&](const auto& call, Place place) {
            return call.lock == hold.lock && t.log.process(place) == hold.client;
        });
    };
    if (t.settings.workload.kind != scenario::WorkloadKind::Cron || first->told > t.at ||
        second->told > t.at || t.log.event<events::ReleaseCalled>(first->belief_end) == nullptr ||
        first->belief_end > second->told || asked(*first) == nowhere || asked(*second) == nowhere ||
        asked(*second) < asked(*first))
        return;
    t.step(asked(*second), Rank::Needed);
    t.pivot = fmt::format(
        "{} asked for the lock {} after {}, which released it after only {}. Each worker wakes by "
        "its own wall clock. These start up to 100 ms off, and faults can move them further. A "
        "lock does not remember that a job is done.",
        t.name(second->worker), t.words.between(asked(*first), asked(*second)),
        t.name(first->worker), t.words.between(first->told, first->belief_end));
    const std::string early =
        "a lock that is released before all workers have tried it (workload.hold)";
    t.looks_like = t.settings.resource == scenario::ResourceKind::Mailer
                       ? "a job without an idempotency key, and " + early
                       : early;
}

/// Explains a call that took effect twice at a mailer. Returns false for other violations.
bool tell_repeated_call(Telling& t) {
    const auto* second = t.log.event<events::CallAccepted>(t.at);
    if (second == nullptr || t.settings.resource != scenario::ResourceKind::Mailer) return false;
    for (Place place = t.at; place-- > 0;) {
        const auto* first = t.log.event<events::CallAccepted>(place);
        if (first == nullptr || first->key != second->key) continue;
        tell_evidence(t);
        t.step(place, Rank::Needed);
        t.harm = t.broke =
            fmt::format("the job ran twice: {} carried out the same call at {} and at {}",
                        t.words.who(t.at), t.words.when(place), t.words.when(t.at));
        t.pivot = "The caller did not know that the job was done. A lock does not remember that.";
        t.looks_like = "a job without an idempotency key";
        blame_late_tick(t, place, first->token, second->token);
        return true;
    }
    return false;
}

}  // namespace

std::string fencing_of(const Telling& t, const std::vector<const HoldTale*>& stale) {
    for (const HoldTale* hold : stale) {
        const sim::ProcessId resource = resource_of(t, hold->lock);
        if (resource.value > t.log.outcome().process_names.size()) continue;
        const std::string store = t.name(resource);
        const std::string who = t.name(hold->worker);
        const LateWrites late = late_writes(t, *hold, resource);
        if (late.taken != nowhere && !t.settings.has_tokens)
            return fmt::format(
                "impossible: this lock has no fencing tokens, so {} cannot recognise a late write.",
                store);
        if (!t.settings.has_tokens) return "";
        if (late.taken != nowhere)
            return fmt::format(
                "missing: {} {}. A resource that checks all tokens would have refused {}'s "
                "write with token {}, because it had seen token {} at {}.",
                store, how_it_looks(t), who, hold->token.value, late.seen.value,
                t.words.when(late.seen_at));
        if (late.refused != nowhere)
            return fmt::format(
                "prevented a lost update: {} refused {}'s late write at {}, because token {} is "
                "below {}.",
                store, who, t.words.when(late.refused), hold->token.value, late.seen.value);
        if (fences(t))
            return fmt::format(
                "was not needed: {} sent no late write. {} would have refused a late write after "
                "the next holder's first write.",
                who, store);
        return fmt::format("was not needed: {} sent no late write. But {} {}.", who, store,
                           how_it_looks(t));
    }
    return "";
}

void tell_stale_write(Telling& t) {
    if (!StaleWrite(t).tell() && !tell_repeated_call(t)) tell_evidence(t);
}

}  // namespace lockstep::repro
