#include "extras/real/live/own/merged_history.hpp"

#include "extras/history/timeline.hpp"
#include "support/posix/whole_file.hpp"
#include "support/text/json_writer.hpp"
#include "support/text/paths.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iterator>
#include <string_view>
#include <utility>

namespace lockstep::real::live {

Result<void> merge_history(const std::vector<std::filesystem::path>& clients,
                           const std::vector<FaultSpan>& faults, const std::string& path,
                           std::int64_t drift_ppm) {
    using text::JsonObject;
    std::vector<std::pair<std::int64_t, std::string>> lines;
    for (const std::filesystem::path& client : clients) {
        std::ifstream file(client);
        for (std::string line; std::getline(file, line);) {
            if (!line.ends_with('}')) continue;  // the client was killed while it wrote
            constexpr std::string_view begin = "{\"time\":";
            const std::int64_t time = std::stoll(line.substr(begin.size()));
            lines.emplace_back(time, std::move(line));
        }
    }
    for (std::size_t i = 0; i < faults.size(); ++i) {
        const FaultSpan& fault = faults[i];
        const auto add = [&](std::int64_t time, const char* type) {
            JsonObject line;
            line.number("time", time).text("process", fault.process);
            // Faults may overlap, also with the numbered calls of a client.
            line.text("id", "fault-" + std::to_string(i + 1)).text("op", "fault");
            lines.emplace_back(time, line.text("type", type).text("fault", fault.fault).str());
        };
        add(fault.from, "call");
        if (fault.to != INT64_MAX) add(fault.to, "ok");
    }
    std::stable_sort(lines.begin(), lines.end(),
                     [](const auto& a, const auto& b) { return a.first < b.first; });
    std::ofstream file(path);
    JsonObject header = JsonObject().raw("lockstep_history", "1");
    if (drift_ppm != 0) header.number("drift_ppm", drift_ppm);
    file << header.text("note", "a test; lockstep live may overwrite this file").str() << '\n';
    for (const auto& [time, line] : lines) file << line << '\n';
    if (!file.flush()) return Error{std::strerror(errno), path};
    return {};
}

Result<history::HistoryReport> judge_history(const std::string& path) {
    std::FILE* const file = std::fopen(path.c_str(), "re");
    if (file == nullptr) return Error{std::strerror(errno), path};
    auto report = history::judge_file(::fileno(file), path, {});
    std::fclose(file);
    return report;
}

std::string write_timeline(const std::string& history, const history::HistoryReport& report) {
    std::FILE* const file = std::fopen(history.c_str(), "re");
    if (file == nullptr) return "";
    const auto page = history::timeline_page({{::fileno(file), history}}, report,
                                             "lockstep check " + text::shell_path(history));
    std::fclose(file);
    std::string path = std::filesystem::path(history).replace_extension("html");
    if (!page || !posix::write_whole(path, page.value())) return "";
    return path;
}

Result<void> copy_bytes(const std::filesystem::path& from, const std::string& to) {
    std::ifstream source(from, std::ios::binary);
    if (!source) return Error{std::strerror(errno), from};
    return posix::write_whole(to, std::string(std::istreambuf_iterator<char>(source), {}));
}

}  // namespace lockstep::real::live
