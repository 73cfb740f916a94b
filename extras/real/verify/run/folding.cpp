#include "extras/real/verify/run/folding.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace lockstep::real::verify {
namespace {

/// Returns "app.db" for "app.db-journal". Returns any other path as it is.
std::string database_of(const std::string& path) {
    for (const std::string_view ending : {"-journal", "-wal", "-shm"})
        if (path.ends_with(ending)) return path.substr(0, path.size() - ending.size());
    return path;
}

/// Returns what a call does to its database. Most calls only prepare that, and give an empty text.
std::string step_of(const Request& call) {
    const bool is_journal = call.path.ends_with("-journal");
    const bool is_lock = call.call == "fcntl" || call.call == "flock";
    if (!call.reply.empty()) {
        if (is_lock) return "finds it locked";
        return call.call == "write" ? "fails to write" : "";
    }
    if (call.path.ends_with("-shm")) return "";
    if (call.call == "read" && !is_journal) return "reads";
    if (call.call == "write") return is_journal ? "writes the journal" : "writes";
    if (is_journal && (call.call == "unlink" || call.call == "truncate"))
        return "clears the journal";
    return call.call == "close" && database_of(call.path) == call.path ? "closes" : "";
}

/// Finds the calls at which SQLite takes and releases its lock, although the arguments of fcntl
/// are not known. A read lock takes three calls of it, and then SQLite looks for a journal. So the
/// call before those has released the last lock. With a write-ahead log, the calls show nothing.
std::map<const Request*, std::string> locking_steps(const std::vector<Request>& requests) {
    constexpr std::size_t calls_to_lock = 3;
    struct Locking {
        std::vector<const Request*> calls;  ///< of fcntl, since the lock was taken
        std::size_t in_a_row = 0;
        bool is_held = false;
    };
    std::set<std::string> with_log;
    for (const Request& call : requests)
        if (call.path.ends_with("-wal") && call.reply.empty())
            with_log.insert(database_of(call.path));
    std::map<std::pair<std::string, std::string>, Locking> all;  // by program and database
    std::map<const Request*, std::string> steps;
    for (const Request& call : requests) {
        const std::string database = database_of(call.path);
        if (database.empty() || with_log.contains(database)) continue;
        Locking& lock = all[{call.who, database}];
        const bool is_journal = call.path.ends_with("-journal");
        const std::size_t in_a_row = std::exchange(lock.in_a_row, 0);
        if (call.call == "fcntl" && call.reply.empty()) {
            lock.calls.push_back(&call);
            lock.in_a_row = in_a_row + 1;
        } else if (is_journal && call.call == "stat" && in_a_row >= calls_to_lock) {
            if (lock.is_held && lock.calls.size() > calls_to_lock)
                steps[lock.calls[lock.calls.size() - calls_to_lock - 1]] = "unlocks";
            steps[lock.calls.back()] = "read-locks";
            lock.calls.clear();
            lock.is_held = true;
        } else if (is_journal && call.call == "open" && !call.only_reads && lock.is_held) {
            steps[&call] = "write-locks";
        } else if (call.path == database && (call.call == "close" || call.call == "open")) {
            if (lock.is_held && call.call == "close") steps[&call] = "unlocks";
            lock = {};
        }
    }
    return steps;
}

class DatabaseFolder {
public:
    explicit DatabaseFolder(const std::vector<Request>& requests)
        : locking_(locking_steps(requests)) {
        for (const Request& call : requests)
            if (database_of(call.path) != call.path) databases_.insert(database_of(call.path));
    }

    void add(const Request& call) {
        const std::string database = database_of(call.path);
        Visit& visit = visits_[call.who];
        // SQLite also looks at the folders above its files.
        const bool is_on_folder = !visit.database.empty() && call.only_reads && !call.was_struck &&
                                  !call.path.empty() &&
                                  (call.path == "." || visit.database.starts_with(call.path + "/"));
        if (is_on_folder) return;
        const bool moves_database =
            call.path == database && (call.call == "unlink" || call.call == "truncate");
        if (!databases_.contains(database) || moves_database) {
            visit.line.reset();
            visit.database.clear();
            return lines.push_back(call);
        }
        std::string step = step_of(call);
        // SQLite reads the file's header before it takes a lock, which is no read of the data.
        visit.has_locked = visit.has_locked || (!call.only_reads && call.call != "open");
        if (!visit.has_locked) step.clear();
        if (step == "closes") visit.has_locked = false;
        if (const auto found = locking_.find(&call); found != locking_.end()) step = found->second;
        if (step == "writes the journal" && !visit.steps.contains(step) && visit.line &&
            lines[*visit.line].text.size() > longest_before_writes)
            visit.line.reset();
        // Each line stands at its first call, so a write must not move before the lines of others.
        const bool begins_to_write = step == "writes" && !visit.steps.contains(step);
        if (begins_to_write)
            for (auto& [who, other] : visits_)
                if (who != call.who || other.line != lines.size() - 1) other.line.reset();
        if (!visit.line || visit.database != database ||
            call.at - lines[*visit.line].until >= longest_rest)
            begin_line(visit, call, database);
        add_step(visit, call, step);
    }

    void end_lines() {
        for (auto& [who, visit] : visits_) visit.line.reset();
    }
    void end_line_of(const std::string& who) { visits_[who].line.reset(); }

