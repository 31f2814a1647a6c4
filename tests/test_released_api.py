"""The manual's Python names keep their arguments, and stored module paths stay valid.

The tests of price units and of the counterparty's rules check the names of the two loggers.
"""

import functools
import importlib
import importlib.metadata
import importlib.util
import inspect
import pkgutil
from pathlib import Path

import pytest

from oms.lab import Market
from oms.messages.enums import TimeInForce
from scripts.reference import public_names

ROOT = Path(__file__).parents[1]
RELEASED = [
    line.partition(" ")[::2] for line in (ROOT / "tests/released_api.txt").read_text().splitlines()
]
# Installed systemd units start these by name.
UNIT_MODULES = ["oms.cli.main", "oms.service.main"]


def parameters(form):
    return inspect.signature(eval(f"lambda {form[1:-1]}: None")).parameters


def is_compatible(released, present):
    """Whether every call of the released form means the same in the present one."""
    if not (released.startswith("(") and present.startswith("(")):
        return released in {"", present}
    old, new = parameters(released), parameters(present)
    positional = [name for name, one in old.items() if one.kind < one.KEYWORD_ONLY]
    kept = [
        name in new
        and new[name].kind in {one.kind, one.POSITIONAL_OR_KEYWORD}
        and one.default in (one.empty, new[name].default)
        for name, one in old.items()
    ]
    are_optional = [
        one.default is not one.empty or one.kind in {one.VAR_POSITIONAL, one.VAR_KEYWORD}
        for name, one in new.items()
        if name not in old
    ]
    return list(new)[: len(positional)] == positional and all(kept) and all(are_optional)


@pytest.mark.parametrize(
    ("present", "expected"),
    [
        ("(a, b=1, *, c=2)", True),
        ("(a=0, b=1, c=2, d=3, **more)", True),
        ("(a, b=1)", False),
        ("(x, b=1, *, c=2)", False),
        ("(a, *, b=1, c=2)", False),
        ("(a, d=0, b=1, *, c=2)", False),
        ("(a, b=5, *, c=2)", False),
        ("(a, b=1, *, c=2, d)", False),
        ("", False),
    ],
)
def test_the_comparison_finds_each_kind_of_break(present, expected):
    assert is_compatible("(a, b=1, *, c=2)", present) == expected


def test_every_released_name_accepts_its_released_arguments():
    members, broken = functools.cache(public_names.members), []
    for path, released in RELEASED:
        module, _, name = path.partition(":")
        name, _, member = name.partition(".")
        try:
            value = pkgutil.resolve_name(f"{module}.{name}")
            present = public_names.form(members(value)[member] if member else value)
        except AttributeError, KeyError:
            broken.append(f"{path} is missing")
        else:
            if not is_compatible(released, present):
                broken.append(f"{path} was {released}, and is {present}")
    assert not broken, "\n".join(broken)


def test_the_recorded_names_are_those_of_the_manual():
    assert [path for path, _ in RELEASED] == [path for path, _ in public_names.public_names(ROOT)]


@pytest.mark.parametrize(
    ("page", "expected"),
    [
        ("# oms.lab\n\n## Market\n\n### Market.day\n", [("oms.lab", "Market")]),
        ("# pytest fixtures\n\n## Fixture market\n", [("pytest_quorate.lab", "market")]),
        ("# A guide\n\n## Market\n", []),
        ("from oms.lab import Market as M, Run\n", [("oms.lab", "Market"), ("oms.lab", "Run")]),
        ("from oms.lab import (\n    Market,\n)\n", [("oms.lab", "Market")]),
        ("Call `oms.lab.Market.day()`.", [("oms.lab", "Market")]),
        ("The logger is `oms.client.feed`.", []),
    ],
)
def test_the_names_that_a_page_shows(page, expected):
    assert list(public_names.shown_names(page)) == expected


def test_the_enumerations_and_the_grpc_messages_are_recorded():
    recorded = dict(RELEASED)
    assert recorded["oms.messages.enums:TimeInForce.IOC"] == f"= {TimeInForce.IOC.value}"
    assert "oms.grpc.quorate_pb2:TradeLogin" in recorded


@pytest.mark.parametrize("module", UNIT_MODULES)
def test_an_installed_unit_can_start_its_module(module):
    assert (
        '\nif __name__ == "__main__":' in Path(importlib.util.find_spec(module).origin).read_text()
    )


def test_the_installed_entry_points_are_unchanged():
    points = importlib.metadata.distribution("quorate-venue").entry_points
    loaded = {point.value for point in points if point.load()}
    assert loaded >= {"oms.cli.main:main", "pytest_quorate.venue", "pytest_quorate.lab"}


def test_pickled_results_name_the_same_classes():
    run = Market.day().backtest(lambda _strategy: None)
    names = [f"{type(one).__module__}.{type(one).__name__}" for one in (run.fills, run.summary)]
    assert names == ["oms.lab.tables.Table", "oms.lab.performance.Summary"]


def test_the_type_in_numbas_cache_keeps_its_name():
    assert importlib.import_module("oms.lab.compiled").StrategyType.__module__ == "oms.lab.compiled"
