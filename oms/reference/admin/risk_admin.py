"""Sets restrictions and limits.

Called by the administration. Promises: a refused command changes nothing; live orders are canceled
only where the command asks for it, and then in bounded steps.
"""

from typing import NamedTuple

from msgspec.structs import replace

from oms.bounds import LIMIT_WINDOW_MAX_NS, ORDER_RATE_MAX, RESTRICTION_POSITIONS
from oms.messages import records
from oms.messages.enums import CommandKind, RiskField, RiskScope
from oms.messages.limits import table
from oms.messages.limits.row import mask_of
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_GROWTH, RULES_OLDEST
from oms.reference.checks import breach, collateral, officer_limits
from oms.reference.limit_state import Limits
from oms.reference.money import Position
from oms.reference.state import limits
from oms.reference.state.state import Answer, CancelTask, Session, Venue
from oms.reference.trading import day_basis, mass_cancel

_RESTRICTION = records.pick(
    CommandKind.SET_RESTRICTION, "instrument_id", "account_id", "restriction", "options"
)
_RESTRICTIONS_MAX = 15  # every bit of Restriction
_OPTIONS_MAX = 1  # every bit of LimitOption
_FIELDS_MAX = mask_of(table.OF_SET_RISK)
_COLLATERAL = int(RiskField.SHORT_COLLATERAL)
_SESSION_FIELDS = mask_of(table.OF_SESSIONS)
BASIC = mask_of(table.IN_ACCOUNT)  # the RiskField bits of SET_LIMITS
BASICS = officer_limits.SIZES


def set_restriction(venue: Venue, session: Session | None, record: bytes) -> Answer:
    instrument_id, account_id, bits, options = _RESTRICTION.unpack(record)
    instrument = venue.instrument(instrument_id)
    if instrument is None or (account_id and venue.account(account_id) is None):
        return RejectReason.UNKNOWN_ID, instrument_id
    if venue.refuses(restriction=bits > _RESTRICTIONS_MAX, options=options > _OPTIONS_MAX):
        return RejectReason.BAD_VALUE, instrument_id
    if options and mass_cancel.is_full(venue):
        return RejectReason.CAPACITY, instrument_id
    if account_id == 0:
        instrument.restriction = bits
    else:
        key = (account_id, instrument_id)
        assert venue.capacities is not None, "admin records are ignored before genesis"
        most = venue.capacities.positions_max
        if venue.numbers.rule_version >= RULES_GROWTH:
            most += RESTRICTION_POSITIONS
        if key not in venue.positions and len(venue.positions) >= most:
            return RejectReason.CAPACITY, instrument_id
        venue.positions.setdefault(key, Position()).restriction = bits
    if options:
        task = CancelTask(0, account_id, instrument_id)
        mass_cancel.cancel_breaches(venue, session, breach.OF_RESTRICTION, task)
    return RejectReason.NONE, instrument_id


class Risk(NamedTuple):
    """The fields of SET_RISK. Shape: scalars, in record order."""

    scope_id: int
    scope: int
    options: int
    fields: int
    defaults: int
    short_sale: int
    short_collateral: int
    max_open_orders: int
    order_rate: int
    cancel_reserve: int
    rate_window_ns: int
    duplicate_window_ns: int
    max_exposure: int
    max_order_qty: int
    max_order_value: int
    long_limit: int
    short_limit: int
    # `make reference` writes the next lines from oms/messages/limits/table.py.


_RISK = records.pick(CommandKind.SET_RISK, *Risk._fields)


def read_risk(record: bytes) -> Risk:
    return Risk._make(_RISK.unpack(record))


def set_risk(venue: Venue, session: Session | None, record: bytes) -> Answer:
    risk = read_risk(record)
    scope_id = risk.scope_id
    if venue.refuses(scope=risk.scope not in (RiskScope.ACCOUNT, RiskScope.SESSION)):
        return RejectReason.BAD_VALUE, scope_id
    is_account = risk.scope == RiskScope.ACCOUNT
    tables = venue.account_limits if is_account else venue.session_limits
    if scope_id >= len(tables):
        return RejectReason.UNKNOWN_ID, scope_id
    if venue.refuses(**_bad_fields(venue, risk, is_account=is_account)):
        return RejectReason.BAD_VALUE, scope_id
    switched = _switched_accounts(venue, risk)
    if venue.refuses(short_collateral=any(venue.accounts[n - 1].live_orders for n in switched)):
        return RejectReason.BAD_VALUE, scope_id
    if risk.options and mass_cancel.is_full(venue):
        return RejectReason.CAPACITY, scope_id
    for account_id in switched:
        collateral.forget_prices(venue, account_id)
    _copy_limits(venue, tables[scope_id], risk.fields, risk)
    basics = [getattr(risk, name) for name in BASICS]
    if is_account:
        _copy_basics(venue, scope_id, risk.fields, basics)
        officer_limits.forget(venue, scope_id, risk.fields | risk.defaults)
    if scope_id:
        own = tables[scope_id]
        own.own = (own.own | risk.fields) & ~risk.defaults
        _follow_defaults(venue, scope_id, risk.defaults, is_account=is_account)
    else:
        for number in range(1, len(tables)):
            followed = risk.fields & ~tables[number].own
            _follow_defaults(venue, number, followed, is_account=is_account)
    if risk.options:
        task = CancelTask(0, scope_id) if is_account else CancelTask(scope_id)
        mass_cancel.cancel_breaches(venue, session, breach.OF_LIMIT, task)
    return RejectReason.NONE, scope_id


