"""The checks of new orders and replaces, in the order of `RejectReason`.

Called by the matcher. Promises: changes nothing but used order rates, recent orders and the price
of an accepted sale; the first check that fails is the answer.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

from oms.bounds import DISPLAY_PART, ORDER_QTY_MAX, TIMESTAMP_MAX
from oms.messages.capacities import key_of
from oms.messages.enums import OrdType, PostOnly, SelfTrade, Side, Table, TimeInForce
from oms.messages.reasons import RejectReason
from oms.reference.checks import (
    bands,
    collateral,
    fees,
    less_risk,
    lots,
    order_value,
    peg_terms,
    phases,
    replace_type,
    stop_terms,
    ticks,
)
from oms.reference.checks.refusals import Refusal, check_price
from oms.reference.checks.restriction import check_restrictions
from oms.reference.checks.stop_terms import StopTerms
from oms.reference.codes import HIDES
from oms.reference.instrument import Instrument
from oms.reference.order import (
    CALL_TIMES,
    PEG_TYPES,
    STOP_TYPES,
    TRAILING_TYPES,
    TYPES_WITH_LIMIT,
    Order,
)
from oms.reference.records import OrderRecord
from oms.reference.state import limits
from oms.reference.state.state import Account, Session, Venue

_R: Final = RejectReason
LASTING = CALL_TIMES | {TimeInForce.DAY, TimeInForce.GTC, TimeInForce.GTD, TimeInForce.GTT}
_MARKET_TIMES = CALL_TIMES | {TimeInForce.DAY, TimeInForce.IOC, TimeInForce.FOK}
_SELF_TRADE_MODES = frozenset(int(mode) for mode in SelfTrade)
_POST_ONLY_MODES = frozenset(int(mode) for mode in PostOnly)
_SIDES = frozenset(int(side) for side in Side)
_ORD_TYPES = frozenset(int(kind) for kind in OrdType)
_TIMES_IN_FORCE = frozenset(int(tif) for tif in TimeInForce)


def worst_price(instrument: Instrument, *, side: int, ord_type: int, price: int) -> int:
    """The worst price of an order that is no stop: its limit, a collar, or in a call the band."""
    if ord_type in TYPES_WITH_LIMIT:
        return price
    band = bands.band(instrument)
    if band.low > 0 and instrument.phase in phases.COLLECTING:
        return band.high if side == Side.BUY else band.low
    return stop_terms.collar_price(instrument, side=side, reference=instrument.reference())


def check_new(
    venue: Venue, session: Session, record: OrderRecord, request: Sequence[OrderRecord]
) -> Refusal | None:
    """Why a new order is refused; None: it is accepted. `request` has all orders of its link."""
    order = check_before_funds(venue, session, record, request, None)
    if isinstance(order, Refusal):
        return order
    refusal = _check_funds(venue, order) or _check_capacity(venue, record)
    if not refusal and len(request) == 1:
        order.note_accepted(venue)
    return refusal


def check_before_funds(
    venue: Venue,
    session: Session,
    record: OrderRecord,
    request: Sequence[OrderRecord],
    ahead: Instrument | None,
) -> "Asked | Refusal":
    """Check a new order up to its funds, which a link checks for its legs together.

    `ahead` is the instrument by which the terms of a dormant leg are measured.
    """
    if record.refuse_reason:
        return Refusal(record.refuse_reason)
    if not venue.may_enter(session.user_id, record.account_id):
        return Refusal(_R.NOT_ENTITLED)
    account = venue.accounts[record.account_id - 1]
    instrument = venue.instrument(record.instrument_id)
    if instrument is None:
        return Refusal(_R.UNKNOWN_INSTRUMENT)
    side, qty = record.side, record.order_qty
    refusal = _check_entry(venue, session, account, instrument, side=side, qty=qty)
    if refusal:
        return refusal
    if side not in _SIDES:
        return Refusal(_R.BAD_SIDE)
    order = Asked(account, ahead or instrument, record, side, record.ord_type, qty, None)
    return _check_terms(venue, order) or limits.check_new(venue, session, record, request) or order


def check_replace(
    venue: Venue, session: Session, original: Order, record: OrderRecord
) -> Refusal | None:
    """Why a replace is refused; None: it is accepted. What the original holds counts as free."""
    order = check_replace_before_funds(venue, session, original, record, None)
    if isinstance(order, Refusal):
        return order
    if order.qty == 0:
        return None
    refusal = _check_funds(venue, order)
    if not refusal and original.is_peg() and original.is_hidden and not is_hiding(record):
        refusal = check_tables(
            venue, {Table.SHOWN_PEGS: _shown_pegs(venue, original.instrument_id)}
        )
    if not refusal:
        order.note_accepted(venue)
    return refusal


def check_replace_before_funds(
    venue: Venue, session: Session, original: Order, record: OrderRecord, ahead: Instrument | None
) -> "Asked | Refusal":
    """Like `check_before_funds`, for a replace."""
    if record.refuse_reason:
        return Refusal(record.refuse_reason)
    if not venue.may_enter(session.user_id, original.account_id):
        return Refusal(_R.NOT_ENTITLED)
    if record.account_id not in (0, original.account_id) and venue.has_rules_10:
        return Refusal(_R.NOT_ENTITLED)
    account = venue.accounts[original.account_id - 1]
    instrument = venue.instruments[original.instrument_id - 1]
    side, qty = original.side, max(record.order_qty - original.cum, 0)
    ord_type = replace_type.type_after(venue, original, record)
    order = Asked(account, ahead or instrument, record, side, ord_type, qty, original)
    return (
        _check_entry(venue, session, account, instrument, side=side, qty=qty, freed=original.leaves)
        or (_check_terms(venue, order) if ord_type else Refusal(_R.TYPE_CHANGED))
        or limits.take_rate(venue, session, original.account_id, is_cancel=False)
        or order
    )


class Asked(NamedTuple):
    """The order that a request would make. Shape: `qty` would be open; `original`: of a replace."""

    account: Account
    instrument: Instrument
    record: OrderRecord
    side: int
    ord_type: int
    qty: int
    original: Order | None

    def worst(self, venue: Venue) -> int:
        """The worst price at which it would trade."""
        if self.ord_type == OrdType.LIMIT:
            return self.record.price
        if self.ord_type in STOP_TYPES:
            return self.stop_terms(venue).worst
        if (
            self.ord_type == OrdType.MARKET
            and self.original is not None
            and self.only_lowers(venue)
        ):
            return self.original.price  # No limit has been checked at the present collar.
        price = self.record.price
        return worst_price(self.instrument, side=self.side, ord_type=self.ord_type, price=price)

    def valued_at(self, venue: Venue) -> int:
        """The price that counts for the limits on its value and on exposure."""
        worst = self.worst(venue)
        if self.side == Side.BUY or not venue.has_rules_10:
            return worst
        if self.ord_type in STOP_TYPES:
            return max(worst, self.stop_terms(venue).stop_price)
        is_post_only = self.record.post_only != 0
        return order_value.sale_price(venue, self.instrument, worst, is_post_only=is_post_only)

    def valuation(self, venue: Venue) -> int:
        if self.side == Side.BUY:
            return 0
        return order_value.valuation_of(venue, self.valued_at(venue), limit=self.worst(venue))

    def only_lowers(self, venue: Venue) -> bool:
        return self.original is not None and less_risk.only_lowers(
            venue, self.original, self.record
        )

    def note_accepted(self, venue: Venue) -> None:
        account_id = self.account.account_id
        if collateral.is_required(venue, account_id):
            sale_price = 0 if self.side == Side.BUY else self.valued_at(venue)
            collateral.note_accepted(venue, account_id, self.instrument.instrument_id, sale_price)

    def stop_terms(self, venue: Venue) -> StopTerms:
        return stop_terms.terms_of(
            venue, self.instrument, self.record, ord_type=self.ord_type, side=self.side,
            original=self.original,
        )  # fmt: skip


def as_asked(venue: Venue, record: OrderRecord) -> Asked:
    """The new order that a checked record asks for."""
    account = venue.accounts[record.account_id - 1]
    instrument = venue.instruments[record.instrument_id - 1]
    return Asked(account, instrument, record, record.side, record.ord_type, record.order_qty, None)


def is_hiding(record: OrderRecord) -> bool:
    return record.display == HIDES


def _check_entry(
    venue: Venue, session: Session, account: Account, instrument: Instrument, *, side: int,
    qty: int, freed: int = 0,
) -> Refusal | None:  # fmt: skip
    """Check that new orders are allowed now, and the restrictions."""
    return (
        check_kill(venue, session, account, instrument)
        or phases.check_phase(venue, instrument)
        or check_restrictions(
            venue, account.account_id, instrument.instrument_id, side=side, qty=qty, freed=freed
        )
    )


def check_kill(
    venue: Venue, session: Session, account: Account, instrument: Instrument
) -> Refusal | None:
    """Whether new orders are stopped, by an administrator or by the user."""
    is_venue_killed = venue.numbers.is_killed
    if is_venue_killed or session.is_killed or account.is_killed or instrument.is_killed:
        return Refusal(_R.ENTRY_OFF)
    if venue.users[session.user_id - 1].is_disabled:
        return Refusal(_R.ENTRY_OFF)
    if venue.is_disabled(session.user_id, account.account_id):
        return Refusal(_R.ENTRY_DISABLED)
    return None


def expires_ns(record: OrderRecord, timestamp_ns: int) -> int:
    """When an order expires; 0: it has no time of its own."""
    if record.time_in_force == TimeInForce.GTT:
        return timestamp_ns + record.expire_ns
    return record.expire_ns


def _check_terms(venue: Venue, order: Asked) -> Refusal | None:
    """Check all that depends only on the order's own terms."""
    record, instrument, ord_type = order.record, order.instrument, order.ord_type
    refusal = (
        _check_type(venue, order)
        or _check_expire_time(record, venue.numbers.last_timestamp)
        or _check_quantities(venue, order)
    )
    if refusal:
        return refusal
    price, reference = record.price, instrument.reference()
    if ord_type in STOP_TYPES:
        if is_hiding(record):
            return Refusal(_R.STOP_HIDDEN)
        refusal = stop_terms.check_stop(
            venue, instrument, record, ord_type=ord_type, side=order.side, original=order.original
        )
        terms = order.stop_terms(venue)
        price, reference = terms.worst, terms.first or terms.stop_price
    elif ord_type in PEG_TYPES:
        refusal = peg_terms.check_peg(record)
    most = instrument.in_shares(order.account.max_order_qty)
    if not refusal and record.order_qty > most and not order.only_lowers(venue):
        refusal = Refusal(_R.QUANTITY_ABOVE_MAX, needed=record.order_qty, limit=most)
    refusal = refusal or _check_limit(venue, order, price, reference)
    return refusal or _check_order_limits(venue, order)


