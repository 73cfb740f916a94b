#include "extras/history/read/record_source.hpp"

#include "core/base/format.hpp"
#include "support/input/words.hpp"
#include "support/text/utf8.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::history {
namespace {

std::string_view without_leading(std::string_view text, std::string_view characters) {
    return text.substr(std::min(text.find_first_not_of(characters), text.size()));
}

/// A map begins with a keyword in EDN, and with a quoted text in JSON.
bool looks_like_edn(std::string_view text) {
    text = without_leading(text, " \t\r\n[");
    if (input::take(text, "{")) text = without_leading(text, " \t\r\n,");
    return text.find_first_of(":#;(") == 0;
}

bool looks_like_jepsen_row(std::string_view line) {
    const std::string_view process = input::take_word(line);
    const std::string_view type = input::take_word(line);
    return process.find_first_of(":0123456789") == 0 && (type == ":invoke" || type == ":info");
}

bool is_unfinished_object(std::string_view line) {
    MapSplitter objects(MapSplitter::Syntax::Json);
    objects.add(line, 1, false);
    return objects.next() == Got::Nothing && objects.in_one_operation();
}

/// True for what journalctl and Compose print between the lines of a program.
bool is_remark_of_logger(const input::LogLine& line) {
    if (line.wrapper != input::WrapperKind::None) return line.source.ends_with("systemd[1]");
    std::string_view rest = line.text;
    const std::string_view first = input::take_word(rest);
    return first == "--" || line.text.starts_with("Attaching to ") ||
           (!first.starts_with('{') && rest.starts_with(" exited with code "));
}

std::string lines_of_program(std::string_view beginning) {
    input::LineSource source(beginning);
    input::LogLines lines(source);
    std::string text;
    for (input::LogLine line; lines.next(line);)
        if (!is_remark_of_logger(line)) text.append(line.text).append(line.unfinished ? "" : "\n");
    return text;
}

bool begins_wrapped(std::string_view beginning) {
    input::LineSource source(beginning);
    input::LogLines lines(source);
    for (input::LogLine line; lines.next(line);)
        if (!line.text.empty() && !is_remark_of_logger(line))
            return line.wrapper != input::WrapperKind::None;
    return false;
}

}  // namespace

RecordSource::RecordSource(const HistoryFile& file, std::size_t number)
    : name_(file.name),
      number_(number),
      source_(std::make_unique<input::LineSource>(file.fd, file.name)) {}

void RecordSource::assume(Units units, bool several_clocks) {
    units_ = units;
    json_.count_in(units);
    several_clocks_ = several_clocks;
}

void RecordSource::recognise() {
    std::string beginning(source_->peek(std::size_t{1} << 15));
    if (begins_wrapped(beginning)) {
        wrapped_ = std::make_unique<input::LogLines>(*source_);
        beginning = lines_of_program(beginning);
    }
    const std::string_view text = without_leading(beginning, " \t\r\n");
    const std::string_view first = text.substr(0, text.find('\n'));
    const std::string_view second = without_leading(text.substr(first.size()), " \t\r\n");
    if (looks_like_jepsen_row(first)) {
        form_ = Form::JepsenRows;
    } else if (looks_like_edn(text)) {
        form_ = Form::Edn;
        maps_ = MapSplitter(MapSplitter::Syntax::Edn);
    } else {
        const bool indented = second.starts_with('"') && is_unfinished_object(first);
        form_ = text.starts_with('[') || indented ? Form::JsonObjects : Form::JsonLines;
        if (!input::after(first, "\"") && input::after(first, "jepsen"))
            refuse(1, "this looks like Jepsen's log; pass the history.edn beside it");
    }
}

bool RecordSource::next() {
    if (form_ == Form::Unknown) recognise();
    const bool in_lines = form_ == Form::JsonLines || form_ == Form::JepsenRows;
    while (!error_) {
        Got got = in_lines ? Got::Nothing : maps_.next();
        if (got == Got::Bad) {
            refuse(maps_.line(), maps_.problem());
        } else if (got == Got::Record) {
            got = read_map();
        } else if (!next_text()) {
            finish();
            break;
        } else if (in_lines) {
            got = read_line();
        } else {
            maps_.add(line_.text, line_.number, !source_->continues());
        }
        if (got != Got::Record) continue;
        begun_ = true;
        last_time_ = record_.time;
        record_.line = line_of_file(number_, record_.line);
        return true;
    }
    return false;
}

/// Reads the next line, or part of a long line, into `line_`.
bool RecordSource::next_text() {
    if (wrapped_) {
        if (!wrapped_->next(line_)) return false;
        if (is_remark_of_logger(line_)) line_.text = {};
    } else {
        const bool same_line = source_->continues();
        if (!source_->next_part(line_.text)) return false;
        line_.number = source_->number();
        line_.unfinished = source_->unfinished();
        line_.after_zeros = source_->after_zeros() && !same_line;
    }
    if (!line_.after_zeros) return true;
    if (line_.text.empty() && line_.unfinished)
        cut_off(line_.number);
    else if (!begun_)
        warn("leading-zeros", line_.number,
             "the file begins with zero bytes, so its first lines may be missing");
    else
        refuse(line_.number,
               "found zero bytes, so lines may be missing here; to judge the rest, remove the "
               "zeros with tr -d '\\0'");
    return !error_;
}

