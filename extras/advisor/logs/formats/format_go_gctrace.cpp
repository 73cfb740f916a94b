// The output of a Go program that runs with GODEBUG=gctrace=1.
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"

namespace lockstep::logs {
namespace {

/// The beginning of a line, such as "gc 12 @3.456s 2%: ". take_head() removes it.
struct Head {
    Duration at;
};
std::optional<Head> take_head(std::string_view& text) {
    std::string_view rest = text;
    if (!input::take(rest, "gc ") || !input::take_decimal(rest, false) || !input::take(rest, " @"))
        return std::nullopt;
    const auto at = input::take_decimal(rest, false);
    if (!at || !input::take(rest, "s ")) return std::nullopt;
    if (!input::take_decimal(rest, false) || !input::take(rest, "%:")) return std::nullopt;
    text = input::trimmed(rest);
    return Head{input::scaled(*at, input::ns_per_s)};
}

/// Like take_head(), but the program's own output may stand before the head.
std::optional<Head> find_head(std::string_view& text) {
    for (std::size_t at = text.find("gc "); at < text.size(); at = text.find("gc ", at + 1)) {
        std::string_view rest = text.substr(at);
        if (const auto head = take_head(rest)) {
            text = rest;
            return head;
        }
    }
    return std::nullopt;
}

class GoGctrace final : public Format {
public:
    explicit GoGctrace(Measure measure) : measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        if (text.starts_with("scvg") || text.starts_with("pacer: ") ||
            text.starts_with("gc forced") || text.starts_with("GC forced"))
            return Line::Ours;
        std::string_view rest = text;
        auto head = find_head(rest);
        if (!head) {
            if (!(text.starts_with("gc ") && mentions(text, " @")) &&
                !mentions(text, " ms clock, "))
                return Line::Foreign;
            sink.unreadable("incomplete lines about collections");
            return Line::Ours;
        }
        for (; head; head = find_head(rest)) {
            stamp_line({std::nullopt, head->at}, sink);
            phases(rest, sink);
        }
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        if (!sink.empty())
            sink.note(
                "a collection stops all goroutines in two phases, which count as one stop; this "
                "log does not show pauses that the operating system causes");
    }

private:
    void phases(std::string_view rest, Sink& sink) {
        // Sweep termination + concurrent marking + mark termination.
        std::vector<input::Decimal>& parts = parts_;
        parts.clear();
        do {
            const auto part = input::take_decimal(rest, false);
            if (!part) break;
            parts.push_back(*part);
        } while (input::take(rest, "+"));
        if (!rest.starts_with(" ms clock")) {
            sink.unreadable("incomplete lines about collections");
        } else if (parts.size() != 3) {
            sink.unreadable("collections without three phases, as in Go before 1.6");
        } else {
            const Duration first = input::scaled(parts.front(), input::ns_per_ms);
            const Duration last = input::scaled(parts.back(), input::ns_per_ms);
            if (first.ns < 0 || last.ns < 0)
                sink.refuse("a phase of a collection has a negative length");
            else
                sink.began(measure_, first > Sink::longest_length || last > Sink::longest_length
                                         ? Duration::max()
                                         : first + last);
        }
    }

    Measure measure_;
    std::vector<input::Decimal> parts_;
};

bool is_go_gctrace_line(std::string_view line) {
    return find_head(line).has_value();
}

}  // namespace

const FormatEntry go_gctrace_format{
    {"go-gctrace", "Go: GODEBUG=gctrace=1", Measure::Pause},
    is_go_gctrace_line,
    nullptr,
    [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<GoGctrace>(measure);
    },
    "there is no complete line 'gc N @Ts P%: a+b+c ms clock'"};

}  // namespace lockstep::logs
