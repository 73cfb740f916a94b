// Compares the model behind `lockstep lease` with known results. docs/lease-model.md shows them.
//   bench_lease_model [LOG_OF_PAUSES [FOLDER_FOR_PLOTS]]
// With a log, also replays its longest pause. The exit code is 1 if a row disagrees.

#include "core/base/format.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "tests/extras/advisor/known/comparison.hpp"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <string>
#include <vector>

using namespace lockstep;

int main(int argc, char** argv) {
    logs::Series log;
    if (argc > 1) {
        const auto pauses = logs::read_series({argv[1]}, {});
        if (!pauses) {
            fmt::print(stderr, "{}: {}\n", argv[1], pauses.error().message);
            return 2;
        }
        log = pauses.value().front();
    }
    const auto all = advisor::all_comparisons(log, 1);
    for (const advisor::Comparison& comparison : all) {
        fmt::print("{}", advisor::comparison_text(comparison));
        if (argc > 2 && !comparison.name.empty())
            std::ofstream(std::string(argv[2]) + "/" + comparison.name + ".svg")
                << advisor::comparison_svg(comparison);
    }
    return std::ranges::all_of(all, &advisor::Comparison::agrees) ? 0 : 1;
}
