"""Reports of random days hold what both engines say: fills, orders, markets, statements.

Venues are chosen that have currencies, fees and pegs; there are more of them until everything that
reports have to get right has happened.
"""

import random
from collections import defaultdict
from collections.abc import Iterator
from itertools import count
from pathlib import Path
from typing import Any, Protocol

import pytest

from oms._core.engine import Engine as Core
from oms.bounds import EVENT_BYTES
from oms.config import SettingsError
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind, Liquidity, Side
from oms.messages.event_records import unpack_event
from oms.reference.engine import Engine as Oracle
from oms.venue.history.checks import CHECKS, faults
from oms.venue.history.reading.reports import REPORTS, Selection, rows
from oms.venue.history.store import Store
from oms.venue.history.writing.following import open_projector
from tests.properties.generator import Generator
from tests.properties.steps import pack
from tests.support.seeds import seed_of_this_run

ENTRIES = 1_500
VENUES_MAX = 20
ALL_DAYS = Selection(1, 99_991_231)
MUST_HAPPEN = {
    "fills in calls": "executions WHERE liquidity IN ('OPENING', 'CLOSING', 'HALT')",
    "icebergs that show more": "order_events WHERE reason = 'DISPLAY'",
    "pegs that move": "order_events WHERE reason = 'PRICE'",
    "stops that are elected": "order_events WHERE reason = 'ELECTED'",
    "trades taken back": "trades WHERE busted_seq > 0",
    "transfers": "movements WHERE what = 'TRANSFER'",
    "fees": "cash_moves WHERE what = 'FEE'",
    "trades in another currency": "cash_moves WHERE what = 'TRADE' AND currency_id > 1",
    "fills on a second day": (
        "executions WHERE trading_date > (SELECT min(trading_date) FROM executions)"
    ),
}


class Engine(Protocol):
    """What both have."""

    def apply(self, log_index: int, entry: bytes) -> int: ...
    def events(self) -> bytes: ...
    def directory(self) -> Any: ...
    def account(self, account_id: int) -> Any: ...
    def session_orders(self, session_id: int) -> Any: ...


def busy_venue(seed: str) -> Generator:
    """One in a hundred has all this."""
    for number in count():
        generator = Generator(random.Random(f"{seed}.{number}"))
        said = [one.command for step in generator._opening for one in step.planned]
        if any(
            isinstance(one, c.Genesis)
            and min(one.currencies_max, one.pegs_max, one.shown_pegs_max, one.stops_max) > 0
            and min(one.orders_max, one.trades_max) >= 50
            for one in said
        ) and {ac.SetFees, ac.AddCurrency} <= {type(one) for one in said}:
            return generator
    raise AssertionError


def log_of(generator: Generator) -> list[bytes]:
    oracle = Oracle()
    entries = []
    for log_index in range(1, ENTRIES + 1):
        entries.append(pack(generator.next_step(oracle._venue), oracle._venue))
        oracle.apply(log_index, entries[-1])
    return entries


def kept(path: Path, entries: list[bytes]) -> tuple[Store, int]:
    """Tables, and how many entries are in them: a day runs behind the last one, and the generator
    also goes to the bounds of numbers.
    """
    store = Store(path)
    projector = open_projector(store, "1", lambda _: iter(()))
    done, is_day = 0, False
    try:
        for log_index, entry in enumerate(entries, 1):
            projector.apply(log_index, entry)
            for kind in projector.engine.events()[::EVENT_BYTES]:
                if kind in {EventKind.DAY_STARTED, EventKind.DAY_ENDED}:
                    is_day = kind == EventKind.DAY_STARTED
            if log_index % 10 == 0 and is_day:
                projector.commit(is_whole=True)
                done = log_index
    except SettingsError as error:
        if "exceeds 2^63" not in str(error):
            raise
    return store, done


def named(directory: Any) -> tuple[dict[int, str], dict[int, str]]:
    """Accounts and instruments."""
    return (
        {one.account_id: (one.name.strip() or one.firm.strip()) for one in directory.accounts},
        {one.instrument_id: one.symbol.strip() for one in directory.instruments},
    )


