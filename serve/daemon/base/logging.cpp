#include "serve/daemon/base/logging.hpp"

#include "core/base/format.hpp"
#include "serve/common/time.hpp"
#include "support/text/text.hpp"

#include <cstdio>
#include <ctime>
#include <string>

namespace lockstep::serve {
namespace {

/// A log that cannot be written does not stop the server.
void log_line(std::string_view level, std::string_view text) {
    timespec now{};
    ::clock_gettime(CLOCK_REALTIME, &now);
    std::tm utc{};
    ::gmtime_r(&now.tv_sec, &utc);
    const std::string line =
        fmt::format("{}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z {}: {}\n", utc.tm_year + 1900,
                    utc.tm_mon + 1, utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec,
                    now.tv_nsec / 1'000'000, level, text::printable(text));
    (void)std::fwrite(line.data(), 1, line.size(), stderr);
}

}  // namespace

void log_info(std::string_view text) {
    log_line("info", text);
}

void log_warning(std::string_view text) {
    log_line("warning", text);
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
