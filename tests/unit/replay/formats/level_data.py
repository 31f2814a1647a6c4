"""Small files of price levels, and a book that checks the messages that are inferred from them."""

import itertools
import random
import struct
from collections import defaultdict

from oms.replay.lobster import Kind
from oms.replay.recording import read
from tests.unit.replay.recordings import written

START_US = 1_714_557_600_000_000  # 2024-05-01 10:00 UTC
BOOK_HEADER = "exchange,symbol,timestamp,local_timestamp,is_snapshot,side,price,amount\n"
TRADES_HEADER = "exchange,symbol,timestamp,local_timestamp,id,side,price,amount\n"
SNAPSHOT = ["0 true bid 100 5", "0 true bid 99.5 7", "0 true ask 100.5 4", "0 true ask 101 6"]
NO_PRICE = (1 << 63) - 1


def tardis_text(header, rows, symbol="BTCUSD"):
    """Each row has milliseconds after the start, and then the last four cells."""
    lines = []
    for row in rows:
        ms, *cells = row.split()
        time = START_US + int(ms) * 1_000
        lines.append(f"deribit,{symbol},{time},{time + 700},{','.join(cells)}\n")
    return header + "".join(lines)


def tardis_files(folder, book, trades=(), symbol="BTCUSD"):
    return (
        written(folder, "book.csv", tardis_text(BOOK_HEADER, book, symbol)),
        written(folder, "trades.csv", tardis_text(TRADES_HEADER, trades, symbol)),
    )


def tardis(folder, book, trades=(), **options):
    book_path, trades_path = tardis_files(folder, book, trades)
    return read(book_path, trades=trades_path, **options)


def told(recording, after_ms=0):
    """The messages after a time as texts, with the data's own prices and sizes."""
    units, after_ns = recording.units, (START_US + after_ms * 1_000) * 1_000 - recording.midnight_ns
    return [
        f"{Kind(kind).name.lower()} #{order_id} {units.quantity(size):.12g} at "
        f"{units.price(price):.12g}"
        for time_ns, kind, _, size, order_id, price in recording.messages.tolist()
        if time_ns > after_ns
    ]


def books_of(messages):
    """The sizes by (direction, price) after each time. It fails where an engine would differ."""
    queues, books = defaultdict(dict), {}
    for time_ns, kind, direction, size, order_id, price in messages.tolist():
        queue = queues[direction, price]
        live = [key for key, orders in queues.items() if orders]
        assert size > 0
        if kind == Kind.NEW:
            assert not [at for side, at in live if side != direction and (price - at) * side <= 0]
            queue[order_id] = size
        elif kind <= Kind.EXECUTE:
            if kind == Kind.EXECUTE:
                assert next(iter(queue)) == order_id
                assert price * direction == max(at * side for side, at in live if side == direction)
            queue[order_id] -= size
            assert queue[order_id] >= 0
            assert kind == Kind.EXECUTE or (kind == Kind.DELETE) == (queue[order_id] == 0)
            if not queue[order_id]:
                del queue[order_id]
        books[time_ns] = {key: sum(orders.values()) for key, orders in queues.items() if orders}
    return books


def top(book, direction, depth):
    """The best levels of a side as (price, size)."""
    levels = [(price, size) for (side, price), size in book.items() if side == direction]
    return sorted(levels, key=lambda level: -direction * level[0])[:depth]


def random_market(seed, count=300):
    """The messages of a complete market, and the book after each. The first 60 only add orders."""
    draw, queues, rows = random.Random(seed), defaultdict(dict), []
    for number in range(1, count + 1):
        direction = draw.choice((1, -1))
        own = sorted(
            at * side for (side, at), queue in queues.items() if queue and side == direction
        )
        kind = draw.choice((1, 1, 1, 2, 3, 3, 4, 4)) if own and number > 60 else 1
        if kind == 1:
            other = [
                at * direction for (side, at), one in queues.items() if one and side != direction
            ]
            key = min(other, default=1_000_000 * direction) - 100 * draw.randint(1, 14)
            price, order_id, size = key * direction, number, draw.randint(1, 9) * 10
            queues[direction, price][order_id] = size
        else:
            price = (own[-1] if kind == 4 else draw.choice(own)) * direction
            queue = queues[direction, price]
            order_id = next(iter(queue)) if kind == 4 else draw.choice(list(queue))
            size = (
                queue[order_id] if kind == 3 or draw.random() < 0.6 else queue[order_id] // 2 or 1
            )
            queue[order_id] -= size
            if not queue[order_id]:
                del queue[order_id]
                kind = 3 if kind == 2 else kind
        book = {key: sum(queue.values()) for key, queue in queues.items() if queue}
        rows.append(((number, kind, order_id, size, price, direction), book))
    return rows


