"""Changes the command line and the environment that /proc shows for this process.

Called by the launcher's children, which would otherwise all look like the launcher. Linux shows the
memory in which a process received both, so a new text must fit into the place of the old one.
"""

import ctypes
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Final

# Fields of /proc/PID/stat, counted after the command's closing parenthesis.
_STAT_ARGUMENTS_START: Final = 45
_STAT_ENVIRONMENT_START: Final = 47


def set_command_line(words: Sequence[str]) -> None:
    """Change what `ps` shows. Raises: OSError, or ValueError if the words do not fit."""
    old = Path("/proc/self/cmdline").read_bytes()
    _overwrite(_address(_STAT_ARGUMENTS_START), old, b"\0".join(map(os.fsencode, words)))


def set_initial_variable(name: str, value: str) -> None:
    """Change a variable for this process, for its children and for those that read /proc.

    Raises: OSError, or ValueError if the process started without it, or with a shorter value.
    """
    initial = b"\0" + Path("/proc/self/environ").read_bytes()
    start = initial.index(os.fsencode(f"\0{name}="))
    old = initial[start + 1 : initial.index(b"\0", start + 1) + 1]
    _overwrite(_address(_STAT_ENVIRONMENT_START) + start, old, os.fsencode(f"{name}={value}"))
    os.environ[name] = value


def _address(field: int) -> int:
    fields = Path("/proc/self/stat").read_text("latin-1").rpartition(")")[2].split()
    address = int(fields[field]) if field < len(fields) else 0
    if not address:  # Emulators and sandboxes report zero.
        raise ValueError("/proc does not show where the command line and the environment are")
    return address


def _overwrite(address: int, old: bytes, new: bytes) -> None:
    if len(new) >= len(old):
        msg = f"{len(new)} bytes and a terminator do not fit into {len(old)} bytes"
        raise ValueError(msg)
    if ctypes.string_at(address, len(old)) != old:
        raise ValueError("/proc does not show this process's own memory")
    ctypes.memmove(address, new.ljust(len(old), b"\0"), len(old))
