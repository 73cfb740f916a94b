#include "extras/real/sandbox/calls/gaps.hpp"

#include "core/base/format.hpp"
#include "tests/extras/sandbox/stage.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <cstring>
#include <fstream>
#include <sstream>

namespace lockstep::test::worlds {

TEST_CASE("gaps: the manual lists what the sandbox lacks") {
    std::string table = "| missing | error | reported |\n|---|---|---|\n";
    for (const sandbox::Gap& gap : sandbox::gaps())
        table +=
            fmt::format("| {} | {} | {} |\n", gap.what,
                        gap.error == 0 ? "none" : fmt::format("`{}`", ::strerrorname_np(gap.error)),
                        gap.is_harmless ? "no" : "yes");
    std::ostringstream page;
    page << std::ifstream(std::string(places::source_dir) + "/extras/real/sandbox/README.md")
                .rdbuf();
    INFO("extras/real/sandbox/README.md must have this table:\n" << table);
    CHECK(page.str().contains(table + "\n"));
}

TEST_CASE("gaps: each missing call gets its error, and is named unless it is harmless") {
    on_stage([](Stage& stage) {
        Puppet& guest = stage.puppet();
        std::size_t named = 0;
        for (const sandbox::Gap& gap : sandbox::gaps())
            for (const int call : gap.calls) {
                expect(guest.ask("lack - " + std::to_string(call)), ::strerrorname_np(gap.error));
                if (!gap.is_harmless) ++named;
                expect(stage.world->lacks().size() == named);
            }
    });
}

TEST_CASE("gaps: a watch outside the folder is named only if it misses a guest's write") {
    const Folder outside;
    on_stage([&](Stage& stage) {
        Puppet& guest = stage.puppet();
        const std::string file = outside.path / "file";
        expect(guest.ask("watch " + outside.path.string()), "ok");
        expect(guest.ask("write inside"), "ok");
        expect(stage.world->lacks().empty());
        expect(guest.ask("write " + file), "ok");
        expect(stage.world->lacks().size() == 1);
        expect(guest.ask("mkdir " + file + "s"), "ok");
        expect(stage.world->outputs() == std::vector{file, file + "s"});
    });
}

}  // namespace lockstep::test::worlds
