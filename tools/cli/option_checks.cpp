#include "tools/cli/option_checks.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"
#include "tools/cli/input.hpp"

#include <cstdint>
#include <string>

namespace lockstep::cli {

const CLI::Validator& whole_number() {
    static const CLI::Validator validator(
        [](std::string& text) -> std::string {
            const bool padded = text.size() > 1 && text.front() == '0';
            if (text::whole_number_in(text) && !padded) return "";
            return fmt::format("found '{}'; expected a whole number below 2^64", text);
        },
        "");
    return validator;
}

const CLI::Validator& workers() {
    static const CLI::Validator validator(
        [](std::string& text) -> std::string {
            const CLI::Range range(1, 256);
            return range(text).empty() ? "" : fmt::format("found {}; expected 1 to 256", text);
        },
        "");
    return validator;
}

/// Accepts durations such as "90s" and "5m".
const CLI::Validator& wall_time() {
    static const CLI::Validator validator(
        [](std::string& text) -> std::string {
            const auto span = parse_wall_time("", text);
            return span ? "" : span.error().message;
        },
        "");
    return validator;
}

const CLI::Validator& directory() {
    static const CLI::Validator validator(
        [](std::string& text) -> std::string {
            return text.empty() ? "found no directory; give one, or --no-out to keep no results"
                                : "";
        },
        "");
    return validator;
}

void add_jobs(CLI::App* command, std::uint64_t& jobs, const char* help) {
    add_number(command, "--jobs,-j", jobs, help)->check(workers());
}

void add_sets(CLI::App* command, std::vector<std::string>& sets) {
    command->add_option("--set", sets, set_help)->type_name("K=V")->allow_extra_args(false);
}

}  // namespace lockstep::cli
