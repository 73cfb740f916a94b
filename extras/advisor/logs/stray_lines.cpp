#include "extras/advisor/logs/stray_lines.hpp"

#include "support/text/utf8.hpp"

#include <utility>

namespace lockstep::logs {
namespace {

/// Replaces each run of bytes outside ASCII by one byte, so that "µs" is the same in any code page.
std::string blurred(std::string_view text) {
    constexpr char any = '\x80';
    std::string out;
    for (const char c : text) {
        const bool is_ascii = static_cast<unsigned char>(c) < 0x80;
        if (is_ascii || !out.ends_with(any)) out += is_ascii ? c : any;
    }
    return out;
}

}  // namespace

StrayLines::StrayLines(const std::string& pattern) {
    if (blurred(pattern) == pattern) return;
    auto exact = LinePattern::compile(pattern);
    auto loose = LinePattern::compile(blurred(pattern));
    if (!exact || !loose) return;
    exact_.emplace(std::move(exact).value());
    blurred_.emplace(std::move(loose).value());
}

void StrayLines::take(const input::LogLine& line) {
    if (text::is_utf8(line.text)) return;
    if (first_ == 0) first_ = line.number;
    if (first_missed_ == 0 && exact_ && blurred_ &&
        exact_->search(line.text) == LinePattern::Outcome::None &&
        blurred_->search(blurred(line.text)) == LinePattern::Outcome::Match)
        first_missed_ = line.number;
}

}  // namespace lockstep::logs
