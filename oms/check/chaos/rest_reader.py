"""Polls an account and the order books at each HTTP gateway while the faults are injected.

`run.py` runs it, and `read_checks.py` checks its responses. A connection has one request at a time,
and is kept after an error response, so its responses come from one process in a known order.
"""

import asyncio
import contextlib
import itertools
import json
import time
from typing import Final

from oms.check.chaos.http_requests import Answer, AnswerReader, bearer, write_request
from oms.check.chaos.http_trader import AGAIN_S, ANSWER_S, TOKENS
from oms.check.chaos.read_checks import DEPTH, RestRead, parse_account, parse_book
from oms.check.chaos.relay import dial
from oms.check.chaos.trader import Door, Gateways
from oms.config import VenueConfig

PAUSE_S: Final = 0.04  # The time between a response and the next request.
_OK: Final = 200
_FIRST_ERROR: Final = 400
_UNAUTHORIZED: Final = 401


class RestReader:
    """`reads` has the successful responses, in the order of their arrival."""

    def __init__(self, config: VenueConfig, user: str) -> None:
        self.reads: list[RestRead] = []
        self._user = next(one for one in config.users if one.name == user)
        self._symbols = [one.symbol for one in config.instruments]
        self._connections = itertools.count()
        self._token = ""

    async def run(self, gateways: Gateways) -> None:
        """Poll until the task is canceled."""
        async with asyncio.TaskGroup() as group:
            for door in gateways.doors:
                group.create_task(self._keep_polling(door, gateways))

    async def _keep_polling(self, door: Door, gateways: Gateways) -> None:
        while True:
            with contextlib.suppress(OSError):
                async with asyncio.timeout(ANSWER_S):
                    reader, writer = await dial(door, gateways.tls)
                try:
                    await self._poll(reader, writer)
                finally:
                    writer.transport.abort()
            await asyncio.sleep(AGAIN_S)

    async def _poll(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connection, account = next(self._connections), self._user.accounts[0]
        for symbol in itertools.cycle(self._symbols):
            book = f"/v1/instruments/{symbol}/book?depth={DEPTH}"
            for target, parse in ((f"/v1/accounts/{account}", parse_account), (book, parse_book)):
                if not self._token:
                    await self._sign_in(reader, writer)
                request = write_request("GET", target, headers=[bearer(self._token)])
                answer = await _exchange(reader, writer, request)
                if answer.status == _OK:
                    self.reads.append(RestRead(connection, time.monotonic(), *parse(answer.body)))
                elif answer.status == _UNAUTHORIZED:
                    self._token = ""
                await asyncio.sleep(PAUSE_S)

    async def _sign_in(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        body = json.dumps({"user": self._user.name, "password": self._user.password}).encode()
        answer = await _exchange(reader, writer, write_request("POST", TOKENS, body))
        if answer.status >= _FIRST_ERROR:
            raise ConnectionError("the gateway has not issued a token")
        self._token = json.loads(answer.body)["token"]


async def _exchange(
    reader: asyncio.StreamReader, writer: asyncio.StreamWriter, request: bytes
) -> Answer:
    """Send a request, and return its response. Raises: OSError."""
    if not writer.is_closing():
        writer.write(request)
        answers = AnswerReader()
        async with asyncio.timeout(ANSWER_S):
            while data := await reader.read(1 << 16):
                for answer in answers.receive(data):
                    return answer
    raise ConnectionResetError("the gateway has closed the connection")
