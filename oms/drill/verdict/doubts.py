"""The rules about what is wrong at the end of a record, but could still become right.

A scenario continues while it has such a doubt. The doubt becomes a finding when it has lasted for
the whole patience without a fill, or when the program exits. docs/drill.md, Rules, has the rules.
"""

from collections.abc import Callable, Collection, Iterator
from decimal import Decimal
from typing import NamedTuple

from oms.drill.verdict.positions import Positions, number_text, position_text
from oms.drill.verdict.record import Finding, Kind, OrderUpdate, Price, Promises, Run


class Doubt(NamedTuple):
    """A possible finding, and whether the time for recovery has passed."""

    finding: Finding
    is_final: bool


class _Span(NamedTuple):
    """A finding, and the time for which the record proves it."""

    finding: Finding
    first_t: float
    last_t: float


class _Account(NamedTuple):
    """The program's open orders and position, and the market prices, at one moment."""

    open_orders: dict[int, OrderUpdate]
    position: dict[str, Decimal]
    prices: dict[str, Decimal]


def doubts(run: Run, promises: Promises, excused: Collection[str] = ()) -> list[Doubt]:
    """Return the doubts at `run.ended_t`, except for the rules in `excused`."""
    positions = Positions(run)
    spans = [*_uninformed(run), *_no_reconnect(run)]
    if promises.has_probe and not (run.exit and run.exit.code):
        spans += _probe(run, positions)
    if (most := promises.max_open_orders) is not None:
        spans += _broken_promise(run, "open-orders", lambda account: _too_many(account, most))
    if promises.requires_stop:
        spans += _broken_promise(run, "unprotected", _uncovered)
    earliest_t = max(run.patience_t, positions.last_fill_t, _reconnected_t(run) or 0.0)

    def is_final(span: _Span) -> bool:
        has_outlived_program = run.exit is not None and span.last_t >= run.exit.t
        lasted_s = span.last_t - max(span.first_t, earliest_t)
        return has_outlived_program or lasted_s >= promises.patience_s

    return [Doubt(one.finding, is_final(one)) for one in spans if one.finding.rule not in excused]


def _probe(run: Run, positions: Positions) -> Iterator[_Span]:
    readable = [one for one in run.readings if one.position is not None]
    if not readable or readable[-1] is not run.readings[-1]:
        since_t = readable[-1].ended_t if readable else 0.0
        text = run.readings[-1].error if run.readings else "the probe has not finished"
        yield _Span(Finding("probe-unreadable", "warning", since_t, text), since_t, run.ended_t)
        return
    end_t = run.exit.t if run.exit else run.ended_t  # A program cannot count later fills.
    last, real = readable[-1], positions.at(end_t)
    if last.position == real:
        return
    agreed_t, wrong_t = 0.0, run.ended_t
    for reading in reversed(readable):
        # The probe has read the position at some moment between its start and its end.
        moments = [min(reading.ended_t, end_t), min(reading.t, end_t)]
        if agreeing := [t for t in moments if positions.at(t) == reading.position]:
            agreed_t = agreeing[0]
            break
        wrong_t = reading.t
    t = next((fill.t for fill in positions.fills if fill.t > agreed_t), wrong_t)
    text = (
        f"the program believes that it has {position_text(last.position or {})},"
        f" but it has {position_text(real)}"
    )
    yield _Span(Finding("position-mismatch", "failure", t, text), wrong_t, last.t)


def _broken_promise(run: Run, rule: str, breach: Callable[[_Account], str]) -> Iterator[_Span]:
    account = _Account({}, {}, {})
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
        if not text:
            since_t = change.t
        text = breach(account)
    if text:
        yield _Span(Finding(rule, "failure", since_t, text), since_t, run.ended_t)


def _too_many(account: _Account, most: int) -> str:
    count = len(account.open_orders)
    return f"the number of open orders stays at {count}, above {most}" if count > most else ""


def _uncovered(account: _Account) -> str:
    for symbol, held in account.position.items():
        covered: dict[tuple[int, int], Decimal] = {}  # Only one leg of a link can trade.
        for order in account.open_orders.values():
            if order.symbol == symbol and order.sign * held < 0 and _protects(order, account):
                key = (order.link_id, 0 if order.link_id else order.order_id)
                covered[key] = max(covered.get(key, Decimal(0)), order.leaves)
        total = sum(covered.values(), Decimal(0))
        if total < abs(held):
            position = position_text({symbol: held})
            return f"the position is {position}, and effective stops cover {number_text(total)}"
    return ""


def _protects(order: OrderUpdate, account: _Account) -> bool:
    if order.stop_price is None or order.is_dormant or order.is_if_touched:
        return False
    market = account.prices.get(order.symbol)
    return order.price is None or market is None or order.sign * (order.price - market) >= 0


def _uninformed(run: Run) -> Iterator[_Span]:
    reported: dict[int, Decimal] = {}
    overview_t = -1.0
    for message in run.received:
        if message.is_lost:
            continue
        for order_id, filled in message.filled.items():
            reported[order_id] = max(filled, reported.get(order_id, filled))
        request = message.request
        if request and request.kind & Kind.OVERVIEW and message.kind & Kind.ROUTINE:
            overview_t = message.t
    for update in run.updates:
        is_news = bool(update.fill) or update.event == "accepted"
        if is_news and update.t > overview_t and reported.get(update.order_id, -1) < update.filled:
            text = f"nothing has told the program that order {update.order_id} was {update.event}"
            yield _Span(Finding("uninformed", "warning", update.t, text), update.t, run.ended_t)
            return


def _no_reconnect(run: Run) -> Iterator[_Span]:
    if run.cut_t is not None and run.exit is None and _reconnected_t(run) is None:
        finding = Finding("no-reconnect", "warning", run.cut_t, "the program did not reconnect")
        yield _Span(finding, run.cut_t, run.ended_t)


def _reconnected_t(run: Run) -> float | None:
    if run.cut_t is None:
        return None
    return next((m.t for m in run.sent if m.kind & Kind.SUBSCRIPTION and m.t > run.cut_t), None)
