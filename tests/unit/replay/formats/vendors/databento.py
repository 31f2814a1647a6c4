"""The metadata of DBN, and the fields and values of Databento's schemas `mbo` and `mbp-10`.

The rows about records run for DBN and for CSV, which shares its reader with DataFrames and Parquet.
Observed prices are in units of 0.0001.
"""

from functools import partial

from oms.replay.lobster import Kind
from oms.replay.recording import read
from tests.unit.replay.formats.dbn_files import (
    DATES,
    DAY_S,
    FLAGS,
    MBO,
    MBP_10,
    NO_PRICE,
    NO_SIZE,
    NOON_NS,
    NS,
    at,
    best_level,
    csv_file,
    dbn_file,
    fixed,
    levels,
    order,
)
from tests.unit.replay.formats.rows import Format, Harmless, Honored, Rejected, everything

SCHEMAS = {
    "mbo": 0, "mbp-1": 1, "mbp-10": 2, "tbbo": 3, "trades": 4, "ohlcv-1s": 5, "ohlcv-1m": 6,
    "ohlcv-1h": 7, "ohlcv-1d": 8, "definition": 9, "statistics": 10, "status": 11, "imbalance": 12,
    "ohlcv-eod": 13, "cmbp-1": 14, "cbbo-1s": 15, "cbbo-1m": 16, "tcbbo": 17, "bbo-1s": 18,
    "bbo-1m": 19, "mixed": 0xFFFF,
}  # fmt: skip
SYMBOL_TYPES = {
    "instrument_id": 0, "raw_symbol": 1, "smart": 2, "continuous": 3, "parent": 4,
    "nasdaq_symbol": 5, "cms_symbol": 6, "isin": 7, "us_code": 8, "bbg_comp_id": 9,
    "bbg_comp_ticker": 10, "figi": 11, "figi_ticker": 12, "listing_id": 13, "issuer_id": 14,
    "security_id": 15, "mixed": 255,
}  # fmt: skip
RECORD_TYPES = {
    "mbp-0": 0, "mbp-1": 1, "mbp-10": MBP_10, "ohlcv-deprecated": 17, "status": 18,
    "instrument-def": 19, "imbalance": 20, "error": 21, "symbol-mapping": 22, "system": 23,
    "statistics": 24, "ohlcv-1s": 32, "ohlcv-1m": 33, "ohlcv-1h": 34, "ohlcv-1d": 35,
    "ohlcv-eod": 36, "mbo": MBO, "cmbp-1": 177, "cbbo-1s": 192, "cbbo-1m": 193, "tcbbo": 194,
    "bbo-1s": 195, "bbo-1m": 196,
}  # fmt: skip
METADATA_FIELDS = [
    "version", "dataset", "start", "end", "limit", "record_count", "stype_out", "ts_out",
    "symbol_cstr_len", "reserved", "schema_definition", "symbols", "partial", "not_found",
    "mappings", "start_date", "end_date", *(f"schema {name}" for name in SCHEMAS),
    *(f"stype_in {name}" for name in SYMBOL_TYPES),
]  # fmt: skip
RECORD_FIELDS = [
    "publisher_id", "instrument_id", "ts_event", "price", "size", "ts_recv", "ts_in_delta",
    "sequence", "action", "side", *FLAGS, *(f"action {one}" for one in "AMCRTFN"),
    *(f"side {one}" for one in "ABN"),
]  # fmt: skip
MBO_FIELDS = [*RECORD_FIELDS, "order_id", "channel_id"]
MBP_FIELDS = [
    *RECORD_FIELDS, "depth", "bid_px_N", "ask_px_N", "bid_sz_N", "ask_sz_N", "bid_ct_N", "ask_ct_N",
]  # fmt: skip
BINARY_FIELDS = ["length", *(f"rtype {name}" for name in RECORD_TYPES)]
TEXT_FIELDS = ["rtype", "symbol", "ts_out"]

