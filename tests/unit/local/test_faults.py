"""Faults on demand: what each leaves of an answer's bytes, and wishes that are refused."""

import pytest

from oms import faults
from oms.faults import Passed, Wish, Wishes
from oms.messages.commands import CancelOrder, Named, NewOrder
from oms.messages.reasons import RejectReason
from oms.wire import soupbin
from oms.wire.fix import Framer, encode, parse

ACCEPTED = b"\x00\x05SAxyz"
QUERIED = b"\x00\x03SQz"
BEAT = soupbin.SERVER_HEARTBEAT_PACKET
ORDER = NewOrder(
    1, 1, 1, 0, 0, 1, 1, 1, 1, 1, 1, 100, 900_000, b"", b"", ord("Y"), ord("A"), ord("N"), ord("N")
)  # fmt: skip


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
        ("late", Passed(BEAT + QUERIED, 300, ACCEPTED + BEAT)),
        ("lost", Passed(BEAT + QUERIED, ends=True)),
        ("half", Passed(BEAT + QUERIED + ACCEPTED[:3], ends=True)),
    ],
)
def test_a_fault_begins_with_the_answer_and_ends_behind_it(fault, passed):
    """What goes before is untouched, also in the same write."""
    wish = Wish("GUEST", fault, 300 if fault == "late" else 0)
    assert faults.pass_on(wish, "binary", BEAT + QUERIED + ACCEPTED + BEAT) == passed


@pytest.mark.parametrize("protocol", ["binary", "fix", "http"])
def test_what_answers_nothing_is_left_alone(protocol):
    """Heartbeats, logons, the opening of a stream."""
    data = {
        "binary": BEAT + QUERIED,
        "fix": fix(b"A", 1) + fix(b"0", 2),
        "http": b"HTTP/1.1 101 Switching Protocols\r\n\r\n",
    }
    assert faults.pass_on(Wish("GUEST", "lost"), protocol, data[protocol]) is None


@pytest.mark.parametrize(
    ("fault", "numbers", "garbled"),
    [("gap", [6], 0), ("twice", [6, 7, 7], 0), ("again", [6, 7, 7], 0), ("garbled", [6], 1)],
)
def test_what_an_engine_of_fix_reads(fault, numbers, garbled):
    """Whole messages, but for the one with a wrong checksum."""
    passed = faults.pass_on(Wish("GUEST", fault), "fix", fix(b"0", 6) + REPORT)
    assert passed is not None
    framer = Framer(1 << 16)
    heard = [dict(parse(message)) for message in framer.receive(passed.now)]
    assert [int(message[b"34"]) for message in heard] == numbers
    assert framer.garbled == garbled
    repeat = (heard[-1].get(b"43"), heard[-1].get(b"122"))
    assert repeat == ((b"Y", heard[-1][b"52"]) if fault == "again" else (None, None))


@pytest.mark.parametrize(("said", "pending"), [(b"0", b"A"), (b"5", b"E"), (b"4", b"6")])
def test_a_pending_state_has_the_number_of_a_heartbeat(said, pending):
    """The heartbeat waits for it; one that answers a TestRequest does not."""
    asked, beat = fix(b"0", 5, (b"112", b"you?")), fix(b"0", 6)
    spare, left, is_done = faults.with_pending(b"", asked + beat)
    assert (spare, left, is_done) == (beat, asked, False)
    report = fix(b"8", 7, (b"37", b"4"), (b"17", b"75"), (b"150", said), (b"39", said))
    spare, left, is_done = faults.with_pending(spare, report)
    first, second = (dict(parse(message)) for message in Framer(1 << 16).receive(left))
    assert (spare, is_done) == (b"", True)
    assert (first[b"34"], first[b"150"], first[b"39"]) == (b"6", pending, pending)
    assert second == dict(parse(report))


def test_a_fill_lets_the_heartbeat_go():
    """The heartbeat is sent before the fill, in the order of their numbers."""
    beat, fill = fix(b"0", 6), fix(b"8", 7, (b"17", b"1-1"), (b"150", b"F"))
    assert faults.with_pending(beat, fill) == (b"", beat + fill, False)


def test_the_next_new_order_is_refused_and_nothing_else():
    """This holds for one user's order, with a client order id or without."""
    wishes = Wishes("binary")
    wishes.hear(Wish("GUEST", "refuse", reason="HALTED"), [])
    cancel, named = CancelOrder(1, 1, 1, 0, 0, 1, 0), Named(1, 1, 2, 0, ORDER, b"mine")
    commands = [cancel]
    wishes.submit("GUEST", commands)
    wishes.submit("OTHER", commands := [*commands, named, ORDER])
    assert commands == [cancel, named, ORDER]
    wishes.submit("guest", commands)
    assert commands[1].request.refuse_reason == RejectReason.HALTED
    assert (commands[0], commands[2]) == (cancel, ORDER)
    wishes.submit("GUEST", commands := [ORDER])
    assert commands == [ORDER]


@pytest.mark.parametrize(
    ("wish", "words"),
    [
        (Wish("GUEST", "latte"), "the faults are late, lost, half"),
        (Wish("GUEST", "gap"), "gap is available only for FIX"),
        (Wish("GUEST", "late", -1), "ms must be from 1 to 600,000"),
        (Wish("GUEST", "late", faults.MS_MAX + 1), "ms must be from 1 to 600,000"),
        (Wish("GUEST", "lost", 5), "ms applies only to the faults late and stall"),
        (Wish("GUEST", "refuse"), "reason must be one of NOT_OFFERED"),
        (Wish("GUEST", "late", reason="HALTED"), "reason applies only to the fault refuse"),
        (Wish("GUEST", "late", reason="TIRED"), "reason applies only to the fault refuse"),
        (Wish("GUEST", "refuse", reason="TIRED"), "not 'TIRED'"),
    ],
)
def test_a_wish_without_sense_is_told_what_there_is(wish, words):
    with pytest.raises(ValueError, match=words):
        faults.read_wish(wish, "binary", faults.REASONS)


def test_a_wish_may_be_typed_small_and_without_a_time():
    def told(*words, **more):
        return Wishes("binary").hear(Wish(*words, **more), []).does

    assert (
        told("guest", "refuse", reason="halted")
        == "the next order will be rejected with reason HALTED"
    )
    assert told(" guest", "late", faults.MS_MAX).endswith("will be delayed by 600,000 ms")
    assert told("GUEST", "late").endswith("will be delayed by 1,000 ms")
