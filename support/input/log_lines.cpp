#include "support/input/log_lines.hpp"

#include "core/base/format.hpp"
#include "support/input/words.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace lockstep::input {
namespace {

/// Docker splits a line into messages of this size.
constexpr std::size_t docker_part = 16'384;

/// True for ASCII without escape sequences. Every line comes here, so it takes 8 bytes at a time.
bool is_plain_ascii(std::string_view text) {
    if (text.contains('\x1b')) return false;
    std::uint64_t bits = 0;
    for (std::uint64_t word = 0; text.size() >= sizeof word; text.remove_prefix(sizeof word)) {
        std::memcpy(&word, text.data(), sizeof word);
        bits |= word;
    }
    for (const char c : text) bits |= static_cast<unsigned char>(c);
    return (bits & 0x8080'8080'8080'8080) == 0;
}

std::string without_colours(std::string_view text) {
    std::string out;
    for (;;) {
        const std::size_t begin = text.find("\x1b[");
        if (begin == std::string_view::npos) return out.append(text);
        const std::size_t end = text.find_first_not_of("0123456789;", begin + 2);
        const bool code = end != std::string_view::npos && (text[end] == 'm' || text[end] == 'K');
        out += text.substr(0, code ? begin : begin + 1);
        text.remove_prefix(code ? end + 1 : begin + 1);
    }
}

std::string with_plain_spaces(std::string_view text) {
    constexpr std::string_view no_break = "\u00a0";
    std::string out;
    while (const auto rest = after(text, no_break)) {
        out.append(text.substr(0, text.size() - rest->size() - no_break.size())).append(" ");
        text = *rest;
    }
    return out.append(text);
}

/// True if a JSON text ends with a line end, also inside another JSON text.
bool has_escaped_line_end(std::string_view text) {
    return after(text, R"(\n")") || after(text, R"(\\n\)") || after(text, "u005cn");
}

}  // namespace

LogLines::LogLines(LineSource& source)
    : source_(source),
      docker_keeps_ends_(has_escaped_line_end(source.peek(docker_part).substr(0, docker_part))) {}

bool LogLines::next(LogLine& line) {
    while (!failure_) {
        int depth = 0;
        if (!next_inner(line, depth) && !next_outer(line)) {
            if (source_.failure() || !flush_partial()) return false;
            continue;
        }
        line.raw = raw_;
        auto wrapper = depth < limits::wrappers ? wrapper_around(line.text) : std::nullopt;
        if (!wrapper) return true;
        remove(*std::move(wrapper), line, depth + 1);
    }
    return false;
}

bool LogLines::next_outer(LogLine& line) {
    if (!source_.next(raw_)) {
        raw_ = {};
        return false;
    }
    if (!is_plain_ascii(raw_)) {
        cleaned_ = without_colours(raw_);
        // Text that was copied from a web page has no-break spaces. In JSON and EDN they are data.
        if (!after(cleaned_, "{")) cleaned_ = with_plain_spaces(cleaned_);
        raw_ = cleaned_;
    }
    line = {};
    line.text = raw_;
    line.number = source_.number();
    line.after_zeros = source_.after_zeros();
    line.unfinished = source_.unfinished();
    return true;
}

bool LogLines::next_inner(LogLine& line, int& depth) {
    while (!layers_.empty() && layers_.back().taken > layers_.back().text.size())
        layers_.pop_back();
    if (layers_.empty()) return false;
    Layer& layer = layers_.back();
    const std::string_view rest = std::string_view(layer.text).substr(layer.taken);
    line = layer.line;
    line.source = layer.source;
    line.text = rest.substr(0, rest.find('\n'));
    layer.taken += line.text.size() + 1;
    while (line.text.ends_with('\r')) line.text.remove_suffix(1);
    depth = layer.depth;
    return true;
}

std::optional<Wrapper> LogLines::wrapper_around(std::string_view text) const {
    return text.starts_with('{') ? json_wrapper(text) : prefix_wrapper(text, saw_timestamp_);
}

/// Puts the message of the wrapper on the stack, once the message is complete.
void LogLines::remove(Wrapper wrapper, const LogLine& outer, int depth) {
    Layer layer{outer, std::move(wrapper.message), std::string(outer.source), depth};
    if (depth == 1) layer.line.wrapper = wrapper.kind;
    if (!layer.source.empty() && !wrapper.source.empty()) layer.source += ' ';
    layer.source += wrapper.source;
    // The outermost time is the one that every line has.
    if (wrapper.time && !outer.time) {
        layer.line.time = wrapper.has_year ? *wrapper.time : with_year(*wrapper.time);
        layer.line.has_year = wrapper.has_year;
    }
    if (wrapper.kind == WrapperKind::Timestamp) saw_timestamp_ = true;
    if (wrapper.kind == WrapperKind::Docker) {
        if (!wrapper.partial) docker_keeps_ends_ = true;
        if (!docker_keeps_ends_ && layer.text.size() != docker_part) wrapper.partial = false;
    }
    if (wrapper.kind == WrapperKind::Docker || wrapper.kind == WrapperKind::Journal)
        layer.line.unfinished = false;  // the object is complete
    if (!join(layer, wrapper)) return;
    if (layer.text.ends_with('\n')) layer.text.pop_back();
    if (!is_plain_ascii(layer.text)) layer.text = without_colours(layer.text);
    layers_.push_back(std::move(layer));
}

/// Puts the earlier parts of the stream before the text. Returns false if more parts follow.
bool LogLines::join(Layer& layer, const Wrapper& wrapper) {
    if (!wrapper.partial && partial_.empty()) return true;
    Stream stream(layer.depth, layer.source, wrapper.standard_error);
    if (auto earlier = partial_.extract(stream)) {
        Layer& first = earlier.mapped();
        partial_bytes_ -= first.text.size() + first.source.size();
        first.text += layer.text;
        first.line.unfinished = layer.line.unfinished;
        layer = std::move(first);
    }
    if (partial_bytes_ + layer.text.size() > limits::line) failure_ = line_too_long();
    if (!wrapper.partial) return true;
    partial_bytes_ += layer.text.size() + layer.source.size();
    partial_.emplace(std::move(stream), std::move(layer));
    if (partial_.size() > limits::partial_lines)
        failure_ = fmt::format(
            "more than {} containers are in the middle of a line; pass one file for each container",
            limits::partial_lines);
    return false;
}

/// At the end of the file, passes on a line whose last part is missing.
bool LogLines::flush_partial() {
    if (partial_.empty()) return false;
    Layer& layer = layers_.emplace_back(std::move(partial_.begin()->second));
    partial_.erase(partial_.begin());
    partial_bytes_ -= layer.text.size() + layer.source.size();
    layer.line.unfinished = true;
    return true;
}

/// Counts the years of a log that does not name them. A year has a 29 February only if the log has
/// a line of that day. Lines may be out of order by up to a month.
WallTime LogLines::with_year(WallTime in_1972) {
    constexpr std::int64_t ns_per_day = 86'400 * ns_per_s;
    constexpr std::int64_t days_before_1972 = 730;
    constexpr std::int64_t year = 366;
    constexpr std::int64_t leap_day = 59;
    constexpr std::int64_t month = 31;
    const std::int64_t day = in_1972.ns / ns_per_day - days_before_1972;
    if (last_day_ >= 0) {
        const std::int64_t step = (day - last_day_ + year + month) % year - month;
        const std::int64_t reached = last_day_ + step;
        added_days_ += reached - day;
        for (const std::int64_t leap : {leap_day, leap_day + year}) {
            if (last_day_ < leap && leap < reached) --added_days_;
            if (reached < leap && leap < last_day_) ++added_days_;
        }
        added_days_ = std::clamp(added_days_, -year, 100 * year);
    }
    last_day_ = day;
    return WallTime{in_1972.ns + added_days_ * ns_per_day};
}

std::string unwrapped(std::string_view beginning) {
    LineSource source(beginning);
    LogLines lines(source);
    std::string text;
    for (LogLine line; lines.next(line);)
        text.append(line.text).append(line.unfinished ? "" : "\n");
    return text;
}

}  // namespace lockstep::input
