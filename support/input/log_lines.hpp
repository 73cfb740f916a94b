#pragma once

#include "core/base/time.hpp"
#include "support/input/line_source.hpp"
#include "support/input/wrapper.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

namespace lockstep::input {

/// A line as the program wrote it, and what its wrappers said about it.
struct LogLine {
    std::string_view text;
    /// The line of the file with its wrappers, for a table whose first column looks like a wrapper.
    std::string_view raw;
    std::uint64_t number = 0;                 ///< in the file; of the first part of a joined line
    WrapperKind wrapper = WrapperKind::None;  ///< the outermost
    /// The pod, container or process. Lines with different sources come from different processes.
    std::string_view source;
    std::optional<WallTime> time;  ///< when the line was logged
    /// False for traditional syslog. Then only the differences between times have a meaning.
    bool has_year = true;
    bool after_zeros = false;  ///< see LineSource::after_zeros
    bool unfinished = false;   ///< the line has no end, so it may have been cut off
};

/// Removes wrappers, also stacked ones, and joins the partial lines of each stream. Also removes
/// colour codes. Every line of the file is returned, with or without a wrapper, and keeps any bytes
/// that are not UTF-8.
class LogLines {
public:
    /// `source` must outlive this object, and must be at its beginning.
    explicit LogLines(LineSource& source);

    /// Returns false at the end, and if reading failed. The views are valid until the next call.
    bool next(LogLine& line);
    /// Why reading stopped before the end of the file.
    const std::optional<std::string>& failure() const {
        return failure_ ? failure_ : source_.failure();
    }

private:
    /// A line with some of its wrappers removed. `text` and `source` stand for the views of `line`.
    struct Layer {
        LogLine line;
        std::string text;
        std::string source;
        int depth = 0;
        std::size_t taken = 0;  ///< `text` may have several lines, and was passed on up to here
    };
    using Stream = std::tuple<int, std::string, bool>;  ///< depth, source, standard error

    std::optional<Wrapper> wrapper_around(std::string_view text) const;
    void remove(Wrapper wrapper, const LogLine& outer, int depth);
    bool join(Layer& layer, const Wrapper& wrapper);
    bool next_inner(LogLine& line, int& depth);
    bool next_outer(LogLine& line);
    bool flush_partial();
    WallTime with_year(WallTime in_1972);

    LineSource& source_;
    std::deque<Layer> layers_;  ///< a stack; the last is the innermost
    std::map<Stream, Layer> partial_;
    std::size_t partial_bytes_ = 0;
    std::string_view raw_;
    std::string cleaned_;
    bool docker_keeps_ends_;  ///< false: a log shipper has removed the "\n" from each message
    bool saw_timestamp_ = false;
    std::optional<std::string> failure_;

    std::int64_t last_day_ = -1;  ///< of the last time without a year; 0 is 1 January
    std::int64_t added_days_ = 0;
};

/// Returns LineSource::beginning() without wrappers, to recognise the format by.
std::string unwrapped(std::string_view beginning);

}  // namespace lockstep::input
