"""Decides which administrative commands a user's role allows in an ACT.

A role is a grant on account 0. An administrator may send everything except what is reserved for the
holder of the venue's key (the owner). A risk officer may only tighten the controls of the accounts
of the officer's own participant. From rule version 10, all users may set their own passwords, and a
disabled user may send nothing. This module changes nothing.
"""

from collections.abc import Callable
from typing import Final

from oms.messages import records
from oms.messages.enums import (
    CommandKind,
    CredentialKind,
    DaySetting,
    Entitlement,
    KillScope,
    LaterKind,
    RiskField,
    RiskScope,
)
from oms.messages.limits import table
from oms.messages.reasons import RejectReason
from oms.reference.admin import identity, risk_admin
from oms.reference.codes import ASKS_FOR_OTHERS
from oms.reference.limit_state import Limits
from oms.reference.state.state import Account, Venue
from oms.reference.trading import mass_cancel

_K: Final = CommandKind
ROLES: Final = Entitlement.ADMIN | Entitlement.RISK


def check_role(venue: Venue, user_id: int, record: bytes) -> int:
    """Return why the user's role does not allow this administrative command, or NONE."""
    if venue.users[user_id - 1].is_disabled:
        return RejectReason.NOT_ADMIN
    if _sets_own_password(venue, user_id, record):
        return RejectReason.NONE
    role = venue.entitlements(user_id, 0)
    if role & Entitlement.ADMIN:
        return RejectReason.NOT_ADMIN if _is_reserved(venue, user_id, record) else RejectReason.NONE
    account = venue.account(account_concerned(venue, record)) if role & Entitlement.RISK else None
    if account is None or account.participant_id != venue.users[user_id - 1].participant_id:
        return RejectReason.NOT_ADMIN
    tightens = _TIGHTENS.get(record[0])
    is_allowed = tightens is None or tightens(venue, account, record)
    return RejectReason.NONE if is_allowed else RejectReason.NOT_TIGHTER


def _fields(record: bytes, *names: str) -> tuple[int, ...]:
    return records.pick(record[0], *names).unpack(record)


def _sets_own_password(venue: Venue, user_id: int, record: bytes) -> bool:
    """Whether the command sets or removes a password of this user, and replaces no key."""
    if record[0] != LaterKind.SET_CREDENTIAL or not venue.has_rules_10:
        return False
    changed, place, kind = _fields(record, "user_id", "place", "credential_kind")
    replaced = {one.kind for one in venue.users[user_id - 1].credentials() if one.place == place}
    allowed = {CredentialKind.NONE, CredentialKind.OUCH_PASSWORD, CredentialKind.PASSWORD}
    return changed == user_id and place < identity.PLACES and {kind, *replaced} <= allowed


def _is_reserved(venue: Venue, user_id: int, record: bytes) -> bool:
    """Return whether the command is reserved for the venue's owner, even against administrators.

    The reserved commands change rule versions, capacities, roles, gateway sessions, backup keys,
    and the credentials and sessions of other users who have a role. A stolen password therefore
    cannot gain more permissions. RELIST is reserved too, and so is the status of every user who has
    a role, including the sender.
    """
    match record[0]:
        case _K.SET_RULES | LaterKind.SET_CAPACITY | LaterKind.RELIST:
            return True
        case _K.GRANT:
            return _fields(record, "account_id") == (0,)
        case LaterKind.SET_USER:
            return _is_other_role_holder(venue, user_id, *_fields(record, "user_id"))
        case LaterKind.SET_USER_STATUS:
            return venue.entitlements(_fields(record, "user_id")[0], 0) != 0
        case LaterKind.SET_CREDENTIAL:
            changed, kind = _fields(record, "user_id", "credential_kind")
            is_backup_key = kind == CredentialKind.BACKUP_KEY
            return is_backup_key or _is_other_role_holder(venue, user_id, changed)
        case _K.OPEN_SESSION:
            changed, options = _fields(record, "user_id", "options")
            return bool(options & ASKS_FOR_OTHERS) or _is_other_role_holder(venue, user_id, changed)
        case LaterKind.SET_SESSION:
            session_id, options = _fields(record, "opened_session_id", "options")
            session = venue.session(session_id)
            return session is not None and (
                bool((options | session.options) & ASKS_FOR_OTHERS)
                or _is_other_role_holder(venue, user_id, session.user_id)
            )
    return False


def _is_other_role_holder(venue: Venue, user_id: int, changed: int) -> bool:
    return changed != user_id and venue.entitlements(changed, 0) != 0


