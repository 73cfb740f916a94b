#include "scenarios/format/versions.hpp"

#include <charconv>

namespace lockstep::scenario {

std::array<std::uint64_t, 3> version_numbers(std::string_view version) {
    std::array<std::uint64_t, 3> numbers{};
    const char* next = version.data();
    const char* const end = next + version.size();
    for (std::uint64_t& number : numbers) {
        const auto [rest, failed] = std::from_chars(next, end, number);
        if (failed != std::errc() || rest == end || *rest != '.') break;
        next = rest + 1;
    }
    return numbers;
}

bool is_up_to(std::string_view version, std::string_view release) {
    const auto numbers = version_numbers(version);
    return numbers != version_numbers("") && numbers <= version_numbers(release);
}

}  // namespace lockstep::scenario
