"""No link or anchor of the manual is dead, in the checkout or in a package. Web links are not followed."""
import os
import re
import subprocess
import tempfile
import unittest
from collections import Counter
from pathlib import Path

from pages import FENCE, PAGES, ROOT


def anchors(page):
    """Returns the anchors that GitHub gives to the headings."""
    headings = re.findall(r"^#+ (.+)", FENCE.sub("", page.read_text()), re.M)
    counts = Counter(re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings)
    return {f"{name}-{i}" if i else name for name, count in counts.items() for i in range(count)}


def dead_links(pages, root):
    dead = []
    for page in pages:
        prose = re.sub(r"`[^`\n]*`", "", FENCE.sub("", page.read_text()))
        for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", prose):
            path, _, anchor = link.partition("#")
            target = (page.parent / path).resolve() if path else page
            if not target.exists() or not target.is_relative_to(root) or (anchor and anchor not in anchors(target)):
                dead.append(f"{page.relative_to(root)}: {link}")
    return dead


class Links(unittest.TestCase):
    maxDiff = None

    def test_in_the_checkout(self):
        self.assertEqual(dead_links(PAGES, ROOT), [])

    def test_in_each_package_alone(self):
        for component in os.environ["LOCKSTEP_COMPONENTS"].split():
            with self.subTest(component), tempfile.TemporaryDirectory() as folder:
                # DESTDIR also redirects the server's file in /etc, which --prefix does not.
                subprocess.run([os.environ["LOCKSTEP_CMAKE"], "--install", os.environ["LOCKSTEP_BUILD"],
                                "--prefix", "/usr", "--component", component],
                               env={**os.environ, "DESTDIR": folder}, stdout=subprocess.DEVNULL, check=True)
                root = Path(folder).resolve()
                pages = sorted(root.rglob("*.md"))
                self.assertTrue(pages)
                self.assertEqual(dead_links(pages, root), [])


if __name__ == "__main__":
    unittest.main()
