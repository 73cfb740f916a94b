#pragma once

#include "tools/testing/common/call_checker.hpp"
#include "tools/testing/common/end_checker.hpp"
#include "tools/testing/common/promise_checker.hpp"
#include "tools/testing/common/update_checker.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::tools::testing {

/// All that the workers of one run have in common, whichever search makes the run.
class Run : public Journal {
public:
    /// All references must outlive the run.
    Run(const Plan& test, const Pace& measured, Setting world, Rules wanted, Evidence& seen);

    const NamedLock& lock_named(std::string_view name);
    Request& new_request();
    /// A copy of the request has arrived. Only the first one counts.
    void decide(Request& request);

    const Plan& plan;
    const Pace& pace;
    const Setting setting;
    Evidence& evidence;
    Memory memory;
    std::map<std::string, NamedLock, std::less<>> locks;
    std::vector<std::shared_ptr<Hold>> holds;  ///< keeps alive what requests point to
    std::vector<std::unique_ptr<Request>> requests;
    KeyStore store;
    PromiseChecker promises;
    EndChecker end;
    std::size_t most_locks = SIZE_MAX;
    std::uint32_t strands = 0;
    std::uint64_t ids = 0;
    bool has_read_clock = false;
    bool forbids_waits = false;  ///< a stop callback or the function of a remote call is running

private:
    void count(const Request& request);

    UpdateChecker updates_;
    CallChecker calls_;
};

}  // namespace lockstep::tools::testing
