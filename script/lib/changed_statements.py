"""Finds the statements in core/ that changed since a base commit, and inserts a counter before each.

The compiler's own coverage is not used, for two reasons. It cannot tell the two statements of
`if (x) return;` apart, and it loses its counts when a worker process is killed.
"""

import difflib
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from cpp_source import OPENING, Source

# A comment with these words excludes the statement or function below it from the measurement.
ONLY_IN_SERVE = re.compile(r"//.*only serve/ runs this", re.IGNORECASE)
# The call that is inserted before a changed statement. It does nothing during constant evaluation,
# because the statement may be in a lambda that runs at compile time.
COUNTER = "(__builtin_is_constant_evaluated() ? void() : lockstep_statement_ran({})); "
PRELUDE = 'extern "C" void lockstep_statement_ran(unsigned);\n#line 1\n'


@dataclass
class Statement:
    """A C++ statement, including the statements nested in it.

    `first` and `last` are the indexes of its first and last token in Source.words.
    """

    function: str
    first: int
    last: int
    needs_braces: bool  # true for the body of an `if` or a loop that has no braces


class Statements:
    """Lists the statements in all functions of one file, outer statements before inner ones."""

    def __init__(self, source: Source) -> None:
        self.source = source
        self.words = source.words
        self.all: list[Statement] = []
        # Maps the index of each token to the index of the innermost statement that contains it.
        self.owner: dict[int, int] = {}
        self.spared: dict[int, str] = {}  # maps a statement to the reason why it is not measured
        for self.function, brace in source.functions():
            first = len(self.all)
            self.block(brace)
            head = brace
            while head > 0 and self.words[head - 1] not in (";", "{", "}"):
                head -= 1
            if first == len(self.all):
                continue
            # A change in a function's signature counts as a change of its first statement.
            self.owner.update(dict.fromkeys(range(head, brace), first))
            if {"constexpr", "consteval"} & set(self.words[head:brace]):
                self.spare_from(first, "constexpr")
            self.spare_if_marked(head, first)

    def spare_from(self, first: int, reason: str) -> None:
        self.spared.update(dict.fromkeys(range(first, len(self.all)), reason))

    def spare_if_marked(self, word: int, first: int) -> None:
        above = self.source.text[self.source.ends[word - 1] if word else 0:self.source.begins[word]]
        if ONLY_IN_SERVE.search(above.partition("\n")[2]):
            self.spare_from(first, "only serve/ runs it")

    def after(self, bracket: int) -> int:
        return self.source.partner[bracket] + 1

    def block(self, brace: int) -> int:
        """Parses the block that opens at `brace`. Returns the index of the token after it."""
        at = brace + 1
        while at < self.source.partner[brace]:
            at = self.statement(at, needs_braces=False)
        return at + 1

    def statement(self, at: int, needs_braces: bool = True) -> int:
        words = self.words
        if words[at] == "{":
            return self.block(at)
        if words[at:at + 2] == ["[", "["]:  # a C++ attribute, such as [[likely]]
            after = self.after(at)
            return after + 1 if words[after] == ";" else self.statement(after, needs_braces)
        if words[at] in ("case", "default"):
            label = range(at, words.index(":", at) + 1)
            number = len(self.all)
            end = label.stop if words[label.stop] == "}" else self.statement(label.stop, needs_braces=False)
            if number < len(self.all):
                self.owner.update(dict.fromkeys(label, number))
            return end
        number = len(self.all)
        self.all.append(Statement(self.function, at, at, needs_braces))
        end = self.parts(at)
        self.all[number].last = end - 1
        for word in range(at, end):
            self.owner.setdefault(word, number)
        self.spare_if_marked(at, number)
        return end

    def parts(self, at: int) -> int:
        words = self.words
        if words[at] in ("if", "for", "while", "switch"):
            condition = words.index("(", at)
            self.lambdas(condition, self.after(condition))
            end = self.statement(self.after(condition))
            return self.statement(end + 1) if words[at] == "if" and words[end] == "else" else end
        if words[at] == "do":
            return self.after(self.statement(at + 1) + 1) + 1
        if words[at] == "try":
            end = self.block(at + 1)
            while words[end] == "catch":
                end = self.block(self.after(end + 1))
            return end
        end = at
        while words[end] != ";":
            end = self.after(end) if words[end] in OPENING else end + 1
        if words[at] not in ("struct", "class", "union"):
            self.lambdas(at, end)
        return end + 1

    def lambdas(self, at: int, end: int) -> None:
        """Parses the bodies of the lambdas between the tokens `at` and `end`.

        Braces without a semicolon inside are taken for an initializer list, and are skipped.
        """
        while at < end:
            is_body = (self.words[at] == "{" and self.words[self.after(at) - 2] in (";", "}")
                       and ";" in self.words[at:self.after(at)]
                       and self.words[at - 1] not in ("=", ",", "(", "{", "return")
                       and self.source.text[self.source.begins[at] - 1].isspace())
            if self.words[at] == "requires" and "{" in self.words[at + 1:end]:
                at = self.after(self.words.index("{", at))
            else:
                at = self.block(at) if is_body else at + 1


