"""Pays a cash dividend, or delists an instrument and closes its positions for cash.

Each command takes effect in one step, at most once for its idempotency key, and changes nothing if
it is rejected. The net payment counts as issued cash. A payment is not a trade, so it adds nothing
to an account's daily usage. dividend_orders.py lowers the prices of the open orders.
"""

from collections.abc import Callable
from typing import Final, NamedTuple

from oms.bounds import MATCHES_MAX, MONEY_MAX, PRICE_MAX
from oms.messages import records
from oms.messages.corporate_actions import payment_for, price_fall, price_unit
from oms.messages.enums import EventKind, LaterKind, Phase
from oms.messages.reasons import CancelReason, RejectReason
from oms.reference.admin import dividend_orders, isins, payment_keys, scale_admin
from oms.reference.admin.order_list import live_orders
from oms.reference.events.draft import Draft, executed_field
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.money import KeyedPosting, Position
from oms.reference.state import ledger
from oms.reference.state.state import Answer, Venue
from oms.reference.trading import links, phase_change, removal

_FIELDS: Final = records.pick(LaterKind.PAY_DIVIDEND, "instrument_id", "amount", "key")
_RELISTED: Final = records.pick(LaterKind.RELIST, "instrument_id")


class _Holder(NamedTuple):
    account_id: int
    position: Position
    payment: int


_Effect = Callable[[Venue, Events, Instrument, KeyedPosting], None]


def pay_dividend(venue: Venue, events: Events, record: bytes) -> Answer:
    return _apply_once(venue, events, record, _pay_dividend)


def delist(venue: Venue, events: Events, record: bytes) -> Answer:
    return _apply_once(venue, events, record, _delist)


def relist(venue: Venue, record: bytes) -> Answer:
    """Clear an instrument's delisted flag, so that it can leave the phase CLOSED again."""
    (instrument_id,) = _RELISTED.unpack(record)
    instrument = venue.instrument(instrument_id)
    if instrument is None:
        return RejectReason.UNKNOWN_ID, instrument_id
    instrument.is_delisted = False
    if isins.is_taken(venue, instrument.isin, instrument_id):
        instrument.isin = b""
    return RejectReason.NONE, instrument_id


def _apply_once(venue: Venue, events: Events, record: bytes, effect: _Effect) -> Answer:
    instrument_id, amount, key = _FIELDS.unpack(record)
    action = KeyedPosting(key, record[0], 0, instrument_id, amount, 0, 0, 0)

    def apply() -> int:
        instrument = venue.instrument(instrument_id)
        if instrument is None:
            return RejectReason.UNKNOWN_ID
        reason = _check_terms(venue, instrument, action) or _check_size(venue, instrument, action)
        if not reason:
            # Trades up to this match ID can no longer be busted.
            instrument.scaled_match_id = venue.numbers.next_match_id - 1
            effect(venue, events, instrument, action)
        return reason

    return payment_keys.once(venue, events, action, apply), instrument_id


def _check_terms(venue: Venue, instrument: Instrument, action: KeyedPosting) -> int:
    """Return the reject reason if a dividend or delisting is invalid for the instrument now."""
    if instrument.is_delisted:
        return RejectReason.DELISTED
    is_dividend = action.kind == LaterKind.PAY_DIVIDEND
    unit = price_unit(instrument.price_scale)
    is_in_range = is_dividend <= action.amount <= PRICE_MAX * unit
    if venue.refuses(key=action.key == 0, amount=not is_in_range):
        return RejectReason.BAD_VALUE
    is_changing = phase_change.has_turns_left(venue, instrument.instrument_id)
    if is_changing or not scale_admin.is_shut(venue, instrument):
        return RejectReason.NOT_IN_PHASE
    if is_dividend and instrument.reference() == 0:
        return RejectReason.NO_REFERENCE_PRICE
    if venue.refuses(amount=is_dividend and action.amount >= instrument.reference() * unit):
        return RejectReason.BAD_VALUE
    return RejectReason.NONE


def _check_size(venue: Venue, instrument: Instrument, action: KeyedPosting) -> int:
    """Return the reject reason if the action has too many orders or too much money, or NONE.

    The instrument can have at most MATCHES_MAX open orders. No payment, balance or total of issued
    cash may exceed MONEY_MAX.
    """
    instrument_id = instrument.instrument_id
    if len(live_orders(venue, instrument_id)) > MATCHES_MAX:
        return RejectReason.CAPACITY
    holders = _holders(venue, instrument, action.amount)
    issued = venue.currencies[instrument.currency_id - 1].issued
    amounts = [issued + sum(holder.payment for holder in holders)]
    for account_id, _, payment in holders:
        amounts += payment, venue.balance(account_id, instrument_id).cash + payment
    if venue.refuses(amount=any(abs(amount) > MONEY_MAX for amount in amounts)):
        return RejectReason.BAD_VALUE
    return RejectReason.NONE


