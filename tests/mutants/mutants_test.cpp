#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/places.hpp"

#include <string>

namespace lockstep::test::program {
namespace {

/// Plants bugs in this checkout, with the build that the tests belong to.
Answer mutants(const std::string& arguments) {
    return shell(std::string(places::source_dir) + "/script/mutants --build " + places::build_dir +
                 " " + arguments);
}

std::string mutant(const std::string& file, const std::string& old, const std::string& planted) {
    return "A bug\n\nIts story.\n\nfile: " + file + "\nfound by: RAFT-1\n--- replace\n" + old +
           "\n--- with\n" + planted + "\n---\n";
}

}  // namespace

TEST_CASE("mutants: the text that a planted bug replaces is in the source exactly once") {
    const Answer answer = mutants(few_or_all("--check --part 1/20", "--check"));
    INFO(answer.out);
    CHECK(answer.code == 0);
}

TEST_CASE("mutants: the bugs for the second judge fit the source") {
    const Answer answer =
        mutants("--check " + std::string(places::test_dir) + "/second_judge/bugs/*.txt");
    INFO(answer.out);
    CHECK(answer.code == 0);
}

TEST_CASE("mutants: the changes of design fit the source") {
    if (shell("command -v python3").code != 0) {
        skipped("needs python3");
        return;
    }
    const Answer answer = shell(std::string(places::source_dir) + "/script/design-changes --check");
    INFO(answer.out);
    CHECK(answer.code == 0);
}

TEST_CASE("mutants: a file that no longer fits the source is refused") {
    const Folder folder;
    const auto refused = [&](const std::string& text, const std::string& because) {
        const Answer answer = mutants("--check " + folder.write("stale.txt", text));
        INFO(answer.out);
        CHECK(answer.code == 2);
        CHECK(says(answer, because));
    };
    const std::string file = "core/raft/leader.cpp";
    refused(mutant(file, "no such text", "x"), "does not contain the text to replace");
    if (wants_all_cases()) {
        refused(mutant(file, "namespace lockstep::raft", "x"), "more than once");
        refused(mutant(file, "count_round", "count_round"), "the two texts are the same");
        refused(mutant("core/raft/gone.cpp", "a", "b"), "there is no file");
        refused("A bug\n\nfile: " + file + "\n", "expected a title");
    }
}

TEST_CASE("mutants: generated changes spare assertions and printers, and harmless needs a reason") {
    if (shell("command -v python3").code != 0) {
        skipped("needs python3");
        return;
    }
    const Folder tree;
    std::filesystem::create_directories(tree.path() + "/core/lock");
    tree.write("core/lock/a.cpp", R"(int f(std::vector<int>&& v) {
    LOCKSTEP_ASSERT(a < b, "");  // c < d
    Id<Tag> id = last().next();
    if (ready && v.size() >= n + 1) g("x < y");
    return n;
}
auto to_string(int n) { return n < 0; }
)");
    const auto list = [&](const std::string& harmless) {
        return mutants("--generate 99 --list --tree " + tree.path() + " --harmless " +
                       tree.write("harmless.md", harmless));
    };
    const Answer all = list("");
    INFO(all.out);
    CHECK(lines_in(all.out) == 6);
    for (const char* change :
         {"`last().next()` becomes `last()`", "`ready` becomes `true`", "+ 1` becomes `true`",
          "becomes `v.size() > n + 1`", "`1` becomes `0`", ");` is dropped"})
        CHECK(says(all, change));
    const std::string section = "## " + all.out.substr(0, all.out.find('\n') + 1);
    CHECK(list(section).code == 2);
    CHECK(list(section + "Nobody calls f.\n").out == all.out);
}

// One for each part of the core. Each is found in a fraction of a second.
TEST_CASE("mutants: an exploration finds five planted bugs", "[long]") {
    const Answer answer = mutants(
        "--starts 1 --no-shrink --jobs 2 append-acknowledged-before-durable failed-sync-repeated "
        "answer-of-open-request-forgotten first-lease-too-short cancel-not-sent");
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(says(answer, "5 of 5 planted bugs found"));
}

TEST_CASE("mutants: a change is not harmless if it fails, or if it never ran", "[long]") {
    const Folder folder;
    const auto called_harmless = [&](const std::string& scenario) {
        const Answer text =
            shell("sed 's/^found by: .*/found by: nothing\\nscenarios: " + scenario + "/' " +
                  places::source_dir + "/tests/mutants/cancel-not-sent.txt");
        return mutants("--starts 1 " + folder.write("mislabelled.txt", text.out));
    };
    const Answer failed = called_harmless("chaos");
    INFO(failed.out);
    CHECK(failed.code == 1);
    CHECK(says(failed, "FAIL  chaos seed "));

    const Answer refused = called_harmless("no-such-scenario");
    INFO(refused.out);
    CHECK(refused.code == 1);
    CHECK(says(refused, "no-such-scenario"));
}

TEST_CASE("mutants: a change is not harmless if a run never ends", "[long]") {
    const Folder folder;
    const Answer answer = mutants("--starts 1 " + folder.write("loop.txt", R"(A replica hangs

Its budget ends long before the watchdog.

file: core/raft/replica.cpp
found by: nothing
scenarios: chaos
budget: 1s
--- replace
void Replica::tick(Step& s) {
--- with
void Replica::tick(Step& s) {
    for (volatile bool on = true; on;) {}
---
)"));
    INFO(answer.out);
    CHECK(answer.code == 1);
    CHECK(says(answer, "hang in chaos"));
}

}  // namespace lockstep::test::program
