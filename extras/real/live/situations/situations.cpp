// The table of situations, and the clients that each of them needs.
#include "extras/real/live/situations/situations.hpp"

#include "extras/real/live/situations/aftermath.hpp"
#include "extras/real/live/situations/judge.hpp"
#include "extras/real/live/situations/scripts.hpp"
#include "extras/real/live/situations/stage.hpp"

#include <algorithm>

namespace lockstep::real::live {
namespace {

namespace s = scripts;

std::vector<Situation> holder_situations() {
    constexpr Topic holder = Topic::Holder;
    constexpr Needs nothing = Needs::Nothing;
    constexpr Needs server = Needs::Server;
    return {
        {"calm", "hand-over without faults", holder, nothing, 2, false, s::calm},
        {"long-hold", "holding and waiting past the TTL", holder, nothing, 2, true, s::long_hold},
        {"holder-paused", "holder paused; another takes", holder, nothing, 2, true,
         [](Stage& stage) { return s::pause_holder(stage, false); }},
        {"holder-paused-free", "holder paused; another takes and releases", holder, nothing, 2,
         false, [](Stage& stage) { return s::pause_holder(stage, true); }},
        {"late-release", "holder paused; releases late", holder, nothing, 3, false,
         s::late_release},
        {"holder-cut-off", "holder cut off", holder, server, 2, true,
         [](Stage& stage) { return s::cut_holder(stage, 0); }},
        {"holder-stalls", "holder stalls briefly", holder, nothing, 2, false, s::stall_holder},
        {"holder-killed", "holder killed", holder, nothing, 2, true, s::kill_holder},
        {"release-meets-renewal", "a release meets a renewal", holder, Needs::Steps, 2, true,
         s::release_at_renewal},
        {"connection-reset", "connection reset: holder", holder, server, 2, true, s::reset_holder},
        {"request-delayed", "each request delayed", holder, server, 2, true, nullptr,
         Trap{Direction::Request, 1, false}},
        {"reply-delayed", "each reply delayed", holder, server, 2, true, nullptr,
         Trap{Direction::Reply, 1, false}},
        {"request-lost", "each request lost", holder, server, 2, true, nullptr,
         Trap{Direction::Request, 1, true}},
        {"reply-lost", "each reply lost", holder, server, 2, true, nullptr,
         Trap{Direction::Reply, 1, true}},
        {"clock-ahead", "one clock is ahead", Topic::Clock, Needs::Clock, 2, true, s::wrong_clock},
        {"clock-behind", "one clock is behind", Topic::Clock, Needs::Clock, 2, true,
         s::wrong_clock},
    };
}

std::vector<Situation> waiter_situations() {
    constexpr Topic waiter = Topic::Waiter;
    constexpr Needs nothing = Needs::Nothing;
    constexpr Needs server = Needs::Server;
    return {
        {"grant-meets-timeout", "a grant meets the end of a wait", waiter, Needs::Steps, 2, true,
         s::grant_at_timeout},
        {"waiter-paused", "waiter paused", waiter, nothing, 3, true, s::pause_waiter},
        {"waiter-reset", "connection reset: waiter", waiter, server, 2, true, s::reset_waiter},
        {"waiter-gives-up", "middle waiter gives up", waiter, nothing, 3, true,
         [](Stage& stage) { return s::waiter_leaves(stage, s::Leaving::GivesUp); }},
        {"waiter-killed", "middle waiter killed", waiter, nothing, 3, true,
         [](Stage& stage) { return s::waiter_leaves(stage, s::Leaving::Dies); }},
        {"waiter-expired", "middle waiter expires", waiter, nothing, 3, true,
         [](Stage& stage) { return s::waiter_leaves(stage, s::Leaving::Expires); }},
        {"two-waiters", "holder killed; two wait", waiter, nothing, 3, true, s::two_waiters},
        {"waiter-request-delayed", "each request of a waiter delayed", waiter, server, 2, true,
         nullptr, Trap{Direction::Request, 1, false}},
        {"waiter-reply-delayed", "each reply to a waiter delayed", waiter, server, 2, true, nullptr,
         Trap{Direction::Reply, 1, false}},
        {"waiter-request-lost", "each request of a waiter lost", waiter, server, 2, true, nullptr,
         Trap{Direction::Request, 1, true}},
        {"waiter-reply-lost", "each reply to a waiter lost", waiter, server, 2, true, nullptr,
         Trap{Direction::Reply, 1, true}},
        {"readers-share", "one of two readers releases", Topic::Readers, Needs::Readers, 3, true,
         [](Stage& stage) { return s::reader_leaves(stage, false); }},
        {"reader-killed", "one of two readers killed", Topic::Readers, Needs::Readers, 3, true,
         [](Stage& stage) { return s::reader_leaves(stage, true); }},
    };
}

std::vector<Situation> step_situations() {
    const auto at_each_step = [](const char* name, const char* title, Needs needs, Mishap mishap) {
        return Situation{name, title,   Topic::Holder,          needs, 2,
                         true, nullptr, Trap{Direction::Reply}, mishap};
    };
    return {
        at_each_step("step-paused", "paused after each step", Needs::Steps, Mishap::Pause),
        at_each_step("step-killed", "killed after each step", Needs::Steps, Mishap::Kill),
        at_each_step("step-shut-down", "shut down after each step", Needs::Nothing,
                     Mishap::ShutDown),
        at_each_step("step-gives-up", "gives up after each step", Needs::Steps, Mishap::GiveUp),
    };
}

std::vector<Situation> server_situations() {
    constexpr Topic outage = Topic::Outage;
    constexpr Topic cluster = Topic::Cluster;
    return {
        {"server-restarted", "server restarted", outage, Needs::Server, 2, true, s::restart},
        {"outage-cut-off", "long outage: all cut off", outage, Needs::Server, 2, true,
         [](Stage& stage) { return s::outage(stage, s::Outage::CutOff); }},
        {"outage-killed", "long outage: server killed", outage, Needs::Server, 2, true,
         [](Stage& stage) { return s::outage(stage, s::Outage::ServersKilled); }},
        {"outage-paused", "long outage: server paused", outage, Needs::Server, 2, true,
         [](Stage& stage) { return s::outage(stage, s::Outage::ServersPaused); }},
        {"minority-killed", "one server killed", cluster, Needs::Cluster, 2, true,
         [](Stage& stage) { return s::lose_server(stage, false, Signal::Kill); }},
        {"minority-paused", "one server paused", cluster, Needs::Cluster, 2, true,
         [](Stage& stage) { return s::lose_server(stage, false, Signal::Pause); }},
        {"leader-killed", "leader killed", cluster, Needs::Leader, 2, true,
         [](Stage& stage) { return s::lose_server(stage, true, Signal::Kill); }},
        {"leader-paused", "leader paused", cluster, Needs::Leader, 2, true,
         [](Stage& stage) { return s::lose_server(stage, true, Signal::Pause); }},
        {"holder-in-minority", "holder reaches only one server", cluster, Needs::Votes, 2, false,
         [](Stage& stage) { return s::cut_holder(stage, 1); }},
    };
}

/// The role of client b.
Role second_role(const Play& play, const Setup& setup) {
    const std::string_view name = play.situation == nullptr ? "" : play.situation->name;
    // Far more than any lease, so that no margin of a library hides its use of the clock.
    const Duration error = play.is_control ? Duration{} : seconds(60) + setup.patience * 2;
    Role role;
    if (name == "clock-ahead") role.clock_ahead = error;
    if (name == "clock-behind") role.clock_ahead = Duration{-error.ns};
    if (name == "waiter-gives-up")
        role.longest_wait = setup.renews ? std::max(setup.ttl, seconds(2)) : setup.ttl / 2;
    if (name == "grant-meets-timeout") role.longest_wait = setup.ttl / (setup.renews ? 2 : 4);
    return role;
}

Verdict follow_script(Stage& stage, const Play& play) {
    const Situation& situation = *play.situation;
    if (!situation.trap || !play.target) return situation.script(stage);
    return situation.mishap == Mishap::None
               ? s::disturb_message(stage, *situation.trap, *play.target, play.is_forced)
               : s::strike_at_step(stage, situation.mishap, *situation.trap, *play.target);
}

}  // namespace

bool Situation::has_fault() const {
    return script != s::calm && script != s::long_hold;
}

bool Situation::disturbs(Phase phase) const {
    if (!trap) return false;
    if (phase == Phase::Hold) return mishap == Mishap::ShutDown;
    if (phase == Phase::Takeover) return mishap == Mishap::Pause || mishap == Mishap::Kill;
    if (mishap == Mishap::None) return Target{phase}.is_of_waiter() == (topic == Topic::Waiter);
    if (mishap == Mishap::GiveUp)
        return phase == Phase::Acquire || phase == Phase::Wait || phase == Phase::Wake;
    return phase != Phase::Handover;
}

const std::vector<Situation>& situations() {
    static const std::vector<Situation> all = [] {
        std::vector<Situation> table;
        for (const auto& part :
             {holder_situations(), waiter_situations(), step_situations(), server_situations()})
            table.append_range(part);
        return table;
    }();
    return all;
}

const Situation* situation_named(std::string_view name) {
    if (name == "wrapper-killed") name = "holder-killed";
    const auto found =
        std::ranges::find_if(situations(), [&](const Situation& one) { return one.name == name; });
    return found == situations().end() ? nullptr : &*found;
}

std::string title_of(const Situation& situation, bool is_wrapper) {
    return is_wrapper && situation.script == s::kill_holder ? "wrapper killed" : situation.title;
}

std::string what_is_missing(const Situation& situation, const Setup& setup) {
    const Teamwork teamwork = setup.teamwork();
    if (situation.needs == Needs::Nothing) return "";
    if (situation.needs == Needs::Readers)
        return setup.has_readers ? "" : "readers and writers (--read-write)";
    if (situation.needs == Needs::Steps)
        return setup.has_steps() ? "" : "races between two file operations (--simulate)";
    if (setup.servers() == 0) return "networks, servers and clocks (a file has none of its own)";
    if (situation.needs == Needs::Server) return "";
    if (situation.needs == Needs::Clock)
        return setup.can_shift_clocks ? "" : "wrong clocks (apt-get install libfaketime)";
    if (teamwork == Teamwork::Alone)
        return "several servers (redlock, redis-failover, etcd-cluster, zookeeper-cluster, "
               "lockstepd-cluster)";
    if (situation.needs == Needs::Leader && teamwork == Teamwork::Independent)
        return "the loss of a leader (these servers have none)";
    if (situation.needs == Needs::Votes && teamwork != Teamwork::Independent)
        return "a holder that reaches only a minority (redlock)";
    return "";
}

std::vector<std::size_t> readers_in(const Situation& situation) {
    if (situation.topic == Topic::Readers) return {};
    if (!situation.trap || situation.mishap != Mishap::None) return {0, 1};
    return {situation.topic == Topic::Waiter ? 1U : 0U};
}

void begin(Stage& stage, const Play& play) {
    std::array<Role, scripted_clients> roles{Role{}, second_role(play, stage.setup()), Role{}};
    if (play.reader) roles.at(*play.reader).is_reader = true;
    for (Role& role : roles) role.first_command = play.first_command;
    std::size_t clients = 2;
    if (const Situation* const situation = play.situation) {
        clients = situation->clients;
        if (situation->topic == Topic::Readers) roles[0].is_reader = roles[1].is_reader = true;
        if (play.target && situation->trap) {
            const Phase phase = play.target->phase;
            const bool is_overtaken = play.target->is_of_waiter() && phase != Phase::Handover;
            if (phase == Phase::Release || (is_overtaken && !situation->trap->loses)) clients = 3;
            // A grant that arrives after this time is still valid.
            if (situation->mishap == Mishap::GiveUp)
                roles.at(play.target->is_of_waiter() ? 1 : 0).longest_wait = stage.setup().ttl / 2;
        }
    } else {
        // A lease in local time would spoil what the survey measures.
        for (Role& role : roles) role.time_zone = "UTC";
    }
    stage.begin(roles, clients);
}

Verdict perform(Stage& stage, const Play& play) {
    Verdict verdict;
    try {
        verdict = follow_script(stage, play);
        Trace& trace = stage.trace();
        trace.end = stage.now();
        if (play.situation->script != s::calm && play.situation->script != s::release_at_renewal &&
            (!trace.needs_force || verdict.outcome == Outcome::Passed) &&
            !is_failure(verdict.outcome) &&
            judge_holds(trace, stage.setup()).outcome == Outcome::Passed)
            verdict.add(work_again(stage));
    } catch (const Curtain& curtain) {
        verdict = curtain.verdict;
    }
    if (verdict.outcome == Outcome::Stuck && verdict.cause == Cause::Unknown)
        examine_stuck(stage, verdict);
    if (verdict.survived == false && stage.setup().must_survive)
        verdict.add({Outcome::LostWithoutNeed, verdict.text, "", Cause::ShortFault, false});
    return verdict;
}

}  // namespace lockstep::real::live
