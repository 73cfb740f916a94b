"""lint_cached.py BATCHES FILTER OPTION... UNIT: runs clang-tidy, unless the unit has passed before.

A pass counts while the options, the settings and each file that was read stay the same. As with
ccache, other checkouts on the machine share it. Set LOCKSTEP_LINT_CACHE to another folder, or to
nothing to check everything again.
"""

import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

LINTER = "clang-tidy-22"
ROOT = str(Path.cwd())


def digest(*parts: object) -> str:
    """The same in each checkout."""
    text = json.dumps(parts, default=str, ensure_ascii=False)
    return hashlib.sha256(re.sub(f'(?<=[ "=I]){re.escape(ROOT)}', "", text).encode()).hexdigest()


def state_of(files: list[str], header_filter: str) -> str:
    judged = re.compile(header_filter)
    return digest([(name, Path(name).is_file() and hashlib.sha256(Path(name).read_bytes()).hexdigest(),
                    bool(judged.search(name))) for name in files])


def name_of_pass(batches: Path, options: list[str], unit: Path) -> str:
    commands = {Path(entry["file"]).resolve(): entry["command"].replace(entry["file"], "")
                for entry in json.loads((batches / "compile_commands.json").read_text())}
    # clang-tidy guesses the options of a file without a command from those of all others.
    command = commands.get(unit) or sorted({one.partition(" -o ")[0] for one in commands.values()})
    program = Path(shutil.which(LINTER) or LINTER).stat()
    # The number of a batch changes with the others.
    place = unit.parent if unit.is_relative_to(batches.resolve()) else unit
    return digest(place, unit.read_text(encoding="utf-8"), command, options, program.st_size, program.st_mtime)


def main(batches: Path, header_filter: str, options: list[str], unit: Path) -> int:
    command = [LINTER, "-p", str(batches), f"--header-filter={header_filter}", *options, str(unit)]
    usual = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "lockstep-lint"
    cache = os.environ.get("LOCKSTEP_LINT_CACHE", str(usual))
    if not cache:
        return subprocess.run(command, check=False).returncode
    record = Path(cache) / name_of_pass(batches, options, unit)
    state, *files = record.read_text().split("\n") if record.is_file() else [""]
    if state == state_of(files, header_filter):
        return 0
    began = time.time()
    with tempfile.TemporaryDirectory() as folder:
        rule = Path(folder) / "rule"  # the compiler leaves none if a header is missing
        status = subprocess.run([*command, f"--extra-arg=-Wp,-MD,{rule}"], check=False).returncode
        words = re.findall(r"(?:\\ |[^\s\\])+", rule.read_text().partition(": ")[2]) if rule.is_file() else []
    read = {Path(word.replace("\\ ", " ")).resolve() for word in words} - {unit}
    # A file that was saved during the check may not have been seen.
    if status == 0 and words and all(file.is_file() and file.stat().st_mtime < began for file in read | {unit}):
        settings = {folder / ".clang-tidy" for file in read | {unit} for folder in file.parents
                    if folder.is_relative_to(ROOT)}
        files = sorted(str(file).removeprefix(ROOT + "/") for file in read | settings)
        record.parent.mkdir(parents=True, exist_ok=True)
        record.write_text("\n".join([state_of(files, header_filter), *files]))
    return status


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), sys.argv[2], sys.argv[3:-1], Path(sys.argv[-1]).resolve()) != 0)
