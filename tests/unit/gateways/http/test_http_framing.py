"""The limits of size and time hold in every state, however requests are cut, delayed or pipelined.

The gateway is real, but the test is its connection's transport and clock. Each request is built
with the status that the manual or RFC 9112 requires for it.
"""

import asyncio
import re
from itertools import pairwise
from random import Random
from typing import NamedTuple

import pytest

from oms.gateways.http import protocol
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.served_api import play

BODY_MAX, HEADERS_MAX, WITHIN_S, IDLE_S = 64 << 10, 16 << 10, 10, 75  # docs/protocols/http.md
RATES = dict.fromkeys(("orders", "cancels", "reads"), 1_000_000)
CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"
CHUNKED = b"Transfer-Encoding: chunked\r\n"
EXPECT = b"Expect: 100-continue\r\n"
H2C = b"Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n"
WEBSOCKET = b"Connection: Upgrade\r\nUpgrade: websocket\r\n"
INNER = b"GET /web/icon.svg HTTP/1.1\r\nHost: localhost\r\n\r\n"


class Line(asyncio.Transport):
    """One connection to the gateway, with a clock that only the test advances."""

    def __init__(self, api, peer="127.0.0.1"):
        super().__init__({"peername": (peer, 1), "sockname": ("127.0.0.1", 2)})
        self.written, self.is_closed, self.is_paused = b"", False, False
        self._now_s, self._timers, self._loop = 0.0, [], asyncio.get_running_loop()
        self.call_soon, self.create_task = self._loop.call_soon, self._loop.create_task
        self.served = api.server._acceptor._make_protocol(_loop=self)
        self.served.connection_made(self)

    def time(self):
        return self._now_s

    def call_at(self, due_s, callback):
        handle = asyncio.Handle(callback, (), self._loop)
        self._timers.append((due_s, handle, callback))
        return handle

    def wait(self, seconds):
        self._now_s += seconds
        while due := [timer for timer in self._timers if timer[0] <= self._now_s]:
            self._timers.remove(due[0])
            _, handle, callback = due[0]
            if not handle.cancelled():
                callback()

    def write(self, data):
        self.written += data

    def get_write_buffer_size(self):
        return 0

    def is_closing(self):
        return self.is_closed

    def close(self):
        if not self.is_closed:
            self.is_closed = True
            self.call_soon(self.served.connection_lost, None)

    abort = close

    def pause_reading(self):
        self.is_paused = True

    def resume_reading(self):
        self.is_paused = False

    async def send(self, data, *, settles=True):
        if self.is_paused:
            await self.settle()
        if data and not self.is_closed:
            assert not self.is_paused
            self.served.data_received(data)
        if settles:
            await self.settle()

    async def settle(self):
        while self.served.tasks:  # noqa: ASYNC110 - Each task can start the next one.
            await asyncio.sleep(0)

    def responses(self):
        """Return each final response, without the headers that change with time."""
        text = re.sub(rb"(date|ratelimit|quorate-seq): .*\n", b"", self.written)
        return re.split(rb"HTTP/1\.1 (?=\d{3} )", text.replace(CONTINUE, b""))[1:]


class FullLine(Line):
    """Its client is behind. As with a real transport, closing waits for the unsent output."""

    unsent_bytes = 1_000

    def get_write_buffer_size(self):
        return self.unsent_bytes

    def close(self):
        if not self.unsent_bytes:
            self.abort()


class Case(NamedTuple):
    text: bytes
    status: int
    word: bytes = b""
    closes: bool = False


def head(api, lines=b"", start=b"POST /v1/orders"):
    token = api.token.encode()
    return b"%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n%s\r\n" % (
        start,
        token,
        lines,
    )


def chunks(*pieces, extension=b"", trailers=b""):
    coded = (b"%x%s\r\n%s\r\n" % (len(piece), extension, piece) for piece in pieces)
    return b"".join(coded) + b"0\r\n" + trailers + b"\r\n"


