"""Carries out the counterparty's actions: reads the venue, plans, sends, and confirms the result.

Called by `interface.py` and `rules.py`. An order is planned for one view of its instrument, and the
leader appends it only if that view is still current. Otherwise the action is planned again. The
result of an action is always taken from the venue's events.
"""

import contextlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from typing import Final, Protocol

from msgspec.structs import replace

from oms.admin import reserved_account
from oms.admin.capacity import check_capacity
from oms.admin.instruments import UNSIGNED
from oms.admin.names import Names
from oms.admin.operation import Facts
from oms.admin.requests import Asks, RequestRefused
from oms.admin.session import AdminRejected, AdminSession
from oms.admin.wanted import rows_named_by
from oms.bounds import EVENT_BYTES
from oms.errors import CommandRejected, OutcomeUnknown
from oms.messages import admin_commands as ac
from oms.messages import link, views
from oms.messages.commands import NewOrder
from oms.messages.directory_parts import SETTINGS, Also, RowSelection
from oms.messages.enums import EventKind, OrdType
from oms.messages.event_records import unpack_event
from oms.messages.reasons import RejectReason
from oms.messages.refusals import refusal_at
from oms.testvenue.counterparty import checks, funding
from oms.testvenue.counterparty.amounts import Amount
from oms.testvenue.counterparty.checks import Planned, Scene
from oms.testvenue.counterparty.results import READ, Cause, CounterpartyRejected, invalid, rejected
from oms.testvenue.counterparty.rows import instrument_of, rows_of, user_of
from oms.testvenue.counterparty.session import CounterpartySession
from oms.testvenue.counterparty.tracker import Execution, Tracked, Tracker
from oms.testvenue.faults.kinds import REASONS, Target

BUSY_NS: Final = 10_000_000_000  # An action is planned again for at most this long.
STALE_REJECTIONS_MAX: Final = 3  # A rejection for a view that has changed is checked this often.
_YES, _NO, _PRINCIPAL = b"YNP"


class Host(Protocol):
    """The venue of a counterparty: a data directory, or a market in this process."""

    @property
    def asks(self) -> Asks:
        """The connections to the nodes."""

    def administrator(self) -> AdminSession:
        """Return the administrator's session, which creates the reserved account."""

    def locked(self) -> AbstractContextManager[None]:
        """Exclude the actions of other processes, and a reset."""

    def reject_request(self, user: str, order: Target, *, of: str, reason: str) -> None:
        """Inject the fault that rejects the next cancel or replace of an order."""

    def note_order(self, order_ids: list[int], order: Target) -> None:
        """Tell the faults that wait for the order that has had these IDs its present names."""

    def has_rule_rejection(self, order_ids: list[int]) -> bool:
        """Whether a standing rule has injected its fault for the order that has had these IDs."""

    def note_rule_rejection(self, order_id: int) -> None:
        """Record that a standing rule has injected its fault for an order."""

    def drop_cancel_rejections(self, order_ids: list[int]) -> None:
        """Remove the faults that wait for the cancel of the order that has had these IDs."""

    def monotonic_ns(self) -> int:
        """Read the clock."""

    def sleep(self, seconds: float) -> None:
        """Let time pass."""


