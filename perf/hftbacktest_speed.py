"""The strategies of lab_strategies.py, written for hftbacktest and its order-by-order model.

Called by bench_lab.py. The package is no dependency: install hftbacktest in an environment of its
own that also has Quorate. Importing this file raises ImportError without it.
"""

# numba infers the types of the compiled functions, and hftbacktest has no stubs.
# ruff: noqa: ANN001, ANN202
# mypy: ignore-errors

import time
from math import ceil, floor

import hftbacktest as hbt
import numpy as np
import numpy.typing as npt
from hftbacktest import GTC, LIMIT, types
from numba import njit

from oms.lab.tape import _executed
from oms.replay.flow import follow_orders
from oms.replay.lobster import Kind, Messages
from perf.lab_strategies import LEVELS, POSITION_MAX, SIZE, STEP_MS

STEP_NS = STEP_MS * 1_000_000
TICK = 0.01
IOC = 3
SEARCHED_TICKS = 500  # hftbacktest has no list of levels, so they are searched tick by tick.


class Peer:
    """A recording in the form of hftbacktest."""

    def __init__(self, messages: Messages, round_trip_ns: int) -> None:
        self._events, self._round_trip_ns = _events(messages), round_trip_ns
        prices = self._events["px"]
        self._lowest, self._highest = floor(prices.min() * 0.9), ceil(prices.max() * 1.1)

    def seconds(self, strategy: str) -> tuple[float, float]:
        """The CPU time of "maker" or "imbalance": alone, and with building its market."""
        prepared = time.process_time()
        asset = (
            hbt.BacktestAsset().data([self._events]).linear_asset(1.0)
            .constant_order_latency(self._round_trip_ns, 0).l3_fifo_queue_model()
            .no_partial_fill_exchange().trading_value_fee_model(0, 0).tick_size(TICK).lot_size(1.0)
            .roi_lb(self._lowest).roi_ub(self._highest)
        )  # fmt: skip
        market = hbt.ROIVectorMarketDepthBacktest([asset])
        began = time.process_time()
        {"maker": _maker, "imbalance": _imbalance}[strategy](market)
        ended = time.process_time()
        market.close()
        return ended - began, ended - prepared


@njit
def _maker(market, half=8.0, skew=0.01):
    numbers, prices, count = np.zeros(2, np.int64), np.zeros(2, np.int64), 0
    while market.elapse(STEP_NS) == 0:
        market.clear_inactive_orders(0)
        book, orders = market.depth(0), market.orders(0)
        if not book.best_bid > 0 or not book.best_ask > 0:
            continue
        bid, ask, position = book.best_bid_tick, book.best_ask_tick, market.position(0)
        center = (bid + ask) / 2 - skew * position
        wanted = min(floor(center - half), bid), max(ceil(center + half), ask)
        for side in range(2):
            is_allowed = (1 - 2 * side) * position + SIZE <= POSITION_MAX
            if orders.get(numbers[side]) is not None:
                if is_allowed and prices[side] == wanted[side]:
                    continue
                market.cancel(0, numbers[side], False)
            numbers[side] = 0
            if is_allowed:
                count += 1
                numbers[side], prices[side], price = count, wanted[side], wanted[side] * TICK
                if side:
                    market.submit_sell_order(0, count, price, SIZE, GTC, LIMIT, False)
                else:
                    market.submit_buy_order(0, count, price, SIZE, GTC, LIMIT, False)


@njit
def _imbalance(market, edge=0.6):
    count = 0
    while market.elapse(STEP_NS) == 0:
        market.clear_inactive_orders(0)
        book = market.depth(0)
        if not book.best_bid > 0 or not book.best_ask > 0 or len(market.orders(0)):
            continue
        buying = selling = 0.0
        found, tick = 0, book.best_bid_tick
        while found < LEVELS and tick > book.best_bid_tick - SEARCHED_TICKS:
            qty = book.bid_qty_at_tick(tick)
            buying, found, tick = buying + qty, found + (qty > 0), tick - 1
        found, tick = 0, book.best_ask_tick
        while found < LEVELS and tick < book.best_ask_tick + SEARCHED_TICKS:
            qty = book.ask_qty_at_tick(tick)
            selling, found, tick = selling + qty, found + (qty > 0), tick + 1
        lean = (buying - selling) / (buying + selling)
        if lean > edge and market.position(0) < SIZE:
            count += 1
            market.submit_buy_order(0, count, book.best_ask, SIZE, IOC, LIMIT, False)
        elif lean < -edge and market.position(0) > -SIZE:
            count += 1
            market.submit_sell_order(0, count, book.best_bid, SIZE, IOC, LIMIT, False)


def _events(messages: Messages) -> npt.NDArray[np.void]:
    """As its order-by-order form has them: an execution is a fill, and what is left."""
    entries, intended = follow_orders(messages)
    is_known = (entries >= 0) & (messages["kind"] <= Kind.EXECUTE)
    executed = np.where(messages["kind"] == Kind.EXECUTE, messages["size"].astype(np.int64), 0)
    left = np.maximum(intended - _executed(entries, executed * is_known), 0)
    rows, live = [], set()  # hftbacktest ends at a message of an order that is gone
    for message, remaining in zip(messages[is_known], left[is_known].tolist(), strict=True):
        side = types.BUY_EVENT if message["direction"] > 0 else types.SELL_EVENT
        common = types.EXCH_EVENT | types.LOCAL_EVENT | side
        at, price, order = int(message["time_ns"]), message["price"] / 1e4, message["order_id"]
        if message["kind"] == Kind.NEW:
            live.add(order)
            rows.append(
                (types.ADD_ORDER_EVENT | common, at, at, price, message["size"], order, 0, 0)
            )
            continue
        if order not in live:
            continue
        if message["kind"] == Kind.EXECUTE:
            rows.append((types.FILL_EVENT | common, at, at, price, message["size"], order, 0, 0))
        if not remaining:
            live.remove(order)
        kind = types.MODIFY_ORDER_EVENT if remaining else types.CANCEL_ORDER_EVENT
        rows.append((kind | common, at, at, price, remaining, order, 0, 0))
    return np.array(rows, types.event_dtype)
