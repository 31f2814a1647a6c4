"""Finds the orders that probably did not do what the strategy intended. Pure.

Called by `run_of.py`. An incomplete market order gets a warning, and a limit in the wrong unit is
an error. The orders have the columns of `runner.Record`, in which a market order has the price 0.
"""

from typing import Final

import numpy as np

from oms.errors import InvalidArgument
from oms.lab.backtest.day_state import DayState
from oms.lab.backtest.valuation import Contract
from oms.lab.performance import CANCELED, OPEN, REJECTED
from oms.lab.tape import Rows
from oms.messages.enums import EventKind, OrdType
from oms.replay.tables.columns import Mask
from oms.replay.tables.table import Floats

PRICE_RATIO_MAX: Final = 2  # A limit further through the market suggests a wrong unit.
MEANT_WITHIN: Final = 0.25  # A number within this share of the midpoint resembles a price.
_MARKET_STOPS: Final = (OrdType.STOP, OrdType.TRAILING_STOP)


def order_warnings(day: DayState, orders: Rows) -> list[str]:
    """Raises: InvalidArgument for a limit whose size suggests another unit."""
    texts = []
    for contract in day.contracts:
        is_own = orders["instrument_id"] == contract.instrument.instrument_id
        if is_own.any():
            texts += _incomplete(day, contract, orders[is_own & (orders["price"] == 0)])
            far = orders[is_own & _is_far(day, contract, orders) & (orders["state"] != REJECTED)]
            if len(far):
                _check_far_through(day, contract, far)
                _check_far_behind(day, contract, far)
    return texts


def events_to_check(day: DayState, events: Rows) -> Rows:
    """The events of the orders that may get a warning. Collecting all orders would take long.

    A stop order without a limit that has traded is returned as a market order.
    """
    entered = events[np.isin(events["kind"], (EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED))]
    traded = events["order_id"][events["kind"] == EventKind.ORDER_EXECUTED]
    is_stop = np.isin(entered["ord_type"], _MARKET_STOPS) & np.isin(entered["order_id"], traded)
    is_suspect = entered["ord_type"] == OrdType.MARKET
    for contract in day.contracts:
        is_own = entered["instrument_id"] == contract.instrument.instrument_id
        if is_own.any():
            is_suspect |= is_own & _is_far(day, contract, entered, time="timestamp_ns")
    is_suspect &= np.isin(entered["ord_type"], (OrdType.MARKET, OrdType.LIMIT))
    found: Rows = events[np.isin(events["order_id"], entered["order_id"][is_suspect | is_stop])]
    found["ord_type"][np.isin(found["ord_type"], _MARKET_STOPS)] = OrdType.MARKET
    return found


def _is_far(day: DayState, contract: Contract, rows: Rows, time: str = "time_ns") -> Mask:
    """Whether each row has a limit far above or below the midpoint."""
    midpoints = day.midpoints(contract.instrument.instrument_id).at(rows[time])
    prices = rows["price"]
    is_far = (prices > midpoints * PRICE_RATIO_MAX) | (prices < midpoints / PRICE_RATIO_MAX)
    return np.asarray(is_far & (prices > 0) & (midpoints > 0))


def _incomplete(day: DayState, contract: Contract, orders: Rows) -> list[str]:
    """Find the market orders whose rest was canceled. The rest of a stop order stays open."""
    states = orders["state"]
    short = orders[(states == CANCELED) | ((states == OPEN) & (orders["filled"] > 0))]
    if not len(short):
        return []
    unfilled = contract.units.quantity_text(int((short["qty"] - short["filled"]).sum()))
    text = (
        f"{len(short):,} market order{'s' * (len(short) != 1)} in {contract.instrument.symbol} "
        f"ended incomplete with a quantity of {unfilled} unfilled, first at "
        f"{day.time_text(int(short['time_ns'][0]))}; the recording does not replace quantity "
        "that your orders took, and the real market may have had more depth"
    )
    return [text]


def _check_far_through(day: DayState, contract: Contract, orders: Rows) -> None:
    """Of the limits far from the midpoint, find those that are also far through the other side."""
    instrument = contract.instrument
    best = day.undisturbed.best(instrument.instrument_id)
    best = best.take(np.searchsorted(best["time_ns"], orders["time_ns"], "right") - 1, mode="clip")
    is_buy, prices = orders["side"] > 0, orders["price"]
    opposite = np.where(is_buy, best["ask"], best["bid"])
    midpoints = day.midpoints(instrument.instrument_id).at(orders["time_ns"])
    market = np.where(opposite > 0, opposite, midpoints)
    is_through = np.where(is_buy, prices / market, market / prices) > PRICE_RATIO_MAX
    _reject_limits(day, contract, orders[is_through], market[is_through], "through")


def _check_far_behind(day: DayState, contract: Contract, orders: Rows) -> None:
    """Find the far passive limits that a price in currency or swapped arguments would explain.

    Other such limits are accepted, because a strategy may rest orders far away on purpose.
    """
    instrument = contract.instrument
    midpoints = day.midpoints(instrument.instrument_id).at(orders["time_ns"])
    ticks, lots = orders["price"] / instrument.tick, orders["qty"] / contract.lot_size
    is_currency = np.isclose(ticks, contract.units.price(midpoints), rtol=MEANT_WITHIN)
    is_swapped = np.isclose(lots, midpoints / instrument.tick, rtol=MEANT_WITHIN)
    is_behind = (midpoints - orders["price"]) * orders["side"] > 0
    is_mistaken = is_behind & (is_currency | is_swapped)
    _reject_limits(day, contract, orders[is_mistaken], midpoints[is_mistaken], "from")


def _reject_limits(
    day: DayState, contract: Contract, orders: Rows, market: Floats, relation: str
) -> None:
    instrument, units, count = contract.instrument, contract.units, len(orders)
    if not count:
        return

    def in_currency(price: float) -> str:
        return np.format_float_positional(units.price(float(price)), precision=12, trim="-")

    raise InvalidArgument(
        what=f"{count:,} order{'s' * (count != 1)} in {instrument.symbol} had a limit far "
        f"{relation} the market, so the backtest has no result",
        why=f"the first, at {day.time_text(int(orders['time_ns'][0]))}, was to "
        f"{'buy' if orders['side'][0] > 0 else 'sell'} at {in_currency(orders['price'][0])} "
        f"with the market at {in_currency(market[0])}",
        do=f"give a strategy's price in ticks of {in_currency(instrument.tick)}, as in "
        "round(price / s.tick), and before the quantity; for a market order, pass None",
        read="docs/reference/backtest-results.md",
    )
