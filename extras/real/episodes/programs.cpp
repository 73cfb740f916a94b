#include "extras/real/episodes/programs.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "extras/real/engine/simulated/guest_environment.hpp"
#include "extras/real/sandbox/world.hpp"
#include "support/posix/child.hpp"
#include "support/text/text.hpp"

#include <filesystem>
#include <fstream>
#include <set>
#include <span>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::real {
namespace {

namespace fs = std::filesystem;

/// Further programs count among the other files, so that a repro stays short.
constexpr std::size_t most_programs = 24;

std::uint64_t hash_of_text(std::string_view text, std::uint64_t before) {
    return hash_bytes(std::as_bytes(std::span(text)), before);
}

/// Empty if the file cannot be read.
std::string hash_of_file(const std::string& path) {
    std::error_code unknown;
    if (!fs::is_regular_file(path, unknown)) return "";
    std::ifstream file(path, std::ios::binary);
    if (!file) return "";
    std::string block(std::size_t{1} << 18, '\0');
    std::uint64_t hash = 0;
    while (file.read(block.data(), static_cast<std::streamsize>(block.size())).gcount() > 0)
        hash = hash_of_text({block.data(), static_cast<std::size_t>(file.gcount())}, hash);
    return fmt::format("{:016x}", hash);
}

/// The real paths of the files that a word of the commands names.
std::set<std::string> files_named_in(const Setup& setup) {
    const std::string text =
        fmt::format("{} {} {} {} ", setup.all_commands(), setup.server_command, setup.server_ready,
                    text::shell_word(setup.server_program));
    std::set<std::string> files;
    std::string word;
    char quote = 0;
    for (const char c : text) {
        if (c == quote || (quote == 0 && (c == '\'' || c == '"'))) {
            quote = quote == 0 ? c : '\0';
        } else if (quote != 0 || !std::string_view(" \t\n=:;&|<>()").contains(c)) {
            word += c;
        } else {
            std::error_code unknown;
            if (fs::is_regular_file(word, unknown)) files.insert(fs::canonical(word, unknown));
            word.clear();
        }
    }
    return files;
}

bool is_program(const std::string& path) {
    const std::string name = fs::path(path).filename();
    return ::access(path.c_str(), X_OK) == 0 && !name.ends_with(".so") && !name.contains(".so.");
}

/// A repro has Lockstep's own hash anyway, and its path says nothing.
bool is_lockstep(const std::string& path) {
    std::error_code unknown;
    return fs::equivalent(path, "/proc/self/exe", unknown) ||
           fs::equivalent(path, posix::own_program(), unknown);
}

}  // namespace

Programs programs_of(const Setup& setup, const std::vector<std::string>& inputs) {
    std::error_code unknown;
    const std::string folder = (fs::current_path(unknown) / "").string();
    const std::set<std::string> named = files_named_in(setup);
    Programs programs;
    std::set<std::string> others;
    // A replay needs one file below the folder, to recognise a copy of the project.
    bool has_one_below = false;
    for (const std::string& file : inputs) {
        const std::string hash = is_lockstep(file) ? "" : hash_of_file(file);
        if (hash.empty()) continue;
        const bool is_below = folder.size() > 1 && file.starts_with(folder);
        const std::string path = is_below ? "./" + file.substr(folder.size()) : file;
        const bool stands_alone = (is_below && !std::exchange(has_one_below, true)) ||
                                  named.contains(file) ||
                                  (is_program(file) && programs.hashes.size() < most_programs);
        if (stands_alone && text::printable(path) == path)
            programs.hashes[path] = hash;
        else
            others.insert(path + hash);
    }
    const auto hash_of_all = [](const auto& texts) {
        std::uint64_t hash = 0;
        for (const std::string& text : texts) hash = hash_of_text(text, hash);
        return fmt::format("{:016x}", hash);
    };
    programs.other_files = others.size();
    programs.others_hash = hash_of_all(others);
    programs.environment = hash_of_all(users_environment(
        sandbox::guest_folder,
        fmt::format("{} {} {}", setup.all_commands(), setup.server_command, setup.server_ready)));
    return programs;
}

std::vector<std::string> changed_files(const Programs& before) {
    std::vector<std::string> sentences;
    for (const auto& [path, hash] : before.hashes)
        if (const std::string now = hash_of_file(path); now != hash)
            sentences.push_back(path + (now.empty() ? " is missing" : " has changed"));
    return sentences;
}

std::vector<std::string> differences(const Programs& before, const Programs& now) {
    std::vector<std::string> sentences = changed_files(before);
    if (before.others_hash.empty()) return sentences;
    for (const auto& [path, hash] : now.hashes)
        if (!before.hashes.contains(path)) sentences.push_back(path + " was not used before");
    if (before.others_hash != now.others_hash)
        sentences.push_back(
            fmt::format("the other files that the programs read differ ({} now, {} before)",
                        now.other_files, before.other_files));
    return sentences;
}

}  // namespace lockstep::real