def _check_order_limits(venue: Venue, order: Asked) -> Refusal | None:
    """Check the limits on a single new order or replace, whose other terms are valid.

    The account's limits on size, value and position do not apply if `order.only_lowers`.
    `check_order_limits` in oms/_core/checks/order_value.pxd is the counterpart.
    """
    value, most = order.valued_at(venue) * order.record.order_qty, order.account.max_order_value
    if value > most and not order.only_lowers(venue):
        return Refusal(_R.VALUE_ABOVE_MAX, needed=value, limit=most)
    # A further limit belongs above this line (docs/extending.md).
    return None


def _check_type(venue: Venue, order: Asked) -> Refusal | None:
    """Check type, time in force and options, and whether the phase takes such an order."""
    record, ord_type, tif = order.record, order.ord_type, order.record.time_in_force
    is_never = order.original is not None and tif == TimeInForce.FOK
    if ord_type not in _ORD_TYPES or tif not in _TIMES_IN_FORCE or is_never:
        return Refusal(_R.BAD_ORDER_TYPE)
    if not phases.accepts_order(venue, order.instrument, record, ord_type):
        return Refusal(_R.NOT_IN_PHASE)
    if (
        (ord_type == OrdType.MARKET and tif not in _MARKET_TIMES)
        or _are_extras_bad(record, is_market=ord_type != OrdType.LIMIT)
        or stop_terms.has_bad_fields(venue, record, ord_type, original=order.original)
    ):
        return Refusal(_R.BAD_ORDER_TYPE)
    return None