# In both schemas, the last record adds a bid of 5 at 99.00 to a bid and an ask of 10 each.
BOOK = [order(0, "R"), order(0, "A", "B", 100, 10, 1), order(0, "A", "A", 101, 10, 2)]
ORDERS = [*BOOK, order(1, "A", "B", 99, 5, 3)]
BIDS, ASKS = {100: 10}, {101: 10}
OPENING = levels(0, "A", "B", 100, 10, bids=BIDS, asks=ASKS)
LEVELS = [OPENING, levels(1, "A", "B", 99, 5, bids=BIDS | {99: 5}, asks=ASKS)]
NEXT_DAY = [
    order(DAY_S, "R", instrument_id=2), order(DAY_S, "A", "B", 200, 7, 1, instrument_id=2),
]  # fmt: skip
OPENING_MESSAGES = 2


def later_messages(recording):
    return recording.messages[["kind", "direction", "size", "price"]][OPENING_MESSAGES:].tolist()


def last_time(recording):
    return recording.midnight_ns + int(recording.messages["time_ns"][-1])


def name_of(recording):
    return recording.named or recording.symbol


def has_fault(text):
    return lambda recording: any(text in fault for fault in recording.faults)


def changing(write, plain, changed, observe=everything, symbol=None):
    """A probe with two lists of records."""

    def probe(folder, is_changed):
        return observe(read(write(folder, changed if is_changed else plain), symbol=symbol))

    return probe


def last_with(write, plain, observe=everything, **fields):
    """A probe that changes these fields of the last record."""
    return changing(write, plain, [*plain[:-1], plain[-1] | fields], observe)


def metadata(observe=everything, *, records=ORDERS, symbol=None, plain=None, **fields):
    """A probe that changes these fields of the metadata."""

    def probe(folder, is_changed):
        path = dbn_file(folder, records, **(plain or {}) | (fields if is_changed else {}))
        return observe(read(path, symbol=symbol))

    return probe


def metadata_rows():
    first, second, third = DATES
    selects = "It describes the request, and the records show what was delivered."
    quote = [best_level(0, "A", "B", 99, 5, bids={99: 5}, asks={101: 5})]
    rows = [
        Harmless("version", "Version 1 has shorter symbols.", metadata(version=1)),
        Harmless("version", "Version 2 has no padding.", metadata(version=2)),
        Rejected("version", "A later layout is unknown.", metadata(version=4), "version 4"),
        Harmless("dataset", "The rules apply to every data set.", metadata(dataset="XNAS.ITCH")),
        Harmless("start", selects, metadata(start=NOON_NS)),
        Harmless("end", selects, metadata(end=(1 << 64) - 1)),
        Harmless("limit", "A fill after the last record has a warning.", metadata(limit=4)),
        Harmless(
            "record_count", "It is deprecated.", metadata(plain={"version": 1}, record_count=9)
        ),
        Rejected("ts_out", "It lengthens each record.", metadata(ts_out=True), "`ts_out`"),
        Harmless("symbol_cstr_len", "It sets only the layout.", metadata(symbol_cstr_len=30)),
        Harmless("reserved", "These bytes have no meaning.", metadata(reserved=255)),
        Harmless("schema_definition", "It is reserved.", metadata(schema_definition=b"abc")),
        Harmless("symbols", selects, metadata(symbols=["XYZ.FUT", "ABC.FUT"])),
        Honored(
            "schema mbo", "It selects the reader of orders.",
            changing(dbn_file, LEVELS, ORDERS, lambda one: bool(one.queue_model)), False,
        ),
        Honored(
            "schema mbp-10", "It selects the reader of price levels.",
            changing(dbn_file, ORDERS, LEVELS, lambda one: bool(one.queue_model)), True,
        ),
        Honored(
            "schema mbp-1", "It selects the reader of the best level.",
            changing(dbn_file, LEVELS, quote, lambda one: "best bid" in str(one.remarks)), True,
        ),
        Honored(
            "stype_out", "A result without instrument IDs names no record.",
            metadata(name_of, stype_out=1), None,
        ),
        Honored(
            "stype_in instrument_id", "The mappings lead from IDs to symbols.",
            metadata(name_of, stype_in=0, stype_out=1, mappings={1: [(first, second, "ABC")]}),
            "ABC",
        ),
        Honored(
            "mappings", "They name the instruments.",
            metadata(name_of, mappings={"ABC": [(first, second, 1)]}), "ABC",
        ),
        Honored(
            "start_date", "A symbol has an ID only from this date.",
            metadata(
                later_messages, records=BOOK + NEXT_DAY, symbol="XYZ",
                plain={"mappings": {"XYZ": [(first, second, 1), (second, third, 2)]}},
                mappings={"XYZ": [(first, second, 1), (third, third + 1, 2)]},
            ),
            [],
        ),
        Honored(
            "end_date", "A symbol no longer has an ID on this date.",
            metadata(name_of, mappings={"XYZ": [(first - 1, first, 1), (first, second, 2)]}), None,
        ),
        Harmless(
            "end_date", "A symbol with one ID is unambiguous on every date.",
            metadata(mappings={"XYZ": [(first - 1, first, 1)]}),
        ),
    ]  # fmt: skip
    for records in (ORDERS, LEVELS):
        for field in ("partial", "not_found"):
            probe = metadata(
                records=records, symbol="ABC", plain={"mappings": {}}, **{field: ["ABC"]}
            )
            reason = "Such a symbol must not become the name of another instrument."
            rows.append(Rejected(field, reason, probe, "no orders for ABC"))
    rows += [
        Rejected(f"schema {name}", "It lacks the depth of the book.", metadata(schema=number), name)
        for name, number in SCHEMAS.items()
        if name not in ("mbo", "mbp-1", "mbp-10")
    ]
    return rows + [
        Harmless(
            f"stype_in {name}",
            "The mappings lead from any type of symbol to instrument IDs.",
            metadata(plain={"stype_in": 0}, stype_in=number),
        )
        for name, number in SYMBOL_TYPES.items()
        if number
    ]


