"""Gives messages other units: for a stated tick or lot, or to share a day with other instruments.

Called by `recording.py` and the readers of individual orders. Pure. An order far from the market is
skipped and counted if the new units cannot hold its price.
"""

from decimal import Decimal
from fractions import Fraction
from typing import Final

import numpy as np
from msgspec.structs import replace

from oms.bounds import ORDER_QTY_MAX, PRICE_MAX
from oms.replay import scaling
from oms.replay.alarms import Alarm
from oms.replay.converted import Converted
from oms.replay.lobster import DOLLAR, UNKNOWN_QUOTE, Kind, Messages
from oms.replay.lots import Rounding, nearest_lots
from oms.replay.refusal import refusal
from oms.replay.scaling import FAR_PRICES, NO_DIGITS, Increments, PriceRange
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Floats, Mask
from oms.replay.units import USUAL_DECIMALS, Units, price_unit

FAR_ORDERS: Final = f"orders {FAR_PRICES}"
BELOW_A_LOT: Final = "cancels and executions that change no whole lot"
OFF_TICK: Final = "orders between two ticks"
OFF_TICK_WITHOUT_SIDE: Final = "hidden executions between two ticks that have no side"
OFF_TICK_SHARE_MAX: Final = 0.001  # of the orders
CENT: Final = DOLLAR // 100


def near_the_market(kinds: Integers, prices: Floats) -> Mask:
    """Which messages have a price near the executions, or near the median of the new orders."""
    market = prices[(kinds == Kind.EXECUTE) | (kinds == Kind.EXECUTE_HIDDEN)]
    entered = prices[kinds == Kind.NEW]
    if len(entered):
        market = np.append(market, np.quantile(entered, 0.5, method="lower"))
    market = market[market > 0]
    return PriceRange(market.min(initial=np.inf), market.max(initial=0)).is_near(prices)


def with_increments[Data: Converted](data: Data, increments: Increments, name: str) -> Data:
    """Apply a stated tick and lot, unless the reader has done so. Raises: SettingsError."""
    tick, lot = increments
    if tick is not None and data.units.price(float(data.tick or 0)) != float(tick):
        if Fraction(tick) % price_unit(data.units) or float(tick) > _needed_price(data):
            units = scaling.price_units(NO_DIGITS, _needed_price(data), tick, name, data.units)
            data = _repriced(data, units)
        data = replace(data, tick=scaling.in_price_units(tick, data.units))
    if lot is not None and data.units.quantity(float(data.lot)) != float(lot):
        data = _with_lot(data, lot, name)
    return data


def in_finer_units[Data: Converted](data: Data, units: Units) -> Data | None:
    """The same data, tick and lot. None: the units cannot hold a price or a size."""
    ratio = price_unit(data.units) / price_unit(units)
    if ratio != 1:
        tick = data.tick or _tick_of_shares(data.messages)
        if tick % ratio.denominator or _needed_price(data) > units.price(float(PRICE_MAX)):
            return None
        data = with_price_unit(replace(data, tick=tick), units, data.symbol or "the recording")
    factor = 10 ** (units.quantity_decimals - data.units.quantity_decimals)
    if factor == 1:
        return data
    if max(int(data.messages["size"].max()), data.lot) * factor > ORDER_QTY_MAX:
        return None
    messages, best = data.messages.copy(), data.best
    messages["size"] *= factor
    if best is not None:
        best = best.copy()
        best["bid_size"] *= factor
        best["ask_size"] *= factor
    return replace(data, messages=messages, best=best, units=units, lot=data.lot * factor)


def with_engine_prices[Data: Converted](data: Data, increments: Increments, name: str) -> Data:
    """Convert finer prices to the usual units, or to those that the orders near the market need.

    Raises: SettingsError.
    """
    kinds, prices = data.messages["kind"], _prices(data)
    is_near = near_the_market(kinds, prices)
    needed = float(prices.max(initial=0, where=is_near))
    is_stated = increments.are_stated
    digits = NO_DIGITS if is_stated else scaling.digits_of(prices[is_near & (kinds == Kind.NEW)])
    del prices
    usual = Units(min(USUAL_DECIMALS, scaling.decimals_to_hold(needed, PRICE_MAX)))
    units = scaling.price_units(digits, needed, increments.tick, name, usual)
    if is_stated and units != data.units:
        return with_price_unit(data, units, name)
    return _repriced(data, units)


def with_price_unit[Data: Converted](data: Data, units: Units | None, name: str) -> Data:
    """Convert to a price unit that holds the tick, even if some rows have finer prices.

    A hidden execution is rounded in the same direction as the limit of its aggressor. Orders with
    finer prices contradict the tick, and are skipped. Raises: SettingsError if none is left.
    """
    if units is None or units == data.units:
        return data
    ratio = price_unit(data.units) / price_unit(units)
    kinds, sides, prices = (data.messages[column] for column in ("kind", "direction", "price"))
    is_finer, is_hidden = prices % ratio.denominator != 0, kinds == Kind.EXECUTE_HIDDEN
    orders, off_tick = int((kinds == Kind.NEW).sum()), int((is_finer & (kinds == Kind.NEW)).sum())
    fault = f"{off_tick:,} of {orders:,} orders have a price that is not a multiple of the tick"
    if off_tick == orders > 0:
        raise refusal(name, fault, "state a smaller tick, or omit the tick")
    prices[is_finer & is_hidden & (sides > 0)] += ratio.denominator  # `_repriced` rounds down.
    lacks_side = is_finer & is_hidden & (sides == 0)
    is_skipped = lacks_side | (is_finer & (kinds <= Kind.EXECUTE))
    data = replace(
        data,
        messages=data.messages[~is_skipped] if is_skipped.any() else data.messages,
        tick=data.tick and int(data.tick * ratio),
        faults=data.faults + (Alarm.TICK.fault(fault),) * (off_tick > OFF_TICK_SHARE_MAX * orders),
    ).with_skipped({OFF_TICK: off_tick, OFF_TICK_WITHOUT_SIDE: int(lacks_side.sum())})
    return _repriced(data, units)