def _check_expire_time(record: OrderRecord, now_ns: int) -> Refusal | None:
    expire_ns = record.expire_ns
    if record.time_in_force not in (TimeInForce.GTD, TimeInForce.GTT):
        return Refusal(_R.EXPIRE_TIME_NOT_TAKEN) if expire_ns else None
    left_ns = expire_ns if record.time_in_force == TimeInForce.GTT else expire_ns - now_ns
    return None if 0 < left_ns <= TIMESTAMP_MAX - now_ns else Refusal(_R.BAD_EXPIRE_TIME)


def _are_extras_bad(record: OrderRecord, *, is_market: bool) -> bool:
    """Whether self-trade or post-only is invalid; post-only is for orders that may rest."""
    if record.self_trade and record.self_trade not in _SELF_TRADE_MODES:
        return True
    if record.post_only == 0:
        return False
    may_rest = record.time_in_force in LASTING and not is_market and not record.min_qty
    return record.post_only not in _POST_ONLY_MODES or not may_rest


def _check_quantities(venue: Venue, order: Asked) -> Refusal | None:
    """Check the quantity, the minimum and the part that an iceberg shows."""
    record, lot, qty = order.record, order.instrument.lot_size, order.record.order_qty
    least, shown = record.min_qty, record.display_qty
    if not 0 < qty <= ORDER_QTY_MAX:
        return Refusal(_R.BAD_QUANTITY, needed=qty, limit=ORDER_QTY_MAX)
    refusal = lots.check_lot(
        venue, order.instrument, order.account.account_id, side=order.side, order_qty=qty,
        original=order.original,
    )  # fmt: skip
    if refusal:
        return refusal
    if least > qty:
        return Refusal(_R.BAD_MIN_QTY, needed=least, limit=qty)
    if least % lot:
        return Refusal(_R.MIN_QTY_OFF_LOT, needed=least, limit=lot)
    if not shown:
        return None
    if is_hiding(record) or order.ord_type != OrdType.LIMIT or record.time_in_force not in LASTING:
        return Refusal(_R.DISPLAY_NOT_TAKEN)
    if shown > qty or shown * DISPLAY_PART < qty:
        return Refusal(_R.BAD_DISPLAY, needed=shown, limit=qty)
    return Refusal(_R.DISPLAY_OFF_LOT, needed=shown, limit=lot) if shown % lot else None