def told_by(engine: Engine, entries: list[bytes]) -> dict[str, Any]:
    """The same figures as the reports have, out of events and views alone."""
    date, matches, busted = 0, {}, set()
    fills: list[tuple[Any, ...]] = []
    refused = 0
    for log_index, entry in enumerate(entries, 1):
        engine.apply(log_index, entry)
        data = engine.events()
        for offset in range(0, len(data), EVENT_BYTES):
            event = unpack_event(data, offset)
            if event.kind == EventKind.DAY_STARTED:
                date = event.order_id
                fills = [(fill[0] or date, *fill[1:]) for fill in fills]
                matches = {of: (match[0] or date, *match[1:]) for of, match in matches.items()}
            elif event.kind == EventKind.DAY_ENDED:
                date = 0  # what trades behind it is of the day that begins next
            elif event.kind == EventKind.ORDER_REJECTED and event.ord_type:
                refused += 1
            elif event.kind == EventKind.TRADE_BUSTED:
                busted.add(event.match_id)
            elif event.kind == EventKind.ORDER_EXECUTED:
                value = event.price * event.qty
                matches[event.match_id] = date, event.instrument_id, value
                fills.append((
                    date, event.timestamp_ns, event.account_id, event.instrument_id, value,
                    event.fee, Liquidity(event.reason).name, event.match_id,
                ))  # fmt: skip
    directory = engine.directory()
    accounts, symbols = named(directory)
    markets: dict[tuple[int, str], int] = defaultdict(int)
    for match_id, (day, instrument_id, value) in matches.items():
        if match_id not in busted:
            markets[day, symbols[instrument_id]] += value
    scales = {one.instrument_id: 10 ** (4 - one.quantity_scale) for one in directory.instruments}
    views = [engine.account(account_id) for account_id in accounts]
    return {
        "fills": [
            (day, time, accounts[of], symbols[what], *rest, "BUSTED" if rest[-1] in busted else "")
            for day, time, of, what, *rest in fills
        ],
        "markets": dict(markets),
        "refused": refused,
        "open": {
            (one.order_id, Side(one.side).name, one.leaves_qty * scales[one.instrument_id])
            for session in directory.sessions
            for one in engine.session_orders(session.session_id)
        },
        "cash": {
            (one.account_id, money.currency_id): money.cash
            for one in views
            for money in one.balances
        },
        "positions": {
            (one.account_id, symbols[held.instrument_id]): (held.cost, held.realised)
            for one in views
            for held in one.positions
        },
    }


def told_by_reports(store: Store) -> dict[str, Any]:
    def said(name: str, wanted: Selection = ALL_DAYS) -> Iterator[dict[str, Any]]:
        for row in rows(store.db, REPORTS[name], wanted):
            yield dict(zip(REPORTS[name].columns, row, strict=True))

    orders = list(said("orders"))
    accounts = [one for (one,) in store.db.execute("SELECT account_id FROM accounts")]
    currencies = {code: one for one, code in store.db.execute("SELECT * FROM currencies")}
    statements = {
        one: list(said("statement", ALL_DAYS._replace(account_id=one))) for one in accounts
    }
    return {
        "fills": [
            tuple(
                row[name]
                for name in (
                    "trading_date", "time", "account", "symbol", "value", "fee", "liquidity",
                    "match_id", "busted",
                )
            )
            for row in said("fills")
        ],
        "markets": {
            (row["trading_date"], row["symbol"]): row["value"]
            for row in said("market")
            if row["trades"]
        },
        "refused": sum(row["status"] == "REJECTED" for row in orders),
        "open": {(row["order_id"], row["side"], row["open"]) for row in orders if row["open"]},
        "cash": {
            (of, currencies[row["currency"]]): row["balance"]
            for of, lines in statements.items()
            for row in lines
            if row["what"] == "CLOSING"
        },
        "positions": {
            (of, row["symbol"]): (row["cost"], row["realised"])
            for of, lines in statements.items()
            for row in lines
            if row["what"] == "POSITION"
        },
    }  # fmt: skip


@pytest.mark.property
def test_reports_hold_what_both_engines_say(tmp_path: Path) -> None:
    seed = seed_of_this_run()
    print(f"QUORATE_SEED={seed}")
    missing = set(MUST_HAPPEN)
    for number in range(VENUES_MAX):
        entries = log_of(busy_venue(f"{seed}.{number}"))
        store, done = kept(tmp_path / str(number), entries)
        assert [rule for rule in CHECKS if faults(store.db, rule, 1)] == []
        reported = told_by_reports(store)
        for engine in (Core(), Oracle()):
            told = told_by(engine, entries[:done])
            for name, figures in told.items():
                assert (number, name, reported[name]) == (number, name, figures)
        missing = {
            name
            for name in missing
            if not store.db.execute(f"SELECT count(*) FROM {MUST_HAPPEN[name]}").fetchone()[0]
        }
        store.close()
        if not missing:
            return
    pytest.fail(f"never happened: {missing}")
