"""Plays every scenario on both engines, so that these examples of the rules stay true."""

import importlib
import re

import pytest

from tests.scenarios.core_lacks import CORE_LACKS
from tests.scenarios.play import SCENARIOS, difference

ENGINES = {"reference": "oms.reference.engine", "core": "oms._core.engine"}
HINTS = {
    "core": (
        "\nIf only this engine accepts an order, its fast path in oms/_core/trading/plain.pxd may "
        "lack a check. After `make debug`, the engine detects that."
    )
}


@pytest.mark.scenario
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("path", SCENARIOS, ids=lambda path: path.stem)
def test_scenario_says_what_happens(path, engine, capfd):
    """Both engines write exactly the events in the file."""
    if engine == "core" and CORE_LACKS & {path.stem, path.stem.partition("_")[0]}:
        pytest.skip("the core does not do this")
    make_engine = importlib.import_module(ENGINES[engine]).Engine
    with capfd.disabled():  # The message of an engine that aborts would otherwise be lost.
        mismatch = difference(path, make_engine)
    assert not mismatch, f"{path} on {engine}:\n{mismatch}{HINTS.get(engine, '')}"


def test_each_begins_with_what_it_shows():
    """The first line describes the scenario; no two scenarios have the same name."""
    assert len({path.stem for path in SCENARIOS}) == len(SCENARIOS) > 200
    for path in SCENARIOS:
        first = path.read_text().partition("\n")[0]
        assert re.fullmatch(r"# [A-Z].*[^ ]", first), f"{path}: {first}"
