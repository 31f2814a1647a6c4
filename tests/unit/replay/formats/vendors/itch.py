"""The messages and fields of Nasdaq TotalView-ITCH 5.0, as revised in April 2023."""

from datetime import UTC, datetime

from oms.replay.recording import read
from tests.unit.replay.formats.rows import Format, Harmless, Honored, Rejected, everything
from tests.unit.replay.recordings import written

NS = 10**9
STOCK = ("stock", 8, "TEST")
REFERENCE = ("reference", 8, 1)
MATCH = ("match", 8, 77)
ADDED = [("reference", 8, 2), ("side", 1, "B"), ("shares", 4, 30), STOCK, ("price", 4, 499_000)]
HEADER = [("locate", 2, 7), ("tracking", 2, 0), ("timestamp", 6, 34_201 * NS)]


def prices(*names):
    return [(name, 4, 500_000) for name in names]


# The name, length and usual value of the fields that follow the header, by message type.
LAYOUTS = {
    "S": [("event", 1, "Q")],
    "R": [
        STOCK, ("category", 1, "Q"), ("financial_status", 1, "N"), ("round_lot", 4, 100),
        ("round_lots_only", 1, "N"), ("classification", 1, "C"), ("subtype", 2, "Z"),
        ("authenticity", 1, "P"), ("threshold", 1, "N"), ("ipo", 1, "N"), ("luld_tier", 1, "1"),
        ("etp", 1, "N"), ("leverage", 4, 0), ("inverse", 1, "N"),
    ],
    "H": [STOCK, ("state", 1, "T"), ("reserved", 1, ""), ("reason", 4, "")],
    "Y": [STOCK, ("action", 1, "0")],
    "L": [("mpid", 4, "FIRM"), STOCK, ("primary", 1, "N"), ("mode", 1, "N"), ("state", 1, "A")],
    "V": [("level_1", 8, 3), ("level_2", 8, 2), ("level_3", 8, 1)],
    "W": [("level", 1, "1")],
    "K": [STOCK, ("release_time", 4, 36_000), ("qualifier", 1, "A"), *prices("price")],
    "J": [STOCK, *prices("reference_price", "upper", "lower"), ("extension", 4, 0)],
    "h": [STOCK, ("market", 1, "Q"), ("action", 1, "T")],
    "A": ADDED,
    "F": [*ADDED, ("attribution", 4, "FIRM")],
    "E": [REFERENCE, ("shares", 4, 30), MATCH],
    "C": [REFERENCE, ("shares", 4, 30), MATCH, ("printable", 1, "Y"), *prices("price")],
    "X": [REFERENCE, ("shares", 4, 30)],
    "D": [REFERENCE],
    "U": [REFERENCE, ("new_reference", 8, 2), ("shares", 4, 30), ("price", 4, 501_000)],
    "P": [("reference", 8, 0), *ADDED[1:], MATCH],
    "Q": [("shares", 8, 30), STOCK, *prices("price"), MATCH, ("cross", 1, "O")],
    "B": [MATCH],
    "I": [
        ("paired", 8, 10), ("imbalance", 8, 5), ("direction", 1, "B"), STOCK,
        *prices("far", "near", "reference_price"), ("cross", 1, "O"), ("variation", 1, "L"),
    ],
    "N": [STOCK, ("interest", 1, "N")],
    "O": [
        STOCK, ("eligibility", 1, "N"), *prices("minimum", "maximum", "near"),
        ("near_time", 8, 0), *prices("lower", "upper"),
    ],
}  # fmt: skip
CODES = {"S event": "OSQMEC", "H state": "HPQT", "h market": "QBX", "Y action": "012"}
DOCUMENTED = [
    "length prefix", "message type", "date in the file name",
    *(name for name, _, _ in HEADER),
    *LAYOUTS,
    *(f"{kind} {name}" for kind, fields in LAYOUTS.items() for name, _, _ in fields),
    *(f"{field} {code}" for field, codes in CODES.items() for code in codes),
]  # fmt: skip


def message(kind, **values):
    body, values = kind.encode(), ({"locate": 0} if kind in "SVWK" else {}) | values
    for name, size, usual in HEADER + LAYOUTS.get(kind, []):
        value = values.pop(name, usual)
        body += value.ljust(size).encode() if isinstance(value, str) else value.to_bytes(size)
    assert not values
    return len(body).to_bytes(2) + body


