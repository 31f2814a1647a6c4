"""Sends the members' plans through the compiled client, to any server that answers them.

A round gives no figure unless each session and each drop copy has received exactly the responses
of its member's plan.
"""

import socket
import time
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from typing import Final

import numpy as np

from perf import timed_client
from perf.builds_in_turn import NoFigure, Run
from perf.figures import quantiles
from perf.flows import members
from perf.flows.plan import Request, expected_responses
from perf.flows.sessions import Session
from perf.timed_client import Played, Schedule, Script, Wire

# A login ends a gateway's standby, which begins again within two seconds of load.
_WARM_UP_S: Final = 2.5
_FIRST_ORDERS: Final = 640
_GROWTH_MAX: Final = 25
_MARGIN: Final = 1.15

Plans = Sequence[list[Request]]


class TimedRound:
    """Encodes the requests when it is created, so that a measurement can begin afterward.

    `copies` is empty, or has each member's drop copy. A server without `matches` executes nothing.
    """

    def __init__(
        self,
        sessions: Sequence[Session],
        plans: Plans,
        *,
        copies: Sequence[socket.socket] = (),
        matches: bool = True,
    ) -> None:
        self._expected = [expected_responses(plan) for plan in plans]
        for expected in () if matches else self._expected:
            del expected["executed_qty"]
        self.orders = sum(expected["accepted"] for expected in self._expected)
        self.requests = sum(map(len, plans))
        self._traders = []
        for session, plan, expected in zip(sessions, plans, self._expected, strict=True):
            requests = session.prepare(plan)  # An OUCH session connects here.
            script = Script(
                session.socket, session.wire, requests, len(plan), expected["executed_qty"]
            )
            self._traders.append(script)
        self._copies = copy_scripts(copies, plans) if copies else []

    def at_saturation(self, window: int, catch_up: Callable[[], object] = lambda: None) -> Run:
        """Keep `window` requests of each member in flight.

        The burst ends with the last acknowledgment. The sustained rate also counts the time until
        the drop copies have their reports and `catch_up` has returned.
        """
        outcomes, _, began_s = self._play(window)
        catch_up()
        seconds = time.monotonic() - began_s
        burst_ns = max(int(one.responded_ns[-1]) for one in outcomes[: len(self._traders)])
        return {
            "seconds": seconds,
            "burst_per_s": self.orders / burst_ns * 1e9,
            "sustained_per_s": self.orders / seconds,
        }

    def at_rate(self, rate: int, *, seed: int) -> Run:
        """Send `rate` new orders a second at random times, and return the latency of a request."""
        sizes = [len(script.requests) for script in self._traders]
        schedule = timed_client.at_random(sizes, seconds=self.orders / rate, seed=seed)
        outcomes, host, _ = self._play(schedule)
        traders, copies = outcomes[: len(sizes)], outcomes[len(sizes) :]
        waits_us = {"": [one.waits_us for one in traders]}
        if copies:
            pairs = zip(traders, copies, strict=True)
            waits_us["copy_"] = [(to.responded_ns - of.requested_ns) / 1e3 for of, to in pairs]
        figures: Run = {}
        for prefix, parts in waits_us.items():
            found = quantiles(np.concatenate(parts).tolist())
            figures |= {f"{prefix}{name}_us": found[name] for name in ("p50", "p99")}
        return figures | host

    def _play(self, pace: Schedule | int) -> Played:
        played = timed_client.play([*self._traders, *self._copies], pace)
        check_counts(played, self._expected * (2 if self._copies else 1))
        return played


def lasting(seconds: float, saturate: Callable[[Plans], Run]) -> tuple[Plans, Run]:
    """Repeat a round at saturation with more orders until it lasts this long, and return it."""
    orders = _FIRST_ORDERS
    while True:
        plans = members.plans_of(orders)
        run = saturate(plans)
        if run["seconds"] >= seconds:
            return plans, run
        # A short round overstates the rate, so the estimate is seldom too low.
        estimate = _MARGIN * seconds * run["burst_per_s"]
        orders = round(min(max(estimate, _MARGIN * orders), _GROWTH_MAX * orders))


def paced_orders(rate: int, seconds: float) -> tuple[int, int]:
    """Return the number of new orders in a warm-up, and in the round that follows it."""
    return round(rate * min(_WARM_UP_S, seconds)), round(rate * seconds)


def warmed_up(
    sessions: Sequence[Session],
    rounds: Iterable[Plans],
    *,
    rate: int,
    copies: Sequence[socket.socket] = (),
    matches: bool = True,
) -> TimedRound:
    """Send the first of two rounds at this rate as a warm-up, and return the second one."""
    warm_up, timed = (TimedRound(sessions, one, copies=copies, matches=matches) for one in rounds)
    warm_up.at_rate(rate, seed=0)
    return timed


def copy_scripts(copies: Sequence[socket.socket], plans: Plans) -> list[Script]:
    """Return the scripts of drop copies that receive the reports of these plans."""
    return [
        Script(copy, Wire.FIX, (), len(plan), expected_responses(plan)["executed_qty"])
        for copy, plan in zip(copies, plans, strict=True)
    ]


def check_counts(played: Played, expected: Sequence[Counter[str]]) -> None:
    for number, (outcome, wanted) in enumerate(zip(played.outcomes, expected, strict=True)):
        if outcome.counts != wanted:
            received = dict(+outcome.counts)
            raise NoFigure(f"connection {number} expected {dict(wanted)}, but received {received}")
