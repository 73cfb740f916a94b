"""The page of `lockstep lease` in a real browser. Exits with 77 (skipped) if there is none."""

import importlib
import importlib.util
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from typing import Any, ClassVar

SKIPPED = 77
LOCKSTEP = pathlib.Path(os.environ.get("LOCKSTEP_BUILD", "build/dev")).resolve() / "lockstep"
CASES = pathlib.Path(__file__).resolve().parent / "cases"
DAILY_PAUSE = ("--pauses", "1/day x 14s", "--lease", "5s,15s,60s", "--jobs", "1", "--failovers", "0")

TWO_HOLDERS = r"Two holders are possible .*?\.\s"


def missing_tool() -> str:
    """Returns the name of something that the test needs and cannot find, or an empty text."""
    if importlib.util.find_spec("selenium") is None:
        return "python3-selenium"
    return next((name for name in ("chromium", "chromedriver") if not shutil.which(name)), "")


def drawn_number(luck: random.Random, low: float, high: float) -> str:
    return f"{float(f'{low * (high / low) ** luck.random():.2g}'):g}"


def drawn_question(luck: random.Random) -> list[str]:
    options = ["--span", "8d", "--without-defaults", "--jobs", "1"]
    options += luck.choice(([], *(["--preset", name] for name in ("kubernetes", "etcd", "zookeeper", "patroni"))))
    for option in luck.sample(("--pauses", "--outages"), luck.choice((1, 2))):
        options += [option, f"{drawn_number(luck, 0.2, 60)}/month x 0.5s..{drawn_number(luck, 1, 200)}s"]
    limit = drawn_number(luck, 20, 400)
    for more in (["--now", f"{limit}s"], ["--want", luck.choice((f"crash p99 < {limit}s", "losses < 2/month"))]):
        if luck.random() < 0.4:
            options += more
    return options


def start_browser(profile: pathlib.Path) -> Any:
    webdriver = importlib.import_module("selenium.webdriver")
    service = importlib.import_module("selenium.webdriver.chrome.service")
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    for flag in ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
                 "--disable-background-networking", "--disable-component-update",
                 f"--user-data-dir={profile}"):
        options.add_argument(flag)
    if os.geteuid() == 0:  # Chromium does not start as root with its sandbox.
        options.add_argument("--no-sandbox")
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    return webdriver.Chrome(service=service.Service(shutil.which("chromedriver")), options=options)


