"""Loads a program that is searched, and gives it the market's clock until its run ends."""

import contextlib
import os
import random
import socket
import subprocess
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from importlib.machinery import ModuleSpec, SourceFileLoader
from pathlib import Path
from types import FrameType, ModuleType
from typing import Final, NoReturn

from oms.config import SettingsError
from oms.errors import InvalidArgument
from oms.lab.awake import awake
from oms.lab.venue import Venue
from oms.manual import with_full_paths
from oms.runtime.datafiles.limits import read_document

CPU_S_MAX: Final = 3.0  # of computing between two waits
NAME: Final = "searched_program"
_INSTALLED: Final = "site-packages"
_NS: Final = 1_000_000_000
_OWN_TIME: Final = (
    (threading.Thread, "start", "a thread"),
    (subprocess.Popen, "__init__", "a process"),
    (os, "fork", "a process"),
    (os, "system", "a process"),
    (socket.socket, "connect", "a network connection"),
)


class LifeOver(BaseException):
    """Ends a run of the program, whatever exceptions it catches."""


class Failure(LifeOver):
    """The program has failed. `kind` stays the same while the day is shortened."""

    def __init__(self, kind: str, text: str) -> None:
        super().__init__(text)
        self.kind = kind


class Program:
    """A file with a function `trade(client, day)`, and perhaps `believes()`."""

    def __init__(self, path: Path) -> None:
        self.path = path.resolve()
        self._others = frozenset(sys.modules)  # modules that were imported before it
        try:
            self._code = compile(read_document(self.path), str(self.path), "exec")
        # The compiler reports deep nesting as a MemoryError or a RecursionError.
        except (OSError, SyntaxError, ValueError, MemoryError, RecursionError) as error:
            raise self._unsearchable(str(error)) from error

    def load(self) -> ModuleType:
        """Import the program and the modules beside it anew. Raises: SettingsError."""
        folder = f"{self.path.parent}{os.sep}"
        for name in sys.modules.keys() - self._others:
            file = getattr(sys.modules[name], "__file__", None) or ""
            is_quorate = name.partition(".")[0] == "oms"
            if file.startswith(folder) and _INSTALLED not in file and not is_quorate:
                del sys.modules[name]
        module = ModuleType(NAME)
        module.__file__ = str(self.path)
        # Without a loader, each traceback through the program would cause a DeprecationWarning.
        module.__spec__ = ModuleSpec(NAME, SourceFileLoader(NAME, str(self.path)))
        sys.modules[NAME] = module
        exec(self._code, vars(module))  # noqa: S102 - what the command is for
        if not callable(getattr(module, "trade", None)):
            raise self._unsearchable("the file has no function `trade(client, day)`")
        return module

    def _unsearchable(self, why: str) -> SettingsError:
        return InvalidArgument(
            what=f"cannot load the program {self.path.name}",
            why=why,
            do="pass a Python file that defines `trade(client, day)`",
            read="docs/position-errors.md, Search a program",
        )

    def line_of(self, frame: FrameType | None) -> int:
        """The program's line that led to this frame; 0: none."""
        while frame is not None and frame.f_code.co_filename != str(self.path):
            frame = frame.f_back
        return 0 if frame is None else frame.f_lineno

    def stand_still(self, frame: FrameType | None) -> NoReturn:
        """The program computes without ever waiting. Raises: Failure."""
        raise Failure(
            "stands still",
            f"the program used {CPU_S_MAX:.0f} s of CPU time without waiting, in line "
            f"{self.line_of(frame)}; add a wait to the loop, for example `client.poll()`",
        )

    def failure_of(self, error: Exception) -> Failure:
        frames = traceback.extract_tb(error.__traceback__)
        where = [one for one in frames if one.filename == str(self.path)]
        at = f", in line {where[-1].lineno}: {where[-1].line}" if where else ""
        kind = f"raised {type(error).__name__}"
        return Failure(kind, f"the program raised {type(error).__name__}: {error}{at}")


@contextlib.contextmanager
def living_in(
    venue: Venue, program: Program, life: int, sleep: Callable[[float], None]
) -> Iterator[None]:
    """Replace `time` and `random` by the market's until the end of the block."""
    changed: list[tuple[object, str, object]] = [(time, "sleep", sleep)]
    for name in ("time", "monotonic", "perf_counter"):
        changed.append((time, name, lambda: venue.now_ns / _NS))
        changed.append((time, f"{name}_ns", lambda: venue.now_ns))
    changed += [(owner, name, _function_that_refuses(what)) for owner, name, what in _OWN_TIME]
    before = [(owner, name, vars(owner).get(name)) for owner, name, _ in changed]
    drawn = random.getstate()
    path = str(program.path.parent)
    sys.path.insert(0, path)
    try:
        for owner, name, value in changed:
            setattr(owner, name, value)
        random.seed(life)
        with awake(venue, CPU_S_MAX / 2, program.stand_still):
            yield
    finally:
        for owner, name, value in before:
            if value is None:  # the class had inherited it
                delattr(owner, name)
            else:
                setattr(owner, name, value)
        random.setstate(drawn)
        sys.path.remove(path)
        sys.modules.pop(NAME, None)


def _function_that_refuses(what: str) -> Callable[[object], NoReturn]:
    def refuse(*_arguments: object, **_options: object) -> NoReturn:
        raise Failure(
            "refused",
            f"the program started {what}, which cannot run in simulated time; use the pytest "
            f"fixture `venue` ({with_full_paths('docs/testing.md, Fixtures')})",
        )

    return refuse
