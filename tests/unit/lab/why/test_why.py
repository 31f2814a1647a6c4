"""Why an order did not trade: its story, and the same at other prices, where others make way."""

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.client import Terms
from oms.client.orders import cancel_text
from oms.errors import InvalidArgument
from oms.lab import Market
from oms.messages.reasons import CancelReason


def lines(why):
    """The lines of the story without their times, and those about other prices by price."""
    prices = {when: what for when, what in why.lines if when.startswith("at ")}
    return [what for when, what in why.lines if when not in prices], prices


@pytest.fixture
def market():
    """MAKE1 buys 60, GUEST 100 behind them; 80 are sold at that price, 20 two ticks above."""
    market = Market()
    maker, guest, taker = map(market.client, ("MAKE1", "GUEST", "TAKE1"))
    maker.enter("ALDER", "BUY", 60, "108.00").outcome()
    market.sleep(1)
    guest.enter("ALDER", "BUY", 100, "108.00").outcome()
    market.sleep(0.5)
    taker.enter("ALDER", "SELL", 80, "108.00").outcome()
    taker.enter("ALDER", "SELL", 20, "108.02").outcome()
    market.sleep(1)
    return market


def test_an_order_that_was_not_filled(market):
    soon = "starting after 0.5 s (displaces 60 of other orders)"
    guest = market.client("GUEST")
    guest.cancel_all()
    guest.settle()
    told = market.why(1, user="GUEST")
    assert str(told).startswith(
        "BUY 100 ALDER at 108.00: 20 filled, canceled on request after 1.5 s\n"
        "2026-01-05 (UTC)\n"
        "  09:30:01.000  best bid 108.00, best ask none\n"
    )
    assert lines(told) == (
        [
            "best bid 108.00, best ask none", "60 ahead in the queue",
            "filled 20 at 108.00, 80 open", "first in the queue", "canceled on request",
        ],
        {
            "at 108.01": f"would fill 80 of 100, {soon}",
            "at 108.02": f"would fill 100 of 100, {soon}",
            "at 108.05": f"would fill 100 of 100, {soon}",
            "at 107.99": "would not fill (displaces 20 of other orders)",
        },
    )  # fmt: skip


@pytest.mark.parametrize(
    ("asked", "became"),
    [
        (("BUY", 1_000_000, "108.00"), "rejected: insufficient cash: 108,000,000.00 required"),
        (("BUY", 10, None), "BUY 10 ALDER at market: filled immediately"),
        (("BUY", 10, "108.02"), "filled immediately"),
        (("BUY", 10, "107.00"), "not filled, still open at the end of the log"),
    ],
)
def test_what_became_of_it(market, asked, became):
    order = market.client("GUEST").enter("ALDER", *asked)
    order.wait(timeout=1)
    assert became in str(market.why(order))
    assert str(market.why(order.urn, user="guest")) == str(market.why(order))


def test_an_order_that_finds_nobody_says_so_once(market):
    order = market.client("GUEST").enter("ALDER", "BUY", 10, "107.00", tif="IOC")
    order.wait(timeout=1)
    assert market.why(order).became == (
        f"not filled, canceled ({cancel_text(CancelReason.IOC_REMAINDER)})"
    )


def test_a_stop_order_that_waits(market):
    order = market.client("GUEST").enter("ALDER", "BUY", 5, None, terms=Terms(stop_price="109.00"))
    order.outcome()
    told = market.why(order)
    assert "waiting for the stop price" in lines(told)[0]
    assert told.order == "BUY 5 ALDER at market, stop price 109.00"
    assert not lines(told)[1]


def test_an_order_that_was_replaced_and_its_replacement(market):
    guest = market.client("GUEST")
    order = guest.enter("ALDER", "BUY", 5, "107.00")
    order.outcome()
    market.sleep(2)
    new = guest.replace(order, 7, "107.50")
    new.outcome()
    assert "not filled, replaced after 2 s" in str(market.why(order))
    told = market.why(new)
    assert told.order == "BUY 7 ALDER at 107.50"
    assert "at 107.51" in lines(told)[1]


def test_an_order_that_was_reduced_and_then_filled():
    market = Market()
    guest = market.client("GUEST")
    order = guest.enter("ALDER", "BUY", 100, "108.00")
    order.outcome()
    guest.cancel(order, 60)
    guest.settle()
    market.client("TAKE1").enter("ALDER", "SELL", 60, "108.00").outcome()
    told = market.why(order)
    assert told.became == "filled immediately"
    assert lines(told)[0][2:] == ["reduced, 60 open", "filled 60 at 108.00, 0 open"]


@pytest.mark.parametrize(
    ("asked", "user", "why"),
    [
        (9_999, "", "no order was entered"),
        ("x", "GUEST", "no order was entered"),
        (1, "WHO", "the users are ADM"),
    ],
)
def test_an_order_that_never_was(market, asked, user, why):
    with pytest.raises(InvalidArgument, match=why):
        market.why(asked, user=user)


def test_the_command(market, tmp_path):
    market.save(tmp_path / "day.log")
    for words in (["2"], ["guest", "1"]):
        done = CliRunner().invoke(app, ["why", *words, "--file", str(tmp_path / "day.log")])
        assert done.output == f"{market.why(2)}\n"
    (tmp_path / "day.csv").write_text("time,price\n")
    for words, why in (
        (["2"], "no log was specified"),
        (["a", "b", "c"], "at most a user and an order"),
        (["2", "--file", str(tmp_path / "day.csv")], "is not a valid exported log"),
    ):
        assert why in str(CliRunner().invoke(app, ["why", *words]).exception)


def test_who_is_away_makes_way_and_goes_on_later():
    """His orders are canceled by a login that the log does not have; what he does later counts."""
    market = Market()
    maker, guest, taker = map(market.client, ("MAKE1", "GUEST", "TAKE1"))
    maker.enter("ALDER", "BUY", 60, "108.00").outcome()
    maker.close()
    order = guest.enter("ALDER", "BUY", 100, "108.00")
    order.outcome()
    taker.enter("ALDER", "SELL", 60, "108.00").outcome()
    maker = market.client("MAKE1")
    maker.enter("ALDER", "BUY", 5, "100.00").outcome()
    maker.enter("ALDER", "SELL", 30, "108.01").outcome()
    told = market.why(order)
    assert lines(told)[0][1:] == ["60 ahead in the queue", "first in the queue"]
    gone = "would fill 90 of 100, starting immediately (displaces 60 of other orders)"
    assert lines(told)[1]["at 108.01"] == gone


def test_an_if_touched_order_is_not_described_as_a_stop(market):
    terms = Terms(stop_price="107.00", is_if_touched=True)
    order = market.client("GUEST").enter("ALDER", "BUY", 5, None, terms=terms)
    order.outcome()
    assert market.why(order).order == "BUY 5 ALDER at market, if touched at 107.00"
