#include "extras/advisor/logs/tables/missing_answers.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::logs::table {

void MissingAnswers::see(WallTime at, bool has_value) {
    // This bounds the memory. A gap at the end of a batch counts as two.
    constexpr std::size_t batch = 250'000;
    if (samples_.size() == batch) measure_gaps();
    samples_.push_back({at, has_value});
}

void MissingAnswers::measure_gaps() {
    std::ranges::stable_sort(
        samples_, {}, [](const Sample& one) { return std::pair{one.at.ns, !one.has_value}; });
    samples_.erase(std::ranges::unique(samples_, {}, &Sample::at).begin(), samples_.end());
    for (std::size_t from = 0, to = 0; from < samples_.size(); from = ++to) {
        while (to + 1 < samples_.size() && !samples_[to].has_value) ++to;
        // A single empty row at the start only says when the observation began.
        if (to <= 1) continue;
        const Duration gap = samples_[to].at - samples_[from].at;
        total_ += gap;
        if (gap > longest_) longest_from_ = samples_[from].at;
        longest_ = std::max(longest_, gap);
    }
    samples_.clear();
}

void MissingAnswers::finish(Sink& sink) {
    measure_gaps();
    if (total_.ns == 0) return;
    sink.note(fmt::format(
        "{} of round trips have no value ({}from {}), which may be an outage; if so, add it "
        "with --outages",
        text::span_text(total_),
        total_ == longest_ ? ""
                           : fmt::format("the longest gap has {}, ", text::span_text(longest_)),
        input::wall_time_text(longest_from_)));
}

}  // namespace lockstep::logs::table
