"""A request means the same whether or not another one has begun with the same lines before."""

import asyncio
import re
from collections.abc import Sequence

import pytest

from oms.gateways.http import protocol
from tests.unit.gateways.served_api import ServedApi, order, play

ANSWER = re.compile(rb"HTTP/1\.1 (\d+) .*?content-length: (\d+)\r\n.*?\r\n\r\n", re.DOTALL)
LINES = "Host: localhost\r\nAuthorization: Bearer TOKEN\r\n"


def request(
    api: ServedApi, body: str = "", *, line: str = "POST /v1/orders", lines: str = LINES
) -> bytes:
    """Nothing comes of it but an answer, which names what `body` has."""
    lines = lines.replace("TOKEN", api.token)
    return f"{line} HTTP/1.1\r\n{lines}Content-Length: {len(body)}\r\n\r\n{body}".encode()


async def told(api: ServedApi, parts: Sequence[bytes], *, is_new: bool) -> list[tuple[bytes, ...]]:
    """What a connection answers to these bytes, which the server gets in these pieces, and to a
    last request. `is_new`: as if no head had come before.
    """
    reader, writer = await asyncio.open_connection("127.0.0.1", api.server.port)
    while not api.server._state.connections:  # noqa: ASYNC110 - nobody tells
        await asyncio.sleep(0.001)
    [served] = api.server._state.connections
    last = request(api, line="GET /v1/accounts", lines="Connection: close\r\n" + LINES)
    for part in [*parts, last]:
        if is_new:
            api.server._heads.clear()
        if not served.transport.is_closing():
            served.data_received(part)
        while served._is_answering and not served.transport.is_closing():  # noqa: ASYNC110
            await asyncio.sleep(0)
    data = await asyncio.wait_for(reader.read(), 10)
    writer.close()
    while api.server._state.connections:  # noqa: ASYNC110 - nobody tells
        await asyncio.sleep(0.001)
    found = []
    while data:
        answer = ANSWER.match(data)
        assert answer, data
        end = answer.end() + int(answer[2])
        found.append((answer[1], data[answer.end() : end]))
        data = data[end:]
    return found


CHANGES = [  # of a request that has come before
    (b"TOKEN", b"TOKEN"),
    (b"TOKEN", b"OTHER"),
    (b"Bearer ", b"bearer "),
    (b"Bearer ", b"Bearer"),
    (b"Host", b"HOST"),
    (b"Host", b"Hosts"),
    (b"localhost", b"Localhost"),
    (b"localhost", b"localhosts"),
    (b"localhost\r\n", b"localhost\n"),
    (b"localhost\r\n", b"localhost\r\nhost: localhost\r\n"),
    (b"localhost\r\n", b"localhost\r\nConnection: close\r\n"),
    (b"localhost\r\n", b"localhost\r\nTransfer-Encoding: chunked\r\n"),
    (b"localhost\r\n", b"localhost\r\nno colon\r\n"),
    (b"POST", b"GET"),
    (b"POST", b"post"),
    (b"POST", b"\r\n\r\nPOST"),
    (b"/orders", b"/order"),
    (b"/orders", b"/Orders"),
    (b"/orders", b"/orders?price=1"),
    (b"HTTP/1.1", b"HTTP/1.0"),
    (b"HTTP/1.1", b"HTTP/9.1"),
    (b"Length: 9", b"Length: 8"),
    (b"Length: 9", b"Length: 10"),
    (b"Length: 9", b"Length: +9"),
    (b"Length: 9", b"Length: 09"),
    (b"Length: 9\r\n", b""),
    (b"\r\n\r\n", b"\r\n"),
    (b"\r\n\r\n", b"\n\n"),
    (b"\r\n\r\n", b"\n\r\n\r\n"),
    (b'{"aa": 1}', b'{"ab": 1}'),
    (b'{"aa": 1}', b'{"aa": 1}\r\n'),
    (b'{"aa": 1}', b'{"aaa": 1}'),
]


