"""Faults on demand: what each leaves of an answer's bytes, and faults that are refused."""

import pytest

from oms.lab import Market
from oms.messages.commands import CancelOrder, Meant, Named, NewOrder, ReplaceOrder
from oms.messages.enums import Protocol
from oms.messages.reasons import RejectReason
from oms.testvenue.faults.files import FaultFiles
from oms.testvenue.faults.kinds import (
    MS_MAX,
    REASONS,
    WAITING_MAX,
    FaultRequest,
    Target,
    read_request,
)
from oms.testvenue.faults.queue import FaultQueue
from oms.testvenue.faults.responses import Passed, pass_on
from oms.wire import soupbin
from oms.wire.fix import Framer, encode, parse

ACCEPTED = b"\x00\x05SAxyz"
QUERIED = b"\x00\x03SQz"
BEAT = soupbin.SERVER_HEARTBEAT_PACKET
ORDER = NewOrder(
    1, 1, 1, 0, 0, 1, 1, 1, 1, 1, 1, 100, 900_000, b"", b"", ord("Y"), ord("A"), ord("N"), ord("N")
)  # fmt: skip

DIRECTORY = Market()._venue.directory.views
GUEST, OTHER = (
    next(
        session.session_id
        for session in DIRECTORY.sessions
        if session.protocol == Protocol.OUCH and DIRECTORY.users[session.user_id - 1].name == name
    )
    for name in ("GUEST", "MAKE1")
)


def queue_with(*requests, ledger=None):
    faults = FaultQueue("binary", ledger)
    faults.use_directory(DIRECTORY)
    for fault_request in requests:
        assert faults.accept(fault_request, []).why_not == ""
    return faults


def fix(msg_type: bytes, number: int, *more: tuple[bytes, bytes]) -> bytes:
    head = [
        (b"35", msg_type), (b"34", b"%d" % number), (b"49", b"QUORATE"),
        (b"52", b"20261222-09:00:00.000"), (b"56", b"GUEST"),
    ]  # fmt: skip
    return encode(b"FIX.4.4", [*head, *more])


REPORT = fix(b"8", 7, (b"37", b"4"), (b"17", b"75"), (b"150", b"0"), (b"39", b"0"))


@pytest.mark.parametrize(
    ("fault", "passed"),
    [
        ("late", Passed(BEAT + QUERIED, 300, ACCEPTED, rest=BEAT)),
        ("lost", Passed(BEAT + QUERIED, ends=True)),
        ("half", Passed(BEAT + QUERIED + ACCEPTED[:3], ends=True)),
    ],
)
def test_a_fault_begins_with_the_answer_and_ends_behind_it(fault, passed):
    """What goes before is untouched, also in the same write."""
    fault_request = FaultRequest("GUEST", fault, 300 if fault == "late" else 0)
    assert pass_on(lambda: fault_request, "binary", BEAT + QUERIED + ACCEPTED + BEAT) == passed


@pytest.mark.parametrize("protocol", ["binary", "fix", "http"])
def test_what_answers_nothing_is_left_alone(protocol):
    """Heartbeats, logons, the opening of a stream."""
    data = {
        "binary": BEAT + QUERIED,
        "fix": fix(b"A", 1) + fix(b"0", 2),
        "http": b"HTTP/1.1 101 Switching Protocols\r\n\r\n",
    }
    assert pass_on(lambda: FaultRequest("GUEST", "lost"), protocol, data[protocol]) is None


@pytest.mark.parametrize(
    ("fault", "numbers", "garbled"),
    [("gap", [6], 0), ("twice", [6, 7, 7], 0), ("again", [6, 7, 7], 0), ("garbled", [6], 1)],
)
def test_what_an_engine_of_fix_reads(fault, numbers, garbled):
    """Whole messages, but for the one with a wrong checksum."""
    passed = pass_on(lambda: FaultRequest("GUEST", fault), "fix", fix(b"0", 6) + REPORT)
    assert passed is not None
    framer = Framer(1 << 16)
    heard = [dict(parse(message)) for message in framer.receive(passed.now)]
    assert [int(message[b"34"]) for message in heard] == numbers
    assert framer.garbled == garbled
    repeat = (heard[-1].get(b"43"), heard[-1].get(b"122"))
    assert repeat == ((b"Y", heard[-1][b"52"]) if fault == "again" else (None, None))


