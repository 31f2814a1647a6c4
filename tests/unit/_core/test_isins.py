"""ISINs and long tick tables, which rule version 15 adds. Both engines apply every entry."""

import random
import string

import pytest

from oms.bounds import TICK_ROWS_BEFORE_15_MAX, TICK_ROWS_MAX, TICK_ROWS_SENT_MAX
from oms.messages import admin_commands as ac
from oms.messages.enums import EventKind, Phase
from oms.messages.isin import is_isin
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_ISIN, RULES_LONG_TICK_TABLES
from tests.unit._core.test_acts import OWNER, Both

SAP, APPLE = b"DE0007164600", b"US0378331005"
# These published ISINs have letters in different places.
PUBLISHED = [SAP, APPLE, b"AU0000XVGZA3", b"GB0002634946", b"DE000BAY0017", b"IE00B4L5Y983"]


@pytest.fixture
def both() -> Both:
    made = Both(RULES_ISIN)
    made.as_owner(ac.AddInstrument, 2, b"T", 1, 100, 0, 0, 500, Phase.HALTED)
    return made


def outcome(both: Both, kind: type, *fields: object) -> int:
    answer = both.apply(kind(*both.sign(OWNER), *fields))[-1]
    return answer.reason if answer.kind == EventKind.ADMIN_REJECTED else RejectReason.NONE


def isins(both: Both) -> list[bytes]:
    """Return the ISINs after both engines have been restored from their snapshots."""
    digest = both.engines[0].state_digest()
    both.restart()
    assert [engine.state_digest() for engine in both.engines] == [digest, digest]
    compiled, reference = (engine.directory().instruments for engine in both.engines)
    assert compiled == reference
    return [one.isin.encode() for one in compiled]


@pytest.mark.parametrize("isin", PUBLISHED)
def test_only_the_published_check_digit_is_accepted(both: Both, isin: bytes) -> None:
    for digit in string.digits:
        tried = isin[:-1] + digit.encode()
        expected = RejectReason.NONE if tried == isin else RejectReason.BAD_VALUE
        assert outcome(both, ac.SetIsin, 1, tried) == expected
    assert outcome(both, ac.SetIsin, 1, isin + b"0") == RejectReason.BAD_VALUE
    assert isins(both) == [isin, b""]


def test_both_engines_judge_changed_characters_alike(both: Both) -> None:
    dice, verdicts = random.Random(1), set()
    for _ in range(400):
        text = bytearray(dice.choice(PUBLISHED))
        text[dice.randrange(len(text))] = dice.choice(b"0159AKZaz/:@[ \0\xff")
        is_accepted = outcome(both, ac.SetIsin, 1, bytes(text)) == RejectReason.NONE
        assert is_accepted == is_isin(text.decode("latin-1"))
        verdicts.add(is_accepted)
    assert verdicts == {True, False}


def test_an_isin_is_unique_among_the_listed_instruments(both: Both) -> None:
    both.as_owner(ac.SetIsin, 2, SAP)
    both.as_owner(ac.SetIsin, 2, SAP)
    assert outcome(both, ac.SetIsin, 1, SAP) == RejectReason.DUPLICATE_ID
    assert outcome(both, ac.SetIsin, 3, APPLE) == RejectReason.UNKNOWN_ID
    both.as_owner(ac.Delist, 2, 0, 1)
    assert outcome(both, ac.SetIsin, 2, APPLE) == RejectReason.DELISTED
    both.as_owner(ac.SetIsin, 1, SAP)
    assert isins(both) == [SAP, SAP]
    both.as_owner(ac.Relist, 2)
    assert isins(both) == [SAP, b""]
    both.as_owner(ac.SetIsin, 1, b"")
    assert isins(both) == [b"", b""]


def test_rule_version_14_has_no_isins() -> None:
    both = Both(RULES_ISIN - 1)
    assert not both.apply(ac.SetIsin(*both.sign(OWNER), 1, SAP))
    assert isins(both) == [b""]


@pytest.mark.parametrize(
    ("rule_version", "limit"),
    [
        (RULES_LONG_TICK_TABLES - 1, TICK_ROWS_BEFORE_15_MAX),
        (RULES_LONG_TICK_TABLES, TICK_ROWS_MAX),
    ],
)
def test_a_tick_table_has_as_many_rows_as_its_rule_version_allows(
    rule_version: int, limit: int
) -> None:
    both = Both(rule_version)
    rows = tuple(ac.TickRow(1_000 * number, 10) for number in range(limit + 1))
    for first in range(0, limit, TICK_ROWS_SENT_MAX):
        sent = rows[first : min(first + TICK_ROWS_SENT_MAX, limit)]
        both.as_owner(ac.SetTicks, 1, 0, 0, b"LONG", first, sent)
    both.as_owner(ac.SetTicks, 2, 0, 0, b"SHORT", 0, rows[:1])
    assert outcome(both, ac.SetTicks, 1, 0, 0, b"LONG", limit, rows[-1:]) == RejectReason.BAD_VALUE
    both.restart()
    for engine in both.engines:
        long, short = engine.directory().tick_tables
        assert (long.prices, short.prices) == ([row.price for row in rows[:limit]], [0])
