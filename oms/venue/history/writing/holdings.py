"""Tracks each account's money and shares: every movement, and the balance after it.

Called by `projector.py`. Reads the store once, at the start. Promises: the sums of all movements
are compared with the engine's figures: each one that has moved, and all at the end of a day.
"""

from collections import OrderedDict, defaultdict
from collections.abc import Collection, Iterable
from copy import deepcopy
from typing import Final

from oms._core.engine import Engine
from oms.bounds import POSTING_KEYS_MAX
from oms.errors import StorageError
from oms.messages.admin_kinds import COMPUTED, POSTED, causes
from oms.messages.corporate_actions import Payment
from oms.messages.directory_parts import SETTINGS
from oms.messages.enums import LaterKind
from oms.messages.record_fields import CommandText
from oms.messages.rule_versions import RULES_REPEATED_KEYS
from oms.messages.views import AccountView
from oms.venue.history import payments
from oms.venue.history.store import Rows, Store, into, once_into
from oms.venue.history.writing.order_rows import e4

POSTINGS: Final = frozenset(kind.name for kind in causes(POSTED))
COMPUTED_CAUSES: Final = {
    kind.name: cause for kind, cause in causes(COMPUTED).items() if kind not in payments.CAUSES
}
ACCOUNT_FIELDS: Final = ("account_id", "from_account_id", "to_account_id")  # of commands
_COMPUTED: Final = frozenset(kind.name for kind in causes(COMPUTED))
_MOVE: Final = once_into("move_rows", 12)
_BALANCE: Final = into("balances", 6)
_POSITION: Final = into("position_rows", 8)
_ISSUED: Final = into("issued", 3)
_ISSUES: Final = frozenset(("DEPOSIT", "WITHDRAWAL", *causes(COMPUTED).values()))

Amounts = defaultdict[int, defaultdict[int, int]]  # by account, and by currency or instrument


