#include "extras/real/verify/run/output.hpp"

#include "extras/real/engine/stack_trace.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::real::verify {
namespace {

constexpr std::size_t most_lines = 200;
constexpr std::size_t most_dead_threads = 2;
constexpr std::size_t lines_of_last_words = 3;
constexpr std::size_t longest_last_line = 200;

/// The lines of a stack trace would fill the screen.
bool is_plain(const std::string& line) {
    return !line.empty() && line.front() != ' ' && line.front() != '\t' &&
           !line.starts_with("Picked up JAVA_TOOL_OPTIONS") && !is_unindented_frame(line);
}

bool names_error(std::string_view line) {
    if (line.starts_with("at ") || is_unindented_frame(line)) return false;
    for (const char* word : {"Exception:", "Error:", "error:", "SQLSTATE", "panic"})
        if (line.contains(word)) return true;
    return false;
}

/// True if the output line says that a thread or task has died. Such lines are shown in the failure
/// report, but they do not make a run fail.
bool tells_of_dead_thread(std::string_view line) {
    for (const char* words :
         {"Exception in thread", "exception in thread", "Exception ignored in thread",
          "terminated with exception", "' panicked at", ") panicked at",
          "Task exception was never retrieved", "UnhandledPromiseRejection"})
        if (line.contains(words)) return true;
    return false;
}

}  // namespace

void LastWords::add(const std::string& line) {
    if (is_plain(line)) {
        last_.push_back(line);
        ++lines_since_error_;
    }
    if (last_.size() > lines_of_last_words) last_.pop_front();
    // Some frameworks indent the message, too.
    const std::string words = line.substr(std::min(line.find_first_not_of(" \t"), line.size()));
    if (!names_error(words)) return;
    error_ = words;
    lines_since_error_ = 0;
}

std::vector<std::string> LastWords::lines() const {
    constexpr std::size_t furthest_error = 10;
    std::vector<std::string> all(last_.begin(), last_.end());
    if (!error_.empty() && lines_since_error_ <= furthest_error &&
        std::ranges::none_of(all, names_error))
        all.insert(lines_since_error_ < all.size()
                       ? all.end() - static_cast<std::ptrdiff_t>(lines_since_error_)
                       : all.begin(),
                   error_);
    return all;
}

void Output::on_start() {
    last_ = {};
    tail_.clear();
}

/// Searches the bytes themselves, because lines are cut, and the last one may never end.
bool Output::has_forbidden_text(const std::string& bytes) {
    if (forbidden_ || site_.application.fail_on.empty()) return false;
    tail_ += bytes;
    std::size_t longest = 0;
    for (const std::string& text : site_.application.fail_on) {
        if (!forbidden_ && tail_.contains(text)) forbidden_ = text;
        longest = std::max(longest, text.size());
    }
    tail_.erase(0, tail_.size() - std::min(tail_.size(), longest));
    return forbidden_.has_value();
}

void Output::read(sandbox::Channel& channel, bool is_muted) {
    const std::string& name = site_.name_of(program_);
    std::string bytes = channel.receive();
    std::optional<std::string> wanted = has_forbidden_text(bytes) ? forbidden_ : std::nullopt;
    const bool lacks_break = bytes.empty() ? !buffer_.rest().empty() : !bytes.ends_with('\n');
    const bool is_cut = lacks_break && (wanted || !channel.is_open());
    if (is_cut) bytes += '\n';
    const auto tell_failure = [&](const std::string& line) {
        site_.tell({Happening::Kind::Judged, {}, name, "prints: " + line});
        wanted.reset();
    };
    const std::vector<std::string> lines = buffer_.add(bytes);
    for (const std::string& line : lines) {
        const bool is_unfinished = is_cut && &line == &lines.back();
        const std::string shown = is_unfinished ? site_.secrets.hidden_in_start(line) : line;
        last_.add(shown);
        if (wanted && is_unfinished && line.contains(*wanted))
            unfinished_ = {site_.happenings.size(), line};
        if (wanted && line.contains(*wanted))
            tell_failure(site_.secrets.hidden(shown));
        else if (tells_of_dead_thread(line) && ++dead_threads_ <= most_dead_threads)
            site_.tell({.kind = Happening::Kind::Output,
                        .who = name,
                        .text = shown,
                        .is_thread_death = true});
        else if (is_plain(line) && !is_muted && ++lines_ <= most_lines)
            site_.tell({Happening::Kind::Output, {}, name, shown});
        else
            site_.engine.transcript().add(name, shown);
    }
    if (wanted) tell_failure("..." + site_.secrets.hidden(*wanted));
}

void Output::finish_forbidden_line(sandbox::Channel& channel) {
    if (!unfinished_) return;
    sandbox::World& world = site_.engine.world();
    const Time end = world.now() + milliseconds(1).ns;
    std::string rest;
    try {
        while (!rest.contains('\n') && channel.is_open() && world.now() < end) {
            world.run_until(end);
            rest += channel.receive();
        }
    } catch (const sandbox::Failure&) {
        return;  // The run has its verdict, which later trouble must not replace.
    }
    rest.resize(std::min(rest.find('\n'), rest.size()));
    if (rest.empty()) return;
    Happening& told = site_.happenings.at(unfinished_->happening);
    told.text = "prints: " + site_.secrets.hidden_in_start(unfinished_->text + rest);
    site_.engine.transcript().add("run", told.who + " " + told.text);
}

std::vector<std::string> Output::last_words() const {
    std::vector<std::string> lines = last_.lines();
    for (std::string& line : lines) line = shortened(site_.secrets.hidden(line), longest_last_line);
    return lines;
}

}  // namespace lockstep::real::verify