def changed_words(old: list[str], new: Source) -> Iterator[tuple[int, bool]]:
    """Compares two versions of a file line by line, ignoring comments and indentation.

    Yields (index, False) for each token of an added or changed line in `new`.
    Yields (index, True) for the first token after deleted lines.
    """
    lines = lines_of(new)
    starts = list(lines)
    matcher = difflib.SequenceMatcher(None, old, list(lines.values()), autojunk=False)
    for what, old_first, old_end, first, end in matcher.get_opcodes():
        begin, stop = ([*starts, len(new.words)][place] for place in (first, end))
        if what == "equal" or " ".join(old[old_first:old_end]) == " ".join(new.words[begin:stop]):
            continue
        yield from ((word, False) for word in range(begin, stop))
        if what == "delete" and begin < len(new.words):
            yield begin, True


def lines_of(source: Source) -> dict[int, str]:
    """Returns {index of the line's first token: its tokens as text} for each line with code."""
    lines: dict[int, str] = {}
    first = 0
    for at, word in enumerate(source.words):
        if at == 0 or "\n" in source.text[source.ends[at - 1]:source.begins[at]]:
            first = at
        lines[first] = f"{lines[first]} {word}" if first in lines else word
    return lines


def changed_probes(source: Source, changed: set[int]) -> Iterator[dict[str, object]]:
    """Yields each probe that has one of the changed tokens."""
    for at, word in enumerate(source.words):
        if word == "LOCKSTEP_SOMETIMES" and not changed.isdisjoint(range(at, source.partner[at + 1])):
            end = source.partner[at + 1]
            comma = max(place for place in range(at, end) if source.words[place] == ",")
            yield {"file": str(source.path), "first": source.line(at), "last": source.line(end),
                   "text": "".join(part.strip('"') for part in source.words[comma + 1:end])}


def places(path: Path, lines: list[int]) -> str:
    """Formats a path and its line numbers, for example as "core/a.cpp:3-5,9"."""
    spans: list[list[int]] = []
    for line in sorted(set(lines)):
        if spans and spans[-1][1] == line - 1:
            spans[-1][1] = line
        else:
            spans.append([line, line])
    return f"{path}:" + ",".join(str(a) if a == b else f"{a}-{b}" for a, b in spans)


def take_origin(file: Path, base: Path, deleted: list[Path]) -> Path | None:
    """If the new `file` has most lines of a deleted one, it was moved. Takes that one out of `deleted`."""
    def likeness(path: Path) -> float:
        return difflib.SequenceMatcher(None, (base / path).read_bytes().splitlines(), lines, autojunk=False).ratio()
    lines = file.read_bytes().splitlines()
    best = max(deleted, key=likeness, default=None)
    if best is None or likeness(best) < 0.5:
        return None
    deleted.remove(best)
    return best