@pytest.mark.parametrize(
    ("response", "sent"),
    [
        (b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}", slice(-1)),
        (b"HTTP/1.1 204 No Content\r\ncache-control: no-store\r\n\r\n", slice(5)),
    ],
)
def test_half_of_a_short_http_response_cannot_be_taken_for_a_whole_one(response, sent):
    passed = pass_on(lambda: FaultRequest("GUEST", "half"), "http", response)
    assert passed == Passed(response[sent], ends=True)


def test_a_pending_report_is_not_a_response():
    pending = fix(b"8", 6, (b"150", b"A"))
    assert pass_on(lambda: FaultRequest("GUEST", "gap"), "fix", pending + REPORT) == Passed(pending)


def test_the_next_new_order_is_refused_and_nothing_else():
    """This holds for one user's order, with a client order id or without."""
    faults = queue_with(FaultRequest("guest", "refuse", reason="HALTED"))
    cancel, named = CancelOrder(1, 1, 1, 0, 0, 1, 0), Named(1, 1, 2, 0, ORDER, b"mine")
    commands = [cancel]
    faults.submit(GUEST, commands)
    faults.submit(OTHER, commands := [*commands, named, ORDER])
    assert commands == [cancel, named, ORDER]
    faults.submit(GUEST, commands)
    assert commands[1].request.refuse_reason == RejectReason.HALTED
    assert (commands[0], commands[2]) == (cancel, ORDER)
    faults.submit(GUEST, commands := [ORDER])
    assert commands == [ORDER]


def test_faults_happen_in_the_order_of_their_requests():
    reasons = ["HALTED", "RATE_LIMIT"]
    faults = queue_with(
        FaultRequest("GUEST", "late", 5),
        *(FaultRequest("GUEST", "refuse", reason=reason) for reason in reasons),
        FaultRequest("GUEST", "lost"),
    )
    faults.submit(GUEST, commands := [ORDER] * 3)
    assert [RejectReason(one.refuse_reason).name for one in commands] == [*reasons, "NONE"]
    assert faults.pass_on(GUEST, ACCEPTED * 3) == Passed(b"", 5, ACCEPTED, rest=ACCEPTED * 2)
    assert faults.pass_on(GUEST, ACCEPTED * 2) == Passed(ends=True)
    assert faults.pass_on(GUEST, ACCEPTED) == Passed(ACCEPTED)


def test_the_queue_is_bounded_for_each_name():
    faults = queue_with(*[FaultRequest("GUEST", "lost")] * WAITING_MAX)
    assert (
        "1,000 faults already wait for GUEST"
        in faults.accept(FaultRequest("GUEST", "lost"), []).why_not
    )
    assert len(faults.waiting_for(GUEST)) == WAITING_MAX
    assert not faults.accept(FaultRequest("MAKE1", "lost"), []).why_not
    faults.accept(FaultRequest("GUEST", "none"), [])
    assert [len(faults.waiting_for(one)) for one in (GUEST, OTHER)] == [0, 1]


def test_a_refusal_follows_its_order_through_a_replace():
    order = Target(7, GUEST, 3, "a")
    faults = queue_with(FaultRequest("GUEST", "refuse", reason="HALTED", of="cancel", order=order))
    cancel = CancelOrder(0, 0, 0, 0, 0, 0, 0)
    change = ReplaceOrder(0, 0, 0, 0, 0, 0, 0, 1, 10, 900_000, b"", ord("Y"), ord("N"))
    commands = [
        Named(GUEST, 1, 1, 0, request, name, meant=Meant(meant))
        for request, name, meant in (
            (cancel, b"x", b"other"), (change, b"b", b"a"), (cancel, b"y", b"b"),
            (cancel, b"z", b"b"),
        )
    ]  # fmt: skip
    faults.submit(GUEST, commands)
    assert [one.request.refuse_reason for one in commands] == [0, 0, RejectReason.HALTED, 0]


