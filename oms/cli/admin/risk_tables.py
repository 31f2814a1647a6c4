"""The tables of `oms admin show risk`: kill switches, restrictions, limits and trips. Pure."""

from collections.abc import Iterator, Sequence

from rich.table import Table

from oms.admin.deficits import deficits
from oms.admin.defined.controls import restriction_names
from oms.admin.defined.limits import trip_line
from oms.admin.names import money_text
from oms.admin.quantity_limits import allowed_text, unusual_groups
from oms.cli.tables import table
from oms.messages import views
from oms.messages.decimals import to_text
from oms.messages.enums import DayLimit, DaySetting, RiskField, ShortSale
from oms.messages.limit_views import DayLimitsView, LimitsView
from oms.messages.limits.row import Limit, Unit
from oms.messages.limits.table import APPENDED

_BLANKS = "\0 "
_MS_NS = 1_000_000
_UNSET = frozenset(("none", "allowed"))
_Row = tuple[str, str, str]


def risk_tables(directory: views.Directory, accounts: Sequence[views.AccountView]) -> list[Table]:
    firms = {one.account_id: one.firm.strip(_BLANKS) for one in directory.accounts}
    named = {firms[one.account_id]: one for one in accounts}
    tables = [_instruments(directory, named), _sizes(directory, named), _limits(directory, named)]
    if negative := deficits(accounts):
        made = table("", ("account", "negative buying power"))
        for one in negative:
            currency = directory.currencies[one.currency_id - 1]
            made.add_row(firms[one.account_id], money_text(one.buying_power, currency))
        tables.append(made)
    return tables


def _instruments(directory: views.Directory, accounts: dict[str, views.AccountView]) -> Table:
    made = table(
        f"log index {directory.applied_index}; venue-wide, new orders are "
        + _new_orders(is_killed=directory.is_killed),
        ("instrument", "new orders", "restriction"),
        left=3,
    )
    of_accounts: dict[int, list[str]] = {}
    for firm, account in accounts.items():
        for position in account.positions:
            if names := ", ".join(restriction_names(position.restriction)):
                of_accounts.setdefault(position.instrument_id, []).append(f"{names} for {firm}")
    for item in directory.instruments:
        texts = [", ".join(restriction_names(item.restriction))]
        texts += of_accounts.get(item.instrument_id, [])
        new_orders = _new_orders(is_killed=item.is_killed)
        made.add_row(item.symbol.strip(_BLANKS), new_orders, "; ".join(filter(None, texts)))
    return made


def _sizes(directory: views.Directory, accounts: dict[str, views.AccountView]) -> Table:
    made = table("", ("account", "max value", "max quantity", "long", "short"))
    rows = {"default": directory.default_limits} if directory.default_limits else {}
    for firm, one in accounts.items():
        rows[firm] = [one.max_order_qty, one.max_order_value, one.long_limit, one.short_limit]
    unusual = unusual_groups(directory.instruments)
    for name, (qty, value, long, short) in rows.items():
        made.add_row(name, to_text(value), f"{qty:,}", f"{long:,}", f"{short:,}")
        for symbols, item in unusual.items():
            sizes = (allowed_text(size, item) for size in (qty, long, short))
            made.add_row(f"{name} in {symbols}", to_text(value), *sizes)
    return made


def _limits(directory: views.Directory, accounts: dict[str, views.AccountView]) -> Table:
    trips = [f"{firm} is {line}" for firm, one in accounts.items() if (line := trip_line(one))]
    columns = ("of", "new orders", "limit", "value", "from")
    made = table("", columns, left=5, caption="\n".join(trips))
    day_defaults = day_limit_rows(directory.day_limit_defaults, has_usage=False)
    for name, rows in (
        ("accounts", [*_rows_of(directory.account_defaults), *day_defaults]),
        ("users", _rows_of(directory.session_defaults)),
    ):
        for row in _set_rows(rows):
            made.add_row(f"all {name}", "", *row[:2], "")
    for firm, account in accounts.items():
        for cells in _account_rows(account):
            made.add_row(f"account {firm}", *cells)
    users = {user.user_id: user.name.strip(_BLANKS) for user in directory.users}
    of_users = [
        (users[one.user_id], _new_orders(is_killed=one.is_killed), *row)
        for one in directory.sessions
        for row in _set_rows(_rows_of(one.limits))
    ]
    for of_user in dict.fromkeys(of_users):  # Most sessions of a user have the same limits.
        made.add_row(*of_user)
    return made


