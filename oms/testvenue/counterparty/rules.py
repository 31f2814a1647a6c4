"""Applies the standing rules of a configuration to the orders that a venue accepts.

Called by the venue's `counterparty` process and by an in-process market. An order's next step is
computed from its fills, so a restarted process neither repeats nor omits a fill. A step that is
rejected is tried again after the next change in its instrument or by an administrator.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Final, Literal

from oms.config.standing_rules import REST, CounterpartyRule
from oms.errors import CommandRejected, InvalidArgument, QuorateError
from oms.messages.enums import Side
from oms.messages.views import Directory, InstrumentView
from oms.testvenue.counterparty import amounts
from oms.testvenue.counterparty.actions import Actions
from oms.testvenue.counterparty.rows import instrument_of, user_of
from oms.testvenue.counterparty.tracker import Tracked

RETRY_NS: Final = 50_000_000  # The interval between attempts to inject a rule's fault.

Step = int | Literal["cancel", "bust"]  # A number is the quantity of a fill.
Report = Callable[[int, QuorateError], None]  # It receives an order ID and why a step must wait.


@dataclass(slots=True, eq=False)
class _Progress:
    order: Tracked
    rule: CounterpartyRule
    due_ns: int
    must_reject: bool
    waits_since_seq: int = 0  # The last event at the time of a rejected step.
    last_cause: str = ""
    retry_ns: int = 0  # The earliest time of the next attempt to inject the fault.


class RuleRunner:
    """The first rule that matches an order applies to it."""

    def __init__(self, actions: Actions, rules: Sequence[CounterpartyRule], report: Report) -> None:
        self._actions = actions
        self._rules = rules
        self._report = report
        self._active: list[_Progress] = []
        self._seen_seq = 0
        self._directory: Directory | None = None

    def run(self) -> int | None:
        """Take the steps that are due. Return the monotonic time of the next one, if any is known.

        Raises:
            OutcomeUnknown: The venue did not respond. The next call continues correctly.
        """
        actions, tracker = self._actions, self._actions.tracker
        actions.catch_up()
        if self._directory is None or tracker.event_seq > self._seen_seq:
            new = tracker.since(max(self._seen_seq, tracker.reset_seq))
            in_use = {one.order.state.instrument_id for one in self._active}
            self._directory = actions.directory(new, *in_use)
            self._admit(new, self._directory)
        due = []
        for progress in self._active[:]:
            instrument = instrument_of(progress.order.state.instrument_id, self._directory)
            changed_seq = tracker.changed_seq(instrument.instrument_id)
            if progress.waits_since_seq < changed_seq or not progress.waits_since_seq:
                due.append(self._advance(progress, instrument))
        return min((one for one in due if one is not None), default=None)

    def _admit(self, new: list[Tracked], directory: Directory) -> None:
        tracker, now_ns = self._actions.tracker, self._actions.host.monotonic_ns()
        for order in new:
            rule = next((one for one in self._rules if matches(one, order, directory)), None)
            if rule is not None and order.state.session_id != tracker.own_session_id:
                must_reject = bool(rule.reject_cancel) and not order.has_rejected_request
                due_ns = now_ns + rule.every_ms * 1_000_000
                self._active.append(_Progress(order, rule, due_ns, must_reject))
        self._seen_seq = tracker.event_seq

    def _advance(self, progress: _Progress, instrument: InstrumentView) -> int | None:
        """Take the order's next step if it is due, and return when the order needs another turn."""
        actions, order, rule = self._actions, progress.order, progress.rule
        event_seq = actions.tracker.event_seq
        try:
            if progress.must_reject and not order.state.is_over:
                if actions.host.monotonic_ns() < progress.retry_ns:
                    return None
                self._reject_cancel(progress)
            step = next_step(rule, order, instrument)
            if step is None:
                progress.waits_since_seq = event_seq  # A replace can raise the quantity.
            elif actions.host.monotonic_ns() < progress.due_ns:
                return progress.due_ns
            else:
                self._take(step, order, instrument)
                progress.due_ns = actions.host.monotonic_ns() + rule.every_ms * 1_000_000
                progress.waits_since_seq, progress.last_cause = 0, ""
                return progress.due_ns
        except (CommandRejected, InvalidArgument) as error:
            # A gateway starts without any event, so a fault is tried again after a fixed time.
            progress.waits_since_seq = 0 if progress.must_reject else event_seq
            progress.retry_ns = actions.host.monotonic_ns() + RETRY_NS
            if error.why != progress.last_cause:
                progress.last_cause = error.why
                self._report(order.state.order_id, error)
        if order.state.is_over:
            if rule.reject_cancel:  # Otherwise unused rejections would fill the queue of faults.
                actions.host.drop_cancel_rejections(order.order_ids)
            self._active.remove(progress)
        return None

    def _reject_cancel(self, progress: _Progress) -> None:
        """Inject the rule's fault, unless this process has done so before a restart."""
        actions, order = self._actions, progress.order
        if not actions.host.has_rule_rejection(order.order_ids):
            actions.reject_request(order, of="cancel", reason=progress.rule.reject_cancel)
        actions.host.note_rule_rejection(order.state.order_id)
        progress.must_reject = False

    def _take(self, step: Step, order: Tracked, instrument: InstrumentView) -> None:
        if step == "cancel":
            self._actions.cancel(order)
        elif step == "bust":
            self._actions.bust(order, -1)
        else:
            self._actions.fill(order, amounts.shares(step, instrument), triggers_stops=True)


def matches(rule: CounterpartyRule, order: Tracked, directory: Directory) -> bool:
    state = order.state
    instrument = instrument_of(state.instrument_id, directory)
    return (
        rule.symbol in {"", instrument.symbol}
        and rule.user.upper() in {"", user_of(state.session_id, directory)}
        and rule.side in {"", "BUY" if state.side == Side.BUY else "SELL"}
        and Decimal(rule.quantity) in {0, amounts.shares(order.entered_qty, instrument)}
    )


def next_step(rule: CounterpartyRule, order: Tracked, instrument: InstrumentView) -> Step | None:
    """Return what the rule does next, or None if it has nothing left to do. Pure.

    Each step brings the filled quantity up to the sum of the rule's fills so far. Rounding
    therefore does not accumulate, and a fill by another trader counts toward that sum.
    """
    state = order.state
    busted = sum(fill.qty for fill in order.fills if fill.is_busted)
    filled = state.traded + busted
    total = filled + state.leaves if not state.is_over else max(state.order_qty, filled)
    part = fixed = 0
    for fill in map(str, rule.fills):
        if fill.endswith("%"):
            part += amounts.percentage_of(fill)
        else:
            fixed += total if fill == REST else amounts.quantity_of(fill, instrument)
        target = min(total, fixed + amounts.part_of(total, part, instrument))
        if target > filled:
            return None if state.is_over else target - filled
    if rule.then == "cancel" and not state.is_over:
        return "cancel"
    return "bust" if rule.then == "bust" and order.fills and not busted else None
