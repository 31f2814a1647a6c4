"""What a publisher sends about an instrument, by topic: best prices, depth, trades, statistics.

Called by the publisher (encode) and by the feed reader (decode). Plain data, msgspec maps: readable
without this file, by any MessagePack library. `number` is the ITCH stream's: that of the last
message that is taken into account. Fields are only added, with a default.

Units: as on OUCH; nanoseconds since midnight.
"""

import msgspec

from oms.messages.printing import object_text, rows_text, struct_text

Level = tuple[int, int, int]  # price, quantity, orders


class Best(msgspec.Struct, frozen=True, gc=False):
    """The best bid and offer, on the topic ``best.SYMBOL|``. An empty side has zeros.

    Attributes:
        symbol: The instrument.
        number: The sequence number of the last ITCH message that is included.
        bid_price: The best bid, in price units (0.0001).
        bid_qty: The displayed quantity at the best bid.
        ask_price: The best offer, in price units.
        ask_qty: The displayed quantity at the best offer.
    """

    symbol: str
    number: int
    bid_price: int
    bid_qty: int
    ask_price: int
    ask_qty: int

    def __repr__(self) -> str:
        return struct_text(self)


class Depth(msgspec.Struct, frozen=True, gc=False):
    """A snapshot or update of the price levels, on the topic ``depth.SYMBOL|``.

    Attributes:
        symbol: The instrument.
        number: The sequence number of the last ITCH message that is included.
        is_whole: True for a snapshot of all levels, False for only the levels that have changed.
        bids: The buy levels, best first. Each is a tuple of price in price units (0.0001), quantity
            and number of orders. A removed level has quantity 0.
        asks: The sell levels, in the same format.
    """

    symbol: str
    number: int
    is_whole: bool
    bids: list[Level]
    asks: list[Level]

    def __repr__(self) -> str:
        sides = {"bids": rows_text(self.bids, 0), "asks": rows_text(self.asks, 0)}
        return object_text(self, self.__struct_fields__, sides)


class Trades(msgspec.Struct, frozen=True, gc=False):
    """New trades of an instrument, from a market data gateway.

    Attributes:
        symbol: The instrument.
        number: The sequence number of the last ITCH message that is included.
        trades: One tuple per trade, with the ITCH sequence number, nanoseconds since midnight,
            match ID, price in price units (0.0001), quantity and side of the incoming order. The
            quantity is negative for a bust, and an auction trade has no side.
    """

    symbol: str
    number: int
    trades: list[tuple[int, int, int, int, int, str]]

    def __repr__(self) -> str:
        return object_text(self, self.__struct_fields__, {"trades": rows_text(self.trades, 3)})


class Statistics(msgspec.Struct, frozen=True, gc=False):
    """The day's statistics of an instrument, from a market data gateway.

    Prices are in price units (0.0001).

    Attributes:
        symbol: The instrument.
        number: The sequence number of the last ITCH message that is included.
        phase: The trading phase, as in the ITCH Stock Trading Action message.
        last_price: The last trade price.
        low_price: The day's lowest trade price.
        high_price: The day's highest trade price.
        volume: The day's traded quantity, excluding busted trades.
        value: The sum of quantity times price, excluding busted trades.
        call_price: The indicative price of the current auction.
        call_volume: The quantity that would trade in the auction.
        imbalance: The quantity that would remain unfilled in the auction.
        imbalance_side: The side of the imbalance.
    """

    symbol: str
    number: int
    phase: str
    last_price: int
    low_price: int
    high_price: int
    volume: int
    value: int
    call_price: int
    call_volume: int
    imbalance: int
    imbalance_side: str

    def __repr__(self) -> str:
        return struct_text(self)


BookMessage = Best | Depth | Trades | Statistics
