"""A `refuse` fault waits until it has really rejected a request, whatever happens in between.

The requests that it passes over are repeated, invalid or without effect. The events in between are
a replace, a change of gateway, a new day, a split, an auction and a failover.
"""

import contextlib
import signal

import pytest

from oms.testvenue.faults import client as provoke
from oms.wire import ouch_messages as m
from tests.support import fault_clients
from tests.support.days import roll
from tests.support.fault_clients import CLIENTS

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]


@pytest.fixture
def connect(person):
    """Opens a client. With `continues`, its requests are about the last order of that client."""
    with contextlib.ExitStack() as stack:

        def connect(protocol, continues=None):
            if continues is not None:
                continues.close()
            client = stack.enter_context(contextlib.closing(CLIENTS[protocol](person)))
            if continues is not None:
                client.order = continues.order
            return client

        yield connect


def is_rejected(result):
    return result.startswith("rejected")


def use_one_name(monkeypatch, name):
    """The next two orders are the same request."""
    monkeypatch.setattr(fault_clients, "NAMES", iter([name, name, f"{name}-new"]))


@pytest.mark.parametrize("protocol", ["fix", "rest", "grpc", "trade"])
def test_a_repeated_order_leaves_the_fault_waiting(venue, person, connect, monkeypatch, protocol):
    client = connect(protocol)
    use_one_name(monkeypatch, f"repeated-{protocol}")
    assert client.enter() == "ok"
    venue.provoke(person.user, "refuse", reason="HALTED", at=client.gateway)
    assert "HALTED" not in client.enter()
    assert len(venue.waiting_faults()) == 1
    assert "HALTED" in client.enter()
    assert venue.waiting_faults() == []


def test_a_repeated_ouch_order_leaves_the_fault_waiting(venue, person, connect):
    client = connect("ouch")
    assert client.enter() == "ok"
    venue.provoke(person.user, "refuse", reason="HALTED", at="g1")
    client.send_ignored(m.EnterOrder(client.order, ord("B"), 10, b"ALDER", 900_000))
    assert is_rejected(client.enter())
    assert venue.waiting_faults() == []


@pytest.mark.parametrize("reason", ["HALTED", "ORDER_NOT_CANCELABLE"])
@pytest.mark.parametrize("protocol", CLIENTS)
def test_the_cancel_of_a_filled_order_leaves_the_fault_waiting(
    venue, person, connect, protocol, reason
):
    """The venue's own response to that cancel can have the same reason as the fault."""
    first = connect(protocol)
    assert first.enter() == "ok"
    venue.counterparty.next_order(person.user).fill()
    client = connect(protocol, continues=first)
    venue.provoke(person.user, "refuse", reason=reason, of="cancel", at=client.gateway)
    if protocol.endswith("ouch"):
        client.send_ignored(m.CancelRequest(client.order))
    else:
        assert is_rejected(client.cancel())
    assert len(venue.waiting_faults()) == 1
    assert client.enter() == "ok"
    assert is_rejected(client.cancel())
    assert venue.waiting_faults() == []
    assert client.cancel() == "ok"


def test_invalid_cancels_leave_the_counterparty_s_rejection_waiting(venue, person, connect):
    client = connect("fix")
    assert client.enter() == "ok"
    former = client.order
    venue.counterparty.next_order(person.user).reject_cancel()
    assert client.replace() == "ok"
    for name, original, side in (
        (b"wrong-side", client.order, b"2"),
        (b"former-name", former, b"1"),
        (former, client.order, b"1"),
    ):
        fields = [(b"11", name), (b"41", original), (b"55", b"ALDER"), (b"54", side)]
        client.send(b"F", *fields, (b"60", b"20260101-00:00:00"), (b"38", b"20"))
        assert client.next()[b"35"] == b"9"
        assert len(venue.waiting_faults()) == 1, name
    assert is_rejected(client.cancel())
    assert client.cancel() == "ok"


def test_a_rejected_link_uses_up_the_fault(venue, person, connect):
    client = connect("trade")
    venue.provoke(person.user, "refuse", reason="HALTED", at="r1")
    assert "HALTED" in client.enter(stop_loss="80")
    assert venue.waiting_faults() == []


def test_an_order_with_an_unknown_outcome_is_entered_on_the_stream(venue, person, connect):
    venue.provoke(person.user, "unknown", at="r1")
    client = connect("trade")
    assert client.enter() == "unknown"
    assert venue.counterparty.next_order(person.user).state().client_order_id == client.order
    assert venue.waiting_faults() == []


