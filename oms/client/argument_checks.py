"""Rejects arguments that OUCH would silently drop, or that would send another kind of order.

Called by `drafts.py` before anything is sent. Pure. Every function raises ValueError. The venue
decides about all other combinations, because its rules depend on its version and state.
"""

from collections.abc import Mapping
from typing import Final

from oms.client.orders import Order
from oms.client.prices import MARKET, is_integer
from oms.client.terms import Terms

_WITH_LIFETIME: Final = ("DAY", "GTT", "GTD", "GTC")


def check_new_order(order: Order) -> None:
    terms, tif = order.terms, order.time_in_force
    check_terms(terms)
    is_stop = terms.stop_price or terms.is_trailing
    if terms.lives_s and not is_stop and order.price == MARKET:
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
    if not terms.trail_percent and terms.trail_percent not in ("", None):
        raise ValueError(
            f'trail_percent must be a string such as "1.5", not {terms.trail_percent!r}'
        )
    if terms.is_hidden and terms.is_peg_shown:
        raise ValueError("is_hidden cannot be combined with is_peg_shown")


def check_stop(given: Mapping[str, object], converted: Mapping[str, object]) -> None:
    """Only None and the integer 0 mean no stop. Another zero is a computation that went wrong."""
    for name in ("stop_price", "trail"):
        value = given.get(name)
        if value is not None and not is_integer(value) and not converted[name]:
            raise ValueError(f"{name} must be above 0, not {value!r}; omit it if there is none")