def _check_limit(venue: Venue, order: Asked, price: int, reference: int) -> Refusal | None:
    """Check the limit price, also a stop order's, and its collar around `reference`."""
    instrument = order.instrument
    if order.ord_type not in TYPES_WITH_LIMIT:
        return None if reference else Refusal(_R.NO_REFERENCE_PRICE)
    refusal = check_price(instrument, price, bad=_R.BAD_PRICE, off_tick=_R.PRICE_OFF_TICK)
    bps, collar_ticks = instrument.price_collar_bps, instrument.price_collar_ticks
    if refusal or not reference or not (bps or collar_ticks):
        return refusal
    distance = stop_terms.collar_distance(instrument, reference, bps, collar_ticks)
    limit = reference + distance if order.side == Side.BUY else reference - distance
    if price <= limit if order.side == Side.BUY else price >= limit:
        return None
    if venue.has_rules_9:
        limit = (ticks.price_floor if order.side == Side.BUY else ticks.price_ceil)(
            instrument, limit
        )
        reference = -reference if order.ord_type in STOP_TYPES else reference
    return Refusal(_R.PRICE_COLLAR, needed=price, had=reference, limit=limit)


def _check_funds(venue: Venue, order: Asked) -> Refusal | None:
    """Check shares, position limit, exposure and cash, after the original's are released."""
    account, instrument, side, qty = order.account, order.instrument, order.side, order.qty
    position = venue.position(account.account_id, instrument.instrument_id)
    original, value = order.original, order.worst(venue) * qty
    freed, freed_value, freed_fee, carry = 0, 0, 0, 0
    if original is not None:
        freed, freed_value = original.leaves, original.counted_price() * original.leaves
        freed_fee, carry = original.fee_held, original.fee_carry if original.fees else 0
    free = position.qty - position.held_qty + freed
    if side == Side.SELL and qty > free and venue.has_rules_9:
        return Refusal(_R.INSUFFICIENT_SHARES, needed=qty, had=max(free, 0))
    if side == Side.BUY:
        needed = position.qty + position.open_buy_qty + qty - freed
        limit = instrument.in_shares(account.long_limit)
    else:
        needed = position.qty - position.open_sell_qty - qty + freed
        limit = -instrument.in_shares(account.short_limit)
    lowers_risk = order.only_lowers(venue)
    if (needed > limit if side == Side.BUY else needed < limit) and not lowers_risk:
        return Refusal(_R.POSITION_LIMIT, needed=needed, limit=limit)
    currency_id, added = instrument.currency_id, order.valued_at(venue) * qty - freed_value
    lowers_risk |= less_risk.only_closes(
        venue, account.account_id, instrument.instrument_id, side=side, added=qty - freed
    )
    refusal = limits.check_value(
        venue,
        account.account_id,
        side=side,
        currency_id=currency_id,
        added=added,
        lowers_risk=lowers_risk,
    )
    if not refusal and side == Side.SELL and qty > free:
        return Refusal(_R.INSUFFICIENT_SHARES, needed=qty, had=free)
    needed = value + fees.most(fees.schedule_of(venue, account.account_id), side, value, carry)
    refusal = refusal or _check_collateral(
        venue, order, qty - freed, needed - freed_value - freed_fee
    )
    if refusal or side != Side.BUY:
        return refusal
    balance = account.balances[currency_id - 1]
    cash = balance.cash - balance.hold + freed_value + freed_fee
    return Refusal(_R.INSUFFICIENT_CASH, needed=needed, had=cash) if needed > cash else None