def test_a_changed_request_is_read_anew() -> None:
    """By a byte, its case, order or length; after a bad one, too."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        good = request(api, '{"aa": 1}')
        host, token = (line.encode() + b"\r\n" for line in LINES.split("\r\n")[:2])
        for before, after in [*CHANGES, (host + token, token + host)]:
            pair = [one.replace(b"TOKEN", api.token.encode()) for one in (before, after)]
            assert pair[0] in good
            changed = good.replace(*pair)
            parts = good, changed, changed, good, good
            answers = await told(api, parts, is_new=False)
            assert answers == await told(api, parts, is_new=True), after
            assert b"aa" in answers[0][1]

    play(scenario)


def test_the_query_of_a_known_head_is_read_anew() -> None:
    """Every byte in a query has the effect that it has in the parser."""
    queries = [b"account=A%c" % byte for byte in range(256)]
    queries += [b"", b"?", b"account=A1 x", b"account=A1&limit=0", b"account=A1 HTTP/1.1\r\nx: y"]

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        known = request(api, line="GET /v1/orders?account=Q9")
        for query in queries:
            changed = known.replace(b"account=Q9", query)
            parts = known, changed, changed, known
            answers = await told(api, parts, is_new=False)
            assert answers == await told(api, parts, is_new=True), query
            assert b"Q9" in answers[0][1]
        await told(api, [known], is_new=False)
        assert known.replace(b"account=Q9", b"") in api.server._heads

    play(scenario, rates={"orders": 100_000, "cancels": 100_000, "reads": 100_000})


def test_orders_and_files_get_the_same_responses_without_the_router(monkeypatch) -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        own = (await api.call("POST", "/v1/orders", order("one"))).body["order_id"]
        ends = (own, f"0{own}", f"{own}/", f"{own}x", f"{own}?x=1", "0", "9" * 20, "9" * 21, "")
        sent = [
            request(api, line=f"{method} {path}", lines=lines)
            for method in ("DELETE", "GET", "PATCH", "POST")
            for path in (*(f"/v1/orders/{end}" for end in ends), "/web/icon.svg")
            for lines in (LINES, "Host: localhost\r\n", LINES + "Origin: http://a.example\r\n")
        ]
        with monkeypatch.context() as patch:
            patch.setattr(api.server, "_router", None)
            assert b"CANCELED" in (await told(api, sent[:1], is_new=False))[0][1]
        direct = await told(api, sent, is_new=False)
        assert len(direct) == len(sent) + 1
        monkeypatch.setattr(protocol.BoundedHttp, "_find_answer", lambda *_: None)
        assert direct == await told(api, sent, is_new=True)

    play(scenario)


def test_pieces_are_put_together() -> None:
    """Wherever a request is cut, alone or with the next one."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        one, two = (request(api, f'{{"{name}": 1}}') for name in ("aa", "bb"))
        both = one + two
        for cut in (
            *range(1, 9),
            *range(9, len(one) - 16, 17),
            *range(len(one) - 16, len(both), 5),
        ):
            answers = await told(api, (one, both[:cut], both[cut:], two, one), is_new=False)
            named = [text.partition(b"/")[2][:2] for _, text in answers]
            assert len(answers) == 6, cut
            for (_, text), name in zip(answers, (b"aa", b"aa", b"bb", b"bb", b"aa"), strict=False):
                assert b'"/' + name + b'"' in text, (cut, named)

    play(scenario)


def test_a_head_and_a_body_that_arrive_separately_skip_the_parser(monkeypatch) -> None:
    """This is how `requests` and httpx write a request."""
    parsed, parse = [], protocol.parse_head

    def note_and_parse(text):
        parsed.append(text)
        return parse(text)

    monkeypatch.setattr(protocol, "parse_head", note_and_parse)

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        parsed.clear()
        head = request(api, '{"aa": 1}')[:-9]
        answers = await told(api, (head, b'{"aa": 1}', head, b'{"bb": 1}'), is_new=False)
        assert b'"/aa"' in answers[0][1]
        assert b'"/bb"' in answers[1][1]
        assert parsed[:-1] == [head]

    play(scenario)


