#include "support/input/file.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fnmatch.h>
#include <set>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace lockstep::input {
namespace {

bool path_exists(const std::string& path) {
    return path == "-" || ::access(path.c_str(), F_OK) == 0;
}

/// Returns the paths whose last part matches, sorted. A static program cannot use glob(3), which
/// looks up users.
std::vector<std::string> paths_matching(const std::string& pattern) {
    if (path_exists(pattern)) return {pattern};
    std::vector<std::string> paths;
    const std::string folder = pattern.substr(0, pattern.rfind('/') + 1);
    std::error_code failed;
    for (std::filesystem::directory_iterator entry(folder + ".", failed), end;
         !failed && entry != end; entry.increment(failed)) {
        const std::string name = entry->path().filename();
        if (::fnmatch(pattern.c_str() + folder.size(), name.c_str(), FNM_PERIOD) == 0)
            paths.push_back(folder + name);
    }
    std::ranges::sort(paths);
    return paths;
}

std::vector<std::string> paths_of_argument(const std::string& argument) {
    std::vector<std::string> paths = paths_matching(argument);
    if (!paths.empty()) return paths;
    bool any_found = false;
    for (std::size_t from = 0; from < argument.size();) {
        const std::size_t end = std::min(argument.find(',', from), argument.size());
        const std::string part = argument.substr(from, end - from);
        const std::vector<std::string> matches = paths_matching(part);
        any_found = any_found || !matches.empty();
        if (matches.empty() && !part.empty()) paths.push_back(part);
        paths.append_range(matches);
        from = end + 1;
    }
    return any_found ? paths : std::vector{argument};
}

}  // namespace

InputFile::InputFile(int fd, std::string name) : fd_(fd), name_(std::move(name)) {}

InputFile::InputFile(InputFile&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)), name_(std::move(other.name_)), size_(other.size_) {}

InputFile::~InputFile() {
    if (fd_ >= 0) ::close(fd_);
}

Result<InputFile> InputFile::open(const std::string& path) {
    const bool standard = path == "-";
    InputFile file(-1, standard ? "stdin" : path);
    file.fd_ = standard ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                        : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    struct stat status{};
    if (file.fd_ < 0 || ::fstat(file.fd_, &status) != 0) {
        const char* const reason = std::strerror(errno);
        return Error{std::string("cannot be opened: ") + reason, file.name_};
    }
    if (S_ISDIR(status.st_mode))
        return Error{"cannot be read: Is a directory; name the files in it", file.name_};
    if (S_ISREG(status.st_mode)) file.size_ = static_cast<std::uint64_t>(status.st_size);
    return file;
}

bool InputFile::rewind() const {
    return ::lseek(fd_, 0, SEEK_SET) == 0;
}

std::vector<std::string> expand_paths(const std::vector<std::string>& arguments) {
    std::vector<std::string> paths;
    std::set<std::pair<dev_t, ino_t>> seen;
    for (const std::string& argument : arguments) {
        for (std::string& path : paths_of_argument(argument)) {
            struct stat status{};
            const bool known =
                (path == "-" ? ::fstat(STDIN_FILENO, &status) : ::stat(path.c_str(), &status)) == 0;
            if (!known || seen.emplace(status.st_dev, status.st_ino).second)
                paths.push_back(std::move(path));
        }
    }
    return paths;
}

Result<std::vector<std::string>> files_below(const std::string& folder, const std::string& ending) {
    namespace fs = std::filesystem;
    const std::string pattern = "*" + ending;
    std::vector<std::string> files;
    std::set<fs::path> seen;
    for (std::set<fs::path> unread{folder}; !unread.empty();) {
        const fs::path next = unread.extract(unread.begin()).value();
        std::error_code failed;
        if (!seen.insert(fs::weakly_canonical(next, failed)).second) continue;
        for (fs::directory_iterator entry(next, failed), end; !failed && entry != end;
             entry.increment(failed)) {
            const std::string name = entry->path().filename().string();
            if (std::error_code broken_link; entry->is_directory(broken_link)) {
                if (!name.starts_with('.')) unread.insert(entry->path());
            } else if (::fnmatch(pattern.c_str(), name.c_str(), FNM_CASEFOLD) == 0) {
                files.push_back(entry->path().string());
            }
        }
        if (failed) return Error{"cannot read this folder: " + failed.message(), next.string()};
    }
    std::ranges::sort(files);
    return files;
}

}  // namespace lockstep::input
