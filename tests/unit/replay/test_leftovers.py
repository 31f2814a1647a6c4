"""Orders that left the levels of a file: taken out when a message proves it, and only then."""

from pathlib import Path

import pytest

from oms.replay import leftovers
from oms.replay.lobster import Kind
from oms.replay.recording import Recording, read
from oms.replay.synthetic import generate
from tests.unit.replay.recordings import result, written

ONE_LEVEL = """34200.1,1,1,100,500000,1
34200.2,1,2,100,500100,1
34200.3,3,2,100,500100,1
34200.4,1,3,50,499900,1
34200.5,4,3,50,499900,1
"""


def recorded(folder: Path, levels: int, text: str) -> Recording:
    """The lines as a file whose name has that many levels."""
    return read(written(folder, f"TEST_2024-01-02_34200000_57600000_message_{levels}.csv", text))


def taken_out(recording: Recording, text: str) -> list[int]:
    """Ids of the orders that are deleted though the file does not say so."""
    said = [line.split(",")[2] for line in text.splitlines() if line.split(",")[1] == "3"]
    deleted = recording.messages["order_id"][recording.messages["kind"] == Kind.DELETE].tolist()
    for order_id in said:
        deleted.remove(int(order_id))
    assert len(deleted) == recording.taken_out
    return deleted


def test_in_a_file_of_one_level_every_message_is_about_the_best_price(tmp_path: Path) -> None:
    """Order 1 stood at a better price than the new best one, so it is gone."""
    recording = recorded(tmp_path, 1, ONE_LEVEL)
    assert taken_out(recording, ONE_LEVEL) == [1]
    assert result(recording)[5:7] == (1, 1)
    assert recording.notes() == ["price levels in the file: 1; stale orders canceled: 1"]


@pytest.mark.parametrize(
    ("text", "gone"),
    [
        # the executed order was the first: one at a better price and one before it are gone
        ("1,1,1,10,100,1\n1,1,2,10,101,1\n1,1,3,10,100,1\n1,4,3,10,100,1\n", [2, 1]),
        # not what came later, stands lower or on the other side
        ("1,1,1,10,100,1\n1,1,2,10,99,1\n1,1,3,10,100,1\n1,1,4,5,101,-1\n1,4,1,9,100,1\n", []),
        # a new order never meets another one: what it would meet is gone, on either side
        ("1,1,1,10,100,1\n1,1,2,10,101,1\n1,1,3,10,101,-1\n", [2]),
        ("1,1,1,10,100,-1\n1,1,2,10,102,-1\n1,1,3,10,101,1\n", [1]),
        # what is executed or canceled whole is not left over
        ("1,1,1,10,100,1\n1,4,1,4,100,1\n1,2,1,6,100,1\n1,1,2,10,100,-1\n", []),
        # another's auctions, hidden executions and halts prove nothing
        ("1,1,1,10,100,1\n1,5,0,10,90,1\n1,6,-1,10,90,-1\n1,7,0,0,-1,-1\n", []),
        # an execution of an order from before the file proves as much as any other
        ("1,1,1,10,100,1\n1,4,9,10,99,1\n", [1]),
    ],
)
def test_what_a_message_contradicts_is_taken_out(
    tmp_path: Path, text: str, gone: list[int]
) -> None:
    """This holds for files of any number of levels."""
    assert taken_out(recorded(tmp_path, 10, text), text) == gone


def test_a_deletion_comes_just_before_the_message_that_proves_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """At that message's time, so that a paced replay keeps its pace; also across blocks."""
    monkeypatch.setattr(leftovers, "BLOCK", 2)
    messages = recorded(tmp_path, 1, ONE_LEVEL).messages
    assert messages["order_id"].tolist() == [1, 2, 2, 1, 3, 3]
    assert messages[3].tolist() == (34_200_400_000_000, Kind.DELETE, 1, 100, 1, 500_000)


def test_nothing_is_taken_out_where_nobody_said_how_many_levels_there_are(tmp_path: Path) -> None:
    """The file may be someone's own flow, with orders that are meant to trade."""
    path = written(tmp_path, "mine.csv", "1,1,1,10,500000,1\n1,1,2,10,500000,-1\n")
    assert read(path).taken_out == 0
    assert read(path, levels=0).taken_out == 0
    assert read(path, levels=1).taken_out == 1


def test_a_complete_book_loses_nothing() -> None:
    """Generated flow keeps price and time: there is nothing to prove against."""
    messages = generate(11, 5_000)
    same, count = leftovers.take_out_leftovers(messages, 50)
    assert count == 0
    assert (same == messages).all()
