#include "extras/real/verify/run/suspects.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace lockstep::real::verify {
namespace {

/// What more writes than this have in common is the program's habit, and no clue.
constexpr std::size_t most_of_a_clue = 3;

struct SuspectWrite {
    std::size_t place = 0;
    /// The last read of the same data before it, and the commit after it, by the same program.
    std::optional<std::size_t> read{};
    std::optional<std::size_t> commit{};
    /// The write of somebody else that came between `read` and this one: a lost update.
    std::optional<std::size_t> overwritten{};
    /// The index of the request with which this program last took over shared data, for example by
    /// acquiring a lock. Set by find_takeovers().
    std::optional<std::size_t> takeover{};
    bool is_in_race = false;  ///< it has overwritten another write in that way, or was overwritten
    bool is_named = false;    ///< the check's output has one of its words
    bool is_double = false;   ///< the run has the same write again
    std::size_t nth = 0;      ///< how many writes of its data are more suspect

    int clues() const { return (is_named ? 2 : 0) + (is_in_race ? 2 : 0) + (is_double ? 1 : 0); }
};

/// COMMIT and EXEC name the data of their transaction, but show no values.
bool is_commit(const Request& request) {
    return request.changes.empty() && !request.text.contains(' ') && !request.names.empty();
}

bool is_write(const Request& request) {
    const bool is_polling = !request.is_stored && request.times() > most_of_a_clue;
    if (!request.may_change() || is_commit(request) || is_polling) return false;
    if (request.call.empty()) return request.is_stored || !request.names.empty();
    return request.is_stored && request.call != "fcntl" && request.call != "flock";
}

std::set<std::string_view> distinct_words(std::string_view text) {
    std::set<std::string_view> words;
    for (std::size_t begin = 0, end = 0; end <= text.size(); ++end) {
        if (end < text.size() && (std::isalnum(static_cast<unsigned char>(text[end])) != 0 ||
                                  text[end] == '-' || text[end] == '_'))
            continue;
        // A single digit is mostly a count.
        if (end > begin + 1) words.insert(text.substr(begin, end - begin));
        begin = end + 1;
    }
    return words;
}

class Suspects {
public:
    explicit Suspects(const std::vector<RankedRequest>& requests) : requests_(requests) {
        for (std::size_t place = 0; place < requests.size(); ++place) follow(place);
        find_takeovers();
    }

    /// Keeps all writes if none names that data, as when the check lists a folder.
    void keep_writes_of(const Names& checked) {
        const auto is_checked = [&](const auto& one) {
            return at(one.first).names_any_of(checked);
        };
        if (std::ranges::any_of(writes_, is_checked))
            std::erase_if(writes_, [&](const auto& one) {
                return !is_checked(one) && !at(one.first).names.empty();
            });
    }

    void find_clues(const std::string& complaint) {
        const std::set<std::string_view> printed = distinct_words(complaint);
        std::map<std::string_view, std::vector<SuspectWrite*>> by_word;
        std::map<std::string_view, std::vector<SuspectWrite*>> by_text;
        for (auto& [place, write] : writes_) {
            const Request& request = at(place);
            const std::string& text = request.changes.empty() ? request.text : request.changes;
            by_text[text].push_back(&write);
            write.is_double = request.repeats == 1;
            for (const std::string_view word : distinct_words(text))
                if (printed.contains(word)) by_word[word].push_back(&write);
        }
        for (const auto& [word, all] : by_word)
            for (SuspectWrite* write : all) write->is_named |= all.size() <= most_of_a_clue;
        for (const auto& [text, all] : by_text)
            for (SuspectWrite* write : all)
                write->is_double |= all.size() > 1 && all.size() <= most_of_a_clue;
    }

    void rank() {
        constexpr std::size_t most_writes = 6;
        constexpr std::size_t most_on_second_rank = 2;
        constexpr std::size_t most_takeovers = 2;
        const std::vector<const SuspectWrite*> all = in_order_of_suspicion();
        std::set<std::string_view> holders;
        for (std::size_t i = 0; i < std::min(all.size(), most_writes + most_on_second_rank); ++i) {
            const SuspectWrite& write = *all[i];
            const std::uint32_t rank = i < most_writes ? 1 : 2;
            lower(write.place, rank);
            lower(write.overwritten, rank);
            if (write.takeover && holders.size() < most_takeovers &&
                holders.insert(at(write.place).who).second)
                lower(write.takeover, rank);
            lower(write.read, rank + (write.is_in_race ? 0 : 1));
            if (write.commit && !at(*write.commit).is_stored) lower(write.commit, rank + 2);
        }
        if (all.size() < 2 || at(all[0]->place).who == at(all[1]->place).who) return;
        for (const SuspectWrite* write : {all[0], all[1]})
            if (!write->takeover) lower_requests_before(write->read.value_or(write->place));
    }

private:
    /// What has happened to one key, table or file so far.
    struct Data {
        std::map<std::string_view, std::size_t> read_by_program;
        std::map<std::uint64_t, std::size_t> read_by_connection;
        std::optional<std::size_t> written;
    };

    const Request& at(std::size_t place) const { return *requests_[place].request; }
    void lower(std::optional<std::size_t> place, std::uint32_t rank) {
        if (place) *requests_[*place].rank = std::min(*requests_[*place].rank, rank);
    }

