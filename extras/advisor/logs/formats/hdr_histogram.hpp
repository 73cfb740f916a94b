#pragma once

#include "core/base/result.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace lockstep::logs {

/// `count` values in (from, up_to].
struct HdrCount {
    std::int64_t from = 0;
    std::int64_t up_to = 0;
    std::uint64_t count = 0;
};

/// Decodes a histogram from a log of HdrHistogram. The text is base64 of the compressed second
/// version of its encoding.
Result<std::vector<HdrCount>> decode_hdr(std::string_view base64);

}  // namespace lockstep::logs
