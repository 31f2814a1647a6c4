"""Makes trades, auctions, busts, splits and trading days in the venue of `served_api.py`.

`TradedMarket.published` computes the expected public trades from the engine's events alone.
"""

from contextlib import closing
from decimal import Decimal
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import msgspec

from oms.bounds import EVENT_BYTES
from oms.gateways.dialects.history import PublicTrade
from oms.messages import admin_commands as ac
from oms.messages.commands import CancelOrder, ReplaceOrder
from oms.messages.enums import OUCH_POLICY, CredentialKind, EventKind, Phase, Side, TimeInForce
from oms.messages.event_records import unpack_auction, unpack_event
from oms.venue.history.store import FILE, Store
from oms.venue.history.writing.following import follow, open_projector
from tests.support.link_venue import CLUSTER_ID
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID
from tests.unit.gateways.readers import as_owner
from tests.unit.gateways.served_api import ServedApi

INSTRUMENTS = {"OAK": 1, "ELM": 2, "ASH": 3}  # ASH is listed by `list_instrument`.
SECOND_NS = 10**9


class TradedMarket:
    """U1 trades with itself over OUCH, between the accounts A1 and A2."""

    def __init__(self, served: ServedApi) -> None:
        self.served, self.venue = served, served.venue
        self._user_ref_nums = count(1)
        self._log_in()

    def _log_in(self) -> None:
        self._session, self._sent = self.venue.log_in(), 0

    @property
    def request(self) -> SimpleNamespace:
        """As much of a dialect's request as the history needs."""
        return SimpleNamespace(call=SimpleNamespace(venue=self.served.server._service.shared.venue))

    @property
    def now_ns(self) -> int:
        return self.venue.clock.wall_ns()

    def pass_time(self, seconds: float) -> None:
        self.served.pass_time(int(seconds * SECOND_NS))

    def enter(self, symbol: str, *orders: tuple[Side, int, str], **terms: int) -> None:
        """Enter limit orders, each given as side, quantity and price, in one log entry."""
        commands = []
        for side, qty, price in orders:
            self._sent += 1
            command = self.venue.order(self._session, self._sent)
            commands.append(
                msgspec.structs.replace(
                    command,
                    not_after_ns=1 << 62,
                    user_ref_num=next(self._user_ref_nums),
                    account_id=1 if side == Side.BUY else 2,
                    instrument_id=INSTRUMENTS[symbol],
                    side=side,
                    order_qty=qty,
                    price=int(Decimal(price) * 10_000),
                    **terms,
                )
            )
        self.venue.clock.now_ns += 1_000
        events = self.venue.apply(commands)
        assert EventKind.ORDER_REJECTED not in events[::EVENT_BYTES]

    def reduce(self, user_ref_num: int, qty: int) -> None:
        self._change(CancelOrder, user_ref_num, qty)

    def replace(self, user_ref_num: int, qty: int, price: str) -> None:
        terms = TimeInForce.GTC, qty, int(Decimal(price) * 10_000), b"replaced".ljust(14), *b"YN"
        self._change(ReplaceOrder, user_ref_num, next(self._user_ref_nums), *terms)

    def _change(self, command: type, *fields: object) -> None:
        self._sent += 1
        self.venue.clock.now_ns += 1_000
        window = self._session.window
        head = window.session_id, window.conn_epoch, self._sent, 1 << 62, OUCH_POLICY
        self.venue.apply([command(*head, *fields)])

    def trade(self, symbol: str, price: str, *quantities: int, taker: Side = Side.BUY) -> None:
        """One order takes a resting order of each quantity."""
        maker = Side.SELL if taker == Side.BUY else Side.BUY
        resting = [(maker, qty, price) for qty in quantities]
        self.enter(symbol, *resting, (taker, sum(quantities), price))

    def auction(self, symbol: str, price: str, *quantities: int) -> None:
        self.set_phase(symbol, Phase.OPENING_AUCTION)
        self.trade(symbol, price, *quantities)
        self.set_phase(symbol, Phase.CONTINUOUS)

    def administer(self, *command: object) -> None:
        self.venue.clock.now_ns += 1_000
        as_owner(self.venue, command)

    def set_phase(self, symbol: str | None, phase: Phase) -> None:
        self.administer(ac.SetPhase, INSTRUMENTS.get(symbol, 0), phase)

    def list_instrument(self, symbol: str) -> None:
        terms = (1, 100, 0, 1_000, 1_000, Phase.CLOSED)
        self.administer(ac.AddInstrument, INSTRUMENTS[symbol], symbol.encode().ljust(8), *terms)

    def bust(self, match_id: int) -> None:
        self.administer(ac.BustTrade, match_id)

    def split(self, symbol: str, new_shares: int, old_shares: int) -> None:
        self.set_phase(symbol, Phase.CLOSED)
        self.administer(ac.SplitShares, INSTRUMENTS[symbol], new_shares, old_shares)
        self.set_phase(symbol, Phase.CONTINUOUS)

    def pay_dividend(self, symbol: str, amount: str, key: int) -> None:
        self.set_phase(symbol, Phase.CLOSED)
        self.administer(ac.PayDividend, INSTRUMENTS[symbol], int(Decimal(amount) * 10**6), key)
        self.set_phase(symbol, Phase.CONTINUOUS)

    def delist(self, symbol: str, price: str, key: int) -> None:
        self.set_phase(symbol, Phase.CLOSED)
        self.administer(ac.Delist, INSTRUMENTS[symbol], int(Decimal(price) * 10**6), key)

    def new_day(self) -> None:
        self.venue.clock.now_ns += 1_000
        self.served.new_day()
        self.set_phase(None, Phase.CONTINUOUS)
        self._log_in()

    async def use_database(self, folder: Path) -> None:
        """Restart the gateway with a reporting database that has the log so far."""
        self.venue.tables = folder / FILE
        self.write_database()
        await self.served.restart()

    def write_database(self) -> None:
        write_database(self.venue)

    def last_match_id(self) -> int:
        """Of the last fill, which in an auction is not the published ID."""
        data = self.venue.events
        last = data[::EVENT_BYTES].rindex(EventKind.ORDER_EXECUTED)
        return unpack_event(data, last * EVENT_BYTES).match_id

    def published(self, symbol: str) -> list[PublicTrade]:
        """All public trades since the start, less what was busted."""
        trades: dict[int, PublicTrade] = {}
        data = self.venue.events
        for offset in range(0, len(data), EVENT_BYTES):
            if data[offset] not in {EventKind.TRADE, EventKind.AUCTION_TRADE, EventKind.TRADE_BUST}:
                continue
            event = unpack_event(data, offset)
            if event.instrument_id != INSTRUMENTS[symbol]:
                continue
            if event.kind == EventKind.TRADE_BUST:
                hit = trades[min(one for one in trades if one >= event.match_id)]
                trades[hit.trade_id] = hit._replace(qty=hit.qty - event.qty)
                continue
            if event.kind == EventKind.TRADE:
                trade_id, qty, side = event.match_id, event.qty, Side(event.side).name
            else:
                auction = unpack_auction(data, offset)
                trade_id, qty, side = auction.match_id, auction.volume, None
            price = Decimal(event.price) / 10_000
            trades[trade_id] = PublicTrade(trade_id, event.timestamp_ns, price, Decimal(qty), side)
        return [one for one in trades.values() if one.qty]


def with_api_key(served: ServedApi) -> TradedMarket:
    """An empty market, whose data the key of `test_binance.py` can read."""
    key = USER_ID, 1, CredentialKind.API_KEY, b"1", KEY_ID.encode()
    as_owner(served.venue, (ac.SetCredential, *key))
    served.venue.statuses()
    return TradedMarket(served)


def write_database(venue):
    def entries(from_index: int):
        yield from enumerate(venue.entries[from_index - 1 :], from_index)

    with closing(Store(venue.tables)) as store:
        follow(open_projector(store, f"{CLUSTER_ID:016x}", entries), entries, lambda _: None)
