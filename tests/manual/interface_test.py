"""Each option and JSON key that the manual names exists."""
import functools
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from pages import FENCE, ROOT

BUILD = Path(os.environ.get("LOCKSTEP_BUILD", ROOT / "build/dev"))
MANUAL = [ROOT / "README.md", *ROOT.glob("docs/**/*.md"), *ROOT.glob("examples/*/*.md")]
PROGRAMS = ("lockstep", "lockstepd", "lockstepctl")
OPTION = re.compile(r"(?<![\w-])--[a-z][a-z0-9-]*")
OF_OTHER_PROGRAMS = {"--auto-compaction-retention", "--bump-revision", "--cap-add", "--emulated-version",
                     "--force-new-cluster", "--gcc-install-dir", "--mark-compacted", "--no-fencing",
                     "--security-opt", "--timestamps"}

# For each section of docs/json.md, commands that write its keys. They run among stored files.
REPORTS = {
    "Many runs": ["explore scenario.toml failing.toml --seeds 2 --no-shrink --no-out --json -",
                  "explore four-faults --seeds 2 --shard 1/2 --no-out --json -",
                  "run failing.toml --json -"],
    "One run": ["run scenario.toml --json -", "run failing.toml --json -"],
    "A change and its base": [f"gate calm --corpus 1 --seeds 1 --baseline {BUILD}/lockstep --json -"],
    "Probes and design": ["gate calm --corpus 1 --seeds 1 --json -"],
    "Logs": ["data probe.txt --json"],
    "Figures": ["run scenario.toml --json -"],
    "Comparisons": ["compare redis --faults paused-holder,no-faults --seeds 2 --shrink-for 100ms --json -"],
    "Leases": [f"lease {ROOT}/examples/lease/fleet.toml --set cluster.clients=4 --lease 20s --json -",
               "lease --pauses '2/day x 2s..20s' --lease 10s..30s --points 3 --span 2d --now 15s/10s/2s --json -",
               "lease --from lease-rtt.json --json -", "lease four-faults --lease 2s,10s --seeds 2 --json -"],
}
# These need a crash, a real server, a second version or a long run. So the test asks only whether
# the file that writes them names them.
WRITTEN_BY = {
    "harness/report/export_json.cpp": "untrustworthy stuck crashed excused_by fingerprint inconclusive",
    "tools/gate/gate_json.cpp": """upgrades same_core left_out gaps with_both_versions upgraded rolled_back left_mixed
        changed statements not_reached not_measured never_ran file first_line last_line function figure unit ns count
        before after fails_with both old new""",
    "extras/advisor/command/data.cpp": "above_ns up_to_ns why lines file first_line unreadable",
    "extras/compare/compare_json.cpp": "ppm with_fencing woken_per_release",
    "extras/advisor/advice/report_json.cpp": "now_is_scaled log_needed_s",
    "extras/real/live/adapter/report.cpp": "situations name trials other_causes survived",
}


@functools.cache
def help_of(*command):
    return subprocess.run([*command, "--help"], capture_output=True, text=True, check=False).stdout


@functools.cache
def options_of(*command):
    """Returns the options of a command, with those of its subcommands."""
    text = help_of(*command)
    return set(OPTION.findall(text)).union(*(options_of(*command, word) for word in commands_of(*command)))


@functools.cache
def commands_of(*command):
    listed = set(re.findall(r"^  ([a-z]+)\b", help_of(*command), re.M))
    return [word for word in listed
            if re.search(rf"^usage: \S+ {' '.join([*command[1:], word])}\b", help_of(*command, word), re.I | re.M)]


def code_in(page):
    text = page.read_text()
    fenced = [line for block in FENCE.finditer(text) for line in block["code"].replace("\\\n", "").splitlines()]
    text = FENCE.sub("", text).replace("\\\n", "")
    return fenced + re.findall(r"^    (.+)", text, re.M) + re.findall(r"`([^`\n]+)`", text)


def words_in(value):
    """Returns all keys and texts of a JSON value."""
    if isinstance(value, dict):
        return set(value).union(*map(words_in, value.values()))
    if isinstance(value, list):
        return set().union(*map(words_in, value))
    return {value}


def keys_in(text):
    paths = re.findall(r"`([a-z_][\w.\[\]]*)`", text)
    return {key for path in paths for key in re.findall(r"\w+", path) if "_" not in (key[0], key[-1])}


class Options(unittest.TestCase):
    def setUp(self):
        self.programs = {name: str(BUILD / name) for name in PROGRAMS}
        if not all(map(os.path.exists, self.programs.values())):
            self.skipTest("lockstepd is not built")

    def test_each_command_line_uses_options_of_its_command(self):
        checked = 0
        for page in MANUAL:
            for code in code_in(page):
                call = re.match(r"(?:\$ )?(lockstep\w*|script/run) ([a-z]+) (.*)", code.strip())
                program = call and self.programs.get(call[1].replace("script/run", "lockstep"))
                if not program or call[2] not in commands_of(program):
                    continue
                own = re.split(r" -- | [|#&]", re.sub(r"'[^']*'|\"[^\"]*\"", "", call[3]))[0]
                known = options_of(program, call[2]) | set(OPTION.findall(help_of(program)))
                with self.subTest(page=page.name, code=code):
                    self.assertEqual(set(OPTION.findall(own)) - known, set())
                checked += 1
        self.assertGreater(checked, 100)

    def test_each_option_in_the_text_is_in_some_help(self):
        known = set().union(*map(options_of, self.programs.values()))
        for script in ROOT.glob("script/*"):
            known |= set(OPTION.findall(script.read_text())) if script.is_file() else set()
        for page in MANUAL:
            named = {option for code in code_in(page) if code.startswith("--") for option in OPTION.findall(code)}
            with self.subTest(page=page.name):
                self.assertEqual(named - known - OF_OTHER_PROGRAMS, set())


class Keys(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder)
        shutil.copytree(ROOT / "tests/released/d256bdf", self.folder, dirs_exist_ok=True)

    def check(self, text, commands):
        found = set()
        for command in commands:
            done = subprocess.run([BUILD / "lockstep", *shlex.split(command)], cwd=self.folder, capture_output=True,
                                  text=True, check=False)
            self.assertNotEqual(done.returncode, 2, done.stderr)
            found |= words_in(json.loads(done.stdout))
        for file, keys in WRITTEN_BY.items():
            found |= set(keys.split()) & set(re.findall(r'"(\w+)"', (ROOT / file).read_text()))
        self.assertTrue(keys_in(text))
        self.assertEqual(keys_in(text) - found - {"null", *commands_of(str(BUILD / "lockstep"))}, set())

    def test_the_page_on_json(self):
        sections = dict(re.findall(r"^## (.*)\n((?:(?!## ).*\n)*)", (ROOT / "docs/json.md").read_text(), re.M))
        self.assertEqual(list(sections), list(REPORTS))
        for title, text in sections.items():
            with self.subTest(title):
                self.check(text, REPORTS[title])

    def test_the_reports_of_real_programs(self):
        for page, parts in (("other-locks/live.md", "live"), ("test-your-program.md", "verify")):
            text = "".join(re.findall(r"(?:The JSON|These) (?:has|have|lists) .*", (ROOT / "docs" / page).read_text()))
            with self.subTest(page):
                self.check(text, [f"merge {parts}-1.json {parts}-2.json --json -"])


if __name__ == "__main__":
    unittest.main()
