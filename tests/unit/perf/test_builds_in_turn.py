"""Two builds measured in turn: each by its own interpreter and tree, compared pair by pair."""

import sys
from pathlib import Path

import pytest

from perf import builds_in_turn
from perf.peers import aeron

# Says 10, 20, ... in this build and half of it in the other one, which is told by its folder.
PROGRAM = """
import json, os, pathlib, sys
count = pathlib.Path(sys.argv[1])
number = len(count.read_text()) // 2 + 1
count.write_text(count.read_text() + "x")
is_other = os.environ["PYTHONPATH"] == os.getcwd() == sys.argv[2]
print(json.dumps({"p50": 10 * number / (2 if is_other else 1)}))
"""


def read(figures: dict[str, object]) -> builds_in_turn.Run:
    return {"p50": float(str(figures["p50"]))}


@pytest.fixture
def other(tmp_path: Path) -> Path:
    """A checkout with an interpreter."""
    folder = tmp_path / "other"
    (folder / "oms").mkdir(parents=True)
    (folder / ".venv" / "bin").mkdir(parents=True)
    (folder / ".venv" / "bin" / "python").symlink_to(sys.executable)
    return folder


def test_pairs_of_one_round_are_compared(
    tmp_path: Path, other: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    own = tmp_path / "own"
    (own / ".venv").mkdir(parents=True)
    (own / ".venv" / "bin").symlink_to(other / ".venv" / "bin")
    monkeypatch.setattr(builds_in_turn, "OWN", own)
    program, count = tmp_path / "program.py", tmp_path / "count"
    program.write_text(PROGRAM)
    count.touch()
    figures = builds_in_turn.in_turn(program, [str(count), str(other)], other, rounds=3, read=read)
    assert figures["ours"] == {"p50": 20.0}
    assert figures["other"] == {"p50": 10.0}
    assert figures["ours_to_other"] == {"p50": "2.00 (2.00..2.00)"}


def test_a_build_that_was_never_set_up_says_what_to_do(tmp_path: Path, other: Path) -> None:
    (other / ".venv" / "bin" / "python").unlink()
    with pytest.raises(builds_in_turn.NoFigure, match="run scripts/setup there"):
        builds_in_turn._measure(tmp_path / "program.py", [], other)


def test_only_this_checkout_has_targets_against_aeron():
    ratios = aeron.ratios_for(["quorate", "beside", "synced_sleeping", "unsynced"])
    targets = {
        (ratio.case, ratio.base, ratio.figure): ratio.most
        for ratio in ratios.values()
        if ratio.most < float("inf")
    }
    assert targets == {
        ("quorate_at_1000", "synced_sleeping_at_1000", "p50_us"): 1.0,
        ("quorate_at_10000", "synced_sleeping_at_10000", "p50_us"): 1.5,
        ("quorate_at_10000", "synced_sleeping_at_10000", "venue_us"): 1.2,
    }
