"""Explains why a role does not allow an operation. Pure.

The engine has made the decision, and reports only `NOT_ADMIN` or `NOT_TIGHTER`. An explanation of
`NOT_ADMIN` depends only on the request, so it reveals nothing about other participants.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from oms.admin.default_limits import SIZES
from oms.admin.defined import controls, limits, trading, user_status
from oms.admin.new_names import DEFAULT
from oms.admin.operation import Definition
from oms.gateways.api.schema.text import write_decimal
from oms.messages import admin_commands as ac
from oms.messages.enums import DaySetting, RiskField
from oms.messages.limit_views import DayLimitsView, LimitsView
from oms.messages.limits import table
from oms.messages.limits.row import Limit, Unit
from oms.messages.views import AccountView

_ONLY_OWNER: Final = (
    "only the venue's owner can give or remove a role, or change the credentials and sessions of a"
    " gateway or of another user who has a role"
)
_OWN_ACCOUNTS: Final = "a risk officer can only act on the accounts of the officer's participant"
_ONLY_TIGHTER: Final = "a risk officer can only tighten a control, and cannot loosen it"
_MS_DIGITS: Final = 6
# A risk officer cannot set these limits to their present values.
_MUST_TIGHTEN: Final = RiskField.DUPLICATES | RiskField.ORDER_RATE


class Cause(NamedTuple):
    """An explanation, and the field that it concerns, if there is one."""

    field: str
    text: str


def outside_role(operation: Definition, *, is_officer: bool) -> Cause:
    if isinstance(operation, user_status.DisableUser | user_status.EnableUser):
        return Cause("user", "only the venue's owner can disable or enable a user who has a role")
    if not is_officer:
        return Cause("", _ONLY_OWNER)
    match operation:
        case trading.CancelOrder(order_id=order_id):
            field, why = "order_id", f"none of them has an open order {order_id}"
        case controls.Kill(scope=scope) if scope != "account":
            field, why = "scope", "set scope to `account`, and name to the account"
        case controls.Kill():
            field, why = "name", "the named account is not one of them"
        case limits.SetRisk(account=account) if account in {None, DEFAULT}:
            field, why = "account", "give `account`, because users and defaults are not covered"
        case trading.Cancel(account=None) | controls.Restrict(account=None):
            field, why = "account", "give `account`"
        case trading.Cancel(user=str()):
            field, why = "account", "the account or the user does not belong to it"
        case _:
            field, why = "account", "the given account is not one of them"
    return Cause(field, f"{_OWN_ACCOUNTS}; {why}")


def account_of(command: ac.AdminCommand) -> int:
    """Return the account whose controls a command changes, or 0."""
    if isinstance(command, ac.SetRisk):
        return command.scope_id
    is_control = isinstance(command, ac.SetLimits | ac.SetDayLimits | ac.SetRestriction)
    return getattr(command, "account_id", 0) if is_control else 0


def not_tighter(commands: Sequence[ac.AdminCommand], now: AccountView | None) -> Cause:
    """Name each field that the commands would loosen, with its present value."""
    causes: list[Cause] = []
    for command in commands:
        if isinstance(command, ac.SetSelfTrade):
            text = "mode can only be set while it is none, and group must be the present one"
            causes.append(Cause("mode", text))
        elif now is not None:
            causes += _looser(command, now)
    field = causes[0].field if causes else ""
    return Cause(
        field, "; ".join([_ONLY_TIGHTER, *(cause.text for cause in dict.fromkeys(causes))])
    )


def _looser(command: ac.AdminCommand, now: AccountView) -> Iterator[Cause]:
    if isinstance(command, ac.SetRisk | ac.SetDayLimits) and command.defaults:
        yield Cause("follow", "follow could loosen a limit, so set the value itself")
    if isinstance(command, ac.SetLimits | ac.SetRisk):
        for name, bit in SIZES.items():
            is_set = isinstance(command, ac.SetLimits) or command.fields & bit
            if is_set and getattr(command, name) > getattr(now, name):
                yield _present(name, getattr(now, name))
    if isinstance(command, ac.SetRisk) and now.limits is not None:
        yield from _looser_risk(command, now.limits)
    elif isinstance(command, ac.SetDayLimits):
        yield from _looser_day_limits(command, now)
    elif isinstance(command, ac.SetRestriction):
        for position in now.positions:
            if position.instrument_id == command.instrument_id:
                for name in controls.restriction_names(position.restriction & ~command.restriction):
                    field = name.replace("-", "_")
                    yield Cause(field, f"{field} is set now, and only an administrator can lift it")


def _looser_day_limits(command: ac.SetDayLimits, now: AccountView) -> Iterator[Cause]:
    yield from _looser_values(command, now.day_limits, table.IN_DAY)
    if command.fields & DaySetting.LOSS_FROM_CLOSE:
        name = "day_loss_from_close"
        yield Cause(name, f"{name} requires an administrator, because it can loosen the loss limit")


def _looser_risk(command: ac.SetRisk, now: LimitsView) -> Iterator[Cause]:
    rows = [row for row in table.IN_LIMITS if not row.bit & _MUST_TIGHTEN]
    yield from _looser_values(command, now, rows)
    window_ns = now.duplicate_window_ns
    if command.fields & RiskField.DUPLICATES and 0 < window_ns >= command.duplicate_window_ns:
        shown = write_decimal(window_ns, _MS_DIGITS)
        yield Cause("duplicate_window_ms", f"duplicate_window_ms must be above its present {shown}")
    if command.fields & RiskField.ORDER_RATE and now.order_rate:
        yield from _looser_rate(command, now)


def _looser_rate(command: ac.SetRisk, now: LimitsView) -> Iterator[Cause]:
    orders, new_orders = (one.order_rate - one.cancel_reserve for one in (now, command))
    if not 0 < command.order_rate <= now.order_rate:
        yield _present("order_rate", now.order_rate)
    elif command.rate_window_ns < now.rate_window_ns:
        shown = write_decimal(now.rate_window_ns, _MS_DIGITS)
        yield Cause("rate_window_ms", f"rate_window_ms would be shorter than its present {shown}")
    elif new_orders > orders:
        text = f"cancel_reserve is {now.cancel_reserve} now, and less would allow more orders"
        yield Cause("cancel_reserve", text)
    elif (command.order_rate, new_orders, command.rate_window_ns) == (
        now.order_rate, orders, now.rate_window_ns,
    ):  # fmt: skip
        text = f"order_rate is already {now.order_rate}, and setting it again would clear its usage"
        yield Cause("order_rate", text)


def _looser_values(
    command: ac.SetRisk | ac.SetDayLimits, now: LimitsView | DayLimitsView, rows: Iterable[Limit]
) -> Iterator[Cause]:
    for row in rows:
        new, present = getattr(command, row.name), getattr(now, row.name)
        is_compared = command.fields & row.bit and row in table.OF_OFFICERS
        if is_compared and row.tighter.loosens(new=new, present=present):
            yield _present(row.name, present)


def _present(name: str, value: int) -> Cause:
    row = table.BY_NAME[name]
    if row.is_boolean:
        return Cause(row.key, f"{row.key} is {'false' if row.unit is Unit.BAN else 'true'} now")
    shown = write_decimal(value, row.digits)
    return Cause(row.key, f"{row.key} would be looser than its present {shown}")