def common_rows(write, plain):
    """The rows that are the same for both schemas."""
    last = partial(last_with, write, plain)
    unused_flags = {
        "F_LAST": "A strategy sees the book only after all records with the same time.",
        "F_BAD_TS_RECV": "The time of an event is its ts_event.",
        "F_PUBLISHER_SPECIFIC": "It describes the publisher's packets, and not the book.",
        "reserved flag": "Databento states that it can be ignored.",
    }
    return [
        Rejected("publisher_id", "Each has its own book.", last(publisher_id=2), "2 publishers"),
        Rejected(
            "instrument_id", "Each has its own book, so one must be chosen.",
            last(instrument_id=2), "the symbols in the file are",
        ),
        Honored("ts_event", "It is the time.", last(last_time, ts_event=at(2)), at(2)),
        Harmless("ts_recv", "The latency is a term of the backtest.", last(ts_recv=at(5))),
        Harmless("ts_in_delta", "The latency is a term of the backtest.", last(ts_in_delta=-7)),
        Harmless("sequence", "It also counts other instruments' messages.", last(sequence=99)),
        Rejected("action", "No action X exists.", last(action="X"), "invalid records|one of A"),
        Rejected("F_TOB", "The feed has no depth.", last(flags=FLAGS["F_TOB"]), "F_TOB"),
        Honored(
            "F_MAYBE_BAD_BOOK", "Results after a gap are unreliable.",
            last(has_fault("flagged a gap"), flags=FLAGS["F_MAYBE_BAD_BOOK"]), True,
        ),
        *(Harmless(name, reason, last(flags=FLAGS[name])) for name, reason in unused_flags.items()),
    ]  # fmt: skip


