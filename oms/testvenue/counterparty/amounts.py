"""Converts the quantities and prices of the counterparty's interface to integers and back. Pure.

Nothing is rounded, except that a percentage of an order is rounded down to whole lots.
"""

from decimal import Decimal

from oms.bounds import ORDER_QTY_MAX, PRICE_MAX
from oms.client.instrument_units import units_of_scale
from oms.messages import words
from oms.messages.decimals import decimal_text, to_price, to_quantity, to_units
from oms.messages.views import Directory, InstrumentView
from oms.testvenue.counterparty.results import Fill, OrderSnapshot, invalid
from oms.testvenue.counterparty.rows import instrument_of, user_of
from oms.testvenue.counterparty.tracker import Execution, Tracked

Amount = int | str | Decimal
WHOLE = to_units("100", "percentage")


def quantity_of(amount: Amount, instrument: InstrumentView) -> int:
    """Convert a positive number of shares. Raises: InvalidArgument."""
    try:
        units = units_of_scale(instrument.quantity_scale)
        text = units.quantity_as_text(instrument.symbol, "quantity", amount)
        qty = to_quantity(text, "quantity", instrument.quantity_scale)
    except ValueError as error:
        raise invalid("the quantity is invalid", str(error)) from None
    if not 0 < qty <= ORDER_QTY_MAX:
        most = shares(ORDER_QTY_MAX, instrument)
        raise invalid("the quantity is invalid", f"{amount} must be above 0 and at most {most}")
    return qty


def price_of(amount: Amount, instrument: InstrumentView) -> int:
    """Convert a positive price. Raises: InvalidArgument."""
    try:
        scale = instrument.quantity_scale
        text = units_of_scale(scale).price_as_text(instrument.symbol, "price", amount)
        units = to_price(text, "price", scale)
    except ValueError as error:
        raise invalid("the price is invalid", str(error)) from None
    if not 0 < units <= PRICE_MAX:
        most = price(PRICE_MAX, instrument)
        raise invalid("the price is invalid", f"{amount} must be above 0 and at most {most}")
    return units


def percentage_of(text: str) -> int:
    """Convert a text such as "20%" to a part of WHOLE. Raises: InvalidArgument."""
    try:
        part = to_units(text.removesuffix("%"), "percentage")
    except ValueError as error:
        raise invalid("the quantity is invalid", str(error)) from None
    if not 0 < part <= WHOLE:
        raise invalid("the quantity is invalid", f"{text} must be above 0% and at most 100%")
    return part


def part_of(qty: int, part: int, instrument: InstrumentView) -> int:
    return qty * part // WHOLE // instrument.lot_size * instrument.lot_size


def shares(qty: int, instrument: InstrumentView) -> Decimal:
    return Decimal(decimal_text(qty, instrument.quantity_scale))


def price(units: int, instrument: InstrumentView) -> Decimal:
    return Decimal(decimal_text(units, instrument.price_scale, 2))


def fill_of(fill: Execution, instrument: InstrumentView) -> Fill:
    return Fill(
        match_id=fill.match_id,
        qty=shares(fill.qty, instrument),
        price=price(fill.price, instrument),
        is_busted=fill.is_busted,
    )


def snapshot_of(order: Tracked, directory: Directory) -> OrderSnapshot:
    state = order.state
    instrument = instrument_of(state.instrument_id, directory)
    return OrderSnapshot(
        order_id=state.order_id,
        client_order_id=order.sent_id,
        user=user_of(state.session_id, directory),
        symbol=instrument.symbol,
        side=words.SIDES[state.side],
        status=words.STATUSES[state.status],
        price=price(state.limit, instrument) if state.limit else None,
        qty=shares(state.order_qty, instrument),
        filled_qty=shares(state.traded, instrument),
        leaves_qty=shares(state.leaves, instrument),
        fills=tuple(fill_of(fill, instrument) for fill in order.fills),
    )
