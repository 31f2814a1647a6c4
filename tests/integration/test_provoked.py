"""Faults on demand in a running venue: after each, the client finds out what really happened.

By the way that the documents name for its protocol. One venue for all: each fault happens once.
"""

import functools
import http.client
import itertools
import json
import time

import pytest
from websockets.sync.client import connect

from oms.admin.samples import GUEST
from oms.client import Client
from oms.client.errors import OrderRejected, OrderStatusUnknown
from oms.client.reject_codes import RejectCode
from oms.config import SettingsError
from oms.wire.fix_values import write_time
from tests.support.fix_client import FixClient
from tests.support.oms_command import oms_here
from tests.support.shared_venue import PASSWORDS

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

OTHER = "MAKE1"
NAMES = (f"name-{number}" for number in itertools.count())


def enter(client):
    return client.enter("ALDER", "BUY", 10, "90.00")


@pytest.fixture
def program(venue):
    asking = Asking(venue)
    yield asking
    asking.close()


@pytest.fixture
def engine(venue):
    trading = Engine(venue)
    yield trading
    trading.close()


# ---- OUCH


@pytest.mark.parametrize(
    ("fault", "ms"), [("late", 800), ("stall", 800), ("lost", 0), ("half", 0), ("cut", 0)]
)
def test_a_client_of_ouch_hears_of_its_order_in_the_end(venue, fault, ms):
    """Its order is there once, and another login has noticed nothing."""
    with (
        Client.connect(venue.gateway_addresses, GUEST, PASSWORDS[GUEST]) as client,
        Client.connect(venue.gateway_addresses, OTHER, PASSWORDS[OTHER]) as other,
    ):
        began = time.monotonic()
        said = venue.provoke("guest", fault, ms=ms)
        assert said.startswith("GUEST at g1: ")
        order = enter(client)
        enter(other).outcome(timeout=60)
        accepted = order.outcome(timeout=60)
        assert time.monotonic() - began >= ms / 1_000
        assert client.open_orders().count(order) == 1
        names = [type(event).__name__ for event in other.events(timeout=0)]
        assert "Disconnected" not in names
    with Client.connect(venue.gateway_addresses, GUEST, PASSWORDS[GUEST], from_seq=1) as again:
        found = [
            event.order.order_id for event in again.events(timeout=0) if hasattr(event, "order")
        ]
        assert found.count(accepted.order.order_id) == 1
        again.cancel_all()
        again.settle()


def test_no_answer_is_no_refusal(venue):
    """The time-out is the client's; the order is there."""
    with Client.connect(venue.gateway_addresses, GUEST, PASSWORDS[GUEST]) as client:
        venue.provoke(GUEST, "stall", ms=2_000)
        order = enter(client)
        with pytest.raises(OrderStatusUnknown):
            order.outcome(timeout=0.1)
        assert order.outcome(timeout=60).order is order


def test_a_chosen_refusal_is_in_the_log(venue):
    """A client that reads the stream again finds it, and the next order is taken."""
    with Client.connect(venue.gateway_addresses, GUEST, PASSWORDS[GUEST]) as client:
        venue.provoke(GUEST, "refuse", reason="INSUFFICIENT_CASH")
        refused = enter(client)
        with pytest.raises(OrderRejected) as refusal:
            refused.outcome(timeout=60)
        assert refusal.value.reason == RejectCode.INSUFFICIENT_CASH
        enter(client).outcome(timeout=60)
        client.settle()
        heard = [event for event in client.events(timeout=0) if hasattr(event, "order")]
    with Client.connect(venue.gateway_addresses, GUEST, PASSWORDS[GUEST], from_seq=1) as again:
        read = {event.seq: type(event) for event in again.events(timeout=0)}
        assert all(read[event.seq] is type(event) for event in heard)


# ---- HTTP


class Asking:
    """A program with one connection, and a new one when that is lost."""

    def __init__(self, venue):
        self._address = venue.addresses_of("http")[0]
        self._connection = http.client.HTTPConnection(*self._address, timeout=20)
        self.headers = {}
        status, said = self.ask("POST", "/v1/tokens", {"user": GUEST, "password": PASSWORDS[GUEST]})
        assert status == 200
        self.headers = {"Authorization": f"Bearer {said['token']}"}
        assert self.ask("GET", "/v1/accounts")[0] == 200  # now the gateway knows whose it is
        self._connection.sock.settimeout(1)  # Only the faulty request is meant to time out.

    def close(self):
        self._connection.close()

    def ask(self, method, path, body=None):
        """None: no answer."""
        text = None if body is None else json.dumps(body)
        try:
            self._connection.request(method, path, text, self.headers)
            answer = self._connection.getresponse()
            return answer.status, json.loads(answer.read())
        except (OSError, http.client.HTTPException):
            self.close()
            self._connection = http.client.HTTPConnection(*self._address, timeout=20)
            return None, {}

    def enter(self, name):
        order = {"symbol": "ALDER", "side": "BUY", "price": "90", "order_qty": "10"}
        return self.ask("POST", "/v1/orders", order | {"client_order_id": name})


