"""Finds the functions and brackets of a C++ file. Relies on the layout that clang-format gives."""

import re
from collections.abc import Iterator
from pathlib import Path

TOKEN = re.compile(r"""
    (?P<skipped> //[^\n]* | /\*.*?\*/ | ^\#(?:\\\n|[^\n])* )
    | (?:u8|[uUL])?R"(?P<delimiter>[^()\\\s"]*)\(.*?\)(?P=delimiter)"
    | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*' | \d[\w'.]* | \w+
    | <=> | <<=? | >>=? | -> | :: | && | \|\| | \+\+ | -- | [-+*/%&|^<>=!]= | \S
""", re.VERBOSE | re.DOTALL | re.MULTILINE)
OPENING = ("(", "[", "{")
CLOSING = (")", "]", "}")
PRINTER = re.compile(r"to_string|kind_name|text|print\w*")


class Source:
    """A file as a list of words. All positions are indexes into `words`."""

    def __init__(self, tree: Path, path: Path) -> None:
        self.path = path
        self.text = (tree / path).read_text(encoding="utf-8")
        tokens = [token for token in TOKEN.finditer(self.text) if not token["skipped"]]
        self.words = [token[0] for token in tokens]
        self.begins = [token.start() for token in tokens]
        self.ends = [token.end() for token in tokens]
        self.partner: dict[int, int] = {}  # of each bracket
        self.parent: list[int | None] = []  # of each word: the bracket that is open there, or None
        opened: list[int] = []
        for at, word in enumerate(self.words):
            if word in CLOSING:
                self.partner[at] = opened.pop()
                self.partner[self.partner[at]] = at
            self.parent.append(opened[-1] if opened else None)
            if word in OPENING:
                opened.append(at)

    def line(self, at: int) -> int:
        return self.text.count("\n", 0, self.begins[at]) + 1

    def quote(self, first: int, last: int) -> str:
        return self.text[self.begins[first]:self.ends[last]]

    def is_binary(self, at: int) -> bool:
        """Tells `a < b` from `vector<T>`, and `a && b` from `T&& x`."""
        return self.text[self.begins[at] - 1].isspace() and self.text[self.ends[at]].isspace()

    def functions(self) -> Iterator[tuple[str, int]]:
        """Yields the name and the opening brace of each function. Lambdas are parts of them."""
        name, at = None, 0
        while at < len(self.words):
            word = self.words[at]
            if word == "(":
                name = name or self.words[at - 1]
                at = self.partner[at]
            elif word == "{" and name:
                if self.text[self.begins[at] - 1].isspace():  # otherwise it initialises a member
                    yield name, at
                    name = None
                at = self.partner[at]
            elif word in (";", "}"):
                name = None
            at += 1

    def is_printer(self, name: str, brace: int) -> bool:
        scope = self.parent[brace]
        return bool(PRINTER.fullmatch(name) or scope and self.words[scope - 1].endswith("Printer"))

    def assertions(self) -> Iterator[tuple[int, int]]:
        """Yields the first and last word of each assertion and probe, and of functions that only assert."""
        for name, brace in self.functions():
            if name == "check_invariants":
                yield brace, self.partner[brace]
        for at, word in enumerate(self.words):
            if word in ("LOCKSTEP_ASSERT", "LOCKSTEP_SOMETIMES", "static_assert"):
                yield at, self.partner[at + 1]
