#include "core/base/assert.hpp"

namespace lockstep {

void assertion_failed(const char* condition, const char* file, int line, const std::string& values,
                      AssertionFailed::Subjects named) {
    throw AssertionFailed(
        fmt::format("{}:{}: assertion failed: {}: {}", file, line, condition, values), named);
}

void assertion_failed(const char* condition, const char* file, int line, fmt::string_view format,
                      fmt::format_args values, AssertionFailed::Subjects named) {
    assertion_failed(condition, file, line, fmt::vformat(format, values), named);
}

}  // namespace lockstep
