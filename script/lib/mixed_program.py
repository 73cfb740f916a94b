"""usage: mixed_program.py FOLDER COMMIT USE

Links FOLDER/USE/lockstep, the program that script/gate runs. It contains two versions of core/:
the current version and that of COMMIT. FOLDER/source must hold the files of COMMIT.
If USE is `gate`, each changed statement gets a coverage counter.
"""

import argparse
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from changed_statements import Changes
from checkout import CORE, ROOT, Checkout, output_of, refuse

CALLS = Path("scenarios/world/base_calls.hpp")
ADAPTER = Path("tools/gate/base/adapter.cpp")
SIDES = Path("scenarios/services/lockstepd/sides")
# The folders of core/ that neither lockstepd nor its clients need.
UNNEEDED = ("client", "resource")
JOBS = int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or len(os.sched_getaffinity(0)))


def tool(build: Path, name: str) -> str:
    found = re.search(rf"^CMAKE_{name}:\w+=(.*)$", (build / "CMakeCache.txt").read_text(), re.MULTILINE)
    return found[1] if found else name.lower()


def joining_linker(build: Path) -> str:
    """Returns a linker that has --force-group-allocation. lld has that only from version 19 on."""
    for linker in (tool(build, "LINKER"), "ld.bfd", "ld"):
        if shutil.which(linker) and "--force-group-allocation" in output_of([linker, "--help"]):
            return linker
    refuse("found no linker with the option --force-group-allocation; install GNU ld (the package binutils)")


def home_of_adapter(source: Path) -> Path:
    """Returns the source tree from which to take adapter.cpp.

    Prefers the old tree, `source`, because the current adapter may call functions that the old
    code lacks. Uses the current tree if the two trees differ in `calls_version`.
    """
    def version(tree: Path) -> list[str]:
        return re.findall(r"calls_version = \d+", (tree / CALLS).read_text()) if (tree / CALLS).is_file() else []
    return source if version(source) == version(ROOT) else ROOT


def with_first_names(calls: str) -> str:
    """Lets the list of settings also try each field's first name, which an older commit may still have."""
    return re.sub(r'X\("([\w.-]+)", [\w.]+\)', lambda row: f'{row[0]} X("{row[1]}", {row[1].replace("-", "_")})', calls)


def node_compiler(build: Path) -> list[str]:
    """Returns the compiler, with the options that this build gives to core/node."""
    steps = map(shlex.split, output_of(["ninja", "-C", build, "-t", "commands", "lockstep_node"]).splitlines())
    return next(words[:words.index("-MD")] for words in steps if "-MD" in words and "lockstep_node" in words[-3])


