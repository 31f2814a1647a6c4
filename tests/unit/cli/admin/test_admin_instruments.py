"""Instruments that are added while the venue runs, and limits of their quantities, as typed."""

import re

import pytest

from oms.messages.admin_commands import EndDay, SetPhase
from oms.messages.enums import Phase
from tests.unit.admin.test_session import FakeVenue, session
from tests.unit.cli.typed import admin

ADD = ("instrument", "add", "YEW", "--reference-price", "25")


def phase_of_the_last(venue: FakeVenue) -> Phase:
    """The phase of the instrument that was added last."""
    return Phase(venue.engine.directory().instruments[-1].phase)


@pytest.mark.parametrize("market", Phase)
def test_a_new_instrument_begins_as_the_market_is(venue: FakeVenue, market: Phase) -> None:
    """It gets the phase of the others, although one of them is halted."""
    administrator = session(venue)
    administrator.execute(SetPhase(0, 0, 0, 0, 0, market))
    administrator.execute(SetPhase(0, 0, 0, 0, 1, Phase.HALTED))
    said = admin(*ADD)
    assert phase_of_the_last(venue) is market
    is_open = market is Phase.CONTINUOUS
    assert f"YEW: {'trading is open' if is_open else f'its phase is {market.name}'}\n" in said


def test_between_two_days_it_is_closed(venue: FakeVenue) -> None:
    """The next day's start moves it with the others."""
    session(venue).execute(EndDay(0, 0, 0, 0))
    assert "YEW: its phase is CLOSED" in admin(*ADD)
    assert phase_of_the_last(venue) is Phase.CLOSED


def test_a_phase_that_is_given_between_two_days_is_the_next_ones_first(venue: FakeVenue) -> None:
    """`day start` prints "no instrument is trading yet" only if no instrument trades."""
    assert "no trading day is open" not in admin("phase", "all", "CONTINUOUS")
    session(venue).execute(EndDay(0, 0, 0, 0))
    assert "the next day will start in this phase" in admin("phase", "ALDER", "CONTINUOUS")
    said = admin("day", "start")
    assert (
        "1 of 8 instruments are trading, because they were set to CONTINUOUS before the day" in said
    )
    assert "no instrument is trading yet" not in said
    session(venue).execute(EndDay(0, 0, 0, 0))
    assert "no instrument is trading yet" in admin("day", "start")


def test_a_phase_that_is_named_holds(venue: FakeVenue) -> None:
    assert "YEW: its phase is HALTED" in admin(*ADD, "--phase", "halted")
    assert phase_of_the_last(venue) is Phase.HALTED
    session(venue).execute(EndDay(0, 0, 0, 0))
    said = admin("instrument", "add", "PINE", "--phase", "CONTINUOUS")
    assert "PINE: trading opens when a trading day starts" in said


@pytest.mark.usefixtures("venue")
def test_whoever_types_a_limit_hears_what_it_counts() -> None:
    """One limit holds for whole shares and for hundredths of a coin."""
    limit = ("limits", "GST", "--max-order-qty", "10")
    assert "smallest unit" not in admin(*limit)
    said = admin("instrument", "add", "COIN", "--decimals", "2")
    assert "each instrument's smallest unit: 100 allows 1 COIN\n" in said
    assert "smallest unit: 10 allows 0.1 COIN\n" in admin(*limit)
    assert "2,500 allows 25 COIN\n" in admin("set-risk", "--account", "GST", "--long-limit", "2500")
    assert re.search(r"COIN +\S+ +0.1 +25 ", admin("show", "account", "GST"))
    assert re.search(r"GST in COIN +\S+ +0.1 +25 ", admin("show", "risk"))


@pytest.mark.usefixtures("venue")
def test_limits_go_with_a_split() -> None:
    """Limits count shares as before all splits, and the output has both numbers."""
    limit = ("limits", "GST", "--max-order-qty", "100")
    assert "splits" not in admin(*limit)
    for typed in (("phase", "ALDER", "HALTED"), ("split", "ALDER", "3:1")):
        admin(*typed)
    assert "as they were before all splits: 100 allows 300 ALDER\n" in admin(*limit)
    assert re.search(r"ALDER +\S+ +300 .*\n *others +\S+ +100 ", admin("show", "account", "GST"))
    admin("split", "ALDER", "1:3")
    assert "splits" not in admin(*limit)
