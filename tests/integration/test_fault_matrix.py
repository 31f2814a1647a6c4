"""Every fault, by every protocol and credential: it happens, or the request for it raises an error.

The second half tests what only FIX has: pending reports, the Logout, and numbers after a reset.
"""

import contextlib
import itertools
import json
import time

import pytest
from msgspec.structs import replace
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from oms.errors import QuorateError
from oms.testvenue.faults import client as provoke
from oms.testvenue.faults.kinds import FAULTS, FaultRequest, Target
from oms.testvenue.faults.ledger import is_hit
from oms.wire.fix import parse
from tests.support.controlled import until
from tests.support.fault_clients import Alpaca, Binance, Fix, Grpc, GrpcStream, Ouch, Rest

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

DELAY_MS = 60
GENERAL = {"late", "lost", "half", "cut", "stall", "refuse"}
OF_FIX = GENERAL | {"gap", "twice", "again", "garbled", "pending", "logout"}
OF_REST = GENERAL | {"unknown", "rate-limit", "drop-event", "depth-gap"}
OF_TRADE = GENERAL - {"half"} | {"unknown"}
OF_UNARY = {"late", "lost", "refuse", "unknown"}
# For each way to log in: how to connect, the attribute with the fault's target, and the faults.
LOGINS = {
    "ouch-user": (lambda p: Ouch(p, p.user.lower()), "user", GENERAL),
    "ouch-session": (lambda p: Ouch(p, p.ouch_session), "ouch_session", GENERAL),
    "ouch-session-of-user": (lambda p: Ouch(p, p.ouch_session), "user", GENERAL),
    "fix-user": (lambda p: Fix(p, p.user), "user", OF_FIX),
    "fix-session-and-user": (
        lambda p: Fix(p, p.fix_session, (b"553", p.user.encode())), "fix_session", OF_FIX,
    ),
    "fix42-session-of-user": (lambda p: Fix(p, p.fix_session, version="FIX.4.2"), "user", OF_FIX),
    "fixt-session": (lambda p: Fix(p, p.fix_session, version="FIXT.1.1"), "fix_session", OF_FIX),
    "rest-token": (lambda p: Rest(p, p.bearer), "user", OF_REST),
    "rest-signature": (lambda p: Rest(p, p.signature), "user", OF_REST),
    "alpaca-key": (Alpaca, "user", OF_REST),
    "binance-key": (Binance, "user", OF_REST),
    "grpc-token": (lambda p: Grpc(p, p.bearer), "user", OF_UNARY),
    "grpc-signature": (lambda p: Grpc(p, p.signature), "user", OF_UNARY),
    "grpc-stream": (lambda p: GrpcStream(p, p.bearer), "user", OF_TRADE),
}  # fmt: skip


@pytest.fixture
def engine(person):
    with contextlib.closing(Fix(person, person.user)) as client:
        yield client


def values(message, *tags):
    return [message.get(b"%d" % tag, b"").decode() for tag in tags]


def shows_delay(client, inject):
    began = time.monotonic()
    inject(ms=DELAY_MS)
    assert client.enter() == "ok"
    assert time.monotonic() - began >= (DELAY_MS - 2) / 1_000  # Timers round to milliseconds.


def shows_close(client, inject):
    inject()
    assert client.enter() == "closed"


def shows_unknown(client, inject):
    inject()
    assert client.enter() == "unknown"
    if not isinstance(client, GrpcStream):  # The fault has ended that call.
        assert client.enter() == "ok"


def shows_rejections(client, inject):
    """All faults wait at once, and each request meets the fault of its own kind."""
    requests = {"order": client.enter, "replace": client.replace, "cancel": client.cancel}
    for kind in reversed(requests):
        inject(reason="HALTED", of=kind)
        inject(reason="RATE_LIMIT", of=kind)
    for kind, request in requests.items():
        results = [request().partition(":")[0] for _ in range(3)]
        assert results == ["rejected", "rejected", "ok"], kind


def shows_reports(*expected):
    """Each expected report is its order (0 or 1), its MsgSeqNum, PossDupFlag and ExecType.

    The numbers count from the last message, because a News may have followed the Logon.
    """

    def shows(client, inject):
        last = int(dict(parse(client.heard[-1]))[b"34"])
        inject()
        names = [client.request(b"D", (b"38", b"10"), (b"44", b"90")).decode() for _ in range(2)]
        heard = [values(client.next(), 11, 34, 43, 150) for _ in expected]
        assert heard == [[names[order], str(last + step), *rest] for order, step, *rest in expected]

    return shows


