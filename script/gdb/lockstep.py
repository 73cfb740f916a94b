"""Extends gdb: prints strong types as words, and shows the stacks of suspended fibers.

    gdb -x script/gdb/lockstep.py -ex run --args build/dev/lockstep run calm --break 12.5s

`lockstep-fibers` shows where each fiber waits, with the variables of code that was compiled with -g.
Stacks need x86-64.
"""

import re

import gdb
import gdb.printing

UNITS = (("s", 10**9), ("ms", 10**6), ("us", 10**3))


def span(ns):
    """12500000000 -> 12.5 s"""
    if ns == 2**63 - 1:
        return "never"
    for unit, size in UNITS:
        if abs(ns) >= size:
            return f"{ns / size:.9f}".rstrip("0").rstrip(".") + " " + unit
    return f"{ns} ns"


def tag_of(value):
    """Returns the name in the first template argument: lockstep::TermTag -> Term"""
    name = str(value.type.strip_typedefs().template_argument(0)).split("::")[-1]
    return name[:-3] if name.endswith("Tag") else name


class StrongPrinter:
    def __init__(self, value):
        self.value = value

    def to_string(self):
        number = int(self.value["value"])
        return f"{tag_of(self.value)} {number if number else 'none'}"


class InstantPrinter:
    def __init__(self, value):
        self.value = value

    def to_string(self):
        return f"{tag_of(self.value)} {span(int(self.value['ns']))}"


class DurationPrinter:
    def __init__(self, value):
        self.value = value

    def to_string(self):
        return span(int(self.value["ns"]))


class PpmPrinter:
    def __init__(self, value):
        self.value = value

    def to_string(self):
        return f"{int(self.value['value'])} ppm"


def printers():
    all_of_them = gdb.printing.RegexpCollectionPrettyPrinter("lockstep")
    all_of_them.add_printer("strong", r"^lockstep::Strong<.*>$", StrongPrinter)
    all_of_them.add_printer("instant", r"^lockstep::Instant<.*>$", InstantPrinter)
    all_of_them.add_printer("duration", r"^lockstep::Duration$", DurationPrinter)
    all_of_them.add_printer("ppm", r"^lockstep::Ppm$", PpmPrinter)
    return all_of_them


# Where Boost.Context's jump_fcontext saves the registers: offsets from the saved stack pointer
# (jump_x86_64_sysv_elf_gas.S; the word at 0 is the state of the floating-point units).
SAVED = {"r12": 0x08, "r13": 0x10, "r14": 0x18, "r15": 0x20, "rbx": 0x28, "rbp": 0x30, "rip": 0x38}
SAVED_SIZE = 0x40


# Frames that every fiber has on its stack. They are not shown.
MACHINERY = re.compile(r"^#\d+ +(0x\w+ in )?(std::|boost::|make_fcontext|\?\?|"
                       r"lockstep::(sim|tools|world|workloads|services|models|kv)::)")


class Fibers(gdb.Command):
    """lockstep-fibers: shows where each suspended fiber of each process waits."""

    def __init__(self):
        super().__init__("lockstep-fibers", gdb.COMMAND_STACK)

    def invoke(self, argument, from_tty):
        lines = gdb.parse_and_eval("((const char* (*)(void))lockstep_fibers)()").string().splitlines()
        if not lines:
            raise gdb.GdbError("no run has fibers at this moment")
        for line in lines:
            saved, name = line.split(" ", 1)
            print(name)
            self.show(int(saved, 16))

    def show(self, saved):
        if saved == 0:
            print("  has ended, or is running now: then `backtrace full` shows it\n")
            return
        if gdb.selected_inferior().architecture().name() != "i386:x86-64":
            print("  stacks can be shown only on x86-64\n")
            return
        print(self.stack(saved))

    @staticmethod
    def stack(saved):
        """Returns the backtrace of a fiber. Loads its saved registers and restores the old ones."""
        selected = gdb.selected_frame()
        gdb.newest_frame().select()
        names = list(SAVED) + ["rsp"]
        before = {name: int(gdb.parse_and_eval(f"(unsigned long)${name}")) for name in names}
        memory = gdb.selected_inferior()

        def word(offset):
            return int.from_bytes(memory.read_memory(saved + offset, 8).tobytes(), "little")

        after = {name: word(offset) for name, offset in SAVED.items()}
        after["rsp"] = saved + SAVED_SIZE
        try:
            for name, value in after.items():
                gdb.execute(f"set ${name} = {value}", to_string=True)
            frames = re.split(r"(?m)^(?=#)", gdb.execute("backtrace full 32", to_string=True))
            shown = "".join(f for f in frames if not MACHINERY.search(f))
            return re.sub(r"(?m)^No (locals|symbol table info available)\.\n", "", shown)
        finally:
            for name, value in before.items():
                gdb.execute(f"set ${name} = {value}", to_string=True)
            gdb.newest_frame().select()
            if selected.is_valid():
                selected.select()


gdb.printing.register_pretty_printer(None, printers(), replace=True)
gdb.execute("set print inferior-events off")  # shrinking starts many processes
Fibers()
