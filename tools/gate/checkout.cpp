// Reads git's files itself, because many containers of CI have no git, or one that refuses a
// checkout of another user.
#include "tools/gate/checkout.hpp"

#include "support/posix/child.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <fcntl.h>
#include <fstream>
#include <string_view>
#include <system_error>
#include <unistd.h>

namespace lockstep::gate {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t sha1_digits = 40;
constexpr std::size_t sha256_digits = 64;
/// git follows no more symbolic references in a row, either.
constexpr int most_symbolic_refs = 5;

bool is_commit(std::string_view text) {
    return (text.size() == sha1_digits || text.size() == sha256_digits) &&
           text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

/// Returns "" if the file cannot be read.
std::string first_line_of(const fs::path& file) {
    std::error_code code;
    if (!fs::is_regular_file(file, code)) return "";
    std::string line;
    std::ifstream in(file);
    std::getline(in, line);
    return line.substr(0, line.find_last_not_of(" \r") + 1);
}

/// In a worktree or a submodule, .git is a file that names the real folder.
fs::path git_folder_of(const fs::path& checkout) {
    constexpr std::string_view key = "gitdir: ";
    const std::string line = first_line_of(checkout / ".git");
    return checkout / (line.starts_with(key) ? line.substr(key.size()) : ".git");
}

std::string packed_ref(const fs::path& shared, const std::string& ref) {
    std::ifstream in(shared / "packed-refs");
    for (std::string line; std::getline(in, line);)
        if (line.ends_with(" " + ref)) return line.substr(0, line.find(' '));
    return "";
}

std::string commit_in_files(const fs::path& git) {
    constexpr std::string_view key = "ref: ";
    // All worktrees share their branches. Without the file, this is `git` itself.
    const fs::path shared = git / first_line_of(git / "commondir");
    std::string value = first_line_of(git / "HEAD");
    for (int left = most_symbolic_refs; left > 0 && value.starts_with(key); --left) {
        const std::string ref = value.substr(key.size());
        value = first_line_of(shared / ref);
        if (value.empty()) value = packed_ref(shared, ref);
    }
    return is_commit(value) ? value : "";
}

std::string commit_from_git(const fs::path& folder) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return "";
    auto git = posix::Child::program(
        {.command = {"git", "-C", folder.string(), "rev-parse", "--verify", "--quiet", "HEAD"},
         .output = ends[1]});
    ::close(ends[1]);
    std::string line(sha256_digits + 1, '\n');
    const bool answered =
        git && git.value().wait() == 0 && ::read(ends[0], line.data(), line.size()) > 0;
    ::close(ends[0]);
    line.resize(std::min(line.find('\n'), line.size()));
    return answered && is_commit(line) ? line : "";
}

}  // namespace

std::optional<fs::path> checkout_of(const fs::path& folder) {
    std::error_code code;
    for (fs::path above = fs::weakly_canonical(folder, code); !code; above = above.parent_path()) {
        std::error_code unreadable;
        if (fs::exists(git_folder_of(above) / "HEAD", unreadable)) return above;
        if (above == above.parent_path()) break;
    }
    return std::nullopt;
}

std::vector<fs::path> paths_up_to_top(const fs::path& name) {
    std::vector<fs::path> paths{name};
    if (const auto top = checkout_of("."))
        for (fs::path folder = fs::canonical("."); folder != *top; folder = folder.parent_path())
            paths.push_back(".." / paths.back());
    return paths;
}

std::string commit_of(const fs::path& folder) {
    if (std::getenv("GIT_DIR") != nullptr) return commit_from_git(folder);
    const auto checkout = checkout_of(folder);
    if (!checkout) return "";
    const std::string commit = commit_in_files(git_folder_of(*checkout));
    // Only git can read the references of a repository in the format `reftable`.
    return commit.empty() ? commit_from_git(folder) : commit;
}

}  // namespace lockstep::gate
