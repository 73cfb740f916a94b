#include "extras/real/live/adapter/history_file.hpp"

#include "core/base/format.hpp"
#include "extras/history/judge_file.hpp"
#include "extras/history/timeline.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/live/situations/beliefs.hpp"
#include "extras/real/live/situations/judge.hpp"
#include "support/posix/pipe.hpp"
#include "support/posix/whole_file.hpp"
#include "support/text/json_writer.hpp"
#include "support/text/paths.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <map>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::real::live {
namespace {

using text::JsonObject;

const char* fault_name(Fault::Kind kind) {
    switch (kind) {
        case Fault::Kind::Pause:
        case Fault::Kind::ServerPause:
            return "pause";
        case Fault::Kind::Cut:
        case Fault::Kind::ServerLink:
            return "cut";
        case Fault::Kind::Kill:
        case Fault::Kind::Restart:
        case Fault::Kind::ServerKill:
            return "crash-kill";
        case Fault::Kind::KillWrapper:
            return "wrapper killed";
        case Fault::Kind::ShutDown:
            return "shut down";
        case Fault::Kind::Reset:
            return "connection reset";
        case Fault::Kind::Delay:
            return "delayed message";
        case Fault::Kind::ClockStep:
        case Fault::Kind::ServerClock:
            return "clock-step";
        case Fault::Kind::Drift:
            return "clock-drift";
        case Fault::Kind::Loss:
            break;
    }
    return "lost message";
}

const char* answer_name(Answer answer) {
    return answer == Answer::Ok ? "ok" : answer == Answer::No ? "no" : "unknown";
}

class HistoryLines {
public:
    HistoryLines(const Trace& trace, const Setup& setup)
        : trace_(trace), setup_(setup), beliefs_(trace, setup) {
        for (const Fault& fault : trace.faults) {
            const std::string process = fault.is_of_server() ? "server" : client_name(fault.client);
            add_call(process, "fault", {fault.from, std::min(fault.to, trace.end)}, "ok",
                     JsonObject().text("fault", fault_name(fault.kind)), {});
        }
        for (const Call& call : trace.calls)
            add_call(client_name(call.client), name_of(call.verb), {call.asked, call.answered},
                     answer_name(call.answer), lock(), {});
        for (const Hold& hold : trace.holds) add_hold(hold);
        add_updates();
    }

    std::string text() const {
        JsonObject header = JsonObject().raw("lockstep_history", "1").raw("self_renewing", "true");
        if (setup_.permits > 1) header.number("permits", std::uint64_t{setup_.permits});
        std::string all = header.str() + '\n';
        for (const auto& [time, line] : lines_) all += line + '\n';
        return all;
    }

private:
    static JsonObject lock() { return JsonObject().text("lock", lock_name); }

    void add(Time time, const std::string& process, std::string_view op, const JsonObject& rest) {
        lines_.emplace(time, JsonObject()
                                 .number("time", time)
                                 .text("process", process)
                                 .text("op", op)
                                 .members(rest)
                                 .str());
    }

    void add_call(const std::string& process, std::string_view op, std::pair<Time, Time> span,
                  const char* type, const JsonObject& question, const JsonObject& answer) {
        const JsonObject id = JsonObject().number("id", ++calls_);
        add(span.first, process, op, JsonObject(id).text("type", "call").members(question));
        if (span.second != never)
            add(span.second, process, op, JsonObject(id).text("type", type).members(answer));
    }

