"""The rows of the table that states what a reader does with each documented field of a format.

Each module in `vendors` has a list `FORMATS`. A row's probe writes a small file into the folder
that it is given, loads the file, and returns what it observes. It is called twice: once for a plain
file, and once for a file in which only the row's field differs.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

import msgspec
import numpy as np
import pytest

from oms.config import SettingsError


@dataclass(frozen=True)
class Row:
    """One field, flag, message type or value. A field may have several rows."""

    field: str
    reason: str
    probe: Callable[[Path, bool], object]  # The arguments are `folder` and `is_changed`.

    def check(self, plain, load_changed):
        """`plain` is the observation of the plain file, and `load_changed` returns the other."""
        raise NotImplementedError


@dataclass(frozen=True)
class Honored(Row):
    """The change has the effect that the vendor describes, which is `expected`."""

    expected: object

    def check(self, plain, load_changed):
        assert load_changed() == self.expected
        assert plain != self.expected


@dataclass(frozen=True)
class Rejected(Row):
    """The plain file loads, and the changed file raises an error that matches `message`."""

    message: str

    def check(self, _plain, load_changed):
        with pytest.raises(SettingsError) as raised:
            load_changed()
        assert re.search(self.message, str(raised.value))


@dataclass(frozen=True)
class Harmless(Row):
    """The change has no effect, and `reason` states why it needs none."""

    def check(self, plain, load_changed):
        assert plain is not None
        assert load_changed() == plain


@dataclass(frozen=True)
class Format:
    """`documented` lists the fields in the vendor's document `source`, independently of `rows`."""

    name: str
    source: str
    documented: Sequence[str]
    rows: Sequence[Row]


def everything(recording):
    """All that a reader has produced, in a form that can be compared."""
    return {
        name: value.tolist() if isinstance(value, np.ndarray) else value
        for name, value in msgspec.structs.asdict(recording).items()
    }
