#pragma once

#include "core/base/result.hpp"

#include "history/edn_forms.hpp"
#include "history/json_lines.hpp"
#include "history/record.hpp"
#include "input/line_source.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace lockstep::history {

/// An open file with a history. The caller closes it.
struct HistoryFile {
    int fd = -1;
    std::string name;  ///< in messages
};

/// Reads the records of one file. The format is JSON lines, or EDN if the file begins like EDN.
/// Either may be compressed with gzip.
class RecordSource {
public:
    /// `number` is the number of the file among those of the history, from 0.
    RecordSource(const HistoryFile& file, std::size_t number);

    /// Reads the next record. Returns false at the end of the file, and if a line is not valid.
    /// Then `error` says what was found, and what was expected.
    bool next();
    /// The last record. Its texts are valid until the next call of `next`.
    const Record& record() const { return record_; }
    const std::optional<Error>& error() const { return error_; }
    bool has_records() const { return begun_; }
    /// Settings from the first line. They are known after the first call of `next`.
    const Header& header() const { return header_; }

    const std::string& name() const { return name_; }
    std::uint64_t lines() const { return source_.number(); }
    std::uint64_t bytes() const { return source_.bytes(); }

private:
    Got read(std::string_view line);
    bool take(Got got);
    void refuse(std::uint64_t line, std::string message, int column = 0);
    void refuse_record();

    const std::string name_;
    const std::size_t number_;
    data::LineSource source_;
    JsonLines json_;
    EdnForms edn_;
    Header header_;
    Record record_;
    std::optional<Error> error_;
    std::optional<bool> is_edn_;  ///< absent: all lines so far were empty
    bool begun_ = false;          ///< true after the first record
    bool more_ = false;           ///< the last line of EDN may complete more records
};

}  // namespace lockstep::history
