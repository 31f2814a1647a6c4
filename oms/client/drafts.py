"""Turns a program's arguments into checked orders, which `session.py` then submits."""

from collections.abc import Callable, Mapping

from oms.client import amendments
from oms.client.argument_checks import check_new_order, check_strictly
from oms.client.orders import Order
from oms.client.prices import Price, PriceUnits, ScaledPrice, limit_units
from oms.client.replace_checks import check_type
from oms.client.requests import replace_packet
from oms.client.scales import Scales
from oms.client.terms import CROSS_OF_TIME, NO_TERMS, SIDE_OF_CODE, Terms, side_code
from oms.messages.enums import Side
from oms.wire import ouch_messages as m


class Drafts[OrderT: Order]:
    """Makes the orders of one session. A wrong argument raises ValueError."""

    def __init__(self, make_order: Callable[[int], OrderT], scales: Scales) -> None:
        self._make_order = make_order
        self.strict_prices = False
        self.scales = scales
        self.quantity_scales = scales.for_printing

    def entry(
        self, urn: int, symbol: str, side: Side | str, qty: int, price: Price | None, tif: str,
        firm: str, cl_ord_id: str, terms: Terms,
    ) -> OrderT:  # fmt: skip
        order = self.empty(urn)
        order.symbol = symbol
        order.side = SIDE_OF_CODE[side_code(side)]
        order.order_qty = order.leaves_qty = self.scales.quantity(symbol, "qty", qty)
        order.price = self._read_limit(order, price, terms)
        tif = tif.upper()
        is_at_once = price is None and not (terms.stop_price or terms.is_trailing)
        order.time_in_force = "IOC" if is_at_once and tif == "DAY" else tif
        order.firm = firm
        order.cl_ord_id = cl_ord_id
        order.terms = terms
        if terms.stop_price or terms.is_trailing:
            order._has_stop_limit = order.price != m.PRICE_MARKET
        if terms is not NO_TERMS:
            check_new_order(order)
        return order

    def replacement(
        self, urn: int, order: Order, qty: int, price: Price | None, cl_ord_id: str, terms: Terms
    ) -> OrderT:
        is_for_auction = order.time_in_force in CROSS_OF_TIME
        replacement = self.empty(urn)
        replacement.symbol = order.symbol
        replacement.side = order.side
        replacement.order_qty = self.scales.quantity(order.symbol, "qty", qty)
        replacement.leaves_qty = replacement.order_qty
        replacement.original = order
        replacement.price = self._read_limit(replacement, price, terms)
        replacement.firm, replacement.link = order.firm, order.link
        replacement.time_in_force = order.time_in_force if is_for_auction else "DAY"
        replacement.cl_ord_id = cl_ord_id
        replacement.terms = terms
        replacement._has_lost_display = terms.display_qty > replacement.order_qty
        replacement._has_stop_limit = None if order.is_triggered else order._has_stop_limit
        if order.is_open:
            check_type(replacement, order)
        return replacement

    def amendment(
        self, urn: int, order: Order, qty: int | None, price: Price | None,
        changes: Mapping[str, object], now_ns: int,
    ) -> tuple[OrderT, bytes]:  # fmt: skip
        """The replacement that has only these changes, and its packet."""
        self.scales.check_computed(
            order.symbol, stop_price=changes.get("stop_price"), trail=changes.get("trail")
        )
        amendments.check_trailing_limit(order, price, changes)
        unchanged = amendments.unchanged_fields(order, qty, price, changes)
        if price is None and order.price != m.PRICE_MARKET:
            price = order.price
        terms = amendments.amended_terms(order, changes, now_ns)
        qty = amendments.amended_qty(order, qty)
        amendment = self.replacement(urn, order, qty, price, order.cl_ord_id, terms)
        amendment.is_amendment, amendment._unchanged = True, unchanged
        if "lives_s" not in changes:
            amendment._expiry = order._expiry
        zeroed = amendments.unnamed_stop_tags(changes)
        return amendment, replace_packet(amendment, order, keeps_order=True, zeroed=zeroed)

    def empty(self, urn: int) -> OrderT:
        order = self._make_order(urn)
        order._quantity_scales = self.quantity_scales
        return order

    def _read_limit(self, order: Order, price: Price | None, terms: Terms) -> PriceUnits:
        """Convert a limit price, and infer the scale from it if the gateway has sent none."""
        if self.strict_prices:
            check_strictly(terms, self.scales.scale_of(order.symbol), price=price)
        if isinstance(price, ScaledPrice) and not self.scales.are_complete:
            self.quantity_scales.setdefault(order.symbol.strip(), price.quantity_scale)
        self.scales.check_order(order, price, terms)
        return limit_units(price)
