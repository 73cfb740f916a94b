#pragma once

#include "tools/testing/common/run.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::own {

/// The calls that workers have made under locks, in the runs of an experiment.
class HoldersCalls {
public:
    void add(const Run& run);
    /// `twin` differs from `run` only in its tokens, or in its clocks. A worker without the lock
    /// has no token and comes at another time. So where the names of two calls differ, any text of
    /// that length counts as equal.
    void add_variants(const Run& run, const Run& twin);

    /// Returns the lines from which holders of the lock that this call lacks have made it.
    std::set<std::uint64_t> sites_of(const Request& call) const;
    bool has_site(std::uint64_t site) const { return variants_.contains(site); }

private:
    struct Variant {
        std::string lock;
        std::string begin;
        std::string end;
        std::size_t longest = 0;  ///< of the whole name
    };

    /// For the name of a lock and the name of an effect: the lines that made this call under it.
    std::map<std::pair<std::string, std::string>, std::set<std::uint64_t>> sites_;
    std::map<std::uint64_t, std::vector<Variant>> variants_;  ///< has an entry for each site
};

}  // namespace lockstep::own