def test_any_bytes_can_follow_a_known_head() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        good = request(api, '{"aa": 1}')
        head, body = good[:-9], b'{"bb": 1}'
        for rest in ([body[:4], body[4:]], [body + good], [body + head, body], [good], []):
            parts = good, head, *rest
            assert await told(api, parts, is_new=False) == await told(api, parts, is_new=True), rest

    play(scenario)


def test_a_request_with_a_known_head_is_answered_when_the_gateway_stops() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        good = request(api, '{"aa": 1}')
        reader, writer = await asyncio.open_connection("127.0.0.1", api.server.port)
        writer.write(good)
        await reader.readuntil(b'"/aa"')
        [served] = api.server._state.connections
        served.data_received(good[:-9])
        served.shutdown()
        writer.write(b'{"bb": 1}')
        assert b'"/bb"' in await asyncio.wait_for(reader.read(), 10)
        writer.close()

    play(scenario)


def test_empty_lines_are_not_remembered_as_the_previous_request() -> None:
    """Any other client could otherwise repeat that request, with the first client's token."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        await told(api, (request(api, line="GET /v1/orders"), b"\r\n\r\n"), is_new=False)
        assert len(await told(api, [b"\r\n\r\n"], is_new=False)) == 1  # This is the last request.

    play(scenario)


def test_a_request_within_another_is_none() -> None:
    """In a body, or in the value of a header."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        good = request(api, '{"aa": 1}')
        outer = request(api, good.decode()).removesuffix(good)
        for begun in (outer, good[:9], good[:40], b"POST /v1/orders HTTP/1.1\r\nx: "):
            parts = good, begun, good, good
            answers = await told(api, parts, is_new=False)
            assert answers == await told(api, parts, is_new=True), begun

    play(scenario)


def test_few_and_short_heads_are_remembered(monkeypatch: pytest.MonkeyPatch) -> None:
    """Those that can come again, the newest."""
    monkeypatch.setattr(protocol, "HEADS_KEPT", 3)

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        heads = api.server._heads
        sent = [request(api, "{" + " " * n + "}") for n in range(5)]
        await told(api, sent, is_new=False)
        assert list(heads) == [one[: one.index(b"{")] for one in sent[2:]]
        kept = dict(heads)
        for changes in (
            {"line": f"GET /v1/orders?account={'x' * protocol.HEAD_KEPT_BYTES_MAX}"},
            {"lines": LINES + "".join(f"x{number}:\r\n" for number in range(40))},
            {"line": "DELETE /v1/orders/7"},
            {"line": "GET /v1/orders/7?min_seq=1"},
            {"lines": LINES + "quorate-signature: x\r\n"},
            {"lines": LINES + "Idempotency-Key: x\r\n"},
            {"lines": LINES + f"x: {'x' * protocol.HEAD_KEPT_BYTES_MAX}\r\n"},
        ):
            await told(api, [request(api, **changes)] * 2, is_new=False)
            assert heads == kept, changes
        await told(api, (sent[-1][:-1], sent[-1][-1:]), is_new=False)
        assert heads == kept

    play(scenario)


def test_clients_without_a_login_neither_fill_the_cache_nor_displace_heads(monkeypatch) -> None:
    monkeypatch.setattr(protocol, "HEADS_KEPT", 4)
    monkeypatch.setattr(protocol, "HEADS_WITHOUT_LOGIN", 2)

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        heads = api.server._heads
        heads.clear()
        anonymous = [
            request(api, line=f"GET {path}", lines=f"Host: localhost\r\n{header}\r\n")
            for path in ("/web/icon.svg", "/v1/orders")
            for header in ("x: 1", "Authorization: Bearer wrong", "X-MBX-APIKEY: wrong")
        ]
        await told(api, anonymous, is_new=False)
        assert list(heads) == anonymous[:2]
        own = [request(api, lines=f"{LINES}x: {number}\r\n") for number in range(4)]
        await told(api, [*own, *anonymous], is_new=False)
        assert list(heads) == own

    play(scenario)
