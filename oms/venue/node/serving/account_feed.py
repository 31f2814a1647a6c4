"""Builds the responses of the account feed from the event log and the engine's views.

login_requests.py calls this module after checking the permission. A subscriber that applies a
response with `is_end` has the engine's cash, positions and open orders. Fills are derived from
their events. Other changes have no event with an amount, so the holdings are restated (README.md
explains why).
"""

from collections.abc import Iterator
from typing import Final

import msgspec

from oms.bounds import FEE_CHECK_NS, SNAPSHOT_ORDERS_MAX
from oms.messages import link, words
from oms.messages.account_feed import AccountEvent, AccountUpdate, Holdings, OpenOrder, Snapshot
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.views import AccountView, Directory, OrderView
from oms.venue.node.events.previous_day import StillIndexingError
from oms.venue.node.serving.account_cursor import Cursor, checksum_after, checksum_of
from oms.venue.node.serving.queries import FETCHING, INDEXING, CannotAnswer, Queries
from oms.venue.node.status import FENCED
from oms.wire import frames
from oms.wire.transport import topics

_decode_event = msgspec.msgpack.Decoder(AccountEvent).decode
_DIRECTIONS: Final = {"ORDER_EXECUTED": 1, "TRADE_BUSTED": -1}


class SnapshotMustWait(Exception):
    """The response would be a snapshot of the account, which the caller does not allow now."""


class _Venue:
    """The parts of the venue's reference data that the account feed uses."""

    def __init__(self) -> None:
        self.history = self.trading_date = 0
        self.codes: dict[int, str] = {}
        self.currencies: dict[str, str] = {}
        self.scales: dict[str, int] = {}
        self.fee_accounts: set[int] = set()

    def update(self, part: Directory) -> None:
        self.history = part.cluster_id ^ part.restored_ns
        self.trading_date = part.trading_date
        self.codes = {one.currency_id: one.code for one in part.currencies}
        self.fee_accounts = {one.fee_account_id for one in part.fees}
        for one in part.instruments:
            self.currencies[one.symbol] = self.codes[one.currency_id]
            if one.quantity_scale:
                self.scales[one.symbol] = one.quantity_scale
            else:
                self.scales.pop(one.symbol, None)


