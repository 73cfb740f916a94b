#pragma once

#include "extras/advisor/logs/read_file.hpp"
#include "extras/advisor/logs/series/read.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::logs {

/// Like read_series, for one file whose bytes are in memory.
inline Result<std::vector<Series>> read_text(const std::string& name, std::string_view bytes,
                                             const ReadOptions& options) {
    input::LineSource source(bytes);
    auto one = read_log_file(name, source, bytes.size(), options, true);
    if (!one) return one.error();
    if (const auto& error = one.value().nothing_found) return *error;
    if (const auto done = refuse_unused_options(one.value().parts, options); !done)
        return done.error();
    std::vector<Series> all;
    for (Summary& summary : combine(one.value().parts, true))
        all.push_back(std::move(summary.series));
    return all;
}

}  // namespace lockstep::logs