    std::vector<Request> lines;

private:
    static constexpr Duration longest_rest = milliseconds(500);
    static constexpr std::size_t longest_steps = 120;
    static constexpr std::size_t longest_before_writes = 70;

    struct Visit {
        std::string database;
        std::optional<std::size_t> line;   ///< that takes the program's next call
        std::set<std::string> steps;       ///< that this line has for the current transaction
        std::set<std::string> last_steps;  ///< and for the one before
        std::size_t last_end = 0;          ///< where that one ends in the text
        bool has_locked = false;
    };

    void begin_line(Visit& visit, const Request& call, const std::string& database) {
        visit.line = lines.size();
        visit.database = database;
        visit.last_steps.clear();
        visit.last_end = 0;
        visit.steps.clear();
        lines.push_back({.who = call.who,
                         .text = "database " + database + ":",
                         .names = {hash_of_name(database)},
                         .at = call.at,
                         .is_routine = true,
                         .only_reads = true,
                         .path = database,
                         .is_round = true});
    }

    void add_step(Visit& visit, const Request& call, const std::string& step) {
        Request& line = lines[visit.line.value_or(0)];
        line.until = call.at;
        line.is_round = line.is_round && call.is_round;
        line.was_struck = line.was_struck || call.was_struck;
        const std::string words =
            step.empty() && call.was_struck && line.is_routine ? call.call : step;
        if (words.empty() || !visit.steps.insert(words).second) return;
        line.text += (std::exchange(line.is_routine, false) ? " "
                      : line.text.size() == visit.last_end  ? "; "
                                                            : ", ") +
                     words;
        if (step == "unlocks") end_transaction(visit, line.text);
        line.is_stored = line.is_stored || step == "writes";
        line.only_reads = !line.is_stored;
        line.signature = line.likeness = hash_of_name(line.text);
        line.identity = hash_words(line.signature, line.is_stored ? call.number : 0);
        if (step != "closes" && step != "unlocks" && step != "clears the journal") return;
        visit.steps.clear();
        if (line.text.size() > longest_steps) visit.line.reset();
    }

    /// Leaves out one that only reads like the one before it, as when SQLite waits for a lock.
    static void end_transaction(Visit& visit, std::string& text) {
        if (visit.last_end == 0) text += " (transaction ends)";
        if (visit.steps == visit.last_steps && visit.steps.contains("read-locks") &&
            !visit.steps.contains("writes"))
            text.resize(visit.last_end);
        visit.last_steps = visit.steps;
        visit.last_end = text.size();
    }

    std::map<const Request*, std::string> locking_;
    std::set<std::string> databases_;
    std::map<std::string, Visit> visits_;  ///< by program
};

}  // namespace

std::vector<Request> with_databases_folded(const std::vector<Request>& requests,
                                           const std::deque<Happening>& happenings) {
    DatabaseFolder folder(requests);
    auto next = happenings.begin();
    for (const Request& request : requests) {
        for (; next != happenings.end() && next->at < request.at; ++next)
            if (next->kind == Happening::Kind::Output)
                folder.end_line_of(next->who);
            else
                folder.end_lines();
        folder.add(request);
    }
    return std::move(folder.lines);
}

std::vector<Request> with_loops_folded(const std::vector<Request>& requests, const Names& checked) {
    constexpr std::size_t fewest_similar = 5;
    using OfProgram = std::pair<std::string_view, std::uint64_t>;
    std::map<OfProgram, std::size_t> times;  // by likeness
    for (const Request& request : requests) ++times[{request.who, request.likeness}];
    // These two have places in `lines`: by signature and likeness, and by name and program.
    std::map<OfProgram, std::map<std::uint64_t, std::size_t>> loops;
    std::map<std::uint64_t, std::map<std::string_view, std::size_t>> last_changes;
    std::vector<Request> lines;
    const bool knows_checked = std::ranges::any_of(
        requests, [&](const Request& one) { return one.names_any_of(checked); });
    const auto belongs_to = [&](std::size_t place, const Request& request) {
        for (const std::uint64_t name : request.names)
            for (const auto& [who, change] : last_changes[name])
                if (who != request.who && change > place) return false;
        const Request& first = lines[place];
        if (first.was_struck) return false;
        if (first.identity == request.identity || !request.call.empty()) return true;
        const bool matters = request.names_any_of(checked)
                                 ? request.may_change() || request.reply != first.reply
                                 : request.is_stored && !knows_checked;
        return !matters && times[{request.who, request.likeness}] >= fewest_similar;
    };
    for (const Request& request : requests) {
        std::map<std::uint64_t, std::size_t>& loop = loops[{request.who, request.signature}];
        if (!request.is_round) loop.clear();
        if (const auto first = loop.find(request.likeness);
            first != loop.end() && belongs_to(first->second, request)) {
            lines[first->second].add_round(request);
            continue;
        }
        if (request.is_stored)
            for (const std::uint64_t name : request.names)
                last_changes[name][request.who] = lines.size();
        loop[request.likeness] = lines.size();
        lines.push_back(request);
    }
    return lines;
}

std::string rounds_text(const Request& request) {
    if (request.similar > 0)
        return fmt::format(" (and {} similar)", text::grouped(request.times() - 1));
    return request.repeats == 0 ? "" : fmt::format(" ({} times)", text::grouped(request.times()));
}

}  // namespace lockstep::real::verify
