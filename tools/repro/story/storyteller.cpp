#include "tools/repro/story/storyteller.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "core/base/joined.hpp"
#include "harness/verdict/tally.hpp"
#include "scenarios/world/decision_words.hpp"
#include "sim/fault_parts.hpp"
#include "sim/fault_traits.hpp"
#include "tools/repro/story/member_words.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

namespace lockstep::repro {
namespace {

/// If a client learns of its grant later than this, it missed the first notice.
constexpr Duration late_notice = seconds(1);

}  // namespace

void Storyteller::hear(const harness::LoggedEvent& logged, bool raw_too) {
    at_ = logged.at;
    process_ = logged.process;
    actor_ = logged.actor();
    group_ = logged.group;
    if (const auto* event = std::get_if<events::Event>(&logged.what))
        workers_.hear(logged.worker, group_, *event);
    if (few_faults_)
        if (std::string attempts = cut_off_.hear(logged); !attempts.empty())
            important(std::move(attempts));
    std::visit(
        [&](const auto& what) {
            using What = std::decay_t<decltype(what)>;
            if constexpr (std::is_same_v<What, harness::MessageLine>) {
                if (what.is_note)
                    note(what);
                else if (raw_too)
                    say("", what.text, text::Tone::Faint, Weight::Raw, "");
            } else if constexpr (!std::is_same_v<What, harness::MessageTaken>) {
                std::visit([&](const auto& e) { tell(e); }, what);
                state_.on({{at_, process_}, group_}, what);
                if (raw_too)
                    say(names_.process(actor_), in_group(harness::describe(names_, what)),
                        text::Tone::Faint, Weight::Raw, "");
            }
        },
        logged.what);
    turns_.hear(logged);
}

void Storyteller::note(const harness::MessageLine& line) {
    if (line.note == world::NoteKind::Eviction) {
        eviction_ = line.text;
        return;
    }
    if (line.note == world::NoteKind::Erased) return;  // the release or loss has its own line
    last_note_ = {process_, at_};
    if (line.note != world::NoteKind::Milestone) return ordinary("notes", line.text);
    important(line.text);
    lines_.back().point = StoryPoint::Milestone;
    next_grant_ = Highlight::AfterMilestone;
}

void Storyteller::violation(const properties::Violation& violation) {
    at_ = violation.at;
    process_ = actor_ = {};
    const auto& property = properties::describe(violation.id);
    const bool excused = violation.is_excused();
    say(excused ? "EXCUSED" : "VIOLATED",
        fmt::format("{} {}: {}", property.code, property.name, violation.evidence),
        excused ? text::Tone::Warn : text::Tone::Bad, Weight::Important, "");
    lines_.back().point = StoryPoint::Violation;
}

void Storyteller::say(std::string who, std::string text, text::Tone tone, Weight weight,
                      const char* counted_as) {
    lines_.push_back({at_, std::move(who), std::move(text), tone, weight, counted_as});
    lines_.back().process = process_;
    lines_.back().actor = actor_;
}
void Storyteller::ordinary(const char* counted_as, std::string text, text::Tone tone) {
    say(names_.process(actor_), std::move(text), tone, Weight::Ordinary, counted_as);
    lines_.back().is_routine = finishing_;
}
void Storyteller::important(std::string text, text::Tone tone) {
    say(names_.process(actor_), std::move(text), tone, Weight::Important, "");
}

void Storyteller::promote(FencingToken token) {
    const auto it = grants_.find(token);
    if (it != grants_.end() && it->second.line >= taken_)
        lines_[it->second.line - taken_].weight = Weight::Important;
}

std::vector<StoryLine> Storyteller::take_lines(std::size_t kept) {
    const auto end = lines_.end() - static_cast<std::ptrdiff_t>(std::min(kept, lines_.size()));
    std::vector<StoryLine> taken(std::make_move_iterator(lines_.begin()),
                                 std::make_move_iterator(end));
    lines_.erase(lines_.begin(), end);
    taken_ += taken.size();
    std::erase_if(grants_, [this](const auto& item) {
        const auto* hold = state_.find(item.second.lock, item.second.session, item.first);
        return item.second.line < taken_ && (hold == nullptr || !hold->is_believed());
    });
    return taken;
}

sim::ProcessId Storyteller::worker_of(SessionId session) const {
    const auto it = sessions_.find(session);
    return it != sessions_.end() ? workers_.of(it->second, session, group_) : sim::ProcessId();
}
std::string Storyteller::client_of(SessionId session) const {
    const sim::ProcessId worker = worker_of(session);
    return worker ? names_.process(worker) : fmt::format("session {}", session.value);
}
std::string Storyteller::holder_of(FencingToken token) const {
    const auto it = grants_.find(token);
    return it != grants_.end() ? names_.process(it->second.client) : "an unknown client";
}

std::vector<const properties::RunState::Hold*> Storyteller::grants_of(SessionId session) const {
    auto holds = state_.holds_of(session, group_);
    std::erase_if(holds, [](const auto* hold) { return !hold->is_granted(); });
    return holds;
}

std::string Storyteller::after_what(SessionId session) {
    std::string text;
    if (const auto client = sessions_.find(session); client != sessions_.end())
        if (const auto stopped = stopped_at_.find(client->second); stopped != stopped_at_.end())
            text = fmt::format(" {} after its crash", span_in_seconds(at_ - stopped->second));
    const auto election = election_since_renewal(session);
    if (!election) return text;
    return fmt::format("{} {} after the election", text.empty() ? "" : text + ", and",
                       span_in_seconds(at_ - *election));
}

std::optional<sim::SimTime> Storyteller::election_since_renewal(SessionId session) {
    const auto renewed = renewed_.find({group_, session});
    if (renewed == renewed_.end() || renewed->second >= elected_[group_]) return std::nullopt;
    return elected_[group_];
}

std::string Storyteller::in_group(std::string text) const {
    return group_ == world::no_group ? text : fmt::format("{} (group {})", text, group_);
}

// Servers

void Storyteller::tell(const events::BecameLeader& e) {
    const bool is_first = !elected_.contains(group_);
    elected_[group_] = at_;
    const sim::ProcessId old = state_.failover_from(group_, process_, e.term);
    important(in_group(world::election_words(e.term, old ? names_.process(old) : "")));
    lines_.back().topic = LineTopic::Election;
    lines_.back().is_routine = is_first || finishing_;
    lines_.back().awaits_grant = true;
    if (!lines_.back().is_routine) begin_failover();
}
void Storyteller::tell(const events::SteppedDown& e) {
    important(in_group(world::step_down_words(e)));
}
void Storyteller::tell(const events::Recovered& e) {
    if (e.last_index)
        ordinary("recoveries",
                 in_group(fmt::format("recovers its log up to index {}", e.last_index.value)));
}
void Storyteller::tell(const events::StorageRefused& e) {
    important(
        fmt::format("refuses to start: recovery does not accept its log from byte {} on", e.offset),
        text::Tone::Bad);
}
void Storyteller::tell(const events::Truncated& e) {
    ordinary("truncations",
             in_group(fmt::format("removes its log entries from index {} on", e.from.value)));
}
void Storyteller::tell(const events::SnapshotInstalled& e) {
    ordinary("snapshots",
             in_group(fmt::format("installs a snapshot, up to index {}", e.index.value)));
}
void Storyteller::tell(const events::MembersChanged& e) {
    if (e.index && state_.leader(group_) == process_)
        important(in_group(sentence(names_, e) + ", as the operator asked"));
}
void Storyteller::tell(const events::TransferBegan& e) {
    important(in_group(sentence(names_, e)));
}
void Storyteller::tell(const events::TransferAborted& e) {
    important(in_group(sentence(names_, e)), text::Tone::Warn);
}
void Storyteller::tell(const events::ChangeTold& e) {
    if (e.status == events::ChangeStatus::Done)
        important(in_group(sentence(names_, e)));
    else if (e.status >= events::ChangeStatus::NoMajority)
        important(in_group(sentence(names_, e)), text::Tone::Warn);
    else
        ordinary("answers to the operator", in_group(sentence(names_, e)));
}
void Storyteller::tell(const events::LogMissing& e) {
    if (!finishing_) important(in_group(sentence(names_, e)), text::Tone::Warn);
}
void Storyteller::tell(const events::ServersLearned& e) {
    ordinary("server lists learned", in_group(sentence(names_, e)));
}

// Sessions and locks

void Storyteller::tell(const events::SessionOpened& e) {
    sessions_[e.session] = e.client;
    ordinary("sessions opened", fmt::format("opens a session for {}, lease {}",
                                            client_of(e.session), span_in_seconds(e.ttl)));
}
void Storyteller::tell(const events::Granted& e) {
    grants_[e.token] = {worker_of(e.session), e.session, e.lock, at_, taken_ + lines_.size()};
    ordinary("grants", fmt::format("grants {} to {}{}", names_.lock(e.lock), client_of(e.session),
                                   with_token(e.token)));
    show_grant(e);
}
void Storyteller::tell(const events::Queued& e) {
    queues_[e.lock].push_back(e.session);
    ordinary("waits", fmt::format("{} waits for {}{}", client_of(e.session), names_.lock(e.lock),
                                  e.position == 0 ? std::string()
                                                  : fmt::format(", behind {} other{}", e.position,
                                                                e.position == 1 ? "" : "s")));
}
void Storyteller::tell(const events::Refused& e) {
    ordinary("refusals", fmt::format("refuses {}'s request for {}: {}", client_of(e.session),
                                     names_.lock(e.lock), events::to_string(e.reason)));
}
void Storyteller::tell(const events::Released& e) {
    ordinary("releases", fmt::format("{} releases {}{}", client_of(e.session), names_.lock(e.lock),
                                     with_token(e.token)));
    lines_.back().topic = LineTopic::Release;
    show_first_turn();
    const auto survivor = survivors_.find(group_);
    if (finishing_ || survivor == survivors_.end() || survivor->second.token != e.token) return;
    lines_.back().weight = Weight::Important;
    if (!survivor->second.is_told) {
        lines_.back().text += ": its grant has survived the failover";
        lines_.back().point = StoryPoint::SurvivedFailover;
    }
    survivors_.erase(survivor);
}
void Storyteller::tell(const events::Cancelled& e) {
    ordinary("cancels", fmt::format("{} cancels its request for {} ({})", client_of(e.session),
                                    names_.lock(e.lock), events::to_string(e.effect)));
    if (e.effect == events::CancelEffect::LeftQueue) show_timeout(e);
}
void Storyteller::tell(const events::SessionEnded& e) {
    std::vector<std::string> freed;
    for (const auto* hold : grants_of(e.session)) {
        freed.push_back(names_.lock(hold->lock));
        if (e.reason == events::EndReason::Expired) promote(hold->token);
    }
    const std::string who = client_of(e.session);
    const std::vector<std::string> awaited = leave_queues(e.session);
    const std::string end =
        e.reason == events::EndReason::Closed ? who + " closes its session"
        : eviction_.empty()
            ? fmt::format("{}'s lease expired{}", who, after_what(e.session))
            : fmt::format("ends {}'s session, because {}", who, std::exchange(eviction_, ""));
    const auto line = [&](const char* one, const char* several) {
        return end +
               (freed.empty()
                    ? ""
                    : fmt::format("; {} {}", joined(freed), freed.size() == 1 ? one : several)) +
               (awaited.empty() ? "" : "; it leaves the queue for " + joined(awaited));
    };
    if_delayed_ = line("stays blocked for lease.lock_delay", "stay blocked for lease.lock_delay");
    if (e.reason == events::EndReason::Closed) {
        ordinary("sessions closed", line("is free", "are free"));
    } else {
        important(line("is free", "are free"));
        lines_.back().is_routine = finishing_;
        lines_.back().awaits_grant = !freed.empty() || !awaited.empty();
        lines_.back().election = election_since_renewal(e.session);
        waiter_died_ = waiter_died_ || !awaited.empty();
        if (freed.empty())
            lines_.back().topic = LineTopic::Expiry;
        else
            lines_.back().point = StoryPoint::LostLock;
    }
    renewed_.erase({group_, e.session});
    expired_line_ = taken_ + lines_.size() - 1;
}
/// Corrects the line about the ended session, which says that the lock is free. During a lock
/// delay, nobody can get the lock.
void Storyteller::tell(const events::DelayStarted&) {
    if (expired_line_ < taken_ || expired_line_ >= taken_ + lines_.size()) return;
    if (StoryLine& line = lines_[expired_line_ - taken_]; line.at == at_) line.text = if_delayed_;
}

// Clients

void Storyteller::tell(const events::SessionTold& e) {
    sessions_[e.session] = process_;
}
void Storyteller::tell(const events::GrantTold& e) {
    const auto grant = grants_.find(e.token);
    // Prefer the grants that servers report. If servers report none, use what clients learn.
    if (grant == grants_.end() || (grant->second.told && grant->second.client != actor_)) {
        grants_[e.token] = {actor_, e.session, e.lock, at_, taken_ + lines_.size(), true};
        ordinary("grants", fmt::format("learns that it holds {}{}", names_.lock(e.lock),
                                       with_token(e.token)));
        lines_.back().topic = LineTopic::Grant;
        ++grants_told_;
        show_first_turn();
    } else if (grant != grants_.end() && at_ - grant->second.at > late_notice)
        ordinary("late notices", fmt::format("learns only now that it holds {}{}",
                                             names_.lock(e.lock), with_token(e.token)));
}
void Storyteller::tell(const events::MayActAsked& e) {
    if (e.yes)
        ordinary("lock checks",
                 fmt::format("still holds {}? yes{}", names_.lock(e.lock), with_token(e.token)));
    else
        important(fmt::format("still holds {}? NO, its deadline has passed", names_.lock(e.lock)));
}
void Storyteller::tell(const events::LossTold& e) {
    const char* why = ": a server says that its session is over";
    // If a library gives up for a reason of its own, such as a broken connection, it has just said
    // so in a note. Its lease need not have expired then.
    if (e.reason == events::LossReason::DeadlinePassed)
        why = last_note_ == std::pair(process_, at_) ? "" : ": by its clock, the lease expired";
    if (e.reason == events::LossReason::HoldEnded) why = ": it has held the lock for too long";
    important(fmt::format("learns that it no longer holds {}{}{}", names_.lock(e.lock),
                          with_token(e.token), why));
    lines_.back().topic = LineTopic::Loss;
}
/// Adds a line for a request that a worker sends without knowing that it has lost its lock.
///
/// When a paused worker resumes, it sends the request first and learns of the loss second. The log
/// has these two events in the opposite order, with the same timestamp, so their lines are swapped.
void Storyteller::tell_unaware_request(const char* what) {
    if (!turns_.is_between_check_and_write(process_)) return;
    for (std::size_t i = lines_.size(); i-- > 0 && lines_[i].at == at_;) {
        if (lines_[i].process != process_ || lines_[i].topic != LineTopic::Loss) continue;
        important(fmt::format("sends its {}, relying on its earlier check", what));
        return std::swap(lines_[i], lines_.back());
    }
}
void Storyteller::tell(const events::ReleaseCalled& e) {
    const auto grant = grants_.find(e.token);
    if (grant == grants_.end() || !grant->second.told) return;
    ordinary("releases", fmt::format("releases {}{}", names_.lock(e.lock), with_token(e.token)));
    show_first_turn();
}
void Storyteller::tell(const events::SessionOverTold&) {
    ordinary("sessions ended", "learns that its session is over");
}
void Storyteller::tell(const events::WriteTold& e) {
    if (e.outcome == events::WriteOutcome::Rejected)
        ordinary("refused writes", "learns that its write was refused");
    if (e.outcome == events::WriteOutcome::Unknown)
        ordinary("writes of unknown outcome", "never learns whether its write took effect");
}

// Resources

void Storyteller::tell(const events::WriteAccepted& e) {
    Store& store = stores_[process_];
    const std::string who = holder_of(e.token);
    const bool late = !rows_ && e.token < store.highest;
    const bool lost = e.read_version != e.prior_version;
    if (late || lost) {
        promote(e.token);
        promote(store.highest);
        std::string text =
            fmt::format("ACCEPTS {}'s {}write{}", who, late ? "late " : "", with_token(e.token));
        if (late && names_.shows_tokens())
            text += fmt::format(", although it has seen token {}", store.highest.value);
        if (lost)
            text +=
                fmt::format("; the write is based on version {} and overwrites version {} by {}",
                            e.read_version, e.prior_version, holder_of(store.last_writer));
        important(std::move(text), text::Tone::Bad);
    } else {
        ordinary("writes", fmt::format("accepts {}'s write{}: version {}", who, with_token(e.token),
                                       e.version));
        lines_.back().topic = LineTopic::Write;
        show_first_turn();
    }
    store.highest = std::max(store.highest, e.token);
    store.last_writer = e.token;
}
void Storyteller::tell(const events::WriteRejected& e) {
    const std::string who = holder_of(e.token);
    if (rows_) {
        important(fmt::format("refuses {}'s write: the version has changed", who),
                  text::Tone::Good);
    } else if (e.token < e.held_token) {
        promote(e.token);
        promote(e.held_token);
        important(fmt::format("REFUSES {}'s late write: token {} is below {}", who, e.token.value,
                              e.held_token.value),
                  text::Tone::Good);
    } else {
        return ordinary(
            "refused copies",
            fmt::format("refuses an old copy of a write by {}, token {}", who, e.token.value));
    }
    lines_.back().point = StoryPoint::RefusedWrite;
}
void Storyteller::tell(const events::CallAccepted& e) {
    const std::string who = holder_of(e.token);
    if (e.first) {
        ordinary("calls", fmt::format("carries out {}'s call", who));
        lines_.back().topic = LineTopic::Write;
        return show_first_turn();
    }
    std::string text =
        fmt::format("knows the idempotency key of {}'s call, and does NOT carry it out again", who);
    // Workers that share a job repeat calls all the time. One that a fault has caused is enough.
    if ((!fault_began_ && !plan_.empty()) || std::exchange(repeat_told_, true))
        return ordinary("repeated calls", std::move(text));
    important(std::move(text), text::Tone::Good);
    lines_.back().point = StoryPoint::RefusedWrite;
}
void Storyteller::tell(const events::CallTold& e) {
    if (e.outcome == events::WriteOutcome::Unknown)
        ordinary("calls of unknown outcome", "never learns whether its call took effect");
}
void Storyteller::tell(const events::ReadAccepted& e) {
    Store& store = stores_[process_];
    store.highest = std::max(store.highest, e.token);
}
void Storyteller::tell(const events::ReadRejected& e) {
    important(fmt::format("REFUSES {}'s late read: token {} is below {}", holder_of(e.token),
                          e.token.value, e.held_token.value),
              text::Tone::Good);
}

// The world

void Storyteller::tell(const sim::ProcessStarted& e) {
    stopped_at_.erase(process_);
    if (e.life == 1) return;
    const std::string text = fmt::format("starts again (start number {})", e.life);
    if (finishing_)
        ordinary("restarts at the end", text);
    else
        important(text);
    lines_.back().topic = LineTopic::Comeback;
}
void Storyteller::tell(const sim::ProcessStopped& e) {
    stopped_at_[process_] = at_;
    const char* text = e.how == sim::CrashKind::Power ? "loses power" : "is killed";
    if (finishing_) return ordinary("power cuts at the end", text);
    if (group_fault_line_ && *group_fault_line_ >= taken_ &&
        lines_[*group_fault_line_ - taken_].at == at_) {
        group_victims_.push_back(names_.process(process_));
        lines_[*group_fault_line_ - taken_].text =
            fmt::format("{}: {} {} power", group_fault_text_, joined(group_victims_, " and "),
                        group_victims_.size() == 1 ? "loses" : "lose");
        return;
    }
    const bool fault_said_it =
        !lines_.empty() && lines_.back().at == at_ && lines_.back().topic == LineTopic::Fault;
    important(text, text::Tone::Warn);
    lines_.back().is_routine = fault_said_it;
}
void Storyteller::tell(const sim::Paused& e) {
    // The fault has its own line. This line adds what the clock does.
    if (e.clock == sim::ClockMode::Frozen)
        important("is paused, and its clock stops", text::Tone::Warn);
}
void Storyteller::tell(const sim::Resumed& e) {
    important(e.strand == 0 ? "runs again" : "is no longer partly stalled", text::Tone::Warn);
    if (e.strand == 0) lines_.back().topic = LineTopic::Comeback;
}
void Storyteller::tell(const sim::DeadlinePassed& e) {
    // The key is the session's number. Most sessions hold no lock any more when their deadline
    // passes.
    const bool is_paused = state_.stalls().paused(process_);
    for (const auto* hold : state_.holds_of(process_)) {
        if (!hold->told || hold->session.value != e.key) continue;
        promote(hold->token);
        actor_ = workers_.of(process_, hold->session, hold->group);
        important(fmt::format("its deadline for {} passes{}", names_.lock(hold->lock),
                              is_paused ? " while it is paused" : ""));
        if (!is_paused) lines_.back().topic = LineTopic::Loss;
    }
}
bool Storyteller::has_just_told(std::uint32_t fault, ToldFaults& told) const {
    return !told.emplace(names_.parts_of(fault).begin, at_).second;
}
void Storyteller::tell(const sim::FaultStarted& e) {
    hits_[e.fault] = process_;
    const sim::Fault* fault = e.fault < plan_.size() ? &plan_[e.fault] : nullptr;
    const sim::FaultParts parts = names_.parts_of(e.fault);
    const auto [line, is_new] = partition_lines_.try_emplace(parts.begin, taken_ + lines_.size());
    if (parts.size() > 1 && !is_new && line->second >= taken_) {
        if (fault->aim.by != sim::Aim::By::Process)  // only now is its name known
            lines_[line->second - taken_].text = names_.fault_at(e.fault, process_, hits_);
        return;
    }
    std::string text = names_.fault_at(e.fault, process_, hits_);
    if (parts.size() == 1 && fault != nullptr && has_place_in_turn(*fault))
        text += turns_.where(process_, at_);
    group_fault_line_.reset();
    if (fault != nullptr && sim::fields_of(fault->kind).group) {
        group_fault_line_ = taken_ + lines_.size();
        group_fault_text_ = text;
        group_victims_.clear();
    }
    say("FAULT", std::move(text), text::Tone::Warn, Weight::Important, "");
    lines_.back().topic = LineTopic::Fault;
    lines_.back().awaits_grant =
        fault != nullptr && sim::effect_of(fault->kind) == sim::FaultEffect::Crash;
    fault_began_ = true;
}
void Storyteller::tell(const sim::FaultEnded& e) {
    // Its work is done in an instant, and its effect may stay.
    if (e.fault < plan_.size() && !sim::fields_of(plan_[e.fault].kind).lasts) return;
    if (!lines_.empty() && lines_.back().at == at_ &&
        lines_.back().who == names_.process(process_) && lines_.back().topic == LineTopic::Comeback)
        return;
    if (has_just_told(e.fault, ended_)) return;
    say("fault over", names_.fault_at(e.fault, process_, hits_), text::Tone::Faint,
        few_faults_ ? Weight::Important : Weight::Ordinary, "ends of faults");
    lines_.back().topic = LineTopic::FaultEnd;
    // The end of a clock drift never causes another event, so it is not a main event of the story.
    lines_.back().is_routine =
        e.fault < plan_.size() && plan_[e.fault].kind == sim::FaultKind::ClockDrift;
}
void Storyteller::tell(const sim::FaultMissed& e) {
    if (has_just_told(e.fault, missed_)) return;
    std::string text =
        fmt::format("{}: {}", names_.fault_at(e.fault, {}, hits_), names_.why_missed(e.fault));
    say("missed", std::move(text), few_faults_ ? text::Tone::Warn : text::Tone::Faint,
        few_faults_ ? Weight::Important : Weight::Ordinary, "missed faults");
    lines_.back().topic = LineTopic::Fault;
}
void Storyteller::tell(const sim::AssumptionBroken& e) {
    const std::string text =
        "breaks an assumption: " + harness::broken_text({e.assumption, e.kind});
    say("FAULT", text, text::Tone::Warn, Weight::Important, "");
    lines_.back().topic = LineTopic::Fault;
    // One fault may break it for several processes.
    const auto is_same = [&](const StoryLine& line) {
        return line.at == lines_.back().at && line.text == text;
    };
    if (std::ranges::count_if(lines_, is_same) > 1) lines_.pop_back();
}
void Storyteller::tell(const sim::Healed&) {
    say("world", "all faults are over; the quiet period begins", text::Tone::Plain,
        Weight::Important, "");
    lines_.back().is_routine = true;
    lines_.back().topic = LineTopic::World;
}
void Storyteller::tell(const sim::Stopping&) {
    finishing_ = true;
    say("world", "the workers are told to finish", text::Tone::Plain, Weight::Important, "");
    lines_.back().is_routine = true;
    lines_.back().topic = LineTopic::World;
}

}  // namespace lockstep::repro
