#include "tools/gate/changed_code.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cerrno>
#include <sys/mman.h>
#include <system_error>

namespace {

/// One flag for each changed statement, set when it runs. The flags are in shared memory, so they
/// survive if a worker process is killed.
// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables): the core passes no context
std::span<unsigned char> statement_flags;

}  // namespace

extern "C" {
[[gnu::weak]] const char* lockstep_changed_statements();

void lockstep_statement_ran(unsigned number) {
    // Write only once. Repeated writes would make the workers contend for the shared cache line.
    if (number < statement_flags.size() && statement_flags[number] == 0)
        statement_flags[number] = 1;
}
}

namespace lockstep::gate {

void watch_changed_code() {
    if (lockstep_changed_statements == nullptr) return;
    const std::size_t size =
        nlohmann::json::parse(lockstep_changed_statements()).at("statements").size() + 1;
    void* flags = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (flags == MAP_FAILED) throw std::system_error(errno, std::generic_category(), "mmap");
    statement_flags = {static_cast<unsigned char*>(flags), size};
}

std::optional<ChangedCode> changed_code() {
    if (statement_flags.empty()) return std::nullopt;
    return changed_code(lockstep_changed_statements(), statement_flags);
}

std::optional<std::vector<std::string>> changed_files() {
    if (lockstep_changed_statements == nullptr) return std::nullopt;
    return nlohmann::json::parse(lockstep_changed_statements())
        .at("files")
        .get<std::vector<std::string>>();
}

std::vector<NewProbe> new_probes() {
    if (lockstep_changed_statements == nullptr) return {};
    const auto json = nlohmann::json::parse(lockstep_changed_statements());
    std::vector<NewProbe> all;
    for (const auto& probe : json.at("probes"))
        all.push_back({probe.at("file"), probe.at("first"), probe.at("last"), probe.at("text")});
    return all;
}

ChangedCode changed_code(std::string_view list, std::span<const unsigned char> ran) {
    const auto json = nlohmann::json::parse(list);
    ChangedCode code{.not_measured = json.at("not_measured")};
    bool continues = false;  // true if the previous statement was never executed
    std::size_t number = 0;
    for (const auto& statement : json.at("statements")) {
        const bool never_ran = ran[number++] == 0;
        if (!statement.value("measured", true)) continue;
        ++code.statements;
        const UnrunLines own{statement.at("file"), statement.at("first"), statement.at("last"),
                             statement.at("function"), 1};
        UnrunLines* before = continues ? &code.never_ran.back() : nullptr;
        continues = never_ran;
        if (!never_ran) continue;
        if (before != nullptr && before->file == own.file && statement.at("follows") == true) {
            before->last = std::max(before->last, own.last);
            ++before->statements;
        } else {
            code.never_ran.push_back(own);
        }
    }
    return code;
}

}  // namespace lockstep::gate
