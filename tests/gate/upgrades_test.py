"""Tests script/gate with real builds. The tests run in a separate repository, with a copy of the working tree."""
import json
import re
import shlex
import shutil
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CLONE = ROOT / "build/upgrades"
SHORT = ("calm", "--seeds", "1", "--corpus", "1", "--base", "1", "--regressions", "build/none", "--out", "build/out")


def run(*command, code=0, **options):
    done = subprocess.run(command, cwd=CLONE, capture_output=True, text=True, check=False, **options)
    if done.returncode != code:
        raise AssertionError(f"{shlex.join(command)} exited with {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout + (done.stderr if code == 2 else "")


def setUpModule():
    """Copies the working tree to CLONE. Keeps CLONE/build, so that builds are incremental."""
    (CLONE / "build/none").mkdir(parents=True, exist_ok=True)
    for old in CLONE.iterdir():
        if old.name != "build":
            shutil.rmtree(old) if old.is_dir() else old.unlink()
    for name in run("git", "-C", str(ROOT), "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0"):
        if (ROOT / name).is_file():
            (CLONE / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, CLONE / name, follow_symlinks=False)
    run("git", "init", "--quiet", "--initial-branch=main")
    run("git", "add", "--all")
    run("git", "-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "--quiet", "--message=Base")


def gate(*options, code=0):
    text = run("script/gate", "HEAD", *SHORT, "--json", "build/gate.json", *options, code=code)
    return " ".join(text.split()), json.loads((CLONE / "build/gate.json").read_text()), text


class Unchanged(unittest.TestCase):
    def test_the_adapter_changes_no_figure(self):
        run("script/gate", "HEAD", "--exec", "version")
        program = next(CLONE.glob(f"build/against/{run('git', 'rev-parse', 'HEAD')[:12]}/exec/lockstep"))
        grants = 0
        for scenario in ("lockstepd-chaos-mixed", "lockstepd-restore-mixed", "lockstepd-moves-mixed"):
            for seed in range(1, 11):
                def figures(versions):
                    report = json.loads(run(str(program), "run", scenario, "--seed", str(seed), "--json", "-",
                                            "--set", f"service_settings.versions={versions}"))
                    keys = ("messages", "simulated_ns", "figures", "takeovers_ns", "faults")
                    return {key: report[key] for key in keys}
                without_adapter = figures("new")
                self.assertEqual(figures("both"), without_adapter, f"{scenario} seed {seed}")
                self.assertEqual(figures("old"), without_adapter, f"{scenario} seed {seed}")
                grants += without_adapter["figures"]["grants"]
        self.assertGreater(grants, 100)

    def test_it_passes(self):
        said, report, _ = gate()
        self.assertIn("no run differs", said)
        self.assertEqual(report["changed"]["statements"], 0)
        for course in ("upgraded", "rolled_back", "left_mixed"):
            self.assertGreater(report["upgrades"][course], 30)
        self.assertEqual(run("git", "status", "--porcelain"), "")


class RealBreak(unittest.TestCase):
    def setUp(self):
        run("git", "apply", "tests/gate/changes/reply-flags-share-a-byte.patch")
        self.addCleanup(run, "git", "checkout", "core")

    def test_it_blocks_and_replays(self):
        said, report, text = gate("--shrink-for", "5s", code=1)
        failure = report["failures"][0]
        self.assertEqual(failure["fails_with"], "both")
        self.assertRegex(said, r"versions The old version is commit [0-9a-f]{12}\. n1: old")
        self.assertGreater(report["changed"]["statements"], 0)
        replay = re.search(r"^timeline +(.*) --html", text, re.MULTILINE)[1]
        self.assertIn("refuses a peer's frame", run(*shlex.split(replay), code=1))
        self.assertIn(f"script/gate {report['upgrades']['base']} --exec",
                      run("build/dev/lockstep", "replay", failure["repro"], code=2))

        entry = f'["{failure["fingerprint"]}"]\nlink = "x"\nowner = "y"\nexpires = 2999-01-01\n'
        for base, code in (("", 1), ('base = "0123456"', 1), (f'base = "{report["upgrades"]["base"]}"', 0)):
            (CLONE / "build/known.toml").write_text(entry + base)
            gate("--known", "build/known.toml", "--no-shrink", "--mixed-runs", "100", code=code)


if __name__ == "__main__":
    unittest.main()
