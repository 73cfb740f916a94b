#include "extras/real/verify/model/fault_text.hpp"

#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "sim/fault.hpp"
#include "support/text/lengths.hpp"

#include <algorithm>
#include <charconv>

namespace lockstep::real::verify {
namespace {

/// In the order of Moment.
constexpr std::array<std::string_view, 6> moment_names{"send",  "receive", "request",
                                                       "reply", "start",   "connect"};
constexpr Duration longest_fault = seconds(3'600) * 720;

template <class Range, class Projection = std::identity>
std::optional<std::size_t> place_in(const Range& all, const std::string& name, Projection of = {}) {
    const auto found = std::ranges::find(all, name, of);
    if (found == all.end()) return std::nullopt;
    return static_cast<std::size_t>(found - all.begin());
}

/// Returns zero for anything but a positive number.
std::uint32_t count_in(const std::string& word) {
    std::uint32_t number = 0;
    const char* const end = word.data() + word.size();
    return std::from_chars(word.data(), end, number).ptr == end ? number : 0;
}

bool fits_its_moment(const RequestFault& fault) {
    if (fault.delay != Duration())
        return (is_outage(fault.kind) || fault.kind == FaultKind::Vanish) && fault.has_place();
    if (fault.moment == Moment::Start) return is_skew(fault.kind);
    if (fault.moment == Moment::Connect) return is_outage(fault.kind);
    return fault.is_at_send() ? traits_of(fault.kind).at_send : traits_of(fault.kind).at_receive;
}

}  // namespace

std::optional<RequestFault> if_possible(const RequestFault& fault) {
    const auto is_length = [](Duration span) {
        return span >= Duration() && span <= longest_fault;
    };
    const bool is_possible = fits_its_moment(fault) && fault.number > 0 && is_length(fault.lasts) &&
                             is_length(fault.delay) &&
                             (!fault.strikes_all || is_outage(fault.kind));
    return is_possible ? std::optional(fault) : std::nullopt;
}

std::string text_of(const RequestFault& fault, const std::vector<std::string>& programs) {
    return fmt::format("{} at {} {} of {}{}{}{}", traits_of(fault.kind).own_name,
                       moment_names.at(static_cast<std::size_t>(fault.moment)), fault.number,
                       programs.at(fault.program),
                       fault.lasts == Duration() ? ""
                                                 : (fault.kind == FaultKind::Deploy ? " after "
                                                    : is_skew(fault.kind)           ? " by "
                                                                                    : " for ") +
                                                       sim::to_string(fault.lasts),
                       fault.delay == Duration() ? "" : " delayed " + sim::to_string(fault.delay),
                       fault.strikes_all ? " everywhere" : "");
}

std::optional<RequestFault> fault_in(const std::string& text,
                                     const std::vector<std::string>& programs) {
    std::vector<std::string> words = words_in(text);
    const bool strikes_all = !words.empty() && words.back() == "everywhere";
    if (strikes_all) words.pop_back();
    std::optional<Duration> delay = Duration();
    if (words.size() >= 8 && words[words.size() - 2] == "delayed") {
        delay = text::read_length(words.back());
        words.resize(words.size() - 2);
    }
    const bool has_length =
        words.size() == 8 && (words[6] == "for" || words[6] == "after" || words[6] == "by");
    if ((words.size() != 6 && !has_length) || words[1] != "at" || words[4] != "of")
        return std::nullopt;
    const auto kind = place_in(fault_table, words[0], &FaultTraits::own_name);
    const auto moment = place_in(moment_names, words[2]);
    const auto program = place_in(programs, words[5]);
    const std::optional<Duration> lasts = has_length ? text::read_length(words[7]) : Duration();
    if (!kind || !moment || !program || !lasts || !delay) return std::nullopt;
    return if_possible({static_cast<FaultKind>(*kind), *program, static_cast<Moment>(*moment),
                        count_in(words[3]), *lasts, strikes_all, *delay});
}

std::string text_of(const Turn& turn, const std::vector<std::string>& programs) {
    return fmt::format("{} {}", programs.at(turn.program), turn.send);
}

std::optional<Turn> turn_in(const std::string& text, const std::vector<std::string>& programs) {
    const std::vector<std::string> words = words_in(text);
    const auto program = words.size() == 2 ? place_in(programs, words[0]) : std::nullopt;
    if (!program || count_in(words[1]) == 0) return std::nullopt;
    return Turn{*program, count_in(words[1])};
}

}  // namespace lockstep::real::verify
