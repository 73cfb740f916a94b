#pragma once

#include "history/record.hpp"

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

/// Reads the lines of a history. Each line is one JSON object. This parser is written by hand,
/// because histories have millions of lines with a dozen known fields. It builds no tree, and it
/// copies only texts that contain escapes. docs/adr/0010-json-reader-of-histories.md compares it
/// with simdjson.
class JsonLines {
public:
    Got read(std::string_view text, Record& record, Header& header);
    const Problem& problem() const { return problem_; }
    /// Numbers in a unit that the user has named may have decimals.
    void count_in(Units units) { units_ = units; }

private:
    enum class Field : std::uint8_t;

    bool object(Record& record, Header& header);
    bool member(Record& record, Header& header);
    bool value_of(Field field, Record& record, Header& header);
    bool judge_header(const Record& record, Header& header);
    bool complete(const Record& record);
    bool complete_fault(const Record& record);

    void skip_space();
    bool fail(std::string message);
    bool fail_here(std::string_view what, std::string_view allowed);
    bool take(char c, std::string_view allowed);
    bool string(std::string_view& out, std::string_view what);
    bool escaped(std::string_view& out, const char* from, std::string_view what);
    bool escape(std::string& out);
    bool name(std::string_view& out, std::string_view what);
    template <class T>
    bool number(Maybe<T>& out, std::string_view what);
    bool duration(Maybe<std::int64_t>& out, std::string_view what, std::int64_t unit);
    bool op(Record& record);
    bool kind(Record& record);
    bool mode(Record& record);
    bool boolean(Maybe<bool>& out, std::string_view what);
    bool kind_of_lock(Field field, Header& header);
    bool skip_value(int depth);
    bool null();
    std::string found() const;

    const char* start_ = nullptr;
    const char* at_ = nullptr;
    const char* end_ = nullptr;
    std::uint32_t seen_ = 0;  ///< one bit for each field
    std::uint64_t version_ = 0;
    std::array<std::string, 9> unescaped_;  ///< texts with escapes; a line has at most nine
    std::size_t unescaped_count_ = 0;
    Units units_;
    Problem problem_;
};

}  // namespace lockstep::history
