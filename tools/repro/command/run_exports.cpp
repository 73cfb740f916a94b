#include "tools/repro/command/run_exports.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::repro::command {

Result<Exports> Exports::open(const RunArguments& arguments) {
    Exports exports;
    exports[Export::Events] = {"--events", arguments.events};
    exports[Export::Json] = {"--json", arguments.json};
    exports[Export::History] = {"--history", arguments.history};
    exports[Export::Html] = {"--html", arguments.html};
    exports[Export::Perfetto] = {"--perfetto", arguments.perfetto};
    std::vector<const cli::OutputFile*> all;
    for (const cli::OutputFile& file : exports.files_) all.push_back(&file);
    if (const auto checked = cli::check_outputs(all); !checked) return checked.error();
    return exports;
}

bool Exports::take_standard_output() const {
    return std::ranges::any_of(files_, &cli::OutputFile::is_standard_output);
}

bool Exports::close() {
    std::vector<cli::OutputFile*> all;
    for (cli::OutputFile& file : files_) all.push_back(&file);
    return cli::close_outputs(all);
}

}  // namespace lockstep::repro::command
