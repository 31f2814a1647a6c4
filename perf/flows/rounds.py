"""Sends one round of a flow to a running venue, and measures what each process spent on it.

A round's CPU time runs until `history` has caught up, because that process has a low priority and
does part of its work after the load. A round whose responses differ from its plan gives no figure.
"""

import contextlib
import re
import select
import time
import urllib.request
from collections import Counter
from collections.abc import Mapping, Sequence
from functools import cache
from typing import Final

from msgspec.structs import replace

from oms.cli.up_metrics import addresses
from oms.config import InstrumentConfig, VenueConfig
from oms.datadir.processes import HISTORY
from oms.local.venue import LocalVenue
from oms.venue.history.store import tables_of
from perf.bench_fix import ANSWER_S
from perf.bench_history import wait_for_rows
from perf.builds_in_turn import NoFigure, Run
from perf.flows.catalog import FLOWS
from perf.flows.plan import MIDDLE_PRICES, Request, expected_responses, plan_requests
from perf.flows.sessions import FixClient, OuchClient, Session
from perf.process_usage import cpu_ns
from perf.started_venue import load_config
from perf.stolen_time import STOLEN, StolenTime

SESSIONS: Final = 2  # Each flow has its own sessions, so that it cannot slow another flow's.
WINDOW: Final = 1_000  # The number of unanswered requests of a session at saturation.
PACE_S: Final = 0.001  # The interval between the writes of a session at a fixed rate.
CLIENT_ORDER_IDS: Final = 16_000_000
_GATEWAY_PROTOCOLS: Final = {"fix": "fix", "ouch": "binary"}


def flows_config(flow_count: int) -> VenueConfig:
    """Return a configuration with the instruments of the plans, and users for this many flows."""
    instruments = [
        InstrumentConfig(symbol.decode(), reference_price=f"{price / 10_000:.2f}")
        for symbol, price in MIDDLE_PRICES.items()
    ]
    return replace(load_config(SESSIONS * flow_count), instruments=instruments)


class FlowVenue:
    """A running venue with the sessions of the named flows. `close` disconnects them."""

    def __init__(self, venue: LocalVenue, config: VenueConfig, names: Sequence[str]) -> None:
        self._venue = venue
        self._sessions: dict[str, list[Session]] = {}
        self._fix_sockets = contextlib.ExitStack()
        # Every FIX request keeps its ClOrdID for the day, and a run has more than the default.
        venue.administrator.set_capacity(client_order_ids=CLIENT_ORDER_IDS)
        for number, name in enumerate(names):
            flow, users = FLOWS[name], config.users[number * SESSIONS :][:SESSIONS]
            [address] = venue.addresses_of(_GATEWAY_PROTOCOLS[flow.protocol])
            if flow.protocol == "ouch":
                self._sessions[name] = [OuchClient(address, user) for user in users]
                continue
            self._sessions[name] = [FixClient(address, user, flow) for user in users]
            for session in self._sessions[name]:
                self._fix_sockets.enter_context(session.socket)

    def close(self) -> None:
        self._fix_sockets.close()

    def measure(self, name: str, orders: int, rate: int = 0) -> Run:
        """Send about this many new orders, at `rate` a second, or at saturation if that is 0.

        Raises:
            NoFigure: The responses differ from the plan, or the leader has changed.
        """
        sessions, plans = self._sessions[name], _plans(name, orders)
        expected = sum(map(expected_responses, plans), Counter[str]())
        orders = expected["accepted"] + expected["rejected"]
        messages = {one: one.prepare(plan) for one, plan in zip(sessions, plans, strict=True)}
        gateway, leader = self._gateway_of(name), self._venue.leader()
        paths_before = self._count_paths(gateway)
        self._wait_for_history()
        stolen, before_ns, began_s = StolenTime(), self._cpu_ns(), time.perf_counter()
        drive(messages, orders / rate if rate else 0)
        ended_s = time.perf_counter()
        self._wait_for_history()
        used_ns, caught_up_s = self._cpu_ns() - before_ns, time.perf_counter()
        check_responses(name, sessions, expected)
        if leader is None or leader != self._venue.leader():
            raise NoFigure(f"{name}: the leader changed during the round")
        return {
            "accepted": expected["accepted"],
            "rejected": expected["rejected"],
            "orders_per_s": expected["accepted"] / (ended_s - began_s),
            "gateway_us": used_ns[gateway] / orders / 1_000,
            "leader_us": used_ns[leader] / orders / 1_000,
            "history_us": used_ns[HISTORY] / orders / 1_000,
            "venue_us": used_ns.total() / orders / 1_000,
            "catch_up_s": caught_up_s - ended_s,
            STOLEN: stolen.elapsed_ms(),
            **_compiled_percents(self._count_paths(gateway) - paths_before),
        }

    def _gateway_of(self, name: str) -> str:
        protocol = _GATEWAY_PROTOCOLS[FLOWS[name].protocol]
        gateways = self._venue.folder.venue.gateways
        return next(gateway.name for gateway in gateways if gateway.protocol == protocol)

    def _wait_for_history(self) -> None:
        wait_for_rows(tables_of(self._venue.folder.path), self._venue)

    def _cpu_ns(self) -> Counter[str]:
        pids = self._venue.pids()
        return Counter({name: cpu_ns(pid) for name, pid in pids.items() if pid})

    def _count_paths(self, gateway: str) -> Counter[tuple[str, str]]:
        """Return the orders so far by process and path. An older release has no such metrics."""
        found, counts = addresses(self._venue.folder), Counter[tuple[str, str]]()
        for role, process in (("gateway", gateway), ("history", HISTORY)):
            with urllib.request.urlopen(f"http://{found[process]}/metrics", None, ANSWER_S) as page:
                text = page.read().decode()
            sample = rf'^quorate_{role}_orders_total{{.*?path="(\w+)".*}} (\S+)'
            for path, value in re.findall(sample, text, re.MULTILINE):
                counts[role, path] += int(float(value))
        return counts


