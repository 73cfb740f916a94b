#pragma once

#include "extras/advisor/logs/combine.hpp"
#include "support/input/line_source.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::logs {

struct FileContents {
    std::string name;
    std::vector<FileFound> parts;  ///< empty if no format was recognised
    /// Why the file has no measurement. This is an error unless another file of its set has one.
    std::optional<Error> nothing_found;
    bool blank = false;  ///< the file has no text
};

/// Recognises the format of one file and reads it, in a single pass. `size` is for
/// ReadOptions::progress.
Result<FileContents> read_log_file(const std::string& name, input::LineSource& source,
                                   std::uint64_t size, const ReadOptions& options,
                                   bool keep_points);

/// Returns an error if an option had no effect on any file.
Result<void> refuse_unused_options(std::vector<FileFound>& parts, const ReadOptions& options);

}  // namespace lockstep::logs
