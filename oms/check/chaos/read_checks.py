"""Finds the stale reads of a chaos run (docs/reference/chaos.md, Stale reads).

`run.py` calls it after the run, with the records of `rest_reader.py` and `plain_subscriber.py`. The
expected states come from a replay of the committed log, which involves no node and no gateway. It
has no IO. All instruments of a chaos run have whole shares, and the venue has one currency.
"""

import json
from bisect import bisect_right
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from itertools import accumulate
from typing import Final, NamedTuple

from oms._core.engine import Engine
from oms.messages.directory_parts import RowSelection
from oms.messages.enums import Phase

DEPTH: Final = 5
LAG_MAX_S: Final = 3.0  # An update is stale if it lacks an event that is older than this.
STALE_MAX_S: Final = 3.0  # A node may send stale updates for less than this time.
ACCOUNT: Final = "account"
BOOK: Final = "book"
_MONEY_DIGITS: Final = 4


class RestRead(NamedTuple):
    """A response with status 200."""

    connection: int
    received_s: float
    kind: str  # The kind is ACCOUNT or BOOK.
    name: str
    seq: int
    state: str  # The compared fields, as text that needs little memory.


class FeedUpdate(NamedTuple):
    """A follower's update of the account feed that has `is_end` and a leader."""

    connection: int
    node_id: str
    received_s: float
    event_seq: int


@dataclass(slots=True)
class ReadResults:
    """The numbers of checked responses, and the violations."""

    accounts: int = 0
    books: int = 0
    updates: int = 0
    problems: list[str] = field(default_factory=list)

    def figures(self) -> dict[str, int]:
        return {"accounts": self.accounts, "books": self.books, "updates": self.updates}

    def omissions(self) -> list[str]:
        """Return a sentence for each kind of response of which none was checked."""
        return [f"no {name} were checked" for name, count in self.figures().items() if not count]

    def check_rest(self, reads: Sequence[RestRead], entries: Iterable[tuple[int, bytes]]) -> None:
        differences = list(self._differences(reads, entries))
        for kind in (ACCOUNT, BOOK):
            examples = (f"{_label(read)} {text}" for read, text in differences if read.kind == kind)
            self._note(f"REST {kind}s differ from the log", examples)
        self._note("REST responses are older than an earlier one", _regressions(reads))

    def check_feed(self, updates: Sequence[FeedUpdate], reads: Sequence[RestRead]) -> None:
        """The REST responses show by which time the venue had each event."""
        self.updates = len(updates)
        self._note("feed updates left the subscriber silently behind", _stale(updates, reads))

    def _note(self, what: str, examples: Iterable[str]) -> None:
        if found := list(examples):
            self.problems.append(f"{len(found):,} {what}, such as {found[0]}")

    def _differences(
        self, reads: Sequence[RestRead], entries: Iterable[tuple[int, bytes]]
    ) -> Iterator[tuple[RestRead, str]]:
        waiting = deque(sorted(reads, key=lambda read: read.seq))
        log = _LogState()
        for log_index, batch in entries:
            log.engine.apply(log_index, batch)
            while waiting and waiting[0].seq <= log.engine.event_seq:
                read = waiting.popleft()
                expected = log.account(read.name) if read.kind == ACCOUNT else log.book(read.name)
                if expected is None:
                    continue
                self.accounts += read.kind == ACCOUNT
                self.books += read.kind == BOOK
                if read.seq < log.engine.event_seq:
                    yield read, "(not the last event of a log entry)"
                elif read.state != expected:
                    yield read, f"with {read.state} instead of {expected}"
        for read in waiting:
            yield read, "(beyond the end of the log)"


def parse_account(body: bytes) -> tuple[str, str, int, str]:
    """Return the last four fields of a `RestRead`."""
    found = json.loads(body)
    cash, hold = (sum(_money(one[key]) for one in found["balances"]) for key in ("cash", "hold"))
    positions = [
        (one["symbol"], int(one["qty"]), int(one["open_buy_qty"]), int(one["open_sell_qty"]))
        for one in found["positions"]
    ]
    state = _account_text(positions, cash=cash, hold=hold, order_count=found["live_orders"])
    return ACCOUNT, found["account"], int(found["seq"]), state


