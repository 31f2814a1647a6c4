"""An instrument's best prices outside continuous trading are those of its displayed orders."""

import asyncio
from contextlib import ExitStack
from unittest import mock

import pytest

from oms.gateways.api import markets
from tests.readers.run import Readers

AUCTION = "admin phase AAPL OPENING_AUCTION;bob buy 2 AAPL @ 10.02 #1;alice sell 2 AAPL @ 9.99 #2"
RESTING = "bob buy 2 AAPL @ 9.91 #1 gtc"


@pytest.fixture
def readers():
    with ExitStack() as stack:
        yield Readers(stack)


def play(readers, lines):
    for line in lines.split(";"):
        readers.play(line)


async def best_prices(venue):
    [shown] = await markets.describe_instruments(venue, [venue.instrument("AAPL")])
    return shown.bid_price, shown.ask_price


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (f"{AUCTION};admin phase AAPL HALTED;bob cancel #1", (None, "9.99")),
        (f"{AUCTION};bob buy 2 AAPL @ market #3;admin phase AAPL HALTED", ("10.02", "9.99")),
        (f"{RESTING};admin phase AAPL CLOSED;bob buy 1 MSFT @ 9.90 #2", ("9.91", None)),
        (f"{RESTING};admin ends day", ("9.91", None)),
        (f"{RESTING};admin ends day;admin pays AAPL 0.25 key=1", ("9.66", None)),
        (
            f"{RESTING};admin ends day;admin starts day 20260106;admin phase AAPL HALTED",
            ("9.91", None),
        ),
    ],
)
def test_the_best_prices_are_current_without_another_query_to_a_node(readers, lines, expected):
    play(readers, lines)
    venue = readers._gateway.venue
    with mock.patch.object(venue.questions, "ask", side_effect=AssertionError):
        assert readers._run(best_prices(venue)) == expected


def test_a_response_from_before_the_auction_is_not_kept(readers):
    play(readers, AUCTION)
    readers.stage.say("admin phase AAPL HALTED")
    venue, may_arrive = readers._gateway.venue, asyncio.Event()
    ask = venue.questions.ask

    async def ask_slowly(*arguments, **options):
        response = await ask(*arguments, **options)
        await may_arrive.wait()
        return response

    with mock.patch.object(venue.questions, "ask", ask_slowly):
        query = readers._loop.create_task(best_prices(venue))
        readers._loop.settle()
    assert not query.done()
    readers.stage.say("admin phase AAPL CONTINUOUS")
    readers._loop.settle()
    may_arrive.set()
    readers._run(query)
    assert readers._run(best_prices(venue)) == (None, None)