class Holdings:
    """The balances of all accounts. Movements are appended to `rows`."""

    def __init__(self, engine: Engine, store: Store, rows: Rows) -> None:
        self.day = 0  # its number
        self._factors: dict[int, tuple[int, int]] = {}  # of each instrument: see Names
        self._engine = engine
        self._rows = rows
        self._store = store
        self._cash, self._cash_before = _read_amounts(
            store, "SELECT account_id, currency_id, cash_e4, opening_e4 FROM balances"
        )
        self._shares, self._shares_before = _read_amounts(
            store, "SELECT account_id, instrument_id, quantity_e4, opening_e4 FROM position_rows"
        )
        self.rule_version = engine.directory_part(SETTINGS).rule_version
        # Under older rule versions, no event marks a repeated key, so the engine's keys are copied.
        keys = engine.posting_keys() if self.rule_version < RULES_REPEATED_KEYS else ()
        self._keys = OrderedDict.fromkeys(map(str, keys))
        self._touched: set[int] = set()  # Any position of these accounts can have changed.
        self._audited: Collection[int] = ()  # The next check compares all their positions.
        # Of these accounts, only the cash and the positions in these instruments have changed.
        self._touched_in: defaultdict[int, set[int]] = defaultdict(set)
        self._newly_issued: set[int] = set()  # These are instruments, and 0 stands for cash.
        self._log_index = self._time_ns = self.line = 0

    def take_factors(self, factors: dict[int, tuple[int, int]], *, changed: Iterable[int]) -> None:
        self._factors = factors
        self._newly_issued.update((0, *changed))

    def begin_entry(self, log_index: int, time_ns: int) -> None:
        """The next movements belong to it."""
        self._log_index, self._time_ns, self.line = log_index, time_ns, 0

    def pay(self, account_id: int, currency_id: int, amount: int) -> int:
        """Add money to an account, or take it if `amount` is negative. Returns the new balance."""
        self._touched_in[account_id].add(0)
        return self._add_amount(self._cash, account_id, currency_id, amount)

    def give(self, account_id: int, instrument_id: int, amount: int) -> int:
        """Add shares to an account, or take them. Returns its new position."""
        self._touched_in[account_id].add(instrument_id)
        return self._add_amount(self._shares, account_id, instrument_id, amount)

    def _add_amount(self, amounts: Amounts, account_id: int, asset_id: int, amount: int) -> int:
        self.line += 1
        amounts[account_id][asset_id] += amount
        return amounts[account_id][asset_id]

    def move_cash(
        self, account_id: int, currency_id: int, amount: int, what: str, match_id: int = 0,
        key: str = "",
    ) -> None:  # fmt: skip
        """Move money and write a row for it, as no fill has this movement."""
        balance = self.pay(account_id, currency_id, amount)
        self._write_movement(account_id, currency_id, 0, amount, balance, what, match_id, key)

    def move_shares(
        self, account_id: int, instrument_id: int, amount: int, what: str, match_id: int = 0,
        key: str = "",
    ) -> None:  # fmt: skip
        balance = self.give(account_id, instrument_id, amount)
        self._write_movement(account_id, 0, instrument_id, amount, balance, what, match_id, key)

    def _write_movement(self, *movement: int | str) -> None:
        if movement[5] in _ISSUES:
            self._newly_issued.add(int(movement[2]))
        self._rows[_MOVE].append((self._log_index, self.line, self.day, self._time_ns, *movement))

    def post(self, command: CommandText) -> None:
        """Apply a deposit, withdrawal or transfer that the engine has not marked as repeated."""
        fields = {name: value for name, value in command.fields.items() if isinstance(value, int)}
        key, amount = str(fields.get("key", "")), fields["amount"]
        if key and self.rule_version < RULES_REPEATED_KEYS:
            if key in self._keys:
                return
            self._keys[key] = None
            if len(self._keys) > POSTING_KEYS_MAX:
                self._keys.popitem(last=False)
        instrument_id = fields.get("instrument_id", 0)
        giver = fields.get("from_account_id", 0)
        what = "TRANSFER" if giver else "DEPOSIT" if amount > 0 else "WITHDRAWAL"
        moves = [(fields.get("to_account_id") or fields.get("account_id", 0), amount)]
        if giver:
            moves.append((giver, -amount))
        for account_id, part in moves:
            if instrument_id:
                part *= self._factors[instrument_id][1]  # noqa: PLW2901
                self.move_shares(account_id, instrument_id, part, what, key=key)
            else:
                self.move_cash(account_id, fields.get("currency_id") or 1, part, what, key=key)

    def apply_payment(self, payment: Payment, currency_id: int, pending_cause: str) -> None:
        """Write the two movements of a dividend or delisting, as payments.py describes them.

        `pending_cause` is that of an earlier command of the entry, such as a split, whose
        movements have not been written yet.
        """
        account_id, instrument_id = payment.account_id, payment.instrument_id
        position = self._shares[account_id][instrument_id]
        if pending_cause:
            change = payment.position * self._factors[instrument_id][1] - position
            if change:
                self.move_shares(account_id, instrument_id, change, pending_cause)
                position += change
        command = LaterKind(payment.command)
        what, key = payments.CAUSES[command], str(payment.payment_key)
        closed = position if command == LaterKind.DELIST else 0
        self.move_cash(account_id, currency_id, payment.payment, what, key=key)
        self.move_shares(account_id, instrument_id, -closed, what, key=key)

    def touch_holders(self, instrument_id: int) -> None:
        """Have all positions in this instrument written again."""
        for account_id, held in self._shares.items():
            if instrument_id in held:
                self._touched_in[account_id].add(instrument_id)

    def touch_positions(self, places: Iterable[tuple[int, int]]) -> None:
        """Have the position of each account in its instrument written again, and its cash."""
        for account_id, instrument_id in places:
            self._touched_in[account_id].add(instrument_id)

    def write_split(self, instrument_ids: Collection[int], what: str) -> None:
        """Write the movements of the accounts that hold these instruments."""
        for account_id in sorted(self._shares):
            held = [one for one in instrument_ids if one in self._shares[account_id]]
            if held:
                self.write_difference(account_id, what, held)

    def write_difference(
        self, account_id: int, what: str, instrument_ids: Collection[int] | None = None
    ) -> None:
        """As movements: what accounts begin with, which has no answer in the log, and splits."""
        cash, shares = self._engine_amounts(self._engine.account(account_id, instrument_ids))
        held = set(self._shares[account_id] if instrument_ids is None else instrument_ids)
        if instrument_ids is None:
            self._touched.add(account_id)
        else:
            self._touched_in[account_id] |= held
        # A split can reduce an amount to zero, which `_engine_amounts` leaves out.
        cash |= dict.fromkeys(sorted(self._cash[account_id].keys() - cash.keys()), 0)
        shares |= dict.fromkeys(sorted(held - shares.keys()), 0)
        for currency_id, amount in cash.items():
            change = amount - self._cash[account_id][currency_id]
            if change:
                self.move_cash(account_id, currency_id, change, what)
        for instrument_id, amount in shares.items():
            change = amount - self._shares[account_id][instrument_id]
            if change:
                self.move_shares(account_id, instrument_id, change, what)

    def _engine_amounts(self, view: AccountView | None) -> tuple[dict[int, int], dict[int, int]]:
        """Cash by currency and shares by instrument, as the engine has them, without zeros."""
        if view is None:
            return {}, {}
        factors = self._factors
        return (
            {one.currency_id: one.cash for one in view.balances if one.cash},
            {
                one.instrument_id: one.qty * factors[one.instrument_id][1]
                for one in view.positions
                if one.qty
            },
        )

    def end_day(self, account_ids: Collection[int], trading_date: int) -> None:
        """Write all accounts' closing balances, with which the next day opens."""
        for account_id in account_ids:
            self._write_balances(self._engine.account(account_id), trading_date)
            moved = self._shares[account_id].items() - self._shares_before[account_id].items()
            self._touched_in[account_id].update(instrument_id for instrument_id, _ in moved)
            self._cash_before[account_id] = self._cash[account_id].copy()
            self._shares_before[account_id] = self._shares[account_id].copy()
        self._audited = account_ids

    def end_day_as_stored(self, trading_date: int) -> None:
        """Close a day whose end is missing from the log with its last stored balances."""
        for table, statement in (("balances", _BALANCE), ("positions", _POSITION)):
            query = f"SELECT * FROM {table} WHERE trading_date = 0"  # noqa: S608
            stored = self._store.db.execute(query)
            self._rows[statement] += [(trading_date, *row[1:]) for row in stored]
        self._cash_before, self._shares_before = deepcopy(self._cash), deepcopy(self._shares)

    def _write_balances(self, view: AccountView | None, trading_date: int) -> None:
        """Write an account's balances: the present ones (`trading_date` 0), or those at a day's
        end. That may be within an entry: cash and shares are those of that moment, the other
        columns are the engine's after the entry.
        """
        if view is None:
            return
        account_id = view.account_id
        cash, cash_before = self._cash[account_id], self._cash_before[account_id]
        for money in view.balances:
            of = money.currency_id
            self._rows[_BALANCE].append(
                (trading_date, account_id, of, cash_before[of], cash[of], money.hold)
            )
        shares, shares_before = self._shares[account_id], self._shares_before[account_id]
        for one in view.positions:
            of = one.instrument_id
            self._rows[_POSITION].append((
                trading_date, account_id, of, shares_before[of], shares[of], one.cost,
                one.realised, e4(one.unrealised, 1) if trading_date else 0,
            ))  # fmt: skip

    def _write_issued(self) -> None:
        cash, shares = self._engine.issued(self._newly_issued)
        self._rows[_ISSUED] += [(of, 0, issued) for of, issued in cash.items()]
        self._rows[_ISSUED] += [
            (0, of, issued * self._factors[of][1]) for of, issued in shares.items()
        ]

    def check(self, *, also_write: Collection[int] = ()) -> None:
        """Write the changed balances, and those of further accounts. Each account is read once.

        Raises: StorageError if a changed account differs from the engine's.
        """
        for account_id in sorted({*self._touched, *self._touched_in, *also_write}):
            is_whole = account_id in self._touched or account_id in also_write
            instrument_ids = None if is_whole else self._touched_in[account_id]
            view = self._engine.account(account_id, instrument_ids)
            if account_id in self._audited and not is_whole:
                self._compare(account_id, self._engine.account(account_id), None)
            elif account_id in self._touched or account_id in self._touched_in:
                self._compare(account_id, view, instrument_ids)
            self._write_balances(view, 0)
            self._store.rest()
        self._audited = ()
        self._touched.clear()
        self._touched_in.clear()
        if self._newly_issued:
            self._write_issued()
            self._newly_issued.clear()

    def _compare(
        self, account_id: int, view: AccountView | None, instrument_ids: set[int] | None
    ) -> None:
        shares: dict[int, int] = self._shares[account_id]
        if instrument_ids is not None:
            shares = {one: shares.get(one, 0) for one in instrument_ids}
        ours = tuple(
            {place: amount for place, amount in table.items() if amount}
            for table in (self._cash[account_id], shares)
        )
        theirs = self._engine_amounts(view)
        if ours != theirs:
            raise StorageError(
                what="the reporting database differs from the venue at log index"
                f" {self._log_index:,}",
                why=f"account {account_id} has {theirs} (cash, shares), but its movements add"
                f" up to {ours}",
                do="keep the log and report this as a bug in Quorate; trading is not affected",
                read="docs/reports.md",
            )


def moved_by(commands: list[CommandText], account_ids: range) -> list[int]:
    """Return the accounts whose balances these commands of a genesis can have changed."""
    if any(command.kind in _COMPUTED for command in commands):
        return list(account_ids)
    named = {command.fields.get(name) for command in commands for name in ACCOUNT_FIELDS}
    return [account_id for account_id in account_ids if account_id in named]


def _read_amounts(store: Store, query: str) -> tuple[Amounts, Amounts]:
    now: Amounts = defaultdict(lambda: defaultdict(int))
    before: Amounts = defaultdict(lambda: defaultdict(int))
    for account_id, asset, amount, opening in store.db.execute(f"{query} WHERE trading_date = 0"):
        now[account_id][asset] = amount
        before[account_id][asset] = opening
    return now, before
