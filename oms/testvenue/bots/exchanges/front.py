"""A DNS resolver and TLS proxy for the host names of the exchanges, in the network of a bot.

`launch.py` passes in sockets that exist only in the bot's network namespace. Nothing else can reach
the translation, which accepts any key. One connection of the bot stays one connection to the venue.
"""

import asyncio
import contextlib
import socket
import ssl
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Final, Literal

from oms.testvenue.bots.exchanges import names
from oms.testvenue.bots.exchanges.credentials import Key
from oms.testvenue.bots.exchanges.tls import Session
from oms.testvenue.bots.exchanges.translation import Translator, Untranslatable

OBSTACLES_MAX: Final = 100
_DATAGRAM_BYTES_MAX: Final = 4_096
ObstacleKind = Literal["name", "handshake", "protocol"]
OnObstacle = Callable[[ObstacleKind, str], None]
Forward = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


class Front:
    """The exchanges for one start of a bot. `on_obstacle` receives each distinct obstacle once."""

    def __init__(
        self,
        resolver: socket.socket,
        listeners: Sequence[socket.socket],
        context: ssl.SSLContext,
        key: Key,
        on_obstacle: OnObstacle | None,
    ) -> None:
        self._resolver, self._listeners = resolver, listeners
        self._context, self._key, self._on_obstacle = context, key, on_obstacle
        self._reported: set[str] = set()

    async def start(self, forward: Forward, servers: contextlib.ExitStack) -> None:
        """Pass each translated connection to `forward`, until `servers` is closed."""
        loop = asyncio.get_running_loop()
        servers.enter_context(self._resolver).setblocking(False)
        loop.add_reader(self._resolver, self._resolve)
        servers.callback(loop.remove_reader, self._resolver)
        for listener in self._listeners:
            server = await asyncio.start_server(partial(self._accept, forward), sock=listener)
            servers.callback(server.close)

    def _resolve(self) -> None:
        with contextlib.suppress(OSError):  # A client repeats a query that gets no response.
            query, client = self._resolver.recvfrom(_DATAGRAM_BYTES_MAX)
            if lookup := names.look_up(query):
                is_reverse = lookup.name.endswith(".arpa")
                if not lookup.exists and not is_reverse:
                    self._report("name", f"the name {lookup.name} does not resolve")
                self._resolver.sendto(lookup.response, client)

    async def _accept(
        self, forward: Forward, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        # The task is canceled when the bot exits.
        with contextlib.suppress(asyncio.CancelledError), contextlib.closing(writer):
            session = Session(self._context, reader, writer)
            try:
                await session.shake_hands()
            except OSError as error:
                if session.has_begun:
                    text = f"the TLS handshake with {_host(session)} failed: {_reason(error)}"
                    self._report("handshake", text)
                return
            translate = partial(self._translate, Translator(self._key), session)
            await forward(*session.streams(translate))

    def _translate(self, translator: Translator, session: Session, data: bytes) -> bytes:
        """Raises: OSError, so that the relay closes the connection."""
        try:
            translated = translator.add(data)
        except Untranslatable as error:
            text = f"a connection to {_host(session)} was closed, because {error}"
            self._report("protocol", text)
            raise ConnectionAbortedError from error
        session.write(translator.take_interim_response())
        return translated

    def _report(self, kind: ObstacleKind, text: str) -> None:
        if self._on_obstacle and text not in self._reported and len(self._reported) < OBSTACLES_MAX:
            self._reported.add(text)
            self._on_obstacle(kind, text)


def _host(session: Session) -> str:
    return session.server_name or names.ADDRESS


def _reason(error: OSError) -> str:
    """Node.js sends no alert if it rejects a certificate."""
    if isinstance(error, ssl.SSLError) and error.reason and "EOF" not in error.reason:
        return error.reason.lower().replace("_", " ")
    return "the program closed the connection"