def _account_rows(account: views.AccountView) -> Iterator[tuple[str, str, str, str]]:
    new_orders = _new_orders(is_killed=account.is_killed)
    if account.day_limits.tripped_by and not account.is_killed:
        new_orders = "close-only"
    rows = [*_rows_of(account.limits), *day_limit_rows(account.day_limits, has_usage=True)]
    for row in _set_rows(rows):
        yield new_orders, *row


def _rows_of(limits: LimitsView | None) -> list[_Row]:
    return limits_rows(limits) if limits else []


def _set_rows(rows: list[_Row]) -> list[_Row]:
    """The limits that are set, and the exemptions from a default, or else one row for none."""
    return [row for row in rows if row[1] not in _UNSET or row[2] == "own"] or [("none", "", "")]


def _new_orders(*, is_killed: bool) -> str:
    return "rejected" if is_killed else "accepted"


def limits_rows(limits: LimitsView) -> list[tuple[str, str, str]]:
    """Name, value and origin of the limits for the second table of `show account`."""
    rate = "none"
    if limits.order_rate:
        rate = f"{limits.order_rate:,} in {limits.rate_window_ns / _MS_NS:g} ms"
        rate += f", {limits.cancel_reserve:,} for cancels"
    window = limits.duplicate_window_ns
    exposure = limits.max_exposure
    rows = [
        ("order rate", rate, RiskField.ORDER_RATE),
        ("open orders", f"{limits.max_open_orders or 'none'}", RiskField.OPEN_ORDERS),
        ("duplicates", f"{window / _MS_NS:g} ms" if window else "none", RiskField.DUPLICATES),
        ("exposure", to_text(exposure) if exposure else "none", RiskField.EXPOSURE),
        ("short sales", ShortSale(limits.short_sale).name.lower(), RiskField.SHORT_SALE),
    ]
    if limits.short_collateral or limits.own & RiskField.SHORT_COLLATERAL:
        setting = "required" if limits.short_collateral else "none"
        rows.append(("short collateral", setting, RiskField.SHORT_COLLATERAL))
    appended = [
        (row.key.replace("_", " "), _appended_text(row, value), row.bit)
        for row in APPENDED
        if (value := getattr(limits, row.name)) or limits.own & row.bit
    ]
    return [(name, text, _origin(limits, bit)) for name, text, bit in (*rows, *appended)]


def _appended_text(row: Limit, value: int) -> str:
    if not value:
        return "none"
    if row.unit is Unit.DURATION:
        return f"{value / _MS_NS:g}"
    if row.unit is Unit.MONEY:
        return to_text(value)
    return "on" if row.is_boolean else f"{value:,}"


def day_limit_rows(day: DayLimitsView, *, has_usage: bool) -> list[tuple[str, str, str]]:
    """The name, value and origin of each daily limit. Only an account has a usage."""
    rows = []
    for name, bit, limit, used in (
        ("daily loss", DayLimit.LOSS, day.max_day_loss, day.day_loss),
        ("daily value", DayLimit.VALUE, day.max_day_value, day.day_value),
        ("daily fills", DayLimit.FILLS, day.max_day_fills, day.day_fills),
    ):
        text = _figure(bit, limit) if limit else "none"
        if limit and has_usage:
            text += f" ({_figure(bit, used)} used)"
        rows.append((name, text, _origin(day, bit)))
    if day.day_loss_from_close or day.own & DaySetting.LOSS_FROM_CLOSE:
        text = "previous close" if day.day_loss_from_close else "cost"
        rows.insert(1, ("daily loss from", text, _origin(day, DaySetting.LOSS_FROM_CLOSE)))
    return rows


def _origin(limits: LimitsView | DayLimitsView, bit: int) -> str:
    if limits.by_officer & bit:
        return "risk officer"
    return "own" if limits.own & bit else "default"


def _figure(bit: DayLimit, amount: int) -> str:
    return f"{amount:,}" if bit is DayLimit.FILLS else to_text(amount)
