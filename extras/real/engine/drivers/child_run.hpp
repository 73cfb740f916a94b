#pragma once

#include "core/base/result.hpp"
#include "extras/real/wire/secrets.hpp"
#include "support/posix/child.hpp"
#include "support/posix/descriptor.hpp"
#include "support/text/packed.hpp"

#include <filesystem>
#include <functional>
#include <string>

namespace lockstep::real {

/// Runs an engine or a sandbox in a process of its own. All that the run has started ends with it,
/// with this object, and with this process.
class ChildRun {
public:
    /// `body` returns a lockstep::packed() value. The folder exists as long as this object, and so
    /// does world_in() it. Throws std::system_error.
    ChildRun(std::filesystem::path folder, const std::function<std::string()>& body);
    ~ChildRun();
    ChildRun(const ChildRun&) = delete;
    ChildRun& operator=(const ChildRun&) = delete;

    /// An empty folder for the files of servers and clients.
    static std::filesystem::path world_in(const std::filesystem::path& folder) {
        return folder / "world";
    }

    /// Becomes readable when the run has ended.
    const posix::Descriptor& end() const { return end_; }
    /// Returns false if `stop` has returned true before the run has ended.
    bool wait(const std::function<bool()>& stop) const;

    /// Waits for the end. An exception or a crash of the run is an error (own_bug.hpp).
    template <class Value>
    Result<Value> result() {
        const Result<std::string> text = answer();
        if (!text) return text.error();
        return lockstep::unpacked<Value>(text.value());
    }

    /// The same, still packed.
    Result<std::string> answer();

private:
    const std::filesystem::path folder_;
    posix::Descriptor end_;
    posix::Child keeper_;
};

/// For a seed that has given two different runs. Repeats it with traces, STEM.1.trace and
/// STEM.2.trace, and names their first difference and its likely source. `play` runs the seed with
/// such a file, and returns false if it was interrupted.
std::string where_runs_differ(const std::string& stem, const Secrets& secrets,
                              const std::function<bool(const std::filesystem::path&)>& play);

}  // namespace lockstep::real