@pytest.mark.parametrize(
    ("before", "after"), [("rest", "trade"), ("trade", "rest"), ("fix", "trade"), ("trade", "fix")]
)
def test_a_rejection_follows_a_new_name_to_another_gateway(venue, person, connect, before, after):
    first = connect(before)
    assert first.enter() == "ok"
    order = venue.counterparty.next_order(person.user)
    order.reject_cancel()
    assert first.replace() == "ok"
    client, state = connect(after), order.state()
    name = state.client_order_id
    client.order = {"rest": state.order_id, "trade": name, "fix": name.encode()}[after]
    assert is_rejected(client.cancel())
    assert order.state().status == "NEW"
    assert client.cancel() == "ok"


def test_a_rejection_spares_a_new_order_with_the_same_name(
    venue, venue_admin, person, connect, monkeypatch
):
    client = connect("trade")
    use_one_name(monkeypatch, "used-again")
    assert client.enter() == "ok"
    venue.counterparty.next_order(person.user).reject_cancel()
    venue.reset()
    venue_admin("deposit", person.account, "1000000")
    client = connect("trade")
    assert [client.enter(), client.cancel()] == ["ok", "ok"]
    venue.provoke(person.user, "none")


def test_a_rejection_follows_a_new_number_to_another_gateway(venue, person, connect):
    first = connect("ouch")
    assert first.enter() == "ok"
    venue.counterparty.next_order(person.user).reject_cancel()
    assert first.replace() == "ok"
    client = connect("second-ouch", continues=first)
    assert is_rejected(client.cancel())
    assert client.cancel() == "ok"


def test_a_rejection_follows_a_replace_across_a_restart(venue, person, connect):
    first = connect("fix")
    assert first.enter() == "ok"
    venue.counterparty.next_order(person.user).reject_cancel()
    assert first.replace() == "ok"
    venue.kill(first.gateway)
    venue.restart(first.gateway)
    client = connect("fix", continues=first)
    assert is_rejected(client.cancel())
    assert client.cancel() == "ok"


def test_a_rejection_holds_at_a_gateway_that_was_suspended(venue, person, connect, monkeypatch):
    first, client = connect("rest"), connect("grpc")
    assert first.enter() == "ok"
    order = venue.counterparty.next_order(person.user)
    monkeypatch.setattr(provoke, "_WITHIN_S", 1.5)
    venue.kill("r1", signal.SIGSTOP)
    try:
        order.reject_cancel()
    finally:
        venue.kill("r1", signal.SIGCONT)
    client.order = order.state().client_order_id
    assert is_rejected(client.cancel())
    assert client.cancel() == "ok"


def split(venue):
    venue.administrator.set_phase("ALDER", "HALTED")
    venue.administrator.split("ALDER", "2:1")
    venue.administrator.set_phase("ALDER", "CONTINUOUS")


def auction(venue):
    venue.administrator.set_phase("ALDER", "OPENING_AUCTION")


def failover(venue):
    leader = venue.leader()
    venue.kill(leader)
    venue.restart(leader)


@pytest.mark.parametrize("change", [roll, split, auction, failover])
def test_faults_outlast_a_change_of_the_venue(venue, person, connect, change):
    """Each protocol has a rejection for its open order, and two faults for later orders."""
    earlier = {}
    for protocol in ("ouch", "fix", "rest", "trade"):
        if protocol == "ouch" and change is roll:
            continue  # An OUCH order does not outlast its day.
        client = earlier[protocol] = connect(protocol)
        assert client.enter(**{} if protocol == "ouch" else {"time_in_force": "GTC"}) == "ok"
        venue.counterparty.next_order(person.user).reject_cancel()
        venue.provoke(person.user, "refuse", reason="RATE_LIMIT", at=client.gateway)
        client.close()
    change(venue)
    for protocol, first in earlier.items():
        client = connect(protocol, continues=first)
        assert is_rejected(client.cancel()), protocol
        assert client.cancel() == "ok", protocol
        assert is_rejected(client.enter()), protocol
        venue.provoke(person.user, "lost", at=client.gateway)
        assert client.enter() == "closed", protocol
    assert venue.waiting_faults() == []
    venue.administrator.set_phase("ALDER", "CONTINUOUS")
