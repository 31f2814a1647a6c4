"""Currencies, and their value in the first one.

Called by the administration, the limits and the views. Promises: rates are used only for the
exposure limit; nothing is ever exchanged.
"""

from oms.bounds import CURRENCY_RATE_MAX, CURRENCY_RATE_ONE
from oms.messages import records
from oms.messages.enums import CommandKind
from oms.messages.reasons import RejectReason
from oms.reference.money import Balance, Currency
from oms.reference.state.state import Account, Answer, Venue, check_id

_FIELDS = records.pick(CommandKind.ADD_CURRENCY, "currency_id", "code", "rate")
_LETTERS = frozenset(range(ord("A"), ord("Z") + 1))
_CODE_LETTERS = 3


def add_currency(venue: Venue, record: bytes) -> Answer:
    currency_id, code, rate = _FIELDS.unpack(record)
    known = venue.currency(currency_id)
    reason = check_id(currency_id, len(venue.currencies), venue.currencies_max)
    if known is not None and known.code not in (bytes(len(code)), code):
        reason = RejectReason.DUPLICATE_ID  # only the first one begins without a code
    if reason:
        return reason, currency_id
    others = [other.code for other in venue.currencies if other is not known]
    is_code_good = set(code[:_CODE_LETTERS]) <= _LETTERS and not code[_CODE_LETTERS]
    is_rate_good = 1 <= rate <= CURRENCY_RATE_MAX
    if currency_id == 1:
        is_rate_good = rate == CURRENCY_RATE_ONE
    if venue.refuses(code=not is_code_good or code in others, rate=not is_rate_good):
        return RejectReason.BAD_VALUE, currency_id
    if known is None:
        venue.currencies.append(Currency(code, rate))
        for account in venue.accounts:
            account.balances.append(Balance())
    else:
        known.code, known.rate = code, rate
    return RejectReason.NONE, currency_id


def exposure(venue: Venue, account: Account, *, currency_id: int = 1, added: int = 0) -> int:
    """An account's live orders' value in the first currency, plus `added` of `currency_id`."""
    total = 0
    for number, (currency, balance) in enumerate(
        zip(venue.currencies, account.balances, strict=True), 1
    ):
        value = balance.exposure + (added if number == currency_id else 0)
        total += -(-value * currency.rate // CURRENCY_RATE_ONE)  # rounded up
    return total
