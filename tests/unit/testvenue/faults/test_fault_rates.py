"""Faults at a rate, injected rate limits, and the kinds of requests and of events."""

import msgspec
import pytest

from oms.client import OrderRejected
from oms.errors import InvalidArgument
from oms.gateways.api.handlers.routes import ROUTES
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.testvenue.api_faults import request_kind
from oms.gateways.testvenue.stream_events import server_sent_event_kind, websocket_event_kind
from oms.lab import Market
from oms.testvenue.faults.files import FaultFiles
from oms.testvenue.faults.kinds import (
    FAULTS,
    REASONS,
    REQUESTS,
    FaultRequest,
    describe,
    is_aimed_at,
    read_request,
)
from oms.testvenue.faults.ledger import is_hit
from oms.testvenue.faults.rate_limits import RateLimits
from tests.unit.testvenue.faults.test_faults import ACCEPTED, GUEST, OTHER, queue_with

LATE = FaultRequest("GUEST", "late", 5, rate=0.3, seed=7)
SECOND_NS = 1_000_000_000


def hits(request, count):
    return [chance for chance in range(1, count + 1) if is_hit(request, chance)]


def delayed(faults, writes):
    """The numbers of the responses that are delayed. `writes` has the responses in each write."""
    found, sent = [], 0
    for count in writes:
        data = ACCEPTED * count
        while data:
            passed = faults.pass_on(GUEST, data)
            sent += len(passed.now + passed.then) // len(ACCEPTED)
            found += [sent] if passed.wait_ms else []
            data = passed.rest
    return found


def test_a_seed_selects_the_same_chances_in_every_release():
    assert hits(LATE, 20) == [3, 6, 8, 12, 13, 14, 15]
    assert hits(msgspec.structs.replace(LATE, seed=8), 20) != hits(LATE, 20)
    assert hits(msgspec.structs.replace(LATE, fault="lost"), 20) != hits(LATE, 20)


@pytest.mark.parametrize(("rate", "least", "most"), [(0.01, 70, 130), (0.3, 2850, 3150)])
def test_the_rate_is_the_share_of_chances(rate, least, most):
    assert least < len(hits(msgspec.structs.replace(LATE, rate=rate), 10_000)) < most
    assert len(hits(msgspec.structs.replace(LATE, rate=1), 1_000)) == 1_000


@pytest.mark.parametrize("writes", [[1] * 40, [40], [3, 17, 20]])
def test_it_does_not_matter_how_responses_are_joined_or_what_others_receive(writes):
    faults = queue_with(LATE)
    faults.pass_on(OTHER, ACCEPTED)
    assert delayed(faults, writes) == hits(LATE, 40)
    assert faults.times_happened("guest", "late") == len(hits(LATE, 40))


def test_a_rate_continues_after_a_restart_of_its_gateway(tmp_path):
    request = FaultFiles(tmp_path).add(LATE, ["g1"], "it is late")
    before, after = (delayed(queue_with(request, ledger=FaultFiles(tmp_path)), [20]) for _ in "12")
    assert before + [20 + number for number in after] == hits(LATE, 40)
    assert FaultFiles(tmp_path).counts() == {("GUEST", "late"): len(hits(LATE, 40))}


@pytest.mark.parametrize("responses", [0, 20])
def test_a_rate_is_unused_until_it_has_happened_even_if_it_was_ended(tmp_path, responses):
    files = FaultFiles(tmp_path)
    faults = queue_with(files.add(LATE, ["g1"], "it is late"), ledger=files)
    delayed(faults, [responses])
    assert len(files.unused()) == (not responses)
    faults.accept(FaultRequest("GUEST", "none"), [])
    assert (files.waiting(), delayed(faults, [20])) == ([], [])
    assert len(files.unused()) == (not responses)
    files.forget_past()
    assert list((tmp_path / "faults").iterdir()) == []


@pytest.mark.parametrize("is_pipelined", [False, True])
def test_a_market_rejects_orders_at_a_rate(is_pipelined):
    market = Market()
    client = market.client("GUEST")
    market.provoke("GUEST", "refuse", reason="HALTED", rate=0.3, seed=7)
    orders = (client.enter("ALDER", "BUY", 1, "90.00") for _ in range(30))
    rejected = []
    for number, order in enumerate(list(orders) if is_pipelined else orders, 1):
        try:
            order.outcome(timeout=5)
        except OrderRejected:
            rejected.append(number)
    assert rejected == hits(FaultRequest("GUEST", "refuse", of="order", rate=0.3, seed=7), 30)
    assert market.fault_count("GUEST", "refuse") == len(rejected)
    assert market.waiting_faults() == []
    with pytest.raises(InvalidArgument, match="unknown fault 'refused'"):
        market.fault_count("GUEST", "refused")