def _repriced[Data: Converted](data: Data, units: Units) -> Data:
    """The data with the price unit of `units`. The caller must convert the tick.

    The price of a hidden execution is rounded down if it is finer than that unit.
    """
    ratio = price_unit(data.units) / price_unit(units)
    messages, best, edges = data.messages.copy(), data.best, data.edges
    is_kept = messages["kind"] > Kind.EXECUTE
    for rows in scaling.blocks_of(len(messages)):
        block = messages[rows]
        prices, is_exact = _shifted(block["price"], ratio)
        block["price"] = np.where(block["kind"] == Kind.HALT, block["price"], prices)
        is_kept[rows] |= is_exact
    if best is not None:
        best = best.copy()
        best["bid"], has_bid = _shifted(best["bid"], ratio)
        best["ask"], has_ask = _shifted(best["ask"], ratio)
        best[["bid", "bid_size", "ask", "ask_size"]][~(has_bid & has_ask)] = UNKNOWN_QUOTE
    if edges is not None:
        edges = edges.copy()
        edges["price"] = _shifted(edges["price"], ratio)[0]
    units = replace(units, quantity_decimals=data.units.quantity_decimals)
    data = replace(data, messages=messages, best=best, edges=edges, units=units)
    return without_far_orders(data, is_kept)


def without_far_orders[Data: Converted](data: Data, is_kept: Mask) -> Data:
    if is_kept.all():
        return data
    count = int(np.count_nonzero(data.messages["kind"][~is_kept] == Kind.NEW))
    return replace(data, messages=data.messages[is_kept]).with_skipped({FAR_ORDERS: count})


def with_sizes[Data: Converted](data: Data, sizes: Floats) -> Data:
    """Write these decimal sizes into the messages, rounded to the lot of the data."""
    messages, units = data.messages, data.units
    rounding = Rounding(units.quantity_text(data.lot), ORDER_QTY_MAX // data.lot)
    lots = rounding.of_orders(messages, scaling.shifted(sizes, units.quantity_decimals) / data.lot)
    messages["size"] = lots * data.lot
    is_lost = (lots == 0) & (sizes > 0) & (messages["kind"] != Kind.HALT)
    del lots
    return replace(
        data,
        messages=messages[~is_lost] if is_lost.any() else messages,
        remarks=data.remarks + rounding.remarks(),
        faults=data.faults + rounding.faults(),
    ).with_skipped({BELOW_A_LOT: int(np.count_nonzero(is_lost))})


def _with_lot[Data: Converted](data: Data, lot: Decimal, name: str) -> Data:
    old = data.units
    decimals = max(old.quantity_decimals, scaling.decimals_of(lot))
    sizes = old.quantity(data.messages["size"].astype(np.float64))
    is_near = near_the_market(data.messages["kind"], _prices(data))
    largest = float(sizes.max(initial=float(lot), where=is_near))
    if decimals > scaling.decimals_to_hold(largest, ORDER_QTY_MAX):
        raise scaling.lot_refusal(name, lot, largest, ORDER_QTY_MAX)
    step, best = scaling.in_units(lot, decimals), data.best
    if best is not None:
        best = best.copy()
        for column in ("bid_size", "ask_size"):
            lots = old.quantity(best[column].astype(np.float64)) / float(lot)
            best[column] = nearest_lots(lots, is_resting=True) * step
    units = replace(old, quantity_decimals=decimals)
    return with_sizes(replace(data, best=best, units=units, lot=step), sizes)


def _prices(data: Converted) -> Floats:
    return data.units.price(data.messages["price"].astype(np.float64))


def _needed_price(data: Converted) -> float:
    prices = _prices(data)
    return float(prices.max(initial=0, where=near_the_market(data.messages["kind"], prices)))


def _shifted(prices: Integers, ratio: Fraction) -> tuple[Integers, Mask]:
    """The prices times the ratio, or 0 where invalid, and which of them are exact."""
    factor, divisor = ratio.as_integer_ratio()
    whole = prices // divisor
    is_held = (whole >= 0) & (whole <= PRICE_MAX // factor)
    return np.where(is_held, whole, 0) * factor, is_held & (whole * divisor == prices)


def _tick_of_shares(messages: Messages) -> int:
    """One tick for prices in the usual units, in place of the tick table of US shares."""
    prices = messages["price"][messages["kind"] == Kind.NEW]
    is_in_cents = np.median(prices) >= DOLLAR
    return int(np.gcd.reduce(prices, initial=CENT)) if is_in_cents else 1