# Order 1 offers 100 shares at 50.00.
START = message("S", event="O", timestamp=0) + message("R", timestamp=0)
START += message("A", reference=1, side="S", shares=100, price=500_000, timestamp=34_200 * NS)
LATER = message("X", shares=1, timestamp=34_202 * NS)
REDUCED = (2, -1, 1, 1, 500_000)
HALT, RESUMPTION = (7, -1, 0, 0, -1), (7, -1, 0, 0, 1)


def rows(recording):
    """The type, direction, size, order ID and price of each message after the first order."""
    return [row[1:] for row in recording.messages.tolist()[1:]]


def notes(recording):
    return recording.notes()


def skipped(recording):
    return recording.skipped


def change(plain, changed, observe=rows, name="day"):
    def probe(folder, is_changed):
        path = written(folder, name, START + (changed if is_changed else plain))
        return observe(read(path, symbol="TEST"))

    return probe


def honored(field, reason, value, expected, observe=rows, after=b""):
    kind, name, *_ = field.split()
    probe = change(message(kind) + after, message(kind, **{name: value}) + after, observe)
    return Honored(field, reason, probe, expected)


def rejected(field, reason, value, error):
    kind, name = field.split()
    return Rejected(field, reason, change(message(kind), message(kind, **{name: value})), error)


def harmless(kind, names, reason):
    """A row for each of these fields, which is changed to another value of its type."""
    usual = {name: value for name, _, value in LAYOUTS[kind]}
    for name in names.split():
        value = usual[name] + 1 if isinstance(usual[name], int) else "X"
        probe = change(message(kind), message(kind, **{name: value}), everything)
        yield Harmless(f"{kind} {name}", reason, probe)


def harmless_message(kind, reason):
    yield Harmless(kind, reason, change(b"", message(kind), everything))
    yield from harmless(kind, " ".join(name for name, _, _ in LAYOUTS[kind]), reason)


def added(kind):
    yield Honored(kind, "It enters an order.", change(b"", message(kind)), [(1, 1, 30, 2, 499_000)])
    yield honored(f"{kind} reference", "It is the order's ID.", 9, [(1, 1, 30, 9, 499_000)])
    yield rejected(f"{kind} reference", "No day has so many orders.", 1 << 63, "is too large")
    yield honored(f"{kind} side", "S is a sell order.", "S", [(1, -1, 30, 2, 499_000)])
    yield rejected(f"{kind} side", "Only B and S exist.", "X", "byte 93 has the side 'X'")
    yield honored(f"{kind} shares", "It is the order's size.", 9, [(1, 1, 9, 2, 499_000)])
    yield honored(f"{kind} price", "It is the order's limit.", 9, [(1, 1, 30, 2, 9)])
    yield rejected(f"{kind} stock", ONE_BOOK, "OTHER", "TEST and OTHER have the same stock locate")


def of_order(kind, effect, lost):
    reason = "It names the order, without which the side and the price are unknown."
    yield Honored(kind, "It changes an order.", change(b"", message(kind)), effect)
    counts = {f"{lost} of orders that the file never enters": 1}
    yield honored(f"{kind} reference", reason, 9, counts, skipped)


def halts(*steps, name="day"):
    return change(b"", b"".join(steps), name=name)


def dated(folder, is_changed):
    name = "12302019.NASDAQ_ITCH50" if is_changed else "12272019.NASDAQ_ITCH50"
    return read(written(folder, name, START)).midnight_ns


ONE_BOOK = "The orders of two stocks must not become one book."
BY_LOCATE = "The stock locate identifies the stock."
UNBROKEN = "Only a broken trade refers to it, and a broken trade is replayed."
NO_AUCTIONS = "Your orders take part in no auction, and the messages H state each halt."
DESCRIPTION = "It describes the security, and does not restrict its trading."
SHORT_SALES = ["short sales were restricted under Regulation SHO, but yours are not"]
OPERATIONAL = {market: message("h", market=market, action="H") for market in "QBX"}
DELETED = (3, -1, 0, 1, 500_000)

