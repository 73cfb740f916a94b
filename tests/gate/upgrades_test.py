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


def gate(*options, code=0, base=("HEAD",), scenarios=SHORT):
    text = run("script/gate", *base, *scenarios, "--json", "build/gate.json", *options, code=code)
    return " ".join(text.split()), json.loads((CLONE / "build/gate.json").read_text()), text


class Changed(unittest.TestCase):
    def apply(self, name: str) -> None:
        run("git", "apply", f"tests/gate/changes/{name}.patch")
        self.addCleanup(run, "git", "checkout", ".")


class Unchanged(unittest.TestCase):
    def test_the_adapter_changes_no_figure(self):
        run("script/gate", "HEAD", "--exec", "version")
        program = next(CLONE.glob(f"build/against/{run('git', 'rev-parse', 'HEAD')[:12]}/exec/lockstep"))
        grants = 0
        for scenario in ("lockstepd-chaos-mixed", "lockstepd-restore-mixed", "lockstepd-moves-mixed",
                         "lockstepd-library-mixed", "lockstepd-crowds-mixed"):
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
        self.assertIn("there is no second version", said)
        self.assertEqual(report["upgrades"]["with_both_versions"], 0)
        kept = run("du", "-sm", f"build/against/{report['upgrades']['base']}")
        self.assertLessEqual(int(kept.split()[0]), 250)
        self.assertEqual(run("git", "status", "--porcelain"), "")


class Harmless(Changed):
    def passes(self) -> dict:
        _, report, _ = gate("--mixed-runs", "400")
        self.assertEqual(report["failures"], [])
        for course in ("upgraded", "rolled_back", "left_mixed"):
            self.assertGreater(report["upgrades"][course], 60)
        return report

    def test_a_line_among_raw_strings(self) -> None:
        self.apply("one-line-in-render")
        report = self.passes()
        self.assertEqual(report["changed"], {"statements": 1, "not_reached": 0, "never_ran": [], "not_measured": []})
        self.assertEqual(report["upgrades"]["gaps"], [])

    def test_a_new_field_of_an_event(self) -> None:
        self.apply("event-gains-a-field")
        self.assertIn("transfer-aborted.last_index", self.passes()["upgrades"]["gaps"][0])

    def test_a_client_that_keeps_a_margin(self) -> None:
        self.apply("client-keeps-a-margin")
        self.passes()

    def test_a_renamed_setting(self) -> None:
        self.addCleanup(run, "git", "checkout", ".")
        for name in run("git", "grep", "-lw", "calls_max", "*.[ch]pp").split():
            (CLONE / name).write_text(re.sub(r'\bcalls_max\b(?!")', "open_calls_max", (CLONE / name).read_text()))
        self.assertEqual(self.passes()["upgrades"]["gaps"],
                         ["changed, but left out: serve/daemon/main.cpp (the real server and clients)"])


class Probes(Changed):
    def test_a_new_probe_must_be_reached(self) -> None:
        self.addCleanup(run, "git", "checkout", ".")
        file = CLONE / "core/raft/transfer.cpp"
        head = "void Replica::take_over(LogIndex leaders_last, Step& s) {\n"
        file.write_text(file.read_text().replace(head, head + '    LOCKSTEP_SOMETIMES(votes_, "often");\n'
                                                 '    LOCKSTEP_SOMETIMES(leads(), "never");\n'))
        said, report, _ = gate("--mixed-runs", "20", code=4, scenarios=SHORT[1:])
        self.assertIn('INCONCLUSIVE no run reached the new probe "never"', said)
        self.assertEqual(len(report["doubts"]), 1)
        self.assertEqual({one["text"]: one["runs"] > 0 for one in report["probes"] if one["is_new"]},
                         {"often": True, "never": False})

    def test_mixed_runs_do_not_count(self) -> None:
        _, report, _ = gate()
        self.assertGreater(report["upgrades"]["runs"], 0)
        self.assertLessEqual(max(one["runs"] for one in report["probes"]), 2)


