#pragma once

#include "core/raft/identity.hpp"
#include "core/raft/types.hpp"
#include "serve/daemon/disk/files.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::serve {

/// Throws a Fatal for a file that is missing or damaged, and says what to do.
[[noreturn]] void refuse_data(const std::string& path, const std::string& why);

/// The folder of one member: an identity file, and a log for each group. No other process can use
/// it while this object lives. All functions throw a Fatal.
class DataFolder {
public:
    /// Opens a folder that has data.
    static DataFolder open(const std::string& path);
    /// Opens a folder for fill(), and creates it if it is missing. Refuses one that has data.
    static DataFolder open_empty(const std::string& path);

    /// Gives each group a log with this content. The identity file comes last, so after a crash
    /// the folder either is complete or counts as empty.
    void fill(const raft::Identity& identity, const raft::Stored& first) const;
    /// The identity of group 0.
    raft::Identity identity() const;
    /// Stores one of the versions of identity_file.hpp.
    void set_version(std::uint32_t version);
    /// Throws if somebody has removed the folder: all later grants would be lost.
    void check_exists() const;
    const File& files() const { return folder_; }

private:
    explicit DataFolder(const std::string& path);
    void lock_file(const std::string& name, int flags);

    File folder_;
    /// The identity file and those that it has replaced. Another machine may have opened any of
    /// them.
    std::vector<File> locked_;
};

}  // namespace lockstep::serve
