"""Each C++ block of the manual is a file that a test compiles, or an excerpt of such a file."""
import re
import unittest

from pages import FENCE, PAGES, ROOT

# For each folder: the file that lists its sources, and the test that builds them.
BUILDS = {
    "examples/embed": ("tests/manual/tests.cmake", "tests/manual/tests.cmake"),
    "examples/lease-file": ("examples/lease-file/CMakeLists.txt", "tests/guest/installed_test.cpp"),
    "examples/redis-lock": ("examples/redis-lock/CMakeLists.txt", "tests/guest/installed_test.cpp"),
    "examples/worker": ("examples/worker/CMakeLists.txt", "tests/released/ways-in"),
    "tests/manual": ("tests/manual/tests.cmake", "tests/CMakeLists.txt"),
}


def compiled_files():
    """Returns the text of each compiled source, and of the headers beside it that it includes."""
    todo = [source for folder, (listing, _) in BUILDS.items() for source in (ROOT / folder).glob("*.cpp")
            if source.name in (ROOT / listing).read_text()]
    texts = {}
    while todo:
        file = todo.pop()
        if file.exists() and file not in texts:
            texts[file] = file.read_text()
            todo += [file.parent / name for name in re.findall(r'#include "(.+)"', texts[file])]
    return texts


def unindented(code):
    return "\n" + "".join(line.lstrip() + "\n" for line in code.splitlines())


class Code(unittest.TestCase):
    def test_each_folder_is_named_by_the_test_that_builds_it(self):
        for folder, (_, test) in BUILDS.items():
            self.assertTrue(folder.split("/")[-1] in (ROOT / test).read_text(), f"{test} does not build {folder}")

    def test_each_block_comes_from_a_compiled_file(self):
        files = compiled_files()
        blocks = [(page, block) for page in PAGES for block in FENCE.finditer(page.read_text())
                  if block["language"] in ("cpp", "c++") or "#include" in block["code"]]
        self.assertTrue(blocks)
        for page, block in blocks:
            with self.subTest(page=str(page.relative_to(ROOT))):
                if block["file"]:
                    self.assertEqual(block["code"], files.get(ROOT / block["file"]), block["file"])
                else:
                    self.assertTrue(any(unindented(block["code"]) in unindented(text) for text in files.values()),
                                    "no compiled file has these lines:\n" + block["code"])


if __name__ == "__main__":
    unittest.main()