    void add_hold(const Hold& hold) {
        const std::string process = client_name(hold.client);
        if (!beliefs_.is_real(hold))
            return add_call(process, "acquire", {hold.asked, hold.granted}, "unknown", lock(),
                            JsonObject().text("note", "answered ok, but never confirmed"));
        add_call(process, "acquire", {hold.asked, hold.granted}, "ok",
                 hold.is_shared ? lock().text("mode", "shared") : lock(),
                 hold.token ? JsonObject().number("token", *hold.token) : JsonObject());
        // The belief ends before the first grant for which it is no evidence.
        const auto later = std::ranges::find_if(trace_.holds, [&](const Hold& other) {
            return other.granted > hold.granted && other.granted < hold.ended &&
                   compete(hold, other) && beliefs_.is_real(other) &&
                   !beliefs_.relies_at(hold, other.granted);
        });
        if (later != trace_.holds.end())
            add(later->granted - 1, process, "lost",
                lock().text("note",
                            "did not confirm the lock after the next grant, or only while it could "
                            "not know"));
        else if (hold.ending == Hold::Ending::Told || hold.ending == Hold::Ending::Died)
            add(hold.ended, process, "lost", lock());
        // Holders that may work side by side protect no counter.
        if (setup_.permits > 1 || hold.is_shared) return;
        const Hold* const next = beliefs_.successor(hold);
        const Time next_grant = next == nullptr ? never : next->granted;
        updates_.emplace(hold.granted, &hold);
        for (const Call& check : beliefs_.counted(hold))
            if (check.answered < next_grant || check.asked > next_grant)
                updates_.emplace(check.answered, &hold);
    }

    void add_updates() {
        std::uint64_t version = 0;
        std::map<const Hold*, std::uint64_t> seen;
        for (const auto& [time, hold] : updates_) {
            const std::uint64_t read = seen.try_emplace(hold, version).first->second;
            seen[hold] = ++version;
            add_call(client_name(hold->client), "write", {time, time}, "ok",
                     lock().text("resource", "store").number("read_version", read),
                     JsonObject().number("version", version));
        }
    }

    const Trace& trace_;
    const Setup& setup_;
    const Beliefs beliefs_;
    std::multimap<Time, std::string> lines_;  ///< those of one time stay in their order
    std::multimap<Time, const Hold*> updates_;
    std::uint64_t calls_ = 0;
};

void write_or_refuse(const std::string& path, const std::string& text) {
    if (const auto done = posix::write_whole(path, text); !done)
        throw Refusal(path + ": " + done.error().message);
}

posix::Descriptor opened_history(const std::string& path) {
    return posix::Descriptor(posix::checked(::open(path.c_str(), O_RDONLY | O_CLOEXEC), "open"));
}

history::HistoryReport judged_history(const Trace& trace, const Setup& setup,
                                      const std::string& stem) {
    const std::string path = stem + ".jsonl";
    write_or_refuse(path, history_text(trace, setup));
    auto report = history::judge_file(opened_history(path).get(), path, {});
    if (!report) throw Refusal(path + ": " + report.error().message);
    return std::move(report).value();
}

/// A server that has forgotten its locks has forgotten its counters, too.
bool may_lose_counters(const Fault& fault) {
    return !fault.is_durable && (fault.kind == Fault::Kind::Restart ||
                                 (fault.kind == Fault::Kind::ServerKill && fault.to != never));
}

/// A history cannot order two grants whose calls overlap. But a grant is the later one if no fault
/// can have held it back, or if it is still confirmed a lease after it came. A holder that never
/// renews knows by its own clock when its grant is over, so any confirmation will do.
Verdict check_waiters_tokens(const Trace& trace, const Setup& setup) {
    if (setup.permits > 1) return {};
    const Beliefs beliefs(trace, setup);
    std::uint64_t highest = 0;
    for (const Hold& hold : trace.holds) {
        if (!hold.token || hold.is_shared) continue;
        const std::uint64_t token = *hold.token;
        highest = std::max(highest, token);
        if (token == highest) continue;
        const std::vector<Call> checks = beliefs.counted(hold);
        if (!checks.empty() && (!setup.renews || beliefs.is_undisturbed(hold, hold.granted) ||
                                checks.back().asked > hold.granted + setup.past_lease().ns))
            return {Outcome::BadToken,
                    fmt::format("{} got token {}, after an earlier holder had got {}",
                                client_name(hold.client), token, highest)};
    }
    return {};
}

Verdict check_stretches(const Trace& trace, const Setup& setup, const std::string& stem) {
    std::map<std::size_t, Trace> stretches;
    for (std::size_t i = 0; i < trace.holds.size(); ++i) {
        const Hold& hold = trace.holds[i];
        std::size_t losses = 0;
        bool is_unclear = end_of_server_overlap(trace, setup, hold.granted).has_value();
        for (const Fault& fault : trace.faults) {
            // An old leader of etcd revokes leases, but it never takes a revision back.
            const bool fails_over = fault.may_unseat && setup.teamwork() == Teamwork::Failover;
            if ((!may_lose_counters(fault) && !fails_over) || fault.from > hold.granted) continue;
            ++losses;
            is_unclear = is_unclear || fault.to >= hold.asked;
        }
        if (is_unclear) continue;
        const auto [stretch, is_new] = stretches.try_emplace(losses, trace);
        if (is_new)
            for (Hold& one : stretch->second.holds) one.token.reset();
        stretch->second.holds[i].token = hold.token;
    }
    Verdict verdict;
    for (const auto& [losses, part] : stretches) {
        const history::HistoryReport report = judged_history(part, setup, stem + ".tokens");
        if (const history::Finding& tokens = report.of(properties::PropertyId::Lock2);
            tokens.violations > 0)
            verdict.add({Outcome::BadToken, tokens.violation.text});
        verdict.add(check_waiters_tokens(part, setup));
    }
    ::unlink((stem + ".tokens.jsonl").c_str());
    return verdict;
}

}  // namespace

