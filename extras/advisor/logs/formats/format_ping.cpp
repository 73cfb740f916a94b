// The output of `ping`: iputils and busybox on Linux, macOS and the BSDs, Windows in English.
#include "core/base/format.hpp"
#include "extras/advisor/logs/formats/ping_gaps.hpp"
#include "extras/advisor/logs/formats/ping_stamps.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::logs {
namespace {

/// Returns the number after the first `mark`.
std::optional<std::uint64_t> number_after(std::string_view text, std::string_view mark) {
    auto rest = input::after(text, mark);
    if (!rest) return std::nullopt;
    const auto number = input::take_decimal(*rest, false);
    return number ? input::whole(*number) : std::nullopt;
}

std::optional<std::uint64_t> sequence_of(std::string_view text) {
    if (const auto n = number_after(text, "icmp_seq=")) return n;
    if (const auto n = number_after(text, "icmp_seq ")) return n;
    return number_after(text, " seq=");
}

bool is_summary(std::string_view text) {
    return text.contains(" packets transmitted") || text.contains("Packets: Sent = ");
}

bool is_unanswered(std::string_view text) {
    for (const std::string_view mark :
         {"Request timeout for icmp_seq", "no answer yet for icmp_seq", "Request timed out.",
          "Destination Host Unreachable", "Destination host unreachable",
          "Destination Net Unreachable", "Destination net unreachable", "Time to live exceeded",
          "General failure", "TTL expired in transit",
          "ping: sendmsg: ", "ping: sendto: ", "ping: connect: "})
        if (text.contains(mark)) return true;
    return text.starts_with("From ") && sequence_of(text);
}

/// True for an answer such as "64 Bytes von a: icmp_seq=1 ttl=64 Zeit=1 ms" or, on Windows,
/// "Antwort von a: Bytes=32 Zeit<1ms TTL=64".
bool is_translated_answer(std::string_view text) {
    if (input::after(text, "time=") || input::after(text, "time<") ||
        input::after(text, "Reply from "))
        return false;
    // A translation may keep "bytes from", but so does a damaged line in English.
    if (const auto hops = input::after(text, " ttl=");
        input::after(text, " bytes from ") &&
        !(hops && std::ranges::any_of(*hops, [](unsigned char c) { return c > 0x7f; })))
        return false;
    const auto values = std::ranges::count_if(text, [](char c) { return c == '=' || c == '<'; });
    const auto hops = input::after(text, " TTL=");
    const bool of_windows = hops && std::ranges::all_of(input::trimmed(*hops), input::is_digit) &&
                            (input::after(text, "=32 ") || input::after(text, "ms TTL="));
    return values == 3 && (of_windows || input::after(text, "icmp_seq="));
}

/// Lockstep could find the times, but would miss the lost packets that other lines report.
std::string translated_ping(std::string_view answer) {
    return fmt::format(
        "this output of ping is not in English; run `LC_ALL=C ping -D HOST`, or Windows in "
        "English. To read only the answers of this file, add --as rtt --unit ms --pattern '{}'",
        input::after(answer, " TTL=") ? R"([=<](\d+)[^=<]*TTL=)" : R"(ttl=\d+[^=]+=([\d.,]+))");
}

class Ping final : public Format {
public:
    Ping(const ReadOptions& options, Measure measure)
        : measure_(measure),
          adds_outages_(measure == Measure::Outage || options.expected),
          stamps_(options.dates) {}

