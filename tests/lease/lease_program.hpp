#pragma once

#include "core/base/format.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/effort.hpp"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <sstream>
#include <string>

/// Runs `lockstep lease` in a folder with the files of tests/extras/advisor/cases.
namespace lockstep::test::lease_program {

/// The text with one blank between words, so that wrapped lines and aligned tables do not matter.
inline std::string words_of(const std::string& text) {
    std::istringstream in(text);
    std::string words;
    for (std::string word; in >> word;) words += word + " ";
    return words;
}

struct Advice {
    int code = 0;
    std::string screen;  ///< see words_of()
    nlohmann::json report;

    bool says(const std::string& words) const { return screen.contains(words); }
    bool keeps() const { return report.at("keep_now"); }
    bool is_supported() const { return report.at("supported"); }
    const nlohmann::json& advised() const {
        return keeps() ? report.at("now")
                       : report.at("settings").at(report.at("chosen").get<std::size_t>());
    }
    double lease_s() const { return advised().at("setting").at("lease_s"); }
    /// Returns a figure of the listed setting with this lease.
    double figure(double lease_s, const char* name) const {
        for (const auto& one : report.at("settings"))
            if (one.at("setting").at("lease_s") == lease_s)
                return one.at("figures").at(name).at("value");
        FAIL("no setting has a lease of " << lease_s << " s");
        return 0;
    }
};

/// Returns an option that shortens the simulation, unless all cases are wanted.
inline std::string brief_span() {
    return few_or_all<std::string>(" --span 1h", "");
}

class Cases : public program::Folder {
public:
    Cases() {
        std::filesystem::copy(std::string(places::test_dir) + "/extras/advisor/cases", path());
    }

    /// Runs `lockstep lease` with a short --span and few --points, unless the arguments set them.
    Advice lease(const std::string& arguments) const {
        const bool has_span = arguments.contains("--span");
        const bool has_points = arguments.contains("--points");
        const char* span = few_or_all<const char*>(" --span 1d", " --span 8d");
        const char* points = few_or_all<const char*>(" --points 2", "");
        const program::Answer answer =
            lockstep_says(fmt::format("lease {} --without-defaults -j1 --json report.json{}{}",
                                      arguments, has_span ? "" : span, has_points ? "" : points));
        UNSCOPED_INFO(arguments << "\n" << answer.out);
        return {answer.code, words_of(answer.out),
                nlohmann::json::parse(read("report.json"), nullptr, false)};
    }

    /// Writes a GC log with a short pause in each hour, and one of `longest_s` in the middle.
    void write_gc_log(const std::string& name, int days, double longest_s = 0.02) const {
        std::string log;
        for (int hour = 0; hour <= 24 * days; ++hour)
            log +=
                fmt::format("[{}.000s][info][gc] GC({}) Pause Young 9M->2M(9M) {:.3f}ms\n",
                            hour * 3'600 + 1, hour, hour == 12 * days ? longest_s * 1'000 : 20.0);
        write(name, log);
    }
};

}  // namespace lockstep::test::lease_program
