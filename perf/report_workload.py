"""A reporting database of any size, and the pages that are measured in it.

Used by `bench_reports.py` and by the test that counts SQLite's steps. Twenty accounts trade five
instruments on two days, and pay fees. The account RARE and the instrument THIN have the same number
of trades in every database. Everything else grows with the number of fills.
"""

import itertools
import random
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Final

from oms.admin.genesis import build_genesis
from oms.config import AccountConfig, FeesConfig, InstrumentConfig, UserConfig, VenueConfig
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import OUCH_POLICY, OrdType, Phase, Side, TimeInForce
from oms.messages.packing import pack_batch
from oms.venue.history.reading import reports
from oms.venue.history.reading.reports import Report, Selection
from oms.venue.history.store import Store, into
from oms.venue.history.writing.following import follow, open_projector

BUSY: Final = tuple(range(1, 21))
RARE, FEES, THIN, DEEP = 21, 22, 6, 7  # Two accounts and two instruments.
_FIRMS: Final = [*(f"A{chr(ord('A') + number)}" for number in BUSY), "RARE", "FEES"]
_SYMBOLS: Final = ("ALDER", "BIRCH", "CEDAR", "ELM", "FIR", "THIN", "DEEP")
_MIDNIGHT_NS: Final = 1_772_409_600 * 10**9  # 2026-03-02
_DAY_NS: Final = 86_400 * 10**9
_ALL: Final = Selection(20260302, 20260303)
_FILTERS: Final = {
    "all rows": _ALL,
    "second day": _ALL._replace(from_date=20260303),
    "busy account": _ALL._replace(account_id=1),
    "busy symbol": _ALL._replace(instrument_id=1),
    "rare symbol": _ALL._replace(instrument_id=THIN),
    "rare account in a busy symbol": _ALL._replace(account_id=RARE, instrument_id=1),
    "busy account in a symbol that it never trades": _ALL._replace(
        account_id=3, instrument_id=DEEP
    ),
    "reader of a rare account": _ALL._replace(readable=(RARE,)),
    "reader of 20 accounts": _ALL._replace(readable=BUSY),
}
SELECTIONS: Final = {
    **dict.fromkeys(("fills", "orders", "trades"), _FILTERS),
    "order": {
        "many fills": reports.order_selection("1"),
        "reused client order ID": reports.order_selection("AGAIN"),
        "unknown ID": reports.order_selection("UNKNOWN"),
        "events of a rare symbol": _FILTERS["rare symbol"],
    },
    "statement": {
        "busy account": _ALL._replace(account_id=1),
        "rare account": _ALL._replace(account_id=RARE),
        "fee account": _ALL._replace(account_id=FEES),
    },
    "market": {name: _FILTERS[name] for name in ("all rows", "rare symbol")},
    "admin": {name: one for name, one in _FILTERS.items() if not one.instrument_id},
    "processes": {name: _FILTERS[name] for name in ("all rows", "second day")},
}


def page_starts(
    db: sqlite3.Connection, report: Report, wanted: Selection, limit: int
) -> dict[str, tuple[int | str | None, ...]]:
    """The keys after which the first, the middle and the last `limit` rows follow."""
    rows = reports.rows_after(db, report, wanted, (), 10_000)
    keys = [(), *(row[len(report.columns) :] for row in rows)]
    last = max(0, len(keys) - 1 - limit)
    return {"first": (), "middle": keys[last // 2], "last": keys[last]}


def build(path: Path, fills: int, *, rare_trades: int) -> None:
    def read(_from_index: int) -> Iterator[tuple[int, bytes]]:
        return enumerate(log_entries(fills, rare_trades=rare_trades), 1)

    with closing(Store(path)) as store:
        follow(open_projector(store, f"{1:016x}", read), read, lambda _: None)
        times = range(_MIDNIGHT_NS, _MIDNIGHT_NS + 2 * _DAY_NS, 20 * _DAY_NS // fills)
        store.add(
            into("process_log", 7), [("n1", "1", ns, ns, "info", "text", "{}") for ns in times]
        )


def log_entries(fills: int, *, rare_trades: int) -> Iterator[bytes]:
    config = VenueConfig(
        instruments=[InstrumentConfig(symbol=one, reference_price="1.00") for one in _SYMBOLS],
        participants=["NORTH"],
        accounts=[
            AccountConfig(
                firm=firm,
                participant="NORTH",
                cash="1000000.00",
                all_shares=100_000,
                fee_schedule=1,
            )
            for firm in _FIRMS
        ],
        fees=[FeesConfig(to="FEES", maker="1", taker="3")],
        users=[UserConfig(name="USER", participant="NORTH", password="UNUSED", accounts=_FIRMS)],
    )
    start_ns = _MIDNIGHT_NS + _DAY_NS // 2
    yield from build_genesis(config, 1, start_ns)
    for step, commands in enumerate(_batches(fills // 2, rare_trades), 1):
        yield pack_batch(start_ns + step * 10**7, commands)


def _batches(trades: int, rare_trades: int) -> Iterator[list[c.Command]]:
    dice, orders, acts = random.Random(1), itertools.count(1), itertools.count(1)

    def signed() -> tuple[int, int, int, int]:
        return 1, 1, next(acts), 1 << 62

    def order(account: int, symbol: int, side: Side, qty: int = 1, name: str = "") -> c.Command:
        number, name = next(orders), name or f"{dice.getrandbits(48):x}"
        return c.NewOrder(
            2, 1, number, 1 << 62, OUCH_POLICY, number, account, symbol, side, OrdType.LIMIT,
            TimeInForce.GTC, qty, 10_000, name.encode(), b"",
            ord("Y"), ord("A"), ord("N"), ord("N"),
        )  # fmt: skip

    def trade(buyer: int, seller: int, symbol: int) -> list[c.Command]:
        return [order(buyer, symbol, Side.BUY), order(seller, symbol, Side.SELL)]

    rounds = trades // 25
    yield [c.Login(1, 1, 1), c.Login(2, 1, 2)]
    yield [order(1, DEEP, Side.BUY, rounds)]
    for nth in range(rounds):
        if nth == rounds // 2:
            yield [ac.EndDay(*signed())]
            yield []
            yield [ac.StartDay(*signed(), 20260303, _MIDNIGHT_NS + _DAY_NS)]
            yield [ac.SetPhase(*signed(), 0, Phase.CONTINUOUS)]
        is_rare = nth % max(1, rounds // rare_trades) == 0
        batch = [order(2, DEEP, Side.SELL, name="AGAIN")]
        if is_rare:
            batch += trade(RARE, 1, 1) + trade(1, 2, THIN)
        for _ in range(22 if is_rare else 24):
            buyer, seller = dice.sample(BUSY, 2)
            batch += trade(buyer, seller, dice.randrange(1, THIN))
        yield batch
        yield [ac.DepositCash(*signed(), RARE if is_rare else 1, 10_000)]
