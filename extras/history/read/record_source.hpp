#pragma once

#include "core/base/result.hpp"
#include "extras/history/read/edn_forms.hpp"
#include "extras/history/read/findings.hpp"
#include "extras/history/read/jepsen_order.hpp"
#include "extras/history/read/json_lines.hpp"
#include "extras/history/read/map_splitter.hpp"
#include "harness/history/record.hpp"
#include "support/input/line_source.hpp"
#include "support/input/log_lines.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::history {

/// An open file with a history. The caller closes it.
struct HistoryFile {
    int fd = -1;
    std::string name;  ///< in messages
};

/// Reads the records of one file: JSON lines, a JSON array, or Jepsen's history.edn or history.txt.
class RecordSource {
public:
    /// `number` is the number of the file among those of the history, from 0.
    RecordSource(const HistoryFile& file, std::size_t number);

    /// Call this before `next`. With several clocks, the order of Jepsen's lines proves nothing, so
    /// their times stay as they are.
    void assume(Units units, bool several_clocks);

    /// Reads the next record. Returns false at the end of the file, and if a line is not valid.
    /// Then `error` says what was found, and what was expected.
    bool next();
    /// The last record. Its texts are valid until the next call of `next`.
    const Record& record() const { return record_; }
    const std::optional<Error>& error() const { return error_; }
    bool has_records() const { return begun_; }
    /// Settings from the first line. They are known after the first call of `next`.
    const Header& header() const { return header_; }
    /// False if only the order of the records is known. Their times then count the records.
    bool has_times() const { return edn_.has_times(); }
    /// What was left out or assumed so far, once for each kind.
    const std::vector<Warning>& warnings() const { return warnings_; }

    const std::string& name() const { return name_; }
    std::uint64_t lines() const { return source_->number(); }
    std::uint64_t bytes() const { return source_->bytes(); }

private:
    enum class Form : std::uint8_t { Unknown, JsonLines, JsonObjects, Edn, JepsenRows };

    void recognise();
    bool next_text();
    Got read_line();
    Got read_json_line();
    /// Consumes the lines that it looks at.
    bool only_blank_lines_follow();
    Got read_map();
    Got read_json(std::string_view text, std::uint64_t line);
    Got from_jepsen(Got got, std::string_view text, std::uint64_t line);
    void finish();
    Got cut_off(std::uint64_t line);
    void warn(std::string_view kind, std::uint64_t line, std::string_view text);
    Got refuse(std::uint64_t line, std::string message, int column = 0);

    const std::string name_;
    const std::size_t number_;
    std::unique_ptr<input::LineSource> source_;
    std::unique_ptr<input::LogLines> wrapped_;  ///< reads `source_`; null if lines have no wrappers
    input::LogLine line_;
    Form form_ = Form::Unknown;
    MapSplitter maps_{MapSplitter::Syntax::Json};
    JsonLines json_;
    EdnForms edn_;
    JepsenOrder order_;
    Units units_;
    Header header_;
    Record record_;
    std::int64_t last_time_ = 0;
    std::optional<Error> error_;
    std::vector<Warning> warnings_;
    bool several_clocks_ = false;
    bool begun_ = false;  ///< true after the first record
};

}  // namespace lockstep::history
