"""lint_batches.py BUILD N FILE...: joins up to N sources of a folder into one file for clang-tidy.

Most of its time goes into the standard headers, which it then reads once. Writes the joined files
and their compilation database to BUILD/batches, and prints what to check, separated by zero bytes.
"""

import collections
import json
import shutil
import sys
from pathlib import Path


def main(build: Path, together: int, files: list[Path]) -> None:
    database = json.loads((build / "compile_commands.json").read_text())
    entries = {Path(entry["file"]).resolve(): entry for entry in database}
    groups = collections.defaultdict(list)
    for file in files:
        joins = file in entries and "\nint main(" not in file.read_text(encoding="utf-8")
        options = entries[file]["command"].partition(" -o ")[0] if joins else file
        groups[file.parent, options].append(file)
    batches = [group[at:at + together] for group in groups.values()
               for at in range(0, len(group), together)]
    folder = build / "batches"
    (folder / "tests").mkdir(parents=True, exist_ok=True)
    tests = Path("tests").resolve()
    shutil.copy(tests / ".clang-tidy", folder / "tests")
    units = []
    for number, batch in enumerate(sorted(batches, key=len, reverse=True)):
        if len(batch) == 1:
            units.append(batch[0])
            continue
        # Only in a file with this name does the analyzer follow paths in included sources.
        unit = folder / ("tests" if batch[0].is_relative_to(tests) else "") / f"UnifiedSource{number}.cpp"
        unit.write_text("".join(f'#include "{file}"  // NOLINT\n' for file in batch))
        first = entries[batch[0]]
        database.append({**first, "file": str(unit),
                         "command": first["command"].replace(first["file"], str(unit))})
        units.append(unit)
    (folder / "compile_commands.json").write_text(json.dumps(database))
    print(*units, sep="\0", end="\0")


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve(), int(sys.argv[2]), [Path(name).resolve() for name in sys.argv[3:]])
