"""`oms admin limits` and `set-risk`: limits of accounts and sessions."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Annotated, Final

import typer

from oms.admin.decimals import quantity_text, to_text
from oms.admin.limits_and_fees import smallest_units
from oms.cli.admin.administrator import (
    UNSIGNED,
    Names,
    administrator,
    applied,
    names_of,
    needs_rules,
    nothing_named,
    units,
    wrong,
)
from oms.cli.admin.arguments import Account, Cancel, LongLimit, OrderQty, OrderValue, ShortLimit
from oms.cli.admin.day_limits import (
    DAY_FIELDS,
    DayFills,
    DayLoss,
    DayValue,
    set_day_limits,
    trip_line,
)
from oms.cli.options import Data, with_options
from oms.messages import admin_commands as ac
from oms.messages import link, views
from oms.messages.enums import LimitOption, RiskField, RiskScope, ShortSale
from oms.messages.records import RULES_OF_LINKS

_DEFAULT = "default"
_RATE_WINDOW_MS = 1_000
_MS_NS = 1_000_000
FIELDS: Final = {
    "max-order-qty": RiskField.MAX_ORDER_QTY,
    "max-order-value": RiskField.MAX_ORDER_VALUE,
    "long-limit": RiskField.LONG_LIMIT,
    "short-limit": RiskField.SHORT_LIMIT,
    "order-rate": RiskField.ORDER_RATE,
    "duplicate-window": RiskField.DUPLICATES,
    "max-open-orders": RiskField.OPEN_ORDERS,
    "max-exposure": RiskField.EXPOSURE,
    "short-sale": RiskField.SHORT_SALE,
}

app = typer.Typer()


@app.command()
def limits(
    account: Account,
    data: Data,
    max_order_qty: OrderQty = None,
    max_order_value: OrderValue = None,
    long_limit: LongLimit = None,
    short_limit: ShortLimit = None,
) -> None:
    """Set an account's order size and position limits.

    Omitted options keep their values. Open orders are not affected.

    Example: oms admin limits GST --max-order-qty 10000
    """
    if {max_order_qty, max_order_value, long_limit, short_limit} == {None}:
        raise nothing_named("oms admin limits")
    value = None if max_order_value is None else units(max_order_value, "max_order_value")
    with administrator(data) as session:
        names = names_of(session)
        account_id = names.account(account).account_id
        now = session.read(link.GetAccount(account_id), views.AccountView)
        event = session.execute(
            ac.SetLimits(
                *UNSIGNED,
                account_id,
                _wanted_or_present(max_order_qty, now.max_order_qty),
                _wanted_or_present(value, now.max_order_value),
                _wanted_or_present(long_limit, now.long_limit),
                _wanted_or_present(short_limit, now.short_limit),
            )
        )
    applied(event, f"changed the limits of account {account}")
    say_units((max_order_qty, long_limit, short_limit), names)


def say_units(limits: Iterable[int | None], names: Names) -> None:
    """Print what the first given limit of quantities counts."""
    named = next((limit for limit in limits if limit), None)
    if named and (said := counted_in(named, names.directory.instruments)):
        print(said)


def counted_in(limit: int, instruments: list[views.InstrumentView]) -> str:
    """What a limit allows where quantities have decimals, or shares were split; else empty."""
    said = [smallest_units(limit, instruments)]
    for one in [one for one in instruments if one.new_shares != one.old_shares][:1]:
        allowed = quantity_text(one.in_shares(limit), one.quantity_scale)
        symbol = one.symbol.strip("\0 ")
        said.append(
            f"quantity limits count shares as they were before all splits: {limit:,} allows"
            f" {allowed} {symbol}"
        )
    return "\n".join(filter(None, said))


def _wanted_or_present(wanted: int | None, now: int) -> int:
    return now if wanted is None else wanted


@dataclass(frozen=True, slots=True, kw_only=True)
class RiskLimits:
    """The options of `set-risk`; None: not given."""

    max_order_qty: OrderQty = None
    max_order_value: OrderValue = None
    long_limit: LongLimit = None
    short_limit: ShortLimit = None
    max_open_orders: Annotated[
        int | None, typer.Option(min=0, help="The maximum number of open orders (0: no limit).")
    ] = None
    max_exposure: Annotated[
        str | None,
        typer.Option(
            help="The maximum total value of open orders, in the venue's first currency (0: no"
            " limit)."
        ),
    ] = None
    order_rate: Annotated[
        int | None,
        typer.Option(min=0, help="The rate limit, in requests per rate window (0: no limit)."),
    ] = None
    cancel_reserve: Annotated[
        int | None,
        typer.Option(
            min=0,
            help="With --order-rate: how many of its requests are reserved for cancels (default:"
            " 0).",
        ),
    ] = None
    rate_window_ms: Annotated[
        int | None,
        typer.Option(
            min=1,
            help="With --order-rate: the length of the rate window in milliseconds (default:"
            f" {_RATE_WINDOW_MS}).",
        ),
    ] = None
    duplicate_window_ms: Annotated[
        int | None,
        typer.Option(
            min=0,
            help="Reject an order that repeats another within this many milliseconds (0: no"
            " check).",
        ),
    ] = None
    short_sale: Annotated[
        bool | None,
        typer.Option("--short-sale/--no-short-sale", help="Allow or forbid short sales."),
    ] = None
    max_day_loss: DayLoss = None
    max_day_value: DayValue = None
    max_day_fills: DayFills = None
    follow: Annotated[
        str,
        typer.Option(
            help="Reset these limits to the venue's defaults, for example order-rate,max-exposure."
        ),
    ] = ""

    def command(self, scope: RiskScope, scope_id: int, *, is_cancel: bool) -> ac.SetRisk:
        """The command; options that were not given are 0 in it, and not among its fields."""
        named = (
            (self.max_order_qty, RiskField.MAX_ORDER_QTY),
            (self.max_order_value, RiskField.MAX_ORDER_VALUE),
            (self.long_limit, RiskField.LONG_LIMIT),
            (self.short_limit, RiskField.SHORT_LIMIT),
            (self.max_open_orders, RiskField.OPEN_ORDERS),
            (self.max_exposure, RiskField.EXPOSURE),
            (self.order_rate, RiskField.ORDER_RATE),
            (self.duplicate_window_ms, RiskField.DUPLICATES),
            (self.short_sale, RiskField.SHORT_SALE),
        )
        rate = self.order_rate or 0
        if self.order_rate is None and (self.cancel_reserve, self.rate_window_ms) != (None, None):
            raise wrong(
                "--cancel-reserve and --rate-window-ms require --order-rate",
                "the three values of a rate limit are always set together",
            )
        return ac.SetRisk(
            *UNSIGNED,
            scope,
            scope_id,
            fields=sum(bit for value, bit in named if value is not None),
            defaults=sum(FIELDS.get(name, 0) for name in self._names_to_follow()),
            options=LimitOption.CANCEL_BREACHES if is_cancel else 0,
            short_sale=ShortSale.FORBIDDEN if self.short_sale is False else ShortSale.ALLOWED,
            max_open_orders=self.max_open_orders or 0,
            order_rate=rate,
            cancel_reserve=(self.cancel_reserve or 0) if rate else 0,
            rate_window_ns=(self.rate_window_ms or _RATE_WINDOW_MS) * _MS_NS if rate else 0,
            duplicate_window_ns=(self.duplicate_window_ms or 0) * _MS_NS,
            max_exposure=units(self.max_exposure or "0", "max_exposure"),
            max_order_qty=self.max_order_qty or 0,
            max_order_value=units(self.max_order_value or "0", "max_order_value"),
            long_limit=self.long_limit or 0,
            short_limit=self.short_limit or 0,
        )

    def day_command(self, account_id: int) -> ac.SetDayLimits:
        return set_day_limits(
            account_id, loss=self.max_day_loss, value=self.max_day_value, fills=self.max_day_fills,
            follow=self._names_to_follow(),
        )  # fmt: skip

    def _names_to_follow(self) -> list[str]:
        names = [name.strip() for name in self.follow.split(",") if name.strip()]
        known = [*FIELDS, *DAY_FIELDS]
        unknown = [name for name in names if name not in known]
        if unknown:
            raise wrong(
                f"{unknown[0]!r} is not a valid limit", f"the limits are {', '.join(known)}"
            )
        return list(dict.fromkeys(names))


@app.command("set-risk")
@with_options
def set_risk(
    data: Data,
    *,
    account: Annotated[
        str | None,
        typer.Option(help="The account to change, or `default` for the defaults of all accounts."),
    ] = None,
    user: Annotated[
        str | None,
        typer.Option(
            help="The user whose sessions to change, or `default` for the defaults of all sessions."
        ),
    ] = None,
    wanted: RiskLimits,
    cancel: Cancel = False,
) -> None:
    """Set rate limits, daily limits and other risk limits.

    Specify either --account or --user. Sessions only have --order-rate, with its reserve and
    window, and --max-open-orders. Omitted limits keep their values. An account that reaches a
    daily limit can only reduce its positions.

    Example: oms admin set-risk --account GST --order-rate 100
    """
    if (account is None) == (user is None):
        raise wrong(
            "exactly one of --account and --user is required",
            "the command changes the limits of either an account or a user",
        )
    kind, name = ("user", user or "") if account is None else ("account", account)
    with administrator(data) as session:
        names = names_of(session)
        scope = RiskScope.SESSION if kind == "user" else RiskScope.ACCOUNT
        if name == _DEFAULT:
            ids = [0]
        elif kind == "user":
            ids = [one.session_id for one in names.sessions(name)]
        else:
            ids = [names.account(name).account_id]
        commands: list[ac.SetRisk | ac.SetDayLimits] = [
            wanted.command(scope, number, is_cancel=cancel) for number in ids
        ]
        daily = wanted.day_command(ids[0])
        if daily.fields or daily.defaults:
            if kind == "user":
                raise wrong("daily limits require --account", "a user has no daily limits")
            needs_rules(names, RULES_OF_LINKS)
        commands = [one for one in (*commands, daily) if one.fields or one.defaults]
        if not commands:
            raise nothing_named("oms admin set-risk")
        events = [session.execute(command) for command in commands]
        trip = ""
        if daily in commands and daily.account_id:
            trip = trip_line(session.read(link.GetAccount(daily.account_id), views.AccountView))
    whose = f"all {kind}s that use the defaults" if name == _DEFAULT else f"{kind} {name}"
    applied(events[-1], f"changed the limits of {whose}")
    if trip:
        print(f"{whose} is {trip}")
        print(f"to clear the trip, run `oms admin unkill account {name}`")
    say_units((wanted.max_order_qty, wanted.long_limit, wanted.short_limit), names)


def limits_rows(limits: views.LimitsView) -> list[tuple[str, str, str]]:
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
    return [(name, text, "own" if limits.own & bit else "default") for name, text, bit in rows]