@pytest.mark.parametrize(
    ("fault", "wish", "status", "is_there"),
    [
        ("late", {"ms": 30_000}, None, True),
        ("stall", {"ms": 30_000}, None, True),
        ("lost", {}, None, True),
        ("half", {}, None, True),
        ("cut", {}, None, False),
        ("unknown", {}, 504, True),
        ("refuse", {"reason": "TOO_MANY_REQUESTS"}, 429, False),
        ("refuse", {"reason": "UNAVAILABLE"}, 503, False),
        ("refuse", {"reason": "HALTED"}, 422, False),
    ],
)
def test_a_program_asks_http_what_became_of_its_order(
    venue, program, fault, wish, status, is_there
):
    """By its own id; or it sends the same request again, which enters it once."""
    name = next(NAMES)
    venue.provoke(GUEST, fault, at="h1", **wish)
    assert program.enter(name)[0] == status
    program.ask("GET", "/v1/cluster")  # a connection that is silent is given up
    found, order = program.ask("GET", f"/v1/orders/by-client-order-id?client_order_id={name}")
    assert found == (200 if is_there else 404)
    again, same = program.enter(name)
    assert again == (200 if is_there else 201)
    assert same["order_id"] == order.get("order_id", same["order_id"])


def test_a_link_with_an_unknown_outcome_is_repeated(venue, program):
    order = {"symbol": "ALDER", "order_qty": "10"}
    entry = order | {"side": "BUY", "price": "90", "client_order_id": next(NAMES)}
    link = {"entry": entry, "legs": [order | {"side": "SELL", "price": "120"}]}
    venue.provoke(GUEST, "unknown", at="h1")
    assert [program.ask("POST", "/v1/links", link)[0] for _ in range(2)] == [504, 200]


def test_a_stream_stalls_and_another_one_goes_on_where_it_was(venue, program):
    """Its heartbeats are missed; `after` names the last event that came."""
    host, port = venue.addresses_of("http")[0]
    to = functools.partial(
        connect, f"ws://{host}:{port}/v1/stream", additional_headers=program.headers
    )

    def subscribe(stream, **after):
        wish = {"op": "subscribe", "channel": "orders", "account": "GST"}
        stream.send(json.dumps(wish | after))
        return json.loads(stream.recv(timeout=20))["seq"]

    with to() as stream:
        seq = subscribe(stream)
        program.close()  # the stream alone is connected
        venue.provoke(GUEST, "stall", ms=60_000, at="h1")
        name = next(NAMES)
        assert program.enter(name)[0] == 201
        on_their_way = (stream.recv(timeout=1.5) for _ in range(3))
        with pytest.raises(TimeoutError):
            list(on_their_way)
    with to() as again:
        subscribe(again, after=seq)
        event = json.loads(again.recv(timeout=20))
        assert event["order"]["client_order_id"] == name


# ---- FIX


class Engine(FixClient):
    """A counterparty that enters orders and asks for what it has missed."""

    def __init__(self, venue):
        super().__init__(venue.addresses_of("fix")[0], GUEST, PASSWORDS[GUEST])
        self.log_on((b"141", b"Y"))

    def enter(self):
        name = next(NAMES).encode()
        self.send(
            b"D", (b"11", name), (b"55", b"ALDER"), (b"54", b"1"), (b"60", now()), (b"38", b"10"),
            (b"40", b"2"), (b"44", b"90"),
        )  # fmt: skip
        return name

    def hear(self):
        """MsgSeqNum, PossDupFlag, ExecType and ClOrdID of what comes next."""
        message = self.next()
        number, *rest = (message.get(tag, b"") for tag in (b"34", b"43", b"150", b"11"))
        return int(number), *rest


def now():
    return write_time(time.time_ns())


@pytest.mark.parametrize("fault", ["gap", "garbled"])
def test_an_engine_asks_for_the_number_that_it_has_missed(venue, engine, fault):
    venue.provoke(GUEST, fault)
    missed, heard = engine.enter(), engine.enter()
    number, *said = engine.hear()
    assert (number, said) == (3, [b"", b"0", heard])
    engine.send(b"2", (b"7", b"2"), (b"16", b"2"))
    assert engine.hear() == (2, b"Y", b"0", missed)