Verdict check_tokens(const Trace& trace, const Setup& setup, const std::string& stem) {
    Verdict verdict = check_stretches(trace, setup, stem);
    if (!is_failure(verdict.outcome)) return verdict;
    Trace forgetful = trace;
    for (Fault& fault : forgetful.faults) fault.is_durable = false;
    if (!is_failure(check_stretches(forgetful, setup, stem).outcome))
        verdict.cause = Cause::ServerForgot;
    return verdict;
}

std::string history_text(const Trace& trace, const Setup& setup) {
    return HistoryLines(trace, setup).text();
}

void draw_history(const Trace& trace, const Setup& setup, const std::string& stem,
                  const Verdict& verdict) {
    const history::HistoryReport report = judged_history(trace, setup, stem);
    const std::string path = stem + ".jsonl";
    const auto page = history::timeline_page(
        {{opened_history(path).get(), path}}, report, "lockstep check " + text::shell_path(path),
        is_failure(verdict.outcome) ? fmt::format("{}: {}", words_of(verdict.outcome), verdict.text)
                                    : "");
    if (!page) throw Refusal(path + ": " + page.error().message);
    write_or_refuse(stem + ".html", page.value());
}

Verdict with_history(Verdict overlaps, const Verdict& checked) {
    const bool explains = overlaps.outcome == Outcome::ServerLimit
                              ? checked.outcome != Outcome::BadToken
                              : overlaps.outcome > Outcome::LostWithoutNeed;
    if (!explains) overlaps.add(checked);
    return overlaps;
}

Verdict check_history(const Trace& trace, const Setup& setup, const std::string& stem) {
    const history::HistoryReport report = judged_history(trace, setup, stem);
    for (const auto id : {properties::PropertyId::Fence2, properties::PropertyId::Belief1})
        if (const history::Finding& finding = report.of(id); finding.violations > 0)
            return {Outcome::TwoHolders, finding.violation.text};
    if (report.of(properties::PropertyId::Lock2).violations == 0 &&
        !is_failure(check_waiters_tokens(trace, setup).outcome))
        return {};
    if (trace.old_leader_back == never || setup.teamwork() != Teamwork::Failover)
        if (Verdict tokens = check_tokens(trace, setup, stem); is_failure(tokens.outcome))
            return tokens;
    if (std::ranges::any_of(trace.faults, may_lose_counters))
        return {Outcome::Passed, "the tokens began anew with the server"};
    return {Outcome::ServerLimit, "a token fell: " + trace.old_leader_limit};
}

}  // namespace lockstep::real::live
