"""`oms admin show`: the leader's state as tables, or as JSON with the integers (10^-4 units)."""

import json
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from inspect import Parameter, cleandoc
from pathlib import Path
from typing import Annotated, Final, Generic, TypeVar, cast

import msgspec
import typer
from rich.table import Table

from oms.admin import fields
from oms.admin.deficits import deficits
from oms.admin.defined import queries
from oms.admin.defined.limits import trip_line
from oms.admin.defined.queries import plain, plain_fields
from oms.admin.operation import Query
from oms.admin.quantity_limits import allowed_text, unusual_groups
from oms.cli.admin.administrator import ask, directory_of
from oms.cli.admin.directory_tables import currency_names, directory_tables
from oms.cli.admin.generated import Values, command_function
from oms.cli.admin.risk_tables import day_limit_rows, limits_rows, risk_tables
from oms.cli.options import Json
from oms.cli.tables import print_tables, table
from oms.messages import views
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.enums import OrdType, Side, TimeInForce, Trigger
from oms.messages.queue_places import PEGS
from oms.messages.trails import percent_of
from oms.venue.history.amount_texts import AmountTexts
from oms.venue.history.log_header import ScaledUnits

_RISK: Final = (  # The fields of an account in `show risk --json`.
    "account_id", "is_killed", "max_order_qty", "max_order_value", "long_limit", "short_limit",
    "limits", "day_limits",
)  # fmt: skip

app = typer.Typer(help="Show accounts, books, orders, limits and totals.", no_args_is_help=True)

Linearizable = Annotated[
    bool,
    typer.Option(
        "--linearizable",
        help="Have a majority of the nodes confirm the leader first, so that the result"
        " includes every earlier change.",
    ),
]
_Q = TypeVar("_Q", bound=Query[object])
_A = TypeVar("_A")
SCALED_COMMANDS: Final = ("show account", "show book", "show orders", "show totals")
_units: ContextVar[ScaledUnits | None] = ContextVar("units", default=None)


@contextmanager
def shown_in(units: ScaledUnits | None) -> Iterator[None]:
    """Within this context, the `SCALED_COMMANDS` print amounts in the units of a saved log."""
    token = _units.set(units)
    try:
        yield
    finally:
        _units.reset(token)


def _texts(quantity_scale: int = 0) -> AmountTexts:
    return AmountTexts.of(quantity_scale, _units.get())


@dataclass(frozen=True, slots=True)
class _Asked(Generic[_Q]):
    data: Path
    query: _Q
    as_json: bool


def _shows(kind: type[_Q], remark: str = "") -> Callable[[Callable[[_Asked[_Q], _A], None]], None]:
    """Add the command for a query. The decorated function prints the answer."""

    def add(show: Callable[[_Asked[_Q], _A], None]) -> None:
        def run(data: Path, values: Values) -> None:
            linearizable, as_json = bool(values.pop("linearizable")), bool(values.pop("as_json"))
            query = fields.parse(kind, values)
            found = cast("_A", ask(data, query, linearizable=linearizable))
            show(_Asked(data, query, as_json), found)

        flags = (
            Parameter(name, Parameter.KEYWORD_ONLY, default=False, annotation=annotation)
            for name, annotation in (("linearizable", Linearizable), ("as_json", Json))
        )
        command = command_function(kind, run, *flags)
        command.__doc__ = f"{cleandoc(kind.__doc__ or '')}\n\n{remark}".strip()
        app.command(kind.about.name)(command)

    return add


@_shows(queries.GetDirectory)
def _show_directory(asked: _Asked[queries.GetDirectory], found: views.Directory) -> None:
    if asked.as_json:
        _print_json(found)
        return
    members = {one.participant_id: one.name.strip("\0 ") for one in found.participants}
    print_tables(*directory_tables(found, members))