def cases(api, offer, name=b"aa"):
    """An order has only the unknown field `name`, so its response proves which body was read."""
    body, word = b'{"%s": 1}' % name, b'"/%s"' % name

    def sized(content, lines=b"", start=b"POST /v1/orders", zeros=0):
        length = b"Content-Length: %s%d\r\n" % (b"0" * zeros, len(content))
        return head(api, offer + lines + length, start) + content

    chunked = head(api, offer + CHUNKED)
    found = [
        Case(sized(body), 400, word),
        Case(b"\r\n\r\n" + sized(body), 400, word),
        Case(sized(body, b"X: 1\r\nX: 2\r\n"), 400, word),
        Case(sized(body, b"Connection: close\r\n"), 400, word, closes=True),
        Case(sized(body).replace(b"HTTP/1.1", b"HTTP/1.0"), 400, word, closes=True),
        Case(sized(INNER), 400, b"JSON"),
        Case(sized(INNER, start=b"POST /nowhere"), 404),
        Case(sized(INNER, start=b"GET /v1/orders"), 400, b"must not have a body"),
        Case(head(api, start=b"GET /v1/orders?%s=1" % name), 400, name),
        Case(head(api, start=b"GET /v1/me#?"), 200),
        Case(head(api, start=b"GET /v1/me#?x=1"), 200),
        Case(head(api, start=b"GET http://localhost/v1/me?"), 200),
        Case(head(api, start=b"HEAD /web/icon.svg"), 200),
        Case(head(api, H2C, b"GET /web/icon.svg"), 200, b"<svg"),
        Case(chunked + chunks(INNER), 400, b"JSON"),
        Case(chunked + chunks(body[:3], body[3:], extension=b';a;b=c;d="\\";"'), 400, word),
        Case(chunked + chunks(body, trailers=b"Authorization: x\r\nHost: y\r\n"), 400, word),
    ]
    for excess in (0, 1):
        large = body.ljust(BODY_MAX + excess)
        outcome = (413, b"65,536", True) if excess else (400, word)
        found += [Case(sized(large, zeros=zeros), *outcome) for zeros in (0, 12, 5_000)]
        found.append(Case(chunked + chunks(large[:40_000], large[40_000:]), *outcome))
        outcome = (431, b"16,384", True) if excess else (400, word)
        for text, filler, content_bytes in (
            (sized(body, b"X: @\r\n"), b"a", len(body)),
            (sized(body, b"X:@a\r\n"), b" ", len(body)),
            (b"@" + sized(body), b"\n", len(body)),
            (chunked + b"@" + chunks(body), b"0", len(body) + 2),
            (chunked + chunks(body, extension=b";@"), b"a", len(body) + 2),
            (chunked + chunks(body, trailers=b"X: @\r\n"), b"a", len(body) + 2),
        ):
            missing = HEADERS_MAX + excess - (len(text) - 1 - content_bytes)
            found.append(Case(text.replace(b"@", filler * missing), *outcome))
    found += [
        Case(sized(large, start=b"POST /nowhere"), 413, closes=True),
        Case(sized(large, start=b"POST /alpaca/v2/orders"), 413, b'"message"', closes=True),
        Case(sized(large, start=b"POST /binance/api/v3/order"), 400, b'"msg"', closes=True),
    ]
    invalid = [
        b"\x16\x03\x01\x02\x00",
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
        head(api, start=b"CONNECT localhost:1"),
        sized(chunks(body), CHUNKED),
        sized(body, b"Content-Length: 0\r\n"),
        sized(body, b"X: 1\n"),
        sized(body, b"X: 1\rY: 2\r\n"),
        sized(body, b"Transfer-Encoding : chunked\r\n"),
        chunked.replace(b"HTTP/1.1", b"HTTP/1.0") + chunks(body),
        *(head(api, offer + b"Content-Length: %s\r\n" % n) for n in (b"-1", b"1, 1", b"9" * 5_000)),
        *(chunked.replace(b"chunked", one) + chunks(body) for one in (b"", b"x", b"gzip, chunked")),
        *(chunked + size + b"\r\nx\r\n0\r\n\r\n" for size in (b"", b"+1", b"0x1", b"2", b'1;a="')),
        chunked + b"1\nx\r\n0\r\n\r\n",
        chunked + b"0\r\n" + INNER,
    ]
    return found + [Case(text, 400, b"not valid HTTP", closes=True) for text in invalid]


async def exchange(api, sent, random=None):
    """Send the requests, cut and delayed if `random` is given, and check every response."""
    line, text = Line(api), b"".join(case.text for case in sent)
    cuts = set()
    if random is not None:
        ends = [found.end() for found in re.finditer(b"\r\n\r\n|}|$", text)]
        cuts = {max(0, random.choice(ends) + random.randint(-4, 2)) for _ in range(6)}
        cuts |= {random.randrange(len(text)) for _ in range(random.randrange(8))}
    for start, end in pairwise(sorted({0, *cuts, len(text)})):
        await line.send(text[start:end], settles=random is None or random.random() < 0.5)
        line.wait(random.uniform(0, WITHIN_S / 16) if random else 0)
    await line.settle()
    count = next((n for n, case in enumerate(sent, 1) if case.closes), len(sent))
    responses = line.responses()
    for case, response in zip(sent[:count], responses, strict=True):
        assert response.startswith(b"%d " % case.status), case.text[:500]
        assert case.word in response, case.text[:500]
    line.wait(WITHIN_S)
    assert line.is_closed == sent[count - 1].closes
    line.close()
    return responses


@pytest.mark.parametrize("offer", [b"", H2C, WEBSOCKET, EXPECT], ids=["none", "h2c", "ws", "100"])
def test_both_paths_give_the_required_responses_however_the_bytes_arrive(offer, monkeypatch):
    seed = seed_of_this_run()
    print(f"seed {seed}")
    random = Random(f"{seed} {offer}")

    async def scenario(api):
        await api.log_in()
        every = [*cases(api, offer), *cases(api, offer, b"bb")]
        harmless = [case for case in every if not case.closes]
        for case in cases(api, offer):
            sent = [*random.sample(harmless, random.randrange(4)), case, random.choice(every)]
            api.server._heads.clear()
            with monkeypatch.context() as patch:
                patch.setattr(protocol.BoundedHttp, "_find_answer", lambda *_: None)
                general = await exchange(api, sent, random)
            assert await exchange(api, sent, random) == general
            assert await exchange(api, sent, random) == general  # The heads are now known.
            assert await exchange(api, sent) == general

    play(scenario, rates=RATES)


