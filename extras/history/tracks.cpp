#include "extras/history/tracks.hpp"

#include "core/base/format.hpp"

#include <algorithm>

namespace lockstep::history {
namespace {

using repro::timeline::Band;
using repro::timeline::Belief;
using repro::timeline::Write;

/// Returns ", token 5", or nothing if there is no token.
std::string token_text(const Maybe<std::uint64_t>& token) {
    return token ? fmt::format(", token {}", token.value) : std::string();
}

const char* why_over(Ending ending) {
    switch (ending) {
        case Ending::Release:
            return "released";
        case Ending::Lost:
            return "learned of the loss";
        case Ending::Deadline:
            return "its lease expired";
        case Ending::Reacquired:
            return "asked for the lock again";
        case Ending::None:
            break;
    }
    return "";
}

}  // namespace

sim::SimTime Tracks::at(std::int64_t time) const {
    return sim::SimTime{std::max<std::int64_t>(time - first_, 0)};
}

sim::ProcessId Tracks::process(std::string_view name, sim::ProcessKind kind) {
    const bool is_resource = kind == sim::ProcessKind::Resource;
    harness::Outcome& outcome = result_.outcome;
    const auto [place, is_new] = processes_.try_emplace(
        {std::string(name), is_resource},
        ProcessId(static_cast<std::uint32_t>(outcome.process_names.size() + 1)));
    if (is_new) {
        outcome.process_names.emplace_back(name);
        outcome.process_kinds.push_back(kind);
    }
    // A process that only faults have named so far counts as a server.
    if (kind == sim::ProcessKind::Client) outcome.process_kinds[place->second.value - 1] = kind;
    return place->second;
}

sim::ProcessId Tracks::client(std::uint32_t number) {
    return process(checker_.processes().name_of(number), sim::ProcessKind::Client);
}

sim::ProcessId Tracks::resource(std::uint32_t number) {
    return process(resource_name(number), sim::ProcessKind::Resource);
}

std::string Tracks::resource_name(std::uint32_t number) const {
    const std::string& name = checker_.resources().name_of(number);
    return name.empty() ? "the resource" : name;
}

std::string Tracks::lock_name(std::uint32_t number) const {
    const std::string& name = checker_.locks().name_of(number);
    return name.empty() ? "the lock" : name;
}

void Tracks::say(std::int64_t time, ProcessId process, const char* kind, std::string text,
                 std::uint64_t line) {
    said_.push_back({at(time), process, kind, std::move(text), line});
}

void Tracks::called(const OpenCall& call) {
    const auto put = [&](const char* kind, std::string text) {
        say(call.time, client(call.process), kind, std::move(text), call.line);
    };
    switch (call.op) {
        case Op::Acquire:
            return put("acquire-called", "asks for " + lock_name(call.lock));
        case Op::Renew:
            return put("renewal-sent", "sends a renewal");
        case Op::Release:
            notices(call.process, call.lock, call.time);
            return put("release-called",
                       fmt::format("releases {}{}", lock_name(call.lock), token_text(call.token)));
        case Op::Write: {
            std::string text =
                fmt::format("writes to {}{}", resource_name(call.resource), token_text(call.token));
            if (call.read_version)
                text += fmt::format(", computed from version {}", call.read_version.value);
            return put("write-sent", std::move(text));
        }
        case Op::Read:
            return put("read-sent", "asks to read " + resource_name(call.resource));
        case Op::Lost:
        case Op::Fault:
            return;
    }
}

void Tracks::ended(const OpenCall& call, const End& end) {
    const bool ok = end.kind == Kind::Ok;
    const bool no = end.kind == Kind::No;
    const auto put = [&](const char* kind, std::string text) {
        say(end.time, client(call.process), kind, std::move(text), end.line);
    };
    switch (call.op) {
        case Op::Acquire: {
            const std::string lock = lock_name(call.lock);
            notices(call.process, call.lock, call.time);
            if (ok) {
                result_.any_token = result_.any_token || call.token.given;
                return put("grant-told",
                           fmt::format("learns that it holds {}{}", lock, token_text(call.token)));
            }
            return put("acquire-returned",
                       no ? "does not get " + lock : "does not learn whether it got " + lock);
        }
        case Op::Renew:
            // After a late renewal, the process believes again that it has the lock.
            if (ok || no) notices(call.process, call.lock, end.time);
            result_.model.renewals.push_back({client(call.process), at(call.time),
                                              ok || no ? at(end.time) : repro::timeline::open_end});
            return put(no ? "loss-told" : "renewal-answered",
                       ok   ? "learns that its lease is renewed"
                       : no ? "learns that its lease is over"
                            : "gets no answer to its renewal");
        case Op::Release:
            return put("release-returned",
                       fmt::format("{} {}",
                                   ok   ? "learns that it has released"
                                   : no ? "is refused the release of"
                                        : "does not learn whether it has released",
                                   lock_name(call.lock)));
        case Op::Write:
        case Op::Read:
            return wrote(call, end);
        case Op::Lost:
        case Op::Fault:
            return;
    }
}

void Tracks::wrote(const OpenCall& call, const End& end) {
    const bool read = call.op == Op::Read;
    const bool refused = end.kind == Kind::No;
    const bool ok = end.kind == Kind::Ok;
    const std::string name = resource_name(call.resource);
    std::string text = fmt::format(
        "{} {} {} its {}", end.kind == Kind::Unknown ? "does not learn whether" : "learns that",
        name, refused ? "refused" : "accepted", to_string(call.op));
    if (ok && read) text = "reads " + name;
    if (ok && call.version) text += fmt::format(": version {}", call.version.value);
    say(end.time, client(call.process),
        refused       ? "write-rejected"
        : ok && !read ? "write-accepted"
                      : "write-told",
        std::move(text), end.line);
    if (end.kind == Kind::Unknown || (read && !refused)) return;
    Seen& seen = resources_[call.resource];
    // Without tokens, a write is stale if it overwrites a version that its process did not know.
    const bool stale = call.token ? call.token.value < seen.token
                                  : call.read_version && call.read_version.value < seen.version;
    const Write::Fate fate = read      ? Write::Fate::ReadRejected
                             : refused ? Write::Fate::Rejected
                             : stale   ? Write::Fate::Stale
                                       : Write::Fate::Accepted;
    result_.model.writes.push_back({resource(call.resource), client(call.process), fate,
                                    FencingToken(call.token.value), call.n.value, at(end.time)});
    if (refused) return;
    seen.token = std::max(seen.token, call.token.value);
    seen.version = std::max(seen.version, call.version.value);
}

void Tracks::lost(const OpenCall& said) {
    notices(said.process, said.lock, said.time);
    say(said.time, client(said.process), "loss-told",
        "learns that it lost " + (said.lock == no_number ? "its locks" : lock_name(said.lock)),
        said.line);
}

void Tracks::believed(std::uint32_t lock, const Span& span) {
    Belief belief;
    belief.lock = LockId(lock + 1);
    belief.client = client(span.process);
    belief.token = FencingToken(span.token);
    belief.from = at(span.from);
    belief.over = belief.told = at(span.to);
    belief.why = why_over(span.ending);
    if (span.ending != Ending::Deadline) {
        result_.model.beliefs.push_back(belief);
        return;
    }
    say(span.to, belief.client, "deadline-passed",
        fmt::format("should stop using {}: its lease expires", lock_name(lock)), 0);
    notices(span.process, lock, span.to);
    expired_[{span.process, lock}] = belief;
}

/// The process knows from this time on that its lease has expired, or it asks for the lock anew.
/// Without a lock, this concerns all its locks.
void Tracks::notices(std::uint32_t process, std::uint32_t lock, std::int64_t time) {
    for (auto it = expired_.lower_bound({process, 0});
         it != expired_.end() && it->first.first == process;) {
        if (lock != no_number && it->first.second != lock) {
            ++it;
            continue;
        }
        it->second.told = std::max(it->second.over, at(time));
        result_.model.beliefs.push_back(it->second);
        it = expired_.erase(it);
    }
}

void Tracks::fault(const Record& record) {
    const auto is_resource = processes_.contains({std::string(record.process), true});
    const ProcessId hit = process(
        record.process, is_resource ? sim::ProcessKind::Resource : sim::ProcessKind::Server);
    if (record.kind == Kind::Call) {
        Fault& fault = faults_.emplace_back();
        fault.id = record.id;
        fault.kind = record.fault;
        fault.span.from = at(record.time);
        fault.span.hits = {hit};
        fault.span.label = fmt::format("{} of {}", record.fault, record.process);
        say(record.time, hit, "fault-started", "is hit by a fault: " + fault.kind, record.line);
        return;
    }
    const auto fault = std::ranges::find_if(faults_, [&](const Fault& f) {
        return f.span.hits.front() == hit && f.id == record.id &&
               (record.fault.empty() || f.kind == record.fault);
    });
    if (fault == faults_.end()) return;
    say(record.time, hit, "fault-ended", "is rid of the fault: " + fault->kind, record.line);
    end_fault(*fault, at(record.time));
    faults_.erase(fault);
}

void Tracks::end_fault(Fault& fault, sim::SimTime to) {
    fault.span.to = to;
    const bool pause = fault.kind.starts_with("pause");
    if (pause || fault.kind.starts_with("crash"))
        result_.model.bands.push_back({fault.span.hits.front(),
                                       pause ? Band::Kind::Paused : Band::Kind::Down,
                                       fault.span.from, to});
    result_.model.faults.push_back(fault.span);
}

void Tracks::forget_older_half() {
    const auto middle = said_.begin() + static_cast<std::ptrdiff_t>(said_.size() / 2);
    said_.erase(said_.begin(), middle);
    const sim::SimTime from = said_.front().at;
    repro::timeline::Model& model = result_.model;
    std::erase_if(model.beliefs, [&](const auto& b) { return b.told < from; });
    std::erase_if(model.writes, [&](const auto& w) { return w.at < from; });
    std::erase_if(model.renewals, [&](const auto& r) { return r.sent < from; });
    std::erase_if(model.bands, [&](const auto& b) { return b.to < from; });
    std::erase_if(model.faults, [&](const auto& f) { return f.to < from; });
}

Tracks::Result Tracks::finish(std::int64_t last_time) {
    repro::timeline::Model& model = result_.model;
    model.end = at(last_time);
    for (auto& [key, belief] : expired_) model.beliefs.push_back(belief);
    for (Fault& fault : faults_) end_fault(fault, model.end);
    for (Belief& belief : model.beliefs) {
        belief.over = std::min(belief.over, model.end);
        belief.told = std::min(belief.told, model.end);
    }
    // Some spans become known only after later lines.
    const auto by_start = [](const auto& a, const auto& b) { return a.from < b.from; };
    std::ranges::stable_sort(model.beliefs, by_start);
    std::ranges::stable_sort(model.bands, by_start);
    std::ranges::stable_sort(model.faults, by_start);
    std::ranges::stable_sort(model.renewals, {}, &repro::timeline::Renewal::sent);
    std::ranges::stable_sort(said_, {}, &Said::at);
    repro::timeline::find_overlaps(model);
    std::ranges::stable_sort(model.dangers, by_start);

    harness::Outcome& outcome = result_.outcome;
    outcome.simulated = model.end - sim::SimTime{};
    for (std::uint32_t lock = 0; lock < checker_.locks().size(); ++lock)
        outcome.lock_names.push_back(lock_name(lock));
    for (Said& said : said_) {
        // A lease may expire after the last line.
        if (said.at > model.end) continue;
        harness::MessageLine note;
        note.text = std::move(said.text);
        note.is_note = true;
        note.kind = said.kind;
        outcome.log.push_back({said.at, said.process, std::move(note)});
        result_.lines.push_back(said.line);
    }
    return std::move(result_);
}

}  // namespace lockstep::history
