"""The report of a chaos run, and the findings that keep the run from counting as good."""

import pytest

from oms.check.chaos.fault_control import Done
from oms.check.chaos.read_checks import ReadResults
from oms.check.chaos.run import ORDERS_A_MINUTE_MIN, Outcome
from oms.check.chaos.subscriber import Booking
from oms.check.verdict import Kind


def good() -> Outcome:
    """A minute in which one leader was killed."""
    done = Done(kills=1, in_flight=[3], failover_ms=[40.0])
    done.faults["kill-leader"] += 1
    others = {"fix": {"acknowledged": 1}, "http": {"acknowledged": 1}}
    return Outcome(
        done=done,
        acknowledged=ORDERS_A_MINUTE_MIN,
        others=others,
        seconds=60.0,
        booking=Booking(fills=1, booked=1),
        reads=ReadResults(accounts=1, books=1, updates=1),
    )


def test_the_report_has_the_keys_that_readers_rely_on() -> None:
    """Scripts read these keys."""
    report = good().report()
    assert list(report) == [
        "acknowledged", "lost", "duplicated", "reordered", "unknown_resolved", "kills",
        "power_cuts", "faults", "failover_ms", "fix", "http", "grpc", "subscriber", "reads",
    ]  # fmt: skip
    assert report["failover_ms"] == {"p50": 40.0, "p99": 40.0, "max": 40.0}
    assert report["faults"] == {"kill-leader": 1}


def test_a_good_run_is_good() -> None:
    """The smallest number of orders that is asked for is enough."""
    assert good().broken() == []
    assert good().proves_nothing() == []


@pytest.mark.parametrize("kind", list(Kind))
def test_every_kind_of_violation_breaks_a_promise(kind: Kind) -> None:
    """Also those that have no key of their own in the report."""
    outcome = good()
    outcome.verdict.note(kind, "planted")
    assert outcome.broken()


def test_nodes_that_differ_and_orders_without_outcome_break_a_promise() -> None:
    """The histories alone do not show that a node has another state."""
    outcome = good()
    outcome.nodes_differ, outcome.unsettled = "n1 differs", 2
    assert len(outcome.broken()) == 2


def test_too_few_orders_prove_nothing() -> None:
    """A venue that answers no order loses none."""
    outcome = good()
    outcome.acknowledged -= 1
    assert "999 orders" in outcome.proves_nothing()[0]


def test_kills_without_an_order_in_flight_prove_nothing() -> None:
    """An idle venue survives every kill; most of them must have found it at work."""
    outcome = good()
    outcome.done.in_flight = [0, 0]
    assert "in flight" in outcome.proves_nothing()[0]
    outcome.done.in_flight = [0, 5, 0]
    assert "at 2 of the 3 times" in outcome.proves_nothing()[0]
    outcome.done.in_flight = [0, 5]
    assert outcome.proves_nothing() == []
    outcome.done.in_flight = []  # faults that kill nothing
    assert outcome.proves_nothing() == []


@pytest.mark.parametrize("protocol", ["fix", "http"])
def test_a_protocol_by_which_nobody_trades_proves_nothing(protocol: str) -> None:
    """Its gateways may have been down the whole time."""
    outcome = good()
    outcome.others[protocol]["acknowledged"] = 0
    assert outcome.proves_nothing() == [f"no order was acknowledged by {protocol.upper()}"]


@pytest.mark.parametrize(
    ("booked", "problem"),
    [
        ([(2, 50), (1, 100)], ""),
        ([(1, 100)], "lacks 1 of"),
        ([(1, 100), (2, 50), (2, 50)], "has 1 rows"),
        ([(1, 100), (2, 51)], "(2, 51)"),
    ],
)
def test_the_subscribers_table_must_equal_the_fills(booked, problem):
    outcome = good()
    outcome.booking.compare(booked=booked, fills=[(1, 100), (2, 50)])
    assert bool(outcome.broken()) == bool(problem)
    assert problem in " ".join(outcome.broken())


def test_a_subscriber_without_fills_proves_nothing():
    outcome = good()
    outcome.booking.compare(booked=[], fills=[])
    assert outcome.proves_nothing() == ["the subscriber's account had no fill"]


def test_a_stale_read_breaks_a_promise():
    outcome = good()
    outcome.reads.problems.append("planted")
    assert outcome.broken() == ["planted"]


@pytest.mark.parametrize("name", ["accounts", "books", "updates"])
def test_a_run_without_reads_proves_nothing(name):
    outcome = good()
    setattr(outcome.reads, name, 0)
    assert outcome.proves_nothing() == [f"no {name} were checked"]


def test_no_fault_proves_nothing() -> None:
    """The run was interrupted before its first fault."""
    outcome = good()
    outcome.done = Done()
    assert "no fault was injected" in outcome.proves_nothing()[0]
