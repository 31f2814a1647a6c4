"""Faults as changes of the engine's source, all of them in one copy, each behind its number.

Called by the group `engine`. A change is found by the text it replaces; in the copy both texts
stand, and the environment variable QUORATE_FAULT switches one on. So one build serves all
faults, and the build that trades has none of them. Promises: a text that does not stand in its file
exactly once is an error (`StaleFault`), never a fault that is quietly not there.
"""

import re
import textwrap
from pathlib import Path
from typing import Final, NamedTuple

FAULT_VARIABLE: Final = "QUORATE_FAULT"
_INDENTS: Final = (4, 8, 12, 16, 20, 24, 28)

_SWITCH_H: Final = f"""
static int quorate_fault_number;
__attribute__((constructor)) static void quorate_read_fault(void)
{{
    const char *number = getenv("{FAULT_VARIABLE}");
    quorate_fault_number = number ? atoi(number) : 0;
}}
#define QUORATE_FAULT(number) (quorate_fault_number == (number))

#endif
"""
_SWITCH_PXD: Final = '    bint FAULT "QUORATE_FAULT"(int number) noexcept\n'
# The data plane also includes the engine's header, so its switch has another name.
_PLANE_SWITCH_H: Final = f"""
#include <stdlib.h>
static inline int quorate_plane_fault(int wanted)
{{
    const char *number = getenv("{FAULT_VARIABLE}");
    return number && atoi(number) == wanted;
}}
"""
_PLANE_SWITCH_PXD: Final = """
cdef extern from "fault.h" nogil:
    bint FAULT "quorate_plane_fault"(int number) noexcept

"""


class StaleFault(Exception):
    """The source has changed: the text that a fault replaces is not there exactly once."""


class Change(NamedTuple):
    """One fault of the engine.

    Shape: name; what it is; the file's name, wherever it lies in oms/_core; the text as it is; the
    text instead. `within`: a longer text that stands once and has `old` in it once; then both are
    expressions. Else whole lines, without their common indentation; comments behind them may be
    left out.
    """

    name: str
    what: str
    file: str
    old: str
    new: str
    within: str = ""


def plant(core: Path, changes: list[Change]) -> None:
    """Change the sources in `core`; fault number n is `changes[n - 1]`. Raises: StaleFault."""
    for number, change in enumerate(changes, 1):
        path = _find(core, change.file)
        put = _put_expression if change.within else _put_lines
        path.write_text(put(path.read_text(), change, number))
    for name in sorted({change.file for change in changes}):
        path = _find(core, name)
        path.write_text(_importing(path.read_text()))
    header = _find(core, "machine.h")
    body, _, _ = header.read_text().rpartition("#endif")
    header.write_text(body + _SWITCH_H)
    names = _find(core, "machine.pxd")
    names.write_text(names.read_text() + _SWITCH_PXD)


def plant_in_plane(plane: Path, changes: list[Change], first_number: int) -> None:
    """The same for oms/venue/plane, where a module includes the files that begin with its name."""
    for number, change in enumerate(changes, first_number):
        path = plane / change.file
        put = _put_expression if change.within else _put_lines
        path.write_text(put(path.read_text(), change, number))
    (plane / "fault.h").write_text(_PLANE_SWITCH_H)
    for module in sorted({change.file.partition("_")[0] for change in changes}):
        path = plane / f"{module}.pyx"
        path.write_text(path.read_text().replace("\ninclude ", f"{_PLANE_SWITCH_PXD}include ", 1))


def _find(core: Path, name: str) -> Path:
    """In whichever folder it lies: no two files of the engine have the same name."""
    (path,) = core.rglob(name)
    return path


def _importing(text: str) -> str:
    """With the switch's name, in front of the first import."""
    first = re.search(r"^(from [\w.]+ cimport|cimport) ", text, re.MULTILINE)
    at = first.start() if first else 0
    return f"{text[:at]}from oms._core.layout.machine cimport FAULT\n{text[at:]}"


def _put_expression(text: str, change: Change, number: int) -> str:
    if text.count(change.within) != 1 or change.within.count(change.old) != 1:
        raise StaleFault(_stale(change, text.count(change.within)))
    both = f"(({change.new}) if FAULT({number}) else ({change.old}))"
    # With "0" or "1", the old expression is still evaluated. "False" also removes its side effects.
    if change.new == "0":  # whatever it was, a number or a truth: both would make it an object
        both = f"(({change.old}) * (not FAULT({number})))"
    elif change.new == "1":
        both = f"(({change.old}) | FAULT({number}))"
    return text.replace(change.within, change.within.replace(change.old, both))


def _put_lines(text: str, change: Change, number: int) -> str:
    old = textwrap.dedent(change.old).strip("\n") + "\n"
    new = textwrap.dedent(change.new).strip("\n") + "\n"
    found: list[tuple[int, int, int]] = []  # begin, end, indentation
    for indent in _INDENTS:
        lines = textwrap.indent(old, " " * indent).splitlines()
        wanted = "".join(rf"\n{re.escape(line)}(?:  # .*)?(?=\n)" for line in lines)
        found += [
            (match.start() + 1, match.end() + 1, indent) for match in re.finditer(wanted, text)
        ]
    if len(found) != 1:
        raise StaleFault(_stale(change, len(found)))
    at, end, indent = found[0]
    either = f"if FAULT({number}):\n{_deeper(new)}else:\n{_deeper(old)}"
    return text[:at] + textwrap.indent(either, " " * indent) + text[end:]


def _deeper(text: str) -> str:
    return textwrap.indent(text, " " * 4)


def _stale(change: Change, count: int) -> str:
    text = change.within or change.old
    return (
        f"the fault {change.name!r} is stale: in {change.file} its text stands {count} times, not "
        f"once; bring it up to date or choose another\n{textwrap.dedent(text)}"
    )