def shows_rate_limit(client, inject):
    inject(ms=600_000)
    assert client.enter().startswith("rejected")
    assert (client.status, client.headers["retry-after"]) == (429, "600")


def shows_on_streams(client, inject):
    """It spares requests. test_bot_faults.py shows its effect on each stream."""
    inject()
    assert client.enter() == "ok"


def shows_logout(client, inject):
    inject()
    assert client.next()[b"35"] == b"5"


SHOWS = {
    "late": shows_delay, "stall": shows_delay, "lost": shows_close, "half": shows_close,
    "cut": shows_close, "unknown": shows_unknown, "refuse": shows_rejections,
    "gap": shows_reports((1, 2, "", "0")),
    "garbled": shows_reports((1, 2, "", "0")),
    "twice": shows_reports((0, 1, "", "0"), (0, 1, "", "0"), (1, 2, "", "0")),
    "again": shows_reports((0, 1, "", "0"), (0, 1, "Y", "0"), (1, 2, "", "0")),
    "pending": shows_reports((0, 1, "", "A"), (0, 2, "", "0"), (1, 3, "", "0")),
    "logout": shows_logout, "rate-limit": shows_rate_limit,
    "drop-event": shows_on_streams, "depth-gap": shows_on_streams,
}  # fmt: skip

# The result of the order that meets a fault, unless it is "ok".
RESULTS = dict.fromkeys(("lost", "half", "cut"), "closed") | {
    "refuse": "rejected",
    "rate-limit": "rejected",
    "unknown": "unknown",
}


@pytest.mark.parametrize("login", LOGINS)
def test_a_fault_happens_or_is_rejected(venue, person, login):
    log_in, target, possible = LOGINS[login]
    assert SHOWS.keys() == FAULTS.keys() - {"none"}
    for fault, shows in SHOWS.items():
        print(f"the fault is {fault}")  # A failed test shows its output.
        with contextlib.closing(log_in(person)) as client:

            def inject(fault=fault, client=client, **more):
                venue.provoke(getattr(person, target), fault, at=client.gateway, **more)

            assert client.enter() == "ok"
            if fault in possible:
                shows(client, inject)
            else:
                with pytest.raises(QuorateError, match=r"available only for|is not connected"):
                    inject()
        is_waiting = fault in possible and shows is shows_on_streams
        assert len(venue.waiting_faults()) == is_waiting
        has_happened = venue.fault_count(getattr(person, target), fault) > 0
        assert has_happened == (fault in possible and not is_waiting)
        provoke.cancel_all(venue.folder)


@pytest.mark.parametrize("login", ["ouch-user", "fix-user", "binance-key", "grpc-stream"])
def test_any_fault_can_have_a_rate(venue, person, login):
    """The seed is one whose first chance misses and whose second hits."""
    log_in, _, possible = LOGINS[login]
    for fault in sorted(possible - {"drop-event", "depth-gap"}):
        print(f"the fault is {fault}")
        more = {"late": {"ms": 1}, "stall": {"ms": 1}, "refuse": {"reason": "HALTED"}}.get(
            fault, {}
        )
        fault_request = FaultRequest("", fault, of=FAULTS[fault].default_aim, rate=0.5)
        seed = next(
            seed
            for seed in itertools.count()
            if [is_hit(replace(fault_request, seed=seed), chance) for chance in (1, 2)]
            == [False, True]
        )
        with contextlib.closing(log_in(person)) as client:
            venue.provoke(person.user, fault, at=client.gateway, rate=0.5, seed=seed, **more)
            assert client.enter() == "ok"
            assert venue.fault_count(person.user, fault) == 0
            if fault in {"gap", "garbled"}:  # The next order reveals that this one has no response.
                client.request(b"D", (b"38", b"10"), (b"44", b"90"))
                until(lambda fault=fault: venue.fault_count(person.user, fault))
            else:
                assert client.enter().partition(":")[0] == RESULTS.get(fault, "ok")
            assert venue.fault_count(person.user, fault) == 1
            if fault == "logout":
                assert client.next()[b"35"] == b"5"
        assert provoke.cancel_all(venue.folder) == []


