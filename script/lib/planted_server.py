"""Builds lockstepd with a bug in serve/, where the simulator cannot see it."""
import argparse
from pathlib import Path

from checkout import ROOT, Checkout, output_of, refuse

# The driver tells the node that a write is durable as soon as it has handed the write to the log, and
# saves syncs by submitting the writes only in every eighth turn.
FILE = "serve/daemon/daemon.cpp"
EDITS = {
    "Hello hello_of(": "PersistId handed_over[node::max_groups];\nunsigned turns;\nHello hello_of(",
    "if (!persists_.empty()) logs_[group]->write(persists_);":
        "if (!persists_.empty()) { handed_over[group] = persists_.back().id; logs_[group]->write(persists_); }",
    "logs_[group]->collect()": "(logs_[group]->collect(), std::exchange(handed_over[group], {}))",
    "logs_) log->submit();": "logs_) if (++turns % 8 == 0 || closing_) log->submit();",
}


def source_with_bug() -> str:
    text = (ROOT / FILE).read_text()
    for old, new in EDITS.items():
        if text.count(old) != 1:
            refuse(f"{FILE} has `{old}` {text.count(old)} times; expected once. Adapt {__file__}")
        text = text.replace(old, new)
    return text


def build_with_bug(build: Path) -> Path:
    checkout = Checkout(argparse.Namespace(tree=ROOT, build=build), "planted-server", "lockstepd")
    changed = checkout.work / FILE
    changed.parent.mkdir(parents=True, exist_ok=True)
    changed.write_text(source_with_bug())
    unit = next(unit for unit in checkout.units if "serve_daemon" in unit and ROOT / FILE in checkout.files_of(unit))
    compiler, source = checkout.units[unit]
    # A unit of several files includes the changed one in place of the original.
    output_of([*compiler, "-w", "-iquote", checkout.work, "-o", checkout.object_for(unit), "-c",
               changed if source == ROOT / FILE else source], cwd=build)
    return checkout.link([checkout.object_for(unit)])
