#pragma once

#include "core/raft/identity.hpp"
#include "core/raft/types.hpp"

#include "serve/daemon/files.hpp"

#include <string>

namespace lockstep::serve {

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
    const File& files() const { return folder_; }

private:
    explicit DataFolder(const std::string& path);

    File folder_;
};

}  // namespace lockstep::serve
