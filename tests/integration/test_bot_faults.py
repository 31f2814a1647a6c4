"""Every fault reaches a bot: on each kind of request and on each stream, with a key or without.

test_fault_matrix.py covers the protocols and credentials, and this file covers the aims.
"""

import contextlib
import itertools
import json
import sys
import time

import pytest

from oms.errors import InvalidArgument, QuorateError
from oms.testvenue.faults import client as provoke
from oms.testvenue.faults.kinds import FaultRequest
from oms.testvenue.faults.ledger import is_hit
from tests.support import fault_streams as streams
from tests.support.controlled import until
from tests.support.fault_clients import NAMES, ORDER, Alpaca, Binance, Rest
from tests.support.oms_command import oms_here

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

DELAY_MS = 60
LONG_MS = 600_000
APIS = {"rest": lambda person: Rest(person, person.bearer), "binance": Binance, "alpaca": Alpaca}
# For each fault: its options, and the status of the request that meets it. With 0, there is none.
ON_REQUESTS = {
    "late": ({"ms": DELAY_MS}, None),
    "stall": ({"ms": DELAY_MS}, None),
    "lost": ({}, 0),
    "half": ({}, 0),
    "cut": ({}, 0),
    "refuse": ({"reason": "UNAVAILABLE"}, 503),
    "unknown": ({}, 504),
    "rate-limit": ({"ms": LONG_MS}, 429),
}
# For each stream: how to open it, and the kind of its events.
STREAMS = {
    "own-orders": (streams.own_orders, "order"),
    "own-market": (streams.own_market, "market"),
    "binance-account": (streams.binance_account, "order"),
    "binance-market": (streams.binance_market, "market"),
    "alpaca-account": (streams.alpaca_account, "order"),
    "alpaca-market": (streams.alpaca_market, "market"),
    "alpaca-sse": (streams.alpaca_server_sent_events, "order"),
}


@pytest.fixture
def keyless(person):
    with contextlib.closing(Rest(person, lambda *_: {})) as client:
        yield client


@pytest.fixture
def raise_bid(person):
    """A function that enters a new best bid, and returns its price, which no other text has."""
    prices = (f"9{units}.{cents}7" for units, cents in itertools.product(range(10), repeat=2))
    with contextlib.closing(Rest(person, person.bearer)) as client:

        def enter():
            order = ORDER | {"price": next(prices), "client_order_id": next(NAMES)}
            assert client.ask("POST", "/v1/orders", **order)[0] == 201
            return order["price"]

        yield enter


def read_until(messages, text):
    """The messages up to the first that has the text, or up to the end of the stream, as one."""
    read = ""
    for message in messages:
        read += message
        if text in message:
            break
    return read


# ---- requests


@pytest.mark.parametrize("api", APIS)
@pytest.mark.parametrize("fault", ON_REQUESTS)
def test_an_aimed_fault_meets_its_kind_of_request_and_no_other(venue, person, api, fault):
    options, status = ON_REQUESTS[fault]
    with contextlib.closing(APIS[api](person)) as client:
        requests = [
            ("order", client.enter_list),
            ("order", client.enter),
            ("replace", client.replace),
            ("cancel", client.cancel),
            ("read", client.read),
        ]
        for aim, aimed in requests:
            if (fault, aim) == ("unknown", "read"):
                continue
            print(f"the request is {aimed.__name__}")  # A failed test shows its output.
            assert [client.enter(), client.enter()] == ["ok", "ok"]
            venue.provoke(person.user, fault, of=aim, at="h1", **options)
            other = client.cancel if aim in {"order", "read"} else client.enter
            assert other() == "ok"
            assert aim == "read" or client.read() == "ok"
            assert venue.fault_count(person.user, fault) == 0
            began = time.monotonic()
            result = aimed()
            if status is None:
                assert result == "ok"
                assert time.monotonic() - began >= (DELAY_MS - 2) / 1_000  # Timers round.
            elif (api, fault, aim) == ("binance", "refuse", "replace"):
                assert (client.body["code"], client.body["data"]["cancelResult"]) == (
                    -2022,
                    "FAILURE",
                )
            else:
                assert client.status == status, result
            assert venue.fault_count(person.user, fault) == 1
            assert provoke.cancel_all(venue.folder) == []


