#include "support/input/line_source.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <array>

namespace lockstep::input {
namespace {

bool mostly_lone_returns(std::string_view text) {
    if (!text.contains('\r')) return false;
    std::ptrdiff_t lone = 0;
    for (std::size_t i = 1; i < text.size(); ++i)
        if (text[i - 1] == '\r' && text[i] != '\r' && text[i] != '\n') ++lone;
    return lone > 0 && lone >= std::ranges::count(text, '\n');
}

std::size_t leading_zeros(std::string_view text) {
    static constexpr std::array<char, 256> zeros{};
    std::size_t count = 0;
    while (text.substr(count).starts_with({zeros.data(), zeros.size()})) count += zeros.size();
    return std::min(text.find_first_not_of('\0', count), text.size());
}

}  // namespace

std::string line_too_long() {
    return fmt::format("this line is longer than {} MiB; expected a log with shorter lines",
                       limits::line / limits::mebibyte);
}

void LineSource::begin() {
    constexpr std::size_t sample = std::size_t{1} << 14;
    begun_ = true;
    skip_padding();
    while (unread().size() < sample && fill()) {
    }
    return_ends_line_ = mostly_lone_returns(unread().substr(0, sample));
    if (return_ends_line_) convert_returns(begin_);
}

std::string_view LineSource::peek(std::size_t size) {
    if (!begun_) begin();
    while (unread().size() < size && fill()) {
    }
    return unread();
}

bool LineSource::next_within(std::string_view& line, bool in_parts) {
    if (!begun_) begin();
    if (failure_) return false;
    if (!continues_) skip_padding();
    const std::size_t most = in_parts ? limits::record : longest_line;
    std::size_t end = unread().find('\n');
    while (end == std::string_view::npos && unread().size() <= most) {
        const std::size_t scanned = unread().size();
        if (!fill()) break;
        end = unread().find('\n', scanned);
    }
    line = unread().substr(0, end);
    const bool is_long = line.size() > most;
    if (is_long && !in_parts) failure_ = line_too_long();
    if (!failure_ && !continues_) failure_ = text::refuse_wide_line(line, text_.origin());
    if (failure_) return false;
    const bool last = end == std::string_view::npos && !is_long;
    if (last && (failure() || (line.empty() && zeros_before_ <= number_))) return false;
    unfinished_ = last;
    if (!continues_) ++number_;
    continues_ = is_long;
    line = line.substr(0, most);
    begin_ += line.size() + (last || is_long ? 0 : 1);
    while (!is_long && line.ends_with('\r')) line.remove_suffix(1);
    return true;
}

bool LineSource::fill() {
    buffer_.erase(0, begin_);
    begin_ = 0;
    const std::size_t had = buffer_.size();
    if (!text_.append_to(buffer_)) return false;
    if (return_ends_line_) convert_returns(had);
    return true;
}

/// Turns "\r" and "\r\n" into "\n".
void LineSource::convert_returns(std::size_t from) {
    std::size_t to = from;
    for (const char c : std::string_view(buffer_).substr(from)) {
        if (c != '\n' || !after_return_) buffer_[to++] = c == '\r' ? '\n' : c;
        after_return_ = c == '\r';
    }
    buffer_.resize(to);
}

void LineSource::skip_padding() {
    constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
    for (;;) {
        while (unread().size() < byte_order_mark.size() && fill()) {
        }
        if (unread().starts_with('\0')) {
            begin_ += leading_zeros(unread());
            zeros_before_ = number_ + 1;
        } else if (unread().starts_with(byte_order_mark)) {
            begin_ += byte_order_mark.size();
        } else {
            return;
        }
    }
}

}  // namespace lockstep::input