@pytest.mark.parametrize("fault", ["late", "lost", "half", "cut", "stall"])
def test_a_client_of_a_market_recovers_from_faults_at_a_rate(fault):
    market = Market()
    client = market.client("GUEST")
    market.provoke("GUEST", fault, rate=0.3, seed=1)
    for _ in range(12):
        client.enter("ALDER", "BUY", 1, "90.00").outcome(timeout=60)
    assert len(client.open_orders()) == 12
    assert market.fault_count("GUEST", fault) > 1


def test_a_rate_limit_holds_for_exactly_the_seconds_that_it_names():
    limits = RateLimits()
    request = read_request(FaultRequest("BOT", "rate-limit", 1_001, of="order"), "http", REASONS)
    assert limits.start(request, 5).retry_after_s(5) == 2
    for now_ns, wait_s in ((SECOND_NS + 4, 2), (SECOND_NS + 5, 1), (2 * SECOND_NS + 4, 1)):
        assert limits.find({"BOT"}, "order", now_ns).retry_after_s(now_ns) == wait_s
    assert limits.find({"BOT"}, "cancel", 5) is None
    assert limits.find({"OTHER"}, "order", 5) is None
    assert limits.find({"BOT"}, "order", 2 * SECOND_NS + 5) is None
    assert limits.active == []


def test_every_aim_and_rate_has_its_own_description():
    faults = [
        FaultRequest("BOT", name, reason="HALTED" if name == "refuse" else "", of=of, rate=rate)
        for name, fault in FAULTS.items()
        for of in fault.aims or ("",)
        for rate in (0, 0.5)
        if name != "none"
    ]
    texts = {
        (
            request.fault,
            describe(read_request(request, FAULTS[request.fault].protocols[-1], REASONS)),
        )
        for request in faults
        if not request.of
    } | {
        (request.fault, describe(read_request(request, "http", REASONS)))
        for request in faults
        if request.of
    }
    assert len(texts) == len(faults)
    assert not [text for _, text in texts if "probability" in text and "next" in text]


def test_every_request_that_changes_an_order_has_a_kind():
    """A new endpoint that no fault can be aimed at must be added here on purpose."""
    names = [f"{route.method} {route.path}" for route in ROUTES]
    names += [name for one in (BINANCE, ALPACA) for name in (*one.public, *one.private)]
    assert {name for name in names if not request_kind(*name.split())} == {
        "POST /v1/tokens",
        "POST /v1/tokens/renew",
        "POST /api/v3/order/test",
    }


@pytest.mark.parametrize(
    ("request_line", "kind"),
    [
        ("POST /v1/links", "order"),
        ("POST /v1/orders/cancel", "cancel"),
        ("POST /v1/test/counterparty/cancel", ""),
        ("POST /binance/api/v3/orderList/oco", "order"),
        ("DELETE /binance/api/v3/openOrders", "cancel"),
        ("POST /binance/api/v3/order/cancelReplace", "cancel-replace"),
        ("PUT /binance/api/v3/order/amend/keepPriority", "replace"),
        ("GET /binance/api/v3/order", "read"),
        ("PATCH /alpaca/v2/orders/5", "replace"),
        ("DELETE /alpaca/v2/positions/OAK", "order"),
    ],
)
def test_the_kind_of_a_request(request_line, kind):
    assert request_kind(*request_line.split()) == kind


@pytest.mark.parametrize(
    ("cancel_orders", "aims"), [("True", ["order", "cancel"]), ("false", ["order"])]
)
def test_closing_positions_is_a_cancel_only_if_it_cancels_orders(cancel_orders, aims):
    kind = request_kind("DELETE", "/alpaca/v2/positions", {"cancel_orders": cancel_orders})
    assert [of for of in REQUESTS if is_aimed_at(FaultRequest("BOT", "lost", of=of), kind)] == aims


@pytest.mark.parametrize(
    ("path", "message", "kind"),
    [
        ("/binance/ws", {"id": 1, "result": None}, ""),
        ("/binance/ws", {"subscriptionId": 0, "event": {"e": "listStatus"}}, "order"),
        ("/binance/ws", {"subscriptionId": 0, "event": {"e": "eventStreamTerminated"}}, ""),
        ("/binance/ws", {"stream": "oak@depth", "data": {"e": "depthUpdate"}}, "depth"),
        ("/binance/ws", {"lastUpdateId": 4, "bids": [], "asks": []}, "market"),
        ("/binance/ws", [{"e": "24hrMiniTicker"}], "market"),
        ("/alpaca/v2/iex", [{"T": "subscription"}], ""),
        ("/alpaca/v2/iex", [{"T": "q"}], "market"),
        ("/alpaca/stream", {"stream": "listening"}, ""),
        ("/v1/stream", {"type": "heartbeat"}, ""),
        ("/v1/stream", {"type": "depth"}, "market"),
    ],
)
def test_the_kind_of_a_message_on_a_stream(path, message, kind):
    assert websocket_event_kind(path, msgspec.json.encode(message).decode(), None) == kind
    assert websocket_event_kind(path, None, msgspec.msgpack.encode(message)) == kind


def test_a_comment_is_no_server_sent_event():
    assert server_sent_event_kind(b": heartbeat\n\n") == ""
