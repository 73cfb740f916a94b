#pragma once

#include "extras/real/engine/verdict.hpp"
#include "extras/real/verify/run/pace.hpp"
#include "extras/real/verify/run/request_log.hpp"
#include "extras/real/verify/run/site.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>

namespace lockstep::real::verify {

/// Runs the setup and the check. No fault strikes them, but their requests name the data that
/// matters.
class Commands final : sandbox::Tap {
public:
    Commands(Site& site, Pace& pace) : site_(site), pace_(pace), log_(site, "") {}

    /// Throws Refusal if a server does not get ready.
    void await_servers();
    /// Throws Refusal if it fails.
    void set_up();
    /// A check that cannot run in the first run is a mistake, and no finding.
    Verdict check(bool is_first_run);
    /// The hashes of the names in their requests. Call it once.
    std::set<std::uint64_t> finish();
    /// After finish(): those of the check alone.
    const Names& checked() const { return checked_; }

private:
    Fate see(const Bytes& bytes) override;
    bool stops_after(const FileCall& call) override;
    /// Returns how the command has ended, or nothing if it did not.
    std::optional<int> run(const std::string& name, const std::string& command);
    std::size_t machine() const { return site_.application.programs(); }

    Site& site_;
    Pace& pace_;
    RequestLog log_;
    std::uint32_t requests_of_setup_ = UINT32_MAX;
    Names checked_;
    std::deque<std::string> last_lines_;
};

/// Names what the programs of these machines have tried to reach in vain, each after a line break.
std::string unreached_text(const Site& site, std::size_t first_machine, std::size_t end);

}  // namespace lockstep::real::verify
