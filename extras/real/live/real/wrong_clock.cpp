#include "extras/real/live/real/wrong_clock.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/drivers/job.hpp"

#include <cstdlib>
#include <fstream>
#include <string_view>
#include <system_error>

namespace lockstep::real::live {
namespace {

/// Python 3.11 sleeps until a time of the monotonic clock, which libfaketime 0.9.10 refuses.
constexpr const char* python_sleep = R"(import os, select, sys, time
time.sleep = lambda seconds: select.select([], [], [], seconds) and None
sys.path.remove(os.path.dirname(__file__))
ours = sys.modules.pop("sitecustomize")
try:
    import sitecustomize
except ImportError:
    sys.modules["sitecustomize"] = ours
)";

/// Returns NAME=VALUE for a list of paths that begins with `first`.
std::string prepended(const char* variable, const std::string& first) {
    const char* const rest = std::getenv(variable);
    return fmt::format("{}={}{}", variable, first,
                       rest == nullptr || *rest == '\0' ? "" : std::string(":") + rest);
}

std::string beginning_of(const std::string& file, std::size_t size) {
    std::string bytes(size, '\0');
    std::ifstream in(file, std::ios::binary);
    in.read(bytes.data(), static_cast<std::streamsize>(size));
    bytes.resize(static_cast<std::size_t>(in.gcount()));
    return bytes;
}

}  // namespace

std::optional<std::string> find_libfaketime() {
    std::vector<std::filesystem::path> folders{"/usr/local/lib", "/usr/lib64", "/usr/lib"};
    std::error_code none;
    // Debian has a folder for each architecture.
    for (const char* machine : {"x86_64", "aarch64"})
        if (beginning_of("/proc/sys/kernel/arch", 64).starts_with(machine) ||
            !std::filesystem::exists("/proc/sys/kernel/arch", none))
            folders.emplace_back(fmt::format("/usr/lib/{}-linux-gnu", machine));
    for (const std::filesystem::path& folder : folders)
        if (const auto library = folder / "faketime/libfaketimeMT.so.1";
            std::filesystem::exists(library, none))
            return library.string();
    return std::nullopt;
}

std::vector<std::string> wrong_clock_variables(Duration ahead,
                                               const std::filesystem::path& folder) {
    std::ofstream(folder / "sitecustomize.py") << python_sleep;
    return {prepended("LD_PRELOAD", find_libfaketime().value_or("libfaketime.so.1")),
            prepended("PYTHONPATH", folder.string()),
            fmt::format("FAKETIME={:+}", ahead.ns / seconds(1).ns),
            "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "FAKETIME_FORCE_MONOTONIC_FIX=0",  // with that fix, the timed waits of Java spin
            "NO_FAKE_STAT=1"};
}

std::string why_not_shifted(const std::vector<pid_t>& processes) {
    using namespace std::string_view_literals;
    constexpr std::string_view go_note = "\4\0\0\0Go\0\0"sv;  // the ELF note with Go's build ID
    constexpr std::size_t elf_notes_end = 65'536;
    constexpr std::size_t longest_maps = 1 << 20;
    for (const pid_t process : processes) {
        const std::string proc = fmt::format("/proc/{}/", process);
        std::string name;
        std::getline(std::ifstream(proc + "comm"), name);
        const std::string maps = beginning_of(proc + "maps", longest_maps);
        if (maps.empty() || name == job_name) continue;
        if (beginning_of(proc + "exe", elf_notes_end).contains(go_note))
            return name + " is a Go program, which reads the clock past libfaketime";
        if (!maps.contains("libfaketime"))
            return name + " has not loaded libfaketime; it may be linked statically";
    }
    return "";
}

}  // namespace lockstep::real::live
