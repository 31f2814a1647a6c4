"""Connects `oms.counterparty` to a market in memory, and runs its standing rules in simulated time.

The rules take a turn after each log entry, and when a step is due. An idle market
therefore has no timed calls, and long waits stay cheap.
"""

import contextlib
import logging
from collections.abc import Sequence
from contextlib import AbstractContextManager
from functools import partial
from typing import Protocol

from oms.admin.requests import Asks
from oms.admin.session import AdminSession
from oms.config.standing_rules import CounterpartyRule
from oms.errors import CommandRejected, QuorateError
from oms.lab.administrator import InMemory, MarketHost
from oms.lab.venue import Venue
from oms.testvenue.counterparty.actions import Actions
from oms.testvenue.counterparty.interface import Counterparty
from oms.testvenue.counterparty.results import READ
from oms.testvenue.counterparty.rules import RuleRunner
from oms.testvenue.faults.kinds import Target
from oms.testvenue.faults.queue import FaultQueue


class Provoke(Protocol):
    """The method `Market.provoke`."""

    def __call__(self, user: str, fault: str, *, reason: str, of: str, order: Target) -> str:
        """Inject a fault."""


def counterparty_of(
    venue: Venue,
    host: MarketHost,
    provoke: Provoke,
    faults: FaultQueue,
    rules: Sequence[CounterpartyRule],
) -> Counterparty:
    """Return the market's counterparty, and start its rules. Raises: CommandRejected."""
    if venue.tape is not None:
        raise CommandRejected(
            what="a recorded day has no counterparty",
            why="the recording decides how the orders of a backtest fill",
            do="use a Market that was created from a configuration",
            read=READ,
        )
    actions = Actions(LabHost(venue, host, provoke, faults))
    if rules:
        venue.after_events = RuleTimer(venue, actions, rules).wake
        venue.after_events()
    return Counterparty(actions)


class LabHost:
    """The `oms.testvenue.counterparty.actions.Host` of a market."""

    def __init__(
        self, venue: Venue, host: MarketHost, provoke: Provoke, faults: FaultQueue
    ) -> None:
        self._venue = venue
        self._host = host
        self._provoke = provoke
        self._faults = faults
        self._noted_ids: set[int] = set()

    @property
    def asks(self) -> Asks:
        return InMemory(self._venue)

    def administrator(self) -> AdminSession:
        return self._host.session()

    def locked(self) -> AbstractContextManager[None]:
        return contextlib.nullcontext()

    def reject_request(self, user: str, order: Target, *, of: str, reason: str) -> None:
        self._provoke(user, "refuse", reason=reason, of=of, order=order)

    def note_order(self, order_ids: list[int], order: Target) -> None:
        """A fault in memory follows its order from the moment at which it is injected."""
        del order_ids, order

    def has_rule_rejection(self, order_ids: list[int]) -> bool:
        return not self._noted_ids.isdisjoint(order_ids)

    def note_rule_rejection(self, order_id: int) -> None:
        self._noted_ids.add(order_id)

    def drop_cancel_rejections(self, order_ids: list[int]) -> None:
        self._noted_ids.difference_update(order_ids)
        self._faults.drop_cancel_rejections(order_ids)

    def monotonic_ns(self) -> int:
        return self._venue.now_ns

    def sleep(self, seconds: float) -> None:
        self._venue.wait(round(seconds * 1e9))


class RuleTimer:
    """Gives the standing rules their turns."""

    def __init__(self, venue: Venue, actions: Actions, rules: Sequence[CounterpartyRule]) -> None:
        self._venue = venue
        self._runner = RuleRunner(actions, rules, _log_waiting_step)
        self._turns: set[int] = set()  # The times for which a turn is queued.

    def wake(self, when_ns: int = 0) -> None:
        # A turn must not begin while the venue delivers events, so it is never due at once.
        when_ns = max(when_ns, self._venue.now_ns + 1)
        if when_ns not in self._turns:
            self._turns.add(when_ns)
            self._venue.at(when_ns, partial(self._take_turn, when_ns))

    def _take_turn(self, when_ns: int) -> None:
        self._turns.discard(when_ns)
        due_ns = self._runner.run()
        if due_ns is not None:
            self.wake(due_ns)


def _log_waiting_step(_order_id: int, error: QuorateError) -> None:
    logging.getLogger("oms.counterparty").info("%s: %s", error.what, error.why)
