"""Data in another form, mismatched pairs and damaged files of price levels get a clear message."""

import random

import pytest

from oms.config import SettingsError
from oms.replay.recording import read
from tests.support.seeds import seed_of_this_run
from tests.unit.replay.formats.level_data import (
    BOOK_HEADER,
    SNAPSHOT,
    TRADES_HEADER,
    books_of,
    lobster_pair,
    mbp_csv,
    mbp_dbn,
    mbp_records,
    random_market,
    tardis_text,
)
from tests.unit.replay.recordings import LINES, itch_day, written

BOOK = tardis_text(BOOK_HEADER, [*SNAPSHOT, "3 false bid 100 1.25", "5 false ask 100.5 0"])
TRADES = tardis_text(TRADES_HEADER, ["2 a sell 100 3.75", "4 b buy 100.5 4"])
RECORDS = mbp_records(random_market(1, 90))
MBP = mbp_csv(RECORDS)
MESSAGES, LEVELS, _ = lobster_pair(random_market(1, 120), 2)
TARDIS = "exchange,symbol,timestamp,local_timestamp,"
CASES = {
    "Tardis snapshots": (
        TARDIS + "asks[0].price,asks[0].amount,bids[0].price,bids[0].amount\n", {},
        "Tardis book snapshots", "incremental_book_L2",
    ),
    "Tardis quotes": (
        TARDIS + "ask_amount,ask_price,bid_price,bid_amount\n", {}, "Tardis quotes",
        "incremental_book_L2",
    ),
    "Tardis trades alone": (TRADES, {}, "Tardis trades", "--trades"),
    "Tardis book alone": (BOOK, {}, "need their trades", "--trades"),
    "swapped Tardis files": (TRADES, {"trades": BOOK}, "Tardis trades", "file first"),
    "the book twice": (BOOK, {"trades": BOOK}, "it has price levels", "levels first"),
    "another symbol": (BOOK, {"trades": TRADES.replace("BTC", "ETH")}, "is ETHUSD", "same"),
    "another exchange": (BOOK, {"trades": TRADES.replace("deribit", "okex")}, "is okex", "same"),
    "another day": (BOOK, {"trades": TRADES.replace(",17145", ",17146")}, "2024-05-02", "same"),
    "other prices": (BOOK, {"trades": TRADES.replace(",100", ",3")}, "around 3", "same"),
    "unsorted": (BOOK.replace(",17145", ",17146", 2), {"trades": TRADES}, "not in order", "sort"),
    "a rounded time": (
        BOOK.replace("1714557600003000", "1.71456E+15"), {"trades": TRADES},
        "line 6, column timestamp", "spreadsheet",
    ),
    "a negative size": (
        BOOK.replace("1.25", "-1"), {"trades": TRADES}, "line 6, column amount", "correct",
    ),
    "Binance depth": (
        "symbol,timestamp,first_update_id,last_update_id,side,update_type,price,qty,pu\n", {},
        "Binance depth", "time, side, price and size",
    ),
    "Binance stream": ('17 {"data":{"e":"depthUpdate"}}\n', {}, "Binance depth", "table"),
    "Binance bars": (
        "1714557600000,1,2,1,2,9,1714557659999,9,3,1,1,0\n", {}, "Binance bars", "price levels",
    ),
    "bars": ("Date,Open,High,Low,Close,Volume\n2024-05-01,1,2,1,2,9\n", {}, "bars", "candles"),
    "JSON": ('{"hd":{"ts_event":"1"}}\n', {}, "JSON", "CSV"),
    "tbbo": (mbp_dbn([], schema=3), {}, "but `tbbo`", "`mbp-1`"),
    "DBN trades": (mbp_dbn([], schema=4), {}, "but `trades`", "`mbp-10`"),
    "a part of mbp-1": ("ts_event,action,side,price,bid_px_00\n", {}, "bid_sz_00", "`mbp-1`"),
    "trades as text": ("ts_event,action,side,depth,price\n", {}, "Databento trades", "`mbo`"),
    "cut mbp-10": (mbp_dbn(RECORDS)[:-3], {}, "ends within a record", "download"),
    "two publishers": (MBP.replace("Z,1,", "Z,2,", 1), {}, "2 publishers", "one publisher_id"),
    "mbp-10 with trades": (MBP, {"trades": TRADES}, "`trades` applies only", "remove"),
    "order book alone": (LEVELS, {}, "price levels", "--orderbook"),
    "swapped LOBSTER files": (LEVELS, {"orderbook": MESSAGES}, "price levels", "message file"),
    "the messages twice": (MESSAGES, {"orderbook": MESSAGES}, "6 columns", "file first"),
    "a longer order book": (MESSAGES, {"orderbook": LEVELS * 2}, "lines, but", "one download"),
    "another order book": (
        MESSAGES, {"orderbook": "".join(reversed(LEVELS.splitlines(keepends=True)))}, "do not fit",
        "one download",
    ),
    "a wrong first level": (
        MESSAGES, {"orderbook": "n/a," + LEVELS.partition(",")[2]}, "line 1, column ask_px_1",
        "correct",
    ),
    "a row of totals": (BOOK + "Total,,,,,,,9\n", {"trades": TRADES}, "line 8, column", "remove"),
    "ITCH with a book": (itch_day({"A": 1}), {"orderbook": LEVELS}, "LOBSTER message", "remove"),
    "a queue for orders": (LINES, {"queue": "hopeful"}, "only to price-level data", "remove"),
    "a queue for a pair": (
        MESSAGES, {"orderbook": LEVELS, "queue": "cautious"}, "only to price-level data", "remove",
    ),
    "an unknown queue": (MBP, {"queue": "fifo"}, "'fifo'", "cautious, proportional, hopeful"),
}  # fmt: skip
SOURCES = {
    "Tardis": (BOOK, {"trades": TRADES}),
    "mbp-10 as text": (MBP, {}),
    "mbp-10 as DBN": (mbp_dbn(RECORDS), {}),
    "LOBSTER": (MESSAGES, {"orderbook": LEVELS}),
}
PIECES = [
    b"", b",", b'"', b"\n", b"-", b"0", b"9" * 25, b"nan", b"inf", b"1e400", b"1e-320", b"\xff",
    b"\0", b".", b" ", b"true", b"7", b"\r",
]  # fmt: skip