def _holders(venue: Venue, instrument: Instrument, per_share: int) -> list[_Holder]:
    """Return the instrument's holders in order of account ID, each with its payment."""
    holders = []
    for account in venue.accounts:
        position = venue.position(account.account_id, instrument.instrument_id)
        if position.qty:
            payment = payment_for(position.qty, per_share, instrument.quantity_scale)
            holders.append(_Holder(account.account_id, position, payment))
    return holders


def _pay_dividend(
    venue: Venue, events: Events, instrument: Instrument, action: KeyedPosting
) -> None:
    fall = price_fall(action.amount, instrument.price_scale)
    _announce(events, instrument, action, fall)
    dividend_orders.lower_all(venue, events, instrument, amount=action.amount, fall=fall)
    _lower_prices(venue, instrument, fall)
    instrument.dividend_count = instrument.dividend_count % 0xFFFF + 1
    for holder in _holders(venue, instrument, action.amount):
        _pay(venue, events, instrument, action, holder)
        position = holder.position
        position.realised = ledger.within_money(position.realised + holder.payment)
        if venue.account_limits[holder.account_id].basis.is_active:
            position.day_cost = ledger.within_money(position.day_cost - position.qty * fall)


def _lower_prices(venue: Venue, instrument: Instrument, fall: int) -> None:
    """Lower the instrument's last, reference, band and stop-watch prices by `fall`.

    A price of 0 means none and stays 0. Every other price stays positive.
    """
    for holder, names in (
        (instrument, ("last_price", "reference_price")),
        (instrument.call, ("band_reference",)),
        (venue.stops_of(instrument.instrument_id), ("low", "high", "base")),
    ):
        for name in names:
            if price := getattr(holder, name):
                setattr(holder, name, max(price - fall, 1))


def _delist(venue: Venue, events: Events, instrument: Instrument, action: KeyedPosting) -> None:
    _announce(events, instrument, action, 0)
    _cancel_all(venue, events, instrument.instrument_id)
    for holder in _holders(venue, instrument, action.amount):
        _pay(venue, events, instrument, action, holder)
        position = holder.position
        position.realised = ledger.within_money(position.realised + holder.payment - position.cost)
        position.qty = position.cost = position.day_cost = 0
    instrument.shares_issued = 0
    instrument.is_delisted, instrument.call.halt_rank = True, 0
    phase_change.change(venue, events, instrument, Phase.CLOSED)
    # The flag is still set if the instrument was already closed and had orders for an auction.
    if instrument.is_crossable:
        instrument.is_crossable = False
        events.book_top(instrument.instrument_id)


def _cancel_all(venue: Venue, events: Events, instrument_id: int) -> None:
    """Cancel all open orders of a delisted instrument.

    Linked orders are settled only after all are canceled, so that all have the reason DELISTED.
    """
    before = events.top(instrument_id)
    for order in live_orders(venue, instrument_id):
        removal.remove(venue, order)
        removal.cancel_rest(events, order, CancelReason.DELISTED, None)
        venue.free_slot(order)
    links.settle(venue, events)
    events.book_top_if_changed(instrument_id, before)


def _announce(events: Events, instrument: Instrument, action: KeyedPosting, fall: int) -> None:
    event = Draft(
        kind=EventKind.CORPORATE_ACTION,
        reason=action.kind,
        instrument_id=instrument.instrument_id,
        order_id=action.amount,
        price=instrument.reference(),
        cl_ord_id=executed_field(action.key, fall),
    )
    events.emit(event)


def _pay(
    venue: Venue, events: Events, instrument: Instrument, action: KeyedPosting, holder: _Holder
) -> None:
    venue.balance(holder.account_id, instrument.instrument_id).cash += holder.payment
    venue.currencies[instrument.currency_id - 1].issued += holder.payment
    if holder.payment < 0:
        venue.accounts[holder.account_id - 1].may_owe = True
    event = Draft(
        kind=EventKind.PAYMENT,
        reason=action.kind,
        account_id=holder.account_id,
        instrument_id=instrument.instrument_id,
        order_id=action.amount,
        price=holder.payment,
        cl_ord_id=executed_field(action.key, holder.position.qty),
    )
    events.emit(event)
