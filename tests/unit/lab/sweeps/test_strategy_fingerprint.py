"""A resumed sweep notices a change in the values that its strategy reads."""

import os
import sys
from enum import Enum, IntEnum

import pytest

from oms.lab.sweeps.strategy_fingerprint import value_fingerprint
from oms.lab.sweeps.strategy_variables import UserCode


def fingerprint(strategy):
    return value_fingerprint(strategy, UserCode(strategy))


@pytest.mark.parametrize("kind", [Enum, IntEnum])
def test_the_values_of_an_enumeration_count(kind):
    def with_size(size):
        sizes = kind("Sizes", {"SMALL": size})
        return fingerprint(lambda s: s.buy(None, sizes.SMALL.value))

    assert with_size(1) == with_size(1) != with_size(5)


@pytest.mark.parametrize(
    "text",
    [
        "import msgspec\nclass x(msgspec.Struct): size: int = {}",
        "import msgspec as m\nclass x(m.Struct): a: int = m.field(default_factory=lambda: {})",
        "class x: __pydantic_fields__ = dict(size={})",
        "import functools\nx = functools.singledispatchmethod(lambda: {})",
        "import numpy\nx = numpy.ma.masked_equal([1, 5], {})",
        "import pandas\nx = pandas.Series([0], name={})",
        "import pandas\nx = pandas.DataFrame([0]).rename_axis({})",
        (
            "import numba\n@numba.experimental.jitclass([('a', numba.int64)])\n"
            "class x:\n def __init__(self): self.a = {}"
        ),
    ],
)
def test_what_a_library_keeps_for_the_user_counts(text):
    def with_size(size, comment=""):
        variables = {"__name__": "__main__"}
        exec(comment + text.format(size), variables)
        return fingerprint(variables["x"])

    assert with_size(1) == with_size(1, "# A comment moves the code.\n") != with_size(5)


@pytest.mark.parametrize(
    ("strategy", "count"),
    [
        (lambda _: sys.argv[1], 2),
        (lambda _: os.environ["SIZE"], 2),
        (lambda s: (os.getenv("SIZE") for _ in s), 2),
        (lambda _: os.getenv("OTHER"), 1),
    ],
)
def test_arguments_and_environment_variables_count_if_they_are_read(monkeypatch, strategy, count):
    found = set()
    for size in "1", "5", "1":
        monkeypatch.setattr(sys, "argv", ["sweep.py", size])
        monkeypatch.setenv("SIZE", size)
        found.add(fingerprint(strategy))
    assert len(found) == count
