"""Rejects arguments that OUCH would silently drop, or that would send another kind of order.

Called by `session.py` before anything is sent. Pure. Every function raises ValueError. The venue
decides about all other combinations, because its rules depend on its version and state.
"""

from typing import Final

from oms.client.orders import Order
from oms.client.prices import Price, PriceUnits, price_units
from oms.client.terms import Terms
from oms.client.unit_errors import integer_price_error

_WITH_LIFETIME: Final = ("DAY", "GTT", "GTD", "GTC")


def check_new_order(order: Order) -> None:
    terms, tif = order.terms, order.time_in_force
    check_terms(terms)
    check_stop(stop_price=terms.stop_price, trail=terms.trail)
    is_stop = terms.stop_price or terms.is_trailing
    if terms.lives_s and not is_stop and order.price == price_units(None):
        raise ValueError("a market order cannot have lives_s; pass a limit price or a stop price")
    if terms.lives_s and tif not in _WITH_LIFETIME:
        raise ValueError(f"lives_s cannot be combined with tif={tif!r}; omit one of them")
    if tif == "FOK" and terms.min_qty not in (0, order.order_qty):
        raise ValueError("min_qty cannot be combined with tif='FOK'; use tif='IOC'")
    if terms.is_stop_on_best and not is_stop:
        raise ValueError("is_stop_on_best requires stop_price, trail or trail_percent")
    if terms.is_peg_shown and not terms.peg:
        raise ValueError("is_peg_shown requires peg")


def check_terms(terms: Terms) -> None:
    """Check the terms of a new order or a replace."""
    prices = {"stop_price": terms.stop_price, "trail": terms.trail}
    check_stop(**{name: value for name, value in prices.items() if not value})
    if not terms.trail_percent and terms.trail_percent not in ("", None):
        raise ValueError(
            f'trail_percent must be a string such as "1.5", not {terms.trail_percent!r}'
        )
    if terms.is_hidden and terms.is_peg_shown:
        raise ValueError("is_hidden cannot be combined with is_peg_shown")


def check_stop(**prices: Price | None) -> None:
    """Only None and the integer 0 mean no stop. Another zero is a computation that went wrong."""
    for name, value in prices.items():
        if value is not None and not _is_integer(value) and not (value and price_units(value)):
            raise ValueError(f"{name} must be above 0, not {value!r}; omit it if there is none")


def check_strictly(terms: Terms, scale: int, **prices: Price | None) -> None:
    """Reject plain integers as prices, except for the 0 of a term that is not set."""
    for name in ("stop_price", "trail", "peg_offset"):
        prices[name] = getattr(terms, name) or None
    for name, value in prices.items():
        if _is_integer(value) and not isinstance(value, PriceUnits):
            raise integer_price_error(name, value, scale)


def _is_integer(value: object) -> bool:
    return hasattr(value, "__index__")
