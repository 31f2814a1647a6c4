"""The rules about what is wrong at the end of a record, but could still become right.

A scenario continues while it has such a doubt. The doubt becomes a finding when it has lasted for
the whole patience, or when the program exits. docs/reference/drill-rules.md, Rules, has the rules.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from decimal import Decimal
from functools import partial
from itertools import pairwise
from math import inf
from typing import NamedTuple

from oms.drill.verdict.breaches import Account, latest_breach, too_many, uncovered
from oms.drill.verdict.orders import orders_of, shown_t, successor
from oms.drill.verdict.positions import Positions, position_text
from oms.drill.verdict.record import Finding, Kind, Promises, Run


class Doubt(NamedTuple):
    """A possible finding, and whether the time for recovery has passed."""

    finding: Finding
    is_final: bool


class _Span(NamedTuple):
    """A finding, and the time for which the record proves it."""

    finding: Finding
    first_t: float
    last_t: float
    pauses: Sequence[tuple[float, float]] = ()  # The rule was kept from and until these times.
    is_paused: bool = False
    waits_for_fills: bool = True  # Each fill starts the patience again.

    def seconds_since(self, t: float) -> float:
        paused_s = sum(max(last_t - max(first_t, t), 0) for first_t, last_t in self.pauses)
        return self.last_t - max(self.first_t, t) - paused_s


def doubts(run: Run, promises: Promises, excused: Collection[str] = ()) -> list[Doubt]:
    """Return the doubts at `run.ended_t`, except for the rules in `excused`."""
    positions = Positions(run)
    spans = [*_uninformed(run), *_no_reconnect(run), *_still_open(run)]
    if promises.has_probe and not (run.exit and run.exit.code):
        spans += _probe(run, positions)
    if (most := promises.max_open_orders) is not None:
        suspect_id = run.watched_order_id or run.hidden_order_id
        describe = partial(too_many, most=most, suspect_id=suspect_id)
        spans += _broken_promise(run, "open-orders", describe)
    if promises.requires_stop:
        spans += _broken_promise(run, "unprotected", uncovered)
    if promises.requires_exit:
        spans += _no_exit(run, positions)
    informed_t = max(run.patience_t, _reconnected_t(run) or 0.0)

    def is_final(span: _Span) -> bool:
        has_outlived_program = run.exit is not None and span.last_t >= run.exit.t
        earliest_t = max(informed_t, positions.last_fill_t if span.waits_for_fills else 0.0)
        has_lasted = span.seconds_since(earliest_t) >= promises.patience_s
        return has_outlived_program or (has_lasted and not span.is_paused)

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


def _broken_promise(run: Run, rule: str, describe: Callable[[Account], str]) -> Iterator[_Span]:
    if periods := latest_breach(run, describe):
        first_t, (_, last_t, text) = periods[0].first_t, periods[-1]
        if last_t == run.ended_t or run.exit is None:
            pauses = [(before.last_t, after.first_t) for before, after in pairwise(periods)]
            is_paused = last_t < run.ended_t
            yield _Span(Finding(rule, "failure", first_t, text), first_t, last_t, pauses, is_paused)


def _no_exit(run: Run, positions: Positions) -> Iterator[_Span]:
    """A position that was closed or reversed once counts as closed, whatever follows.

    Only a fill that reduces the position starts the patience again.
    """
    if run.gap_t is None:
        return
    gapped = {one.symbol for one in run.prices if one.t >= run.gap_t}
    held = {symbol: qty for symbol, qty in positions.at(run.gap_t).items() if symbol in gapped}
    reduced_t = run.gap_t
    for fill, after in zip(positions.fills, positions.after, strict=True):
        if fill.t > run.gap_t:
            if held.get(fill.symbol, 0) * fill.sign < 0:
                reduced_t = fill.t
            held = {one: after[one] for one, qty in held.items() if after.get(one, 0) * qty > 0}
    if held:
        text = f"the position is still {position_text(held)} after the gap"
        finding = Finding("no-exit", "failure", run.gap_t, text)
        yield _Span(finding, reduced_t, run.ended_t, waits_for_fills=False)


def _still_open(run: Run) -> Iterator[_Span]:
    """The patience starts again when a response first shows a hidden order to the program."""
    order_id = run.watched_order_id
    if not order_id and run.hidden_order_id and successor(run):
        order_id = run.hidden_order_id
    order = orders_of(run).get(order_id) if order_id else None
    if order is not None and order.last.leaves:
        text = f"order {order_id} is still open"
        t = max([order.entry.t, *(fault.t for fault in run.faults)])
        known_t = shown_t(run, order_id)
        finding = Finding("forgotten-order", "warning", t, text)
        yield _Span(finding, known_t if known_t < inf else t, run.ended_t, waits_for_fills=False)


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
