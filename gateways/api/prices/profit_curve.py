"""Computes an account's profit at the end of each of today's minutes with a trade.

`day_routes.py` calls this module. Earlier prices and fills are adjusted for later splits and
dividends like the previous close, so the curve starts at 0 and ends at the day's profit. If the
gateway no longer has all of today's fills or bars, the curve starts later instead.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from decimal import Decimal
from fractions import Fraction
from itertools import takewhile
from typing import NamedTuple

from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.prices.adjusted_bars import Adjustment, adjusted_price, known_adjustments
from oms.gateways.api.prices.candles import amount_of
from oms.gateways.api.prices.holdings import Holding, money
from oms.gateways.api.prices.turnovers import todays_settlements
from oms.gateways.api.steps import in_steps
from oms.gateways.api.venue import Venue
from oms.messages.corporate_actions import payment_for
from oms.messages.enums import Side
from oms.messages.words import MONEY_DIGITS
from oms.venue.history.queries.corporate_actions import Split
from oms.venue.history.queries.minutes import MINUTE_NS, TradeRange


class Valued(NamedTuple):
    """A holding with its previous close, and its profit unless the gateway cannot know that."""

    holding: Holding
    previous_close: Decimal
    profit: Decimal | None


class _Movement(NamedTuple):
    """What a fill or a settlement has added to an account, with four decimal places."""

    time_ns: int
    qty: int | Fraction
    cash: int


async def profit_curve(
    venue: Venue, states: OrderStates, rows: Sequence[Valued], seq: int
) -> list[tuple[int, Decimal]]:
    """Return the times and values for holdings in one currency, as of the event `seq`.

    Raises: Refusal.
    """
    reset_ns, day_seq = venue.reset_ns(), venue.reader.day_seq
    movements = await _movements(venue, states, seq=seq, reset_ns=reset_ns)
    cutoff = states.fills_cutoff()
    missing_ns = cutoff.time_ns if cutoff.event_seq >= day_seq else 0
    changes: defaultdict[int, Decimal] = defaultdict(Decimal)
    for row in rows:
        view = row.holding.instrument
        tape = await venue.history.tape(view.symbol)
        if tape.has_dropped_bars and tape.bars[0].event_seq >= day_seq:
            missing_ns = max(missing_ns, tape.bars[0].start_ns + MINUTE_NS)
        values = await _values(venue, row, movements[view.instrument_id], reset_ns)
        before = Decimal(0)
        async for end_ns, value in in_steps(values):
            changes[end_ns] += value - before
            before = value
    now_ns = venue.requests.log_ns()
    total = Decimal(0)
    points = [(_end_of_minute(min([*changes, now_ns + 1]) - 1) - MINUTE_NS, total)]
    for end_ns in sorted(one for one in changes if one < now_ns):
        total += changes[end_ns]
        points.append((end_ns, total))
    complete = [point for point in points if missing_ns <= reset_ns or point[0] > missing_ns]
    return [*complete, (now_ns, sum((row.profit or Decimal(0) for row in rows), Decimal(0)))]


async def _movements(
    venue: Venue, states: OrderStates, *, seq: int, reset_ns: int
) -> defaultdict[int, list[_Movement]]:
    """Return today's fills and settlements by instrument ID."""
    found: defaultdict[int, list[_Movement]] = defaultdict(list)
    day_seq = venue.reader.day_seq
    fills = list(takewhile(lambda one: one.event.event_seq >= day_seq, reversed(states.fills)))
    async for fill in in_steps(fills):
        event = fill.event
        if event.event_seq <= seq and event.timestamp_ns > reset_ns and not fill.is_busted:
            scale = venue.names.label_at(event.instrument_id, event.timestamp_ns).quantity_scale
            qty = event.qty if event.side == Side.BUY else -event.qty
            shares, cash = qty * 10 ** (MONEY_DIGITS - scale), -qty * event.price - event.fee
            found[event.instrument_id].append(_Movement(event.timestamp_ns, shares, cash))
    account_id = states.account_id
    for one in await todays_settlements(venue, account_id=account_id, seq=seq, reset_ns=reset_ns):
        found[one.instrument_id].append(_Movement(one.time_ns, -one.qty, one.payment))
    return found


async def _values(
    venue: Venue, row: Valued, movements: list[_Movement], reset_ns: int
) -> list[tuple[int, Decimal]]:
    """Return the profit of one holding at the end of each minute in which it can have changed."""
    holding, view = row.holding, row.holding.instrument
    tape, day_seq = await venue.history.tape(view.symbol), venue.reader.day_seq
    bars = list(takewhile(lambda bar: bar.event_seq >= day_seq, reversed(tape.bars)))[::-1]
    times_ns = [bar.start_ns for bar in bars[:1]] + [one.time_ns for one in movements]
    if not times_ns:
        return []
    actions = await known_adjustments(venue.history, view.symbol, min(times_ns))
    uncertain = {_end_of_minute(time_ns) for time_ns in (reset_ns, *(a.time_ns for a in actions))}
    prices: dict[int, Decimal] = {}
    async for bar in in_steps(bars):
        time_ns, end_ns = bar.start_ns, _end_of_minute(bar.start_ns)
        if end_ns in uncertain:
            wanted = TradeRange(to_id=bar.last_id, newest_first=True)
            for trade in await venue.history.trades(view.symbol, wanted, 1):
                time_ns = trade.time_ns
        if time_ns > reset_ns:
            later = [one for one in actions if one.time_ns > time_ns]
            prices[end_ns] = amount_of(adjusted_price(bar.close, later, view.price_scale))
    qty, cash = holding.qty, money(holding.today.cash_change)
    added: dict[int, tuple[Decimal, Decimal]] = {}
    async for movement in in_steps(movements):
        shares, amount = _adjusted(movement, actions)
        qty, cash = qty - shares, cash - amount
        end_ns = _end_of_minute(movement.time_ns)
        earlier_shares, earlier_amount = added.get(end_ns, (Decimal(0), Decimal(0)))
        added[end_ns] = earlier_shares + shares, earlier_amount + amount
    price, base = row.previous_close, holding.opening_value(row.previous_close)
    values = []
    async for end_ns in in_steps(sorted(prices.keys() | added.keys())):
        shares, amount = added.get(end_ns, (Decimal(0), Decimal(0)))
        qty, cash, price = qty + shares, cash + amount, prices.get(end_ns, price)
        values.append((end_ns, round(qty * price + cash - base, MONEY_DIGITS)))
    return values


def _adjusted(movement: _Movement, actions: Iterable[Adjustment]) -> tuple[Decimal, Decimal]:
    """Return a movement's present shares, and its cash with the dividends on those shares."""
    time_ns, qty, cash = movement
    for action in (one for one in actions if one.time_ns > time_ns):
        if isinstance(action, Split):
            qty *= action.ratio
        else:
            cash += payment_for(qty, action.per_share, MONEY_DIGITS)
    return money(qty), money(cash)


def _end_of_minute(time_ns: int) -> int:
    return time_ns - time_ns % MINUTE_NS + MINUTE_NS