@pytest.mark.parametrize("before", ["nothing", "idle", "pipelined"])
def test_a_request_has_ten_seconds_wherever_it_stops(before):
    async def scenario(api):
        await api.log_in()
        for text in (
            b"\r\n" * (before == "nothing") + head(api, b"Content-Length: 2\r\n") + b"{}",
            head(api, EXPECT + b"Content-Length: 2\r\n", b"POST /nowhere") + b"{}",
            head(api, H2C + CHUNKED) + chunks(b"{", b"}", extension=b";a", trailers=b"X: 1\r\n"),
        ):
            for cut in (*range(2, 30), *range(len(text) - 40, len(text))):
                for is_late in (False, True):
                    line = Line(api)
                    if before == "idle":
                        await line.send(INNER)
                        line.wait(IDLE_S - 1)
                    await line.send(INNER * (before == "pipelined") + text[: cut - 1])
                    answered = len(line.responses())
                    line.wait(WITHIN_S - 0.25)
                    await line.send(text[cut - 1 : cut])  # Progress does not extend the time.
                    line.wait(0.25 * is_late)
                    await line.send(text[cut:])
                    assert line.is_closed == is_late, text[:cut]
                    assert len(line.responses()) == answered + (not is_late), text[:cut]
                    line.close()

    play(scenario, rates=RATES)


def test_idle_time_counts_from_the_latest_response():
    async def scenario(api):
        for text in (INNER, INNER.replace(b"GET", b"HEAD")):
            line = Line(api)
            for _ in range(3):
                await line.send(text, settles=False)
                line.wait(2 * IDLE_S)  # The gateway's own delay does not count.
                await line.settle()
                line.wait(IDLE_S - 1)
                assert not line.is_closed
            line.wait(1)
            assert line.is_closed

    play(scenario)


@pytest.mark.parametrize("with_request", [b"", b"\r", b"\r\n"])
def test_empty_lines_neither_shorten_nor_extend_the_idle_time(with_request):
    async def scenario(api):
        line = Line(api)
        for count in (1, 2):
            await line.send(INNER + with_request)
            assert len(line.responses()) == count
            for _ in range(IDLE_S - 1):
                line.wait(1)
                await line.send(b"\r\n")
            assert not line.is_closed
        line.wait(1)
        assert line.is_closed

    play(scenario)


@pytest.mark.parametrize("state", ["idle", "closing", "blocked"])
def test_a_client_may_read_slowly_but_is_disconnected_when_it_stops(state):
    async def scenario(api):
        await api.log_in()
        for start in (b"GET /web/icon.svg", b"GET /nowhere"):
            line = FullLine(api)
            if state == "blocked":
                line.served.pause_writing()
            text = head(api, b"Connection: close\r\n" * (state == "closing"), start)
            await line.send(text, settles=state != "blocked")
            for _ in range(5):
                await asyncio.sleep(0)
                line.unsent_bytes -= 1
                line.wait(IDLE_S)
                assert not line.is_closed
            line.wait(IDLE_S)
            assert line.is_closed
            await line.settle()

    play(scenario)


def test_only_an_acceptable_body_is_invited_and_another_is_discarded_for_ten_seconds():
    async def scenario(api):
        for _ in range(2):
            line = Line(api)
            await line.send(head(api, EXPECT + b"Content-Length: %d\r\n" % BODY_MAX))
            assert line.written == CONTINUE
        line = Line(api)
        await line.send(head(api, EXPECT + b"Content-Length: %d\r\n" % (BODY_MAX + 1)))
        assert line.written.startswith(b"HTTP/1.1 413 ")
        for _ in range(2 * WITHIN_S):
            assert not line.is_closed
            await line.send(INNER)
            line.wait(0.5)
        assert line.is_closed
        assert len(line.responses()) == 1

    play(scenario)


def test_nothing_is_read_while_pipelined_requests_wait():
    async def scenario(api):
        line = Line(api)
        await line.send(head(api, b"X: 1\r\nX: 2\r\n") * 20, settles=False)
        while len(line.responses()) < 19:
            assert line.is_paused
            await asyncio.sleep(0)
        await line.settle()
        assert not line.is_paused

    play(scenario)


def test_an_invalid_websocket_handshake_ends_the_connection_after_earlier_responses():
    async def scenario(api):
        for lines in (
            b"",
            b"X: %s\r\n" % (b"a" * 9_000),
            b"X: 1\r\n" * 300,
            b"Content-Length: 0\r\n",
        ):
            received = await api.raw(INNER + head(api, WEBSOCKET + lines, b"GET /v1/stream"))
            assert re.findall(rb"HTTP/1\.1 (\d)", received) == [b"2", b"4"], lines[:20]

    play(scenario)
