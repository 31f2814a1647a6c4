"""The warnings about orders that probably did not do what the strategy intended. Pure.

Called by `run_of.py`. The orders have the columns of `runner.Record`, in which a market order has
the price 0.
"""

from typing import Final

import numpy as np

from oms.lab.backtest.day_state import DayState
from oms.lab.backtest.valuation import Contract
from oms.lab.performance import CANCELED, REJECTED
from oms.lab.tape import Rows
from oms.messages.enums import EventKind, OrdType
from oms.replay.columns import Mask

PRICE_RATIO_MAX: Final = 2  # A limit further through the market suggests a wrong unit.


def order_warnings(day: DayState, orders: Rows) -> list[str]:
    texts = []
    for contract in day.contracts:
        is_own = orders["instrument_id"] == contract.instrument.instrument_id
        if is_own.any():
            texts += _incomplete(day, contract, orders[is_own & (orders["price"] == 0)])
            texts += _far_through(day, contract, orders[is_own & _is_far(day, contract, orders)])
    return texts


def events_to_check(day: DayState, events: Rows) -> Rows:
    """The events of the orders that may get a warning. Collecting all orders would take long."""
    entered = events[np.isin(events["kind"], (EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED))]
    is_suspect = entered["ord_type"] == OrdType.MARKET
    for contract in day.contracts:
        is_own = entered["instrument_id"] == contract.instrument.instrument_id
        if is_own.any():
            is_suspect |= is_own & _is_far(day, contract, entered, time="timestamp_ns")
    is_suspect &= np.isin(entered["ord_type"], (OrdType.MARKET, OrdType.LIMIT))
    found: Rows = events[np.isin(events["order_id"], entered["order_id"][is_suspect])]
    return found


def _is_far(day: DayState, contract: Contract, rows: Rows, time: str = "time_ns") -> Mask:
    """Whether each row has a limit far above or below the midpoint."""
    midpoints = day.midpoints(contract.instrument.instrument_id).at(rows[time])
    prices = rows["price"]
    is_far = (prices > midpoints * PRICE_RATIO_MAX) | (prices < midpoints / PRICE_RATIO_MAX)
    return np.asarray(is_far & (prices > 0) & (midpoints > 0))


def _incomplete(day: DayState, contract: Contract, orders: Rows) -> list[str]:
    """Find the market orders whose rest was canceled."""
    short = orders[orders["state"] == CANCELED]
    if not len(short):
        return []
    unfilled = contract.units.quantity_text(int((short["qty"] - short["filled"]).sum()))
    text = (
        f"{len(short):,} market order{'s' * (len(short) != 1)} in {contract.instrument.symbol} "
        f"ended incomplete with a quantity of {unfilled} unfilled, first at "
        f"{day.time_text(int(short['time_ns'][0]))}; the real market may have had more depth than "
        "the recording"
    )
    return [text]


def _far_through(day: DayState, contract: Contract, orders: Rows) -> list[str]:
    """Of the limits far from the midpoint, find those that are also far through the other side."""
    orders = orders[orders["state"] != REJECTED]
    if not len(orders):
        return []
    instrument, units = contract.instrument, contract.units
    best = day.undisturbed.best(instrument.instrument_id)
    best = best.take(np.searchsorted(best["time_ns"], orders["time_ns"], "right") - 1, mode="clip")
    is_buy, prices = orders["side"] > 0, orders["price"]
    opposite = np.where(is_buy, best["ask"], best["bid"])
    midpoints = day.midpoints(instrument.instrument_id).at(orders["time_ns"])
    market = np.where(opposite > 0, opposite, midpoints)
    is_through = np.where(is_buy, prices / market, market / prices) > PRICE_RATIO_MAX
    count, first = int(is_through.sum()), int(is_through.argmax())
    if not count:
        return []

    def in_currency(price: float) -> str:
        return np.format_float_positional(units.price(float(price)), precision=12, trim="-")

    text = (
        f"{count:,} order{'s' * (count != 1)} in {instrument.symbol} had a limit far through the "
        f"market, first at {day.time_text(int(orders['time_ns'][first]))}, to "
        f"{'buy' if is_buy[first] else 'sell'} at {in_currency(prices[first])} with the market at "
        f"{in_currency(market[first])}; check the unit of the price (a strategy counts ticks of "
        f"{in_currency(instrument.tick)}) and the order of the arguments"
    )
    return [text]