@cache
def _plans(name: str, orders: int) -> list[list[Request]]:
    percents = FLOWS[name].percents
    return [plan_requests(percents, orders // SESSIONS, seed) for seed in range(SESSIONS)]


def drive(
    messages: Mapping[Session, Sequence[bytes]], duration_s: float, *, window: int = WINDOW
) -> None:
    """Send the messages evenly over the duration, or at once, as far as the window allows."""
    by_socket = {session.socket: session for session in messages}
    sent, answered = Counter[Session](), Counter[Session]()
    began_s = answered_s = time.perf_counter()
    while any(answered[session] < len(own) for session, own in messages.items()):
        due_share = min(1, (time.perf_counter() - began_s) / duration_s) if duration_s else 1
        for session, own in messages.items():
            end = min(int(len(own) * due_share), answered[session] + window)
            if end > sent[session]:
                session.socket.sendall(b"".join(own[sent[session] : end]))
                sent[session] = end
        if due_share < 1:
            time.sleep(PACE_S)
        for ready in select.select(list(by_socket), (), (), 0 if due_share < 1 else 1)[0]:
            data, answered_s = ready.recv(1 << 20), time.perf_counter()
            if not data:
                raise ConnectionError("the gateway closed the connection")
            answered[by_socket[ready]] += by_socket[ready].receive(data)
        if time.perf_counter() - answered_s > ANSWER_S:
            raise NoFigure(f"{sent.total() - answered.total()} requests received no response")


def check_responses(name: str, sessions: Sequence[Session], expected: Counter[str]) -> None:
    for session in sessions:
        # The last executions can follow a session's last acknowledgment.
        if select.select([session.socket], (), (), 0)[0]:
            session.receive(session.socket.recv(1 << 20))
    received = sum((session.finish() for session in sessions), Counter[str]())
    if received != expected:
        raise NoFigure(f"{name}: expected {dict(expected)}, but received {dict(received)}")


def _compiled_percents(counts: Counter[tuple[str, str]]) -> Run:
    return {
        f"{role}_compiled_percent": 100 * counts[role, "compiled"] / total
        for role in ("gateway", "history")
        if (total := counts[role, "compiled"] + counts[role, "general"])
    }
