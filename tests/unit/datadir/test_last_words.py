"""The last lines of a process's log, in words that people read."""

import json

import pytest

from oms.datadir.last_words import Ending, ending, readable

PAGE = "docs/operating.md, Start a venue"
REFUSAL = f"error:  journal damaged\ndetail: a bit\nhint:   delete nothing\nsee:    {PAGE}"


def line(level: str, event: str, **values: object) -> str:
    """A line of a log, in the form in which processes write it."""
    said = {"ts": 1_797_905_145_786_166_698, "time": "2026-12-22T02:05:45Z", "node": "n3"}
    return json.dumps(said | {"level": level, "event": event} | values)


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([], None),
        ([line("error", "cannot_start", reason=REFUSAL), line("info", "started")], None),
        (
            [line("info", "started"), line("error", "cannot_start", reason=REFUSAL), ""],
            Ending("journal damaged: a bit", f"delete nothing ({PAGE})"),
        ),
        ([line("error", "failed", reason="OSError()\n...")], Ending("OSError()")),
        ([line("error", "fenced")], Ending("fenced")),
        (["INVARIANT failed: qty > 0 (x.h:1)"], Ending("INVARIANT failed: qty > 0 (x.h:1)")),
        (["[1, 2]"], Ending("[1, 2]")),
    ],
)
def test_the_last_line_says_why_a_process_ended(lines: list[str], expected: Ending | None) -> None:
    """An error before the latest start is no reason."""
    assert ending(lines) == expected


@pytest.mark.parametrize(
    "last",
    [
        "INVARIANT failed: pages != MAP_FAILED (oms/_core/machine.h:212)",
        "MemoryError",
        line("error", "failed", reason="MemoryError()"),
        line("error", "failed", reason="OSError(12, 'Cannot allocate memory')"),
    ],
)
def test_a_process_without_memory_is_said_to_be_one(last: str) -> None:
    found = ending([last])
    assert found is not None
    assert found.why == "it ran out of memory"


def test_lines_are_shown_with_their_time_and_lines() -> None:
    """What is no object is shown as it is."""
    role = line("info", "role", leader="n1")
    assert readable(role) == "2026-12-22 02:05:45 UTC info role leader=n1"
    assert readable(line("error", "x", reason="a\nb")).endswith("error x reason=a\n    b")
    assert readable("Traceback") == "Traceback"
