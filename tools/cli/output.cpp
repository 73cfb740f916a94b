#include "tools/cli/output.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <fnmatch.h>
#include <fstream>
#include <system_error>
#include <utility>

namespace lockstep::cli {
namespace {

struct OutputLook {
    std::string_view kind;
    const char* pattern;  ///< for fnmatch()
};

/// How each kind of output begins. A pattern must fit no file of a user: a log can be JSON or CSV,
/// too, and a recorded history has the same format as a simulated one.
constexpr std::array output_looks{
    OutputLook{"--json", "{\n  \"lockstep\": {\n    \"version\": *"},
    OutputLook{"--json", "{\n  \"lockstep_lease\": *"},
    OutputLook{"--json", R"({"lockstep":{"version":*)"},
    OutputLook{"--json", R"({"server":"*,"lease_ns":*,"exit_code":*)"},
    OutputLook{"--junit", "<?xml *<testsuite*"},
    OutputLook{"--html", "<!doctype html>*<title>Lockstep timeline</title>*"},
    OutputLook{"--html", "<!DOCTYPE html>*<style>\n:root {\n  --ground: *"},
    OutputLook{"--plot", R"(<svg xmlns="http://www.w3.org/2000/svg" class="plot" *)"},
    OutputLook{"--csv", "name,lease_s,deadline_s,renew_s,*"},
    OutputLook{"--csv", "lease_s,renewal_s,*"},
    OutputLook{"--summary", "## Lockstep gate: *"},
    OutputLook{"--markdown", "# Which lock survives what\n*"},
    OutputLook{"--markdown", "|  | *|\n|---|*|\n| no faults | *"},
    OutputLook{"--rates", "# scenario, what, name, in how many runs, of how many\n*"},
    OutputLook{"--events", R"({"at_ns":*,"process":"*","event":"*)"},
    OutputLook{"--perfetto", R"({"displayTimeUnit":"ms","traceEvents":*)"},
    OutputLook{"--history",
               R"-({"lockstep_history":1,?("ttl":+([0-9]),)"drift_ppm":+([0-9]),"lost":"exact",)-"
               R"("note":"simulated; lockstep run may overwrite this file"}*)"},
    // 0.10.0 writes no note. But its first session opens with a random number of 64 bits.
    OutputLook{"--history",
               R"-({"lockstep_history":1,?("ttl":+([0-9]),)"drift_ppm":+([0-9]),"lost":"exact"})-"
               "\n"
               R"-({"time":+([0-9]),"process":"+([!"])",)-"
               R"("id":"open-[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9])"
               R"-(+([0-9])","op":"renew","type":"call"}*)-"},
    OutputLook{"live history", R"({"lockstep_history":1,?("drift_ppm":+([0-9]),))"
                               R"("note":"a test; lockstep live may overwrite this file"}*)"},
};

}  // namespace

bool same_file(const std::string& a, const std::string& b) {
    namespace fs = std::filesystem;
    if (a.empty() || b.empty() || a == "-" || b == "-") return false;
    std::error_code code;
    // Several options may write to the same device or pipe.
    if (fs::exists(a, code) && !fs::is_regular_file(a, code)) return false;
    if (fs::equivalent(a, b, code)) return true;
    const auto place = [&code](const std::string& path) {
        return fs::weakly_canonical(fs::absolute(path, code), code);
    };
    return place(a) == place(b);
}

OutputFile::OutputFile(const char* option, std::string path, const char* kind)
    : option_(option), kind_(kind != nullptr ? kind : option), path_(std::move(path)) {}

Result<void> OutputFile::check_content() const {
    if (!posix::has_content(path_)) return {};
    // The JSON of real programs begins with their commands, which can be long.
    std::string head(std::size_t{64} * 1024, '\0');
    std::ifstream(path_, std::ios::binary).read(head.data(), std::ssize(head));
    if (std::ranges::any_of(output_looks, [&](const OutputLook& look) {
            return look.kind == kind_ && ::fnmatch(look.pattern, head.c_str(), FNM_EXTMATCH) == 0;
        }))
        return {};
    return Error{fmt::format("{0}: this file is not empty, and would be lost; write to another "
                             "one, with {0} NEW_FILE",
                             option_),
                 path_};
}

Result<void> OutputFile::check() const {
    if (!*this || is_standard_output()) return {};
    if (auto checked = check_content(); !checked) return checked;
    const auto writable = posix::check_writable(path_);
    if (writable) return {};
    return Error{fmt::format("{}: {}; choose another place", option_, writable.error().message),
                 path_};
}

void OutputFile::write(std::string_view text) {
    if (!written_) return;
    if (is_standard_output()) {
        // run_program() reports an error of this stream.
        std::fwrite(text.data(), 1, text.size(), stdout);
        return;
    }
    // The file may have appeared during the work.
    if (file_ == nullptr) written_ = check_content();
    if (!written_) return;
    if (file_ == nullptr) file_ = std::make_unique<posix::WholeFile>(path_);
    file_->write(text);
}

std::string OutputFile::close() {
    if (!*this) return "";
    write("");
    if (file_ != nullptr) written_ = std::exchange(file_, nullptr)->commit();
    return written_ ? "" : text::printable(path_ + ": " + written_.error().message);
}

Result<void> check_outputs(const std::vector<const OutputFile*>& outputs,
                           const std::vector<std::string>& inputs) {
    for (std::size_t i = 0; i < outputs.size(); ++i) {
        const OutputFile& one = *outputs[i];
        const auto taken = [&](std::string_view use) {
            return Error{
                fmt::format("{}: this file is also {}; write to another one", one.option_, use),
                one.is_standard_output() ? "standard output" : one.path_};
        };
        for (std::size_t k = 0; k < i; ++k)
            if (same_file(one.path_, outputs[k]->path_) ||
                (one.is_standard_output() && outputs[k]->is_standard_output()))
                return taken(fmt::format("used for {}", outputs[k]->option_));
        for (const std::string& input : inputs)
            if (same_file(one.path_, input)) return taken("an input");
        if (auto checked = one.check(); !checked) return checked;
    }
    return {};
}

bool close_outputs(const std::vector<OutputFile*>& outputs) {
    bool whole = true;
    for (OutputFile* file : outputs)
        if (const std::string why = file->close(); !why.empty()) {
            fmt::print(stderr, "{}: {}\n", harness::program_name(), why);
            whole = false;
        }
    return whole;
}

}  // namespace lockstep::cli
