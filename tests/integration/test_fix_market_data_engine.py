"""QuickFIX/J builds from incremental refreshes the books that `oms book` shows.

The engine validates each message with its own dictionaries, in all three versions of FIX.
"""

import asyncio
import json
from decimal import Decimal

import pytest

from oms.admin.samples import GUEST
from oms.client import PriceUnits, QuantityUnits
from tests.support.crash_load import Load, new_seed
from tests.support.fix_books import FixBooks, fields_of
from tests.support.fix_engine import STRICT, Engine, settings
from tests.support.oms_command import oms_here
from tests.support.operated_venue import wait_for
from tests.support.shared_venue import PASSWORD, SAMPLE, more_gateways

pytestmark = [pytest.mark.integration, pytest.mark.timeout(400)]

BEGINS = ("FIX.4.2", "FIX.4.4", "FIXT.1.1")
DEPTHS = (0, 2)
TRADED = [one.symbol for one in SAMPLE.instruments]
SYMBOLS = [*TRADED[:3], "GOLD"]  # GOLD has fractional quantities.


@pytest.fixture
def quickfixj(venue, java_peer, tmp_path):
    """An engine that is logged on to a new market data gateway in each version."""
    with more_gateways(venue, "itch", 1), more_gateways(venue, "fix-md", 1) as addresses:
        host, port = addresses[-1]
        common = {
            "SocketConnectHost": host, "SocketConnectPort": str(port), "SenderCompID": GUEST,
            "ResetOnLogon": "Y", "ValidateIncomingMessage": "Y", "SessionQualifier": "MD",
        }  # fmt: skip
        sessions = [
            {"BeginString": "FIX.4.2", "LogonTag": f"95={len(PASSWORD)}",
             "LogonTag1": f"96={PASSWORD}"},
            {"BeginString": "FIX.4.4", "LogonTag": f"554={PASSWORD}"},
            {"BeginString": "FIXT.1.1", "LogonTag": f"554={PASSWORD}",
             "DefaultApplVerID": "FIX.5.0SP2", "TransportDataDictionary": "FIXT11.xml",
             "AppDataDictionary": "FIX50SP2.xml"},
        ]  # fmt: skip
        file = settings(tmp_path / "quickfixj.cfg", STRICT | common, sessions)
        command = [*java_peer, str(file)]
        engine = Engine(command, tmp_path / "quickfixj.log")
        try:
            for begin in BEGINS:
                engine.until(begin, "on")
            yield engine
        finally:
            engine.close()


class Subscriptions:
    """The books of each version and depth, from the messages that the engine has accepted."""

    def __init__(self, engine):
        self.books = {
            (begin, depth): FixBooks(f"depth-{depth}", depth)
            for begin in BEGINS
            for depth in DEPTHS
        }
        self._engine, self._taken = engine, 0
        for begin, depth in self.books:
            entries = ["269=0", "269=1", "269=2", *(f"55={symbol}" for symbol in SYMBOLS)]
            head = f"35=V|262=depth-{depth}|263=1|264={depth}|265=1"
            engine.send(begin, " + ".join((head, *entries)))
            engine.until(begin, "35=W", f"262=depth-{depth}", f"55={SYMBOLS[-1]}")

    def pictures(self, symbol):
        """The levels and the traded volume of each subscription, by version and depth."""
        received = self._engine.received[self._taken :]
        self._taken += len(received)
        for begin, text in received:
            for depth in DEPTHS:
                self.books[begin, depth].take(fields_of(text))
        return {key: (*one.levels(symbol), one.volume(symbol)) for key, one in self.books.items()}


def shown_by_oms_book(venue, symbol):
    words = ["book", symbol, "--once", "--json", "--levels", "1000"]
    shown = json.loads(oms_here(*words, environment={"OMS_DATA": str(venue.folder.path)}).stdout)
    bids, offers = (
        [(Decimal(price), Decimal(qty), orders) for price, qty, orders in shown[side]]
        for side in ("bids", "asks")
    )
    return bids, offers, Decimal(shown["volume"])


def ask_for_every_other_message(engine):
    for begin in BEGINS:
        engine.send(begin, f"35=e|324=status|263=1|55={SYMBOLS[0]}")
        engine.until(begin, "35=f", "326=17")
        engine.send(begin, "35=V|262=wrong|263=0|264=0 + 269=0 + 55=NONE")
        engine.until(begin, "35=Y", "281=0")
        engine.send(begin, "35=e|324=wrong|263=0|55=NONE")
        engine.until(begin, "35=j", "380=2")
        engine.send(begin, f"35=V|262=once|263=0|264=0 + 269=0 + 269=2 + 55={SYMBOLS[-1]}")
        engine.until(begin, "35=W", "262=once", "269=2")
        if begin != "FIX.4.2":
            engine.send(begin, "35=x|320=list|559=4")
            engine.until(begin, "35=y", "55=GOLD", "561=0.5")


@pytest.mark.parametrize("seconds", [2, pytest.param(60, marks=pytest.mark.slow)])
def test_quickfixj_has_the_books_after_trading_and_a_killed_leader(
    venue, venue_client, quickfixj, seconds
):
    volumes_before = {symbol: shown_by_oms_book(venue, symbol)[2] for symbol in SYMBOLS}
    subscriptions = Subscriptions(quickfixj)
    venue_client("ANNA").enter("GOLD", "BUY", QuantityUnits(150), PriceUnits(25_000_000)).outcome()
    seller = venue_client("SVEN")
    for _ in range(2):
        sold = seller.enter("GOLD", "SELL", QuantityUnits(50), PriceUnits(25_000_000))
        sold.wait()
    venue.administrator.bust(min(sold.fills))
    ask_for_every_other_message(quickfixj)

    def compare():
        for symbol in SYMBOLS:
            wait_for(lambda symbol=symbol: is_equal(symbol))

    def is_equal(symbol):
        bids, offers, volume = shown_by_oms_book(venue, symbol)
        assert bids or offers
        volume -= volumes_before[symbol]
        return subscriptions.pictures(symbol) == {
            (begin, depth): (bids[: depth or None], offers[: depth or None], volume)
            for begin, depth in subscriptions.books
        }

    async def trade():
        load = Load(venue, SAMPLE, seed=new_seed(), rate=200)
        async with load.trading(venue.gateway_addresses):
            await asyncio.sleep(seconds / 2)
            await load.acknowledged(100)
            await load.kill(await load.leader())
            await load.acknowledged(100)
            await asyncio.sleep(seconds / 2)
            await load.settle()
            await load.blocking(compare)

    asyncio.run(trade())
    assert quickfixj.refused() == []
    types = {one["35"] for _, way, one in quickfixj.messages if way in {"in", "out"}}
    assert not types & {"2", "5"}, "there was no gap, and no session ended"
    for books in subscriptions.books.values():
        assert books.refreshes > 10
        assert books.volume("GOLD") == Decimal("0.5")
        assert books.levels("GOLD") == ([(250_000, Decimal("0.5"), 1)], [])
