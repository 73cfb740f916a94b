#include "extras/real/engine/simulated/guest_environment.hpp"

#include "extras/real/engine/simulated/simulated_engine.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <fstream>
#include <string_view>
#include <unistd.h>

namespace lockstep::real {
namespace {

/// What differs between two shells or two jobs of one user. A star stands for any ending. In doubt
/// a variable stays: that may change a digest, but without it another setting would be tested.
constexpr std::string_view passing_variables =
    // Shells, terminals and sessions.
    " _ OLDPWD PWD SHLVL PS1 PS2 PS4 PROMPT_COMMAND LINES COLUMNS LS_COLORS LSCOLORS COLORTERM"
    " COLORFGBG TERM TERM_PROGRAM TERM_PROGRAM_VERSION TERM_SESSION_ID TERMCAP TMUX TMUX_PANE STY"
    " WINDOWID VTE_VERSION KITTY_* KONSOLE_* ALACRITTY_* WEZTERM_* ITERM_* GNOME_TERMINAL_*"
    " WT_SESSION WT_PROFILE_ID WSL_INTEROP VSCODE_* SSH_AGENT_PID SSH_AUTH_SOCK SSH_CLIENT"
    " SSH_CONNECTION SSH_TTY SUDO_COMMAND GPG_TTY DISPLAY WAYLAND_DISPLAY XAUTHORITY XDG_SESSION_*"
    " XDG_RUNTIME_DIR XDG_SEAT XDG_VTNR DBUS_SESSION_BUS_ADDRESS SESSION_MANAGER DESKTOP_STARTUP_ID"
    " MOTD_SHOWN HOSTNAME TMPDIR INVOCATION_ID JOURNAL_STREAM SYSTEMD_EXEC_PID MANAGERPID"
    // Builds and CI.
    " MAKEFLAGS MAKELEVEL MFLAGS GITHUB_ACTION GITHUB_ENV GITHUB_JOB GITHUB_OUTPUT GITHUB_PATH"
    " GITHUB_RUN_* GITHUB_SHA GITHUB_STATE GITHUB_STEP_SUMMARY RUNNER_NAME RUNNER_TRACKING_ID"
    " CI_JOB_* CI_PIPELINE_* CI_RUNNER_* CI_COMMIT_* BUILDKITE_* CIRCLE_BUILD_* CIRCLE_WORKFLOW_*"
    " EXECUTOR_NUMBER BUILD_ID BUILD_NUMBER BUILD_TAG BUILD_URL BUILD_DISPLAY_NAME"
    " LOCKSTEP_FIRST_PROGRAM ";

std::string_view variable_of(std::string_view entry) {
    return entry.substr(0, entry.find('='));
}

bool is_passing(std::string_view name) {
    const auto is_listed = [](std::string_view word, const char* end) {
        return passing_variables.contains(" " + std::string(word) + end);
    };
    for (std::size_t size = 1; size <= name.size(); ++size)
        if (is_listed(name.substr(0, size), "* ")) return true;
    return is_listed(name, " ");
}

bool is_named_in(const std::string& commands, std::string_view name) {
    for (std::size_t at = 0; (at = commands.find('$', at)) != std::string::npos;) {
        at += commands[at + 1] == '{' ? 2 : 1;
        std::size_t end = at;
        while (std::isalnum(static_cast<unsigned char>(commands[end])) != 0 || commands[end] == '_')
            ++end;
        if (commands.compare(at, end - at, name) == 0) return true;
    }
    return false;
}

std::vector<std::string> variables_for(const std::string& commands) {
    std::vector<std::string> entries;
    for (char** entry = environ; *entry != nullptr; ++entry)
        if (const std::string_view name = variable_of(*entry);
            !is_passing(name) || is_named_in(commands, name))
            entries.emplace_back(*entry);
    std::ranges::sort(entries);
    return entries;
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

std::vector<std::string> users_environment(const std::filesystem::path& folder,
                                           const std::string& commands) {
    // Files that one run leaves outside its folder would change the next run. A JVM ignores TMPDIR.
    const char* const java = std::getenv("JAVA_TOOL_OPTIONS");
    return overlaid(
        variables_for(commands),
        {"TMPDIR=" + temporary_folder_in(folder), "PYTHONDONTWRITEBYTECODE=1",
         "npm_config_logs_dir=" + temporary_folder_in(folder), "npm_config_update_notifier=false",
         "JAVA_TOOL_OPTIONS=-XX:-UsePerfData -Djava.io.tmpdir=" + temporary_folder_in(folder) +
             (java == nullptr ? "" : std::string(" ") + java)});
}

std::vector<std::string> servers_environment(const std::string& program,
                                             const std::filesystem::path& folder) {
    if (is_script(program)) return users_environment(folder);
    std::vector<std::string> entries{"PATH=/usr/local/bin:/usr/bin:/bin", "HOME=" + folder.string(),
                                     "TMPDIR=" + temporary_folder_in(folder)};
    // On one core, a goroutine runs until it waits, which hides most races between goroutines.
    entries.emplace_back("GOMAXPROCS=4");
    for (const std::string name : {"JAVA_HOME", "LD_LIBRARY_PATH"})
        if (const char* const value = std::getenv(name.c_str()))
            entries.push_back(name + "=" + value);
    return entries;
}

}  // namespace lockstep::real