@pytest.mark.parametrize(
    "login", ["ouch-user", "fix-user", "rest-token", "grpc-token", "grpc-stream"]
)
def test_a_refusal_for_one_order_spares_the_others(venue, person, login):
    """The counterparty names the order, which is then replaced before it is canceled."""
    with contextlib.closing(LOGINS[login][0](person)) as first:
        counterparty = venue.counterparty
        assert first.enter() == "ok"
        counterparty.next_order(person.user).reject_cancel()
        assert first.replace() == "ok"
        kept = first.order
        assert [first.enter(), first.cancel()] == ["ok", "ok"]
        first.order = kept
        assert [first.cancel().partition(":")[0], first.cancel()] == ["rejected", "ok"]


def test_a_fault_for_a_session_spares_the_other_sessions_of_its_user(venue, person, engine):
    venue.provoke(person.fix_session, "refuse", reason="HALTED", at="f1")
    assert engine.enter() == "ok"
    effect = "the next order will be rejected with reason HALTED"
    assert venue.waiting_faults() == [f"{person.fix_session} at f1: {effect}"]
    venue.provoke(person.user, "none")
    assert venue.waiting_faults() == []


def test_a_fault_that_could_never_happen_is_rejected(venue, person):
    venue.administrator.add_session(person.user, name="FAULTCOPY", drop_copy=True)
    elsewhere = Target(order_id=1, session_id=1, user_ref_num=1)
    for name, more, why in (
        (person.fix_session, {"at": "g1"}, "cannot log in by OUCH"),
        (person.user, {"of": "cancel", "order": elsewhere}, "was not entered by"),
        ("FAULTCOPY", {"at": "f1"}, "may not enter orders"),
    ):
        with pytest.raises(QuorateError, match=why):
            venue.provoke(name, "refuse", reason="HALTED", **more)
    assert venue.waiting_faults() == []


def test_a_reason_of_the_api_rejects_an_order_on_the_stream(venue, person):
    with contextlib.closing(GrpcStream(person, person.bearer)) as client:
        venue.provoke(person.user, "refuse", reason="TOO_MANY_REQUESTS")
        assert "TOO_MANY_REQUESTS" in client.enter()
        assert client.enter() == "ok"


@pytest.mark.parametrize("path", ["/v1/stream", "/alpaca/stream"])
def test_a_websocket_that_logs_in_without_a_header_is_cut(venue, person, path):
    host, port = venue.addresses_of("http")[0]
    key = {"key": person.api_key.key_id, "secret": person.api_key.secret}
    first, subprotocols = {"action": "auth"} | key, None
    if path == "/v1/stream":
        first = {"op": "subscribe", "channel": "cluster"}
        subprotocols = ["quorate", person.token]
    with connect(f"ws://{host}:{port}{path}", subprotocols=subprotocols) as stream:
        stream.send(json.dumps(first))
        stream.recv(timeout=30)
        venue.provoke(person.user, "cut")
        with pytest.raises(ConnectionClosed):
            list(iter(lambda: stream.recv(timeout=30), None))


def test_a_fault_outlasts_its_gateway(venue, person):
    venue.provoke(person.user, "refuse", reason="HALTED", at="f1")
    venue.kill("f1")
    venue.restart("f1")
    with contextlib.closing(Fix(person, person.user)) as client:
        assert client.enter().startswith("rejected: HALTED")
    assert provoke.cancel_all(venue.folder) == []


# ---- FIX


@pytest.mark.parametrize("version", ["FIX.4.2", "FIX.4.4", "FIXT.1.1"])
def test_a_pending_report_describes_the_order_as_it_is(venue, person, venue_client, version):
    """The order is from an earlier connection, and is partly filled."""
    with contextlib.closing(Fix(person, person.user, version=version)) as earlier:
        assert earlier.enter() == "ok"
    venue_client("MAKE1").enter("ALDER", "SELL", 4, "90.00").wait(timeout=30)
    with contextlib.closing(Fix(person, person.user, version=version)) as client:
        old = client.order = earlier.order
        assert values(client.next_without_gap_fills(), 11, 32) == [old.decode(), "4"]
        assert values(client.next_without_gap_fills(), 148) == ["REPORTS_MISSING"]
        for _ in range(2):
            venue.provoke(person.user, "pending")
        new = client.order = client.request(b"G", (b"38", b"30"), (b"44", b"89"))
        last = client.request(b"F", (b"38", b"30"))
        reports = [client.next() for _ in range(4)]
    old, new, last = old.decode(), new.decode(), last.decode()
    assert [values(one, 150, 11, 41, 38, 44, 151, 14) for one in reports] == [
        ["E", new, old, "10", "90", "6", "4"],
        ["5", new, old, "30", "89", "26", "4"],
        ["6", last, new, "30", "89", "26", "4"],
        ["4", last, new, "30", "89", "0", "4"],
    ]
    assert [values(reports[at], 39) for at in (0, 2)] == [["E"], ["6"]]
    assert len({one[b"17"] for one in reports}) == 4
    assert len({one[b"37"] for one in reports}) == 1
    assert {one.get(b"20") for one in reports} == {b"0" if version == "FIX.4.2" else None}


