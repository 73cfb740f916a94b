#pragma once

#include "extras/history/read/json_lines.hpp"
#include "extras/history/read/map_splitter.hpp"
#include "harness/history/record.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace lockstep::history {

/// Reads histories of Jepsen's mutex tests in EDN. Each map is the call or the end of one
/// operation. docs/other-locks/history-format.md lists the keys that are used. Maps of the nemesis
/// are ignored.
class EdnForms {
public:
    /// Takes one more line. Returns `Nothing` if no map is complete yet. After `Record`, call
    /// `more` until it returns `Nothing`: the line may complete several maps.
    Got read(std::string_view line, std::uint64_t number, Record& record);
    Got more(Record& record);
    /// Call this after the last line. Returns false if a map has no end, and `problem` says so.
    bool complete();

    /// Reads one whole map, for callers that split the text themselves. Sets no line.
    Got read_map(std::string_view map, Record& record);
    /// Reads a line of Jepsen's history.txt: process, type, f and value. Sets no line.
    Got read_row(std::string_view row, Record& record);

    const Problem& problem() const { return problem_; }

    /// False if the operations have no :time. Only `read_map` and `read_row` accept that, and set
    /// each time to zero.
    bool has_times() const { return !timed_ || timed_.value; }
    /// The :index of the last record.
    Maybe<std::uint64_t> index() const { return index_; }
    /// True once the key in a `:value [key value]` has named a lock.
    bool has_keys() const { return has_keys_; }

private:
    /// The forms of one map. Empty: absent or nil.
    struct Fields {
        std::string_view process, type, f, time, index, value, lock, session, token;
    };

    bool split(std::string_view map, Fields& fields);
    Got operation(const Fields& fields, Record& record);
    bool kind_and_time(const Fields& fields, Record& record);
    bool value(std::string_view text, Record& record);
    bool token(const Fields& fields, Record& record);
    bool value_can_be_token(const Fields& fields, const Record& record);
    bool whole(std::string_view key, std::string_view text, std::uint64_t most, std::uint64_t& out);
    bool fail(std::string message);

    MapSplitter maps_{MapSplitter::Syntax::Edn};
    Maybe<bool> timed_;  ///< as the first operation
    Maybe<std::uint64_t> index_;
    std::set<std::string, std::less<>> keyed_;  ///< processes whose open call has a key
    bool has_keys_ = false;
    /// By process: the number in the :value of its open acquire.
    std::map<std::string, std::string, std::less<>> numbered_;
    std::string first_number_;
    bool numbers_differ_ = false;
    Problem problem_;
};

}  // namespace lockstep::history
