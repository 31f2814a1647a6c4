"""The orders that the examples of three FIX engines send take the compiled path.

The sessions are in tests/fix_peers/recorded. Each one is replayed through two conversations, of
which one has only the general path. Which requests are valid is taken from docs/protocols/fix.md
and docs/rules.
"""

from pathlib import Path

import pytest

from oms.gateways.fix.logon import Terms
from oms.messages.commands import Named
from oms.wire.fix import encode, parse
from oms.wire.fix_values import write_time
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.fix.test_fix_plain import CLIENT, NAMES, VENUE, conversation

RECORDED = Path(__file__).parents[3] / "fix_peers" / "recorded"
SESSIONS = [
    f"{engine}-{begin_string}"
    for engine in ("quickfixj", "quickfixgo", "quickfixcpp")
    for begin_string in ("FIX.4.2", "FIX.4.4", "FIXT.1.1")
]
SYMBOLS = {b"ALDER": b"OAK", b"BIRCH": b"ELM", b"OAK": b"OAK", b"ELM": b"ELM"}
SIDES = {b"1", b"2", b"5", b"6"}
DAY, GOOD_TILL_CANCEL, AT_THE_OPENING, IMMEDIATE = b"0", b"1", b"2", b"3"
MARKET, LIMIT, STOP, STOP_LIMIT = b"1", b"2", b"3", b"4"
TIMES_IN_FORCE = {
    MARKET: {DAY, AT_THE_OPENING, IMMEDIATE},
    LIMIT: {DAY, GOOD_TILL_CANCEL, AT_THE_OPENING, IMMEDIATE},
    STOP: {DAY, GOOD_TILL_CANCEL},
    STOP_LIMIT: {DAY, GOOD_TILL_CANCEL},
}


@pytest.mark.parametrize("session", SESSIONS)
def test_valid_requests_after_the_first_of_their_kind_are_compiled(session):
    begin_string = session.partition("-")[2].encode()
    both_paths, general_path = (conversation(begin_string, NAMES, Terms()) for _ in range(2))
    kinds, missed, compiled_count = set(), [], 0
    for number, fields in enumerate(recorded_requests(session), 2):
        data = encode(begin_string, adapted(fields, number))
        actions, expected = [], []
        is_compiled = both_paths.take_plain(data, 0, actions) == len(data)
        if not is_compiled:
            both_paths.receive(parse(data), actions)
        general_path.receive(parse(data), expected)
        assert actions == expected, data
        if is_valid(dict(fields)):
            (command,) = actions
            assert isinstance(command, Named), data
            assert not command.request.refuse_reason, data
            if kind_of(fields) in kinds and not is_compiled:
                missed.append(data)
            kinds.add(kind_of(fields))
            compiled_count += is_compiled
    assert missed == []
    assert compiled_count >= len(kinds) > 0


def recorded_requests(session):
    """The fields of each message between the Logon and the Logout."""
    lines = (RECORDED / f"{session}.log").read_bytes().splitlines()
    logon, *requests, logout = (parse(line.replace(b"|", b"\x01")) for line in lines)
    assert (dict(logon)[b"35"], dict(logout)[b"35"]) == (b"A", b"5")
    return requests


def adapted(fields, number):
    """The fields after BodyLength, for the test's session. Times keep their precision."""
    values = {b"34": b"%d" % number, b"49": CLIENT, b"56": VENUE}
    # The example of QuickFIX for C++ uses the message classes of FIX 5.0, which the venue rejects.
    values[b"1128"] = b"9"
    message = dict(fields)
    values[b"55"] = SYMBOLS[message[b"55"]]
    for tag in (b"52", b"60"):
        values[tag] = write_time(NOW_NS, len(message[tag].partition(b".")[2]))
    return [(tag, values.get(tag, value)) for tag, value in fields[2:-1]]


def is_valid(message):
    if message[b"54"] not in SIDES:
        return False
    if message[b"35"] == b"D":
        return message[b"59"] in TIMES_IN_FORCE[message[b"40"]]
    # A replace states the whole order, but the examples omit a value that does not change.
    return message[b"35"] == b"F" or {b"38", b"44"} <= message.keys()


def kind_of(fields):
    """Requests of one kind have the same tags, message type, order type and time in force."""
    return tuple((tag, value if tag in {b"35", b"40", b"59"} else b"") for tag, value in fields)
