"""Tests how script/gate validates its input, and how it finds and counts changed statements."""
import subprocess
import sys
import unittest
from pathlib import Path

from scratch import ROOT, Scratch

sys.path.insert(0, str(ROOT / "script/lib"))
from changed_statements import Changes, Statements  # noqa: E402
from cpp_source import Source  # noqa: E402
from mixed_program import joining_linker, with_first_names  # noqa: E402


class Base(Scratch):
    def setUp(self):
        super().setUp()
        self.copy("script/gate", "script/lib/toolchain.sh")
        self.program("script/bootstrap", "")
        self.program("script/build", "exit 1")
        self.git("init", "--initial-branch=main")
        self.old = self.commit("0.3.0")
        self.fork = self.commit("0.10.0")

    def git(self, *words):
        return self.expect(0, "git", "-c", "user.name=test", "-c", "user.email=test@example.org", *words).stdout.strip()

    def commit(self, version):
        self.write("CMakeLists.txt", f"project(lockstep VERSION {version} LANGUAGES CXX)\n")
        self.git("add", "CMakeLists.txt", "script")
        self.git("commit", "--message", version)
        return self.git("rev-parse", "HEAD")[:12]

    def refuses(self, words, *command, cwd="."):
        self.assertIn(words, self.expect(2, "script/gate", *command, cwd=cwd).said)
        self.assertFalse((self.folder / cwd / "build").exists())

    def test_the_default_is_where_the_branch_left_main(self):
        self.commit("0.11.0")
        self.git("checkout", "-b", "work", self.fork)
        self.commit("0.10.1")
        self.assertIn(f"the base is {self.fork}", self.expect(125, "script/gate", "--budget", "1s").said)

    def test_on_main_the_default_is_the_last_pushed_commit(self) -> None:
        def base() -> str:
            return self.expect(125, "script/gate").said.split("the base is ")[1][:12]
        self.commit("0.10.1")
        parent = self.commit("0.10.2")
        last = self.commit("0.10.3")
        self.assertEqual(base(), parent)
        self.write("core/new.cpp", "")
        self.assertEqual(base(), last)
        self.git("update-ref", "refs/remotes/origin/main", self.fork)
        self.assertEqual(base(), self.fork)

    def test_a_bad_base_is_refused(self):
        self.refuses("'chaos' is no commit", "chaos")
        self.refuses("too old", self.old)
        self.refuses("found no command", "HEAD", "--exec")
        self.refuses("builds the baseline from BASE", "--baseline", "other")
        self.git("branch", "--move", "trunk")
        self.refuses("no branch main")

    def test_a_shallow_clone_is_refused(self):
        self.git("clone", "--depth=1", self.folder.as_uri(), "shallow")
        self.refuses("git fetch --unshallow", cwd="shallow")
        self.refuses("git fetch --unshallow", self.fork + "^", cwd="shallow")


OLD = """#include <vector>
constexpr int limit = 3;

int f(int x) {
    int sum = 0;
    sum += 1;
    sum += 2;
    return sum + x;
}
"""
MAIN = """#include <cstdio>
extern "C" void lockstep_statement_ran(unsigned number) { std::printf("%u ", number); }
int f(int);
int main() { std::printf("%d", f(1)); }
"""


