#include "tools/lease/command/lease_files.hpp"

#include <filesystem>
#include <system_error>

namespace lockstep::lease::command {
namespace {

bool write_if_named(cli::OutputFile file, const std::function<std::string()>& content) {
    if (!file || !content) return true;
    file.write(content());
    return cli::close_outputs({&file});
}

cli::OutputFile plot_file(const std::string& folder, const std::string& name) {
    return {"--plots", folder + "/" + name + ".svg", "--plot"};
}

}  // namespace

Result<void> check_lease_files(const LeaseArguments& arguments,
                               const std::vector<std::string>& inputs) {
    const cli::OutputFile csv("--csv", arguments.csv);
    const cli::OutputFile json("--json", arguments.json);
    const cli::OutputFile html("--html", arguments.html);
    if (auto checked = cli::check_outputs({&csv, &json, &html}, inputs); !checked) return checked;
    if (arguments.plots.empty()) return {};
    std::error_code error;
    std::filesystem::create_directories(arguments.plots, error);
    if (error)
        return Error{"--plots: cannot create this folder: " + error.message(), arguments.plots};
    // The results decide which other plots there are. Each is checked when it is written.
    for (const char* name : {"losses", "takeover"})
        if (auto checked = plot_file(arguments.plots, name).check(); !checked) return checked;
    return {};
}

bool write_lease_files(const LeaseArguments& arguments, const LeaseContents& contents) {
    // A file that cannot be written must not cost the user the others.
    bool whole = write_if_named({"--csv", arguments.csv}, contents.csv);
    whole &= write_if_named({"--json", arguments.json}, contents.json);
    whole &= write_if_named({"--html", arguments.html}, contents.html);
    if (!arguments.plots.empty())
        for (const Plot& plot : contents.plots())
            whole &=
                write_if_named(plot_file(arguments.plots, plot.name), [&] { return plot.svg; });
    return whole;
}

bool to_standard_output(const LeaseArguments& arguments) {
    return arguments.csv == "-" || arguments.json == "-" || arguments.html == "-";
}

}  // namespace lockstep::lease::command
