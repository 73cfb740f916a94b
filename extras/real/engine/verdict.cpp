#include "extras/real/engine/verdict.hpp"

#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

namespace lockstep::real {
namespace {

struct OutcomeName {
    std::string_view name;
    std::string_view words;
};

/// In the order of Outcome.
constexpr std::array<OutcomeName, 17> outcome_names{{
    {"no-such-message", "no such message"},
    {"passed", "passed"},
    {"blocks", "blocks"},
    {"server-limit", "limit of the server"},
    {"not-tested", "not exercised"},
    {"did-not-hit", "the fault did not hit"},
    {"left-unused", "left unused"},
    {"lost-without-need", "lost without need"},
    {"stuck", "stuck"},
    {"crashed", "crashed"},
    {"bad-token", "bad token"},
    {"told-late", "told late"},
    {"never-told", "never told"},
    {"two-holders", "two holders"},
    {"released-anothers-lock", "released another's lock"},
    {"check-failed", "check failed"},
    {"assertion-failed", "assertion failed"},
}};
static_assert(outcome_names.size() == static_cast<std::size_t>(Outcome::AssertionFailed) + 1);

}  // namespace

std::string_view words_of(Outcome outcome) {
    return outcome_names[static_cast<std::size_t>(outcome)].words;
}

std::string_view name_of(Outcome outcome) {
    return outcome_names[static_cast<std::size_t>(outcome)].name;
}

std::optional<Outcome> outcome_named(std::string_view name) {
    const auto found = std::ranges::find(outcome_names, name, &OutcomeName::name);
    if (found == outcome_names.end()) return std::nullopt;
    return static_cast<Outcome>(found - outcome_names.begin());
}

std::string rough_text(Duration span) {
    const std::int64_t step = (span >= seconds(5)   ? seconds(1)
                               : span >= seconds(1) ? milliseconds(100)
                                                    : milliseconds(1))
                                  .ns;
    return text::span_text({std::max(step, (span.ns + step / 2) / step * step)});
}

}  // namespace lockstep::real
