"""Lists the small changes that can be made to the core, and plants them behind switches.

A planted change calls generated_bug::pick<number>(right, wrong), which bug_switch.hpp declares.
"""

import collections
import dataclasses
import hashlib
import re
from collections.abc import Iterator
from pathlib import Path

from cpp_source import CLOSING, OPENING, Source

# The simulator and the properties use these folders, too. A bug there would change the judge.
SHARED = ("base", "events")
COMPARISONS = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "=="}
ASSIGNMENTS = {"=", "+=", "-=", "*=", "/=", "%=", "|=", "&=", "^=", "<<=", ">>="}
SEPARATORS = {";", ",", "?", ":", "return", "else", *ASSIGNMENTS}
JUMPS = ("return", "continue", "break")
NO_EXPRESSION = {"if", "else", "for", "while", "do", "switch", "case", "default", "try", "catch",
                 "const", "auto", "using", "static", "struct"}
PICK = "::generated_bug::pick<@>("


@dataclasses.dataclass
class Change:
    """Replaces the words from `first` to `last` by `wrong`."""
    kind: str
    first: int
    last: int
    wrong: str
    # How to plant it: texts around these words, and new texts for single words. @ is its number.
    before: str
    after: str = ""
    replaced: dict[int, str] = dataclasses.field(default_factory=dict)
    source: Source = dataclasses.field(init=False)  # set by changes_in
    function: str = ""
    name: str = ""

    def lines(self) -> range:
        return range(self.source.line(self.first), self.source.line(self.last) + 1)

    def summary(self) -> str:
        right = self.source.quote(self.first, self.last)
        result = f"becomes `{self.wrong}`" if self.wrong else "is dropped"
        return " ".join(f"{self.function}: `{right}` {result}".split())


def operand(source: Source, at: int, step: int, stops: set[str]) -> int:
    """Returns the far end of the operand to the left (step -1) or right (1) of an operator."""
    inward, outward = (OPENING, CLOSING) if step > 0 else (CLOSING, OPENING)
    while (word := source.words[at + step]) not in outward and word not in stops:
        at = source.partner[at + step] if word in inward else at + step
    return at


def changed_comparisons(source: Source, at: int) -> Iterator[Change]:
    right = source.words[at]
    if right not in COMPARISONS or not source.is_binary(at):
        return
    stops = {"&&", "||", "==", "!=", *SEPARATORS}
    first, last = operand(source, at, -1, stops), operand(source, at, 1, stops)
    wrong = COMPARISONS[right]
    yield Change("comparison", first, last,
                 f"{source.quote(first, at - 1)} {wrong} {source.quote(at + 1, last)}",
                 f"[](const auto& a, const auto& b) {{ return {PICK}a {right} b, a {wrong} b); }}(",
                 ")", {at: ","})


def dropped_conditions(source: Source, at: int) -> Iterator[Change]:
    """The condition is still evaluated, but its result is ignored."""
    def always(value: str, first: int, last: int) -> Change:
        return Change("condition", first, last, value, PICK + "static_cast<bool>(", f"), {value})")

    word = source.words[at]
    if word in ("&&", "||") and source.is_binary(at):
        stops = {word, "||", *SEPARATORS}
        neutral = "true" if word == "&&" else "false"
        first = operand(source, at, -1, stops)
        if source.words[first - 1] != word:
            yield always(neutral, first, at - 1)
        yield always(neutral, at + 1, operand(source, at, 1, stops))
    elif word == "if" and source.words[at + 1] == "(":
        end = source.partner[at + 1]
        first = operand(source, end, -1, {"&&", "||", *SEPARATORS})
        if source.words[first - 1] in ("(", ";"):
            yield always("true", first, end - 1)


def follows(source: Source, at: int, keywords: tuple[str, ...]) -> bool:
    """True if the word comes right after `KEYWORD (...)`."""
    return source.words[at - 1] == ")" and source.words[source.partner[at - 1] - 1] in keywords


