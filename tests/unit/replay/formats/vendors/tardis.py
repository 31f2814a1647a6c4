"""The columns of Tardis's `incremental_book_L2` and `trades`, and its other types of data."""

from oms.replay.recording import read
from tests.unit.replay.formats.level_data import BOOK_HEADER, START_US, TRADES_HEADER, told
from tests.unit.replay.formats.rows import Format, Harmless, Honored, Rejected, everything
from tests.unit.replay.recordings import written

SOURCE = "Tardis, Downloadable CSV files, Data Types"
DAY_US = 86_400 * 10**6


def row(header, ms, cells, **changed):
    time_us = START_US + ms * 1_000
    values = ["deribit", "BTCUSD", time_us, time_us + 700, *cells.split()]
    named = dict(zip(header.strip().split(","), values, strict=True)) | changed
    return ",".join(map(str, named.values())) + "\n"


def update(ms=5, cells="false bid 100 3", **changed):
    return row(BOOK_HEADER, ms, cells, **changed)


def trade(ms=5, cells="t1 sell 100 2", **changed):
    return row(TRADES_HEADER, ms, cells, **changed)


SNAPSHOT = update(0, "true bid 100 5") + update(0, "true ask 101 4")


def loaded(folder, book, trades=""):
    trades = written(folder, "trades.csv", TRADES_HEADER + trades)
    return read(written(folder, "book.csv", BOOK_HEADER + book), trades=trades, symbol="BTCUSD")


def updates(changed, plain=None, observe=told, start=SNAPSHOT):
    plain = update() if plain is None else plain
    return lambda folder, is_changed: observe(
        loaded(folder, start + (changed if is_changed else plain))
    )


def trades(changed, observe=told):
    book = SNAPSHOT + update(9, "false ask 102 1")
    return lambda folder, is_changed: observe(
        loaded(
            folder, book, trade(ms=6, cells="t0 sell 100 1") + (changed if is_changed else trade())
        )
    )


def first_trade(recording):
    """The time after the start in microseconds, and the type, resting side, size and price."""
    time_ns, kind, direction, size, _, price = recording.messages.tolist()[2]
    time_us = (recording.midnight_ns + time_ns) // 1_000 - START_US
    return time_us, kind, direction, size, recording.units.price(price)


def sizes(recording):
    """The size of each visible execution."""
    return recording.messages["size"][recording.messages["kind"] == 4].tolist()


