#pragma once

#include <filesystem>
#include <fstream>
#include <sys/stat.h>
#include <system_error>

namespace lockstep::real {

/// While this exists, the files that the process creates are closed to other users. Logs and repros
/// of real programs may hold secrets that no rule recognises.
class PrivateFiles {
public:
    PrivateFiles() : before_(::umask(S_IRWXG | S_IRWXO)) {}
    ~PrivateFiles() { ::umask(before_); }
    PrivateFiles(const PrivateFiles&) = delete;
    PrivateFiles& operator=(const PrivateFiles&) = delete;

private:
    mode_t before_;
};

/// Opens a new, empty file that only its owner may read.
inline std::ofstream private_file(const std::filesystem::path& path) {
    // An earlier file would keep its permissions.
    std::error_code unknown;
    if (std::filesystem::is_regular_file(path, unknown)) std::filesystem::remove(path, unknown);
    const PrivateFiles scope;
    return std::ofstream(path);
}

}  // namespace lockstep::real