def sealed_core(folder: Path, commit: str) -> Path:
    """Builds the core of the old commit into one object file, and returns its path.

    All symbols except lockstep_base_* are renamed, so that they do not clash with the current code.
    """
    source = folder / "source"
    home = home_of_adapter(source)
    sides = sorted(path.relative_to(home) for path in (home / SIDES).iterdir())
    recipe = hashlib.sha256(b"".join((home / path).read_bytes() for path in (CALLS, ADAPTER, *sides, Path(__file__))))
    sealed = folder / f"core-{recipe.hexdigest()[:12]}.o"
    if sealed.is_file():
        return sealed
    print("gate: building the core of the base, once", flush=True)
    for outdated in folder.glob("core-*.o"):
        outdated.unlink()
    overlay = source / "build/adapter"
    for path in (CALLS, ADAPTER, *sides):
        (overlay / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(home / path, overlay / path)
    (overlay / CALLS).write_text(with_first_names((home / CALLS).read_text()))
    # Use the old commit's own compiler options if its build succeeded. If that build failed, for
    # example because a package is missing, use the current build's options.
    is_built = (folder / "has-baseline").is_file()
    build = (source if is_built else ROOT) / "build/dev"
    linker = joining_linker(build)
    compiler = [*node_compiler(build), "-iquote", str(overlay), "-iquote", str(source), "-w", "-g0",
                f"-fmacro-prefix-map={os.path.relpath(source, build)}/=", f"-fmacro-prefix-map={source}/="]

    def compiled(unit: Path, *options: str) -> Path:
        output_of([*compiler, *options, "-c", unit, "-o", unit.with_suffix(".o")], cwd=build)
        return unit.with_suffix(".o")

    def side(path: Path) -> Path | None:
        """Returns None if the old commit lacks what the file uses. The gate then says what it leaves out."""
        unit = overlay / path
        done = subprocess.run([*compiler, f"-Dlockstep_own_{path.stem}=lockstep_base_{path.stem}", "-c", unit,
                               "-o", unit.with_suffix(".o")], cwd=build, capture_output=True, text=True, check=False)
        if done.returncode != 0 and (home == source or not re.search(r":\d+:\d+: (fatal )?error", done.stderr)):
            refuse(f"{done.stderr[-2000:]}failed: the compilation of {path} with commit {commit}")
        return unit.with_suffix(".o") if done.returncode == 0 else None

    def library(name: str) -> Path:
        if is_built:
            return build / f"liblockstep_{name}.a"
        unit = overlay / f"{name}.cpp"
        unit.write_text("".join(f'#include "{file.relative_to(source)}"\n'
                                for file in sorted(source.glob(f"core/{name}/*.cpp"))))
        return compiled(unit)

    names = [part.name for part in sorted((source / "core").iterdir()) if part.is_dir() and part.name not in UNNEEDED]
    if is_built and library("assertions").is_file():
        names.append("assertions")
    with ThreadPoolExecutor(JOBS) as pool:
        libraries = list(pool.map(library, names))
        parts = [part for part in pool.map(side, (path for path in sides if path.suffix == ".cpp")) if part]
    adapter = compiled(overlay / ADAPTER, f'-DLOCKSTEP_BASE_COMMIT="{commit}"')
    part, renames = overlay / "core.o", overlay / "renames.txt"
    # --force-group-allocation removes the COMDAT groups. Otherwise the final link could replace the
    # old version's inline functions with the current ones.
    output_of([linker, "-r", "-S", "--force-group-allocation", "-o", part, adapter, *parts, "--start-group",
               *libraries, "--end-group"])

    def symbols(*options: str) -> list[str]:
        return [line.split()[-1] for line in output_of([tool(build, "NM"), *options, part]).splitlines()]
    # Nothing defines the new names of the probes' weak functions, so the old probes do not count.
    renames.write_text("".join(f"{name} {name}.base\n" for name in symbols("--defined-only", "--extern-only")
                               if not name.startswith("lockstep_base_"))
                       + "".join(f"lockstep_probe_{name} unheard_probe_{name}\n" for name in ("declare", "reach")))
    output_of([tool(build, "OBJCOPY"), f"--redefine-syms={renames}", part])
    if missing := [name for name in symbols("--undefined-only") if "lockstep" in name]:
        refuse(f"the core of commit {commit} lacks {missing[0]}, and would get today's code for it")
    part.replace(sealed)
    shutil.rmtree(overlay)
    return sealed


def slim_down(build: Path) -> None:
    """Keeps only the program of the base's build, and what sealed_core() needs for another adapter."""
    if not any(build.rglob("*.o")):
        return
    core = {f"liblockstep_{part.name}.a" for part in (build / "../../core").iterdir()} | {"liblockstep_assertions.a"}
    for file in [file for file in build.rglob("*") if file.is_file()]:
        if file.name in core or file == build / "lockstep":
            output_of([tool(build, "STRIP"), "-S", file])
        elif file.suffix in (".o", ".a", ".gch", ".pch"):
            file.unlink()


def changed_files(commit: str) -> list[str]:
    """Returns the files of the working tree that differ from those of the commit, or are new or deleted."""
    git = ["git", "--no-optional-locks", "-C", str(ROOT)]
    return sorted((output_of([*git, "diff", "--name-only", "--no-renames", commit])
                   + output_of([*git, "ls-files", "--others", "--exclude-standard"])).splitlines())


def counting_objects(checkout: Checkout, base: Path, commit: str) -> list[Path]:
    """Compiles the changed files with a coverage counter before each changed statement.

    Returns their object files, plus an object file that contains the list of changed statements.
    """
    changes = Changes(base, ROOT)
    files = changed_files(commit)
    folders = {name.split("/")[0] + "/" for name in files if "/" in name and name.endswith((".cpp", ".hpp"))}
    if others := sorted(folders - {"core/", "tests/"}):
        changes.not_measured.append(f"the changes in {', '.join(others)} (outside of core/)")
    overlay = checkout.work / "counted"
    shutil.rmtree(overlay, ignore_errors=True)
    for path, text in changes.counted.items():
        (overlay / path).parent.mkdir(parents=True, exist_ok=True)
        (overlay / path).write_text(text, encoding="utf-8")
    of_core = [unit for unit in checkout.units if CORE.match(unit)]
    units = {unit: paths for unit in of_core for used in [checkout.files_of(unit)]
             if (paths := [path for path in changes.counted if ROOT / path in used])}

    def compile_unit(unit: str) -> bool:
        compiler, source = checkout.units[unit]
        if source.is_relative_to(ROOT / "core"):  # a single source file, not a generated unity file
            source = overlay / source.relative_to(ROOT)
        # ccache makes source paths relative, so -fmacro-prefix-map matches only if its prefix is relative too.
        relative = os.path.relpath(overlay, checkout.build)
        return subprocess.run([*compiler, "-iquote", relative, f"-fmacro-prefix-map={relative}/=", "-w",
                               "-c", source, "-o", checkout.object_for(unit)],
                              cwd=checkout.build, capture_output=True, check=False).returncode == 0

    if units:
        print(f"gate: compiling {', '.join(map(str, changes.counted))} with counters", flush=True)
    with ThreadPoolExecutor(JOBS) as pool:
        compiled = [unit for unit, works in zip(units, pool.map(compile_unit, units)) if works]
    for path in changes.counted:
        if not any(path in units[unit] for unit in compiled):
            changes.give_up(path, "it could not be compiled with counters")

    listing = json.dumps({"statements": changes.statements, "not_measured": changes.not_measured,
                          "probes": changes.probes,
                          "files": [name for name in files if name.startswith(("core/", "serve/"))]})
    list_source = checkout.work / "changed_statements.cpp"
    list_object = list_source.with_suffix(".o")
    list_source.write_text(f'extern "C" const char* lockstep_changed_statements() {{ return R"x({listing})x"; }}\n')
    output_of([*checkout.units[of_core[0]][0], "-c", list_source, "-o", list_object], cwd=checkout.build)
    return [*map(checkout.object_for, compiled), list_object]


def main(folder: Path, commit: str, use: str) -> None:
    if (folder / "has-baseline").is_file():
        slim_down(folder / "source/build/dev")
    core = sealed_core(folder, commit)
    checkout = Checkout(argparse.Namespace(tree=ROOT, build=ROOT / "build/dev"), str(folder / use))
    program = checkout.work / "lockstep"
    if use == "gate":
        checkout.link([*counting_objects(checkout, folder / "source", commit), core])
    elif not program.is_file() or os.path.getmtime(program) < max(map(os.path.getmtime, (core, checkout.program))):
        checkout.link([core])


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2], sys.argv[3])