class ChangedStatements(Scratch):
    def changes(self, old, new, name="core/a.cpp"):
        self.write(f"old/{name}", OLD)
        self.assertIn(old, OLD)
        self.write(f"new/{name}", OLD.replace(old, new))
        return Changes(self.folder / "old", self.folder / "new")

    def test_each_statement_has_its_own_counter(self):
        changes = self.changes("    sum += 1;\n", """    if (x > 5) return 0;
    if (x == 2)
        sum = 7;
    else if (x == 1)
        for (int i = 0; i < 2; ++i) sum += [&] { return i; }();
    switch (x) {
        case 0:
            sum = 9;
            [[fallthrough]];
        default: {
            const std::vector<int> two = {1, 2};
        }
    }
    do --x;
    while (false);
""")
        source = self.write("counted.cpp", changes.counted[Path("core/a.cpp")])
        subprocess.run(["c++", "-std=c++23", source, self.write("main.cpp", MAIN), "-o", self.folder / "a"], check=True)
        *ran, result = self.expect(0, "./a").stdout.split()
        self.assertEqual(result, "3")
        self.assertEqual(len(changes.statements), 13)
        self.assertEqual([one["first"] for number, one in enumerate(changes.statements) if str(number) not in ran],
                         [6, 8, 13])

    def test_a_deletion_counts_the_next_statement(self):
        self.assertEqual([one["first"] for one in self.changes("    sum += 1;\n", "").statements], [6])

    def test_comments_and_line_breaks_are_no_change(self):
        changes = self.changes("    sum += 1;\n", "    // Why.\n    sum +=\n        1;\n")
        self.assertEqual((changes.statements, changes.not_measured), ([], []))

    def test_a_raw_string_is_one_word(self) -> None:
        changes = self.changes("    sum += 1;\n", '    sum += sizeof(R"x({"a":")"(})x");\n')
        self.assertEqual((len(changes.statements), changes.not_measured), (1, []))

    def test_each_file_of_the_core_can_be_measured(self) -> None:
        for path in ROOT.glob("core/**/*.cpp"):
            with self.subTest(path):
                self.assertTrue(Statements(Source(ROOT, path.relative_to(ROOT))).all)

    def test_a_moved_file_has_only_its_edits(self) -> None:
        self.write("old/core/a.cpp", OLD)
        self.write("old/core/gone.cpp", MAIN)
        for text, lines in ((OLD, []), (OLD.replace("+= 2", "+= 3"), [7])):
            self.write("new/core/sub/b.cpp", text)
            changes = Changes(self.folder / "old", self.folder / "new")
            self.assertEqual([one["first"] for one in changes.statements], lines)
            self.assertEqual(changes.not_measured, ["core/gone.cpp (deleted)"])

    def test_a_probe_is_new_if_it_was_added_or_edited(self) -> None:
        def probes(old: str, new: str, name: str = "core/a.cpp") -> list[dict[str, object]]:
            for tree, text in (("old", old), ("new", new)):
                self.write(f"{tree}/{name}", OLD.replace("    sum += 1;\n", text))
            return Changes(self.folder / "old", self.folder / "new").probes
        probe = '    LOCKSTEP_SOMETIMES(g(x, 1),\n        "one, " "two");\n'
        self.assertEqual(probes("", probe), [{"file": "core/a.cpp", "first": 6, "last": 7, "text": "one, two"}])
        self.assertEqual(len(probes(probe, probe.replace("1", "2"))), 1)
        self.assertEqual(probes("    ++x;\n" + probe, probe + "    --x;\n"), [])
        self.assertEqual(probes(probe, "    // LOCKSTEP_SOMETIMES(x, y);\n"), [])
        self.assertEqual(len(probes("", probe, "core/a.hpp")), 1)

    def test_what_has_no_counter_is_named(self):
        self.assertEqual(self.changes("limit = 3", "limit = 4").not_measured, ["core/a.cpp:2 (no statement)"])
        self.assertEqual(self.changes("    sum += 1;", "    // Only serve/ runs this.\n    sum += 5;").not_measured,
                         ["core/a.cpp:7 (only serve/ runs it)"])
        self.assertIn("core/a.hpp:6 (a header)", self.changes("+= 1", "+= 5", "core/a.hpp").not_measured)
        self.assertIn("could not be told apart", self.changes("sum += 1;", "sum += 1);").not_measured[0])


class MixedProgram(Scratch):
    def test_a_linker_without_the_needed_option_is_passed_over(self) -> None:
        self.program("old-lld", "echo --gc-sections")
        self.write("CMakeCache.txt", f"CMAKE_LINKER:FILEPATH={self.folder}/old-lld\n")
        self.assertIn("GNU ld", self.expect(0, joining_linker(self.folder), "--version").said)

    def test_a_renamed_setting_is_also_tried_by_its_first_name(self) -> None:
        self.assertEqual(with_first_names('X("server.calls-max", open_calls)'),
                         'X("server.calls-max", open_calls) X("server.calls-max", server.calls_max)')


if __name__ == "__main__":
    unittest.main()
