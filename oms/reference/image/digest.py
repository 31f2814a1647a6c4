"""Hashes the canonical state.

Called by the engine and by the scrub. Promises: the same words as `oms/_core/image/digest.pxd`, in
the same order.
"""

from collections.abc import Iterable, Iterator
from dataclasses import fields
from operator import attrgetter

import msgspec

from oms.bounds import OUTCOME_WINDOW
from oms.messages.enums import CredentialKind, OrdType, Side
from oms.messages.limits.table import APPENDED, OF_OFFICERS
from oms.messages.rule_versions import RULES_GROWTH, RULES_LASTING_KEYS
from oms.messages.signed import CLIENT_ORDER_ID_BYTES_MAX, ECHO_BYTES_MAX
from oms.reference.checks import officer_limits
from oms.reference.checks.stop_terms import waits_for_rise
from oms.reference.client_order_ids import ClientOrderIds
from oms.reference.events.order_sums import at_fill
from oms.reference.hashing import finish, mix, words_of
from oms.reference.instrument import Instrument, Pegs, Stops
from oms.reference.limit_state import Limits
from oms.reference.money import KeyedPosting, Movement, Position
from oms.reference.order import Order
from oms.reference.state.delivery import Delivery, LastReports
from oms.reference.state.fix_numbers import FixNumbers
from oms.reference.state.state import Account, Session, Venue
from oms.reference.users import Participant, User

COLLAR_IN_TICKS = 1 << 30  # bit of a collar in ticks, not basis points
_DELIVERY_WORDS = attrgetter(*(one.name for one in fields(Delivery)))
_REPORT_WORDS = attrgetter(*(one.name for one in fields(LastReports)))
_FIX_NUMBER_WORDS = attrgetter(*(one.name for one in fields(FixNumbers)))
_NAME_BYTES = 32
_WORD = (1 << 64) - 1


def state_digest(venue: Venue) -> int:
    """Hash of everything that decides what happens next."""
    lanes = [1, 2, 3, 4]
    mix(lanes, list(_state_words(venue)))
    return finish(lanes)


def _state_words(venue: Venue) -> Iterator[int]:
    yield from counter_words(venue)
    yield from reversed(venue.free_slots)
    yield from _identity_words(venue)
    yield len(venue.sessions)
    for session in venue.sessions:
        yield from session_words(session)
    yield from _order_words(venue)
    yield from currency_words(venue)
    yield from day_work_words(venue)
    yield from task_words(venue)
    yield from key_words(venue, range(len(venue.keyed)))
    yield from fee_words(venue)
    yield from tick_words(venue)
    yield venue.trades_max
    yield venue.numbers.day_match_id
    first, last = trade_range(venue)
    yield from trade_words(venue, range(first, last + 1))
    yield from movement_words(venue, venue.movements)
    if venue.capacities is not None:
        yield from venue.default_limits
        for limits in (*venue.account_limits, *venue.session_limits):
            yield from limits_words(limits)
    ids = venue.client_order_ids
    if ids.highest:
        yield from id_counter_words(ids)
        yield from reversed(ids.free)
        yield from id_words(ids, range(1, ids.highest + 1))
    yield from act_words(venue)


def key_words(venue: Venue, places: Iterable[int]) -> Iterator[int]:
    """The keys of payments in those places. From rule version 11 on, the capacities follow."""
    is_lasting = venue.numbers.rule_version >= RULES_LASTING_KEYS
    yield len(venue.keyed) if is_lasting else venue.numbers.keys_taken
    for place in places:
        yield from keyed_words(venue.keyed[place])
        if is_lasting:
            yield venue.key_times[place]
    if venue.capacities is not None and venue.numbers.rule_version >= RULES_GROWTH:
        yield from msgspec.structs.astuple(venue.capacities)
        yield from (venue.currencies_max, venue.next_trades_max)


def act_words(venue: Venue) -> Iterator[int]:
    if venue.numbers.directory_changes or venue.numbers.acts_taken:
        yield from (venue.numbers.directory_changes, venue.numbers.acts_taken)
    for act in venue.acts:
        yield from msgspec.structs.astuple(act)