def mbo_rows(write):
    last = partial(last_with, write, ORDERS)
    bid_executed = [(Kind.EXECUTE, 1, 4, 1_000_000)]

    def after_book(*records):
        return changing(write, ORDERS, [*BOOK, *records], later_messages)

    def after_gap(channel_id):
        flagged = order(1, "N", flags=FLAGS["F_MAYBE_BAD_BOOK"], instrument_id=2)
        return [*BOOK, flagged | {"channel_id": channel_id}, ORDERS[-1]]

    def trade(trade_side, fill_side):
        fill = order(1, "F", fill_side, 100, 4, 1)
        return after_book(order(1, "T", trade_side, 100, 4), fill, order(1, "C", "B", 100, 4, 1))

    snapshot = [one | {"flags": FLAGS["F_SNAPSHOT"], "ts_event": at(-DAY_S)} for one in BOOK[1:]]
    return [
        *common_rows(write, ORDERS),
        Honored(
            "ts_event", "UNDEF_TIMESTAMP is no time.",
            last(has_fault("undefined or 0: 1;"), ts_event=(1 << 64) - 1), True,
        ),
        Honored(
            "ts_event", "0 is no time either.", last(has_fault("undefined or 0: 1;"), ts_event=0),
            True,
        ),
        Honored(
            "order_id", "It names the order.",
            last(lambda one: one.messages["order_id"][-1], order_id=77), 77,
        ),
        Honored(
            "channel_id", "A flagged gap affects every instrument on its channel.",
            changing(write, after_gap(3), after_gap(0), has_fault("flagged a gap"), "1"), True,
        ),
        Honored(
            "price", "It counts units of 10^-9.", last(later_messages, price=fixed(98.5)),
            [(Kind.NEW, 1, 5, 985_000)],
        ),
        Rejected("price", "An order needs one.", last(price=NO_PRICE), "a price"),
        Rejected("price", "The engine has no negative prices.", last(price=-NS), "price"),
        Honored(
            "size", "It is the quantity.", last(later_messages, size=6), [(Kind.NEW, 1, 6, 990_000)]
        ),
        Rejected("size", "UNDEF_ORDER_SIZE is no quantity.", last(size=NO_SIZE), "without a size"),
        Honored(
            "action A", "It adds an order.", after_book(order(1, "A", "B", 98, 1, 3)),
            [(Kind.NEW, 1, 1, 980_000)],
        ),
        Honored(
            "action M", "It states the new size.", after_book(order(1, "M", "B", 100, 3, 1)),
            [(Kind.REDUCE, 1, 7, 1_000_000)],
        ),
        Honored(
            "action M", "It states the new side.", after_book(order(1, "M", "A", 100, 3, 1)),
            [(Kind.DELETE, 1, 10, 1_000_000), (Kind.NEW, -1, 3, 1_000_000)],
        ),
        Honored(
            "action C", "It states the canceled size.", after_book(order(1, "C", "B", 100, 3, 1)),
            [(Kind.REDUCE, 1, 3, 1_000_000)],
        ),
        Honored(
            "action R", "It removes all orders.", after_book(order(1, "R")),
            [(Kind.DELETE, 1, 10, 1_000_000), (Kind.DELETE, -1, 10, 1_010_000)],
        ),
        Honored(
            "action R", "Without it or a snapshot, older orders are missing.",
            changing(write, ORDERS, ORDERS[1:], has_fault("without a snapshot")), True,
        ),
        Honored(
            "action T", "A trade without fills is a hidden execution.",
            after_book(order(1, "T", "B", 100.5, 4)), [(Kind.EXECUTE_HIDDEN, -1, 4, 1_005_000)],
        ),
        Honored("action F", "It executes a resting order.", trade("A", "B"), bid_executed),
        Honored(
            "action F", "Without a trade, it is an execution in a cross.",
            after_book(order(1, "F", "B", 100, 4, 1), order(1, "C", "B", 100, 4, 1)),
            [(Kind.REDUCE, 1, 4, 1_000_000)],
        ),
        Harmless(
            "action N", "It does not affect the book.",
            changing(write, ORDERS, [*ORDERS, order(1, "N", "B", 100, 3, 1)]),
        ),
        Honored(
            "action N", "It can carry a flag.",
            changing(
                write, ORDERS, [*ORDERS, order(1, "N", flags=FLAGS["F_MAYBE_BAD_BOOK"])],
                has_fault("flagged a gap"),
            ),
            True,
        ),
        Rejected("side", "No side X exists.", last(side="X"), "invalid records|one of A"),
        Honored(
            "side A", "It is a sell order.", after_book(order(1, "A", "A", 100.5, 1, 3)),
            [(Kind.NEW, -1, 1, 1_005_000)],
        ),
        Honored(
            "side B", "It is a buy order.", after_book(order(1, "A", "B", 100.5, 1, 3)),
            [(Kind.NEW, 1, 1, 1_005_000)],
        ),
        Honored("side N", "An implied order has traded.", trade("N", "N"), bid_executed),
        Honored(
            "side N", "A hidden order has traded.", after_book(order(1, "T", "N", 100.5, 4)),
            [(Kind.EXECUTE_HIDDEN, 0, 4, 1_005_000)],
        ),
        Honored(
            "side N", "An auction has ended.",
            changing(
                write, ORDERS,
                [
                    *BOOK, order(1, "A", "A", 100, 4, 3), order(2, "T", "N", 100, 4),
                    order(2, "F", "N", 100, 4, 1), order(2, "F", "N", 100, 4, 3),
                ],
                lambda one: later_messages(one)[-1],
            ),
            (Kind.AUCTION, 0, 4, 1_000_000),
        ),
        Honored(
            "side N", "A known order keeps its side.", after_book(order(1, "M", "N", 98, 3, 1)),
            [(Kind.DELETE, 1, 10, 1_000_000), (Kind.NEW, 1, 3, 980_000)],
        ),
        Rejected("side N", "A new order needs a side.", last(side="N"), "without a side"),
        Honored(
            "F_SNAPSHOT", "The orders complete the book, and their times are those of their entry.",
            changing(
                write, ORDERS[1:], [*snapshot, ORDERS[-1]],
                lambda one: (one.midnight_ns + one.messages["time_ns"][0], one.faults),
            ),
            (at(1), ()),
        ),
        Rejected("F_MBP", "The records are not orders.", last(flags=FLAGS["F_MBP"]), "F_MBP"),
    ]  # fmt: skip


