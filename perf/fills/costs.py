"""Measures what subscribers cost the leader, as ratios to the same round without subscribers.

`firehose` has one SUB socket for all accounts of a production venue at saturation. `crowd` has many
subscribers with a feed key, while one session sends up to 500 orders a second, one at a time.
"""

import tempfile
import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from statistics import median
from typing import Final

from oms.config import NodeAddress
from oms.local import LocalVenue
from perf.builds_in_turn import NoFigure, Run
from perf.figures import progress
from perf.fills.audience import Audience, listening
from perf.fills.trader import Trader, make_feed_key, trader_config
from perf.flows import members
from perf.flows.sessions import OuchClient
from perf.flows.timed_rounds import TimedRound
from perf.host_usage import HostUsage
from perf.process_usage import cpu_ns

CROWD_PERIOD_S: Final = 0.002
_COMPARED: Final = ("main_thread_us", "leader_us", "order_p50_ms", "orders_per_s")


def firehose(*, rounds: int, orders: int) -> dict[str, Run]:
    config, plans = members.production_config(), members.plans_of(orders)
    fills = sum(members.report_count(plan) - len(plan) for plan in plans)
    with LocalVenue.temporary(config) as venue:
        members.set_production_limits(venue)
        address = venue.gateway_addresses[0]
        sessions = [OuchClient(address, user) for user in config.users]

        def run(subjects: list[int | str | bytes]) -> Run:
            audience = Audience(_nodes(venue)[0], venue.keys, subjects, fills * len(subjects))
            with listening(audience) as received:
                timed = TimedRound(sessions, plans)
                used, host = _leader_meter(venue, timed.orders), HostUsage()
                rate = timed.at_saturation(members.MEMBER_WINDOW)["burst_per_s"]
                figures = {"orders_per_s": rate} | host.figures() | received() | used()
            for session in sessions:
                session.finish()
            return figures

        run([])  # A prefix has heartbeats only for topics with events.
        return _compare({"none": partial(run, []), "sub": partial(run, [b"exec."])}, rounds)


def crowd(*, rounds: int, subscribers: int, orders: int) -> dict[str, Run]:
    firms = [f"A{number}" for number in range(subscribers)]
    orders -= orders % 2  # Every second order trades with the one before it.
    with LocalVenue.temporary(trader_config(firms)) as venue, tempfile.TemporaryDirectory() as top:
        key, trader = make_feed_key(venue, Path(top)), Trader(venue.gateway_addresses[0])

        def run(subjects: list[int | str | bytes], *, fills: int, node: int) -> Run:
            with listening(Audience(_nodes(venue)[node], key, subjects, fills)) as received:
                trader.log_in()
                used, host = _leader_meter(venue, orders), HostUsage()
                figures = {"order_p50_ms": _trade(trader, firms, orders)} | host.figures()
                figures |= used() | received()
            trader.log_in()
            _trade(trader, firms, 2 * subscribers)  # This ends the subscribers' pending requests.
            return figures

        accounts = partial(run, list(range(1, subscribers + 1)), fills=orders)
        one_topic = partial(run, ["md.OAK|"] * subscribers, fills=subscribers * orders // 2)
        cases = {
            "none": partial(run, [], fills=0, node=1),
            "accounts": partial(accounts, node=1),
            "accounts_at_leader": partial(accounts, node=0),
            "one_topic": partial(one_topic, node=1),
        }
        return _compare(cases, rounds)


def _trade(trader: Trader, firms: list[str], orders: int) -> float:
    """Return the median time to an acknowledgment, in milliseconds."""
    times, began_s = [], time.monotonic()
    for number in range(orders):
        time.sleep(max(0, began_s + number * CROWD_PERIOD_S - time.monotonic()))
        side = b"B" if number % 2 else b"S"
        sent_ns, acknowledged_ns = trader.enter(side, 1, firms[number % len(firms)])
        times.append(acknowledged_ns - sent_ns)
    return median(times) / 1e6


def _nodes(venue: LocalVenue) -> list[NodeAddress]:
    """Return the nodes, with the leader first."""
    leader = venue.leader()
    return sorted(venue.nodes, key=lambda node: node.node_id != leader)


def _leader_meter(venue: LocalVenue, orders: int) -> Callable[[], Run]:
    """Return a function that reads the leader's CPU time per order since this call."""
    leader = venue.leader()
    pid = venue.pids().get(leader or "")
    if not pid:
        raise NoFigure("the venue has no leader")

    def read() -> dict[str, int]:
        main_ns = int(Path(f"/proc/{pid}/task/{pid}/schedstat").read_text().split()[0])
        return {"main_thread_us": main_ns, "leader_us": cpu_ns(pid)}

    def used() -> Run:
        after = read()
        if venue.leader() != leader:
            raise NoFigure("the leader changed during the round")
        return {name: (after[name] - before[name]) / orders / 1_000 for name in after}

    before = read()
    return used


def _compare(cases: Mapping[str, Callable[[], Run]], rounds: int) -> dict[str, Run]:
    """Return each case's medians, with the medians of its ratios to the case "none"."""
    runs, names = {name: list[Run]() for name in cases}, list(cases)
    for number in range(rounds):
        names.append(names.pop(0))
        for name in names:
            runs[name].append(cases[name]())
        progress(f"round {number + 1} of {rounds} is complete")
    summary = {}
    for name, own in runs.items():
        figures = {key: median(run[key] for run in own) for key in own[0]}
        for key in [key for key in _COMPARED if key in figures and name != "none"]:
            pairs = zip(own, runs["none"], strict=True)
            figures[f"{key}_ratio"] = median(run[key] / base[key] for run, base in pairs)
        summary[name] = {key: round(value, 2) for key, value in figures.items()}
    return summary
