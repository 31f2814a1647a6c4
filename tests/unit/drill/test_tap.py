"""The tap's own faults, between a scripted program and a scripted venue, on a scripted clock."""

import asyncio
import json
from types import SimpleNamespace

import pytest
from websockets.frames import Frame, Opcode

from oms.drill.tap import HTTP_PORT, Tap, Trap
from oms.drill.verdict.record import Kind, Run
from oms.drill.wire import stand_ins
from oms.gateways.dialects.alpaca.words import order_uuid

UPGRADED = b"HTTP/1.1 101 Switching Protocols\r\n\r\n"
ORDER = b"POST /binance/api/v3/order HTTP/1.1\r\n\r\n"
STREAM = b"GET /binance/stream/ws HTTP/1.1\r\nUpgrade: websocket\r\n\r\n"


class End:
    """One end of a connection, which keeps the bytes that the tap writes to it."""

    def __init__(self):
        self.reader, self.written, self.is_closed = asyncio.StreamReader(), b"", False

    async def send(self, data):
        self.reader.feed_data(data)
        for _ in range(10):
            await asyncio.sleep(0)

    async def until(self, condition):
        while not condition():  # noqa: ASYNC110 - the tap polls too
            await asyncio.sleep(0.005)

    def write(self, data):
        self.written += data

    async def drain(self):
        pass

    def close(self):
        self.is_closed = True

    def is_closing(self):
        return self.is_closed

    def get_extra_info(self, _):
        return "127.0.0.1", HTTP_PORT


@pytest.fixture
def line():
    line = SimpleNamespace(t=0.0, run=Run("any"), tasks=[])
    line.tap = Tap(line.run, lambda: line.t)

    def connect():
        ends = End(), End()
        line.tasks.append(asyncio.create_task(line.tap._relay(*((e.reader, e) for e in ends))))
        return ends

    line.connect = connect
    yield line
    assert line.tap.error is None


def response(body):
    data = json.dumps(body).encode()
    return b"HTTP/1.1 200 OK\r\ncontent-length: %d\r\n\r\n%b" % (len(data), data)


def test_a_delayed_order_reaches_the_venue_after_its_connection_has_closed(line):
    async def talk():
        line.tap.trap = trap = Trap(Kind.ORDER)
        program, venue = line.connect()
        await program.send(ORDER)
        line.t, trap.fate = 2.9, "delay"
        await program.until(program.is_closing)
        assert (venue.written, venue.is_closed) == (b"", False)
        await venue.until(lambda: venue.written)
        await venue.send(response({"orderId": 7}))
        await venue.until(venue.is_closing)
        assert (venue.written, program.written) == (ORDER, b"")
        answer = line.tap.response_to(trap.caught)
        assert (answer.filled, answer.is_lost) == ({7: 0}, True)

    asyncio.run(talk())


@pytest.mark.parametrize("request_bytes", [ORDER, STREAM])
def test_an_outage_answers_with_a_page_and_forwards_nothing(line, request_bytes):
    async def talk():
        line.tap.is_down = True
        program, venue = line.connect()
        await program.send(request_bytes)
        head, _, body = program.written.partition(b"\r\n\r\n")
        assert head.startswith(b"HTTP/1.1 502 Bad Gateway\r\nContent-Type: text/html")
        assert head.endswith(b"Content-Length: %d" % len(body))
        assert (venue.written, body[:6]) == (b"", b"<html>")

    asyncio.run(talk())


def test_an_open_stream_falls_silent_and_a_new_one_works(line):
    async def opened():
        program, venue = line.connect()
        await program.send(STREAM)
        await venue.send(UPGRADED)
        return program, venue

    async def talk():
        assert not line.tap.silence_streams()
        old = await opened()
        assert line.tap.silence_streams()
        new = await opened()
        event = Frame(Opcode.TEXT, b"{}").serialize(mask=False)
        for _, venue in (old, new):
            await venue.send(event)
        assert (old[0].written, old[0].is_closed) == (UPGRADED, False)
        assert new[0].written == UPGRADED + event
        old[1].reader.feed_eof()
        await new[1].send(event)
        assert not old[0].is_closed
        await old[0].send(Frame(Opcode.CLOSE, b"").serialize(mask=True))
        await old[0].until(old[0].is_closing)

    asyncio.run(talk())


@pytest.mark.parametrize(
    ("order_path", "query_path", "body", "status", "code"),
    [
        ("/binance/api/v3/order", "?orderId=7", {"orderId": 7}, 400, -2013),
        (
            "/alpaca/v2/orders",
            ":by_client_order_id?client_order_id=a",
            {"id": order_uuid("7", 0), "filled_qty": "0", "order_type": "limit"},
            404,
            40410000,
        ),
        ("/v1/orders", "/7", {"order_id": "7"}, 404, "NOT_FOUND"),
        ("/v1/orders", "/7?min_seq=1", {"order_id": "7"}, 200, None),
        ("/v1/orders", "", {"order_id": "7"}, 200, None),
    ],
)
def test_queries_deny_an_order_for_two_seconds(line, order_path, query_path, body, status, code):
    async def exchange(t, request):
        line.t = t
        program, venue = line.connect()
        await program.send(f"{request} HTTP/1.1\r\n\r\n".encode())
        await venue.send(response(body))
        head, _, text = program.written.partition(b"\r\n\r\n")
        return int(head.split()[1]), json.loads(text).get("code")

    async def talk():
        line.tap.has_stale_queries = True
        assert await exchange(1, f"POST {order_path}") == (200, None)
        assert await exchange(2.99, f"GET {order_path}{query_path}") == (status, code)
        assert await exchange(3, f"GET {order_path}{query_path}") == (200, None)

    asyncio.run(talk())


@pytest.mark.parametrize("request_id", [5, "x" * 200])
def test_a_denial_on_a_websocket_keeps_the_id_of_the_request(request_id):
    def frame(**fields):
        text = json.dumps({"id": request_id, **fields}, separators=(",", ":"))
        return Frame(Opcode.TEXT, text.encode()).serialize(mask=False)

    assert stand_ins.no_such_order_on_websocket(frame(status=200, result={})) == frame(
        status=400, error={"code": -2013, "msg": "Order does not exist."}
    )
