#include "tools/cli/progress.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace lockstep::cli {
namespace {

constexpr std::uint64_t bar_width = 24;

std::string left_text(const harness::ExploreProgress& progress) {
    const std::uint64_t done_now = progress.done - progress.resumed;
    if (done_now == 0 || progress.done >= progress.total) return "";
    const auto elapsed = static_cast<std::uint64_t>(progress.elapsed.count());
    std::uint64_t left = elapsed * (progress.total - progress.done) / done_now;
    if (progress.budget.count() > 0) {
        const auto budget = static_cast<std::uint64_t>(progress.budget.count());
        left = std::min(left, budget > elapsed ? budget - elapsed : 0);
    }
    return fmt::format(
        ", {} left", text::long_span_text(lockstep::milliseconds(static_cast<std::int64_t>(left))));
}

}  // namespace

Progress::Progress(std::string command, const char* unit)
    : command_(std::move(command)), unit_(unit) {}

void Progress::enter(const std::string& stage) {
    stage_ = stage;
    if (entered_.insert(stage).second) line_.hurry();
}

void Progress::show(const harness::ExploreProgress& progress) {
    if (!line_.due()) return;
    const auto ms =
        std::max<std::uint64_t>(static_cast<std::uint64_t>(progress.elapsed.count()), 1);
    const std::uint64_t each_minute = (progress.done - progress.resumed) * 60'000 / ms;
    const bool is_slow = each_minute < 120;
    std::string text = fmt::format("{} of {} {}", text::grouped(progress.done),
                                   text::grouped(progress.total), unit_);
    if (each_minute > 0)
        text += fmt::format(", {} a {}", text::grouped(is_slow ? each_minute : each_minute / 60),
                            is_slow ? "minute" : "second");
    text += left_text(progress);
    if (failures_ > 0) text += fmt::format(", {} failed", text::grouped(failures_));
    if (!stage_.empty()) text = fmt::format("{}: {}", stage_, text);
    if (!line_.on_terminal()) {
        line_.show(fmt::format("{}: {}", command_, text));
        return;
    }
    const std::uint64_t filled =
        progress.total == 0 ? 0 : progress.done * bar_width / progress.total;
    line_.show(fmt::format("[{}{}] {}", std::string(filled, '#'),
                           std::string(bar_width - filled, '.'), text));
}

}  // namespace lockstep::cli