Got RecordSource::read_line() {
    if (source_->continues() || line_.text.size() > input::limits::record)
        return refuse(line_.number,
                      fmt::format("this line is longer than {} MiB; expected one operation a line",
                                  input::limits::record / input::limits::mebibyte));
    if (form_ == Form::JsonLines) return read_json_line();
    const Got got = edn_.read_row(line_.text, record_);
    return got == Got::Bad && line_.unfinished ? cut_off(line_.number)
                                               : from_jepsen(got, line_.text, line_.number);
}

Got RecordSource::read_json_line() {
    const std::uint64_t number = line_.number;
    if (line_.unfinished && is_unfinished_object(line_.text)) return cut_off(number);
    const Got got = read_json(line_.text, number);
    if (got != Got::Bad || !is_unfinished_object(line_.text)) return got;
    auto error = std::exchange(error_, std::nullopt);
    // A container runtime ends the half line of a killed process like any other line.
    if (wrapped_ && only_blank_lines_follow()) return cut_off(number);
    if (error) error->message += "; if a killed process cut this line off, remove it";
    error_ = std::move(error);
    return Got::Bad;
}

bool RecordSource::only_blank_lines_follow() {
    while (next_text())
        if (!input::trimmed(line_.text).empty()) return false;
    return !error_;
}

Got RecordSource::read_map() {
    if (form_ == Form::JsonObjects) return read_json(maps_.map(), maps_.line());
    return from_jepsen(edn_.read_map(maps_.map(), record_), maps_.map(), maps_.line());
}

Got RecordSource::read_json(std::string_view text, std::uint64_t line) {
    record_.line = line;
    const Got got = json_.read(text, record_, header_);
    if (got == Got::Header) {
        header_.line = line;
        if (begun_)
            return refuse(
                line,
                "found lockstep_history after an operation; expected it only in the first line");
    }
    if (got != Got::Bad) return got;
    const Problem& problem = json_.problem();
    const std::string_view before = text.substr(0, static_cast<std::size_t>(problem.column - 1));
    // A cut may have split the last character.
    const bool is_misencoded = !text::is_utf8(text) && !is_unfinished_object(text);
    return refuse(line + static_cast<std::uint64_t>(std::ranges::count(before, '\n')),
                  is_misencoded ? source_->not_utf8() : problem.message,
                  form_ == Form::JsonLines && !wrapped_ ? problem.column : 0);
}

Got RecordSource::from_jepsen(Got got, std::string_view text, std::uint64_t line) {
    if (got == Got::Bad)
        return refuse(line, text::is_utf8(text) ? edn_.problem().message : source_->not_utf8());
    if (got != Got::Record) return got;
    record_.line = line;
    if (record_.time > INT64_MAX / units_.of_time())
        return refuse(line, ":time: too large for this --time-unit; Jepsen writes nanoseconds");
    record_.time *= units_.of_time();
    if (!several_clocks_ && !order_.place(record_, edn_.index()))
        return refuse(line, fmt::format("time goes back by {}, and no :index confirms this order; "
                                        "sort the lines by time, or add --clock-error if the times "
                                        "come from several clocks",
                                        span_text(order_.step_back())));
    last_time_ = record_.time;
    if (order_.step_back() > 0)
        warn("time-order", line, ":time goes back; as in Jepsen, the order of the lines counts");
    if (!has_times())
        warn("no-times", line, "the history has no times, so each line counts as 1 ns");
    if (edn_.has_keys())
        warn("independent-keys", line, "each key in :value [key value] counts as a separate lock");
    return got;
}

void RecordSource::finish() {
    if (error_) return;
    if (const auto& failure = wrapped_ ? wrapped_->failure() : source_->failure())
        refuse(source_->number() + (source_->continues() ? 0 : 1), *failure);
    else if ((line_.unfinished || wrapped_) && maps_.in_one_operation())
        cut_off(maps_.line());
    else if (maps_.in_map())
        refuse(maps_.line(), "the operation that begins here has no end; is a } missing?");
    else if (maps_.in_list())
        cut_off(line_.number);
}

Got RecordSource::cut_off(std::uint64_t line) {
    warn("cut-off", line,
         "the last line is cut off, as if the process was killed; only the complete operations "
         "before the cut are judged");
    return Got::Nothing;
}

void RecordSource::warn(std::string_view kind, std::uint64_t line, std::string_view text) {
    if (std::ranges::contains(warnings_, kind, &Warning::kind)) return;
    warnings_.push_back(
        {std::string(kind), {last_time_, std::string(text), {line_of_file(number_, line)}}});
}

Got RecordSource::refuse(std::uint64_t line, std::string message, int column) {
    error_ = Error{std::move(message), name_,
                   static_cast<int>(std::min<std::uint64_t>(line, INT32_MAX)), column};
    return Got::Bad;
}

}  // namespace lockstep::history