def test_a_pending_report_answers_only_a_request(venue, venue_admin, person, engine):
    assert engine.enter() == "ok"
    venue.provoke(person.user, "pending")
    venue_admin("cancel", "--user", person.user)
    assert values(engine.next(), 150) == ["4"]
    assert engine.cancel().startswith("rejected")  # The order is not open.
    engine.request(b"D", (b"38", b"0"), (b"44", b"90"))
    assert values(engine.next(), 150) == ["8"]
    engine.request(b"D", (b"38", b"10"), (b"44", b"90"))
    assert [values(engine.next(), 150) for _ in range(2)] == [["A"], ["0"]]
    numbers = [int(dict(parse(one))[b"34"]) for one in engine.heard]
    assert numbers == list(range(1, len(numbers) + 1))


def test_a_list_is_pending_once(venue, person, engine):
    venue.provoke(person.user, "pending")
    legs = []
    for number, terms in enumerate(
        ([(b"40", b"2"), (b"44", b"90")], [(b"40", b"3"), (b"99", b"900")])
    ):
        legs += [
            (b"11", b"leg-%d" % number), (b"67", b"%d" % (number + 1)), (b"55", b"ALDER"),
            (b"54", b"1"), (b"38", b"10"), *terms,
        ]  # fmt: skip
    head = [(b"66", b"pair"), (b"394", b"3"), (b"1385", b"1"), (b"68", b"2"), (b"73", b"2")]
    engine.send(b"E", *head, *legs)
    assert [values(engine.next(), 150, 11, 66) for _ in range(3)] == [
        ["A", "leg-0", "pair"],
        ["0", "leg-0", "pair"],
        ["0", "leg-1", "pair"],
    ]


def test_a_pending_cancel_can_be_followed_by_a_late_rejection(venue, person, engine):
    assert engine.enter() == "ok"
    venue.provoke(person.user, "pending")
    venue.provoke(person.user, "refuse", reason="ORDER_NOT_CANCELABLE", of="cancel")
    venue.provoke(person.user, "twice")
    engine.request(b"F", (b"38", b"10"))
    pending, rejection, repeat = (engine.next() for _ in range(3))
    assert values(pending, 150, 151) == ["6", "10"]
    assert values(rejection, 35, 39, 434, 102) == ["9", "0", "1", "0"]
    assert repeat == rejection
    engine.send(b"2", (b"7", pending[b"34"]), (b"16", b"0"))
    gap_fill, resent = engine.next(), engine.next()
    assert values(gap_fill, 35, 34, 123) == ["4", *values(pending, 34), "Y"]
    same = rejection.keys() - {b"9", b"10", b"52"}
    assert {tag: resent[tag] for tag in same} == {tag: rejection[tag] for tag in same}


def test_the_confirmation_of_a_logout_is_counted(venue, person, engine):
    """The next Logon therefore meets no ResendRequest."""
    venue.provoke(person.user, "logout")
    assert engine.next()[b"35"] == b"5"
    engine.send(b"0")
    engine.send(b"5")
    with pytest.raises(OSError, match="closed"):
        engine.next()
    assert values(engine.log_on(*engine.proof), 35, 34) == ["A", "3"]
    assert engine.enter() == "ok"


def test_a_reset_restarts_the_numbers_of_a_session_that_is_logged_off(venue, venue_admin, person):
    with contextlib.closing(Fix(person, person.fix_session)) as staying:
        with contextlib.closing(Fix(person, person.user)) as leaving:
            assert leaving.enter() == "ok"
        venue.reset()
        venue_admin("deposit", person.account, "1000000")
        assert staying.enter() == "ok"
        assert dict(parse(staying.heard[-1]))[b"34"] == b"2"
    with contextlib.closing(Fix(person, person.user, resets=False)) as client:
        assert values(client.logon, 35, 34) == ["A", "1"]
        assert client.enter() == "ok"
        client.send(b"2", (b"7", b"1"), (b"16", b"0"))
        assert [values(client.next(), 35, 11) for _ in range(2)] == [
            ["4", ""],
            ["8", client.order.decode()],
        ]
