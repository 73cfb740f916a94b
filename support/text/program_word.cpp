#include "support/text/program_word.hpp"

#include "support/text/text.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <sys/stat.h>
#include <unistd.h>

namespace lockstep::text {
namespace {

bool shell_finds(const std::string& name, const std::string& file) {
    const char* path = std::getenv("PATH");
    struct stat wanted{};
    if (path == nullptr || ::stat(file.c_str(), &wanted) != 0) return false;
    for (std::string_view rest = path; !rest.empty();) {
        const std::string_view folder = rest.substr(0, rest.find(':'));
        rest.remove_prefix(std::min(folder.size() + 1, rest.size()));
        const std::string candidate = std::string(folder.empty() ? "." : folder) + "/" + name;
        struct stat found{};
        if (::stat(candidate.c_str(), &found) == 0 && S_ISREG(found.st_mode) &&
            ::access(candidate.c_str(), X_OK) == 0)
            return found.st_dev == wanted.st_dev && found.st_ino == wanted.st_ino;
    }
    return false;
}

}  // namespace

std::string program_word(const std::string& name) {
    // script/gate sets LOCKSTEP_STARTED_BY. Commands printed for the user must then name the
    // script, because the program that it runs is only a temporary file.
    if (const char* script = std::getenv("LOCKSTEP_STARTED_BY")) return script;
    const std::string started = program_invocation_name;
    const bool needs_folder = started.ends_with("/" + name) && !shell_finds(name, started);
    if (!needs_folder) return shell_word(name);
    // On another machine, the working directory is somewhere else.
    std::error_code code;
    const std::string here = std::filesystem::current_path(code).string() + "/";
    return shell_word(!code && started.starts_with(here) ? "./" + started.substr(here.size())
                                                         : started);
}

}  // namespace lockstep::text