FILE_ROWS = [
    Rejected("length prefix", "A message has all its fields.",
             change(message("D"), b"\0\x0f" + message("D")[2:17]), "byte 93 is too short"),
    Rejected("length prefix", "The last message is complete.",
             change(message("D"), message("D")[:-1]), "ends in the middle of a message"),
    Harmless("length prefix", "The length 0 ends a session.", change(b"", b"\0\0", everything)),
    Honored("message type", "A later revision may add types.", change(b"", message("Z"), skipped),
            {"messages of the unknown type 'Z'": 1}),
    Honored("date in the file name", "The messages have only times of day in New York.", dated,
            int(datetime(2019, 12, 30, 5, tzinfo=UTC).timestamp()) * NS),
    Honored("locate", BY_LOCATE, change(message("D"), message("D", locate=8)), []),
    Harmless("tracking", "It is internal to Nasdaq.",
             change(message("D"), message("D", tracking=5), everything)),
    Honored("timestamp", "It counts nanoseconds after midnight.",
            change(message("D"), message("D", timestamp=40_000 * NS + 1),
                   lambda one: one.messages["time_ns"][-1]), 40_000 * NS + 1),
    Rejected("timestamp", "A time beyond the day that later messages contradict is wrong.",
             change(LATER, message("X", timestamp=1 << 47) + message("S", event="C")),
             "byte 93 has the time 140,737 s after midnight"),
]  # fmt: skip
STATE_ROWS = [
    *harmless_message("S", "A code that the specification lacks changes no order."),
    *(Harmless(f"S event {code}", "The book trades continuously before and after it.",
               change(LATER, message("S", event=code) + LATER, everything)) for code in "SQM"),
    Rejected("S event O", "Stock locates and order IDs hold for one day.",
             change(b"", message("S", event="C") + message("S", event="O")), "a second day"),
    honored("S event E", "The remaining orders cannot trade.", "E", [HALT, REDUCED], after=LATER),
    Harmless("S event E", "It does not extend the recording.",
             change(b"", message("S", event="E"), everything)),
    Harmless("S event C", "An excerpt lacks it.", change(b"", message("S", event="C"), everything)),
    Harmless("R", "It may be repeated.", change(b"", message("R"), everything)),
    rejected("R stock", ONE_BOOK, "OTHER", "TEST and OTHER have the same stock locate"),
    *harmless("R", "category financial_status classification subtype threshold ipo", DESCRIPTION),
    *harmless("R", "luld_tier etp leverage inverse", DESCRIPTION),
    *harmless("R", "round_lot", "Odd lots are allowed unless the next field forbids them."),
    honored("R round_lots_only", "The user must state such a lot.", "Y",
            ["the exchange accepted only multiples of 100 shares"], notes),
    honored("R authenticity", "The orders of a test security are not real.", "T",
            ["the exchange lists this symbol as a test security"], notes),
    Honored("H", "It halts trading.", halts(message("H", state="H")), [HALT]),
    *(honored(f"H state {code}", "Nothing trades in this state.", code, [HALT]) for code in "HPQ"),
    Honored("H state T", "It ends a halt.",
            halts(*(message("H", state=code) for code in "HQT")), [HALT, RESUMPTION]),
    rejected("H state", "Only four states exist.", "X", "trading state 'X', not H or P or Q or T"),
    *harmless("H", "stock", BY_LOCATE),
    *harmless("H", "reserved reason", "Every halt has the same effect."),
    Honored("h", "It is independent of the trading state.",
            halts(OPERATIONAL["Q"], message("H", state="T"), LATER), [HALT, REDUCED]),
    Honored("h action", "T lifts the halt.", halts(OPERATIONAL["Q"], message("h")),
            [HALT, RESUMPTION]),
    Honored("h action", "T does not lift a regulatory halt.",
            halts(OPERATIONAL["Q"], message("H", state="H"), message("h")), [HALT]),
    rejected("h action", "Only H and T exist.", "X", "halt action 'X', not H or T"),
    Honored("h market", "A halt affects only its own market.",
            change(b"", OPERATIONAL["B"], lambda one: (rows(one), one.skipped)),
            ([], {"operational halts of other markets": 1})),
    *(Honored(f"h market {code}", "The file's name states its market.",
              halts(OPERATIONAL[code], name=f"20191230.{name}_ITCH_50"), [HALT])
      for code, name in zip("QBX", ("NASDAQ", "BX", "PSX"), strict=True)),
    *harmless("h", "stock", BY_LOCATE),
    Honored("Y", "It is reported.", change(b"", message("Y", action="1"), notes), SHORT_SALES),
    Honored("Y action", "A lifted restriction has still applied.",
            change(b"", message("Y", action="1") + message("Y"), notes), SHORT_SALES),
    Harmless("Y action 0", "There is no restriction.", change(b"", message("Y"), everything)),
    *(honored(f"Y action {code}", "It is reported.", code, SHORT_SALES, notes) for code in "12"),
    *harmless("Y", "stock", BY_LOCATE),
    *harmless_message("L", "The orders of a market maker have their own messages."),
    *harmless_message("V", "The levels only announce when a circuit breaker would halt trading."),
    *harmless_message("W", "Each stock gets a message H with the reason MWC1, MWC2 or MWC3."),
    *(row for kind in "KJIO" for row in harmless_message(kind, NO_AUCTIONS)),
    *harmless_message("N", "The orders are hidden, and their trades have the type P."),
]  # fmt: skip
ORDER_ROWS = [
    *added("A"),
    *added("F"),
    *harmless("F", "attribution", "The owner does not affect an order's priority."),
    *of_order("E", [(4, -1, 30, 1, 500_000)], "executions"),
    honored("E shares", "It is the executed quantity.", 9, [(4, -1, 9, 1, 500_000)]),
    *of_order("C", [(4, -1, 30, 1, 500_000)], "executions"),
    honored("C shares", "It is the executed quantity.", 9, [(4, -1, 9, 1, 500_000)]),
    honored("C printable", "N is part of a cross, which has no aggressor.", "N",
            [(2, -1, 30, 1, 500_000)]),
    rejected("C printable", "Only N and Y exist.", "X", "printable flag 'X', not N or Y"),
    honored("C price", "The book has the order only at its displayed price.", 499_900,
            ["executions that are replayed at the displayed price, not their own: 1"], notes),
    *of_order("X", [(2, -1, 30, 1, 500_000)], "cancels"),
    honored("X shares", "It is the canceled quantity.", 9, [(2, -1, 9, 1, 500_000)]),
    *of_order("D", [DELETED], "cancels"),
    *of_order("U", [DELETED, (1, -1, 30, 2, 501_000)], "replacements"),
    honored("U new_reference", "It is the new ID.", 9, [DELETED, (1, -1, 30, 9, 501_000)]),
    honored("U shares", "It is the new size.", 9, [DELETED, (1, -1, 9, 2, 501_000)]),
    honored("U price", "It is the new limit.", 502_000, [DELETED, (1, -1, 30, 2, 502_000)]),
    Honored("P", "It is a hidden execution.", change(b"", message("P")), [(5, 1, 30, 0, 499_000)]),
    *harmless("P", "reference", "A hidden order has no other message."),
    honored("P side", "It is the resting side in older files.", "S", [(5, -1, 30, 0, 499_000)]),
    honored("P shares", "It is the traded quantity.", 9, [(5, 1, 9, 0, 499_000)]),
    honored("P price", "It is the trade's price.", 498_000, [(5, 1, 30, 0, 498_000)]),
    rejected("P stock", ONE_BOOK, "OTHER", "has the stock 'OTHER', but the stock locate of 'TEST'"),
    Honored("Q", "It is an auction trade.", change(b"", message("Q")), [(6, -1, 30, -1, 500_000)]),
    honored("Q shares", "It is the auction's volume.", 9, [(6, -1, 9, -1, 500_000)]),
    honored("Q price", "It is the auction's price.", 9, [(6, -1, 30, -1, 9)]),
    *harmless("Q", "stock", BY_LOCATE),
    *harmless("Q", "cross", NO_AUCTIONS),
    Honored("B", "The trade did change the book, so it is only reported.",
            change(message("E"), message("E") + message("B"), lambda one: (rows(one), notes(one))),
            ([(4, -1, 30, 1, 500_000)],
             ["trades that are replayed although they were broken later: 1"])),
    *(row for kind in "ECPQB" for row in harmless(kind, "match", UNBROKEN)),
]  # fmt: skip

FORMATS = [
    Format(
        "ITCH",
        "Nasdaq TotalView-ITCH 5.0, Message Formats",
        DOCUMENTED,
        FILE_ROWS + STATE_ROWS + ORDER_ROWS,
    )
]
