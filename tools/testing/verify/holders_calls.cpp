#include "tools/testing/verify/holders_calls.hpp"

#include <algorithm>
#include <string_view>

namespace lockstep::own {
namespace {

/// Each run adds at most so many for one line.
constexpr std::size_t most_variants = 64;

/// Returns the beginning and the end of `one` that `other` has, too.
std::pair<std::string, std::string> common_ends(std::string_view one, std::string_view other) {
    const auto same = static_cast<std::size_t>(std::ranges::mismatch(one, other).in1 - one.begin());
    const std::string_view rest = one.substr(same);
    other.remove_prefix(same);
    const auto last = std::mismatch(rest.rbegin(), rest.rend(), other.rbegin(), other.rend()).first;
    return {std::string(one.substr(0, same)), std::string(last.base(), rest.end())};
}

}  // namespace

void HoldersCalls::add(const Run& run) {
    for (const auto& call : run.requests) {
        if (call->kind != Request::Kind::Call) continue;
        for (const Hold* hold : call->holds) {
            sites_[{hold->lock->name, call->name}].insert(call->site);
            variants_.try_emplace(call->site);
        }
    }
}

void HoldersCalls::add_variants(const Run& run, const Run& twin) {
    std::map<std::uint64_t, std::size_t> added;
    for (std::size_t at = 0; at < std::min(run.requests.size(), twin.requests.size()); ++at) {
        const Request& call = *run.requests[at];
        const Request& other = *twin.requests[at];
        if (call.path != other.path || call.sender != other.sender) return;
        if (call.kind != Request::Kind::Call || call.name == other.name) continue;
        const auto [begin, end] = common_ends(call.name, other.name);
        for (const Hold* hold : call.holds)
            if (++added[call.site] <= most_variants)
                variants_[call.site].push_back(
                    {hold->lock->name, begin, end, std::max(call.name.size(), other.name.size())});
    }
}

std::set<std::uint64_t> HoldersCalls::sites_of(const Request& call) const {
    const std::string& lock = call.failed_acquire.lock->name;
    const std::string& name = call.name;
    const auto equal = sites_.find({lock, name});
    std::set<std::uint64_t> sites;
    if (equal != sites_.end()) sites = equal->second;
    const auto fits = [&](const Variant& one) {
        return name.size() >= one.begin.size() + one.end.size() && name.size() <= one.longest &&
               name.starts_with(one.begin) && name.ends_with(one.end) && one.lock == lock;
    };
    for (const auto& [site, variants] : variants_)
        if (std::ranges::any_of(variants, fits)) sites.insert(site);
    return sites;
}

}  // namespace lockstep::own
