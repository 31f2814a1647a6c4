"""`oms counterparty`: decides what happens to an order on a test venue (docs/counterparty.md).

Each command makes one call of `oms.counterparty`, and prints the orders concerned as they are then.
"""

import contextlib
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated, Final

import typer
lazy import msgspec

from oms.cli.options import Folder, JsonLines
lazy from oms.counterparty import ControlledOrder, Counterparty, OrderSnapshot
lazy from oms.local.testvenue.counterparty_controls import describe
lazy from oms.local.venue import LocalVenue

ORDER_WITHIN_S: Final = 2.0

app = typer.Typer(
    help="Fill, cancel or bust orders on a test venue.\n\nA command has exactly the requested"
    " effect, or it changes no order and exits with code 1. See docs/counterparty.md.",
    no_args_is_help=True,
)

Order = Annotated[
    str, typer.Argument(metavar="ORDER", help="The client order ID, such as FIX's ClOrdID (11).")
]
IsOrderId = Annotated[
    bool, typer.Option("--order-id", help="ORDER is the venue's order ID, such as OrderID (37).")
]
User = Annotated[str, typer.Option(help="The user who entered the order (default: any user).")]
Symbol = Annotated[str, typer.Argument(metavar="SYMBOL", help="The instrument.")]
Levels = Annotated[
    list[str],
    typer.Argument(metavar="QTY@PRICE", help="The quantity in shares and price of each order."),
]
Reason = Annotated[str, typer.Option(help="The reject reason.")]


@app.command()
def fill(
    data: Folder,
    order: Order,
    qty: Annotated[
        str,
        typer.Argument(
            metavar="QTY",
            help="A number of shares, a percentage of the order such as 20%, or rest.",
        ),
    ] = "rest",
    *,
    user: User = "",
    is_order_id: IsOrderId = False,
    triggers_stops: Annotated[
        bool, typer.Option("--triggers-stops", help="Allow the trade to trigger stop orders.")
    ] = False,
    as_json: JsonLines = False,
) -> None:
    """Fill an order completely or in part.

    Example: oms counterparty fill A1 20
    """
    with _order(data, order, user, is_order_id=is_order_id, as_json=as_json) as found:
        found.fill(qty, triggers_stops=triggers_stops)


@app.command()
def cancel(
    data: Folder,
    order: Order,
    *,
    user: User = "",
    is_order_id: IsOrderId = False,
    as_json: JsonLines = False,
) -> None:
    """Cancel an order without a request from its owner.

    Example: oms counterparty cancel A1
    """
    with _order(data, order, user, is_order_id=is_order_id, as_json=as_json) as found:
        found.cancel()


@app.command()
def bust(
    data: Folder,
    order: Order,
    *,
    index: Annotated[
        int, typer.Option("--fill", help="The fill to bust. 0 is the first, and -1 is the last.")
    ] = -1,
    user: User = "",
    is_order_id: IsOrderId = False,
    as_json: JsonLines = False,
) -> None:
    """Bust one of an order's trades with the counterparty.

    Example: oms counterparty bust A1 --fill 0
    """
    with _order(data, order, user, is_order_id=is_order_id, as_json=as_json) as found:
        found.bust(index)


@app.command("reject-cancel")
def reject_cancel(
    data: Folder,
    order: Order,
    *,
    reason: Reason = "ORDER_NOT_CANCELABLE",
    user: User = "",
    is_order_id: IsOrderId = False,
    as_json: JsonLines = False,
) -> None:
    """Reject the next request to cancel an order.

    Example: oms counterparty reject-cancel A1
    """
    with _order(data, order, user, is_order_id=is_order_id, as_json=as_json) as found:
        found.reject_cancel(reason)


@app.command("reject-replace")
def reject_replace(
    data: Folder,
    order: Order,
    *,
    reason: Reason = "ORDER_NOT_CANCELABLE",
    user: User = "",
    is_order_id: IsOrderId = False,
    as_json: JsonLines = False,
) -> None:
    """Reject the next request to replace an order.

    Example: oms counterparty reject-replace A1 --reason PRICE_COLLAR
    """
    with _order(data, order, user, is_order_id=is_order_id, as_json=as_json) as found:
        found.reject_replace(reason)


@app.command()
def offer(data: Folder, symbol: Symbol, levels: Levels, *, as_json: JsonLines = False) -> None:
    """Place sell orders, with which a market order can trade.

    Example: oms counterparty offer ALDER 20@108.10 80@108.11
    """
    pairs = _pairs(levels)
    with _counterparty(data) as counterparty:
        _print([one.state() for one in counterparty.offer(symbol, pairs)], as_json=as_json)


@app.command()
def bid(data: Folder, symbol: Symbol, levels: Levels, *, as_json: JsonLines = False) -> None:
    """Place buy orders, with which a market order can trade.

    Example: oms counterparty bid ALDER 100@107.90
    """
    pairs = _pairs(levels)
    with _counterparty(data) as counterparty:
        _print([one.state() for one in counterparty.bid(symbol, pairs)], as_json=as_json)


@app.command()
def withdraw(
    data: Folder,
    symbol: Annotated[
        str, typer.Argument(metavar="SYMBOL", help="The instrument (default: all instruments).")
    ] = "",
) -> None:
    """Cancel the counterparty's bids and offers.

    Example: oms counterparty withdraw ALDER
    """
    with _counterparty(data) as counterparty:
        count = counterparty.withdraw(symbol)
    typer.echo(f"canceled {count} order{'' if count == 1 else 's'} of the counterparty")


@app.command()
def orders(data: Folder, *, user: User = "", as_json: JsonLines = False) -> None:
    """List open orders with their IDs.

    Example: oms counterparty orders --user GUEST
    """
    with _counterparty(data) as counterparty:
        found = counterparty.open_orders(user)
    _print(found, as_json=as_json)
    if not found and not as_json:
        typer.echo("there are no open orders")


@contextlib.contextmanager
def _counterparty(data: Path) -> Iterator[Counterparty]:
    with contextlib.closing(LocalVenue.open(data)) as venue:
        yield venue.counterparty


@contextlib.contextmanager
def _order(
    data: Path, order: str, user: str, *, is_order_id: bool, as_json: bool
) -> Iterator[ControlledOrder]:
    """Find an order, and print it after the action."""
    if is_order_id and not (order.isascii() and order.isdigit()):
        raise typer.BadParameter(f"{order!r} is not an order ID", param_hint="ORDER")
    with _counterparty(data) as counterparty:
        wanted = int(order) if is_order_id else order
        found = counterparty.order(wanted, user=user, timeout=ORDER_WITHIN_S)
        yield found
        _print([found.state()], as_json=as_json)


def _pairs(levels: Sequence[str]) -> list[tuple[str, str]]:
    pairs = []
    for level in levels:
        qty, at, price = level.partition("@")
        if not at:
            raise typer.BadParameter(f"{level!r} does not have the form QTY@PRICE")
        pairs.append((qty, price))
    return pairs


def _print(found: Sequence[OrderSnapshot], *, as_json: bool) -> None:
    for order in found:
        if as_json:
            typer.echo(msgspec.json.encode(describe(order)).decode())
            continue
        name = f" ({order.client_order_id})" if order.client_order_id else ""
        price = "" if order.price is None else f" at {order.price}"
        typer.echo(
            f"order {order.order_id}{name} of {order.user}: {order.side} {order.qty}"
            f" {order.symbol}{price}, {order.status}, {order.filled_qty} filled,"
            f" {order.leaves_qty} open"
        )
