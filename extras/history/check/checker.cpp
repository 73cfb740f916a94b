#include "extras/history/check/checker.hpp"

#include "core/base/format.hpp"
#include "properties/facts/property_traits.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <string_view>

namespace lockstep::history {
namespace {

/// The latest time that a line may have, in ns: the year 2255, if times count from 1970. Later
/// times could overflow when a duration is added.
constexpr std::int64_t latest_time = 9'000'000'000'000'000'000;

/// Returns what a history lacks, so that it cannot be judged by a property.
std::string lack_of_history(properties::InHistory lack) {
    switch (lack) {
        case properties::InHistory::NoActs:
            return "a history does not show what clients were told when they asked whether they "
                   "may act";
        case properties::InHistory::NoOrder:
            return "a history does not show in which order the service received the requests";
        case properties::InHistory::NoHealing:
            return "a history does not show when all faults were over";
        case properties::InHistory::NoServers:
            return "a history does not contain the reports of the servers";
        case properties::InHistory::Checked:
            break;
    }
    return "the history has nothing to check";
}

template <class T>
bool agree(Maybe<T>& mine, const Maybe<T>& theirs) {
    if (!theirs) return true;
    if (mine && mine.value != theirs.value) return false;
    mine = theirs;
    return true;
}

bool agree(std::uint32_t& mine, std::string_view theirs, Numbering& names) {
    if (theirs.empty()) return true;
    const std::uint32_t number = names.number_of(theirs);
    if (mine != no_number && mine != number) return false;
    mine = number;
    return true;
}

/// Names an open call in an error about `record`, which may be in another file.
std::string called(const OpenCall& call, const Record& record) {
    return fmt::format("the {} called at line {}{}", to_string(call.op), number_in_file(call.line),
                       file_of(call.line) == file_of(record.line) ? "" : " of another file");
}

}  // namespace

Checker::Checker(const Terms& terms)
    : terms_(terms),
      leases_(terms_, findings_, process_names_, lock_names_),
      waits_(terms_, findings_, process_names_, leases_, outages_),
      resources_(terms_, findings_, process_names_, lock_names_, resource_names_),
      clocks_(process_names_, resource_names_),
      linearity_(terms_, findings_, process_names_, lock_names_) {
    leases_.discount(outages_);
}

void Checker::tell(Listener& listener) {
    listener_ = &listener;
    leases_.tell(listener);
}

bool Checker::refuse(std::string problem) {
    problem_ = std::move(problem);
    return false;
}

void Checker::pack(std::size_t most) {
    leases_.pack(most);
    waits_.pack(most);
    resources_.pack(most);
    clocks_.pack(most);
}

bool Checker::on(const Record& record) {
    if (!in_order(record)) return false;
    last_line_ = record.line;
    if (record.op == Op::Fault) {
        fault(record);
        return true;
    }
    if (record.mode.value == Mode::Shared && terms_.permits > 1)
        return refuse(
            "mode: found shared, but a semaphore has no readers; leave out either mode or permits");
    const std::uint32_t process = process_names_.number_of(record.process);
    if (process == processes_.size()) processes_.emplace_back();
    seen_ops_ |= std::uint64_t{1} << static_cast<int>(record.op);
    if (record.op == Op::Lost) {
        if (record.kind == Kind::No || record.kind == Kind::Unknown)
            return refuse(fmt::format("type: found '{}'; a line with op lost needs no type",
                                      to_string(record.kind)));
        if (record.kind != Kind::Ok) processes_[process].calls_lost = true;
        if (record.kind == Kind::Ok && processes_[process].calls_lost) return true;
        OpenCall said;
        said.op = Op::Lost;
        said.process = process;
        said.line = record.line;
        said.time = record.time;
        said.session = record.session;
        said.token = record.token;
        said.mode = record.mode;
        if (!record.lock.empty()) said.lock = lock_names_.number_of(record.lock);
        leases_.lost(said, now_);
        if (!said.shared()) linearity_.lost(said);
        if (listener_ != nullptr) listener_->lost(said);
        return true;
    }
    return record.kind == Kind::Call ? call(record, process) : end(record, process);
}

void Checker::fault(const Record& record) {
    if (listener_ != nullptr) listener_->fault(record);
    outages_.on(record);
    if (!Outages::is_crash(record) || !process_names_.contains(record.process)) return;
    OpenCall crash;
    crash.op = Op::Lost;
    crash.process = process_names_.number_of(record.process);
    crash.line = record.line;
    crash.time = record.time;
    waits_.crashed(crash.process, crash.time);
    // No deadline ends the belief of this holder, and it cannot write `lost` any more.
    if (terms_.self_renewing) leases_.lost(crash, now_);
}

bool Checker::in_order(const Record& record) {
    if (record.time > latest_time)
        return refuse(
            fmt::format("time: found {}; expected nanoseconds up to {}", record.time, latest_time));
    if (first_ < 0) linearity_.count_from(first_ = record.time);
    if (record.time + 2 * terms_.clock_error < now_)
        return refuse(
            fmt::format("time goes back by {}; sort the lines by time{}",
                        text::span_text(Duration{now_ - record.time}),
                        terms_.clock_error == 0
                            ? ", or add --clock-error if the times come from several clocks"
                            : fmt::format("; with this clock error, expected at most {}",
                                          text::span_text(Duration{2 * terms_.clock_error}))));
    now_ = std::max(now_, record.time);
    return true;
}

bool Checker::call(const Record& record, std::uint32_t number) {
    Process& process = processes_[number];
    const std::size_t hash = TextHash{}(record.id);
    for (std::size_t i = 0; i < process.hashes.size(); ++i) {
        if (process.hashes[i] != hash || process.calls[i].id != record.id) continue;
        const OpenCall& open = process.calls[i];
        return refuse(record.id.empty()
                          ? fmt::format("process {} calls {}, but {} has not ended; overlapping "
                                        "calls of one process need an id each",
                                        record.process, to_string(record.op), called(open, record))
                          : fmt::format("id {} of process {} is still in use: {} has not ended",
                                        record.id, record.process, called(open, record)));
    }
    if (++operations_ % 64 == 0) pack(most_unpacked);
    process.hashes.push_back(hash);
    OpenCall& open = process.calls.emplace_back();
    open.id = record.id;
    open.op = record.op;
    open.process = number;
    open.line = record.line;
    open.time = record.time;
    open.session = record.session;
    open.token = record.token;
    open.n = record.n;
    open.read_version = record.read_version;
    open.version = record.version;
    open.ttl = record.ttl;
    open.mode = record.mode;
    if (!record.lock.empty()) open.lock = lock_names_.number_of(record.lock);
    if ((open.op == Op::Acquire || open.op == Op::Release) && !names_lock_like_others(open))
        return false;
    begin(open, record.resource);
    if (listener_ != nullptr) listener_->called(open);
    return true;
}

void Checker::begin(OpenCall& open, std::string_view resource) {
    // A history with only one lock need not name it.
    if (open.lock == no_number && !names_locks_.value_or(true))
        open.lock = lock_names_.number_of("");
    leases_.called(open, now_);
    linearity_.called(open);
    waits_.called(open);
    if (open.op != Op::Write && open.op != Op::Read) return;
    // If a line names no resource, the resource has the name of the lock that guards it.
    if (resource.empty() && open.lock != no_number) resource = lock_names_.name_of(open.lock);
    open.resource = resource_names_.number_of(resource);
    resources_.called(open, now_);
}

bool Checker::find(const Record& record, const Process& process, std::size_t& position) {
    const std::size_t hash = TextHash{}(record.id);
    for (position = process.hashes.size(); position-- > 0;)
        if (process.hashes[position] == hash && process.calls[position].id == record.id)
            return true;
    if (record.id.empty() && process.calls.size() == 1) {
        position = 0;
        return true;
    }
    if (record.id.empty() && process.calls.size() > 1)
        return refuse(
            fmt::format("{} calls of process {} are open; add the id of the call that ends here",
                        process.calls.size(), record.process));
    return refuse(fmt::format("this line ends a call, but process {} has no open {}{}{}",
                              record.process, to_string(record.op),
                              record.id.empty() ? "" : " with id ", record.id));
}

bool Checker::merge(const Record& record, OpenCall& open) {
    if (record.op != open.op)
        return refuse(fmt::format("op: found {}, but this line ends {}", to_string(record.op),
                                  called(open, record)));
    std::string_view differs;
    if (!agree(open.lock, record.lock, lock_names_)) differs = "lock";
    if (!agree(open.resource, record.resource, resource_names_)) differs = "resource";
    if (open.op != Op::Acquire && !agree(open.token, record.token)) differs = "token";
    if (open.op == Op::Acquire && record.token) open.token = record.token;
    if (open.op == Op::Acquire && !agree(open.mode, record.mode)) differs = "mode";
    if (!agree(open.n, record.n)) differs = "n";
    if (!agree(open.read_version, record.read_version)) differs = "read_version";
    // For these fields, the value in the answer counts.
    if (record.version) open.version = record.version;
    if (record.ttl) open.ttl = record.ttl;
    if (!record.session.empty()) {
        if (!open.session.empty() && open.session != record.session) differs = "session";
        open.session = record.session;
    }
    return differs.empty() ||
           refuse(fmt::format("{0}: differs from the {0} of {1}", differs, called(open, record)));
}

/// Refuses a history in which only some calls name their lock. The other calls would count for a
/// second lock, which could hide two holders.
bool Checker::names_lock_like_others(const OpenCall& open) {
    const bool is_named = open.lock != no_number && !lock_names_.name_of(open.lock).empty();
    if (names_locks_.value_or(is_named) == is_named) {
        names_locks_ = is_named;
        return true;
    }
    return refuse(fmt::format(
        "lock: this {} names {}, but an earlier call {}; name the lock in "
        "each call, or in none{}",
        to_string(open.op), is_named ? "a lock" : "no lock", is_named ? "does not" : "does",
        open.op == Op::Renew ? ". A renewal may name its session instead" : ""));
}

bool Checker::end(const Record& record, std::uint32_t number) {
    Process& process = processes_[number];
    std::size_t position = 0;
    if (!find(record, process, position)) return false;
    OpenCall& open = process.calls[position];
    if (!merge(record, open)) return false;
    // A renewal that opens a session may name it only in its `ok`, so it is judged here. One that
    // is refused names nothing. It may mean a grant without a session, or a lease that still runs.
    const bool renews_lock =
        open.op == Op::Renew && open.session.empty() &&
        (record.kind == Kind::Ok ||
         (record.kind == Kind::No && (open.lock != no_number || process.had_grant_without_session ||
                                      leases_.has_lease(number, record.time))));
    if (open.op == Op::Acquire && record.kind == Kind::Ok && open.session.empty())
        process.had_grant_without_session = true;
    if (renews_lock && !names_lock_like_others(open)) return false;
    finish_call(record, open);
    // The order of the calls does not matter, so the last call takes the place of the ended call.
    process.hashes[position] = process.hashes.back();
    process.hashes.pop_back();
    if (position + 1 != process.calls.size()) open = std::move(process.calls.back());
    process.calls.pop_back();
    return true;
}

void Checker::finish_call(const Record& record, OpenCall& open) {
    const End end{record.line, record.time, now_, record.kind};
    if (record.kind == Kind::Unknown && open.op == Op::Acquire) open.token.given = false;
    if (open.op == Op::Acquire) {
        open.nested = end.kind == Kind::Ok && leases_.is_nested(open, end);
        waits_.ended(open, end);
    }
    units_.ended(open, end);
    if (open.op == Op::Renew && end.kind == Kind::Ok) leases_.complete(open);
    leases_.ended(open, end);
    linearity_.ended(open, end);
    if (open.op == Op::Write || open.op == Op::Read) {
        resources_.ended(open, end);
        if (end.kind == Kind::Ok) clocks_.ended(open, end);
    }
    if (listener_ != nullptr) listener_->ended(open, end);
}

std::uint64_t Checker::open_calls() const {
    std::uint64_t sum = 0;
    for (const Process& process : processes_) sum += process.calls.size();
    return sum;
}

std::vector<Finding> Checker::finish() {
    // A write without an end may have happened. The parts below know of other open calls.
    for (const Process& process : processes_)
        for (const OpenCall& open : process.calls)
            if (open.op == Op::Write) leases_.ended(open, {open.line, now_, now_, Kind::Unknown});
    waits_.finish(now_);
    leases_.finish(now_);
    linearity_.finish(now_, last_line_);
    auto all = findings_.finish();
    explain_idle(all);
    return all;
}

/// Says why each property was not exercised. A property that had nothing to check must never be
/// reported as held.
void Checker::explain_idle(std::vector<Finding>& findings) const {
    const auto seen = [&](Op op) { return (seen_ops_ >> static_cast<int>(op) & 1) != 0; };
    const auto reason = [&](PropertyId id) -> std::string {
        switch (id) {
            case PropertyId::Lock1:
            case PropertyId::Belief1:
                if (!seen(Op::Acquire)) return "no acquire";
                return "no lock is known to have gone from one process to another";
            case PropertyId::Lock2:
                if (!seen(Op::Acquire)) return "no acquire";
                return leases_.any_token() ? "no lock was granted twice with a token"
                                           : "no grant has a token";
            case PropertyId::Lock3:
                if (terms_.self_renewing) return "the renewals are not in the history";
                if (!leases_.any_deadline()) return "no TTL is known (ttl, --ttl)";
                return "no lock went to another process without a release, and no renewal was "
                       "refused";
            case PropertyId::Grant1:
                return "no release succeeded, and no write names a lock";
            case PropertyId::Fence1:
                if (terms_.permits > 1) return "the holders of a semaphore have no order";
                if (!seen(Op::Write) && !seen(Op::Read)) return "no write or read of a resource";
                return "no two uses of a resource can be compared; this needs tokens, or writes "
                       "that name their lock and no read_version";
            case PropertyId::Fence2:
                if (!seen(Op::Write) && !seen(Op::Read)) return "no write or read of a resource";
                return "no two uses of a resource can be compared; this needs read_version in "
                       "writes, and version in reads";
            case PropertyId::Lin1:
                return linearity_.not_exercised_because();
            case PropertyId::Live5:
                return waits_.not_exercised_because();
            default:
                return lack_of_history(properties::traits_of(id).in_history);
        }
    };
    for (Finding& finding : findings) {
        finding.beyond_histories =
            properties::traits_of(finding.id).in_history != properties::InHistory::Checked;
        if (finding.state == State::NotExercised)
            finding.not_exercised_because = reason(finding.id);
        if (finding.state != State::Held || !seen(Op::Acquire) || waits_.any_grant()) continue;
        finding.state = State::NotExercised;
        finding.not_exercised_because = "nobody got the lock";
    }
}

}  // namespace lockstep::history
