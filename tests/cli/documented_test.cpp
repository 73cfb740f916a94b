#include "tests/cli/documented.hpp"

#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <filesystem>

namespace lockstep::test::documented {

TEST_CASE("documented: pages show what lockstep prints") {
    check_pages("lockstep", std::filesystem::path(places::program).parent_path().string());
}

TEST_CASE("documented: shown output is replaced by what a command prints now") {
    const std::string page =
        "A page.\n\n```\n$ seq 8 12\n8\n     ...\n11\n$ echo 3 of 5 runs failed in 7 s\n"
        "2 of 5 runs failed in ...\n```\nThe end, at 2 of 5.\n\n"
        "    $ seq 1 3\n    1\n    3\n\nNo output: $ seq 9.\n";
    CHECK(
        refreshed(page, "seq", "/usr/bin") ==
        "A page.\n\n```\n$ seq 8 12\n8\n     ...\n11\n     ...\n"
        "$ echo 3 of 5 runs failed in 7 s\n3 of 5 runs failed in ...\n```\nThe end, at 2 of 5.\n\n"
        "    $ seq 1 3\n    1\n         ...\n    3\n\nNo output: $ seq 9.\n");
    CHECK(refreshed(page, "lockstep", "/usr/bin") == page);
}

TEST_CASE("documented: dots hide no warning") {
    const std::string command = "$ printf 'a\\nb\\n  warning  weak\\nc\\nd\\n'\n";
    CHECK(refreshed(command + "a\n...\nd\n", "printf", "/usr/bin") ==
          command + "a\n...\n  warning  weak\n...\nd\n");
}

TEST_CASE("documented: a shown file is replaced by what the file contains now") {
    const std::string before = "A page.\n\n```toml examples/cut-off-holder.toml\n";
    const std::string after = "```\nThe end.\n\n```toml\nnot = \"a file\"\n```\n";
    const std::string now = with_files(before + "old\n" + after);
    CHECK(now.starts_with(before));
    CHECK(now.ends_with(after));
    CHECK(!now.contains("\nold\n"));
    CHECK(now.contains("\nkind = \"cut\"\n"));
    CHECK(with_files(now) == now);
}

}  // namespace lockstep::test::documented
