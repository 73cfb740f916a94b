#include "live/simulated/guest_environment.hpp"

#include "live/simulated/simulated_engine.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <fstream>
#include <string_view>
#include <unistd.h>

namespace lockstep::adapter {
namespace {

/// What differs between two shells or two jobs of one user. A star stands for any ending.
constexpr std::string_view passing_variables =
    // Shells, terminals and sessions.
    " _ OLDPWD PWD SHLVL PS1 PS2 PS4 PROMPT_COMMAND HIST* LINES COLUMNS LS_COLORS LSCOLORS LESS*"
    " COLORTERM COLORFGBG TERM* TMUX* STY WINDOW* VTE_* KITTY_* KONSOLE_* ALACRITTY_* WEZTERM_*"
    " ITERM_* GNOME_* WT_* WSL_INTEROP VSCODE_* SSH_* SUDO_* GPG_* DISPLAY WAYLAND_* XAUTHORITY"
    " XDG_* DBUS_* SESSION_MANAGER DESKTOP_* MOTD_SHOWN MAIL HOSTNAME TMPDIR TMP TEMP"
    " INVOCATION_ID JOURNAL_STREAM SYSTEMD_EXEC_PID MANAGERPID"
    // Builds and CI.
    " MAKEFLAGS MAKELEVEL MFLAGS CTEST_* CI CI_* GITHUB_* RUNNER_* ACTIONS_* GITLAB_* BUILDKITE*"
    " CIRCLE* TRAVIS* JENKINS_* HUDSON_* BUILD_* JOB_* EXECUTOR_NUMBER NODE_NAME NODE_LABELS"
    " TEAMCITY_* BITBUCKET_* DRONE* AGENT_* SYSTEM_* CODEBUILD_*"
    " LOCKSTEP_FIRST_PROGRAM ";

std::string_view variable_of(std::string_view entry) {
    return entry.substr(0, entry.find('='));
}

bool is_passing(std::string_view name) {
    const auto is_listed = [](std::string_view word, const char* end) {
        return passing_variables.find(" " + std::string(word) + end) != std::string_view::npos;
    };
    for (std::size_t size = 1; size <= name.size(); ++size)
        if (is_listed(name.substr(0, size), "* ")) return true;
    return is_listed(name, " ");
}

bool is_script(const std::string& program) {
    std::array<char, 2> mark{};
    std::ifstream(program, std::ios::binary).read(mark.data(), mark.size());
    return mark == std::array{'#', '!'};
}

std::string temporary_folder_in(const std::filesystem::path& folder) {
    return (folder / "tmp").string();
}

}  // namespace

std::vector<std::string> inherited_environment() {
    std::vector<std::string> entries;
    for (char** entry = environ; *entry != nullptr; ++entry)
        if (!is_passing(variable_of(*entry))) entries.emplace_back(*entry);
    std::ranges::sort(entries);
    return entries;
}

std::vector<std::string> overlaid(std::vector<std::string> base,
                                  const std::vector<std::string>& changes) {
    for (const std::string& change : changes) {
        std::erase_if(base, [&](const std::string& entry) {
            return variable_of(entry) == variable_of(change);
        });
        base.push_back(change);
    }
    return base;
}

std::vector<std::string> users_environment(const std::filesystem::path& folder) {
    // Files that one run leaves outside its folder would change the next run. A JVM ignores TMPDIR.
    const char* const java = std::getenv("JAVA_TOOL_OPTIONS");
    return overlaid(
        inherited_environment(),
        {"TMPDIR=" + temporary_folder_in(folder), "PYTHONDONTWRITEBYTECODE=1",
         "JAVA_TOOL_OPTIONS=-XX:-UsePerfData -Djava.io.tmpdir=" + temporary_folder_in(folder) +
             (java == nullptr ? "" : std::string(" ") + java)});
}

std::vector<std::string> servers_environment(const std::string& program,
                                             const std::filesystem::path& folder) {
    if (is_script(program)) return users_environment(folder);
    std::vector<std::string> entries{"PATH=/usr/local/bin:/usr/bin:/bin", "HOME=" + folder.string(),
                                     "TMPDIR=" + temporary_folder_in(folder)};
    for (const std::string name : {"JAVA_HOME", "LD_LIBRARY_PATH"})
        if (const char* const value = std::getenv(name.c_str()))
            entries.push_back(name + "=" + value);
    return entries;
}

}  // namespace lockstep::adapter
