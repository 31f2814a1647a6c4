"""Faults on demand at a gateway: takes tests' requests for them, and disturbs a client's answers.

Called by `process.py`, only in venues made for tests, and by the connections of each protocol. It
listens at a Unix socket in the venue's folder: access to the folder is the right to use it.
Promises: a fault hits one login; the answers to all others pass unchanged.
"""

import asyncio
import contextlib
from collections.abc import Callable
from pathlib import Path
from typing import Final, cast
from weakref import WeakSet

import msgspec

from oms.bounds import SEND_BUFFER_BYTES_MAX
from oms.faults import Passed, Reply, Way, Wish, Wishes
from oms.link.directory import DirectoryIndex
from oms.process_log import Log
from oms.system import short_socket_path

_BLANKS: Final = "\0 "
UserOf = Callable[[], str]  # the user that is logged in
SendOwn = Callable[[bytes], None]  # makes the session send a FIX message of its own


class Provoked(Wishes):
    """The faults that tests have requested at a gateway, and its connections."""

    def __init__(self, protocol: str, log: Log, path: Path) -> None:
        super().__init__(protocol)
        self._log = log
        self._path = path  # of the socket
        self._names: frozenset[str] = frozenset()
        self._outlets: WeakSet[Outlet] = WeakSet()
        self._server: asyncio.AbstractServer | None = None  # until the process ends

    async def open(self) -> None:
        """Listen for requests, a line each. If that fails, clients are served all the same."""
        try:
            with short_socket_path(self._path) as name:
                self._server = await asyncio.start_unix_server(self._serve_test, name)
        except OSError as error:
            self._log.warning("nothing_provoked", reason=str(error))

    async def _serve_test(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, ValueError):  # the test has gone, or sends no line
            answer = self._answer(await reader.readline())
            writer.write(msgspec.json.encode(answer) + b"\n")
            await writer.drain()
        writer.close()

    def _answer(self, line: bytes) -> Reply:
        try:
            wish = msgspec.json.decode(line, type=Wish)
        except msgspec.DecodeError as error:
            return Reply(why_not=str(error))
        name = wish.user.strip().upper()
        if name not in self._names:
            return Reply(why_not=f"unknown user or session {name}")
        if not wish.is_question:
            self._log.info("provoked", user=name, fault=wish.fault)
        return self.hear(wish, list(self._outlets))

    def use_directory(self, directory: DirectoryIndex) -> None:
        views = directory.views
        names = [view.name for view in views.users] + [view.name for view in views.sessions]
        self._names = frozenset(name.strip(_BLANKS).upper() for name in names if name)

    def outlet(
        self, transport: asyncio.Transport, user_of: UserOf, say: SendOwn = lambda _type: None
    ) -> asyncio.Transport:
        outlet = Outlet(self, transport, user_of, say)
        self._outlets.add(outlet)
        return cast("asyncio.Transport", outlet)


class Outlet(Way):
    """A client's transport, whose writing and closing can be disturbed."""

    def __init__(
        self, wishes: Wishes, transport: asyncio.Transport, user_of: UserOf, say: SendOwn
    ) -> None:
        super().__init__(say)
        self._wishes = wishes
        self._transport = transport
        self._user_of = user_of
        self._held: bytearray | None = None  # bytes to write later; None: all are written at once
        self._timer: asyncio.TimerHandle | None = None
        self._is_over = False

    def __getattr__(self, name: str) -> object:
        return getattr(self._transport, name)

    @property
    def user(self) -> str:
        return "" if self._transport.is_closing() else self._user_of().upper()

    def write(self, data: bytes) -> None:
        if self._held is not None:
            self._held += data
            if len(self._held) > SEND_BUFFER_BYTES_MAX:
                self._transport.abort()
        elif not self._is_over:
            self.do(self._wishes.pass_on(self, data))

    def do(self, passed: Passed) -> None:
        """Write what is due now, and hold the rest."""
        if passed.now:
            self._transport.write(passed.now)
        if passed.wait_ms:
            self._held = (self._held or bytearray()) + passed.then
            if self._timer is not None:
                self._timer.cancel()
            loop = asyncio.get_running_loop()
            self._timer = loop.call_later(passed.wait_ms / 1_000, self._write_held)
        if passed.ends:
            self._held = None
            self.close()

    def _write_held(self) -> None:
        held, self._held = self._held, None
        if held:
            self._transport.write(bytes(held))
        if self._is_over:
            self._transport.close()

    def close(self) -> None:
        """Close, after held bytes were written."""
        self._is_over = True
        if self._held is None:
            self._transport.close()
