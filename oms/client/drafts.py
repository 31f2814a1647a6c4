"""Turns a program's arguments into checked orders, which `session.py` then submits."""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from msgspec.structs import asdict, replace

from oms.client import amendments
from oms.client.argument_checks import check_new_order, check_stop, check_terms
from oms.client.orders import Order
from oms.client.prices import Price, PriceUnits
from oms.client.quantities import Quantity
from oms.client.replace_checks import check_type
from oms.client.requests import replace_packet
from oms.client.scales import Scales
from oms.client.terms import CROSS_OF_TIME, NO_TERMS, SIDE_OF_CODE, Terms, side_code
from oms.messages.enums import Side
from oms.wire import ouch_messages as m


class Change(NamedTuple):
    """The values that a change of an order names, in the wire's units. None keeps a value."""

    qty: int | None
    price: PriceUnits | None
    terms: Mapping[str, object]


class Drafts[OrderT: Order]:
    """Makes the orders of one session. A wrong argument raises ValueError."""

    def __init__(self, make_order: Callable[[int], OrderT], scales: Scales) -> None:
        self._make_order = make_order
        self.scales = scales
        self.quantity_scales = scales.for_printing

    def entry(
        self, urn: int, symbol: str, side: Side | str, qty: Quantity, price: Price | None,
        tif: str, firm: str, cl_ord_id: str, terms: Terms,
    ) -> OrderT:  # fmt: skip
        order = self.empty(urn)
        order.symbol = symbol
        order.side = SIDE_OF_CODE[side_code(side)]
        order.order_qty = order.leaves_qty = self.scales.quantity(symbol, "qty", qty)
        order.price = self.scales.price(symbol, "price", price)
        has_terms = terms is not NO_TERMS
        if has_terms:
            terms = self._read_terms(symbol, terms)
        self.scales.note_order(order)
        tif = tif.upper()
        is_stop = has_terms and bool(terms.stop_price or terms.is_trailing)
        order.time_in_force = "IOC" if price is None and not is_stop and tif == "DAY" else tif
        order.firm = firm
        order.cl_ord_id = cl_ord_id
        order.terms = terms
        if is_stop:
            order._has_stop_limit = order.price != m.PRICE_MARKET
        if has_terms:
            check_new_order(order)
        return order

    def read_changes(
        self, order: Order, qty: Quantity | None, price: Price | None, terms: Mapping[str, object]
    ) -> Change:
        """Read the arguments of `amend`."""
        terms = {name: value for name, value in terms.items() if value is not None}
        if qty is None and price is None and not terms:
            raise ValueError("amend requires qty, price or another attribute to change")
        amendments.check_names(order, terms)
        symbol, scales = order.symbol, self.scales
        converted = scales.terms(symbol, terms, int(order.terms.stop_price))
        check_stop(terms, converted)
        change = Change(
            None if qty is None else scales.quantity(symbol, "qty", qty),
            None if price is None else scales.price(symbol, "price", price, order.price),
            converted,
        )
        amendments.check_trailing_limit(order, change.price, converted)
        return change

    def read_replace(
        self, order: Order, qty: Quantity, price: Price | None, terms: Terms | None
    ) -> Change:
        """Read the arguments of `replace`."""
        symbol = order.symbol
        changes: Mapping[str, object] = {}
        if terms is not None:
            terms = self._read_terms(symbol, terms, int(order.terms.stop_price))
            check_terms(terms)
            changes = amendments.changes_in(order, terms)
        limit = self.scales.price(symbol, "price", price, order.price)
        units = self.scales.quantity(symbol, "qty", qty)
        if order.terms.is_trailing and not order.is_triggered and limit != m.PRICE_MARKET:
            if limit == order.price and "stop_price" not in changes:  # The limit has trailed since.
                return Change(units, None, changes)
            amendments.check_trailing_limit(order, limit, changes)
        return Change(units, limit, changes)

    def amendment(
        self, urn: int, order: Order, change: Change, now_ns: int
    ) -> tuple[OrderT, bytes]:
        """The replacement that has only this change, and its packet."""
        qty, price, changes = change
        amendment = self.empty(urn)
        amendment.symbol, amendment.side = order.symbol, order.side
        amendment.firm, amendment.link, amendment.cl_ord_id = (
            order.firm,
            order.link,
            order.cl_ord_id,
        )
        amendment.original, amendment.is_amendment = order, True
        amendment.order_qty = amendment.leaves_qty = amendments.amended_qty(order, qty)
        amendment.price = order.price if price is None else price
        amendment.terms = terms = amendments.amended_terms(order, changes, now_ns)
        if order.time_in_force in CROSS_OF_TIME:
            amendment.time_in_force = order.time_in_force
        amendment._unchanged = amendments.unchanged_fields(order, qty, price, changes)
        amendment._has_lost_display = int(terms.display_qty) > amendment.order_qty
        amendment._has_stop_limit = None if order.is_triggered else order._has_stop_limit
        if "lives_s" not in changes:
            amendment._expiry, amendment._outlives_day = order._expiry, order._outlives_day
        if order.is_open:
            check_type(amendment, order)
        self.scales.note_order(amendment)
        return amendment, replace_packet(amendment, order, amendments.unnamed_stop_tags(changes))

    def empty(self, urn: int) -> OrderT:
        order = self._make_order(urn)
        order._quantity_scales = self.quantity_scales
        return order

    def _read_terms(self, symbol: str, terms: Terms, former_stop: int = 0) -> Terms:
        given = {name: value for name, value in asdict(terms).items() if value is not None}
        converted = self.scales.terms(symbol, given, former_stop)
        check_stop(given, converted)
        return replace(NO_TERMS, **converted)
