"""The fields of LOBSTER's message file and order book file, and the parts of their names."""

from datetime import UTC, datetime

from oms.replay.recording import read
from tests.unit.replay.formats.rows import Format, Harmless, Honored, Rejected, everything
from tests.unit.replay.recordings import written

SOURCE = "LOBSTER, Data Structure, and the ReadMe of its sample files"
FIRST = "34200,1,7,100,500000,1"  # Order 7 bids for 100 shares at 50.00.
ORDER = (1, 1, 100, 7, 500_000)
HALT, RESUMPTION = (7, -1, 0, 0, -1), (7, -1, 0, 0, 1)
NAME = {"ticker": "AAPL", "date": "2012-06-21", "start": 34_200_000, "end": 57_600_000, "levels": 5}


def rows(recording):
    """The type, direction, size, order ID and price of each message."""
    return [row[1:] for row in recording.messages.tolist()]


def lines(changed, plain="", observe=rows):
    """A probe that adds lines, which are separated by spaces, after the first order."""

    def probe(folder, is_changed):
        text = "\n".join([FIRST, *(changed if is_changed else plain).split()])
        return observe(read(written(folder, "day.csv", text)))

    return probe


def line(field, reason, text, row):
    return Honored(field, reason, lines(text, "34201,1,8,30,499000,1"), [ORDER, row])


def with_participant(folder, is_changed):
    return everything(
        read(written(folder, "day.csv", FIRST + (",UBSS" if is_changed else ",null")))
    )


def named(observe=everything, **changed):
    def probe(folder, is_changed):
        form = "{ticker}_{date}_{start}_{end}_message_{levels}.csv"
        name = form.format(**(NAME | changed if is_changed else NAME))
        return observe(read(written(folder, name, FIRST)))

    return probe


MESSAGE_FIELDS = [
    "time", "type", *(f"type {number}" for number in range(1, 8)), "order ID", "size", "price",
    "direction", "halt -1", "halt 0", "halt 1", "market participant",
    *(f"{part} in the file name" for part in NAME),
]  # fmt: skip
MESSAGE_ROWS = [
    Honored("time", "It counts seconds after midnight.",
            lines("34201.000000001,3,7,100,500000,1", "", lambda one: one.messages["time_ns"][-1]),
            34_201_000_000_001),
    Rejected("time", "It is a time of day.", lines("934201,3,7,100,500000,1"), "line 2, column 1"),
    Rejected("type", "There are seven types.", lines("34201,8,0,10,500000,1"), "not 1 to 7"),
    Honored("type 1", "It enters an order.", lines("34201,1,8,30,499000,1"),
            [ORDER, (1, 1, 30, 8, 499_000)]),
    line("type 2", "It cancels a part.", "34201,2,7,30,500000,1", (2, 1, 30, 7, 500_000)),
    line("type 3", "It deletes an order.", "34201,3,7,100,500000,1", (3, 1, 100, 7, 500_000)),
    line("type 4", "It executes an order.", "34201,4,7,30,500000,1", (4, 1, 30, 7, 500_000)),
    line("type 5", "It is a hidden execution.", "34201,5,0,30,500050,1", (5, 1, 30, 0, 500_050)),
    line("type 6", "It is an auction trade.", "34201,6,-1,30,500000,-1", (6, -1, 30, -1, 500_000)),
    Rejected("type 7", "Its price is one of three codes.", lines("34201,7,0,0,2,-1"),
             r"line 2, column 5 \(price\) is '2', not -1 \(halt\)"),
    line("order ID", "It names the order.", "34201,1,9,30,499000,1", (1, 1, 30, 9, 499_000)),
    line("size", "It counts shares.", "34201,1,8,31,499000,1", (1, 1, 31, 8, 499_000)),
    line("price", "Its unit is 0.0001.", "34201,1,8,30,498000,1", (1, 1, 30, 8, 498_000)),
    line("direction", "-1 is a sell order.", "34201,1,8,30,501000,-1", (1, -1, 30, 8, 501_000)),
    Rejected("direction", "An order has a side.", lines("34201,1,8,30,499000,0"), "column 6"),
    Honored("halt -1", "Trading halts.", lines("34201,7,0,0,-1,-1"), [ORDER, HALT]),
    Honored("halt 0", "Only quoting resumes, so nothing trades.",
            lines("34201,4,7,30,500000,1 34209,7,0,0,0,-1"),
            [ORDER, (4, 1, 30, 7, 500_000), HALT]),
    Honored("halt 0", "As the first indicator, it shows that the file began during a halt.",
            lines("34209,7,0,0,0,-1"), [HALT, ORDER, HALT]),
    Honored("halt 1", "Trading resumes.", lines("34201,7,0,0,-1,-1 34209,7,0,0,1,-1"),
            [ORDER, HALT, RESUMPTION]),
    Honored("halt 1", "As the first indicator, it shows that the file began during a halt.",
            lines("34209,6,-1,30,500000,-1 34209.001,7,0,0,1,-1"),
            [HALT, ORDER, (6, -1, 30, -1, 500_000), RESUMPTION]),
    Honored("halt 1", "An earlier execution shows that there was no such halt.",
            lines("34201,4,7,30,500000,1 34209,7,0,0,1,-1"),
            [ORDER, (4, 1, 30, 7, 500_000), RESUMPTION]),
    Harmless("market participant", "The owner does not affect priority.", with_participant),
    Honored("ticker in the file name", "It names the instrument.",
            named(lambda one: one.named, ticker="MSFT"), "MSFT"),
    Honored("date in the file name", "The lines have only times of day in New York.",
            named(lambda one: one.midnight_ns, date="2012-06-22"),
            int(datetime(2012, 6, 22, 4, tzinfo=UTC).timestamp()) * 10**9),
    Harmless("start in the file name", "Each line has its own time.", named(start=0)),
    Harmless("end in the file name", "Each line has its own time.", named(end=37_800_000)),
    Honored("levels in the file name", "Orders beyond them can vanish without a message.",
            named(lambda one: one.levels, levels=50), 50),
]  # fmt: skip