class Changes:
    """The changes in core/ between two source trees, `base` (old) and `tree` (new).

    tools/gate/changed_code.cpp reads `statements`, `not_measured` and `probes` as JSON.
    """

    def __init__(self, base: Path, tree: Path) -> None:
        self.statements: list[dict[str, object]] = []
        self.not_measured: list[str] = []
        self.probes: list[dict[str, object]] = []  # those that were added or edited
        self.counted: dict[Path, str] = {}  # each file's source code with counters inserted
        files = {file.relative_to(top) for top in (base, tree) for file in top.glob("core/**/*.[ch]pp")}
        deleted = [path for path in sorted(files) if not (tree / path).is_file()]
        for path in sorted(files.difference(deleted)):
            origin = path if (base / path).is_file() else take_origin(tree / path, base, deleted)
            if origin is None or (base / origin).read_bytes() != (tree / path).read_bytes():
                try:
                    self.add(Source(base, origin) if origin else None, Source(tree, path))
                except (LookupError, ValueError):
                    self.not_measured.append(f"{path} (its statements could not be told apart)")
        self.not_measured += [f"{path} (deleted)" for path in deleted]

    def add(self, before: Source | None, source: Source) -> None:
        path = source.path
        old = list(lines_of(before).values()) if before else []
        changed = list(changed_words(old, source))
        self.probes += changed_probes(source, {word for word, follows_deletion in changed if not follows_deletion})
        if changed and path.suffix == ".hpp":
            # Do not measure coverage in headers. Only core/ is recompiled with counters, so a call
            # from elsewhere would not be counted. An inline function that ran could then be
            # reported as never run.
            self.not_measured.append(f"{places(path, [source.line(word) for word, _ in changed])} (a header)")
            return
        parsed = Statements(source)
        numbers: set[int] = set()
        spared: dict[str, list[int]] = {}
        for word, follows_deletion in changed:
            number = parsed.owner.get(word)
            is_frame = source.words[word] in ("{", "}", ";", "else", "namespace")
            if is_frame and follows_deletion:
                spared.setdefault("a deletion at the end of a block", []).append(source.line(word))
            elif is_frame or source.words[word - 1] in ("namespace", "::") and number is None:
                continue
            elif number is None or number in parsed.spared:
                reason = "no statement" if number is None else parsed.spared[number]
                spared.setdefault(reason, []).append(source.line(word))
            else:
                numbers.add(number)
        self.not_measured += [f"{places(path, lines)} ({reason})" for reason, lines in spared.items()]
        if numbers:
            self.count(parsed, sorted(numbers))

    def count(self, parsed: Statements, numbers: list[int]) -> None:
        source = parsed.source
        insertions: list[tuple[int, str]] = []
        for number in numbers:
            one = parsed.all[number]
            counter = COUNTER.format(len(self.statements))
            insertions.append((source.begins[one.first], "{ " + counter if one.needs_braces else counter))
            if one.needs_braces:
                insertions.append((source.ends[one.last], " }"))
            last = max(word for word in range(one.first, one.last + 1)
                       if word == one.first or parsed.owner[word] == number
                       and source.words[word] not in ("{", "}", "else"))
            self.statements.append({
                "file": str(source.path), "first": source.line(one.first), "last": source.line(last),
                "function": one.function,
                "follows": number - 1 in numbers and parsed.all[number - 1].function == one.function})
        text = source.text
        for place, inserted in sorted(insertions, key=lambda one: one[0])[::-1]:
            text = text[:place] + inserted + text[place:]
        self.counted[source.path] = PRELUDE + text

    def give_up(self, path: Path, reason: str) -> None:
        """Marks the statements of the file as not measured.

        They must stay in `self.statements`, because each counter refers to an index in that list.
        """
        self.not_measured.append(f"{path} ({reason})")
        for statement in self.statements:
            if statement["file"] == str(path):
                statement["measured"] = False