def test_a_fault_that_waits_at_two_gateways_happens_once(tmp_path):
    files = FaultFiles(tmp_path)
    fault_request = files.add(FaultRequest("GUEST", "lost"), ["g1", "g2"], "it is lost")
    gateways = [queue_with(fault_request, ledger=files) for _ in range(2)]
    assert [one.request for one in files.waiting()] == [fault_request]
    assert [one.pass_on(GUEST, ACCEPTED).ends for one in gateways] == [True, False]
    assert files.waiting() == []


@pytest.mark.parametrize(
    ("fault_request", "words"),
    [
        (FaultRequest("GUEST", "latte"), "the faults are late, lost, half"),
        (FaultRequest("GUEST", "gap"), "gap is available only for FIX"),
        (FaultRequest("GUEST", "late", -1), "ms must be from 1 to 600,000"),
        (FaultRequest("GUEST", "late", MS_MAX + 1), "ms must be from 1 to 600,000"),
        (
            FaultRequest("GUEST", "lost", 5),
            "ms applies only to the faults late, stall and rate-limit",
        ),
        (FaultRequest("GUEST", "refuse"), "reason is required .* use one of NOT_OFFERED"),
        (FaultRequest("GUEST", "refuse", reason="X"), "reason must be one of NOT_OFFERED"),
        (FaultRequest("GUEST", "late", reason="HALTED"), "reason applies only to the fault refuse"),
        (FaultRequest("GUEST", "late", reason="TIRED"), "reason applies only to the fault refuse"),
        (FaultRequest("GUEST", "refuse", reason="TIRED"), "not 'TIRED'"),
        (
            FaultRequest("GUEST", "late", of="cancel"),
            "late with of=cancel is available only for REST",
        ),
        (FaultRequest("GUEST", "refuse", reason="HALTED", of="read"), "is available only for REST"),
        (FaultRequest("GUEST", "none", of="order"), "of does not apply to the fault none"),
        (FaultRequest("GUEST", "rate-limit"), "rate-limit is available only for REST"),
        (FaultRequest("GUEST", "lost", rate=1.01), "rate must be above 0 and at most 1"),
        (FaultRequest("GUEST", "lost", rate=-0.1), "rate must be above 0 and at most 1"),
        (FaultRequest("GUEST", "lost", rate=float("nan")), "rate must be above 0 and at most 1"),
        (FaultRequest("GUEST", "lost", seed=7), "seed applies only together with rate"),
        (FaultRequest("GUEST", "lost", rate=1, seed=-1), "seed must be from 0"),
        (FaultRequest("GUEST", "none", rate=0.5), "rate does not apply to none"),
        (
            FaultRequest("GUEST", "refuse", reason="HALTED", of="fill"),
            "of must be one of order, cancel",
        ),
        (
            FaultRequest("GUEST", "refuse", reason="HALTED", order=Target(1, 1, 1)),
            "order applies only",
        ),
    ],
)
def test_a_wish_without_sense_is_told_what_there_is(fault_request, words):
    with pytest.raises(ValueError, match=words):
        read_request(fault_request, "binary", REASONS)


def test_a_wish_may_be_typed_small_and_without_a_time():
    def told(*words, **more):
        return queue_with().accept(FaultRequest(*words, **more), []).does

    assert (
        told("guest", "refuse", reason="halted")
        == "the next order will be rejected with reason HALTED"
    )
    assert told(" guest", "late", MS_MAX).endswith("will be delayed by 600,000 ms")
    assert told("GUEST", "late").endswith("will be delayed by 1,000 ms")