class AccountFeed:
    """Builds the feed responses for all accounts. Each public method can raise CannotAnswer."""

    def __init__(self, queries: Queries) -> None:
        self._queries = queries
        self._engine = queries.engine
        self._marks = queries.index.admin_marks
        self._venue = _Venue()
        self._read_at, self._read_seq = (-1, -1), -1
        # This counts the reads of an account from the engine. They are slow, so the caller limits
        # them.
        self.state_reads = 0

    def has_news(self, request: link.FollowAccount) -> bool:
        """Return whether `update` may have something to report, apart from fee income."""
        self._refresh()
        if not request.cursor:
            return True
        cursor = Cursor.unpack(request.cursor, request.account_id)
        if cursor.history != self._venue.history:
            return True
        if cursor.event_seq > self._queries.event_seq:
            return False
        last = self._engine.topic_seq(cursor.account_id, 0)
        return cursor.topic_seq < last or bool(self._causes(cursor))

    def update(
        self, request: link.FollowAccount, events_max: int, *, may_snapshot: bool = True
    ) -> AccountUpdate:
        """Return the account's changes since the request's cursor, or else a snapshot.

        Raises: SnapshotMustWait if a snapshot is needed and `may_snapshot` is false.
        """
        self._refresh()
        reason = "START"
        if request.cursor:
            reason, cursor = "RESTORED", Cursor.unpack(request.cursor, request.account_id)
            if cursor.history == self._venue.history:
                if cursor.event_seq > self._queries.event_seq:
                    raise CannotAnswer("this node is behind the cursor; use another node")
                topic = topics.executions(cursor.account_id).decode()
                found = self._queries.replay_topic(topic, cursor.topic_seq + 1, events_max)
                if not isinstance(found, link.FramesAfterGap):
                    return self._changes(cursor, found)
                reason = "EXPIRED"
        if not may_snapshot:
            raise SnapshotMustWait
        return self._snapshot(request.account_id, reason)

    def _refresh(self) -> None:
        index = self._queries.index
        if self._queries.event_log.missing:
            raise CannotAnswer(FETCHING)
        index.catch_up()
        if index.lag:
            raise CannotAnswer("this node cannot write its event log; use another node")
        version = index.reader_changes, self._marks.last_seq
        if version == self._read_at:
            return
        last_seq = self._engine.event_seq
        wanted = index.directory_changes.between(after_seq=self._read_seq, last_seq=last_seq)
        self._read_at, self._read_seq = version, last_seq
        if wanted is None:
            self._venue, wanted = _Venue(), RowSelection(also=Also.ALL_INSTRUMENTS)
        instruments = RowSelection(instrument_ids=wanted.instrument_ids, also=wanted.also)
        self._venue.update(self._engine.directory_part(instruments))

    # ---- changes

    def _changes(self, cursor: Cursor, found: link.Frames) -> AccountUpdate:
        events = [self._event(frame) for frame in found.frames]
        cursor = cursor._replace(
            topic_seq=cursor.topic_seq + len(events),
            event_seq=self._queries.event_seq if found.is_end else events[-1].event_seq,
            checksum=checksum_after(cursor.checksum, events),
        )
        causes = self._causes(cursor)
        if cursor.account_id in self._venue.fee_accounts:
            causes.add("FEES")
        # An open order keeps its fee account when the fee schedule changes, so any account may
        # receive fees. Holdings are therefore also compared periodically.
        is_old = not events or self._engine.last_timestamp_ns - cursor.checked_ns >= FEE_CHECK_NS
        if not (found.is_end and (causes or (is_old and self._venue.fee_accounts))):
            return self._response(cursor, events, is_end=found.is_end)
        holdings = self._holdings(self._account(cursor.account_id), sorted(causes) or ["FEES"])
        current = self._current_cursor(cursor.account_id, holdings)
        is_changed = current.checksum != cursor.checksum or causes & {"DEPOSIT", "NEW_DAY"}
        return self._response(current, events, holdings if is_changed else None)

    def _causes(self, cursor: Cursor) -> set[str]:
        try:
            causes = self._queries.index.causes(cursor.account_id, after_seq=cursor.checked_seq)
        except StillIndexingError:
            raise CannotAnswer(INDEXING) from None
        if cursor.trading_date != self._venue.trading_date:
            causes.add("NEW_DAY")
        return causes

    def _event(self, frame: bytes) -> AccountEvent:
        event = _decode_event(frame[frames.HEADER.size :])
        direction = _DIRECTIONS.get(event.event)
        if direction is None:
            return event
        bought = direction * (event.last_qty if event.side == "BUY" else -event.last_qty)
        return msgspec.structs.replace(
            event,
            currency=self._venue.currencies[event.symbol],
            cash_change=-bought * event.last_price - event.fee,
            position_change=bought,
        )

    # ---- the engine's state

    def _snapshot(self, account_id: int, reason: str) -> AccountUpdate:
        account = self._account(account_id)
        holdings = self._holdings(account, [])
        orders = self._orders(account) if account.live_orders <= SNAPSHOT_ORDERS_MAX else None
        snapshot = Snapshot(reason, account.live_orders, orders)
        return self._response(self._current_cursor(account_id, holdings), [], holdings, snapshot)

    def _account(self, account_id: int) -> AccountView:
        self.state_reads += 1
        account = self._engine.account(account_id)
        assert account is not None, "a user has a permission on the account"
        return account

    def _holdings(self, account: AccountView, causes: list[str]) -> Holdings:
        venue, symbol = self._venue, self._queries.symbols.symbol
        cash = {venue.codes[one.currency_id]: one.cash for one in account.balances if one.cash}
        positions = {symbol(one.instrument_id): one.qty for one in account.positions if one.qty}
        return Holdings(causes, venue.trading_date, cash, positions, venue.scales.copy())

    def _orders(self, account: AccountView) -> list[OpenOrder]:
        """Return the account's open orders, sorted by order ID.

        The engine lists orders only by session, so the likeliest sessions are searched first.
        """
        if not account.live_orders:
            return []
        found: list[OrderView] = []
        for session_id in self._active_sessions(account.account_id):
            views = self._engine.session_orders(session_id)
            found += [view for view in views if view.account_id == account.account_id]
            if len(found) == account.live_orders:
                break
        return [self._order(view) for view in sorted(found, key=lambda view: view.order_id)]

    def _active_sessions(self, account_id: int) -> Iterator[int]:
        """Yield the IDs of the sessions with open orders, those of the account's users first.

        Other users' sessions follow, because an order can outlive its user's permission on the
        account.
        """
        granted = RowSelection(account_ids=(account_id,), also=Also.GRANTEES | Also.SESSIONS)
        seen: set[int] = set()
        for wanted in (granted, RowSelection(also=Also.ACTIVE_SESSIONS)):
            sessions = self._engine.directory_part(wanted).sessions
            for one in sorted(sessions, key=lambda one: one.default_account_id != account_id):
                if one.live_orders and one.session_id not in seen:
                    seen.add(one.session_id)
                    yield one.session_id

    def _order(self, view: OrderView) -> OpenOrder:
        return OpenOrder(
            order_id=view.order_id,
            session_id=view.session_id,
            user_ref_num=view.user_ref_num,
            symbol=self._queries.symbols.symbol(view.instrument_id),
            side=words.SIDES[view.side],
            ord_type=words.ORD_TYPES[view.ord_type],
            time_in_force=words.TIMES_IN_FORCE[view.time_in_force],
            price=view.price,
            leaves_qty=view.leaves_qty,
            stop_price=view.stop_price,
            link_id=view.link_id,
            is_dormant=view.is_dormant,
        )

    def _current_cursor(self, account_id: int, holdings: Holdings) -> Cursor:
        return Cursor(
            account_id=account_id,
            history=self._venue.history,
            topic_seq=self._engine.topic_seq(account_id, 0),
            event_seq=self._queries.event_seq,
            checked_seq=self._queries.event_seq,
            checked_ns=self._engine.last_timestamp_ns,
            trading_date=holdings.trading_date,
            checksum=checksum_of(holdings),
        )

    def _response(
        self,
        cursor: Cursor,
        events: list[AccountEvent],
        holdings: Holdings | None = None,
        snapshot: Snapshot | None = None,
        *,
        is_end: bool = True,
    ) -> AccountUpdate:
        status = self._queries.status()
        if status.role == FENCED:
            raise CannotAnswer("this node is fenced; use another node")
        return AccountUpdate(
            snapshot=snapshot,
            events=events,
            holdings=holdings,
            cursor=cursor.pack(),
            topic_seq=cursor.topic_seq,
            event_seq=cursor.event_seq,
            is_end=is_end,
            leader_id=status.leader_id,
        )