    Line line(std::string_view text, Sink& sink) override {
        take_stamp(text, sink);
        if (text.starts_with("PING ") || text.starts_with("Pinging ") ||
            text.starts_with("PING6")) {
            end_run(sink);
            // iputils counts from 1. The others count from 0, which PingRun also accepts.
            run_ = PingRun(input::after(text, "): ") ? 0 : 1);
            if (text.starts_with("Pinging ")) run_ = PingRun();  // Windows does not count
            return Line::Ours;
        }
        if (is_summary(text)) return summary(text, sink);
        if (is_unanswered(text)) {
            run_.unanswered(sequence_of(text), input::after(text, "Request timed out").has_value());
            return Line::Ours;
        }
        if (text.starts_with("---") || text.starts_with("rtt min/") ||
            text.starts_with("round-trip ") || text.starts_with("Ping statistics for") ||
            text.starts_with("Approximate round trip") || text.starts_with("    Minimum = "))
            return Line::Ours;
        return answer(text, sink);
    }

    void finish(Sink& sink) override {
        end_run(sink);
        if (!gaps_.empty()) report_gaps(sink);
        if (last_answer_ > 0 && measure_ == Measure::Outage)
            sink.explain_empty(
                "no packet was lost, so there are no outages; leave out --as outage");
        else if (summarised_answers_)
            sink.explain_empty(
                "this output of ping has only its summary; run ping without -q or -f");
        else if (!gaps_.empty())
            sink.explain_empty(
                "no packet was answered; to read that as an outage, add --as outage");
        if (duration_.ns > 0 && !sink.has_now()) sink.looked(duration_);
        if (below_ > 0)
            sink.note(fmt::format("{} answer{} with 'time<1ms', counted as 1 ms",
                                  text::grouped(below_), below_ == 1 ? "" : "s"));
    }

private:
    void take_stamp(std::string_view& text, Sink& sink) {
        std::string_view rest = text;
        const auto number = input::take(rest, "[") ? input::take_decimal(rest) : std::nullopt;
        if (number && input::take(rest, "] ")) {  // ping -D
            sink.stamp_in_order(
                {WallTime{input::scaled(*number, input::ns_per_s).ns}, std::nullopt});
            text = rest;
            return;
        }
        if (stamps_.take(text, sink)) return;
        if (const auto wall = input::take_wall_time(text))
            sink.stamp({wall, std::nullopt});
        else
            stamp_line({}, sink);
        // A wrapper or a time may leave its separator behind.
        if (sink.has_now() && !text.starts_with("    Minimum = ")) {
            text = input::trimmed(text);
            for (const std::string_view separator : {"- ", ": ", "| "})
                input::take(text, separator);
        }
    }

    Line answer(std::string_view text, Sink& sink) {
        if (is_translated_answer(text)) {
            sink.refuse(translated_ping(text));
            return Line::Ours;
        }
        const bool from = text.contains(" bytes from ") || input::after(text, "Reply from ");
        if (!from && !(sequence_of(text) && input::after(text, "time="))) return Line::Foreign;
        if (text.contains("(DUP!)")) {
            sink.skip("answers that came twice");
            return Line::Ours;
        }
        last_answer_ = sink.line();
        const bool below = text.contains("time<1ms");
        auto rest = input::after(text, below ? "time<" : "time=");
        const auto length = rest ? input::take_span(*rest) : std::nullopt;
        if (!length) {
            sink.unreadable("answers without a time");
            run_.answered(sequence_of(text), std::nullopt, sink.line());
            return Line::Ours;
        }
        if (below) ++below_;
        const Duration sent = sink.now() - std::clamp(*length, Duration{}, Sink::longest_length);
        run_.answered(sequence_of(text), sink.has_now() ? std::optional(sent) : std::nullopt,
                      sink.line());
        if (measure_ != Measure::Outage) sink.ended(measure_, *length);
        return Line::Ours;
    }