class Actions:
    """`tracker` may come from an earlier instance for the same venue."""

    def __init__(self, host: Host, tracker: Tracker | None = None) -> None:
        self.host = host
        self.tracker = tracker or Tracker()
        self._session = CounterpartySession(
            host.asks, monotonic_ns=host.monotonic_ns, sleep=host.sleep
        )

    def fill(self, order: Tracked, amount: Amount, *, triggers_stops: bool) -> list[Execution]:
        """Trade with the order, and return its new fills."""
        state, what = order.state, f"cannot fill order {order.state.order_id}"

        def plan(scene: Scene) -> list[Planned]:
            checks.check_open(state, what)
            return [
                checks.plan_fill(
                    scene, view, state.order_qty, amount, triggers_stops=triggers_stops
                )
                for view in scene.orders
                if view.order_id == state.order_id
            ]

        with self.host.locked():
            own = self._enter(state.instrument_id, plan, what)
        if not own.fills:
            raise rejected(
                Cause.PRICE_BAND,
                what=what,
                why="the order's price is outside the instrument's price band",
                do="widen the band, or use a price within it",
            )
        matches = {fill.match_id for fill in own.fills}
        fills = [fill for fill in order.fills if fill.match_id in matches]
        if len(fills) != len(matches):
            raise OutcomeUnknown(
                what=f"the counterparty's order {own.state.order_id} traded with another order",
                why=f"it was meant for order {state.order_id}, and has the trades {matches}",
                do="this is a bug in Quorate; please report it",
                read=READ,
            )
        return fills

    def quote(
        self, symbol: str, levels: Sequence[tuple[Amount, Amount]], *, is_buy: bool
    ) -> list[Tracked]:
        """Enter resting orders, all or none, and return them in the order of `levels`."""
        what = f"cannot place {'a bid' if is_buy else 'an offer'} in {symbol}"
        placed: dict[int, Tracked] = {}
        with self.host.locked():
            self.refresh()
            number = self._instrument_id(symbol)
            quotes = checks.plan_quotes(self._look(number), levels, is_buy=is_buy, what=what)
            # The most aggressive price is the one that a collar rejects, so it is entered first.
            sign = -1 if is_buy else 1
            try:
                for at in sorted(range(len(quotes)), key=lambda at: sign * quotes[at].price):
                    placed[at] = self._enter(
                        number, _quoting(levels[at], what, is_buy=is_buy), what
                    )
            except CommandRejected:
                self._cancel_all(list(placed.values()))
                raise
        return [placed[at] for at in range(len(quotes))]

    def withdraw(self, symbol: str) -> int:
        """Cancel the counterparty's own orders, and return their number."""
        with self.host.locked():
            self.refresh()
            number = self._instrument_id(symbol) if symbol else 0
            own = [
                order
                for order in self.tracker.all()
                if order.state.session_id == self.tracker.own_session_id
                and not order.state.is_over
                and number in {0, order.state.instrument_id}
            ]
            return self._cancel_all(own)

    def cancel(self, order: Tracked) -> None:
        with self.host.locked():
            self._cancel(order)

    def bust(self, order: Tracked, index: int) -> Execution:
        with self.host.locked():
            directory = self.refresh()
            what = f"cannot bust a fill of order {order.state.order_id}"
            fill = self._own_fill(order, index, what)
            why = f"trade {fill.match_id} is already busted"
            if not fill.is_busted:
                self._log_in(directory)
                try:
                    self._session.execute(ac.BustTrade(*UNSIGNED, fill.match_id))
                except AdminRejected as error:
                    if error.reason is RejectReason.UNKNOWN_ID:
                        why = (
                            f"trade {fill.match_id} is from before a new day, a reset, a split, a"
                            " dividend or a delisting"
                        )
                    elif error.reason is not RejectReason.ALREADY_BUSTED:
                        raise
                else:
                    self.catch_up()
                    return fill
        raise rejected(Cause.NOT_BUSTABLE, what=what, why=why, do="choose another fill")

    def reject_request(self, order: Tracked, *, of: str, reason: str) -> None:
        """`of` is "cancel" or "replace"."""
        if reason.upper() not in REASONS:
            why = f"{reason!r} is not one of {', '.join(REASONS)}"
            raise invalid("the reason is invalid", why)
        self.refresh()
        state = order.state
        checks.check_open(state, f"cannot reject a {of} of order {state.order_id}")
        user = user_of(state.session_id, self.directory([order]))
        target = self._target_of(order)
        self.host.reject_request(user, target, of=of, reason=reason)
        # A gateway follows the order only from now on, and a replace may have come in between.
        self.refresh()
        if state.event_seq != target.event_seq:
            self.host.note_order(order.order_ids, self._target_of(order))

    def _target_of(self, order: Tracked) -> Target:
        state = order.state
        name = state.client_order_id if state.is_named else ""
        names_seq = self.tracker.names_seq
        former_names = tuple(
            former
            for former, event_seq in order.client_order_ids.items()
            if state.is_named and former != name and event_seq > names_seq
        )
        return Target(
            order_id=state.order_id,
            session_id=state.session_id,
            user_ref_num=state.user_ref_num,
            client_order_id=name,
            former_names=former_names,
            event_seq=state.event_seq,
            is_over=state.is_over,
        )

    # ---- reading

    def refresh(self) -> views.Directory:
        """Read all that was committed before the call, and return the counterparty's rows."""
        self._session.read(link.GetDirectory(linearizable=True, wanted=SETTINGS), views.Directory)
        self.catch_up()
        return self.directory()

    def directory(self, orders: Iterable[Tracked] = (), *instrument_ids: int) -> views.Directory:
        """Return the rows of the counterparty, of these orders and of these instruments."""
        return self._read_rows(rows_of(orders, *instrument_ids))

    def sessions_of(self, user: str) -> set[int]:
        """Return the IDs of a user's sessions. Raises: InvalidArgument."""

        def find(directory: views.Directory) -> set[int]:
            user_id = Names(directory).user(user).user_id
            return {one.session_id for one in directory.sessions if one.user_id == user_id}

        return self._session.with_directory(rows_named_by(None, users=[user]), find)

    def _instrument_id(self, symbol: str) -> int:
        return self._session.with_directory(
            rows_named_by(None, symbols=[symbol]),
            lambda directory: Names(directory).instrument(symbol).instrument_id,
        )

    def _read_active_rows(self, *instrument_ids: int) -> views.Directory:
        """Also return every session of the venue that has open orders."""
        wanted = rows_of((), *instrument_ids)
        return self._read_rows(replace(wanted, also=wanted.also | Also.ACTIVE_SESSIONS))

    def _read_rows(self, wanted: RowSelection) -> views.Directory:
        directory = self._session.directory(wanted)
        own = reserved_account.session_of(directory)
        self.tracker.own_session_id = own.session_id if own else 0
        return directory

    def last_event_seq(self) -> int:
        self._session.read(link.GetDirectory(linearizable=True, wanted=SETTINGS), views.Directory)
        return self._session.read(link.GetStatus(), link.Status).event_seq

    def catch_up(self) -> bytes:
        """Read the new events into the tracker. Return them, except at the first call."""
        tracker = self.tracker
        if tracker.event_seq:
            return b"".join(self._read_events())
        resting = self._open_orders(self._read_active_rows())
        tracker.event_seq = self._session.read(link.GetStatus(), link.Status).events_base
        for _ in self._read_events():
            pass
        tracker.adopt(resting)
        return b""

    def _read_events(self) -> Iterator[bytes]:
        while True:
            request = link.ReplayEvents(self.tracker.event_seq + 1)
            records = self._session.read(request, link.Records)
            self.tracker.read(records.data)
            yield records.data
            if records.is_end or not records.data:
                return

    def _open_orders(
        self, directory: views.Directory, instrument_id: int = 0
    ) -> list[views.OrderView]:
        """Return the orders of the directory's sessions, in one instrument or with 0 in all."""
        return [
            order
            for session in directory.sessions
            if session.live_orders
            for order in self._session.read(
                link.GetOpenOrders(session.session_id), link.Orders
            ).orders
            if instrument_id in {0, order.instrument_id}
        ]

    def _look(self, instrument_id: int) -> Scene:
        """Read an instrument. The view is consistent unless it has had an event meanwhile."""
        self.catch_up()
        known = self.tracker.open_in(instrument_id)
        directory = self.directory(known, instrument_id)
        orders = self._open_orders(directory, instrument_id)
        if len(orders) < len(known):  # An order may belong to another session than its events.
            directory = self._read_active_rows(instrument_id)
            orders = self._open_orders(directory, instrument_id)
        return Scene(
            self.tracker.event_seq,
            directory,
            instrument_of(instrument_id, directory),
            orders,
            self._session.read(link.GetBook(instrument_id, 1), views.BookView),
        )

    # ---- sending

    def _enter(
        self, instrument_id: int, plan: Callable[[Scene], list[Planned]], what: str
    ) -> Tracked:
        """Enter the one order that `plan` returns. It returns none for an inconsistent view."""
        self.refresh()
        deadline_ns, doubts = self.host.monotonic_ns() + BUSY_NS, 0
        while self.host.monotonic_ns() < deadline_ns:
            scene = self._look(instrument_id)
            try:
                planned = plan(scene)
            except CounterpartyRejected:
                self.catch_up()
                doubts += 1
                is_current = self.tracker.changed_seq(instrument_id) <= scene.event_seq
                if is_current or doubts > STALE_REJECTIONS_MAX:
                    raise
                continue
            if planned and (own := self._send(scene, planned[0], what)):
                return own
        raise rejected(
            Cause.BOOK_BUSY,
            what=what,
            why=f"other orders kept changing the book for {BUSY_NS / 1e9:.0f} s",
            do="use an instrument that no other program trades",
        )

    def _send(self, scene: Scene, order: Planned, what: str) -> Tracked | None:
        """Return the counterparty's accepted order, or None if nothing was entered."""
        session, instrument = self._log_in(scene.directory), scene.instrument
        account = self._session.read(link.GetAccount(session.default_account_id), views.AccountView)
        for command in funding.commands_for(order, instrument, account, session):
            self._session.execute(command)
        number = session.last_user_ref_num + 1
        new = NewOrder(
            *UNSIGNED, policy=0, user_ref_num=number, account_id=account.account_id,
            instrument_id=instrument.instrument_id, side=order.side, ord_type=OrdType.LIMIT,
            time_in_force=order.time_in_force, order_qty=order.qty, price=order.price,
            cl_ord_id=b"", firm=b"", display=_YES, capacity=_PRINCIPAL, iso=_NO, cross_type=_NO,
        )  # fmt: skip
        # An expiry comes before the commands of its entry, so the order must precede every expiry.
        before_ns = min((one.expires_ns for one in scene.orders if one.expires_ns), default=0)
        try:
            if not self._session.enter(new, event_seq=scene.event_seq, before_ns=before_ns):
                return None
        except RequestRefused as error:
            raise CommandRejected(
                what=what,
                why=f"the leader does not accept the counterparty's orders ({error})",
                do="use a test venue on one host",
                read=READ,
            ) from error
        events = self.catch_up()
        for offset in range(0, len(events), EVENT_BYTES):
            if events[offset] not in {EventKind.ORDER_ACCEPTED, EventKind.ORDER_REJECTED}:
                continue
            event = unpack_event(events, offset)
            if (event.session_id, event.user_ref_num) != (session.session_id, number):
                continue
            if event.kind == EventKind.ORDER_ACCEPTED:
                return self.tracker.by_order_id[event.order_id]
            refusal = refusal_at(
                events, offset, (instrument.price_scale, instrument.quantity_scale)
            )
            raise rejected(
                Cause.VENUE_REJECTED,
                what=what,
                why=f"the counterparty's order was rejected with {refusal.reason}: {refusal.text}",
                do="the counterparty obeys collars, kill switches and restrictions like any trader",
            )
        return None

    def _log_in(self, directory: views.Directory) -> views.SessionView:
        """Create the reserved account if necessary, and log in to the counterparty's session."""
        if reserved_account.missing(directory):  # New IDs and a free code depend on all rows.
            directory = self._session.directory(None)
            commands = reserved_account.missing(directory)
            check_capacity(Facts(directory), commands)
            administrator = self.host.administrator()
            for command in commands:
                administrator.execute(command)
            directory = self._session.read(link.GetDirectory(linearizable=True), views.Directory)
        session = reserved_account.session_of(directory)
        assert session is not None, "it exists, or it has just been created"
        self.tracker.own_session_id = session.session_id
        self._session.use(session)
        return session

    def _cancel(self, order: Tracked) -> None:
        """A replace can change the order's ID at any moment, so the cancel follows the order."""
        while True:
            directory, order_id = self.refresh(), order.state.order_id
            checks.check_open(order.state, f"cannot cancel order {order_id}")
            self._log_in(directory)
            try:
                self._session.execute(ac.AdminCancelOrder(*UNSIGNED, order_id))
            except AdminRejected:
                self.catch_up()
                if order.state.order_id == order_id and not order.state.is_over:
                    raise
            else:
                self.catch_up()
                return

    def _cancel_all(self, orders: Sequence[Tracked]) -> int:
        count = 0
        for order in orders:
            with contextlib.suppress(CounterpartyRejected):  # It has just been filled.
                self._cancel(order)
                count += 1
        return count

    def _own_fill(self, order: Tracked, index: int, what: str) -> Execution:
        if not -len(order.fills) <= index < len(order.fills):
            why = f"there is no fill {index}, because the number of fills is {len(order.fills)}"
            raise rejected(Cause.NO_FILL, what=what, why=why, do="fills are counted from 0")
        fill = order.fills[index]
        if not any(
            own.match_id == fill.match_id
            for other in self.tracker.all()
            if other.state.session_id == self.tracker.own_session_id
            for own in other.fills
        ):
            raise rejected(
                Cause.NO_FILL,
                what=what,
                why=f"trade {fill.match_id} is with another trader, whose order would change too",
                do=f"bust the trade with `oms admin bust {fill.match_id}`",
            )
        return fill


def _quoting(
    level: tuple[Amount, Amount], what: str, *, is_buy: bool
) -> Callable[[Scene], list[Planned]]:
    return lambda scene: checks.plan_quotes(scene, [level], is_buy=is_buy, what=what)
