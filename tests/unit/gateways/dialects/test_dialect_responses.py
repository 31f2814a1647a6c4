"""What both dialects share: statuses, rate limit headers, and bodies that are streamed."""

import asyncio
from collections.abc import AsyncIterator

import pytest

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.stream import Stream
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.dialects.table import DialectRequest, Operation, Response, StreamedResponse
from tests.unit.gateways.dialects.binance.test_binance_session import USERS, add_keys
from tests.unit.gateways.served_api import RATES, ServedApi, play, secret_of

LAST_CHUNK = b"0\r\n\r\n"


def test_alpaca_reports_its_limits_and_when_to_retry() -> None:
    async def scenario(served: ServedApi) -> None:
        add_keys(served)
        key = {"apca-api-key-id": "KEY2", "apca-api-secret-key": secret_of(USERS["KEY2"], "KEY2")}
        answer = await served.call("GET", "/alpaca/v2/clock", headers=key)
        assert [answer.headers[f"x-ratelimit-{one}"] for one in ("limit", "remaining")] == [
            "10",
            "9",
        ]
        before_s = served.venue.clock.wall_ns() // 10**9
        while answer.status == 200:
            answer = await served.call("GET", "/alpaca/v2/clock", headers=key)
        assert (answer.status, answer.headers["retry-after"]) == (429, "1")
        assert answer.headers["x-ratelimit-remaining"] == "0"
        assert int(answer.headers["x-ratelimit-reset"]) >= before_s + 10

    play(scenario, rates=RATES | {"reads": 1})


@pytest.mark.parametrize("is_streamed", [False, True], ids=["without router", "with router"])
def test_status_204_has_neither_body_nor_length(
    monkeypatch: pytest.MonkeyPatch, *, is_streamed: bool
) -> None:
    async def answer(_: DialectRequest) -> Response:
        return Response(204, headers=[(b"x-own", b"1")])

    monkeypatch.setitem(BINANCE.public, "GET /test", Operation(answer, is_streamed=is_streamed))

    async def scenario(served: ServedApi) -> None:
        status, headers, body = await served.call("GET", "/binance/test")
        assert (status, headers["x-own"], body) == (204, "1", {"text": ""})
        assert not headers.keys() & {"content-length", "content-type", "transfer-encoding"}

    play(scenario)


@pytest.mark.parametrize("ending", ["complete", "refused", "interrupted"])
def test_only_a_complete_streamed_body_ends_cleanly(
    monkeypatch: pytest.MonkeyPatch, ending: str
) -> None:
    async def pieces(stream: Stream) -> AsyncIterator[bytes]:
        yield b"data: 1\n\n"
        if ending == "refused":
            raise Refusal("UNAVAILABLE", "no node answers")
        if ending == "interrupted":
            stream.end(End.TOO_SLOW)

    async def start(stream: Stream) -> AsyncIterator[bytes]:
        return pieces(stream)

    async def answer(_: DialectRequest) -> StreamedResponse:
        return StreamedResponse(start)

    monkeypatch.setitem(BINANCE.public, "GET /test", Operation(answer, is_streamed=True))

    async def scenario(served: ServedApi) -> None:
        request = b"GET /binance/test HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: close\r\n\r\n"
        received = await served.raw(request)
        assert b"text/event-stream" in received
        assert b"data: 1\n\n" in received
        assert received.endswith(LAST_CHUNK) == (ending == "complete")
        await asyncio.sleep(0)
        assert "error" not in served.log.getvalue()

    play(scenario)


@pytest.mark.parametrize(
    ("code", "text"),
    [
        ("TOO_MANY_REQUESTS", "Too many requests queued."),
        ("UNAVAILABLE", "Internal error; unable to process your request. Please try again."),
    ],
)
def test_binance_has_its_own_message_for_a_temporary_error(code: str, text: str) -> None:
    body = BINANCE.refuse(Refusal(code, "injected fault"), "", {}).body
    assert (body["msg"], body["quorate"]["detail"]) == (text, "injected fault")


@pytest.mark.parametrize("code", ["INTERNAL", "UNAVAILABLE", "OUTCOME_UNKNOWN"])
def test_alpaca_does_not_give_a_server_error_the_code_of_a_rejection(code: str) -> None:
    status, body, _ = ALPACA.refuse(Refusal(code, "injected fault"), "", {})
    assert body["code"] == status * 100_000 + 10_000
