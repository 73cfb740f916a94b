// The output of fio, from which only the percentiles of syncs are read.
#include "extras/advisor/logs/series/format.hpp"

#include <algorithm>

namespace lockstep::logs {
namespace {

/// Finds a unit in the line: "(nsec)", "(usec)", "(msec)" or "(sec)".
std::optional<std::int64_t> unit_of(std::string_view text) {
    if (text.contains("(nsec)")) return 1;
    if (text.contains("(usec)")) return input::ns_per_us;
    if (text.contains("(msec)")) return input::ns_per_ms;
    if (text.contains("(sec)")) return input::ns_per_s;
    return std::nullopt;
}

struct Percentile {
    std::uint64_t ppm;
    Duration value;
};

class Fio final : public Format {
public:
    explicit Fio(Measure measure) : measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        const std::string_view words = input::trimmed(text);
        if (in_percentiles_) {
            if (words.starts_with('|')) {
                percentiles(words, sink);
                return Line::Ours;
            }
            in_percentiles_ = false;
        }
        if (words.starts_with("sync (")) {
            unit_ = unit_of(words);
            max_ = value_after(words, "max=");
            return Line::Ours;
        }
        if (words.starts_with("sync percentiles (")) {
            in_percentiles_ = true;
            percentile_unit_ = unit_of(words);
            return Line::Ours;
        }
        if (words.contains(" percentiles (")) {
            sink.skip("blocks of percentiles about reads or writes, not syncs");
            return Line::Ours;
        }
        if (words.starts_with("issued rwts:")) {
            issued(words, sink);
            return Line::Ours;
        }
        if (const auto run = input::after(words, "run="); run && words.contains("msec")) {
            std::string_view rest = *run;
            if (const auto number = input::take_decimal(rest, false))
                looked_ = std::max(looked_, input::scaled(*number, input::ns_per_ms));
        }
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        if (!all_.empty() && looked_.ns > 0) sink.looked(looked_);
        for (const auto& bucket : all_)
            sink.bucket(measure_, bucket.above, bucket.up_to, bucket.count);
        if (!all_.empty() && !found_.empty())
            sink.unreadable("jobs without the number of their syncs");
        if (all_.empty() && !found_.empty())
            sink.refuse(
                "the number of syncs is missing; expected a line 'issued rwts: total=...' after "
                "the percentiles");
        else if (!all_.empty())
            sink.note(
                "the file does not say how the lengths are distributed between two percentiles");
    }

private:
    std::optional<Duration> value_after(std::string_view text, std::string_view mark) const {
        auto rest = input::after(text, mark);
        const auto number = rest ? input::take_decimal(*rest, false) : std::nullopt;
        if (!number || !unit_) return std::nullopt;
        // "12.3k" means 12,300.
        const std::int64_t k = rest->starts_with('k') || rest->starts_with('K') ? 1'000 : 1;
        return input::scaled(*number, *unit_ * k);
    }

    /// Reads a line of percentiles: "|  1.00th=[  123],  5.00th=[ 1234],".
    void percentiles(std::string_view text, Sink& sink) {
        text.remove_prefix(1);
        for (;;) {
            text = input::trimmed(text);
            input::take(text, ",");
            text = input::trimmed(text);
            if (text.empty()) return;
            const auto share = input::take_decimal(text, false);
            if (!share || !input::take(text, "th=["))
                return sink.unreadable("incomplete lines about percentiles");
            text = input::trimmed(text);
            const auto value = input::take_decimal(text, false);
            text = input::trimmed(text);
            if (!value || !input::take(text, "]"))
                return sink.refuse(
                    "a percentile is incomplete; expected a text such as '99.00th=[ 1234]'");
            const Duration length =
                input::scaled(*value, percentile_unit_.value_or(input::ns_per_us));
            const auto ppm = static_cast<std::uint64_t>(input::scaled(*share, 10'000).ns);
            const bool wrong =
                ppm > 1'000'000 || length.ns < 0 || length > Sink::longest_length ||
                (!found_.empty() && (length < found_.back().value || ppm < found_.back().ppm));
            if (wrong)
                return sink.refuse(
                    "expected percentiles from 0 to 100 with their lengths, both in ascending "
                    "order");
            found_.push_back({ppm, length});
        }
    }

    /// The line "issued rwts: total=0,1000,0,1000 short=..." ends a job. Its fourth number counts
    /// the syncs.
    void issued(std::string_view text, Sink& sink) {
        auto rest = input::after(text, "total=");
        std::uint64_t syncs = 0;
        for (int i = 0; rest && i < 4; ++i) {
            const auto number = input::take_decimal(*rest, false);
            if (!number) break;
            if (i == 3) syncs = input::whole(*number).value_or(0);
            input::take(*rest, ",");
        }
        if (found_.empty()) return;
        if (syncs == 0 || syncs > std::uint64_t{1} << 48)
            return sink.refuse(
                "the number of syncs is missing; expected it as the fourth number of 'issued rwts: "
                "total='");
        Duration above;
        std::uint64_t counted = 0;
        for (const Percentile& p : found_) {
            const auto up_to = static_cast<std::uint64_t>(static_cast<unsigned __int128>(syncs) *
                                                          p.ppm / 1'000'000);
            if (p.value > above && up_to > counted) {
                all_.push_back({above, p.value, up_to - counted});
                above = p.value;
                counted = up_to;
            }
        }
        const Duration end = max_ ? std::max(*max_, above + Duration{1}) : Duration::max();
        if (counted < syncs) all_.push_back({above, end, syncs - counted});
        found_.clear();
        max_.reset();
    }

    Measure measure_;
    bool in_percentiles_ = false;
    std::optional<std::int64_t> unit_;
    std::optional<std::int64_t> percentile_unit_;
    std::optional<Duration> max_;
    std::vector<Percentile> found_;
    std::vector<Bucket> all_;
    Duration looked_;
};

bool is_fio_line(std::string_view line) {
    const auto words = input::trimmed(line);
    return words.starts_with("sync percentiles (") || words.starts_with("issued rwts:") ||
           words.starts_with("fsync/fdatasync/sync_file_range") ||
           words.starts_with("clat percentiles (") ||
           (words.starts_with("fio-") && words.size() < 40);
}

}  // namespace

const FormatEntry fio_format{
    {"fio", "the output of fio, run with --fdatasync=1", Measure::DiskSync},
    is_fio_line,
    nullptr,
    [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Fio>(measure);
    },
    "there is no block 'sync percentiles'; run fio with --fdatasync=1"};

}  // namespace lockstep::logs