@pytest.mark.parametrize(("fault", "mark"), [("twice", b""), ("again", b"Y")])
def test_an_engine_knows_a_message_again_by_its_number(venue, engine, fault, mark):
    venue.provoke(GUEST, fault)
    name = engine.enter()
    assert [engine.hear(), engine.hear()] == [(2, b"", b"0", name), (2, mark, b"0", name)]
    engine.send(b"H", (b"11", name), (b"54", b"1"))
    assert engine.hear() == (3, b"", b"I", name)


def test_pending_states_are_numbered_and_never_sent_again(venue, engine):
    """New, replaced and canceled; a gap is filled where they were."""
    venue.provoke(GUEST, "pending")
    name = engine.enter()
    assert [engine.hear(), engine.hear()] == [(2, b"", b"A", name), (3, b"", b"0", name)]
    about = (b"55", b"ALDER"), (b"54", b"1"), (b"60", now())
    venue.provoke(GUEST, "pending")
    engine.send(
        b"G", (b"11", b"G" + name), (b"41", name), *about, (b"38", b"20"), (b"40", b"2"),
        (b"44", b"90"),
    )  # fmt: skip
    assert [engine.hear()[2], engine.hear()[2]] == [b"E", b"5"]
    venue.provoke(GUEST, "pending")
    engine.send(b"F", (b"11", b"F" + name), (b"41", b"G" + name), *about)
    assert [engine.hear()[2], engine.hear()[2]] == [b"6", b"4"]
    engine.send(b"2", (b"7", b"2"), (b"16", b"0"))
    again = [engine.next() for _ in range(6)]
    assert [int(one[b"34"]) for one in again] == [2, 3, 4, 5, 6, 7]
    assert [one[b"35"] for one in again] == [b"4", b"8"] * 3


@pytest.mark.parametrize("fault", ["lost", "half", "logout"])
def test_an_engine_logs_on_again_and_asks(venue, engine, fault):
    """The Logon's number shows what is missing."""
    name = engine.enter()
    assert engine.hear() == (2, b"", b"0", name)
    venue.provoke(GUEST, fault)
    if fault == "logout":
        assert engine.next()[b"35"] == b"5"
    else:
        name = engine.enter()
    with pytest.raises(OSError, match="closed"):
        engine.next()
    assert int(engine.log_on()[b"34"]) > 3
    engine.send(b"H", (b"11", name), (b"54", b"1"))
    while (heard := engine.next())[b"35"] != b"8":
        pass  # what both sides have to say about numbers
    assert (heard[b"150"], heard[b"39"]) == (b"I", b"0")


# ---- who may ask for what


def oms(*words):
    return oms_here(*map(str, words), environment={})


def test_the_command_says_what_will_happen_or_why_not(venue):
    """Exit codes as of every verb."""
    folder = ("--data", venue.folder.path)
    with Client.connect(venue.gateway_addresses, GUEST, PASSWORDS[GUEST]) as client:
        done = oms("provoke", GUEST, "late", "--ms", 100, *folder)
        assert done.stdout == (
            "GUEST at g1: the next response and all after it will be delayed by 100 ms\n"
        )
        assert oms("provoke", GUEST, "none", *folder).returncode == 0
        enter(client).outcome(timeout=60)
    for words, why in (
        (("GEUST", "late"), "unknown user or session GEUST"),
        ((GUEST, "late"), "the gateway is ambiguous: g1 or "),
        ((GUEST, "late", "--at", "x9"), "the venue has no gateway x9"),
        ((OTHER, "cut", "--at", "g1"), "MAKE1 is not connected"),
    ):
        refused = oms("provoke", *words, *folder)
        assert (refused.returncode, refused.stdout) == (1, "")
        assert why in refused.stderr


def test_a_venue_that_was_not_made_for_tests_refuses(venue):
    """By name, and its gateways do not even listen: the file that makes it one is away."""
    reset, listens = venue.folder.reset, venue.folder.run / "g1.sock"
    assert listens.exists()
    aside = reset.rename(reset.with_suffix(".aside"))
    try:
        venue.stop(names=["g1"])
        listens.unlink()
        venue.restart("g1")
        with pytest.raises(SettingsError, match="is not a test venue"):
            venue.provoke(GUEST, "late")
        assert not listens.exists()
    finally:
        aside.rename(reset)
        venue.restart("g1")
