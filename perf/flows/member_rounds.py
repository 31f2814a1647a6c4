"""Sends one round of the members' orders to a venue, and measures what each process spent on it.

A round ends when the readers have all messages and every process has caught up. Its sustained rate
counts that whole time. A round whose responses differ from its plans gives no figure.
"""

import contextlib
import select
import time
from collections import Counter, deque
from collections.abc import Callable, Mapping, Sequence
from typing import Final

from oms.config import VenueConfig
from oms.datadir.processes import HISTORY
from oms.history.store import tables_of
from oms.local.venue import LocalVenue
from perf.bench_fix import ANSWER_S
from perf.bench_history import wait_for_rows
from perf.builds_in_turn import NoFigure, Run
from perf.figures import quantiles
from perf.flows import members
from perf.flows.catalog import FLOWS
from perf.flows.plan import Request, expected_responses
from perf.flows.rounds import CLIENT_ORDER_IDS, check_responses, drive, process_cpu_ns
from perf.flows.sessions import FixClient, OuchClient, Session

IDLE_S: Final = 0.05
IDLE_SHARE: Final = 0.3  # A process that uses less of a core has no backlog.


class MemberVenue:
    """A running venue, with an OUCH and a FIX session for each member."""

    def __init__(self, venue: LocalVenue, config: VenueConfig, stack: contextlib.ExitStack) -> None:
        self.venue, self.users = venue, config.users
        venue.administrator.set_capacity(client_order_ids=CLIENT_ORDER_IDS)
        [fix], [ouch] = venue.addresses_of("fix"), venue.addresses_of("binary")
        self._sessions: dict[str, list[Session]] = {
            "fix": [FixClient(fix, user, FLOWS["fix-plain"]) for user in self.users],
            "ouch": [OuchClient(ouch, user) for user in self.users],
        }
        for session in self._sessions["fix"]:
            stack.enter_context(session.socket)

    def measure(
        self,
        protocol: str,
        plans: Sequence[list[Request]],
        *,
        reading: contextlib.AbstractContextManager[object] | None = None,
        rate: int = 0,
    ) -> Run:
        """Send the plans at `rate` new orders a second, or at saturation if that is 0."""
        sessions = self._sessions[protocol]
        expected = sum(map(expected_responses, plans), Counter[str]())
        orders, figures = expected["accepted"], {}
        with reading or contextlib.nullcontext():
            messages = {one: one.prepare(plan) for one, plan in zip(sessions, plans, strict=True)}
            used, began_s = self.meter(orders), time.perf_counter()
            if rate:
                waits = quantiles(_send_paced(messages, orders / rate), digits=3)
                figures = {"p50_ms": waits["p50"], "p99_ms": waits["p99"]}
            else:
                drive(messages, 0, window=members.MEMBER_WINDOW)
                figures["burst_per_s"] = orders / (time.perf_counter() - began_s)
        self._wait_for_history()
        if not rate:
            figures["sustained_per_s"] = orders / (time.perf_counter() - began_s)
        figures |= used()
        check_responses(protocol, sessions, expected)
        return figures

    def meter(self, count: int) -> Callable[[], Run]:
        """Return a function that divides each role's CPU time since this call by the count."""
        self._wait_for_history()
        leader, before = self.venue.leader(), self._cpu_when_idle()
        roles = {one.node_id: "followers" for one in self.venue.nodes} | {HISTORY: "history"}
        roles |= {one.name: one.protocol for one in self.venue.folder.venue.gateways}

        def used() -> Run:
            by_role = Counter[str]()
            for name, time_ns in (self._cpu_when_idle() - before).items():
                by_role["leader" if name == leader else roles.get(name, "other")] += time_ns
            by_role["venue"] = by_role.total()
            if self.venue.leader() != leader:
                raise NoFigure("the leader changed during the round")
            wanted = ("venue", "leader", *dict.fromkeys(roles.values()))
            return {f"{role}_us": by_role[role] / count / 1_000 for role in wanted}

        return used

    def _wait_for_history(self) -> None:
        wait_for_rows(tables_of(self.venue.folder.path), self.venue)

    def _cpu_when_idle(self) -> Counter[str]:
        pids, before = self.venue.pids(), Counter[str]()
        for _ in range(round(ANSWER_S / IDLE_S)):
            now = Counter({name: process_cpu_ns(pid) for name, pid in pids.items() if pid})
            if max((now - before).values(), default=0) < IDLE_SHARE * IDLE_S * 1e9:
                return now
            before = now
            time.sleep(IDLE_S)
        raise NoFigure("the venue has not become idle")


def _send_paced(messages: Mapping[Session, Sequence[bytes]], duration_s: float) -> list[float]:
    """Send the sessions' requests in turn. Return each wait from its scheduled time, in ms."""
    longest = max(map(len, messages.values()))
    turns = [
        (one, own[at]) for at in range(longest) for one, own in messages.items() if at < len(own)
    ]
    by_socket = {session.socket: session for session in messages}
    due_times = {session: deque[float]() for session in messages}
    waits: list[float] = []
    began_s, sent = time.perf_counter(), 0
    while len(waits) < len(turns):
        due_s = began_s + duration_s * sent / len(turns)
        left_s = due_s - time.perf_counter() if sent < len(turns) else ANSWER_S
        if left_s <= 0:
            session, message = turns[sent]
            session.socket.sendall(message)
            due_times[session].append(due_s)
            sent += 1
            continue
        for ready in select.select(list(by_socket), (), (), left_s)[0]:
            session, data, now_s = by_socket[ready], ready.recv(1 << 16), time.perf_counter()
            answered = range(session.receive(data))
            waits += [1_000 * (now_s - due_times[session].popleft()) for _ in answered]
        if time.perf_counter() > began_s + duration_s + ANSWER_S:
            raise NoFigure(f"{len(turns) - len(waits)} requests received no response")
    return waits
