"""The metrics address over real sockets on loopback: its pages, and the requests it refuses."""

import asyncio
import io
import json
import socket
from collections.abc import Awaitable, Callable

import pytest

from oms.runtime.process_log import Log
from oms.venue.metrics import server
from oms.venue.metrics.server import HEAD_BYTES_MAX, MetricsServer


class Process:
    """The process whose state the pages show."""

    why_not = ""

    def metrics(self) -> str:
        return "quorate_ready 1\n"

    def why_not_alive(self) -> str:
        return ""

    def why_not_ready(self) -> str:
        return self.why_not


def play(scenario: Callable[[Process, int], Awaitable[None]], *, is_beside: bool) -> None:
    """Run it while the pages are served, in its own loop or in a thread; it gets their port."""

    async def run() -> None:
        log, process = io.StringIO(), Process()
        loop = None if is_beside else asyncio.get_running_loop()
        opened = MetricsServer(process, "127.0.0.1:0", Log("n1", log), loop)
        address = json.loads(log.getvalue())["address"]
        try:
            await scenario(process, int(address.rpartition(":")[2]))
        finally:
            opened.close()

    asyncio.run(run())


async def ask(port: int, request: bytes) -> tuple[str, str]:
    """The first line and the body of the answer; both empty if there is none."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    try:
        writer.write(request)
        answer = (await asyncio.wait_for(reader.read(), 10)).decode()
    except ConnectionError:
        answer = ""
    finally:
        writer.close()
    head, _, body = answer.partition("\r\n\r\n")
    return head.partition("\r\n")[0], body


both = pytest.mark.parametrize("is_beside", [False, True], ids=["loop", "thread"])


@both
def test_pages(is_beside: bool) -> None:  # noqa: FBT001  # pytest gives it
    """Supervisors go by the status, people by the text."""

    async def scenario(process: Process, port: int) -> None:
        said = await ask(port, b"GET /metrics?x=1 HTTP/1.1\r\nHost: x\r\n\r\n")
        assert said == ("HTTP/1.1 200 OK", "quorate_ready 1\n")
        assert await ask(port, b"GET /readyz HTTP/1.0\r\n\r\n") == ("HTTP/1.1 200 OK", "ok\n")
        process.why_not = "no node leads"
        said = await ask(port, b"GET /readyz HTTP/1.1\r\n\r\n")
        assert said == ("HTTP/1.1 503 Service Unavailable", "no node leads\n")
        assert await ask(port, b"HEAD /livez HTTP/1.1\r\n\r\n") == ("HTTP/1.1 200 OK", "")

    play(scenario, is_beside=is_beside)


@both
@pytest.mark.parametrize(
    ("request_", "status"),
    [
        (b"GET /other HTTP/1.1\r\n\r\n", 404),
        (b"POST /metrics HTTP/1.1\r\nContent-Length: 1\r\n\r\nx", 405),
        (b"\x16\x03\x01\r\n\r\n", 400),
        (b"GET /metrics HTTP/1.1\r\nX: " + b"x" * HEAD_BYTES_MAX, 400),
    ],
)
def test_other_requests_are_refused_and_the_next_is_served(
    request_: bytes,
    status: int,
    is_beside: bool,  # noqa: FBT001  # pytest gives it
) -> None:
    """The refusal has a status and a text."""

    async def scenario(_: Process, port: int) -> None:
        line, body = await ask(port, request_)
        assert line.split()[1] == str(status)
        assert body
        assert (await ask(port, b"GET /livez HTTP/1.1\r\n\r\n"))[1] == "ok\n"

    play(scenario, is_beside=is_beside)


def test_a_loop_that_hangs_tells_nobody_that_it_lives(monkeypatch: pytest.MonkeyPatch) -> None:
    """While the loop is blocked a request gets no answer; the next one is answered."""
    monkeypatch.setattr(server, "WITHIN_S", 0.1)

    async def scenario(_: Process, port: int) -> None:
        with socket.create_connection(("127.0.0.1", port), 10) as asks:
            asks.sendall(b"GET /livez HTTP/1.1\r\n\r\n")
            assert asks.recv(1) == b"", "asked by a loop that waits for it"
        assert (await ask(port, b"GET /livez HTTP/1.1\r\n\r\n"))[1] == "ok\n"

    play(scenario, is_beside=False)


def test_who_dawdles_makes_room(monkeypatch: pytest.MonkeyPatch) -> None:
    """A client that is slow to send is given up; a fault in a page costs one answer."""
    monkeypatch.setattr(server, "WITHIN_S", 0.1)

    async def scenario(process: Process, port: int) -> None:
        _, dawdler = await asyncio.open_connection("127.0.0.1", port)
        dawdler.write(b"GET")
        assert (await ask(port, b"GET /livez HTTP/1.1\r\n\r\n"))[1] == "ok\n"
        dawdler.close()
        monkeypatch.setattr(process, "metrics", None)
        assert await ask(port, b"GET /metrics HTTP/1.1\r\n\r\n") == ("", "")
        assert (await ask(port, b"GET /livez HTTP/1.1\r\n\r\n"))[1] == "ok\n"

    play(scenario, is_beside=True)


def test_address_that_cannot_be_had_is_told_and_stops_nobody() -> None:
    """A venue that trades unseen is better than none."""

    def run(address: str) -> list[dict]:
        log = io.StringIO()
        MetricsServer(Process(), address, Log("n1", log)).close()
        return [json.loads(line) for line in log.getvalue().splitlines()]

    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        (said,) = run(f"127.0.0.1:{port}")
    assert (said["event"], said["level"]) == ("metrics_not_served", "error")
    assert str(port) in said["address"]
    assert run("127.0.0.1:99999")[0]["event"] == "metrics_not_served"
    assert run("") == []
