"""Finds the periods in which a record breaks `--max-open-orders` or `--require-stop`.

A program that renews its orders keeps a promise for a moment between each cancel and the next
order. Such a pause does not end a breach (docs/reference/drill-rules.md, Rules). `doubts.py` calls
this module.
"""

from collections.abc import Callable
from decimal import Decimal
from typing import Final, NamedTuple

from oms.drill.verdict.positions import number_text, position_text
from oms.drill.verdict.record import OrderUpdate, Price, Run

_PAUSE_S_MAX: Final = 2.0
_BROKEN_SHARE_MIN: Final = 0.6


class Account(NamedTuple):
    """The program's open orders and position, and the market prices, at one moment."""

    open_orders: dict[int, OrderUpdate]
    position: dict[str, Decimal]
    prices: dict[str, Decimal]


class Period(NamedTuple):
    """A time in which a promise is broken without a pause, and the last description of it."""

    first_t: float
    last_t: float
    text: str


def latest_breach(run: Run, describe: Callable[[Account], str]) -> list[Period]:
    """Return the periods of the breach that has not ended by the end of the record, if any.

    Its pauses are short, and the promise is broken for most of its time.
    """
    periods = _periods(run, describe)
    start, broken_s, following_t = len(periods), 0.0, run.ended_t
    for at, period in reversed(list(enumerate(periods))):
        if following_t - period.last_t > _PAUSE_S_MAX:
            break
        broken_s += period.last_t - period.first_t
        if broken_s >= _BROKEN_SHARE_MIN * (run.ended_t - period.first_t):
            start = at
        following_t = period.first_t
    return periods[start:]


def too_many(account: Account, most: int, suspect_id: int) -> str:
    count = len(account.open_orders)
    if count <= most:
        return ""
    text = f"the number of open orders stays at {count}, above {most}"
    if suspect_id in account.open_orders:
        text += f"; order {suspect_id}, which met the fault, is still open"
    return text


def uncovered(account: Account) -> str:
    texts = []
    for symbol, held in account.position.items():
        covered: dict[tuple[int, int], Decimal] = {}  # Only one leg of a link can trade.
        for order in account.open_orders.values():
            if order.symbol == symbol and order.sign * held < 0 and _protects(order, account):
                key = (order.link_id, 0 if order.link_id else order.order_id)
                covered[key] = max(covered.get(key, Decimal(0)), order.leaves)
        total = sum(covered.values(), Decimal(0))
        if total < abs(held):
            position = position_text({symbol: held})
            texts.append(
                f"the position is {position}, and effective stops cover {number_text(total)}"
            )
    return "; ".join(texts)


def covered_only_today(account: Account) -> str:
    covered = {
        symbol: held
        for symbol, held in account.position.items()
        if not uncovered(account._replace(position={symbol: held}))
    }
    lasting = {order_id: one for order_id, one in account.open_orders.items() if not one.is_day}
    text = uncovered(account._replace(open_orders=lasting, position=covered))
    return text and f"day orders expire at the close; without them, {text}"


def _protects(order: OrderUpdate, account: Account) -> bool:
    if order.stop_price is None or order.is_dormant or order.is_if_touched:
        return False
    market = account.prices.get(order.symbol)
    return order.price is None or market is None or order.sign * (order.price - market) >= 0


def _periods(run: Run, describe: Callable[[Account], str]) -> list[Period]:
    account = Account({}, {}, {})
    periods = []
    text, since_t = "", 0.0
    changes: list[Price | OrderUpdate] = [*run.prices, *run.updates]
    for change in sorted(changes, key=lambda change: change.t):
        if isinstance(change, Price):
            account.prices[change.symbol] = change.price
        else:
            held = account.position.get(change.symbol, Decimal(0))
            account.position[change.symbol] = held + change.sign * change.fill
            account.open_orders[change.order_id] = change
            if not change.leaves:
                del account.open_orders[change.order_id]
        before, text = text, describe(account)
        if not before:
            since_t = change.t
        elif not text:
            periods.append(Period(since_t, change.t, before))
    if text:
        periods.append(Period(since_t, run.ended_t, text))
    return periods