def counter_words(venue: Venue) -> Iterator[int]:
    n = venue.numbers
    yield from (
        n.applied_index, n.last_timestamp, n.event_seq, n.next_order_id, n.next_match_id,
        n.trading_date, n.midnight_ns, n.is_day_open, n.sweep_slot, n.cluster_id, n.rule_version,
        n.genesis_left, n.is_killed, n.highest_slot,
    )  # fmt: skip
    yield len(venue.free_slots)
    if n.names_forgotten:
        yield from (n.names_forgotten, n.name_date)
    if n.rules_9_since_ns:
        yield n.rules_9_since_ns
    if n.rules_10_since_ns:
        yield n.rules_10_since_ns
    if n.rules_12_since_ns:
        yield n.rules_12_since_ns
    if n.rules_14_since_ns:
        yield n.rules_14_since_ns
    if n.history:
        yield from (n.history, n.restored_ns, n.first_restored_ns)


def currency_words(venue: Venue) -> Iterator[int]:
    yield len(venue.currencies)
    for currency in venue.currencies:
        yield from (*words_of(currency.code), currency.rate, currency.issued)


def day_work_words(venue: Venue) -> Iterator[int]:
    """Orders still to be restated, and an unfinished command for all instruments, if any."""
    n = venue.numbers
    yield from (n.restate_up_to, n.restate_last)
    if n.moving:
        phase_and_rank = n.moving_to | n.moving_rank << 16
        yield from (n.moving, phase_and_rank, n.moving_next, n.moving_last, n.moving_ends_ns)


def task_words(venue: Venue) -> Iterator[int]:
    """The queued work: mass cancels, then uncrosses."""
    yield len(venue.tasks)
    for t in venue.tasks:
        yield from (
            t.of_session_id, t.of_account_id, t.of_instrument_id, t.side, t.last_order_id,
            t.next_slot, t.last_slot, t.asked_by, t.conn_epoch, t.client_seq, t.user_ref_num,
            t.canceled, t.is_admin, t.is_disconnect, t.breach,
        )  # fmt: skip
        if t.is_question:
            yield from words_of(t.client_order_id.ljust(CLIENT_ORDER_ID_BYTES_MAX, b"\0"))
    yield len(venue.uncrossing)
    yield from venue.uncrossing


def fee_words(venue: Venue) -> Iterator[int]:
    yield len(venue.fees)
    for f in venue.fees:
        yield from (f.maker_rate, f.taker_rate, f.fee_account_id)


def tick_words(venue: Venue) -> Iterator[int]:
    yield len(venue.tick_tables)
    for table in venue.tick_tables:
        yield from words_of(table.name)
        yield len(table.rows)
        for row in table.rows:
            yield from (row.price, row.tick)


def trade_range(venue: Venue) -> tuple[int, int]:
    """The first and the last match that may be recorded."""
    last = venue.numbers.next_match_id - 1
    return max(venue.numbers.day_match_id, last - venue.trades_max) + 1, last


def trade_words(venue: Venue, match_ids: range) -> Iterator[int]:
    for match_id in match_ids:
        t = venue.trades.get(match_id)
        if t is None:
            continue
        yield from (t.match_id, t.price, t.qty, t.instrument_id, t.is_busted)
        if t.price_before is not None:
            yield from (t.price_before, t.is_from_call, t.is_sale_first)
        for s in (t.buy, t.sell):
            yield from (
                s.order_id, s.fee, s.fee_account_id, s.account_id, s.user_ref_num, s.session_id,
                s.side | s.is_measured << 16,
            )  # fmt: skip
            if t.price_before is not None:
                yield from (s.qty_before, s.cost_before)
            if s.is_measured or venue.account_limits[s.account_id].basis.has_measured(match_id):
                yield from (s.day_qty_before, s.day_cost_before)
            if s.entry_of in venue.instruments[t.instrument_id - 1].dormant.links:
                yield s.entry_of
            if sums := at_fill(venue, match_id, s.side):
                yield from msgspec.structs.astuple(sums)
            if s.name_root:
                yield s.name_root
                yield from _ended_words(venue.client_order_ids, s.name_root, match_id)