def times_us(recording):
    times_ns = recording.midnight_ns + recording.messages["time_ns"]
    return sorted(set((times_ns // 1_000 - START_US).tolist()))


def skipped(recording):
    return recording.skipped


IDENTITY = ["exchange", "symbol", "timestamp", "local_timestamp"]
BOOK_FIELDS = [
    *IDENTITY, "is_snapshot", "updates before the first snapshot", "side", "price", "amount",
    "amount 0",
]  # fmt: skip
BOOK_ROWS = [
    Rejected("exchange", "Two exchanges have two books.", updates(update(exchange="bitmex")),
             "2 exchanges.*line 4"),
    Honored("symbol", "It selects the rows.", updates(update(symbol="ETHUSD"), observe=skipped),
            {"updates of other symbols ('ETHUSD')": 1}),
    Honored("timestamp", "It is the time of the replay.",
            updates(update(timestamp=START_US + 4_321), observe=times_us), [0, 4_321]),
    Rejected("timestamp", "It cannot be years from its neighbor.", updates(update(timestamp=0)),
             "line 3 has the time 2024-05-01 10:00:00 UTC, and line 4 has 0 s after midnight"),
    Honored("timestamp", "An idle book's snapshot, however old, begins the day when it arrives.",
            updates(update(0, "true bid 100 5", timestamp=START_US - 90 * DAY_US) + update(),
                    SNAPSHOT + update(), times_us, start=""), [700, 5_000]),
    Honored("local_timestamp", "Rows that arrive together are one update.",
            updates(update(local_timestamp=START_US + 6_700) + update(6, "false ask 101 1"),
                    update() + update(6, "false ask 101 1"), times_us), [0, 6_000]),
    Rejected("local_timestamp", "The rows are in the order of their arrival.",
             updates(update(local_timestamp=START_US - 10**7)), "not in order"),
    Honored("is_snapshot", "A snapshot discards the book.",
            updates(update(cells="false bid 100 5") + update(6, "true bid 100 5")),
            ["delete #2 4 at 101"]),
    Rejected("is_snapshot", "It is true or false.", updates(update(is_snapshot="")), "true or"),
    Honored("updates before the first snapshot", "Tardis advises to skip them.",
            updates(update(-1) + SNAPSHOT, SNAPSHOT, skipped, start=""),
            {"updates before the first snapshot": 1}),
    Honored("side", "It selects the side of the book.", updates(update(cells="false ask 101 3")),
            ["reduce #2 1 at 101"]),
    Rejected("side", "It is bid or ask.", updates(update(side="unknown")), "not bid or ask"),
    Honored("price", "It identifies the level.", updates(update(price=99)), ["new #3 3 at 99"]),
    Honored("amount", "It is the new total, not a change.", updates(update(amount=7)),
            ["new #3 2 at 100"]),
    Rejected("amount", "It is not negative.", updates(update(amount=-1)), "not 0 or more"),
    Honored("amount 0", "It removes the level.", updates(update(amount=0)), ["delete #1 5 at 100"]),
]  # fmt: skip

TRADE_FIELDS = [*IDENTITY, "id", "side buy", "side sell", "side unknown", "price", "amount"]
TRADE_ROWS = [
    Rejected("exchange", "The trades belong to the book.", trades(trade(exchange="bitmex")),
             "2 exchanges"),
    Honored("symbol", "It selects the rows.", trades(trade(symbol="ETHUSD"), skipped),
            {"trades of other symbols ('ETHUSD')": 1}),
    Honored("timestamp", "It places the trade among the updates.",
            trades(trade(timestamp=START_US + 4_321), first_trade), (4_321, 4, 1, 2, 100)),
    Honored("timestamp", "A trade outside the time of the book is counted.",
            trades(trade(timestamp=0), skipped), {"trades before or after the book's data": 1}),
    Harmless("local_timestamp", "A trade can arrive after the update that it caused.",
             trades(trade(local_timestamp=START_US + 10**6), everything)),
    Honored("id", "A trade that arrives again took place once.",
            trades(trade(ms=6, cells="t0 sell 100 1", local_timestamp=START_US + 10**6), skipped),
            {"trades that are listed again": 1}),
    Honored("id", "Equal trades without an ID are separate.", trades(2 * trade(id=""), sizes),
            [2, 2, 1]),
    Honored("id", "Equal trades with different IDs are separate.",
            trades(trade() + trade(id="t2"), sizes), [2, 2, 1]),
    Honored("id", "The fills of one order can share an ID.",
            trades(trade() + trade(amount=1) + trade(), sizes), [2, 1, 1]),
    Honored("side buy", "The aggressor takes an ask.",
            trades(trade(cells="t1 buy 101 2"), first_trade), (5_000, 4, -1, 2, 101)),
    Honored("side sell", "The aggressor takes a bid.",
            trades(trade(cells="t1 sell 100 3"), first_trade), (5_000, 4, 1, 3, 100)),
    Honored("side unknown", "It is a hidden execution, whose side a backtest infers.",
            trades(trade(side="unknown"), first_trade), (5_000, 5, 0, 2, 100)),
    Honored("price", "A trade inside the spread met no displayed order.",
            trades(trade(price=100.5), first_trade), (5_000, 5, 1, 2, 100.5)),
    Honored("amount", "It is the traded quantity.", trades(trade(amount=4), first_trade),
            (5_000, 4, 1, 4, 100)),
]  # fmt: skip

# The columns that follow those of IDENTITY. Only the first level of a snapshot is listed.
LEVEL = "asks[0].price,asks[0].amount,bids[0].price,bids[0].amount"
QUOTE = "ask_amount,ask_price,bid_price,bid_amount"
OTHER_TYPES = {
    "book_snapshot_5": LEVEL,
    "book_snapshot_25": LEVEL,
    "quotes": QUOTE,
    "book_ticker": QUOTE,
    "trades": "id,side,price,amount",
    "liquidations": "id,side,price,amount",
    "derivative_ticker": "funding_timestamp,funding_rate,open_interest,last_price,mark_price",
    "options_chain": "type,strike_price,expiration,bid_price,bid_amount,ask_price,ask_amount",
}


def other_type(columns):
    def probe(folder, is_changed):
        if not is_changed:
            return loaded(folder, SNAPSHOT)
        header = f"{','.join(IDENTITY)},{columns}\n"
        return read(
            written(folder, "other.csv", header + row(header, 0, "1 " * len(columns.split(","))))
        )

    return probe


FORMATS = [
    Format("Tardis incremental_book_L2", SOURCE, BOOK_FIELDS, BOOK_ROWS),
    Format("Tardis trades", SOURCE, TRADE_FIELDS, TRADE_ROWS),
    Format(
        "Tardis other data",
        SOURCE,
        list(OTHER_TYPES),
        [
            Rejected(name, "It has no updates of a book.", other_type(columns), "has Tardis")
            for name, columns in OTHER_TYPES.items()
        ],
    ),
]