def account_concerned(venue: Venue, record: bytes) -> int:
    """The one account whose risk controls or orders a command changes, or 0."""
    match record[0]:
        case _K.SET_LIMITS | _K.SET_RESTRICTION | _K.SET_SELF_TRADE | LaterKind.SET_DAY_LIMITS:
            return _fields(record, "account_id")[0]
        case _K.ADMIN_MASS_CANCEL:
            return _fields(record, "of_account_id")[0]
        case _K.SET_KILL:
            scope_id, scope = _fields(record, "scope_id", "scope")
            return scope_id if scope == KillScope.ACCOUNT else 0
        case _K.SET_RISK:
            scope_id, scope = _fields(record, "scope_id", "scope")
            return scope_id if scope == RiskScope.ACCOUNT else 0
        case LaterKind.ADMIN_CANCEL_ORDER:
            order = mass_cancel.order_known_as(venue, *_fields(record, "order_id"))
            return order.account_id if order else 0
    return 0


def _tightens_kill(_venue: Venue, _account: Account, record: bytes) -> bool:
    return _fields(record, "is_killed") != (0,)


def _tightens_restriction(venue: Venue, account: Account, record: bytes) -> bool:
    instrument_id, bits = _fields(record, "instrument_id", "restriction")
    return not venue.position(account.account_id, instrument_id).restriction & ~bits


def _tightens_self_trade(_venue: Venue, account: Account, record: bytes) -> bool:
    group, mode = _fields(record, "group", "mode")
    return group == account.owner_group and account.self_trade in (0, mode)


def _tightens_limits(_venue: Venue, account: Account, record: bytes) -> bool:
    return _tightens_basics(account, record, risk_admin.BASIC)


def _tightens_basics(account: Account, record: bytes, fields: int) -> bool:
    return all(
        _fields(record, name)[0] <= getattr(account, name)
        for bit, name in enumerate(risk_admin.BASICS)
        if fields >> bit & 1
    )


def _tightens_risk(venue: Venue, account: Account, record: bytes) -> bool:
    risk, limits = risk_admin.read_risk(record), venue.account_limits[account.account_id]
    tighter = {
        row.bit: not row.tighter.loosens(
            new=getattr(risk, row.name), present=getattr(limits, row.name)
        )
        for row in table.IN_LIMITS
    }
    tighter |= {
        # The duplicate window and the order rate must become strictly tighter, because in rule
        # version 9 setting them clears their usage.
        RiskField.DUPLICATES: not 0 < limits.duplicate_window_ns >= risk.duplicate_window_ns,
        RiskField.ORDER_RATE: _tightens_rate(risk, limits),
    }
    return (
        not risk.defaults
        and _tightens_basics(account, record, risk.fields)
        and all(is_tighter for field, is_tighter in tighter.items() if risk.fields & field)
    )


def _tightens_rate(risk: risk_admin.Risk, limits: Limits) -> bool:
    new, present = (
        (one.order_rate, one.order_rate - one.cancel_reserve, -one.rate_window_ns)
        for one in (risk, limits)
    )
    is_lower = new != present and all(a <= b for a, b in zip(new, present, strict=True))
    return not limits.order_rate or (risk.order_rate != 0 and is_lower)


def _tightens_day_limits(venue: Venue, account: Account, record: bytes) -> bool:
    fields, defaults, *values = _fields(
        record, "fields", "defaults", "max_day_loss", "max_day_value", "max_day_fills"
    )
    if venue.has_rules_10 and fields & DaySetting.LOSS_FROM_CLOSE:
        # A risk officer must not switch `day_loss_from_close`, because either setting can be the
        # looser one.
        return False
    day = venue.account_limits[account.account_id].day
    present = day.max_loss, day.max_value, day.max_fills
    return not defaults and all(
        not row.tighter.loosens(new=new, present=most)
        for row, new, most in zip(table.IN_DAY, values, present, strict=False)
        if fields & row.bit
    )


_TIGHTENS: Final[dict[int, Callable[[Venue, Account, bytes], bool]]] = {
    _K.SET_KILL: _tightens_kill,
    _K.SET_RESTRICTION: _tightens_restriction,
    _K.SET_SELF_TRADE: _tightens_self_trade,
    _K.SET_LIMITS: _tightens_limits,
    _K.SET_RISK: _tightens_risk,
    LaterKind.SET_DAY_LIMITS: _tightens_day_limits,
}