def movement_words(venue: Venue, movements: list[Movement]) -> Iterator[int]:
    if venue.numbers.recorded_from:
        yield venue.numbers.recorded_from
    for one in movements:
        yield from (one.match_id, one.instrument_id, one.shares, one.amount)
        yield from msgspec.structs.astuple(one.sender)
        yield from msgspec.structs.astuple(one.recipient)


def _ended_words(ids: ClientOrderIds, root: int, match_id: int) -> Iterator[int]:
    """The last id of an order that has ended, if this was its last trade."""
    if root in ids.orders or ids.names[root].last_match_id != match_id:
        return
    name = ids.names[root]
    yield from words_of(name.client_order_id.ljust(CLIENT_ORDER_ID_BYTES_MAX, b"\0"))
    if name.echo:
        yield from words_of(name.echo.ljust(ECHO_BYTES_MAX, b"\0"))


def keyed_words(k: KeyedPosting) -> Iterator[int]:
    yield from (
        k.key, k.kind, k.account_id, k.instrument_id, k.amount, k.to_account_id, k.cost,
        k.currency_id,
    )  # fmt: skip


def limits_words(x: Limits) -> Iterator[int]:
    yield from (
        x.own, x.short_sale, x.max_open_orders, x.max_exposure, x.duplicate_window_ns,
        x.order_rate, x.cancel_reserve, x.rate_window_ns, x.used_ns, x.used_orders,
        x.used_cancels, len(x.recent),
    )  # fmt: skip
    if x.short_collateral:
        yield x.short_collateral
    for row in APPENDED:
        if value := getattr(x, row.name):
            yield from (OF_OFFICERS.index(row), value)
    for r in x.recent:
        yield from (r.at_ns, r.instrument_id, r.side, r.price, r.qty)
        if r.ord_type:
            yield from (r.ord_type, r.stop_price, r.trail)
    day = msgspec.structs.astuple(x.day)
    if any(day):
        yield from day
    yield from officer_limits.digest_words(x.officer)
    if any(msgspec.structs.astuple(x.basis)):
        yield from msgspec.structs.astuple(x.basis)


def id_counter_words(ids: ClientOrderIds) -> Iterator[int]:
    yield from (ids.highest, ids.looked_at, len(ids.free))
    if ids.previous_date:
        yield ids.previous_date


def id_words(ids: ClientOrderIds, slots: range) -> Iterator[int]:
    """The client order ids in those slots, with the state of orders that are not live."""
    for slot in slots:
        name = ids.names.get(slot)
        if name is None:
            continue
        yield from (slot, name.owner, *name.key, name.fingerprint, name.root, name.trading_date)
        order, s = ids.orders.get(slot), name.summary
        if order is not None:
            yield from (order.known_id, order.value)
            if name.enter_before_ns:
                yield name.enter_before_ns
            if name.expire_date:
                yield name.expire_date
        elif name.root == slot:
            yield from (
                s.order_id, s.value or name.meant_root, s.account_id, s.instrument_id, s.side,
                s.ord_type, s.time_in_force, s.price, s.order_qty, s.traded, s.status, s.reason,
                name.enter_before_ns,
            )  # fmt: skip
            if s.scale_mark:
                yield s.scale_mark
            yield from words_of(name.asked)
            if name.repeats_echo:
                yield from words_of(name.echo.ljust(ECHO_BYTES_MAX, b"\0"))


def _identity_words(venue: Venue) -> Iterator[int]:
    yield len(venue.instruments)
    for i in venue.instruments:
        yield from instrument_words(i)
        yield from print_words(venue.stops_of(i.instrument_id))
        yield from peg_words(venue.pegs_of(i.instrument_id))
    yield len(venue.participants)
    for p in venue.participants:
        yield from participant_words(p)
    yield len(venue.accounts)
    for a in venue.accounts:
        yield from account_words(a)
    yield len(venue.positions)
    for key, position in venue.positions.items():
        yield from position_words(key, position)
    yield len(venue.users)
    for u in venue.users:
        yield from user_words(u)
    grants = [(*key, bits) for key, bits in venue.grants.items() if bits]
    yield len(grants)
    for grant in grants:
        yield from grant