def mbp_records(market):
    """Records as (time, action, side, price, size, book). A trade has the book before it."""
    records, before = [], {}
    for (number, kind, _, size, price, direction), book in market:
        time_ns, side = (START_US + number * 1_000) * 1_000, "B" if direction > 0 else "A"
        if kind == 4:
            records.append((time_ns, "T", "A" if direction > 0 else "B", price, size, before))
        records.append((time_ns, "A" if kind == 1 else "C", side, price, size, book))
        before = book
    return records


def _pairs(book, depth):
    sides = [top(book, direction, depth) + [(0, 0)] * depth for direction in (1, -1)]
    return list(zip(*sides, strict=False))[:depth]


def mbp_dbn(records, schema=2):
    """A DBN file of version 2, in which instrument 7 has the symbol ESM4."""
    symbol = b"ESM4".ljust(71, b"\0")
    head = b"GLBX.MDP3".ljust(16, b"\0") + struct.pack("<HQQQBBBH", schema, 0, 0, 0, 1, 0, 0, 71)
    head += bytes(53) + struct.pack("<II", 0, 1) + symbol + struct.pack("<III", 0, 0, 1) + symbol
    head += struct.pack("<III", 1, 20240501, 20240502) + b"7".ljust(71, b"\0")
    parts = [b"DBN\x02", struct.pack("<I", len(head)), head]
    for time_ns, action, side, price, size, book in records:
        parts.append(struct.pack("<BBHIQqI", 92, 10, 1, 7, time_ns, price * 10**5, size))
        parts.append((action + side).encode() + struct.pack("<BBQiI", 128, 0, time_ns + 9, 0, 0))
        for (bid, bid_size), (ask, ask_size) in _pairs(book, 10):
            prices = (bid * 10**5 or NO_PRICE, ask * 10**5 or NO_PRICE)
            parts.append(struct.pack("<qqIIII", *prices, bid_size, ask_size, 1, 1))
    return b"".join(parts)


def mbp_csv(records, *, is_pretty=True):
    def price_text(price):
        if is_pretty:
            return f"{price / 10_000:.9f}" if price else ""
        return str(price * 10**5 or NO_PRICE)

    names = [
        f"{name}_{at:02}" for at in range(10) for name in ("bid_px", "ask_px", "bid_sz", "ask_sz")
    ]
    lines = [f"ts_event,publisher_id,action,side,depth,price,size,{','.join(names)},symbol"]
    for time_ns, action, side, price, size, book in records:
        time = f"2024-05-01T10:00:00.{time_ns % 10**9:09}Z" if is_pretty else time_ns
        cells = [time, 1, action, side, 0, price_text(price), size]
        for (bid, bid_size), (ask, ask_size) in _pairs(book, 10):
            cells += [price_text(bid), price_text(ask), bid_size, ask_size]
        lines.append(",".join(map(str, [*cells, "ESM4"])))
    return "\n".join(lines) + "\n"


def lobster_pair(market, depth):
    """The texts of both files, which begin late, and the rows of the market that they show."""
    messages, books, shown = [], [], []
    for (_, before), row in itertools.pairwise(market[59:]):
        (number, *cells), book = row
        if _pairs(book, depth) != _pairs(before, depth):
            messages.append(",".join(map(str, [34_200 + number, *cells])) + "\n")
            levels = [
                f"{ask or 9_999_999_999},{ask_size},{bid or -9_999_999_999},{bid_size}"
                for (bid, bid_size), (ask, ask_size) in _pairs(book, depth)
            ]
            books.append(",".join(levels) + "\n")
            shown.append(row)
    return "".join(messages), "".join(books), shown
