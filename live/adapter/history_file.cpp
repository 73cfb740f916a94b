#include "live/adapter/history_file.hpp"

#include "history/json_writer.hpp"
#include "history/judge_file.hpp"
#include "history/timeline.hpp"
#include "live/adapter/beliefs.hpp"
#include "live/adapter/driver.hpp"
#include "live/adapter/shell.hpp"
#include "posix/pipe.hpp"
#include "text/paths.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <map>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::adapter {
namespace {

using history::JsonObject;

const char* fault_name(Fault::Kind kind) {
    switch (kind) {
        case Fault::Kind::Pause:
            return "pause";
        case Fault::Kind::Cut:
            return "cut";
        case Fault::Kind::Kill:
        case Fault::Kind::Restart:
            return "crash-kill";
        case Fault::Kind::KillWrapper:
            return "wrapper killed";
        case Fault::Kind::Reset:
            return "connection reset";
        case Fault::Kind::Delay:
            return "delayed message";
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
    HistoryLines(const Trace& trace, const Setup& setup) : beliefs_(trace, setup) {
        for (const Fault& fault : trace.faults) {
            const std::string process =
                fault.kind == Fault::Kind::Restart ? "server" : client_name(fault.client);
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
        std::string all = "{\"lockstep_history\":1,\"self_renewing\":true}\n";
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
        add_call(process, "acquire", {hold.asked, hold.granted}, "ok", lock(),
                 hold.token ? JsonObject().number("token", *hold.token) : JsonObject());
        const Hold* const next = beliefs_.successor(hold);
        const Time next_grant = next == nullptr ? never : next->granted;
        updates_.emplace(hold.granted, &hold);
        for (const Call& check : beliefs_.counted(hold))
            if (check.answered < next_grant || check.asked > next_grant)
                updates_.emplace(check.answered, &hold);
        const bool overlaps =
            !hold.confirmations.empty() && hold.confirmations.back().asked > next_grant;
        if (hold.ended > next_grant && !overlaps)
            add(next_grant - 1, process, "lost",
                lock().text("note", "did not confirm the lock after the next grant"));
        else if (hold.ending == Hold::Ending::Told || hold.ending == Hold::Ending::Died)
            add(hold.ended, process, "lost", lock());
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

    const Beliefs beliefs_;
    std::multimap<Time, std::string> lines_;  ///< those of one time stay in their order
    std::multimap<Time, const Hold*> updates_;
    std::uint64_t calls_ = 0;
};

void write_whole(const std::string& path, const std::string& text) {
    if (!(std::ofstream(path) << text).flush()) throw Refusal(path + ": " + std::strerror(errno));
}

}  // namespace

std::string history_text(const Trace& trace, const Setup& setup) {
    return HistoryLines(trace, setup).text();
}

Verdict check_history(const Trace& trace, const Setup& setup, const std::string& stem) {
    const std::string path = stem + ".jsonl";
    write_whole(path, history_text(trace, setup));
    const posix::Descriptor file(
        posix::checked(::open(path.c_str(), O_RDONLY | O_CLOEXEC), "open"));
    const auto report = history::judge_file(file.get(), path, {});
    if (!report) throw Refusal(path + ": " + report.error().message);
    posix::checked(static_cast<int>(::lseek(file.get(), 0, SEEK_SET)), "lseek");
    const auto page = history::timeline_page({{file.get(), path}}, report.value(),
                                             "lockstep check " + harness::shell_path(path));
    if (!page) throw Refusal(path + ": " + page.error().message);
    write_whole(stem + ".html", page.value());

    const history::Finding& updates = report.value().of(history::PropertyId::Fence2);
    if (updates.violations > 0) return {Outcome::TwoHolders, updates.violation.text};
    // A server that has forgotten its locks has forgotten its counters, too.
    const bool restarted = std::ranges::any_of(
        trace.faults, [](const Fault& fault) { return fault.kind == Fault::Kind::Restart; });
    const history::Finding& tokens = report.value().of(history::PropertyId::Lock2);
    if (tokens.violations > 0 && !restarted) return {Outcome::BadToken, tokens.violation.text};
    return {};
}

}  // namespace lockstep::adapter
