#pragma once

#include "harness/history/record.hpp"

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

namespace lockstep::history {

/// What the reader found in a line.
enum class Got : std::uint8_t { Record, Header, Nothing, Bad };

/// Why a line was refused: what was found, and what was expected. Columns count from 1.
struct Problem {
    std::string message;
    int column = 0;
};

struct JsonMember;

/// Turns the lines of a history into records, and checks their fields. Each line is one JSON
/// object.
class JsonLines {
public:
    Got read(std::string_view text, Record& record, Header& header);
    const Problem& problem() const { return problem_; }
    /// Numbers in a unit that the user has named may have decimals.
    void count_in(Units units) { units_ = units; }

private:
    enum class Field : std::uint8_t;

    bool member(const JsonMember& one, Record& record, Header& header);
    bool value_of(Field field, Record& record, Header& header);
    bool judge_header(const Record& record, Header& header);
    bool complete(const Record& record);
    bool complete_fault(const Record& record);

    bool fail(std::string message);
    bool fail_here(std::string_view what, std::string_view allowed);
    bool string(std::string_view& out, std::string_view what);
    bool name(std::string_view& out, std::string_view what);
    template <class T>
    bool number(Maybe<T>& out, std::string_view what);
    bool duration(Maybe<std::int64_t>& out, std::string_view what, std::int64_t unit);
    bool op(Record& record);
    bool kind(Record& record);
    bool mode(Record& record);
    bool boolean(Maybe<bool>& out, std::string_view what);
    bool kind_of_lock(Field field, Header& header);

    std::string_view text_;
    std::size_t at_ = 0;                  ///< the offset in `text_` that an error names
    const JsonMember* member_ = nullptr;  ///< valid only within `member`
    std::uint32_t seen_ = 0;              ///< one bit for each field
    std::uint64_t version_ = 0;
    std::array<std::string, 6> unescaped_;  ///< names with escapes; a Record has six names
    std::size_t unescaped_count_ = 0;
    Units units_;
    Problem problem_;
};

}  // namespace lockstep::history