class PageTest(unittest.TestCase):
    folder: ClassVar[pathlib.Path]
    browser: ClassVar[Any]

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="lockstep-page-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder, ignore_errors=True)
        cls.browser = start_browser(cls.folder / "profile")
        cls.addClassCleanup(cls.browser.quit)

    def tearDown(self) -> None:
        self.assertEqual([entry for entry in self.browser.get_log("browser") if entry["level"] == "SEVERE"], [])

    def lease(self, *options: str) -> str:
        done = subprocess.run([str(LOCKSTEP), "lease", *options], cwd=self.folder, text=True,
                              capture_output=True, check=False)
        self.assertIn(done.returncode, (0, 3), done.stderr)
        return done.stdout

    def open_page(self, *options: str, width: int = 1280) -> None:
        self.lease(*options, "--html", "page.html", "--json", "page.json")
        self.show_page(width)

    def show_page(self, width: int) -> None:
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                     {"width": width, "height": 800, "deviceScaleFactor": 1, "mobile": False})
        self.browser.get((self.folder / "page.html").as_uri())

    def shown(self, selector: str) -> list[Any]:
        return [one for one in self.browser.find_elements("css selector", selector) if one.is_displayed()]

    def text(self, selector: str) -> str:
        return "\n".join(one.text for one in self.shown(selector))

    def enter(self, field: str, value: str) -> None:
        [element] = self.shown(field)
        element.clear()
        element.send_keys(value)

    def enter_loss_cost(self, value: str, unit: str) -> None:
        next(one for one in self.shown("#loss-unit option") if one.text == unit).click()
        self.enter("#loss-cost", value)

    def assert_chosen(self, lease: str, after: str = "") -> None:
        advice = rf"(Use|Keep|Change to|Change to a renewal.*\nWith it, keep) a lease of {lease} s"
        self.assertRegex(self.text(".answer"), f"^({TWO_HOLDERS})?{after}{advice}")
        self.assertRegex(self.text("#lost-time .winner th"), f"^{lease}/[^\n]*$")

    def is_green(self) -> bool:
        return bool(self.shown(".answer")[0].get_attribute("class") == "answer")

    def test_the_cost_of_a_loss_moves_the_choice_as_it_does_in_the_program(self) -> None:
        self.open_page(*DAILY_PAUSE)
        self.assert_chosen("60")
        self.assertIn("outside your list: 25/", self.text(".answer"))
        chosen = []
        for seconds in ("2", "5", "7", "7200"):
            self.enter_loss_cost(seconds, "seconds")
            said = self.lease("--from", "page.json", "--loss-cost", f"{seconds}s")
            chosen.append(said.split("a lease of ")[1].split()[0])
            self.assert_chosen(chosen[-1])
            lost = said.split("Lost time: ")[1].split(" a month")[0]
            self.assertIn(f"Lost time: {lost}", self.text(".answer"))
            self.assertEqual("outside your list" in said, "outside your list" in self.text(".answer"))
        self.assertEqual(chosen, ["5", "5", "60", "60"])

    def test_after_any_change_the_page_says_what_the_program_says_to_the_same_prices(self) -> None:
        """The sixth law of laws_test.cpp. LOCKSTEP_LAW_CASES sets the number of changes."""
        luck = random.Random(os.environ.get("LOCKSTEP_PROPERTY_SEED", "1"))
        changes_of_a_page = 5
        for _ in range(int(os.environ.get("LOCKSTEP_LAW_CASES", "20")) // changes_of_a_page):
            question = drawn_question(luck)
            self.open_page(*question)
            for _ in range(changes_of_a_page if self.shown("#prices") else 0):
                field, value = luck.choice(("loss-cost", "crashes", "deploys")), drawn_number(luck, 0.1, 500)
                if field == "loss-cost":
                    self.enter_loss_cost(value, "minutes")
                else:
                    self.enter(f"#{field}", value)
                prices = self.text("#new-options").split("these values: ")[1].removesuffix(".").split()
                stated = float(prices[prices.index(f"--{field}") + 1].removesuffix("/month").removesuffix("s"))
                self.assertAlmostEqual(stated, float(value) * (60 if field == "loss-cost" else 1))
                options = (*question, *prices)
                with self.subTest(options=options):
                    self.assert_same_answer(" ".join(self.lease(*options).split()))

    def assert_same_answer(self, said: str) -> None:
        warning = re.match(TWO_HOLDERS, said)
        self.assertEqual(warning is not None, "Two holders are possible" in self.text(".answer"), said)
        if warning:
            self.assertIn(warning[0].strip(), self.text(".answer"))
            said = said[warning.end():]
        self.assertTrue(said.startswith(self.text(".answer .big")), self.text(".answer .big") + "\n" + said)
        # The simulated takeovers differ by chance with the rate of crashes.
        for line in self.text("#new-lines p, #new-lost-time").splitlines():
            if not line.startswith("After a crash"):
                self.assertIn(line.removesuffix("."), said)

    def test_a_bar_is_longer_for_more_lost_time_and_large_tables_are_folded(self) -> None:
        self.open_page("--pauses", "1/day x 14s", "--lease", "5s,16s,40s,120s")
        bars = self.shown("#lost-time [data-kind=listed] .bars span")
        hours, fewer_hours, minutes, more_minutes = (bar.rect["width"] for bar in bars)
        self.assertEqual(sorted((hours, fewer_hours, minutes, more_minutes)),
                         [minutes, more_minutes, fewer_hours, hours])
        self.assertGreater(hours, 2 * more_minutes)
        # Selenium takes the contents of closed details for displayed.
        self.assertEqual(self.browser.execute_script(
            "return [...document.querySelectorAll('details.table table')].map((one) => one.checkVisibility())"),
            [False, False])

    def test_crashes_move_the_choice_and_nothing_of_the_old_choice_stays(self) -> None:
        self.open_page("--pauses", "1/day x 14s", "--lease", "5s,15s,30s", "--loss-cost", "1m", "--emit", "etcd")
        self.assertIn("WithTTL(30)", self.text("main"))
        self.enter("#crashes", "300")
        self.assert_chosen("5")
        self.assertNotIn("WithTTL", self.text("main"))
        self.assertIn("--loss-cost 60s --crashes 300/month", self.text("main"))
        self.assertEqual(self.shown(".pick, .pick-text, tr.chosen .role"), [])
        self.assertEqual(len(self.shown("#losses .setting.winner")), 1)
        self.shown("#prices button")[0].click()
        deadline = time.monotonic() + 10
        while "WithTTL(30)" not in self.text("main") and time.monotonic() < deadline:
            time.sleep(0.05)
        self.assert_chosen("30")

    def test_only_stated_deploys_count_as_they_do_in_the_program(self) -> None:
        openshift = ("--outages", "1/month x 60s", "--preset", "kubernetes", "--pauses", "0", "--lease", "15s,40s,100s",
                     "--now", "137s/107s/26s", "--span", "8d", "--without-defaults", "--jobs", "1")
        self.open_page(*openshift)
        self.assert_chosen("100")
        self.assertEqual(self.shown("#deploys")[0].get_attribute("value"), "0")
        chosen = []
        for deploys, minutes in (("0", "11"), ("2", "240"), ("300", "11")):
            self.enter("#deploys", deploys)
            self.enter_loss_cost(minutes, "minutes")
            said = self.lease(*openshift, "--deploys", f"{deploys}/month", "--loss-cost", f"{minutes}m")
            chosen.append(said.split("a lease of ")[1].split()[0])
            self.assert_chosen(chosen[-1])
            self.assertIn(f"--deploys {deploys}/month", self.text("main"))
            self.assertEqual(self.is_green(), "outside your list" not in said)
        self.assertEqual(chosen, ["100", "100", "15"])

    def test_the_box_is_green_only_if_the_data_supports_the_advice(self) -> None:
        self.open_page("--pauses", "1/day x 14s", "--span", "8d", "--outages", "0")
        self.assertTrue(self.is_green())
        self.open_page("--pauses", "1/day x 14s", "--span", "8d")
        self.assertFalse(self.is_green())
        self.open_page(*DAILY_PAUSE, "--outages", "0")
        self.assertFalse(self.is_green())
        self.open_page("--pauses", str(CASES / "gc-ten-minutes.log"), "--now", "15s/14.9s/2s", "--span", "8d")
        self.assert_chosen("15", after="Too little data.*\n")
        self.assertFalse(self.is_green())
        self.enter("#crashes", "900")
        self.enter_loss_cost("1", "seconds")
        self.assert_chosen("7")
        self.assertFalse(self.is_green())
        self.assertIn("a log covers only 10 min", self.text(".answer"))

    def test_a_timeline_tells_long_names_apart_and_wraps_them(self) -> None:
        subprocess.run([str(LOCKSTEP), "check", str(CASES / "two-holders-long-names.jsonl"), "--html", "page.html"],
                       cwd=self.folder, capture_output=True, check=False)
        for width in (1280, 390):
            self.show_page(width)
            labels = self.text("#tracks .label")
            self.assertIn("aaaaa", labels)
            self.assertIn("bbbbb", labels)
            self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), width)

    def test_targets_still_hold_at_any_price(self) -> None:
        self.open_page(*DAILY_PAUSE, "--want", "crash p99 < 20s", "--loss-cost", "1s")
        self.assert_chosen("5")
        self.enter_loss_cost("5", "hours")
        self.assert_chosen("15")

    def test_with_targets_equal_costs_keep_the_choice_of_the_program(self) -> None:
        want = ("--want", "losses < 99/month")
        self.open_page(*DAILY_PAUSE, *want)
        self.enter("#crashes", "0")
        self.assertRegex(self.lease(*DAILY_PAUSE, *want, "--crashes", "0/month"), "^Use a lease of 60 s")
        self.assert_chosen("60")

    def test_an_impossible_price_is_refused(self) -> None:
        self.open_page(*DAILY_PAUSE)
        self.enter("#crashes", "-3")
        self.assertIn("0 or more", self.text(".answer"))
        self.assert_chosen("60")

    def test_without_advice_there_is_nothing_to_change(self) -> None:
        self.open_page(*DAILY_PAUSE, "--want", "crash p99 < 1s")
        self.assertIn("No setting meets", self.text(".answer .big"))
        self.assertEqual(self.shown("input"), [])

    def test_the_first_box_is_short_and_plots_name_no_other_system(self) -> None:
        for width in (1280, 390):
            self.open_page(*DAILY_PAUSE, width=width)
            box = self.shown(".answer")[0].rect
            self.assertLess(box["y"] + box["height"], 800)
            self.assertLess(len(self.text(".answer").split()), 125)
            self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), width)
        self.assertNotIn("consul", self.text(".plots"))
        self.assertIn("consul", self.text("#defaults"))


if __name__ == "__main__":
    if missing := missing_tool():
        print(f"SKIPPED the page in a browser ... {missing} is not installed; script/bootstrap --full installs it")
        sys.exit(SKIPPED)
    unittest.main()
