#include "tools/testing/verify/call_counter.hpp"

#include "tools/testing/common/records.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::tools::testing {
namespace {

/// A turn with more different calls has a loop that repeats none.
constexpr std::size_t most_different_calls = 64;
constexpr std::uint64_t more_rounds_for_new_names = 2;
enum class Family : std::uint8_t { OneName, NewNames, Unnamed };

}  // namespace

CallCounter::Counted* CallCounter::find(std::uint64_t call) {
    const auto found = std::ranges::find(counted_, call, &Counted::call);
    return found == counted_.end() ? nullptr : &*found;
}

bool CallCounter::add(std::uint64_t call, std::uint64_t rounds) {
    Counted* known = find(call);
    // Names leave room for the calls that follow a long loop.
    if (known == nullptr && counted_.size() >= 2 * most_different_calls) {
        place_ = hash_words(place_, call);
        return true;
    }
    if (known == nullptr) known = &counted_.emplace_back(Counted{call, 0, false});
    place_ = hash_words(call, ++known->times);
    const bool in_loop = known->times > rounds || known->began_in_loop;
    has_looped_ = has_looped_ || in_loop;
    return in_loop;
}

bool CallCounter::count(Named kind, std::string_view name, std::uint32_t rounds,
                        std::uint64_t site) {
    const std::uint64_t call = hash_words(std::uint64_t(Family::OneName), kind, hash_of(name));
    const bool is_new_site = site != 0 && !std::ranges::contains(sites_, site);
    if (is_new_site) sites_.push_back(site);
    last_name_ = call;
    has_new_name_ = find(call) == nullptr;
    last_named_ = has_new_name_ ? hash_words(std::uint64_t(Family::NewNames), kind) : call;
    const bool in_loop =
        add(last_named_, rounds * (has_new_name_ ? more_rounds_for_new_names : 1)) && !is_new_site;
    if (has_new_name_ && counted_.size() < most_different_calls)
        counted_.push_back({call, 1, in_loop});
    recurs_ = has_looped_ && !has_new_name_ && !is_new_site;
    place_ = fold(place_, site);
    const std::uint64_t line = site + static_cast<std::uint64_t>(kind);
    path_ = hash_words(std::exchange(line_, line), line);
    return in_loop;
}

bool CallCounter::count(Unnamed kind, std::uint32_t rounds, std::uint64_t argument) {
    const Counted* before = find(last_named_);
    const bool follows_loop = before != nullptr && before->began_in_loop;
    return add(hash_words(std::uint64_t(Family::Unnamed), kind, last_named_, argument),
               rounds * (has_new_name_ ? more_rounds_for_new_names : 1)) ||
           follows_loop;
}

void CallCounter::clear() {
    counted_.clear();
    sites_.clear();
    last_named_ = last_name_ = place_ = line_ = path_ = 0;
    has_new_name_ = recurs_ = has_looped_ = false;
}

}  // namespace lockstep::tools::testing
