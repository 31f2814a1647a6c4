"""What public market data must show: the displayed levels, and the trades that were not busted.

The trades follow from the private executions, and not from the public events that the gateways
read. Only the ID of an auction is taken from its public event.
"""

from collections import defaultdict
from fractions import Fraction
from typing import NamedTuple

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventKind, Liquidity, OrdType, Side
from oms.messages.event_records import unpack_auction
from oms.messages.queue_places import stands_at
from tests.readers.truth import FOR_AUCTIONS, IN_AUCTION

DEPTH = 256


class Trade(NamedTuple):
    """A public trade. An auction is one trade, whose taker is an empty string."""

    trade_id: int
    price: Fraction
    qty: Fraction
    taker: str  # BUY or SELL


class Execution(NamedTuple):
    """One match, in the shares and scales of its time."""

    event_seq: int
    match_id: int
    price: Fraction
    qty: Fraction
    shares: Fraction  # The product of the instrument's splits until then.


class PublicTruth:
    """The public data of all instruments, by instrument ID."""

    def __init__(self, truth):
        self._truth = truth
        self._trades = defaultdict(list)  # Each has its ID, its taker and its executions.
        self._in_auction = defaultdict(list)  # These executions wait for their auction's ID.
        self._executions = {}
        self.busts = defaultdict(list)  # The executions, in the order of their busts.
        truth.stage.listeners.append(self._hear)

    def _hear(self, data, events):
        for index, event in enumerate(events):
            of = event.instrument_id
            if event.kind == EventKind.ORDER_EXECUTED and event.side == Side.BUY:
                self._note_execution(event)
            elif event.kind == EventKind.TRADE_BUSTED and event.side == Side.BUY:
                self.busts[of].append(self._executions[event.match_id])
            elif event.kind == EventKind.AUCTION_TRADE and self._in_auction[of]:
                trade_id = unpack_auction(data, index * EVENT_BYTES).match_id
                self._trades[of].append((trade_id, "", self._in_auction.pop(of)))

    def _note_execution(self, event):
        truth, of = self._truth, event.instrument_id
        price, qty = truth.price(event.price, of), truth.shares(event.qty, of)
        execution = Execution(event.event_seq, event.match_id, price, qty, self._shares(of))
        self._executions[event.match_id] = execution
        if event.reason in IN_AUCTION:
            self._in_auction[of].append(execution)
        else:
            taker = "BUY" if event.reason == Liquidity.REMOVED else "SELL"
            self._trades[of].append((event.match_id, taker, [execution]))

    def _shares(self, of):
        view = self._truth.instruments[of]
        return Fraction(view.new_shares, view.old_shares)

    def published(self, of):
        """All trades as they were first published, including those that were busted later."""
        return [_trade(*one) for one in self._trades[of]]

    def trades(self, of):
        """The trades without their busted parts."""
        busts = set(self.busts[of])
        kept = [
            (trade_id, taker, [one for one in executions if one not in busts])
            for trade_id, taker, executions in self._trades[of]
        ]
        return [_trade(*one) for one in kept if one[2]]

    def recent_count(self, of):
        """How many of `trades` are from the current and the previous trading day."""
        days = [one.event_seq for one in self._truth.events if one.kind == EventKind.DAY_STARTED]
        since_seq = days[-2] if len(days) > 1 else 0
        recent = {
            trade_id for trade_id, _, (first, *_) in self._trades[of] if first.event_seq > since_seq
        }
        return sum(one.trade_id in recent for one in self.trades(of))

    def adjusted(self, of):
        """The price and the quantity of each of `trades`, in today's shares."""
        shares = {trade_id: first.shares for trade_id, _, (first, *_) in self._trades[of]}
        ratios = [(one, self._shares(of) / shares[one.trade_id]) for one in self.trades(of)]
        return [(one.price / ratio, one.qty * ratio) for one, ratio in ratios]

    def levels(self, of):
        """The displayed bids and asks, as prices and quantities with the best price first.

        The engine's levels also have the orders that wait for an auction, which are not displayed.
        """
        truth, sides = self._truth, []
        book = truth.stage.engine.book(of, DEPTH)
        waiting = [one for one in truth.live.values() if one.instrument_id == of and _waits(one)]
        for is_buy, levels in ((True, book.bids), (False, book.asks)):
            quantities = {one.price: one.qty for one in levels}
            for view in waiting:
                if (view.side == Side.BUY) == is_buy:
                    quantities[view.price] -= min(
                        view.display_qty or view.leaves_qty, view.leaves_qty
                    )
            shown = [(price, qty) for price, qty in quantities.items() if qty]
            sides.append([(truth.price(price, of), truth.shares(qty, of)) for price, qty in shown])
        return tuple(sides)


def _trade(trade_id, taker, executions):
    return Trade(trade_id, executions[0].price, sum(one.qty for one in executions), taker)


def _waits(view):
    is_for_auction = view.ord_type == OrdType.MARKET or view.time_in_force in FOR_AUCTIONS
    return is_for_auction and stands_at(view) and not view.is_hidden
