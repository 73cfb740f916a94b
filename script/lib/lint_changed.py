"""lint_changed.py BASE: prints the files whose code differs from the commit BASE.

A move changes only the paths in #include lines, the namespaces and the line breaks. The linter has
already seen such code.
"""

import re
import subprocess
import sys
from pathlib import Path

OF_A_MOVE = re.compile(rb"^#include .*|^(?:\}  // )?namespace [\w:]+.*|\b[a-z_]+::|\s+", re.M)


def git(*words: str) -> bytes:
    return subprocess.run(["git", *words], capture_output=True, check=True).stdout


def is_only_moved(base: str, old: str, new: str) -> bool:
    before, now = git("show", f"{base}:{old}"), Path(new).read_bytes()
    if new.endswith((".cpp", ".hpp")):
        return OF_A_MOVE.sub(b"", before) == OF_A_MOVE.sub(b"", now)
    return before == now


def main(base: str) -> None:
    words = iter(git("diff", "-M", "-l0", "-z", "--name-status", "--diff-filter=AMR", base).decode().split("\0")[:-1])
    for status in words:
        old = next(words)
        new = next(words) if status.startswith("R") else old
        if status == "A" or not is_only_moved(base, old, new):
            print(new)


if __name__ == "__main__":
    main(sys.argv[1])