def _check_collateral(
    venue: Venue, order: Asked, added_qty: int, added_hold: int
) -> Refusal | None:
    key, is_buy = (order.account.account_id, order.instrument.instrument_id), order.side == Side.BUY
    if not collateral.is_required(venue, key[0]):
        return None
    if collateral.closes(venue.position(*key), is_buy=is_buy, added=added_qty):
        return None
    if is_buy:
        return collateral.check(venue, *key, collateral.Change(buy_hold=added_hold))
    return collateral.check(venue, *key, collateral.Change(0, added_qty, order.valued_at(venue)))


def _check_capacity(venue: Venue, record: OrderRecord) -> Refusal | None:
    """Check that the tables that a new order needs have room."""
    instrument_id = record.instrument_id
    tables = {Table.ORDERS: len(venue.live)}
    if (record.account_id, instrument_id) not in venue.positions:
        tables[Table.POSITIONS] = len(venue.positions)
    if record.ord_type in STOP_TYPES:
        tables[Table.STOPS], trailing = stop_places(venue, instrument_id)
        if record.ord_type in TRAILING_TYPES:
            tables[Table.TRAILING_STOPS] = trailing
    elif record.ord_type in PEG_TYPES:
        tables[Table.PEGS] = sum(len(pegs.orders) for pegs in venue.pegs)
        if not is_hiding(record):
            tables[Table.SHOWN_PEGS] = _shown_pegs(venue, instrument_id)
    return check_tables(venue, tables)


def stop_places(venue: Venue, instrument_id: int) -> tuple[int, int]:
    """The places taken by stop orders and by trailing ones. Dormant legs have theirs already."""
    stops, legs = venue.stops_of(instrument_id), venue.instruments[instrument_id - 1].dormant.legs
    trailing = sum(order.trail > 0 for order in (*stops.parked.values(), *legs.values()))
    return stops.count + sum(leg.is_waiting() for leg in legs.values()), trailing


def _shown_pegs(venue: Venue, instrument_id: int) -> int:
    return sum(not order.is_hidden for order in venue.pegs_of(instrument_id).orders.values())


def check_tables(venue: Venue, tables: dict[Table, int]) -> Refusal | None:
    """Refuse with the first table that is full, given the number of entries in each."""
    for table, count in tables.items():
        capacity = getattr(venue.capacities, key_of(table))
        if count >= capacity:
            return Refusal(_R.CAPACITY, needed=venue.table_code(table), limit=capacity)
    return None