    /// Some locks write nothing, such as advisory locks and subscriptions. If two programs both did
    /// the work, their last requests before it show how each got such a lock.
    void lower_requests_before(std::size_t work) {
        constexpr std::size_t most_requests = 2;
        for (std::size_t place = work, shown = 0; place-- > 0 && shown < most_requests;)
            if (at(place).who == at(work).who && !at(place).is_failed_connection) {
                lower(place, 1);
                ++shown;
            }
    }

    void follow(std::size_t place) {
        const Request& request = at(place);
        if (is_commit(request)) {
            for (const std::size_t write : std::exchange(uncommitted_[request.connection], {}))
                writes_[write].commit = place;
        } else if (is_write(request)) {
            writes_[place].place = place;
            uncommitted_[request.connection].push_back(place);
            for (const std::uint64_t name : request.names) add_write(writes_[place], data_[name]);
        } else if (request.only_reads && request.call != "close") {
            for (const std::uint64_t name : request.names) {
                data_[name].read_by_program[request.who] = place;
                if (request.connection != 0)
                    data_[name].read_by_connection[request.connection] = place;
            }
        }
    }

    /// Finds takeovers. A program takes over a key on a server when it writes the key after another
    /// program did. For example, acquiring a lock is a takeover, but renewing it is not.
    void find_takeovers() {
        std::map<std::uint64_t, std::set<std::string_view>> writers;
        for (const auto& [place, write] : writes_)
            if (const Request& request = at(place); request.is_stored && request.call.empty())
                for (const std::uint64_t name : request.names) writers[name].insert(request.who);
        std::map<std::pair<std::string_view, std::uint64_t>, std::string_view>
            owners;  // the last writer of each (server, key)
        std::map<std::string_view, std::size_t> last_takeovers;
        for (auto& [place, write] : writes_) {
            const Request& request = at(place);
            if (const auto last = last_takeovers.find(request.who);
                last != last_takeovers.end() &&
                std::ranges::find_first_of(request.names, at(last->second).names) ==
                    request.names.end())
                write.takeover = last->second;
            for (const std::uint64_t name : request.names)
                if (request.is_stored && writers[name].size() > 1 &&
                    std::exchange(owners[{request.server, name}], request.who) != request.who)
                    last_takeovers[request.who] = place;
        }
    }

    /// The threads of one program race, too. Their connections tell them apart.
    void add_write(SuspectWrite& write, Data& data) {
        const Request& request = at(write.place);
        const std::optional<std::size_t> before = std::exchange(data.written, write.place);
        const auto of_connection = data.read_by_connection.extract(request.connection);
        const auto of_program = data.read_by_program.extract(request.who);
        if (write.overwritten || (!of_connection && !of_program)) return;
        write.read = of_connection ? of_connection.mapped() : of_program.mapped();
        if (!before || before < write.read) return;
        write.overwritten = before;
        write.is_in_race = writes_[*before].is_in_race = true;
    }

    /// Each key or table gets two writes before any gets a third with as many clues.
    std::vector<const SuspectWrite*> in_order_of_suspicion() {
        std::vector<SuspectWrite*> all;
        all.reserve(writes_.size());
        for (auto& [place, write] : writes_) all.push_back(&write);
        std::ranges::stable_sort(all, {}, [&](const SuspectWrite* one) {
            return std::pair(-one->clues(), *requests_[one->place].rank);
        });
        std::map<std::vector<std::uint64_t>, std::size_t> count;
        for (SuspectWrite* write : all) write->nth = count[at(write->place).names]++;
        std::ranges::stable_sort(all, {}, [](const SuspectWrite* one) {
            return static_cast<std::ptrdiff_t>(one->nth / 2) - one->clues();
        });
        return {all.begin(), all.end()};
    }

    const std::vector<RankedRequest>& requests_;
    std::map<std::size_t, SuspectWrite> writes_;                     ///< by their place
    std::map<std::uint64_t, Data> data_;                             ///< by its name
    std::map<std::uint64_t, std::vector<std::size_t>> uncommitted_;  ///< by their connection
};

/// Each program and server gets one line before any gets a second.
void bring_failed_connections_forward(std::vector<RankedRequest> all) {
    constexpr std::size_t most_failures = 6;
    std::erase_if(all, [](const RankedRequest& one) { return !one.request->is_failed_connection; });
    std::ranges::stable_sort(all, {}, [](const RankedRequest& one) { return *one.rank; });
    std::map<std::string, std::size_t> count;
    std::multimap<std::size_t, std::uint32_t*> ranks;
    for (const auto& [request, rank] : all)
        ranks.emplace(count[request->who + " " + request->server]++, rank);
    std::size_t kept = 0;
    for (const auto& [nth, rank] : ranks)
        if (++kept <= most_failures) *rank = 1;
}

}  // namespace

void bring_suspects_forward(const std::vector<RankedRequest>& requests, const Names& checked,
                            const std::string& complaint) {
    Suspects suspects(requests);
    suspects.keep_writes_of(checked);
    suspects.find_clues(complaint);
    suspects.rank();
    bring_failed_connections_forward(requests);
}

}  // namespace lockstep::real::verify
