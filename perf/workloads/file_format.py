"""The format of a workload file, which perf/workload.py writes and the engine's benchmarks read.

All numbers are little endian. The header has 128 bytes:

      0  8s   magic "MEWL0001"            56  i64  highest price
      8  u32  header size (128)           64  u64  largest number of open orders
     12  u32  record size (32)            72  u64  number of trades
     16  u64  warm-up records (untimed)   80  u64  sum of traded quantities
     24  u64  timed records               88  u64  sum of price * quantity, modulo 2^64
     32  u32  number of symbols           96  u64  trade hash
     36  u32  flags                      104  u64  seed
     40  u64  highest order ID           112  16s  name
     48  i64  lowest price

The warm-up records and the timed records follow. Each has 32 bytes:

      0  u8   operation                    8  u64  order ID
      1  u8   side (0 buy, 1 sell)        16  i64  price in ticks, above 0
      2  u8   0 GTC, 1 IOC                24  u32  quantity
      3  u8   zero                        28  u32  zero
      4  u32  symbol

The operations are:

    0 NEW      enters a limit order.
    1 CANCEL   cancels an order.
    2 REDUCE   subtracts the quantity from an order, which keeps its time priority.
    3 REPLACE  sets the price and open quantity. The order keeps its ID, loses its time priority
               and may trade.
    4 EXECUTE  reports that an order traded the quantity. It occurs only in feed files.

CANCEL, REDUCE and EXECUTE also carry the order's side, symbol and price. A driver may use the
symbol to select the book, but an engine must find the order by its ID.

The trade hash starts at 0. Each trade, at the maker's price, changes it to
`(hash * 1000003 ^ (maker * 31 + taker + price * 7 + qty)) mod 2^64`. In a feed file, each EXECUTE
counts as a trade and the hash is 0.
"""

import struct
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

MAGIC: Final = b"MEWL0001"
HEADER: Final = struct.Struct("<8sIIQQIIQqqQQQQQQ16s")
RECORD: Final = np.dtype(
    [
        ("op", "u1"),
        ("side", "u1"),
        ("ioc", "u1"),
        ("r", "u1"),
        ("symbol", "<u4"),
        ("id", "<u8"),
        ("price", "<i8"),
        ("qty", "<u4"),
        ("aux", "<u4"),
    ]
)
NEW, CANCEL, REDUCE, REPLACE, EXECUTE = range(5)
BUY, SELL = range(2)
FEED_FLAG: Final = 1  # The records are market data events, not requests to a matching engine.
SCRAMBLED_FLAG: Final = 2  # The order IDs were changed, so the header has no trade hash.
M64: Final = (1 << 64) - 1

Row = tuple[int, int, int, int, int, int, int, int, int]  # the fields of RECORD


class Header(NamedTuple):
    """The fields of HEADER, in the order in which they are stored."""

    magic: bytes
    header_bytes: int
    record_bytes: int
    warm: int
    ops: int
    symbols: int
    flags: int
    max_id: int
    min_price: int
    max_price: int
    max_live: int
    trades: int
    volume: int
    notional: int
    trade_hash: int
    seed: int
    name: bytes


@dataclass
class Totals:
    """The statistics of an order flow that the header records."""

    min_price: int = 1 << 62
    max_price: int = 0
    max_live: int = 0
    trades: int = 0
    volume: int = 0
    notional: int = 0
    trade_hash: int = 0

    def add_trade(self, price: int, qty: int) -> None:
        """Add a trade to the count, the volume and the notional."""
        self.trades += 1
        self.volume += qty
        self.notional = (self.notional + price * qty) & M64


def row(op: int, side: int, symbol: int, order_id: int, price: int, qty: int, ioc: int = 0) -> Row:
    """Return the fields of one record."""
    return op, side, ioc, 0, symbol, order_id, price, qty, 0


def feed_totals(feed: Sequence[Row], orders: Totals) -> Totals:
    """Return the totals of a feed, given the totals of the order flow that it reports."""
    totals = Totals(orders.min_price, orders.max_price, orders.max_live)
    for op, *_, price, qty, _ in feed:
        if op == EXECUTE:
            totals.add_trade(price, qty)
    return totals


def write_file(path: Path, header: Header, records: npt.NDArray[np.void]) -> None:
    """Write a header and its records."""
    with path.open("wb") as file:
        file.write(HEADER.pack(*header))
        records.tofile(file)


def write_workload(
    path: Path,
    rows: Sequence[Row],
    totals: Totals,
    *,
    name: str,
    warm: int,
    max_id: int,
    symbols: int = 1,
    flags: int = 0,
    seed: int = 0,
) -> None:
    """Write a workload file whose first `warm` rows are untimed, and print a summary."""
    header = Header(
        magic=MAGIC,
        header_bytes=HEADER.size,
        record_bytes=RECORD.itemsize,
        warm=warm,
        ops=len(rows) - warm,
        symbols=symbols,
        flags=flags,
        max_id=max_id,
        min_price=totals.min_price,
        max_price=totals.max_price,
        max_live=totals.max_live,
        trades=totals.trades,
        volume=totals.volume,
        notional=totals.notional,
        trade_hash=totals.trade_hash,
        seed=seed,
        name=name.encode()[:15],
    )
    records = np.fromiter(rows, RECORD, len(rows))
    write_file(path, header, records)
    timed = records[warm:]
    new, cancel, reduce, replace, execute = np.bincount(timed["op"], minlength=5).tolist()
    print(
        f"{path}: {warm:,} warm-up and {header.ops:,} timed operations\n"
        f"  {new:,} new ({int(timed['ioc'].sum()):,} IOC), {cancel:,} cancel, {reduce:,} reduce, "
        f"{replace:,} replace, {execute:,} execute\n"
        f"  {totals.trades:,} trades, at most {totals.max_live:,} open orders, "
        f"prices from {totals.min_price:,} to {totals.max_price:,}"
    )
