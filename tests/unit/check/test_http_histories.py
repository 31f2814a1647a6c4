"""Histories of HTTP clients, compared with the log: a good day is clean, every lie is found."""

import json
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.check.history import HTTP, SUFFIX, FrameKind, HistoryWriter, read_history
from oms.check.http_evidence import HttpStories
from oms.check.http_recorder import HttpRecorder
from oms.check.http_witness import HttpWitness
from oms.check.judge import check
from oms.check.real_time import RealTime
from oms.check.verdict import Kind, Verdict
from oms.messages.enums import EventKind
from oms.reference.engine import Engine
from tests.unit.check.recorded_days import FrameClock, batches, found, kept_log
from tests.unit.gateways.served_api import ServedApi, order, play

NAMED = "/v1/orders/by-client-order-id?client_order_id="
LOG = "log.raw"
HISTORY = f"U1{SUFFIX}"
EVENTS = 5  # an order, half of it executed, replaced, and canceled; another one
ORDER_ID_AT = 64  # of an event record
Change = Callable[[dict], bool]  # of a JSON text; False: it is left out


async def day(served: ServedApi, folder: Path) -> None:
    """An order's life, a repeat, a refusal, and a stream that is lost and goes on."""
    with HttpRecorder(folder / HISTORY, "U1") as recorder:
        line = recorder.connected("h1")

        async def ask(method: str, target: str, body: object = None) -> int:
            text = b"" if body is None else json.dumps(body).encode()
            line.asked(method, target, text)
            said = await served.call(method, target, text)
            line.answered(said.status, json.dumps(said.body).encode())
            return said.status

        async def listen(after: int, until: int) -> None:
            record = recorder.connected("h1")
            wish = {"op": "subscribe", "channel": "orders", "account": "A1", "after": str(after)}
            async with served.stream() as stream:
                record.said(json.dumps(wish).encode())
                await stream.send(json.dumps(wish))
                while after < until:
                    text = await stream.recv()
                    record.heard(text.encode())
                    after = int(json.loads(text).get("seq", after))
            record.lost("enough")

        await served.log_in("U2", "P2")
        theirs = order("theirs", account="A2", side="SELL", order_qty="4")
        mine = order("a")
        await served.log_in()
        login = {"user": "U1", "password": "P1"}
        assert await ask("POST", "/v1/tokens", login) == 200
        assert await ask("POST", "/v1/orders", mine) == 201
        token = served.token
        await served.log_in("U2", "P2")
        assert (await served.call("POST", "/v1/orders", theirs)).status == 201
        served.token = token
        await listen(0, 2)
        assert await ask("PATCH", f"{NAMED}a", {"client_order_id": "b", "price": "98.00"}) == 200
        assert await ask("DELETE", f"{NAMED}b") == 200
        assert await ask("POST", "/v1/orders", order("c")) == 201
        assert await ask("POST", "/v1/orders", order("c")) == 200
        assert await ask("POST", "/v1/orders", order("c", price="97.00")) == 409
        await listen(2, EVENTS)


