#pragma once

#include "extras/real/verify/model/episode.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// Gathers what weakens a pass from all runs of a search, and says each thing once.
class Remarks {
public:
    explicit Remarks(const Application& application);

    void add(const RunResult& result);
    void add_not_judged(const std::string& reason) { not_judged_.insert(reason); }
    /// What other runs have shown would be mistaken for a part of a failure's story.
    void forget_other_runs() { caveats_.clear(); }
    std::vector<std::string> warnings() const;

private:
    const Application& application_;
    std::vector<bool> has_sent_;  ///< for each program
    bool is_service_called_ = false;
    std::vector<std::string> outputs_;
    /// By their first line, and then by their text without digits.
    std::map<std::string, std::map<std::string, std::string>> caveats_;
    std::set<std::string> not_judged_;  ///< the reasons
};

}  // namespace lockstep::real::verify
