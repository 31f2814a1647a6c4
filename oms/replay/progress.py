"""How the readers of recordings report their progress. `oms replay` shows it as bars."""

import contextlib
from collections.abc import Callable
from contextlib import AbstractContextManager

Progress = Callable[[int], None]  # how much of a step is done
# Shows a step: its name, how much there is to do (0: nobody knows), and of what.
Bar = Callable[[str, int, str], AbstractContextManager[Progress]]


def no_bar(_name: str, _total: int, _unit: str) -> AbstractContextManager[Progress]:
    return contextlib.nullcontext(lambda _done: None)