@pytest.fixture(scope="module")
def recorded(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the history and the log."""
    folder = tmp_path_factory.mktemp("day")
    with kept_log(folder / LOG):
        play(lambda served: day(served, folder))
    return folder


def told_otherwise(
    recorded: Path,
    folder: Path,
    change: Change,
    kind: FrameKind = FrameKind.RECEIVED,
    *,
    late_ns: int = 0,
) -> Verdict:
    """The verdict on a history in which some texts are not what they were, or came later."""
    clock = FrameClock()
    frames = list(read_history(recorded / HISTORY).frames())
    clock.frame = frames[0]
    writer = HistoryWriter(folder / HISTORY, "U1", clock, HTTP)
    for frame in frames[1:]:
        clock.frame = frame
        line, brace, text = frame.body.partition(b"{")
        body, number = frame.body, frame.out_seq
        if frame.kind == kind and brace:
            fields = json.loads(brace + text)
            if not change(fields):
                continue
            number = fields.pop("status", number)
            clock.frame = msgspec.structs.replace(frame, monotonic_ns=frame.monotonic_ns + late_ns)
            body = line + msgspec.json.encode(fields)
        if frame.kind == FrameKind.RECEIVED:
            body = number.to_bytes(8, "little") + body
        if frame.kind != FrameKind.CLOSED:
            writer.write(frame.kind, frame.connection, body)
    writer.close()
    return check([folder], recorded / LOG)


def test_a_good_day_is_clean(recorded: Path) -> None:
    verdict = check([recorded], recorded / LOG)
    assert verdict.is_clean, verdict
    assert (verdict.sessions, verdict.acknowledged, verdict.unanswered) == (1, 3, 0)
    frames = read_history(recorded / HISTORY).frames()
    assert all(b"P1" not in frame.body for frame in frames), "no password is kept"


def test_what_is_only_copied_is_clean(recorded: Path, tmp_path: Path) -> None:
    """Copying alone adds no violation: the next tests find what they changed themselves."""
    verdict = told_otherwise(recorded, tmp_path, lambda _: True)
    assert verdict.is_clean, verdict


@pytest.mark.parametrize("is_final", [False, True])
def test_an_order_in_the_log_contradicts_only_a_final_absence(tmp_path, is_final):
    query, body = "deadline=2099-01-01T00:00:00Z", json.dumps(order("a")).encode()

    async def scenario(served):
        await served.log_in()
        with HttpRecorder(tmp_path / HISTORY, "U1") as recorder:
            recorder.connected("h1").asked("POST", f"/v1/orders?{query}", body)
            line = recorder.connected("h2")
            line.asked("GET", f"{NAMED}a&{query}", b"")
            line.answered(404, json.dumps({"code": "NOT_FOUND", "is_final": is_final}).encode())
            assert (await served.call("POST", "/v1/orders", body)).status == 201

    with kept_log(tmp_path / LOG):
        play(scenario)
    assert check([tmp_path], tmp_path / LOG).violations == is_final


def event(name: str, **changes: str) -> Change:
    """Change these fields of a stream's event, or of the order in it."""

    def change(fields: dict) -> bool:
        if fields.get("event") == name:
            for field, value in changes.items():
                (fields if field in fields else fields["order"])[field] = value
        return True

    return change


def answered(**changes: str) -> Change:
    """Change these fields in every answer that has an order."""

    def change(fields: dict) -> bool:
        if "order_id" in fields:
            fields.update(changes)
        return True

    return change


def refused(fields: dict) -> bool:
    """The answer to the first order becomes a refusal."""
    if "order_id" in fields and fields["client_order_id"] == "a":
        fields.clear()
        fields.update(status=422, code="BAD_PRICE")
    return True


def beyond(fields: dict) -> bool:
    """A heartbeat that counts the execution comes in its place."""
    if fields.get("event") == "EXECUTED":
        channel = fields["channel"]
        fields.clear()
        fields.update(type="heartbeat", seqs={channel: "2"})
    return True


LIES: dict[str, tuple[Change, Kind]] = {
    "an event never came": (lambda f: f.get("event") != "ACCEPTED", Kind.LOST),
    "an event came twice": (event("EXECUTED", seq="1"), Kind.DUPLICATED),
    "less was executed": (event("EXECUTED", last_qty="3"), Kind.LOST),
    "at another price": (event("EXECUTED", last_price="98"), Kind.LOST),
    "another execution": (event("EXECUTED", exec_id="77-1"), Kind.LOST),
    "another event": (event("REPLACED", event="ACCEPTED"), Kind.LOST),
    "the order stands otherwise": (event("CANCELED", ord_status="NEW"), Kind.LOST),
    "an event that there is not": (event("CANCELED", seq="99"), Kind.LOST),
    "another order was entered": (answered(order_id="77"), Kind.LOST),
    "at another price than it has": (answered(price="97"), Kind.LOST),
    "an order was refused and entered": (refused, Kind.CONTRADICTED),
    "a heartbeat knows of more": (beyond, Kind.LOST),
    "under another name": (answered(client_order_id="x"), Kind.LOST),
}


@pytest.mark.parametrize("name", list(LIES))
def test_a_lie_is_found(recorded: Path, tmp_path: Path, name: str) -> None:
    change, kind = LIES[name]
    verdict = told_otherwise(recorded, tmp_path, change)
    assert kind in found(verdict), verdict


def test_an_order_that_nobody_sent_is_found(recorded: Path, tmp_path: Path) -> None:
    """The history is whole, so what is not in it was not sent."""

    def unsent(fields: dict) -> bool:
        return fields.get("client_order_id") != "a"

    verdict = told_otherwise(recorded, tmp_path, unsent, FrameKind.SENT)
    assert verdict.invented == 1, verdict


def test_an_order_that_is_in_the_log_twice_is_found(recorded: Path) -> None:
    """A replay accepts no order twice, so the test repeats the event with another order id."""
    verdict = Verdict()
    stories = HttpStories(verdict)
    stories.add([read_history(recorded / HISTORY)], "")
    witness = HttpWitness(stories, verdict, RealTime(verdict))
    engine, log = Engine(), (recorded / LOG).read_bytes()
    for number, (at, end) in enumerate(batches(log), 1):
        engine.apply(number, log[at:end])
        witness.learn_names(engine.directory())
        events = bytearray(engine.events())
        witness.hear(bytes(events))
        assert not verdict.duplicated
        for offset in range(0, len(events), EVENT_BYTES):
            if events[offset] == EventKind.ORDER_ACCEPTED:
                events[offset + ORDER_ID_AT] += 1
                witness.hear(bytes(events))
                assert verdict.duplicated == 1
                return
    raise AssertionError("no order was accepted")


def test_an_order_that_was_sent_behind_its_place_in_the_log_is_found(
    recorded: Path, tmp_path: Path
) -> None:
    """Everything was sent an hour later than it was answered."""
    verdict = told_otherwise(
        recorded, tmp_path, lambda _: True, FrameKind.SENT, late_ns=3600 * 10**9
    )
    assert found(verdict) == {Kind.REORDERED}, verdict