def _switched_accounts(venue: Venue, risk: Risk) -> list[int]:
    """The accounts whose setting `short_collateral` a valid command changes."""
    if not (risk.fields | risk.defaults) & _COLLATERAL:
        return []
    tables = venue.account_limits
    value = risk.short_collateral if risk.fields & _COLLATERAL else tables[0].short_collateral
    if risk.scope_id:
        return [risk.scope_id] if tables[risk.scope_id].short_collateral != value else []
    return [
        number
        for number, its in enumerate(tables)
        if number and not its.own & _COLLATERAL
        if its.short_collateral != max(value, its.officer.get("short_collateral", 0))
    ]


def open_account(venue: Venue) -> None:
    """Add the limits of a new account: defaults, except those that it was added with."""
    venue.account_limits.append(Limits(own=BASIC))
    number = len(venue.account_limits) - 1
    _follow_defaults(venue, number, _FIELDS_MAX & ~BASIC, is_account=True)
    venue.account_limits[number].day = replace(venue.account_limits[0].day)
    venue.account_limits[number].basis = replace(venue.account_limits[0].basis)
    day_basis.update(venue, number)


def open_session(venue: Venue) -> None:
    """Add the limits of a new session: defaults."""
    venue.session_limits.append(Limits())
    number = len(venue.session_limits) - 1
    _follow_defaults(venue, number, _SESSION_FIELDS, is_account=False)


def _bad_fields(venue: Venue, risk: Risk, *, is_account: bool) -> dict[str, object]:
    allowed = table.known_mask(venue.numbers.rule_version) if is_account else _SESSION_FIELDS
    has_rate = risk.order_rate > 0
    windows = range(1, LIMIT_WINDOW_MAX_NS + 1) if has_rate else (0,)
    return {
        "fields": risk.fields & ~allowed,
        "defaults": risk.defaults & (~allowed | risk.fields)
        or (risk.defaults and not risk.scope_id),
        "options": risk.options > _OPTIONS_MAX,
        **{name: getattr(risk, name) < 0 for name in BASICS},
        "order_rate": risk.order_rate > ORDER_RATE_MAX,
        "cancel_reserve": risk.cancel_reserve >= (risk.order_rate or 1),
        "rate_window_ns": risk.rate_window_ns not in windows,
        # A later limit is checked only if it is selected, because older logs may have any bytes.
        **{
            row.name: not 0 <= getattr(risk, row.name) <= row.highest
            for row in table.IN_LIMITS
            if row not in table.OF_RATE and (row.since == RULES_OLDEST or risk.fields & row.bit)
        },
    }


def _copy_limits(venue: Venue, target: Limits, fields: int, source: Limits | Risk) -> None:
    """Copy the limits in `fields`. Before rule version 10, this clears their usage."""
    if fields & RiskField.ORDER_RATE:
        if venue.has_rules_10 and target.order_rate and source.order_rate:
            _convert_used_rate(target, source, venue.numbers.last_timestamp)
        else:
            target.used_ns = target.used_orders = target.used_cancels = 0
    if fields & RiskField.DUPLICATES and not (venue.has_rules_10 and source.duplicate_window_ns):
        target.recent = []
    for row in table.IN_LIMITS:
        if fields & row.bit:
            setattr(target, row.name, getattr(source, row.name))


def _convert_used_rate(target: Limits, new: Limits | Risk, now_ns: int) -> None:
    """Keep the number of used requests, as far as the new rate has room for them."""
    limits.give_back(target, now_ns)
    window = new.rate_window_ns
    orders = target.used_orders * window // target.rate_window_ns
    cancels = target.used_cancels * window // target.rate_window_ns
    target.used_orders = min(orders, (new.order_rate - new.cancel_reserve) * window)
    target.used_cancels = min(cancels, new.cancel_reserve * window)


def _copy_basics(venue: Venue, account_id: int, fields: int, values: list[int]) -> None:
    """Set the limits of SET_LIMITS that are in `fields`; of account 0: the defaults."""
    for bit, (name, value) in enumerate(zip(BASICS, values, strict=True)):
        if fields >> bit & 1 and account_id:
            setattr(venue.accounts[account_id - 1], name, value)
        elif fields >> bit & 1:
            venue.default_limits[bit] = value


def _follow_defaults(venue: Venue, number: int, fields: int, *, is_account: bool) -> None:
    if not is_account:
        _copy_limits(venue, venue.session_limits[number], fields, venue.session_limits[0])
        return
    values = officer_limits.defaults_for(venue, number)
    values["cancel_reserve"] = values["order_rate"] - values["rate_for_orders"]
    defaults = replace(Limits(), **{row.name: values[row.name] for row in table.IN_LIMITS})
    _copy_limits(venue, venue.account_limits[number], fields, defaults)
    _copy_basics(venue, number, fields, [values[name] for name in BASICS])
