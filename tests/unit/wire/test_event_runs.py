"""Sorting events by session: the compiled code has the same results as a simple version in
Python.
"""

import struct

from hypothesis import given
from hypothesis import strategies as st

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventKind
from oms.wire.event_runs import event_runs, numbered

HEAD = struct.Struct("<B3xI8xQ24xQI68x")  # kind, session_id, out_seq, client_seq, conn_epoch
ALONE = {
    EventKind.GAP, EventKind.COMMAND_EXPIRED, EventKind.SESSION_LOGGED_IN,
    EventKind.SESSION_LOGGED_OUT,
}  # fmt: skip
Head = tuple[int, int, int, int, int]

HEADS = st.tuples(
    st.sampled_from(
        [*ALONE, *[EventKind.ORDER_ACCEPTED] * 8, EventKind.ORDER_TERMS, *range(32, 41)]
    ),
    st.integers(0, 2),
    st.integers(0, 3),
    st.integers(0, 5),
    st.integers(1, 2),
)


def outcomes(heads: list[Head]) -> list[object]:
    """Each event's outcome and its session's messages, one event after the other."""
    seen: list[object] = []
    for place, (kind, session_id, out_seq, client_seq, conn_epoch) in enumerate(heads):
        if kind >= EventKind.TRADE or (not session_id and kind not in ALONE):
            continue
        if kind in ALONE:
            seen.append((kind, session_id, client_seq, conn_epoch))
        if out_seq:
            seen.append((session_id, place, out_seq))
    return seen


@given(st.lists(HEADS, max_size=20), st.integers(0, 3))
def test_runs_tell_what_the_events_tell_one_by_one(heads: list[Head], skipped: int) -> None:
    data = b"".join([HEAD.pack(*head) for head in heads])
    seen: list[object] = []
    decided: dict[tuple[int, int], int] = {}
    for kind, session_id, start, end, client_seq, conn_epoch in event_runs(
        data, skipped * EVENT_BYTES
    ):
        assert skipped * EVENT_BYTES <= start < end <= len(data)
        if kind:
            seen.append((kind, session_id, client_seq, conn_epoch))
        elif client_seq:
            key = session_id, conn_epoch
            decided[key] = max(decided.get(key, 0), client_seq)
        seen += [
            (session_id, offset // EVENT_BYTES, out_seq)
            for offset, out_seq in numbered(data, start, end, session_id)
        ]
    blank: list[Head] = [(EventKind.TRADE, 0, 0, 0, 0)] * min(skipped, len(heads))
    assert seen == outcomes([*blank, *heads[skipped:]])
    expected: dict[tuple[int, int], int] = {}
    for kind, session_id, _, client_seq, conn_epoch in heads[skipped:]:
        if kind < EventKind.TRADE and kind not in ALONE and session_id and client_seq:
            key = session_id, conn_epoch
            expected[key] = max(expected.get(key, 0), client_seq)
    assert decided == expected


def test_one_session_in_a_row_is_one_run() -> None:
    accepted, trade = int(EventKind.ORDER_ACCEPTED), int(EventKind.TRADE)
    heads = [(accepted, 2, 1, 1, 1), (trade, 0, 0, 0, 0), (accepted, 2, 2, 2, 1)]
    data = b"".join([HEAD.pack(*head) for head in heads])
    assert event_runs(data, 0) == [(0, 2, 0, len(data), 2, 1)]


@given(st.lists(HEADS, max_size=20), st.sets(st.integers(0, 3)))
def test_other_sessions_are_omitted_until_a_login(heads: list[Head], sessions: set[int]) -> None:
    data = b"".join([HEAD.pack(*head) for head in heads])
    expected, has_login = [], False
    for run in event_runs(data, 0):
        if run[0] or has_login or run[1] in sessions:
            expected.append(run)
        has_login |= run[0] == EventKind.SESSION_LOGGED_IN
    assert event_runs(data, 0, dict.fromkeys(sessions)) == expected