def parse_book(body: bytes) -> tuple[str, str, int, str]:
    """Return the last four fields of a `RestRead`."""
    found = json.loads(body)
    bids, asks = (
        [(_money(one["price"]), int(one["qty"]), one["orders"]) for one in found[side]]
        for side in ("bids", "asks")
    )
    return BOOK, found["symbol"], int(found["seq"]), f"bids {bids}, asks {asks}"


class _LogState:
    """The accounts and books after the entries that `engine` has applied."""

    def __init__(self) -> None:
        self.engine = Engine()
        self._account_ids: dict[str, int] = {}
        self._instrument_ids: dict[str, int] = {}

    def account(self, name: str) -> str:
        if name not in self._account_ids:
            self._read_names()
        view = self.engine.account(self._account_ids.get(name, 0))
        if view is None:
            return "no account"
        symbols = {number: symbol for symbol, number in self._instrument_ids.items()}
        positions = [
            (symbols[one.instrument_id], one.qty, one.open_buy_qty, one.open_sell_qty)
            for one in view.positions
        ]
        return _account_text(
            positions, cash=view.cash, hold=view.hold, order_count=view.live_orders
        )

    def book(self, symbol: str) -> str | None:
        """Return None outside continuous trading, where REST omits some of the engine's orders."""
        if symbol not in self._instrument_ids:
            self._read_names()
        number = self._instrument_ids.get(symbol, 0)
        view = self.engine.book(number, DEPTH)
        if view is None:
            return "no book"
        [instrument] = self.engine.directory_part(
            RowSelection(instrument_ids=(number,))
        ).instruments
        if instrument.phase != Phase.CONTINUOUS:
            return None
        bids, asks = (
            [(one.price, one.qty, one.order_count) for one in side]
            for side in (view.bids, view.asks)
        )
        return f"bids {bids}, asks {asks}"

    def _read_names(self) -> None:
        directory = self.engine.directory()
        self._account_ids = {one.firm.strip(): one.account_id for one in directory.accounts}
        self._instrument_ids = {
            one.symbol.strip(): one.instrument_id for one in directory.instruments
        }


def _regressions(reads: Iterable[RestRead]) -> Iterator[str]:
    newest: dict[int, RestRead] = {}
    for read in reads:
        earlier = newest.get(read.connection, read)
        if read.seq < earlier.seq:
            yield f"{_label(read)} after {_label(earlier)}"
        else:
            newest[read.connection] = read


def _stale(updates: Iterable[FeedUpdate], reads: Sequence[RestRead]) -> Iterator[str]:
    times_s = [read.received_s for read in reads]
    known_seqs = [0, *accumulate((read.seq for read in reads), max)]
    stale_since_s: dict[int, float] = {}
    for update in updates:
        known_seq = known_seqs[bisect_right(times_s, update.received_s - LAG_MAX_S)]
        if update.event_seq >= known_seq:
            stale_since_s.pop(update.connection, None)
            continue
        since_s = stale_since_s.setdefault(update.connection, update.received_s)
        if update.received_s - since_s >= STALE_MAX_S:
            yield (
                f"one of {update.node_id} at event {update.event_seq}, although the venue had "
                f"event {known_seq} at least {LAG_MAX_S:.0f} s earlier"
            )


def _account_text(
    positions: Iterable[tuple[str, int, int, int]], *, cash: int, hold: int, order_count: int
) -> str:
    used = sorted(one for one in positions if any(one[1:]))
    return f"cash {cash}, hold {hold}, {order_count} open orders, positions {used}"


def _money(text: str) -> int:
    return int(Decimal(text).scaleb(_MONEY_DIGITS))


def _label(read: RestRead) -> str:
    return f"the {read.kind} {read.name} at seq {read.seq}"
