"""Converts log entries to table rows, with the product's own engine.

Called by `following.py`. Reads and writes the store only at the start and in commits and busts.
Promises: every entry is in the tables exactly once, and the same log gives the same rows. After
each piece the accounts' balances by the rows are compared with the engine's; a difference stops the
work and names the place.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from copy import copy
from functools import partial
from itertools import chain
from typing import Final

import msgspec

from oms._core.engine import Engine
from oms.bounds import EVENT_BYTES
from oms.messages import words
from oms.messages.corporate_actions import action_at, payment_at
from oms.messages.directory_changes import Change, changed_rows, changes_in
from oms.messages.directory_changes import Rows as ChangedRows
from oms.messages.directory_parts import SETTINGS, Also
from oms.messages.enums import CommandKind, EventFlag, EventKind, LaterKind
from oms.messages.event_records import (
    KEY_REPEATED,
    Event,
    OrderTerms,
    pick,
    unpack_event,
    unpack_terms,
)
from oms.messages.order import BUSTED, CANCELED, ENTERS, EXECUTED, REFUSALS, REPLACED
from oms.messages.reasons import RejectReason, RestatedReason
from oms.messages.records import field_at
from oms.messages.refusals import refusal_at
from oms.messages.terms import in_words
from oms.messages.trips import is_canceled_by_limit
from oms.messages.views import Directory
from oms.venue.history import payments, requests
from oms.venue.history.amount_texts import AmountTexts
from oms.venue.history.foreign_orders import FOREIGN_ORDER
from oms.venue.history.reading.described import stored_description
from oms.venue.history.splits import Ratio
from oms.venue.history.store import (
    Progress,
    Rows,
    Statement,
    Store,
    balanced_rows,
    hash_of,
    into,
    once_into,
)
from oms.venue.history.writing.administration import Administration, Command, commands_left
from oms.venue.history.writing.fees import SET_FEES, FeeAccounts
from oms.venue.history.writing.fill_rows import BUSTED_FILL, Fills
from oms.venue.history.writing.holdings import COMPUTED_CAUSES, POSTINGS, Holdings, moved_by
from oms.venue.history.writing.marks import Marks
from oms.venue.history.writing.names import ISIN, NO_SCALES, Names, isin_rows
from oms.venue.history.writing.order_rows import (
    ENTRY,
    EVENT,
    Kinds,
    OrderRow,
    OrderRows,
    Scales,
    bust,
    e4,
    open_orders,
    stored_orders,
)
from oms.venue.history.writing.past_states import order_statements
from oms.venue.history.writing.plain_orders import Explanations, PlainOrders
from oms.venue.history.writing.stale_balances import StaleBalances
from oms.venue.history.writing.stored_state import StoredState
from oms.venue.history.writing.summaries import summarize

EVENTS_MAX: Final = 50_000  # after which a transaction ends
EXPLANATIONS_MAX: Final = 20_000  # The fast path keeps this many in memory.
_K = EventKind
# Plain numbers instead of enum members: a day has millions of these comparisons.
_DIRECTORY_CHANGED: Final = int(_K.DIRECTORY_CHANGED)
_ANSWERED: Final = int(_K.ANSWERED)
_ORDER_STATUS: Final = int(_K.ORDER_STATUS)
_REASONS: Final = {  # of order events; the others have none, or in another column
    int(_K.ORDER_CANCELED): words.CANCELS,
    int(_K.ORDER_RESTATED): words.RESTATEMENTS,
    int(_K.ORDER_REJECTED): words.REPORTED_REFUSALS,
    int(_K.CANCEL_REJECTED): words.REPORTED_REFUSALS,
}
_ORDER_EVENTS: Final = frozenset(words.ORDER_EVENTS)
_ANSWERS: Final = frozenset((_K.ADMIN_APPLIED, _K.ADMIN_REJECTED))
_OTHERS: Final = frozenset(
    (
        _K.PHASE_CHANGED, _K.SESSION_LOGGED_IN, _K.SESSION_LOGGED_OUT, _K.DAY_STARTED, _K.DAY_ENDED,
        _K.RESTORED,
    )
)  # fmt: skip
_WANTED: Final = _ORDER_EVENTS | _ANSWERS | _OTHERS | {_ANSWERED, _K.CORPORATE_ACTION, _K.PAYMENT}
_ADJUSTMENTS: Final = frozenset((RestatedReason.SPLIT, RestatedReason.DIVIDEND))
_HAS_TERMS: Final = int(EventFlag.HAS_TERMS)
_INSTRUMENT_ID: Final = pick("instrument_id")
_SPLIT: Final = LaterKind.SPLIT_SHARES.name
_APPLIED: Final = "APPLIED"


_DAY: Final = into("days", 4)
_ADMIN: Final = once_into("admin", 7)
_LOGIN: Final = "INSERT OR IGNORE INTO logins VALUES (?, ?, ?, ?, ?)"  # the event may be repeated
_LOGOUT: Final = "UPDATE logins SET out_ns = ? WHERE session_id = ? AND conn_epoch = ?"
_PHASE: Final = once_into("phase_rows", 4)
_FOR_EVER: Final = (1 << 63) - 1
_NOW: Final = tuple(
    f"DELETE FROM {table} WHERE trading_date = 0"  # noqa: S608
    for table in ("balances", "position_rows")
)
_SEQUENCE: Final = ("DELETE", "REPLAC", "INSERT", "UPDATE")  # of the statements of a commit
_U64: Final = (1 << 64) - 1


class Projector:
    """Applies log entries in order. `engine`: in the state of the store's progress; `state_seq`:
    the last event included in the stored engine state. Without `has_fast_path`, the general path
    applies every event, which gives the same rows.
    """

    def __init__(
        self, engine: Engine, store: Store, cluster_id: str, *, state_seq: int = 0,
        has_fast_path: bool = True,
    ) -> None:  # fmt: skip
        self.engine = engine
        self.store = store
        self.progress = store.progress()
        self.cluster_id = cluster_id
        units = stored_description(store.db).units
        self._scaled_texts = None if units is None else AmountTexts.of(0, units)
        self._log_index = 0 if self.progress is None else self.progress.log_index
        last = "SELECT day, trading_date, first_seq FROM days ORDER BY day DESC LIMIT 1"
        # Its number, its date (0: it has not begun) and its first event.
        found: tuple[int, int, int] = store.db.execute(last).fetchone() or (1, 0, 1)
        self._day, self._trading_date, self._day_seq = found
        self._names = Names(engine.directory())
        self._name_changes: list[Change] = []  # Their rows are not written yet.
        self._orders = OrderRows()
        self._rows: Rows = defaultdict(list)
        self._kinds = Kinds.after(store.db)
        self._holdings = Holdings(engine, store, self._rows)
        self._holdings.take_factors(self._names.factors, changed=self._names.factors)
        self._write_day(_FOR_EVER)
        self._changed: dict[int, OrderRow] = {}  # changed orders, by first_seq
        self._ended: dict[int, OrderRow] = {}  # These have their statements, but no commit yet.
        self._ended_days: list[Statement] = []  # These write the orders of days that have ended.
        self._fills = Fills(engine, store.db, self._holdings, self._kinds, self._rows)
        self._admin = Administration(commands_left(store))
        self._fee_accounts = FeeAccounts(engine)
        self.explanations = Explanations(partial(_explain, self._scaled_texts), EXPLANATIONS_MAX)
        self.plain = PlainOrders(
            self._orders, self._changed, self._fills.uncommitted, self._fills.halves, self._rows,
            self._kinds, self._holdings, _WANTED, self.explanations,
        )  # fmt: skip
        self._take = self.plain.take if has_fast_path else _take_nothing
        self._take_entry = self.plain.take_entry if has_fast_path else lambda *_: 0
        self._adopt = self.plain.adopt if has_fast_path else lambda _: None
        self._update_fast_path()
        for row in open_orders(store.db):
            self._orders.add(row)
            self._adopt(row)
        self._cause = ""  # The engine has computed movements of this cause in this entry.
        self._split_ids: set[int] = set()  # These instruments were split in this entry.
        self._has_other_cause = False  # The movements can be in any account and instrument.
        self._action_fields: dict[str, int] = {}  # They belong to the next answered command.
        self._entry: bytes | None = None  # the last one; None: none since the start
        self._entry_seq = self._time_ns = 0  # its first event, and its time
        self._event_count = 0
        self.general_orders = 0  # The new orders that the general path has accepted or rejected.
        self._state = StoredState(state_seq)
        self.is_whole = store.state_index == self._log_index  # see `commit`
        self.has_balances = store.balanced_index == self._log_index
        self._stale = StaleBalances(engine, are_all=not self.has_balances)
        self._marks = Marks(engine)

    @property
    def next_index(self) -> int:
        return self._log_index + 1

    @property
    def is_full(self) -> bool:
        return self._event_count >= EVENTS_MAX

    @property
    def has_uncommitted(self) -> bool:
        return self.progress is None or self.progress.log_index < self._log_index

    @property
    def is_state_due(self) -> bool:
        """Whether the engine's state is worth storing."""
        return self._state.is_due(event_seq=self.engine.event_seq, trading_date=self._trading_date)

    # ---- one entry

    def apply(self, log_index: int, batch: bytes) -> None:
        """Apply the next entry. An empty one is internal to the log, or was skipped."""
        self._log_index, self._entry = log_index, batch
        self.is_whole = self.has_balances = False
        if not batch:
            self.engine.skip_to(log_index)
            return
        engine = self.engine
        engine.apply(log_index, batch)
        data = engine.events()
        count = len(data) // EVENT_BYTES
        self._time_ns = time_ns = engine.last_timestamp_ns
        self._entry_seq = entry_seq = engine.event_seq - count + 1
        self._holdings.begin_entry(log_index, time_ns)
        self._event_count += count + 1
        offset = self._take_entry(batch, data, (entry_seq, log_index, time_ns))
        if offset >= 0:
            self._finish_entry(log_index, batch, data, offset)
        kinds = data[::EVENT_BYTES]
        if _ANSWERED in kinds or _ORDER_STATUS in kinds:
            self._rows[requests.ASKER] += requests.asker_rows(data, kinds)

    def _finish_entry(self, log_index: int, batch: bytes, data: bytes, offset: int) -> None:
        """Apply an entry's administrative commands, and its events from `offset` on."""
        made = self._admin.read(batch, self._time_ns)
        kinds = data[::EVENT_BYTES]
        if _DIRECTORY_CHANGED in kinds:
            self._update_names(list(changes_in(data)))
        if made:
            self._holdings.rule_version = self.engine.directory_part(SETTINGS).rule_version
        offset = self._take(data, offset, self._entry_seq)
        while offset >= 0:
            self._apply_event(data, offset)
            offset = self._take(data, offset + EVENT_BYTES, self._entry_seq)
        if not _ORDER_EVENTS.isdisjoint(kinds):
            self._rows[ENTRY].append((self._entry_seq, log_index, self._time_ns))
        for command in made:
            self._write_command(command, _APPLIED)
        if made:
            self._fee_accounts = FeeAccounts(self.engine)
            self._update_fast_path()
        # These follow all other movements of the entry.
        if made or self._has_other_cause:
            account_ids: Iterable[int] = self._names.account_ids
            if not self._cause:
                account_ids = moved_by([one.text for one in made], self._names.account_ids)
            for account_id in account_ids:
                self._holdings.write_difference(account_id, "DEPOSIT" if made else self._cause)
        elif self._cause:
            self._holdings.write_split(self._split_ids, self._cause)
        self._cause, self._has_other_cause, self._split_ids = "", False, set()

    def _update_names(self, changes: list[Change]) -> None:
        changes = [
            one for one in changes if one.rows is not ChangedRows.TICKS
        ]  # No table has ticks.
        part = self._read_rows(changes)
        self._names = copy(self._names)  # The fast path empties its cache for another object.
        self._names.update(part)
        self._rows[ISIN] += isin_rows(part, self._day)
        changed = [one.instrument_id for one in part.instruments]
        self._holdings.take_factors(self._names.factors, changed=changed)
        self._stale.note_directory(part)
        self._marks.note(changed)
        self._name_changes += changes
        self._update_fast_path()

    def _read_rows(self, changes: list[Change]) -> Directory:
        """Return the changed rows, but only the users of the sessions among them."""
        wanted = changed_rows(changes)
        if wanted is None:
            return self.engine.directory()
        return self.engine.directory_part(
            msgspec.structs.replace(wanted, user_ids=(), also=wanted.also | Also.OWNERS)
        )

    def _apply_event(self, data: bytes, offset: int) -> None:
        """The general path, which defines what each event means for the tables."""
        kind = data[offset]
        if kind in _ORDER_EVENTS:
            if row := self._apply_order_event(kind, data, offset):
                self._adopt(row)
        elif kind in _ANSWERS:
            self._apply_admin_answer(unpack_event(data, offset))
            self._update_fast_path()
        elif kind in _OTHERS:
            self._apply_venue_event(unpack_event(data, offset))
            self._update_fast_path()
        elif kind == _K.CORPORATE_ACTION:
            action = action_at(data, offset)
            self._action_fields = payments.stored_fields(action, self._holdings.line)
        elif kind == _K.PAYMENT:
            payment = payment_at(data, offset)
            currency_id = self._names.currency_of[payment.instrument_id]
            self._holdings.apply_payment(payment, currency_id, self._cause)
        elif kind == _ANSWERED and self._admin.has_acts:
            for left in self._admin.left_by_act(unpack_event(data, offset)):
                self._write_command(*left)

    def _update_fast_path(self) -> None:
        self.plain.use(self._names, self._fee_accounts, self._day)

    # ---- orders

    def _apply_order_event(self, kind: int, data: bytes, offset: int) -> OrderRow | None:
        if kind == BUSTED:
            event = unpack_event(data, offset)
            order_seq = self._fills.undo(event, self._names, self._fee_accounts)
            self._marks.note([event.instrument_id])  # An order from a gap has no row that changes.
            if order_seq is None:
                return None
            row, place = self._order_row(order_seq), event.event_seq - self._entry_seq
            bust(row, data, offset)
            row.record_former_ids(event.event_seq, self._rows)
            row.last_place = place
        else:
            scales = self._names.scales.get(_INSTRUMENT_ID.unpack_from(data, offset)[0], NO_SCALES)
            event, found = self._orders.apply(data, offset, scales, self._day)
            if found is None:
                return None
            row = found
            row.record_former_ids(event.event_seq, self._rows)
            first_seq, place = row.order.first_seq, event.event_seq - self._entry_seq
            if row.order.event_seq == event.event_seq:
                row.last_place = place
            if kind == EXECUTED:
                self._fills.write(event, row, self._names)
                self._changed[first_seq] = row
                return row
            if kind in ENTERS:
                self._set_fee_account(row, data, offset, event)
        first_seq, (price, quantity) = row.order.first_seq, row.factors
        scaled = self._scaled_texts
        has_new_terms = kind in ENTERS or _adjusts_stop(event, data, offset)
        explanation = _explain(scaled, row.order.terms, row.scales) if has_new_terms else ""
        if kind in REFUSALS or is_canceled_by_limit(event):
            explanation = (
                scaled.rejection(data, offset)
                if scaled
                else refusal_at(data, offset, row.scales).text
            )
        self._changed[first_seq] = row
        reason = _REASONS[kind][event.reason] if kind in _REASONS else ""
        amount = event.qty * quantity
        if kind == _K.ORDER_REJECTED and event.event_seq == first_seq:
            row.order.reason, amount = reason, row.canceled
            if not event.topic_seq:
                self._rows[FOREIGN_ORDER].append((first_seq,))
        elif kind == _K.CANCEL_REJECTED:
            rejected = requests.rejected_change(self._entry or b"", data, offset, event, row)
            self._rows[requests.REJECTED_CHANGE].append(rejected)
        line = (
            first_seq, event.event_seq, place, event.order_id, words.ORDER_EVENTS[kind], reason,
            e4(event.price, price), amount, event.leaves_qty * quantity,
            int(event.client_seq > 0), explanation,
        )  # fmt: skip
        if event.event_seq == first_seq:
            row.entry, row.place = line, place
            self.general_orders += 1
        elif kind == CANCELED and row.order.is_over:
            row.end = line
        else:
            self._rows[EVENT].append(line)
            if kind == REPLACED:
                row.entered_seq = self._entry_seq
        return row

    def _set_fee_account(self, row: OrderRow, data: bytes, offset: int, event: Event) -> None:
        """An order that is reduced in place keeps the account that receives its fees."""
        has_terms = event.flags & _HAS_TERMS
        public_id = unpack_terms(data, offset - EVENT_BYTES).public_id if has_terms else 0
        if row.queued_as != (public_id or event.order_id):
            row.fee_account_id = self._fee_accounts.of(event.account_id)
        row.queued_as = public_id or event.order_id

    def _order_row(self, first_seq: int) -> OrderRow:
        if first_seq in self._ended:
            self._changed[first_seq] = self._ended.pop(first_seq)
        self.plain.release(first_seq)
        row = self._changed.get(first_seq) or self._orders.live(first_seq)
        return row or next(stored_orders(self.store.db, [first_seq]))

    # ---- the venue

    def _apply_venue_event(self, event: Event) -> None:
        kind = event.kind
        if kind == _K.PHASE_CHANGED:
            phase = words.PHASES[event.reason]
            self._rows[_PHASE].append((event.event_seq, event.instrument_id, self._time_ns, phase))
        elif kind == _K.SESSION_LOGGED_IN:
            gateway = f"{event.price & _U64:x}"
            self._rows[_LOGIN].append(
                (event.session_id, event.conn_epoch, self._time_ns, None, gateway)
            )
        elif kind == _K.SESSION_LOGGED_OUT:
            self._rows[_LOGOUT].append((self._time_ns, event.session_id, event.conn_epoch))
        elif kind == _K.RESTORED:
            self._write_command(self._admin.restore(), _APPLIED)
        elif kind == _K.DAY_STARTED:
            self._trading_date = event.order_id
            self._write_day(_FOR_EVER)
        elif kind == _K.DAY_ENDED:
            self._holdings.end_day(self._names.account_ids, event.order_id)
            live = self._orders.live
            self._ended |= {seq: row for seq, row in self._changed.items() if not live(seq)}
            self._ended_days += self._order_statements()
            self._write_day(event.event_seq)
            self._day, self._trading_date, self._day_seq = self._day + 1, 0, event.event_seq + 1
            self._write_day(_FOR_EVER)

    def _write_day(self, last_seq: int) -> None:
        self._rows[_DAY].append((self._day, self._trading_date, self._day_seq, last_seq))
        self._holdings.day = self._day

    def _apply_admin_answer(self, answer: Event) -> None:
        command = self._admin.answered(answer)
        if command is None:
            return
        result = _APPLIED
        if answer.kind == _K.ADMIN_REJECTED:
            # The rejections that older releases can have stored keep their general codes.
            is_exact = command.kind in payments.CAUSES or answer.reason == RejectReason.DELISTED
            result = (words.EXACT_REFUSALS if is_exact else words.REFUSALS)[answer.reason]
            if field := field_at(answer.qty, answer.bad_field):
                command.text.fields["refused_for"] = field
        elif answer.reason == KEY_REPEATED:
            command.text.fields["is_repeated"] = 1
        elif command.kind in payments.CAUSES:
            command.text.fields.update(self._action_fields)
        elif command.kind == CommandKind.SET_RULES:
            self._holdings.rule_version = answer.order_id
        elif command.text.kind in POSTINGS:
            self._holdings.post(command.text)
        elif command.text.kind in COMPUTED_CAUSES:
            self._cause = COMPUTED_CAUSES[command.text.kind]
            if command.text.kind == _SPLIT:
                self._split_orders(command.text.fields)
                self._split_ids.add(answer.order_id)
            else:
                self._has_other_cause = True
        elif command.text.kind == SET_FEES:
            self._fee_accounts.change(command.text)
        self._write_command(command, result)

    def _split_orders(self, fields: Mapping[str, object]) -> None:
        """Convert the rows of the orders that a split has left open."""
        ratio = msgspec.convert([fields["new_shares"], fields["old_shares"]], Ratio)
        for first_seq in self.plain.orders_in(fields["instrument_id"]):
            row = self._changed[first_seq] = self._order_row(first_seq)
            row.split(ratio)
            self._adopt(row)

    def _write_command(self, command: Command, result: str) -> None:
        if result == _APPLIED:
            self._stale.note_command(command.text.fields)
        fields = msgspec.json.encode(command.text.fields).decode()
        self._rows[_ADMIN].append((
            self._log_index, command.place, self._time_ns, command.sender[0], command.text.kind,
            result, fields,
        ))  # fmt: skip

    # ---- committing

    def commit(self, *, is_whole: bool = False, has_balances: bool = False) -> None:
        """Write everything up to the last entry. A whole commit also writes the balances that have
        changed without a movement, and the engine's state, from which the next start continues; it
        is forced after many events. `has_balances` writes the balances without the state.
        Raises: SettingsError if the rows differ from the engine.
        """
        is_whole |= self._state.is_overdue(self.engine.event_seq)
        # A restart must not need the entries of an earlier day, which may have expired by then.
        is_whole |= self.progress is not None and self.progress.trading_date != self._trading_date
        state = self.engine.snapshot() if is_whole else b""
        stored_seq = 0 if self.progress is None else self.progress.event_seq
        orders = self._order_statements()
        rows = [self._marks.take_changes()]
        writes_all = (is_whole or has_balances) and self._stale.hand_over(self._holdings)
        if writes_all:
            for statement in _NOW:
                self._rows[statement] = [()]
        self._holdings.check(also_write=self._names.account_ids if writes_all else ())
        if self._entry is not None:
            entry_hash = hash_of(self._entry)
        else:
            entry_hash = "" if self.progress is None else self.progress.entry_hash
        now = Progress(
            self.cluster_id,
            self._log_index,
            self.engine.event_seq,
            f"{self.engine.digest():016x}",
            self.engine.last_timestamp_ns,
            self._trading_date,
            entry_hash,
        )
        rows += sorted(self._rows.items(), key=lambda item: _SEQUENCE.index(item[0][:6]))
        rows += self._ended_days
        if self._name_changes:
            rows += self._names.rows(self._read_rows(self._name_changes))
        if has_balances and not is_whole:
            rows += balanced_rows(self._log_index)
        finish = partial(
            summarize,
            after_seq=stored_seq,
            after_index=0 if self.progress is None else self.progress.log_index,
            busted_fills=[fill_seq for _, fill_seq in self._rows[BUSTED_FILL]],
        )
        # A failed commit cannot be repeated. The store refuses that if the progress differs.
        before, self.progress = self.progress, now
        self.store.commit(before, now, chain(rows, orders), finish, snapshot=state)
        self.has_balances |= is_whole or has_balances
        if is_whole:
            self._state = StoredState(now.event_seq, len(state), self._trading_date)
            self.is_whole = True
        self._name_changes = []
        self._event_count = 0
        self._ended.clear()
        self._ended_days.clear()
        self._fills.uncommitted.clear()
        self._rows.clear()

    def _order_statements(self) -> Iterator[Statement]:
        places = self.plain.changed_places()
        self._stale.note_orders(places)
        self._marks.note(instrument_id for _, instrument_id in places)  # Trades change order rows.
        return order_statements(self._changed, self._kinds, day=self._day, day_seq=self._day_seq)


def _adjusts_stop(event: Event, data: bytes, offset: int) -> bool:
    """Whether a split or a dividend has restated an order that has a stop price."""
    if event.kind != _K.ORDER_RESTATED or event.reason not in _ADJUSTMENTS:
        return False
    return bool(event.flags & _HAS_TERMS and unpack_terms(data, offset - EVENT_BYTES).stop_price)


def _explain(scaled: AmountTexts | None, terms: OrderTerms, scales: Scales) -> str:
    """Describe the terms in the units of a scaled recording, or else in the instrument's."""
    return in_words(terms, scaled or scales)


def _take_nothing(data: bytes, offset: int, _entry_seq: int, /) -> int:
    """Replace `PlainOrders.take`, so that the general path handles every event."""
    return offset if offset < len(data) else -1
