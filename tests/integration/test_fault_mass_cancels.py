"""Faults reach the cancel of all orders in every protocol, and a rejected one cancels nothing."""

import contextlib
import functools

import pytest

from tests.support.controlled import until
from tests.support.fault_clients import CLIENTS, Rest

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

LONG_MS = 600_000
SESSIONS = ("ouch", "fix")
APIS = ("rest", "binance", "alpaca", "alpaca-positions")
PROTOCOLS = (*SESSIONS, "grpc", "trade", *APIS)
# For each fault: its options, the protocols that have it, the client's result, and the number of
# orders that stay open.
OTHER_FAULTS = {
    "late": ({"ms": 20}, PROTOCOLS, "ok", 0),
    "lost": ({}, PROTOCOLS, "closed", 0),
    "half": ({}, SESSIONS + APIS, "closed", 0),
    "unknown": ({}, ("grpc", "trade", *APIS), "unknown", 0),
    "rate-limit": ({"ms": LONG_MS}, APIS, "rejected", 1),
}


@pytest.fixture
def connect(person):
    """Opens a client. That of `alpaca-positions` cancels its orders by closing all positions."""
    with contextlib.ExitStack() as stack:

        def connect(protocol):
            client = CLIENTS[protocol.removesuffix("-positions")](person)
            if protocol == "alpaca-positions":
                path = "positions?cancel_orders=true"
                client.cancel_all = functools.partial(client.cancel_all, path)
            return stack.enter_context(contextlib.closing(client))

        yield connect


@pytest.fixture
def open_count(person):
    with contextlib.closing(Rest(person, person.bearer)) as witness:
        yield lambda: len(witness.ask("GET", "/v1/orders?open=true")[1]["orders"])


@pytest.mark.parametrize("reason", ["HALTED", "ORDER_NOT_CANCELABLE"])
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_a_rejected_mass_cancel_leaves_the_orders_open(
    venue, person, connect, open_count, protocol, reason
):
    client = connect(protocol)
    assert [client.enter(), client.enter()] == ["ok", "ok"]
    venue.provoke(person.user, "refuse", reason=reason, of="cancel", at=client.gateway)
    result = client.cancel_all()
    assert result.startswith("rejected")
    assert protocol != "trade" or f'reason: "{reason}"' in result
    assert (venue.fault_count(person.user, "refuse"), venue.waiting_faults()) == (1, [])
    assert client.cancel() == "ok"
    until(lambda: open_count() == 1)
    assert client.cancel_all() == "ok"
    until(lambda: open_count() == 0)


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_rejections_of_an_order_and_of_one_cancel_pass_over_a_mass_cancel(
    venue, person, connect, open_count, protocol
):
    client = connect(protocol)
    assert client.enter() == "ok"
    venue.counterparty.next_order(person.user).reject_cancel()
    venue.provoke(person.user, "refuse", reason="HALTED", at=client.gateway)
    assert client.cancel_all() == "ok"
    until(lambda: open_count() == 0)
    assert venue.fault_count(person.user, "refuse") == 0
    venue.provoke(person.user, "none")


@pytest.mark.parametrize(
    ("protocol", "reason", "status", "code"),
    [
        ("rest", "UNAVAILABLE", 503, "UNAVAILABLE"),
        ("binance", "ORDER_NOT_CANCELABLE", 400, -2011),
        ("binance", "HALTED", 400, -2011),
        ("binance", "TOO_MANY_REQUESTS", 429, -1003),
        ("alpaca", "UNAVAILABLE", 503, 50310000),
        ("alpaca", "NOT_ENTITLED", 403, 40310000),
        ("alpaca-positions", "HALTED", 500, 50010000),
        ("alpaca-positions", "TOO_MANY_REQUESTS", 429, 42910000),
    ],
)
def test_the_error_of_a_rejected_mass_cancel(
    venue, person, connect, open_count, protocol, reason, status, code
):
    client = connect(protocol)
    assert client.enter() == "ok"
    venue.provoke(person.user, "refuse", reason=reason, of="cancel", at="h1")
    client.cancel_all()
    assert (client.status, client.body["code"], open_count()) == (status, code, 1)


def test_alpaca_reports_each_order_that_was_not_canceled(venue, person, connect):
    client, order_ids = connect("alpaca"), []
    for _ in range(2):
        assert client.enter() == "ok"
        order_ids.append(client.order)
    venue.provoke(person.user, "refuse", reason="HALTED", of="cancel", at="h1")
    client.cancel_all()
    rows = [(row["id"], row["status"], row["body"]["quorate"]["code"]) for row in client.body]
    assert (client.status, rows) == (207, [(one, 500, "HALTED") for one in order_ids])


def test_alpaca_closes_no_position_if_the_cancel_is_rejected(venue, venue_client, person, connect):
    client = connect("alpaca-positions")
    assert [client.enter(), client.enter()] == ["ok", "ok"]
    venue.counterparty.next_order(person.user).fill()
    venue_client("MAKE1").enter("ALDER", "BUY", 10, "91.00").outcome(timeout=30)
    venue.provoke(person.user, "refuse", reason="HALTED", of="cancel", at="h1")
    for status, quantities in ((500, ["10"]), (207, [])):
        client.cancel_all()
        positions = client.ask("GET", "/alpaca/v2/positions")[1]
        assert (client.status, [one["qty"] for one in positions]) == (status, quantities)


@pytest.mark.parametrize("protocol", ["grpc", *APIS])
def test_a_mass_cancel_without_open_orders_leaves_the_fault_waiting(
    venue, person, connect, protocol
):
    client = connect(protocol)
    venue.provoke(person.user, "refuse", reason="HALTED", of="cancel", at=client.gateway)
    assert "HALTED" not in client.cancel_all()
    assert client.enter() == "ok"
    assert "HALTED" in client.cancel_all()


def test_only_a_mass_cancel_that_matches_an_order_is_rejected(venue, person, connect):
    client = connect("rest")
    assert client.enter() == "ok"
    venue.provoke(person.user, "refuse", reason="HALTED", of="cancel", at="h1")
    assert [client.cancel_all(side="SELL"), client.cancel_all(symbol="BIRCH")] == ["ok", "ok"]
    assert "HALTED" in client.cancel_all(side="BUY", symbol="ALDER")


@pytest.mark.parametrize("protocol", ["grpc", "trade", *APIS])
def test_a_reason_of_the_gateway_needs_no_open_order(venue, person, connect, protocol):
    client = connect(protocol)
    venue.provoke(person.user, "refuse", reason="UNAVAILABLE", of="cancel", at=client.gateway)
    assert "UNAVAILABLE" in client.cancel_all()
    assert "UNAVAILABLE" not in client.cancel_all()


@pytest.mark.parametrize(
    ("fault", "protocol"),
    [(fault, protocol) for fault, row in OTHER_FAULTS.items() for protocol in row[1]],
)
def test_the_other_faults_reach_a_mass_cancel(venue, person, connect, open_count, fault, protocol):
    options, _, result, left = OTHER_FAULTS[fault]
    if protocol in APIS or fault == "unknown":  # Otherwise the fault cannot be aimed.
        options = options | {"of": "cancel"}
    client = connect(protocol)
    assert client.enter() == "ok"
    venue.provoke(person.user, fault, at=client.gateway, **options)
    assert client.cancel_all().startswith(result)
    assert venue.fault_count(person.user, fault) == 1
    until(lambda: open_count() == left)