@_shows(queries.GetAccount)
def _show_account(asked: _Asked[queries.GetAccount], found: views.AccountView) -> None:
    if asked.as_json:
        _print_json(found)
        return
    held = tuple(one.instrument_id for one in found.positions)
    directory = directory_of(
        asked.data, RowSelection(instrument_ids=held, also=Also.UNUSUAL_INSTRUMENTS)
    )
    symbols = {i.instrument_id: i.symbol.strip("\0 ") for i in directory.instruments}
    scales = {i.instrument_id: i.quantity_scale for i in directory.instruments}
    codes = currency_names(directory)
    settled = {i.instrument_id: codes[i.currency_id] for i in directory.instruments}
    columns = ("max value", "max quantity", "long", "short")
    schedule = f", fee schedule {found.fee_schedule}" if found.fee_schedule else ""
    schedule += ", OVERDRAWN" if found.is_overdrawn else ""
    has_collateral = found.limits is not None and found.limits.short_collateral
    reserved = ("hold", "collateral") if has_collateral else ("hold",)
    money = table(
        f"account {asked.query.account} at log index {found.applied_index}{schedule}",
        ("currency", "cash", *reserved, "free"),
    )
    for balance in found.balances:
        amounts = [getattr(balance, name) for name in ("cash", *reserved, "buying_power")]
        money.add_row(
            codes[balance.currency_id] or "-", *(_texts().money(amount) for amount in amounts)
        )
    unusual = unusual_groups(directory.instruments)
    limits = table("", ("in", *columns) if unusual else columns)
    value = _texts().money(found.max_order_value)
    sizes = found.max_order_qty, found.long_limit, found.short_limit
    for group, one in unusual.items():
        limits.add_row(group, value, *(allowed_text(size, one) for size in sizes))
    limits.add_row(*(["others"] if unusual else []), value, *(f"{size:,}" for size in sizes))
    positions = table("", ("instrument", "position", "open buys", "open sells", "held"))
    profit = table("", ("instrument", "cost", "average", "realised", "unrealised", "in"))
    for item in found.positions:
        scale = scales[item.instrument_id]
        quantities = (item.qty, item.open_buy_qty, item.open_sell_qty, item.held_qty)
        profit.add_row(
            symbols[item.instrument_id],
            _texts().money(item.cost),
            _texts(scale).price(item.cost // item.qty) if item.qty else "-",
            _texts().money(item.realised),
            _texts().money(item.unrealised),
            settled[item.instrument_id] or "-",
        )
        positions.add_row(
            symbols[item.instrument_id], *(_texts(scale).quantity(qty) for qty in quantities)
        )
    if _units.get() is None:
        print_tables(money, limits, positions, profit, _limits_table(found))
    else:  # Limits are set and shown only in the units of a venue.
        print_tables(money, positions, profit)


@_shows(queries.GetRisk)
def _show_risk(asked: _Asked[queries.GetRisk], found: queries.RiskState) -> None:
    if asked.as_json:
        listed = [{name: plain(getattr(one, name)) for name in _RISK} for one in found.accounts]
        directory = plain_fields(msgspec.structs.replace(found.directory, users=[]))
        negative = [one._asdict() for one in deficits(found.accounts)]
        added = {"account_limits": listed, "negative_buying_power": negative}
        print(json.dumps(directory | added, indent=2))
        return
    print_tables(*risk_tables(found.directory, found.accounts))


@_shows(queries.GetBook)
def _show_book(asked: _Asked[queries.GetBook], found: views.BookView) -> None:
    if asked.as_json:
        _print_json(found)
        return
    one = _instruments(asked.data, [found.instrument_id])[found.instrument_id]
    made = table(
        f"{asked.query.symbol} at log index {found.applied_index}",
        ("orders", "bid size", "bid", "offer", "offer size", "orders"),
    )
    for row in range(max(len(found.bids), len(found.asks))):
        bid = found.bids[row] if row < len(found.bids) else None
        offer = found.asks[row] if row < len(found.asks) else None
        made.add_row(
            "" if bid is None else str(bid.order_count),
            "" if bid is None else _texts(one.quantity_scale).quantity(bid.qty),
            "" if bid is None else _texts(one.quantity_scale).price(bid.price),
            "" if offer is None else _texts(one.quantity_scale).price(offer.price),
            "" if offer is None else _texts(one.quantity_scale).quantity(offer.qty),
            "" if offer is None else str(offer.order_count),
        )
    print_tables(made)


@_shows(queries.GetOrders)
def _show_orders(asked: _Asked[queries.GetOrders], found: queries.OpenOrders) -> None:
    ahead = found.ahead
    if asked.as_json:
        listed = [plain_fields(order) | {"ahead": ahead[order.order_id]} for order in found.orders]
        shown = {"applied_index": found.applied_index, "orders": listed, "session": None}
        print(json.dumps(shown, indent=2))
        return
    instruments = _instruments(asked.data, {order.instrument_id for order in found.orders})
    made = table(
        f"open orders of {asked.query.user} at log index {found.applied_index}",
        ("order", "UserRefNum", "instrument", "side", "type", "price", "open", "executed", "ahead"),
    )
    for order in found.orders:
        one = instruments[order.instrument_id]
        scale = one.quantity_scale
        before = ahead[order.order_id]
        made.add_row(
            str(order.order_id),
            str(order.user_ref_num),
            one.symbol.strip("\0 "),
            Side(order.side).name,
            _kind_text(order, scale),
            _texts(scale).price(order.price) + _stop_or_peg_text(order, scale),
            _texts(scale).quantity(order.leaves_qty),
            _texts(scale).quantity(order.cum_qty),
            "-" if before is None else _texts(scale).quantity(before),
        )
    print_tables(made)


@_shows(queries.GetTotals, "The command exits with code 1 if they differ.")
def _show_totals(asked: _Asked[queries.GetTotals], found: views.Totals) -> None:
    directory = directory_of(asked.data, RowSelection(also=Also.ALL_INSTRUMENTS))
    instruments = {one.instrument_id: one for one in directory.instruments}
    codes = currency_names(directory)
    rows: list[tuple[str, int, int]] = []
    for money in found.currencies:
        which = f" {codes[money.currency_id]}".rstrip()
        rows += [
            (f"cash{which}", money.cash_issued, money.cash_total),
            (f"reserved{which} for open orders", money.hold_total, money.hold_of_orders),
        ]
    numbers = sorted(found.shares_issued.keys() | found.shares_total.keys())
    shares = [
        (instruments[n], found.shares_issued.get(n, 0), found.shares_total.get(n, 0))
        for n in numbers
    ]
    if asked.as_json:
        _print_json(found)
    else:
        columns = ("what", "issued", "held", "difference")
        made = table(f"at log index {found.applied_index}", columns)
        for name, issued, held in rows:
            made.add_row(
                name, _texts().money(issued), _texts().money(held), _texts().money(issued - held)
            )
        for one, issued, held in shares:
            amounts = (issued, held, issued - held)
            texts = (_texts(one.quantity_scale).quantity(amount) for amount in amounts)
            made.add_row(one.symbol.strip("\0 "), *texts)
        print_tables(made)
    raise typer.Exit(int(not found.is_balanced))


def _instruments(data: Path, ids: Iterable[int]) -> dict[int, views.InstrumentView]:
    found = directory_of(data, RowSelection(instrument_ids=tuple(ids))).instruments
    return {one.instrument_id: one for one in found}


def _limits_table(found: views.AccountView) -> Table:
    killed = ", new orders are rejected" if found.is_killed else ""
    live = f"{found.live_orders:,} open orders worth {_texts().money(found.exposure)}{killed}"
    made = table(live, ("limit", "value", "from"), left=3, caption=trip_line(found))
    rows = limits_rows(found.limits) if found.limits else []
    for row in (*rows, *day_limit_rows(found.day_limits, has_usage=True)):
        made.add_row(*row)
    return made


def _kind_text(order: views.OrderView, scale: int) -> str:
    kind = f"{OrdType(order.ord_type).name} {TimeInForce(order.time_in_force).name}"
    if order.link_id:
        kind += f" {order.link.role.lower()} of link {order.link_id}"
    if order.is_dormant:
        kind += " dormant"
    if order.is_hidden:
        return f"{kind} hidden"
    if order.display_qty:
        return f"{kind} display {_texts(scale).quantity(order.display_qty)}"
    return kind


def _print_json(found: msgspec.Struct) -> None:
    print(json.dumps(plain_fields(found), indent=2))


def _stop_or_peg_text(order: views.OrderView, scale: int) -> str:
    if order.ord_type in PEGS:
        sign = "+" if order.peg_offset > 0 else ""  # a negative number has its sign
        away = f" {sign}{_texts(scale).price(order.peg_offset)}" if order.peg_offset else ""
        stands = (
            f"at {_texts(scale).price(order.pegged_price)}" if order.pegged_price else "suspended"
        )
        return f" pegged{away} {stands}"
    if not order.stop_price:
        return ""
    percent = percent_of(order.trail)
    trail = f"{percent}%" if percent else _texts(scale).price(order.trail)
    trails = f" trail {trail}" if order.trail else ""
    watches = "best price" if order.trigger == Trigger.BEST_PRICE else "last trade"
    kind = "if touched" if order.trigger == Trigger.IF_TOUCHED else "stop"
    return f" {kind} {_texts(scale).price(order.stop_price)}{trails} by {watches}"
