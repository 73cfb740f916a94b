#include "tools/lease/command/lease_files.hpp"

#include "core/base/format.hpp"

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

namespace lockstep::cli {
namespace {

std::optional<Error> write_if_named(const char* option, const std::string& path,
                                    const std::function<std::string()>& content) {
    if (path.empty() || !content) return std::nullopt;
    auto file = OutputFile::open(option, path);
    if (!file) return file.error();
    file.value().write(content());
    if (std::string why = file.value().close(); !why.empty()) return Error{std::move(why), {}};
    return std::nullopt;
}

}  // namespace

std::optional<Error> check_lease_files(const LeaseArguments& arguments,
                                       const std::vector<std::string>& inputs) {
    const std::array<std::pair<const char*, const std::string*>, 3> named{
        {{"--csv", &arguments.csv}, {"--json", &arguments.json}, {"--html", &arguments.html}}};
    for (const auto& [option, path] : named)
        for (const std::string& input : inputs)
            if (same_file(*path, input))
                return Error{
                    fmt::format("{}: this file is also an input; write to another one", option),
                    *path, 0, 0};
    for (const auto& [option, path] : named)
        for (const auto& [other, taken] : named)
            if (option != other && !path->empty() &&
                (same_file(*path, *taken) || (*path == "-" && *taken == "-")))
                return Error{fmt::format("{}: this file is also given to {}; write to another one",
                                         option, other),
                             *path, 0, 0};
    for (const auto& [option, path] : named) {
        if (path->empty() || *path == "-") continue;
        std::FILE* file = std::fopen(path->c_str(), "ab");
        if (file == nullptr)
            return Error{fmt::format("{}: cannot be written: {}", option, std::strerror(errno)),
                         *path, 0, 0};
        std::fclose(file);
    }
    if (!arguments.plots.empty()) {
        std::error_code error;
        std::filesystem::create_directories(arguments.plots, error);
        if (error)
            return Error{"--plots: cannot create this folder: " + error.message(), arguments.plots,
                         0, 0};
    }
    return std::nullopt;
}

std::optional<Error> write_plot(const std::string& folder, const lease::Plot& plot) {
    return write_if_named("--plots", folder + "/" + plot.name + ".svg", [&] { return plot.svg; });
}

std::optional<Error> write_lease_files(const LeaseArguments& arguments,
                                       const LeaseContents& contents) {
    // A file that cannot be written must not cost the user the others.
    for (const auto& error : {write_if_named("--csv", arguments.csv, contents.csv),
                              write_if_named("--json", arguments.json, contents.json),
                              write_if_named("--html", arguments.html, contents.html)})
        if (error) return error;
    if (arguments.plots.empty()) return std::nullopt;
    for (const lease::Plot& plot : contents.plots())
        if (auto error = write_plot(arguments.plots, plot)) return error;
    return std::nullopt;
}

bool to_standard_output(const LeaseArguments& arguments) {
    return arguments.csv == "-" || arguments.json == "-" || arguments.html == "-";
}

}  // namespace lockstep::cli
