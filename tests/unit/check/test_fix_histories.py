"""Histories of FIX clients, compared with the log: a good day is clean, every lie is found."""

from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.check.fix_evidence import FixStories
from oms.check.fix_recorder import FixRecorder
from oms.check.fix_witness import FixWitness
from oms.check.history import FIX, SUFFIX, FrameKind, HistoryWriter, read_history
from oms.check.judge import check
from oms.check.real_time import RealTime
from oms.check.verdict import Kind, Verdict
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event
from oms.reference.engine import Engine
from oms.wire.fix import encode, parse
from tests.support.fix_trader import TIME, FixTrader, order
from tests.unit.check.recorded_days import FrameClock, batches, found, kept_log
from tests.unit.gateways.fix_line import FIX as SPOKEN
from tests.unit.gateways.served_venue import ServedVenue, play

Change = Callable[[dict[bytes, bytes]], bool]  # of a message; False: it is left out


async def day(served: ServedVenue, folder: Path) -> None:
    """Two clients trade, one loses its connection, resumes, and repeats what it does not know."""
    recorders = [FixRecorder(folder / f"{name}{SUFFIX}", name) for name in ("U1", "U2")]
    first, second = (
        FixTrader(served, f"u{number}", recorder) for number, recorder in enumerate(recorders, 1)
    )
    await first.log_on()
    await second.log_on()
    first.send(b"D", *order(b"a", b"1", 100))
    await first.answer()
    second.send(b"D", *order(b"b", b"2", 30))
    await served.until(lambda: len(first.messages) == len(second.messages) == 3)
    first.drop()
    second.send(b"D", *order(b"c", b"2", 20))
    await served.until(lambda: len(second.messages) == 5)
    await first.log_on()
    await served.until(lambda: len(first.messages) == 5)
    first.send(b"D", (b"97", b"Y"), *order(b"a", b"1", 100))
    assert (await first.answer())[b"150"] == b"I"
    first.send(b"D", *order(b"a", b"1", 200))
    assert (await first.answer())[b"103"] == b"6"
    first.send(b"F", (b"11", b"d"), (b"41", b"a"), (b"55", b"OAK"), (b"54", b"1"), (b"60", TIME))
    assert (await first.answer())[b"39"] == b"4"
    first.send(b"2", (b"7", b"2"), (b"16", b"0"))  # all once more
    first.send(b"1", (b"112", b"DONE"))
    following = first.session.expected
    await served.until(lambda: first.session.expected > following)
    for recorder in recorders:
        recorder.close()


