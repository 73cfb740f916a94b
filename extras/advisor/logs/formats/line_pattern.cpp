#include "extras/advisor/logs/formats/line_pattern.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <array>
#include <utility>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

namespace lockstep::logs {
namespace {

template <class Object>
using PcreOwner = std::unique_ptr<Object, void (*)(Object*)>;

PCRE2_SPTR pcre_text(std::string_view text) {
    return reinterpret_cast<PCRE2_SPTR>(text.data());
}

}  // namespace

struct LinePattern::State {
    PcreOwner<pcre2_code> code{nullptr, pcre2_code_free};
    /// PCRE2 limits the work for each place where a match may begin. This form tries all places in
    /// one attempt, so that the limit holds for a whole long line. It is slower.
    PcreOwner<pcre2_code> anchored{nullptr, pcre2_code_free};
    PcreOwner<pcre2_match_data> match{nullptr, pcre2_match_data_free};
    PcreOwner<pcre2_match_context> limits{pcre2_match_context_create(nullptr),
                                          pcre2_match_context_free};
    std::string_view line;
    /// The steps that lines may still take beyond the usual. Each line adds a few.
    std::int64_t spare_steps = 3'000'000;
};

LinePattern::LinePattern(std::unique_ptr<State> state) : state_(std::move(state)) {}
LinePattern::LinePattern(LinePattern&&) noexcept = default;
LinePattern& LinePattern::operator=(LinePattern&&) noexcept = default;
LinePattern::~LinePattern() = default;

Result<LinePattern> LinePattern::compile(const std::string& text) {
    auto state = std::make_unique<State>();
    int error = 0;
    PCRE2_SIZE offset = 0;
    state->code.reset(
        pcre2_compile(pcre_text(text), text.size(), PCRE2_DUPNAMES, &error, &offset, nullptr));
    if (!state->code) {
        std::array<PCRE2_UCHAR, 256> why{};
        pcre2_get_error_message(error, why.data(), why.size());
        return Error{fmt::format("--pattern: {} at character {}; expected a regular expression "
                                 "such as 'stalled for (\\d+ms)'",
                                 reinterpret_cast<const char*>(why.data()), offset),
                     "", 0, 0};
    }
    const std::string whole_line = "(?s:.*?)(?:" + text + ")";
    state->anchored.reset(pcre2_compile(pcre_text(whole_line), whole_line.size(),
                                        PCRE2_DUPNAMES | PCRE2_ANCHORED | PCRE2_NO_AUTO_POSSESS,
                                        &error, &offset, nullptr));
    state->match.reset(pcre2_match_data_create_from_pattern(state->code.get(), nullptr));
    constexpr std::uint32_t most_kibibytes = 65'536;
    pcre2_set_heap_limit(state->limits.get(), most_kibibytes);
    return LinePattern(std::move(state));
}

LinePattern::Outcome LinePattern::search(std::string_view line) {
    constexpr std::size_t longest_usual_line = 4'096;
    if (line.empty()) return Outcome::None;
    const bool is_long = line.size() > longest_usual_line && state_->anchored;
    const auto size = static_cast<std::int64_t>(line.size());
    const std::int64_t most_steps = 10'000'000 + 16 * size;
    state_->line = line;
    state_->spare_steps += 1'000;
    // PCRE2 does not say how many steps it took, so the limit rises until it is enough. Work that
    // grows with the square of the length is usual.
    std::int64_t limit = std::min(10'000 + size * size, most_steps);
    int result = 0;
    while (true) {
        pcre2_set_match_limit(state_->limits.get(), static_cast<std::uint32_t>(limit));
        result = pcre2_match((is_long ? state_->anchored : state_->code).get(), pcre_text(line),
                             line.size(), 0, 0, state_->match.get(), state_->limits.get());
        if (result != PCRE2_ERROR_MATCHLIMIT || limit == most_steps) break;
        state_->spare_steps -= limit;
        if (state_->spare_steps < 0) break;
        limit = std::min(limit * 4, most_steps);
    }
    if (result == PCRE2_ERROR_NOMATCH) return Outcome::None;
    return result < 0 ? Outcome::TooMuchWork : Outcome::Match;
}

std::optional<std::string_view> LinePattern::group(std::size_t number) const {
    const PCRE2_SIZE* bounds = pcre2_get_ovector_pointer(state_->match.get()) + 2 * number;
    if (bounds[0] == PCRE2_UNSET) return std::nullopt;
    return state_->line.substr(bounds[0], bounds[1] - bounds[0]);
}

std::vector<std::string> LinePattern::names() const {
    std::uint32_t groups = 0;
    std::uint32_t named = 0;
    std::uint32_t entry_size = 0;
    PCRE2_SPTR entry = nullptr;
    pcre2_pattern_info(state_->code.get(), PCRE2_INFO_CAPTURECOUNT, &groups);
    pcre2_pattern_info(state_->code.get(), PCRE2_INFO_NAMECOUNT, &named);
    pcre2_pattern_info(state_->code.get(), PCRE2_INFO_NAMEENTRYSIZE, &entry_size);
    pcre2_pattern_info(state_->code.get(), PCRE2_INFO_NAMETABLE, static_cast<void*>(&entry));
    std::vector<std::string> all(groups + 1);
    // An entry is the number of the group in two bytes, and then its name.
    for (; named > 0; --named, entry += entry_size)
        all.at(std::size_t{entry[0]} << 8 | entry[1]) = reinterpret_cast<const char*>(entry + 2);
    return all;
}

}  // namespace lockstep::logs
