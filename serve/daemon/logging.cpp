#include "serve/daemon/logging.hpp"

#include "serve/common/time.hpp"
#include "support/text/text.hpp"

#include <fmt/core.h>

#include <memory>
#include <spdlog/logger.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <string>

namespace lockstep::serve {
namespace {

void log_line(spdlog::level::level_enum level, std::string_view text) {
    static spdlog::logger logger = [] {
        spdlog::logger made("lockstepd", std::make_shared<spdlog::sinks::stderr_sink_st>());
        made.set_pattern("%Y-%m-%dT%H:%M:%S.%eZ %l: %v", spdlog::pattern_time_type::utc);
        return made;
    }();
    const std::string line = harness::printable(text);
    logger.log(level, spdlog::string_view_t(line.data(), line.size()));
}

}  // namespace

void log_info(std::string_view text) {
    log_line(spdlog::level::info, text);
}

void log_warning(std::string_view text) {
    log_line(spdlog::level::warn, text);
}

void RareWarnings::log(std::string_view text) {
    if (const LocalTime now = boot_time(); now >= period_ends_) {
        period_ends_ = now + seconds(10);
        logged_ = 0;
    }
    if (logged_ == 5) {
        ++left_out_;
        return;
    }
    ++logged_;
    if (left_out_ == 0) return log_warning(text);
    log_warning(fmt::format("{} ({} similar warnings were left out)", text, left_out_));
    left_out_ = 0;
}

}  // namespace lockstep::serve