@pytest.mark.parametrize("api", APIS)
def test_a_request_with_an_unknown_outcome_was_carried_out(venue, person, api):
    with (
        contextlib.closing(APIS[api](person)) as client,
        contextlib.closing(Rest(person, person.bearer)) as witness,
    ):

        def open_quantities():
            orders = witness.ask("GET", "/v1/orders?open=true")[1]["orders"]
            return [one["leaves_qty"] for one in orders]

        for aim, request, left in (
            ("cancel", client.cancel, []),
            ("replace", client.replace, ["20"]),
        ):
            assert client.enter() == "ok"
            venue.provoke(person.user, "unknown", of=aim)
            assert request() == "unknown"
            assert open_quantities() == left


def test_a_rejected_order_makes_a_cancel_replace_fail_halfway(venue, person):
    with contextlib.closing(Binance(person)) as client:
        assert client.enter() == "ok"
        venue.provoke(person.user, "refuse", reason="HALTED", at="h1")
        client.replace()
        assert (client.status, client.body["code"]) == (409, -2021)
        assert client.look()["status"] == "CANCELED"


def test_binance_rejects_a_cancel_with_the_code_for_cancels(venue, person):
    with contextlib.closing(Binance(person)) as client:
        assert client.enter() == "ok"
        for aim in ("cancel", "replace"):
            venue.provoke(person.user, "refuse", reason="HALTED", of=aim, at="h1")
        client.cancel()
        assert (client.body["code"], client.body["msg"]) == (-2011, "Market is closed.")
        client.replace()
        assert client.body["data"]["cancelResponse"]["code"] == -2011


@pytest.mark.parametrize("fault", ["lost", "unknown", "rate-limit"])
def test_a_cancel_replace_is_also_an_order(venue, person, fault):
    options, status = ON_REQUESTS[fault]
    with contextlib.closing(Binance(person)) as client:
        assert client.enter() == "ok"
        venue.provoke(person.user, fault, of="order", at="h1", **options)
        client.replace()
        assert (client.status, venue.fault_count(person.user, fault)) == (status, 1)
        assert client.look()["status"] == ("NEW" if fault == "rate-limit" else "CANCELED")


def test_a_reason_of_the_gateway_also_rejects_what_the_dialect_would_reject(venue, person):
    with contextlib.closing(Binance(person)) as client:
        name = next(NAMES)
        assert client.enter(newClientOrderId=name) == "ok"
        venue.provoke(person.user, "refuse", reason="TOO_MANY_REQUESTS", at="h1")
        for expected in (-1003, -2010):
            client.enter(newClientOrderId=name)
            assert client.body["code"] == expected
        assert client.cancel() == "ok"
        venue.provoke(person.user, "refuse", reason="UNAVAILABLE", of="cancel", at="h1")
        client.cancel()
        assert client.status == 503
        venue.provoke(person.user, "refuse", reason="HALTED", of="cancel", at="h1")
        client.cancel()
        assert (client.body["code"], venue.fault_count(person.user, "refuse")) == (-2011, 2)
        venue.provoke(person.user, "none")


@pytest.mark.parametrize("reason", ["INSUFFICIENT_CASH", "CLIENT_ORDER_ID_USED"])
def test_a_dialect_does_not_hide_a_rejection_by_a_second_attempt(
    venue, person, venue_client, reason
):
    venue_client("MAKE1").enter("ALDER", "SELL", 10, "100.00").outcome(timeout=30)
    order = {"symbol": "ALDER", "side": "buy", "type": "market", "time_in_force": "day", "qty": "1"}
    with (
        contextlib.closing(Alpaca(person)) as alpaca,
        contextlib.closing(Binance(person)) as binance,
    ):
        venue.provoke(person.user, "refuse", reason=reason, at="h1")
        status, body = alpaca.ask("POST", "/alpaca/v2/orders", client_order_id=next(NAMES), **order)
        assert status in {403, 422}, body
        venue.provoke(person.user, "refuse", reason=reason, at="h1")
        assert binance.enter(newClientOrderId=next(NAMES)).startswith("rejected")
    assert venue.fault_count(person.user, "refuse") == 2


