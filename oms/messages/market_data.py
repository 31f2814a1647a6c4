"""The messages on an instrument's topic (`md.<symbol>|`): best prices, trades, phases and calls.

Called by the node (encode) and by the feed reader (decode). Plain data, msgspec maps: readable
without this file, by any MessagePack library. Fields are only added, with a default.

Units: prices 10^-price_scale of the instrument, quantities 10^-quantity_scale, nanoseconds since
1970.
"""

import msgspec

from oms.messages.printing import struct_text


class _Numbered(msgspec.Struct, frozen=True, gc=False):
    """The fields that all messages on an ``md.SYMBOL|`` topic have.

    Attributes:
        symbol: The instrument.
        event_seq: The sequence number in the venue's event log.
        topic_seq: The sequence number within the topic.
        timestamp_ns: The venue's time, in nanoseconds since 1970.
    """

    symbol: str
    event_seq: int
    topic_seq: int
    timestamp_ns: int

    def __repr__(self) -> str:
        return struct_text(self)


class BookTop(_Numbered, frozen=True):
    """The best bid and offer after a change. An empty side has price 0 and quantity 0.

    Attributes:
        bid_price: The best bid, in price units (0.0001).
        bid_qty: The displayed quantity at the best bid.
        ask_price: The best offer, in price units.
        ask_qty: The displayed quantity at the best offer.
    """

    bid_price: int
    bid_qty: int
    ask_price: int
    ask_qty: int


class Trade(_Numbered, frozen=True):
    """A trade in continuous trading.

    Attributes:
        match_id: The ID of the trade.
        price: The price, in price units (0.0001).
        qty: The quantity.
        side: The side of the incoming order, such as "BUY".
        is_hidden: Whether the resting order was hidden.
    """

    match_id: int
    price: int
    qty: int
    side: str
    is_hidden: bool = False


class PhaseChange(_Numbered, frozen=True):
    """The instrument has entered another trading phase.

    Attributes:
        phase: The new phase, such as "CONTINUOUS" or "HALTED".
    """

    phase: str


class CallState(_Numbered, frozen=True):
    """The indicative result of a running auction.

    Attributes:
        phase: The auction's phase, such as "OPENING_AUCTION".
        price: The indicative price in price units (0.0001), or 0 if nothing would trade.
        volume: The quantity that would trade.
        imbalance: The quantity that would remain unfilled at that price.
        imbalance_side: The side of the imbalance ("BUY" or "SELL"), if there is one.
    """

    phase: str
    price: int
    volume: int
    imbalance: int
    imbalance_side: str


class CallTrade(_Numbered, frozen=True):
    """The result of an auction. Its individual fills are not published.

    Attributes:
        phase: The auction's phase, such as "CLOSING_AUCTION".
        match_id: The match ID of the auction.
        price: The auction price, in price units (0.0001).
        volume: The total quantity traded.
    """

    phase: str
    match_id: int
    price: int
    volume: int


class TradeBust(_Numbered, frozen=True):
    """A trade was busted. Subtract its quantity from the day's volume.

    Attributes:
        match_id: The ID of the trade.
        price: The price of the trade, in price units (0.0001).
        qty: The quantity of the trade.
        is_last_price_restored: Whether the bust has changed the instrument's last price.
        last_price: The restored last price in price units, or 0 if there is none.
    """

    match_id: int
    price: int
    qty: int
    is_last_price_restored: bool = False
    last_price: int = 0
