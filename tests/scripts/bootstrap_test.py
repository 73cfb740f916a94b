"""script/bootstrap takes the first way that works. Stand-ins play the package managers and CMake."""
import shutil
import unittest

from scratch import Scratch

# Succeeds if `has` names each of the parts that it is asked for.
CMAKE = """for word; do [[ $word == -DPARTS=* ]] && parts=${word#*=}; done
for part in ${parts//;/ }; do grep -qs $part "$HOME/has" || { echo "lacks $part" >&2; exit 1; }; done"""
CONDA = """echo "${0##*/}" >>"$HOME/calls"
mkdir -p build/conda/bin
for tool in cmake ninja; do printf '#!/bin/sh\\n' >build/conda/bin/$tool; chmod +x build/conda/bin/$tool; done"""
APT = """echo "apt-get $1" >>"$HOME/calls"
if [ "$1" = install ]; then cp "$HOME/in-apt" "$HOME/has"; fi"""


class Bootstrap(Scratch):
    def machine(self, has="", root=False, apt=None, conda=None):
        self.copy("script/bootstrap", "script/lib/toolchain.sh", "environment.yml")
        self.program("bin/id", f"echo {0 if root else 1000}")
        for tool in "bash cat chmod cmp cp dirname env grep mkdir mktemp rm sed sort tail tr".split():
            (self.folder / "bin" / tool).symlink_to(shutil.which(tool))
        self.program("bin/cmake", CMAKE)
        self.program("bin/ninja", "")
        self.write("has", has)
        self.write("calls", "")
        if apt is not None:
            self.write("in-apt", apt)
            self.program("bin/apt-get", APT)
            self.program("bin/apt-cache", "echo cmake")
            self.program("bin/dpkg-query", "echo install ok installed bash")
        if conda:
            self.program(f"bin/{conda}", CONDA)

    def bootstrap(self, code, *options):
        return self.expect(code, "script/bootstrap", *options,
                           env={"PATH": f"{self.folder}/bin", "HOME": str(self.folder)}).said

    def calls(self):
        return (self.folder / "calls").read_text().splitlines()

    def test_libraries_that_are_there_come_first(self):
        self.machine(has="program", root=True, apt="program tests", conda="micromamba")
        self.bootstrap(0)
        self.assertEqual(self.calls(), [])
        self.bootstrap(0, "--tests")
        self.assertEqual(self.calls(), ["apt-get update", "apt-get install"])

    def test_without_root_each_conda_tool_works_and_installs_once(self):
        for tool in ("micromamba", "mamba", "conda"):
            with self.subTest(tool):
                self.setUp()
                self.machine(apt="program", conda=tool)
                self.bootstrap(0)
                self.bootstrap(0, "--tests")
                self.assertEqual(self.calls(), [tool])

    def test_a_sudo_that_needs_a_password_is_not_used_without_a_terminal(self):
        self.machine(apt="program", conda="mamba")
        self.program("bin/sudo", "exit 1")
        self.bootstrap(0)
        self.assertEqual(self.calls(), ["mamba"])

    def test_conda_follows_if_the_packages_of_apt_are_too_old(self):
        self.machine(root=True, apt="", conda="conda")
        self.bootstrap(0)
        self.assertEqual(self.calls(), ["apt-get update", "apt-get install", "conda"])

    def test_further_packages_do_not_hide_a_compiler_that_is_too_old(self):
        self.machine(root=True, apt="")
        self.assertIn("g++ 16", self.bootstrap(1, "--gate"))
        self.write("in-apt", "program")
        self.bootstrap(0, "--gate")

    def test_a_changed_environment_is_installed_again(self):
        self.machine(conda="micromamba")
        self.bootstrap(0)
        self.write("environment.yml", "dependencies: [more]\n")
        self.bootstrap(0)
        self.assertEqual(self.calls(), ["micromamba", "micromamba"])

    def test_a_failed_installation_is_not_taken_for_a_complete_one(self):
        self.machine()
        self.program("bin/micromamba", "mkdir -p build/conda/bin; echo no network; exit 1")
        for _ in range(2):
            self.assertIn("no network", self.bootstrap(1))

    def test_without_a_way_it_says_what_to_install(self):
        self.machine()
        said = self.bootstrap(1)
        for words in ("lacks program", "micromamba", "CMAKE_PREFIX_PATH"):
            self.assertIn(words, said)
        self.assertNotIn("apt-get", said)

    def test_check_installs_nothing(self):
        self.machine(root=True, apt="program", conda="conda")
        self.assertIn("apt-get install", self.bootstrap(1, "--check"))
        self.assertIn("shellcheck", self.bootstrap(1, "--check", "--ci"))
        self.assertEqual(self.calls(), [])


if __name__ == "__main__":
    unittest.main()