def mbp_rows(write):
    last = partial(last_with, write, LEVELS)
    stated = "The levels of the record state the result."

    def after_opening(*records):
        return changing(write, LEVELS, [OPENING, *records], later_messages)

    def trade(side, price, *, bids=BIDS, asks=ASKS, second=1):
        traded = levels(1, "T", side, price, 4, bids=BIDS, asks=ASKS)
        return after_opening(traded, levels(second, "C", "N", price, 4, bids=bids, asks=asks))

    def last_trade(**fields):
        records = [*LEVELS, LEVELS[-1] | {"action": "T", "side": "A", "price": fixed(100.5)}]
        return last_with(write, records, lambda one: later_messages(one)[-1], **fields)

    modified = [OPENING, LEVELS[1] | {"action": "M"}]
    added = (Kind.NEW, 1, 5, 990_000)
    bid_executed, ask_executed = (Kind.EXECUTE, 1, 4, 1_000_000), (Kind.EXECUTE, -1, 4, 1_010_000)
    return [
        *common_rows(write, LEVELS),
        Honored(
            "price", "It is the price of a trade.", last_trade(price=fixed(100.25)),
            (Kind.EXECUTE_HIDDEN, 1, 5, 1_002_500),
        ),
        Rejected("price", "A trade needs one.", last_trade(price=NO_PRICE), "a price above 0"),
        Honored(
            "size", "It is the size of a trade.", last_trade(size=2),
            (Kind.EXECUTE_HIDDEN, 1, 2, 1_005_000),
        ),
        Rejected("size", "UNDEF_ORDER_SIZE is no quantity.", last_trade(size=NO_SIZE), "the size"),
        Harmless("depth", stated, last(depth=1)),
        Harmless("action A", stated, last_with(write, modified, action="A")),
        *(Harmless(f"action {one}", stated, last(action=one)) for one in "MCFN"),
        Honored(
            "action R", "The book is empty.",
            after_opening(levels(1, "R", "N", None, 0, bids={}, asks={})),
            [(Kind.DELETE, 1, 10, 1_000_000), (Kind.DELETE, -1, 10, 1_010_000)],
        ),
        Honored("action T", "It executes a level.", trade("A", 100, bids={100: 6}), [bid_executed]),
        Rejected("side", "No side X exists.", last_trade(side="X"), "one of A, B and N"),
        Honored("side A", "The aggressor sells.", trade("A", 100, bids={100: 6}), [bid_executed]),
        Honored("side B", "The aggressor buys.", trade("B", 101, asks={101: 6}), [ask_executed]),
        Honored("side N", "An implied sale.", trade("N", 100, bids={100: 6}), [bid_executed]),
        Honored("side N", "An implied purchase.", trade("N", 101, asks={101: 6}), [ask_executed]),
        Honored(
            "side N", "A hidden order has traded, because the level falls only later.",
            trade("N", 100, bids={100: 6}, second=2),
            [(Kind.EXECUTE_HIDDEN, 0, 4, 1_000_000), (Kind.REDUCE, 1, 4, 1_000_000)],
        ),
        Honored(
            "F_SNAPSHOT", "Its ts_event is old, so its time is ts_recv.",
            last(last_time, flags=FLAGS["F_SNAPSHOT"]), at(1) + 1_000,
        ),
        Harmless("F_MBP", "Every record has price levels.", last(flags=FLAGS["F_MBP"])),
        Honored(
            "bid_px_N", "It is the price of a level.", last(later_messages, bid_px_01=fixed(98)),
            [(Kind.NEW, 1, 5, 980_000)],
        ),
        Honored(
            "bid_sz_N", "It is the size of a level.", last(later_messages, bid_sz_01=8),
            [(Kind.NEW, 1, 8, 990_000)],
        ),
        Honored(
            "ask_px_N", "It is the price of a level.", last(later_messages, ask_px_00=fixed(102)),
            [(Kind.DELETE, -1, 10, 1_010_000), added, (Kind.NEW, -1, 10, 1_020_000)],
        ),
        Honored(
            "ask_sz_N", "It is the size of a level.", last(later_messages, ask_sz_00=12),
            [added, (Kind.NEW, -1, 2, 1_010_000)],
        ),
        Harmless("bid_ct_N", "The queue model infers the orders.", last(bid_ct_00=4)),
        Harmless("ask_ct_N", "The queue model infers the orders.", last(ask_ct_00=4)),
    ]  # fmt: skip