@pytest.mark.parametrize(
    ("api", "code"), [("rest", "TOO_MANY_REQUESTS"), ("binance", -1003), ("alpaca", 42910000)]
)
def test_a_rate_limit_holds_until_it_is_ended(venue, person, keyless, api, code):
    with contextlib.closing(APIS[api](person)) as client:
        venue.provoke(person.user, "rate-limit", ms=LONG_MS)
        for request in (client.read, client.enter, client.read):
            request()
            assert (client.status, client.body["code"]) == (429, code)
            assert 0 < int(client.headers["retry-after"]) <= LONG_MS // 1_000
        assert keyless.ask("GET", "/binance/api/v3/time")[0] == 200
        assert venue.fault_count(person.user, "rate-limit") == 3
        venue.provoke(person.user, "none")
        assert client.enter() == "ok"


def test_a_client_that_waits_for_retry_after_is_served(venue, person):
    with contextlib.closing(Binance(person)) as client:
        venue.provoke(person.user, "rate-limit", ms=1)
        client.enter()
        assert (client.status, client.headers["retry-after"]) == (429, "1")
        time.sleep(1)  # This wait is what the response asks for.
        assert client.enter() == "ok"


def test_polling_does_not_change_which_orders_a_rate_selects(venue, person):
    fault_request = FaultRequest("", "lost", of="order", rate=0.4, seed=5)
    expected = ["closed" if is_hit(fault_request, chance) else "ok" for chance in range(1, 13)]
    assert set(expected) == {"closed", "ok"}
    for reads in (0, 2):
        with contextlib.closing(Alpaca(person)) as client:
            venue.provoke(person.user, "lost", of="order", rate=0.4, seed=5)
            results = []
            for _ in expected:
                assert [client.read() for _ in range(reads)] == ["ok"] * reads
                results.append(client.enter())
            venue.provoke(person.user, "none")
            assert results == expected
    assert venue.fault_count(person.user, "lost") == 2 * expected.count("closed")
    assert venue.waiting_faults() == []


# ---- clients without a key


@pytest.mark.parametrize("fault", sorted(ON_REQUESTS.keys() - {"unknown"}))
def test_a_fault_reaches_a_public_read_without_a_key(venue, person, keyless, fault):
    options, status = ON_REQUESTS[fault]
    venue.provoke("anonymous", fault, of="read", **options)
    with contextlib.closing(Binance(person)) as client:
        assert client.ask("GET", "/binance/api/v3/time")[0] == 200
    assert keyless.ask("GET", "/v1/cluster")[0] == 200
    assert venue.fault_count("anonymous", fault) == 0
    found = keyless.ask("GET", "/binance/api/v3/depth?symbol=ALDER")[0]
    assert found == (200 if status is None else status)
    assert venue.fault_count("anonymous", fault) == 1


def test_a_bot_without_a_key_meets_the_faults_of_its_user(venue, person, keyless, venue_bot):
    program = """
import http.client, os
connection = http.client.HTTPConnection(os.environ["QUORATE_VENUE"])
connection.request("GET", "/binance/api/v3/ping")
print("status", connection.getresponse().status)
"""
    venue.provoke(person.user, "rate-limit", ms=LONG_MS)
    assert keyless.ask("GET", "/binance/api/v3/ping")[0] == 200
    venue_bot(sys.executable, "-S", "-c", program, user=person.user).wait_for("status 429")


# ---- streams


@pytest.mark.parametrize("stream", STREAMS)
def test_every_fault_reaches_a_stream(venue, person, raise_bid, stream):
    open_stream, kind = STREAMS[stream]
    name = "anonymous" if stream == "binance-market" else person.user
    for fault in ("drop-event", "late", "stall", "lost", "half", "cut"):
        print(f"the fault is {fault}")
        with open_stream(person) as messages:
            first = raise_bid()
            assert first in read_until(messages, first)
            began, delays = time.monotonic(), fault in {"late", "stall"}
            aim = kind if fault == "drop-event" else "stream"
            venue.provoke(name, fault, of=aim, ms=DELAY_MS * delays)
            second = raise_bid()  # The fault spares this request.
            until(lambda fault=fault: venue.fault_count(name, fault))
            third = raise_bid()
            read = read_until(messages, third)
            assert (second in read, third in read) == (delays, delays or fault == "drop-event")
            assert not delays or time.monotonic() - began >= (DELAY_MS - 2) / 1_000