def dropped_statements(source: Source, at: int) -> Iterator[Change]:
    words, block = source.words, source.parent[at]
    assert block is not None  # the word is in a function
    after_label = words[at - 1] == ":" and not source.is_binary(at - 1)
    begins = (words[at - 1] in (";", "{", "}", "else") or after_label
              or follows(source, at, ("if", "for", "while")))
    if not begins or words[block] != "{" or words[at] in NO_EXPRESSION:
        return
    if not re.match(r"[A-Za-z_]|\+\+|--|\*", words[at]):
        return
    last = operand(source, at, 1, {";"}) + 1
    if words[last] != ";":
        return
    if words[at] in JUMPS:
        # Only early exits. Without its last `return`, a function has no meaning.
        if not follows(source, at, ("if",)) and not follows(source, block, ("if",)):
            return
    elif re.match(r"[\w:]+(<[^=;]*>)?[&*]*\s+\w", source.quote(at, last)):
        return  # a declaration
    yield Change("statement", at, last, "", f"if ({PICK}false, true)) {{}} else ")


def off_by_ones(source: Source, at: int) -> Iterator[Change]:
    words = source.words
    if words[at].isdecimal() and source.is_binary(at - 1) and words[at - 1] not in OPENING:
        wrong = "0" if words[at] == "1" else str(int(words[at]) + 1)
        yield Change("off-by-one", at, at, wrong, PICK, f", {wrong})")
    elif words[at] in ("next", "prev") and source.quote(at - 1, at + 2) == f".{words[at]}()":
        first = at
        while words[first - 1] in (".", "->", "::"):
            first -= 2
            while words[first] in CLOSING:
                first = source.partner[first] - 1
        yield Change("off-by-one", first, at + 2, source.quote(first, at - 2),
                     f"[](auto&& a) {{ return {PICK}a.{words[at]}(), a); }}(", ")",
                     dict.fromkeys(range(at - 1, at + 3), ""))


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def changes_in(source: Source) -> Iterator[Change]:
    """A change keeps its name as long as its file, its function's name and its lines stay."""
    asserted = {at for first, last in source.assertions() for at in range(first, last + 1)}
    lines = source.text.split("\n")
    seen: collections.Counter[str] = collections.Counter()
    for function, brace in source.functions():
        if source.is_printer(function, brace):
            continue
        for at in range(brace + 1, source.partner[brace]):
            if at in asserted or "constexpr" in lines[source.line(at) - 1].partition("{")[0]:
                continue
            for find in (changed_comparisons, dropped_conditions, dropped_statements, off_by_ones):
                for change in find(source, at):
                    change.source, change.function = source, function
                    context = "".join(lines[line - 1] for line in change.lines()).replace(" ", "")
                    key = f"{source.path} {change.summary()} {context}"
                    seen[key] += 1
                    change.name = f"{source.path.stem}-{digest(f'{key} {seen[key]}')[:8]}"
                    yield change


def shuffled_changes(tree: Path, seed: int) -> list[Change]:
    """Returns all changes. An edit of the core does not change the order of the others."""
    paths = [path.relative_to(tree) for path in tree.glob("core/**/*.[ch]pp")]
    changes = [change for path in paths if path.parts[1] not in SHARED
               for change in changes_in(Source(tree, path))]
    return sorted(changes, key=lambda change: digest(f"{seed} {change.name}"))


def planted(source: Source, numbered: list[tuple[int, Change]]) -> str:
    """Returns the text with all (number, change) of this file. Each line keeps its number."""
    words = list(source.words)
    for _, change in numbered:
        for at, word in change.replaced.items():
            words[at] = word
    # From the inside out. A condition encloses a comparison of the same words.
    for number, change in sorted(numbered, key=lambda pair: (pair[1].last - pair[1].first,
                                                             pair[1].kind == "condition")):
        words[change.first] = change.before.replace("@", str(number)) + words[change.first]
        words[change.last] += change.after
    gaps = (source.text[end:begin] for end, begin in zip([0, *source.ends], source.begins))
    return "".join(gap + word for gap, word in zip(gaps, words)) + "\n"
