"""Deposits, withdrawals and transfers.

Called by the administration. Promises: a refused posting changes nothing; a repeated one (same key,
same content) is accepted and changes nothing.
"""

from collections.abc import Callable

from oms.bounds import MONEY_MAX
from oms.messages import records
from oms.messages.enums import CommandKind
from oms.messages.reasons import RejectReason
from oms.reference.admin import payment_keys
from oms.reference.checks import collateral
from oms.reference.events.order_events import Events
from oms.reference.money import Balance, KeyedPosting, Position
from oms.reference.state import ledger, movements
from oms.reference.state.state import Answer, Venue
from oms.reference.trading import day_basis

_FIELDS = records.pick(
    CommandKind.DEPOSIT_SHARES, "account_id", "instrument_id", "amount", "key", "to_account_id",
    "currency_id", "cost",
)  # fmt: skip


def post(venue: Venue, events: Events, kind: int, record: bytes) -> Answer:
    """Apply a deposit, withdrawal or transfer, once for each key."""
    (account_id, instrument_id, amount, key, to_account_id, currency_id,
     cost) = _FIELDS.unpack(record)  # fmt: skip
    is_money = kind == CommandKind.DEPOSIT_CASH or (
        kind == CommandKind.TRANSFER and instrument_id == 0
    )
    if is_money and currency_id == 0:
        currency_id = 1
    posting = KeyedPosting(
        key, kind, account_id, instrument_id, amount, to_account_id, cost, currency_id
    )
    apply: Callable[[Venue, KeyedPosting], int] = _deposit_shares
    if kind == CommandKind.TRANSFER:
        apply = _transfer
    elif kind == CommandKind.DEPOSIT_CASH:
        apply = _deposit_cash
    return payment_keys.once(venue, events, posting, lambda: apply(venue, posting)), account_id


def _deposit_cash(venue: Venue, posting: KeyedPosting) -> int:
    account, currency = venue.account(posting.account_id), venue.currency(posting.currency_id)
    if account is None or currency is None:
        return RejectReason.UNKNOWN_ID
    balance = account.balances[posting.currency_id - 1]
    amount = posting.amount
    is_too_much = max(balance.cash, currency.issued) + amount > MONEY_MAX
    is_bad = amount == 0 or (amount > 0 and is_too_much)
    if venue.refuses(cost=posting.cost, to_account_id=posting.to_account_id, amount=is_bad):
        return RejectReason.BAD_VALUE
    available = collateral.buying_power(venue, posting.account_id, posting.currency_id)
    if amount < 0 and -amount > available:
        return RejectReason.AMOUNT_UNAVAILABLE
    balance.cash += amount
    currency.issued += amount
    return RejectReason.NONE


def _deposit_shares(venue: Venue, posting: KeyedPosting) -> int:
    instrument = venue.instrument(posting.instrument_id)
    if venue.account(posting.account_id) is None or instrument is None:
        return RejectReason.UNKNOWN_ID
    if instrument.is_delisted:
        return RejectReason.DELISTED
    position = venue.position(posting.account_id, posting.instrument_id)
    amount, cost = posting.amount, posting.cost
    is_too_much = max(position.qty, instrument.shares_issued) + amount > MONEY_MAX
    is_cost_bad = cost != 0 and (amount < 0 or not 0 < cost <= MONEY_MAX)
    is_bad = amount == 0 or (amount > 0 and is_too_much)
    if venue.refuses(
        to_account_id=posting.to_account_id, currency_id=posting.currency_id, cost=is_cost_bad,
        amount=is_bad,
    ):  # fmt: skip
        return RejectReason.BAD_VALUE
    if amount < 0 and not _may_take_shares(venue, posting, -amount):
        return RejectReason.AMOUNT_UNAVAILABLE
    if not _is_room_for(venue, posting.account_id, posting.instrument_id):
        return RejectReason.CAPACITY
    position = venue.positions.setdefault((posting.account_id, posting.instrument_id), Position())
    sender, recipient = (0, posting.account_id) if amount > 0 else (posting.account_id, 0)
    movements.note_shares(
        venue, posting.instrument_id, sender=sender, recipient=recipient, shares=abs(amount),
        cost=cost,
    )  # fmt: skip
    if amount > 0:
        ledger.move(position, amount, cost)
    else:
        ledger.carry_out(position, -amount)
    day_basis.follow_quantity(
        venue, posting.account_id, posting.instrument_id, qty_before=position.qty - amount
    )
    instrument.shares_issued += amount
    return RejectReason.NONE


def _transfer(venue: Venue, posting: KeyedPosting) -> int:
    source, target = venue.account(posting.account_id), venue.account(posting.to_account_id)
    if source is None or target is None:
        return RejectReason.UNKNOWN_ID
    if posting.instrument_id and venue.instrument(posting.instrument_id) is None:
        return RejectReason.UNKNOWN_ID
    if posting.instrument_id == 0 and venue.currency(posting.currency_id) is None:
        return RejectReason.UNKNOWN_ID
    if venue.refuses(amount=posting.amount <= 0, cost=posting.cost, to_account_id=source is target):
        return RejectReason.BAD_VALUE
    if posting.instrument_id:
        return _transfer_shares(venue, posting)
    place = posting.currency_id - 1
    return _transfer_cash(venue, source.balances[place], target.balances[place], posting)


def _transfer_cash(venue: Venue, source: Balance, target: Balance, posting: KeyedPosting) -> int:
    amount = posting.amount
    if venue.refuses(amount=target.cash + amount > MONEY_MAX):
        return RejectReason.BAD_VALUE
    if amount > collateral.buying_power(venue, posting.account_id, posting.currency_id):
        return RejectReason.AMOUNT_UNAVAILABLE
    source.cash -= amount
    target.cash += amount
    return RejectReason.NONE


def _transfer_shares(venue: Venue, posting: KeyedPosting) -> int:
    instrument_id, amount = posting.instrument_id, posting.amount
    if venue.instruments[instrument_id - 1].is_delisted:
        return RejectReason.DELISTED
    source = venue.position(posting.account_id, instrument_id)
    target_qty = venue.position(posting.to_account_id, instrument_id).qty
    if venue.refuses(currency_id=posting.currency_id, amount=target_qty + amount > MONEY_MAX):
        return RejectReason.BAD_VALUE
    if not _may_take_shares(venue, posting, amount):
        return RejectReason.AMOUNT_UNAVAILABLE
    if not _is_room_for(venue, posting.to_account_id, instrument_id):
        return RejectReason.CAPACITY
    target = venue.positions.setdefault((posting.to_account_id, instrument_id), Position())
    movements.note_shares(
        venue, instrument_id, sender=posting.account_id, recipient=posting.to_account_id,
        shares=amount, cost=0,
    )  # fmt: skip
    ledger.move(target, amount, ledger.carry_out(source, amount))
    day_basis.follow_quantity(
        venue, posting.account_id, instrument_id, qty_before=source.qty + amount
    )
    day_basis.follow_quantity(venue, posting.to_account_id, instrument_id, qty_before=target_qty)
    return RejectReason.NONE


def _may_take_shares(venue: Venue, posting: KeyedPosting, shares: int) -> bool:
    key = posting.account_id, posting.instrument_id
    position = venue.position(*key)
    is_free = shares <= position.qty - position.held_qty
    return is_free and not collateral.needs_shares(venue, *key, shares)


def _is_room_for(venue: Venue, account_id: int, instrument_id: int) -> bool:
    assert venue.capacities is not None, "admin records are ignored before genesis"
    is_known = (account_id, instrument_id) in venue.positions
    return is_known or len(venue.positions) < venue.capacities.positions_max