BOOK = "501000,20,500000,100,502000,30,499000,40"  # after the first order
ASKS, BIDS = {(-1, 501_000, 20), (-1, 502_000, 30)}, {(1, 500_000, 100), (1, 499_000, 40)}


def book(old, new, messages=FIRST):
    """A probe that observes the direction, price and size of each entered order."""

    def probe(folder, is_changed):
        text = BOOK.replace(old, new) if is_changed else BOOK
        path = written(folder, "day.csv", messages if is_changed else FIRST)
        found = rows(read(path, orderbook=written(folder, "book.csv", text)))
        return {(side, price, size) if kind == 1 else kind for kind, side, size, _, price in found}

    return probe


BOOK_FIELDS = [
    "ask price", "ask size", "bid price", "bid size", "order of the levels", "dummy ask price",
    "dummy bid price", "one line for each message", "line of a halt",
]  # fmt: skip
BOOK_ROWS = [
    Honored("ask price", "It places a level.", book("502000", "503000"),
            BIDS | {(-1, 501_000, 20), (-1, 503_000, 30)}),
    Honored("ask size", "It is the level's total.", book(",30,", ",31,"),
            BIDS | {(-1, 501_000, 20), (-1, 502_000, 31)}),
    Honored("bid price", "It places a level.", book("499000", "498000"),
            ASKS | {(1, 500_000, 100), (1, 498_000, 40)}),
    Honored("bid size", "It is the level's total.", book(",40", ",41"),
            ASKS | {(1, 500_000, 100), (1, 499_000, 41)}),
    Rejected("order of the levels", "The best is first.", book("502000", "500500"), "are sorted"),
    Honored("dummy ask price", "The level is empty.", book("502000,30", "9999999999,0"),
            BIDS | {(-1, 501_000, 20)}),
    Rejected("dummy ask price", "It has no size.", book("502000", "9999999999"), "ask_px_2"),
    Honored("dummy bid price", "The level is empty.", book("499000,40", "-9999999999,0"),
            ASKS | {(1, 500_000, 100)}),
    Rejected("dummy bid price", "It has no size.", book("499000", "-9999999999"), "bid_px_2"),
    Rejected("one line for each message", "The lines are matched by their places.",
             book(BOOK, f"{BOOK}\n{BOOK}"), "has 2 lines, but there are 1 messages"),
    Honored("line of a halt", "It repeats the book, which is not entered again.",
            book(BOOK, f"{BOOK}\n{BOOK}", f"{FIRST}\n34201,7,0,0,-1,-1"), ASKS | BIDS | {7}),
]  # fmt: skip

FORMATS = [
    Format("LOBSTER messages", SOURCE, MESSAGE_FIELDS, MESSAGE_ROWS),
    Format("LOBSTER order book", SOURCE, BOOK_FIELDS, BOOK_ROWS),
]