def instrument_words(i: Instrument) -> Iterator[int]:
    yield from (
        i.instrument_id, *words_of(i.symbol), i.lot_size, i.tick_size, i.reference_price,
        i.last_price, _collar_word(i.price_collar_bps, i.price_collar_ticks),
        _collar_word(i.market_collar_bps, i.market_collar_ticks), i.phase, i.price_scale,
        i.currency_id, i.shares_issued, i.topic_seq, i.is_killed, i.restriction, i.tick_table,
        i.is_crossable, i.call.ends_ns,
        i.call.stage, i.call.next_phase, i.call.price, i.call.volume, i.call.said_price,
        i.call.said_volume, i.call.said_imbalance, i.call.static_bps, i.call.dynamic_bps,
        i.call.pause_ns, i.call.band_reference, i.call.is_extended, i.call.clamp,
    )  # fmt: skip
    if i.call.first_match_id:
        yield from (i.call.first_match_id, i.call.standing)
    if i.call.delayed_phase or i.call.halt_rank:
        yield from (i.call.delayed_phase, i.call.halt_rank)
    if i.quantity_scale or i.scaled_match_id:
        yield from (i.quantity_scale, i.scaled_match_id)
    for change in i.earlier_scales:
        yield from change
    yield from words_of(i.isin)
    if i.new_shares != i.old_shares:
        yield i.new_shares << 32 | i.old_shares
    if i.is_delisted or i.dividend_count:
        yield from (i.is_delisted, i.dividend_count)
    if i.dormant.released:
        yield from (len(i.dormant.released), next(iter(i.dormant.released)))


def _collar_word(bps: int, ticks: int) -> int:
    return COLLAR_IN_TICKS + ticks if ticks else bps


def print_words(s: Stops) -> Iterator[int]:
    """The trade prices not yet compared with an instrument's stop orders."""
    yield from (s.low, s.high, s.base)


def peg_words(p: Pegs) -> Iterator[int]:
    """The progress of an instrument's pass over its pegs; nothing without pegs."""
    if p.orders:
        yield from (*p.noted, p.next_id, p.is_due_again)


def participant_words(p: Participant) -> Iterator[int]:
    yield from (p.participant_id, *words_of(p.name))


def account_words(a: Account) -> Iterator[int]:
    first, *others = a.balances
    yield from (
        a.account_id, a.participant_id, *words_of(a.firm), first.cash, first.hold, a.max_order_qty,
        a.max_order_value, a.long_limit, a.short_limit, a.topic_seq, a.owner_group, a.self_trade,
        a.is_killed, a.fee_schedule, a.may_owe,
    )  # fmt: skip
    for balance in others:
        yield from (balance.cash, balance.hold)
    if a.name.strip(b"\0"):
        yield from words_of(a.name)
    for balance in a.balances:
        if balance.day_loss or balance.day_value:
            loss, value = balance.day_loss, balance.day_value
            yield from (loss & _WORD, loss >> 64, value & _WORD, value >> 64)


def position_words(key: tuple[int, int], position: Position) -> Iterator[int]:
    yield from (
        *key, position.qty, position.open_buy_qty, position.open_sell_qty, position.held_qty,
        position.restriction,
        position.cost, position.realised,
    )  # fmt: skip
    if position.day_cost:
        yield position.day_cost
    if position.sale_price:
        yield position.sale_price


def user_words(u: User) -> Iterator[int]:
    yield from (
        u.user_id, u.participant_id, *words_of(u.name), *words_of(u.salt), *words_of(u.key_hash),
    )  # fmt: skip
    if u.lost_key_date:
        yield u.lost_key_date
    if u.names_of or u.others or u.credential_kind != CredentialKind.OUCH_PASSWORD:
        yield from (u.names_of, u.credential_kind)
        for place, credential in sorted(u.others.items()):
            yield from (place, credential.kind)
            yield from (*words_of(credential.salt), *words_of(credential.verifier))
    if u.is_disabled or u.login_epoch:
        yield from (u.is_disabled, u.login_epoch)