def read_contents(folder, content, options):
    paths = {
        name: value if name == "queue" else written(folder, name, value)
        for name, value in options.items()
    }
    return read(written(folder, "day", content), **paths)


@pytest.mark.parametrize("case", CASES)
def test_the_message_names_the_cause_and_the_remedy(tmp_path, case):
    content, options, why, do = CASES[case]
    with pytest.raises(SettingsError) as caught:
        read_contents(tmp_path, content, options)
    _, detail, hint, _ = str(caught.value).splitlines()
    assert why in detail
    assert do in hint


@pytest.mark.parametrize(
    "respell",
    [
        lambda text: text.replace(",", ";").replace(".", ","),
        lambda text: "Market data, May\n\n" + text.replace("\n", "\r\n") + ",,,,\r\n",
        lambda text: text.upper().replace(",", ", "),
        lambda text: text.encode("utf-16"),
        lambda text: text + text.splitlines(keepends=True)[0],
    ],
)
def test_exported_forms_of_tardis_files_are_read_alike(tmp_path, respell):
    plain = read_contents(tmp_path, BOOK, {"trades": TRADES})
    other = read_contents(tmp_path, respell(BOOK), {"trades": respell(TRADES)})
    assert (other.messages.tolist(), other.units) == (plain.messages.tolist(), plain.units)


def damaged(content, draw):
    data = bytearray(content.encode() if isinstance(content, str) else content)
    for _ in range(draw.randint(1, 3)):
        at = draw.randrange(len(data) + 1)
        if isinstance(content, bytes) and draw.random() < 0.9:
            data[at : at + 1] = draw.randbytes(1)
        elif draw.random() < 0.1:
            del data[at:]
        else:
            data[at : at + draw.choice((0, 1, 1, 9))] = draw.choice(PIECES)
    return bytes(data)


@pytest.mark.parametrize("source", SOURCES)
def test_a_damaged_file_is_refused_or_gives_a_consistent_book(tmp_path, source):
    seed = seed_of_this_run()
    print(f"seed: {seed}")
    draw, outcomes = random.Random(seed), set()
    for _ in range(120):
        content, options = SOURCES[source]
        if options and (source == "LOBSTER" or draw.random() < 0.4):
            options = {name: damaged(text, draw) for name, text in options.items()}
        else:
            content = damaged(content, draw)
        try:
            messages = read_contents(tmp_path, content, options).messages
        except SettingsError:
            outcomes.add("refused")
        else:
            outcomes.add("read")
            assert books_of(messages)
    assert outcomes == {"read", "refused"}