def test_a_dropped_balance_spares_the_order_event(venue, person, raise_bid):
    with streams.binance_account(person) as messages:
        venue.provoke(person.user, "drop-event", of="balance", rate=1)
        prices = [raise_bid()]
        until(lambda: venue.fault_count(person.user, "drop-event"))
        read_until(messages, prices[0])
        prices.append(raise_bid())
        read = read_until(messages, prices[1])
    assert prices[1] in read
    assert "outboundAccountPosition" not in read


def test_a_skipped_depth_update_is_a_gap_that_a_snapshot_repairs(venue, person, keyless, raise_bid):
    with streams.binance_market(person, "alder@depth@100ms") as messages:

        def update_with(price):
            return next(json.loads(message) for message in messages if price in message)

        before = update_with(raise_bid())
        venue.provoke("anonymous", "depth-gap")
        skipped = raise_bid()
        until(lambda: venue.fault_count("anonymous", "depth-gap"))
        raise_bid()
        after = json.loads(next(messages))
        assert after["U"] > before["u"] + 1
        assert skipped not in str(after)

        snapshot = keyless.ask("GET", "/binance/api/v3/depth?symbol=ALDER")[1]
        assert skipped in str(snapshot["bids"])
        following = update_with(raise_bid())
        assert following["U"] == after["u"] + 1
        assert following["U"] <= snapshot["lastUpdateId"] + 1 <= following["u"]


# ---- requests for faults


@pytest.mark.parametrize(
    ("name", "fault", "options", "why"),
    [
        ("anonymous", "lost", {"of": "order"}, "anonymous clients have no account"),
        ("anonymous", "drop-event", {}, "anonymous clients have no account"),
        ("anonymous", "late", {"at": "g1"}, "unknown user or session ANONYMOUS"),
        ("anonymous", "stall", {"of": "stream"}, "client ANONYMOUS has no open stream"),
        ("GUEST", "unknown", {"of": "read"}, "of must be one of order, cancel, replace, not"),
        ("GUEST", "refuse", {"of": "stream", "reason": "HALTED"}, "of must be one of"),
        ("GUEST", "depth-gap", {"of": "market"}, "of does not apply to the fault depth-gap"),
        ("GUEST", "lost", {"of": "order", "at": "f1"}, "available only for REST"),
    ],
)
def test_a_fault_that_cannot_happen_is_rejected(venue, name, fault, options, why):
    with pytest.raises(QuorateError, match=why):
        venue.provoke(name, fault, **options)
    assert venue.waiting_faults() == []


def test_a_misspelled_name_is_not_counted_as_zero(venue):
    for name, fault in (("GEUST", "lost"), ("GUEST", "lsot")):
        with pytest.raises(InvalidArgument, match="unknown"):
            venue.fault_count(name, fault)


def test_the_command_injects_and_counts_a_fault_at_a_rate(venue, keyless):
    def oms_provoke(*words):
        data = str(venue.folder.path)
        return oms_here("provoke", "anonymous", *words, "--data", data, environment={})

    injected = oms_provoke("lost", "--of", "read", "--rate", "1", "--seed", "4")
    assert injected.stdout == (
        "ANONYMOUS at h1: with probability 1 (seed 4), the connection will close before each read"
        " response\n"
    )
    assert [keyless.ask("GET", "/binance/api/v3/ping")[0] for _ in range(2)] == [0, 0]
    assert oms_provoke("none").stdout == "ANONYMOUS: all pending faults were canceled\n"
    assert oms_provoke("none", "--at", "h1").stdout.startswith("ANONYMOUS at h1: ")
    assert keyless.ask("GET", "/binance/api/v3/ping")[0] == 200
    assert oms_provoke("lost", "--count").stdout == "2\n"
    assert oms_provoke("lost", "--count", "--rate", "1").returncode != 0
