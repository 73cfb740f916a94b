"""Builds a variant of the program from a few new objects and the libraries of an existing build."""

import argparse
import fcntl
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NoReturn

ROOT = Path(__file__).resolve().parents[2]
# The objects of core/, compiled file by file or in batches.
CORE = re.compile(r"^core/")


def refuse(message: str) -> NoReturn:
    print(message, file=sys.stderr)
    sys.exit(2)


def output_of(command: Sequence[str | Path], cwd: Path | None = None) -> str:
    """Returns the standard output. Ends the script if the command fails."""
    done = subprocess.run(command, capture_output=True, text=True, cwd=cwd)
    if done.returncode != 0:
        refuse(f"{done.stdout[-2000:]}{done.stderr[-2000:]}failed: {shlex.join(map(str, command))}")
    return done.stdout


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"found '{text}'; expected a whole number from 1 on")
    return int(text)


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--tree", type=Path, default=ROOT, metavar="DIR",
                        help="measure another checkout")
    parser.add_argument("--build", type=Path, metavar="DIR",
                        help="use this build folder without building it (default: build/dev, "
                             "which is built first)")
    parser.add_argument("-j", "--jobs", type=positive, default=len(os.sched_getaffinity(0)),
                        metavar="N", help="processes at once (default: one for each core)")


def tree_of(options: argparse.Namespace) -> Path:
    tree: Path = options.tree
    if not (tree / "core").is_dir():
        refuse(f"--tree {tree}: found no folder core; expected a checkout of Lockstep")
    return tree.resolve()


class Checkout:
    """Sources and their build. New files go to `work`, which one script uses at a time."""

    def __init__(self, options: argparse.Namespace, work: str, target: str = "lockstep") -> None:
        self.tree = tree_of(options)
        self.build: Path = (options.build or self.tree / "build/dev").resolve()
        if not options.build:
            output_of([self.tree / "script/build", "dev", target])
        self.program = self.build / target
        if not self.program.is_file():
            refuse(f"there is no {self.program}; type: script/build dev {target}")
        self.scenarios = output_of([ROOT / "script/lib/swarm-scenarios", self.tree]).split()
        self.work = self.build / work
        self.work.mkdir(parents=True, exist_ok=True)
        self._lock = open(self.work / "lock", "w")
        fcntl.flock(self._lock, fcntl.LOCK_EX)
        self.target = target
        steps = map(shlex.split, self._ninja("commands", target))
        # For each object: the compiler with its options, and the source.
        self.units = {words[-3]: (words[:words.index("-MD")], Path(words[-1]))
                      for words in steps if "-MD" in words and "c++-header" not in words}

    def _ninja(self, *tool: str) -> list[str]:
        return output_of(["ninja", "-C", self.build, "-t", *tool]).splitlines()

    def files_of(self, unit: str) -> set[Path]:
        """Returns the source of the object, and all headers that it includes."""
        return {Path(os.path.normpath(self.build / line.strip()))
                for line in self._ninja("deps", unit) if line.startswith(" ")}

    def object_for(self, unit: str) -> Path:
        return self.work / unit.replace("/", "-")

    def link(self, objects: list[Path], linker: list[str] | None = None,
             target: str | None = None) -> Path:
        """Returns the new program. The objects come first, so they replace those of libraries."""
        target = target or self.target
        program = self.work / Path(target).name
        words = [word for word in shlex.split(self._ninja("commands", target)[-1])
                 if word not in (":", "&&") and "--dependency-file" not in word]
        words[words.index("-o") + 1] = str(program)
        fast = ["-fuse-ld=lld"] if shutil.which("ld.lld") else []
        output_of([*(linker or words[:1]), *fast, "-Wl,-S", "-Wl,--allow-multiple-definition",
                   *objects, *words[1:]], cwd=self.build)
        return program