    void report_gaps(Sink& sink) {
        for (const PingGap& gap : gaps_) {
            sink.begin_line(gap.line);
            if (measure_ != Measure::Outage)
                sink.skip("packets that were never answered", gap.packets);
            // A run without any answer may come before the first time in the file.
            const Duration at = gap.at.ns == 0 ? sink.time_axis().first() - gap.length : gap.at;
            if (adds_outages_) sink.at(Measure::Outage, at, gap.length);
        }
        const PingGap& longest = *std::ranges::max_element(gaps_, {}, &PingGap::length);
        sink.note(fmt::format("{} {} got no answer before line {}: the longest outage, about {}",
                              text::grouped(longest.packets),
                              longest.packets == 1 ? "packet" : "packets in a row", longest.line,
                              text::span_text(longest.length)));
        if (assumed_interval_)
            sink.note(
                "the file has no times, so the outages assume ping's default interval and timeout");
        if (adds_outages_) duration_ = std::max(duration_, estimated_);
    }

    Line summary(std::string_view text, Sink& sink) {
        std::uint64_t sent = 0;
        std::uint64_t received = 0;
        Duration took;
        if (const auto n = number_after(text, "Sent = ")) {
            sent = *n;
            received = number_after(text, "Received = ").value_or(0);
        } else {
            std::string_view rest = text;
            const auto first = input::take_decimal(rest, false);
            sent = first ? input::whole(*first).value_or(0) : 0;
            auto second = input::after(text, "transmitted, ");
            const auto number = second ? input::take_decimal(*second, false) : std::nullopt;
            received = number ? input::whole(*number).value_or(0) : 0;
            if (auto time = input::after(text, ", time "))
                if (const auto span = input::take_span(*time);
                    span && *span <= Sink::longest_length * 12 && duration_ < Duration::max() / 4)
                    took = *span;
        }
        duration_ += took;
        summarised_answers_ = summarised_answers_ || received > 0;
        if (received > sent) {
            sink.skip("summaries with more answers than packets");
        } else {
            run_.summary(sent, received, took);
        }
        end_run(sink);
        return Line::Ours;
    }

    void end_run(Sink& sink) {
        PingRun::Outcome outcome = run_.end(sink.line());
        run_ = PingRun();
        for (PingGap& gap : outcome.gaps) {
            if (!gap.after && !gap.before) gap.at = sink.now();
            // In a loop around ping, one outage spans several runs.
            if (!gaps_.empty() && gaps_.back().line > last_answer_) {
                PingGap& open = gaps_.back();
                open.packets += gap.packets;
                open.length = std::min(std::max(open.length, gap.at - open.at) + gap.length,
                                       TimeAxis::longest);
            } else {
                gaps_.push_back(gap);
            }
            assumed_interval_ = assumed_interval_ || outcome.assumed_interval;
        }
        estimated_ = std::min(estimated_ + outcome.took, TimeAxis::longest);
    }

    Measure measure_;
    bool adds_outages_;
    PingStamps stamps_;
    PingRun run_;
    std::vector<PingGap> gaps_;  ///< of runs that have ended
    bool assumed_interval_ = false;
    bool summarised_answers_ = false;
    std::uint64_t last_answer_ = 0;  ///< its line
    std::uint64_t below_ = 0;
    Duration duration_;   ///< according to the summaries
    Duration estimated_;  ///< from the number of packets
};

bool is_ping_line(std::string_view line) {
    if (line.starts_with("PING ") || line.starts_with("Pinging ") || is_summary(line)) return true;
    if (line.contains("icmp_seq")) return true;
    if (input::after(line, " TTL=") && is_translated_answer(line)) return true;
    if (const auto reply = input::after(line, "Reply from "))
        if (input::after(*reply, "TTL=") || input::after(*reply, ": time=") ||
            input::after(*reply, ": time<"))
            return true;
    return line.contains(" bytes from ") && line.contains(" time=");
}

}  // namespace

const FormatEntry ping_format{
    {"ping", "output of ping on Linux, macOS, BSD and Windows", Measure::RoundTrip},
    is_ping_line,
    nullptr,
    [](const ReadOptions& options, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Ping>(options, measure);
    },
    "no line has a round trip; expected lines such as '64 bytes from HOST: icmp_seq=1 time=12 ms'"};

}  // namespace lockstep::logs
