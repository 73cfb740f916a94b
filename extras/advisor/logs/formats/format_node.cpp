// The output of Node, or of another program with V8, that runs with --trace-gc or --trace-gc-nvp.
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"

#include <array>
#include <functional>

namespace lockstep::logs {
namespace {

/// "[7:0x1000]   1234 ms: Scavenge ..."
struct V8Line {
    std::string_view isolate;
    Duration up;
    std::string_view message;
};

/// Finds V8's record anywhere in the line, because the program may have printed text without a line
/// end before it. Searches for " ms: ", and reads the uptime and the isolate backwards from there.
std::optional<V8Line> v8_line(std::string_view text) {
    while (const auto message = input::after(text, " ms: ")) {
        std::string_view head = text.substr(0, text.size() - message->size() - 5);
        text = *message;
        std::string_view digits = take_suffix(head, "0123456789");
        const auto up = input::take_decimal(digits);
        take_suffix(head, " ");
        if (!up || take_suffix(head, "]").empty()) continue;
        const std::string_view isolate = take_suffix(head, "0123456789abcdefABCDEFx:");
        if (head.ends_with('[') && mentions(isolate, ":"))
            return V8Line{isolate, input::scaled(*up, input::ns_per_ms), *message};
    }
    return std::nullopt;
}

bool is_v8_collection(std::string_view message) {
    return starts_with_any(message, {"Scavenge ", "Mark-", "Minor Mark-"}) ||
           mentions_any(message, {") -> ", "pause=", "\"pause\":"});
}

/// Reads the milliseconds after `mark`. One of `ends` must follow, or the number may be cut off.
std::optional<Duration> v8_length(std::string_view message, std::string_view mark,
                                  std::initializer_list<std::string_view> ends) {
    while (const auto rest = input::after(message, mark)) {
        message = input::trimmed(*rest);
        const auto number = input::take_decimal(message, false);
        if (number && starts_with_any(message, ends))
            return input::scaled(*number, input::ns_per_ms);
    }
    return std::nullopt;
}

class NodeTrace final : public Format {
public:
    explicit NodeTrace(Measure measure) : measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        auto record = v8_line(text);
        if (!record) return damaged(text, sink);
        while (record) {
            const auto next = v8_line(record->message);
            if (next) record->message.remove_suffix(next->message.size());
            if (is_repeated(*record)) {
                sink.skip("collections that V8 repeated in its report of a crash");
            } else {
                stamp_line({std::nullopt, record->up}, sink);
                if (is_v8_collection(record->message)) collection(record->message, sink);
            }
            record = next;
        }
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        if (!sink.empty())
            sink.note(
                "this log contains only the pauses of collections; code that blocks the event loop "
                "delays a renewal, too");
    }

    static bool has_sizes(std::string_view text) {
        return mentions(text, ") -> ") && mentions(text, ") MB, ");
    }

private:
    static Line damaged(std::string_view text, Sink& sink) {
        if (!has_sizes(text)) return Line::Foreign;
        sink.unreadable("collections without their beginning");
        return Line::Ours;
    }

    void collection(std::string_view message, Sink& sink) const {
        auto length = v8_length(message, " MB,", {" / ", " ms"});
        if (!length) length = v8_length(message, "pause=", {" "});
        if (!length) length = v8_length(message, "\"pause\":", {","});
        if (!length) return sink.unreadable("pauses without a readable length");
        // The steps of incremental marking stop the program, too. V8 logs the longest.
        auto step = v8_length(message, "biggest step", {" ms"});
        if (!step) step = v8_length(message, " incremental_longest_step=", {" "});
        sink.ended(measure_, std::max(*length, step.value_or(*length)));
    }

    /// V8 cuts off the end of the lines that it repeats.
    bool is_repeated(const V8Line& record) {
        if (!is_v8_collection(record.message)) return false;
        const std::string_view figures = record.message.substr(0, record.message.find(" ms"));
        const std::size_t hash =
            std::hash<std::string_view>()(figures) ^ static_cast<std::size_t>(record.up.ns);
        if (std::ranges::contains(latest_, hash)) return true;
        latest_[collections_++ % latest_.size()] = hash;
        return false;
    }

    Measure measure_;
    std::array<std::size_t, 8> latest_{};
    std::size_t collections_ = 0;
};

bool is_node_line(std::string_view line) {
    const auto record = v8_line(line);
    return record ? is_v8_collection(record->message) : NodeTrace::has_sizes(line);
}

}  // namespace

std::string_view node_isolate(std::string_view line) {
    return v8_line(line).value_or(V8Line{}).isolate;
}

const FormatEntry node_format{
    {"node", "Node: --trace-gc", Measure::Pause},
    is_node_line,
    nullptr,
    [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<NodeTrace>(measure);
    },
    "there is no complete line 'Scavenge' or 'Mark-Compact'; run Node with --trace-gc"};

}  // namespace lockstep::logs