def binary_rows(plain):
    last, own = partial(last_with, dbn_file, plain), plain[0]["rtype"]
    other, message = "It is not a record of the file's schema.", "not orders|not a plain `mbp-10`"
    renaming = {"OLD": [(*DATES[:2], 1)], "NEW": [(*DATES[1:], 1)]}
    arrived_later = [one | {"ts_recv": at(DAY_S)} for one in plain]
    rows = [
        Rejected("length", other, last(length=plain[0]["length"] + 2), message),
        Rejected("length", other, last(length=1), message),
        Honored(
            "ts_recv", "Its date selects the mapping of the symbol.",
            changing(partial(dbn_file, mappings=renaming), plain, arrived_later, name_of), "NEW",
        ),
    ]  # fmt: skip
    for name, number in RECORD_TYPES.items():
        if number == own:
            probe = changing(dbn_file, plain[:-1], plain, later_messages)
            rows.append(Honored(f"rtype {name}", "It is read.", probe, [(Kind.NEW, 1, 5, 990_000)]))
        else:
            rows.append(Rejected(f"rtype {name}", other, last(rtype=number), message))
    return rows


def text_rows(plain):
    def with_column(observe=everything, **column):
        return changing(csv_file, plain, [one | column for one in plain], observe)

    return [
        Harmless("rtype", "The columns show the schema.", with_column(rtype=0)),
        Honored("symbol", "It names the instrument.", with_column(name_of, symbol="ABC"), "ABC"),
        Harmless("ts_out", "The latency is a term of the backtest.", with_column(ts_out=at(9))),
    ]


SOURCE = "Databento, Common fields, enums and types; Schemas and data formats; the crate dbn"
FORMATS = [
    Format("DBN metadata", "Databento Binary Encoding", METADATA_FIELDS, metadata_rows()),
    Format(
        "mbo in DBN", SOURCE, MBO_FIELDS + BINARY_FIELDS, mbo_rows(dbn_file) + binary_rows(ORDERS)
    ),
    Format("mbo in CSV", SOURCE, MBO_FIELDS + TEXT_FIELDS, mbo_rows(csv_file) + text_rows(ORDERS)),
    Format(
        "mbp-10 in DBN",
        SOURCE,
        MBP_FIELDS + BINARY_FIELDS,
        mbp_rows(dbn_file) + binary_rows(LEVELS),
    ),
    Format(
        "mbp-10 in CSV", SOURCE, MBP_FIELDS + TEXT_FIELDS, mbp_rows(csv_file) + text_rows(LEVELS)
    ),
]