class Breaks(Changed):
    def blocked(self, name: str) -> str:
        """Returns the report, with single blanks."""
        self.apply(name)
        said, report, _ = gate("--mixed-runs", "400", "--no-shrink", code=1)
        self.assertEqual({failure["fails_with"] for failure in report["failures"]}, {"both"})
        self.assertNotIn("never ran", said)
        self.assertNotIn("It looks like", said)
        return said

    def test_a_request_that_old_servers_ignore(self) -> None:
        self.assertRegex(self.blocked("client-renames-a-member"),
                         r"old version, and reads .*\(new\) with minimum-time=0ms")

    def test_an_answer_that_old_clients_misread(self) -> None:
        self.assertRegex(self.blocked("answer-renames-a-member"),
                         r"old version, and reads the answer 200 of n\d \(new\)")

    def test_a_lower_limit(self) -> None:
        self.assertRegex(self.blocked("shorter-keys"), r"n\d \(new\)")

    def test_a_shorter_wait(self) -> None:
        self.assertRegex(self.blocked("shorter-waits"), r'limits-do-not-shrink: .*"waitMs":\d+')

    def test_a_refusal_that_clients_misread(self) -> None:
        self.assertRegex(self.blocked("refusal-is-reworded"),
                         r"an old client reads its refusal of .* as Rejected, but an old server's as WaitTooLong")

    def test_a_misread_lease(self) -> None:
        for name in ("client-mistakes-the-unit", "client-adds-to-the-lease"):
            self.apply(name)
            said, _, _ = gate("--mixed-runs", "400", "--no-shrink", code=1)
            self.assertRegex(said, r"answer-is-understood: it runs the new version, .* with lease=", name)
            self.doCleanups()

    def test_shared_code_is_not_called_pre_existing(self) -> None:
        self.apply("shorter-addresses")
        said, report, _ = gate("--pr", "--mixed-runs", "400", "--no-shrink", code=1)
        self.assertIn("old processes share this changed code with the new ones: core/node/greeting.cpp", said)
        self.assertNotIn("pre-existing", said)
        self.assertTrue(all(failure["blocks"] for failure in report["failures"]))

    def test_another_greeting(self) -> None:
        self.assertRegex(self.blocked("greeting-gains-a-field"),
                         r"old version, and misreads the greeting of n\d \(new\)")

    def test_a_rare_entry(self) -> None:
        self.blocked("revocation-has-another-mark")

    def test_a_misread_reply_is_named(self) -> None:
        self.assertRegex(self.blocked("two-statuses-change-places"),
                         r"n\d \(\w+\) reads the forward-reply of n\d \(\w+\) with status="
                         "(LimitReached in place of SessionOver|SessionOver in place of LimitReached)")

    def test_replicas_that_differ_name_both_outcomes(self) -> None:
        self.assertRegex(self.blocked("table-answers-otherwise"),
                         r'\(\w+\) applies entry \d+ \(Acquire \S+\) with the outcome "[^"]+"; n\d \(\w+\) had "')

    def test_a_commit_on_main_is_gated_against_its_parent(self) -> None:
        first = run("git", "rev-parse", "HEAD").strip()
        self.apply("seal-gains-a-term")
        self.addCleanup(run, "git", "reset", "--hard", first)
        run("git", "-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "--all", "--message=Seal")
        _, report, _ = gate("--no-shrink", code=1, base=(), scenarios=(*SHORT[1:], SHORT[0]))
        self.assertEqual((report["upgrades"]["base"], report["failures"][0]["fails_with"]), (first[:12], "both"))

    def test_it_blocks_and_replays(self):
        self.apply("reply-flags-share-a-byte")
        said, report, text = gate("--shrink-for", "5s", code=1)
        failure = report["failures"][0]
        self.assertEqual(failure["fails_with"], "both")
        self.assertRegex(said, r"versions The old version is commit [0-9a-f]{12}\. n1: old")
        self.assertRegex(said,
                         r"cause n\d crashes\. .* n\d \(\w+\) reads the forward-reply of n\d \(\w+\) as malformed")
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