@pytest.fixture(scope="module")
def recorded(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with both histories and the log."""
    folder = tmp_path_factory.mktemp("day")
    with kept_log(folder / "log.raw"):
        play(lambda served: day(served, folder), SPOKEN)
    return folder


def told_otherwise(
    recorded: Path, folder: Path, change: Change, kind: FrameKind, *, late_ns: int = 0
) -> Verdict:
    """The verdict on histories in which some messages are not what they were, or came later."""
    clock = FrameClock()
    for name in ("U1", "U2"):
        frames = list(read_history(recorded / f"{name}{SUFFIX}").frames())
        clock.frame = frames[0]
        writer = HistoryWriter(folder / f"{name}{SUFFIX}", name, clock, FIX)
        for frame in frames[1:]:
            clock.frame, body = frame, frame.body
            if frame.kind == kind:
                clock.frame = msgspec.structs.replace(
                    frame, monotonic_ns=frame.monotonic_ns + late_ns
                )
                fields = dict(parse(body) or [])
                if not change(fields):
                    continue
                body = encode(fields[b"8"], list(fields.items())[2:-1])
            if frame.kind == FrameKind.RECEIVED:
                body = frame.out_seq.to_bytes(8, "little") + body
            writer.write(frame.kind, frame.connection, body)
        writer.abandon()
    return check([folder], recorded / "log.raw")


def test_a_good_day_is_clean(recorded: Path) -> None:
    verdict = check([recorded], recorded / "log.raw")
    assert verdict.is_clean, verdict
    assert (verdict.sessions, verdict.acknowledged, verdict.unanswered) == (2, 3, 0)
    frames = read_history(recorded / f"U1{SUFFIX}").frames()
    assert all(b"p1" not in frame.body for frame in frames), "no password is kept"


def test_what_is_only_copied_is_clean(recorded: Path, tmp_path: Path) -> None:
    """Copying alone adds no violation: the next tests find what they changed themselves."""
    verdict = told_otherwise(recorded, tmp_path, lambda _: True, FrameKind.RECEIVED)
    assert verdict.is_clean, verdict


@pytest.mark.parametrize("begin_string", [b"FIX.4.2", b"FIX.4.4"])
def test_only_fix_42_has_zeros_in_reports_without_a_fill(
    recorded: Path, tmp_path: Path, begin_string: bytes
) -> None:
    def with_zeros(fields: dict[bytes, bytes]) -> bool:
        if fields[b"35"] == b"8" and b"32" not in fields:
            fields |= {b"8": begin_string, b"32": b"0", b"31": b"0", b"10": fields.pop(b"10")}
        return True

    verdict = told_otherwise(recorded, tmp_path, with_zeros, FrameKind.RECEIVED)
    assert verdict.is_clean == (begin_string == b"FIX.4.2"), verdict


def changed(tag: bytes, value: bytes, **where: bytes) -> Change:
    """Change one field of the messages in which other fields have these values."""

    def change(fields: dict[bytes, bytes]) -> bool:
        if all(fields.get(name[1:].encode()) == wanted for name, wanted in where.items()):
            fields[tag] = value
        return True

    return change


def filled(fields: dict[bytes, bytes]) -> bool:
    """A message that skips its number comes instead of an order's acceptance."""
    if fields.get(b"150") == b"0":
        fields[b"35"], fields[b"36"] = b"4", b"%d" % (int(fields[b"34"]) + 1)
    return True


LIES: dict[str, tuple[Change, Kind]] = {
    "a report never came": (lambda f: f.get(b"150") != b"0", Kind.LOST),
    "nothing came again": (lambda f: b"43" not in f, Kind.LOST),
    "the order stands otherwise": (changed(b"39", b"2", _150=b"0"), Kind.LOST),
    "less was executed": (changed(b"32", b"29", _150=b"F"), Kind.LOST),
    "at another price": (changed(b"31", b"98", _150=b"F"), Kind.LOST),
    "another order": (changed(b"37", b"77", _150=b"0"), Kind.LOST),
    "an answer that nobody gave": (changed(b"52", b"20260921-00:00:00.000", _35=b"A"), Kind.LOST),
    "a report was filled": (filled, Kind.LOST),
    "one ExecID for all": (changed(b"17", b"1", _35=b"8"), Kind.CONTRADICTED),
    "another sum the second time": (changed(b"6", b"1", _43=b"Y"), Kind.CONTRADICTED),
}


@pytest.mark.parametrize("name", list(LIES))
def test_a_lie_is_found(recorded: Path, tmp_path: Path, name: str) -> None:
    change, kind = LIES[name]
    verdict = told_otherwise(recorded, tmp_path, change, FrameKind.RECEIVED)
    assert kind in found(verdict), verdict


def test_an_order_that_nobody_sent_is_found(recorded: Path, tmp_path: Path) -> None:
    """Only where the histories are whole: silence proves nothing otherwise."""

    def unsent(fields: dict[bytes, bytes]) -> bool:
        return fields.get(b"11") != b"a"

    assert told_otherwise(recorded, tmp_path, unsent, FrameKind.SENT).invented == 1


def test_an_order_that_was_sent_behind_its_place_in_the_log_is_found(
    recorded: Path, tmp_path: Path
) -> None:
    """Everything was sent an hour later than it was answered."""
    verdict = told_otherwise(
        recorded, tmp_path, lambda _: True, FrameKind.SENT, late_ns=3600 * 10**9
    )
    assert found(verdict) == {Kind.REORDERED}, verdict


def test_a_log_without_an_entry_is_not_believed(recorded: Path, tmp_path: Path) -> None:
    """Every entry was acknowledged to a client, so none can be left out unnoticed."""
    log = (recorded / "log.raw").read_bytes()
    for number, (at, end) in enumerate(batches(log)[1:], 2):
        path = tmp_path / f"{number}.raw"
        path.write_bytes(log[:at] + log[end:])
        assert not check([recorded], path).is_clean, f"without entry {number}"


def test_an_order_that_is_in_the_log_twice_is_found(recorded: Path) -> None:
    """A replay accepts no order twice, so the test repeats the event with the next number."""
    verdict = Verdict()
    stories = FixStories(verdict)
    stories.add([read_history(recorded / f"U1{SUFFIX}")], "")
    witness = FixWitness(stories, verdict, RealTime(verdict))
    engine = Engine()
    for number, (at, end) in enumerate(batches((recorded / "log.raw").read_bytes()), 1):
        engine.apply(number, (recorded / "log.raw").read_bytes()[at:end])
        witness.learn_names(engine.directory())
        events = engine.events()
        for offset in range(0, len(events), EVENT_BYTES):
            event = unpack_event(events, offset)
            if event.out_seq and event.session_id in witness.sessions:
                witness.take(events, offset, event.session_id, event.out_seq)
                assert not verdict.duplicated
                if event.kind == EventKind.ORDER_ACCEPTED:
                    witness.take(events, offset, event.session_id, event.out_seq + 1)
                    assert verdict.duplicated == 1
                    return
    raise AssertionError("no order was accepted")