def session_words(s: Session) -> Iterator[int]:
    yield from (
        s.session_id, s.user_id, s.protocol, s.default_account_id, s.conn_epoch, s.is_logged_in,
        s.login_nonce, s.gateway_id, s.client_seq, s.out_seq,
        s.last_user_ref_num | s.older_user_ref_num << 32, s.live_orders, s.options, s.is_killed,
    )  # fmt: skip
    numbers = (s.client_msg_seq | s.login_msg_seq << 32, s.login_out_seq, s.began_ns)
    if any(numbers):
        yield from numbers
    if s.version or s.time_digits or s.settings or s.name.strip(b"\0"):
        yield s.version | s.time_digits << 8 | s.settings << 32
        yield from words_of(s.name.ljust(_NAME_BYTES, b"\0"))
    fix_days = (*_REPORT_WORDS(s.reports), *_FIX_NUMBER_WORDS(s.fix_numbers), s.rejected_nonce)
    for place, word in enumerate((*_DELIVERY_WORDS(s.delivery), s.grace_until_ns, *fix_days)):
        if word:
            yield from (place, word)
    for client_seq in range(max(1, s.client_seq - OUTCOME_WINDOW + 1), s.client_seq + 1):
        yield s.window.get(client_seq, 0)


def _order_words(venue: Venue) -> Iterator[int]:
    yield len(venue.live)
    for book in venue.books:
        for o in book.orders():
            yield from order_words(venue, o)
    for stops in venue.stops:
        for o in in_their_places(stops):
            yield from order_words(venue, o)
    for pegs in venue.pegs:
        for o in pegs.orders.values():
            if not o.pegged_price:
                yield from order_words(venue, o)
    for instrument in venue.instruments:
        for o in instrument.dormant.orders():
            yield from order_words(venue, o)


def in_their_places(stops: Stops) -> list[Order]:
    """Stop orders by trigger and side, the nearest first; trailing ones; then elected ones."""
    return [*sorted(stops.parked.values(), key=_place_of_stop), *stops.queue]


def _place_of_stop(o: Order) -> tuple[bool, int, bool, int]:
    is_buy = o.side == Side.BUY
    price = o.stop_price if waits_for_rise(o.side, o.trigger) else -o.stop_price
    return (o.trail > 0, o.trigger, not is_buy, 0 if o.trail else price)


def order_words(venue: Venue, o: Order) -> Iterator[int]:
    yield from (
        o.order_id, o.slot, o.session_id, o.user_ref_num, o.account_id, o.instrument_id, o.side,
        o.time_in_force, o.price, o.leaves, o.cum, o.capacity, o.cross_type, *words_of(o.firm),
        o.expires_ns, o.reserve, o.peak, o.public_id, o.ord_type == OrdType.MARKET, o.is_hidden,
    )  # fmt: skip
    if o.name_slot:
        yield from (
            o.name_slot,
            *words_of(o.client_order_id.ljust(CLIENT_ORDER_ID_BYTES_MAX, b"\0")),
            o.last_match_id,
        )
    if o.echo:
        yield from words_of(o.echo.ljust(ECHO_BYTES_MAX, b"\0"))
    if o.fees:
        yield from (
            o.fees.maker_rate, o.fees.taker_rate, o.fees.fee_account_id, o.fee_carry, o.fee_held,
        )  # fmt: skip
    yield from words_of(o.entered_terms())
    if o.is_waiting():
        yield from (
            o.ord_type, o.stop_price, o.trigger, o.self_trade, o.is_elected, o.trail, o.first_stop,
        )  # fmt: skip
    if o.is_peg():
        yield from (o.ord_type, o.peg_offset, o.self_trade, o.pegged_price)
    if o.link_id:
        yield from (o.link_id, venue.link_of(o).closes)
        if venue.has_rules_10:
            yield from (venue.link_of(o).opened, venue.link_of(o).entry_price, o.given_stop)
    if o.sums is not None:
        yield from msgspec.structs.astuple(o.sums)
    if o.valuation:
        yield from (3, o.valuation)
    if o.must_close:
        yield 2
    if o.is_dormant:
        yield 1
