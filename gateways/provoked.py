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
from oms.faults import FAULTS, PROTOCOL_NAMES, Passed, Reply, Way, Wish, Wishes
from oms.link.directory import DirectoryIndex
from oms.messages.enums import Entitlement, Protocol, SessionOption
from oms.process_log import Log
from oms.system import short_socket_path

DIRECTORY_WITHIN_S: Final = 1.0  # to learn of a user whom another gateway has just added
_POLL_S: Final = 0.005
_PROTOCOLS: Final = {"binary": Protocol.OUCH, "fix": Protocol.FIX, "http": Protocol.HTTP}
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
        self._may_enter: dict[str, bool] = {}  # for the names that can log in with this protocol
        self._directory_version = 0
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
            answer = await self._answer(await reader.readline())
            writer.write(msgspec.json.encode(answer) + b"\n")
            await writer.drain()
        writer.close()

    async def _answer(self, line: bytes) -> Reply:
        try:
            wish = msgspec.json.decode(line, type=Wish)
        except msgspec.DecodeError as error:
            return Reply(why_not=str(error))
        if wish.is_for_all:
            self.cancel_all()
            return Reply(does=FAULTS["none"].does)
        for _ in range(int(DIRECTORY_WITHIN_S / _POLL_S)):
            if self._directory_version >= wish.directory_version:
                break
            await asyncio.sleep(_POLL_S)
        name = wish.user.strip().upper()
        if why_not := self._why_impossible(name, wish.fault):
            return Reply(why_not=why_not, field="user")
        if not wish.is_question:
            self._log.info("provoked", user=name, fault=wish.fault)
        return self.hear(wish, list(self._outlets))

    def _why_impossible(self, name: str, fault: str) -> str:
        """Why the fault could never happen to this user at this gateway, or an empty string."""
        if name not in self._names:
            return f"unknown user or session {name}"
        if fault == "none" or fault not in FAULTS:
            return ""
        if name not in self._may_enter:
            return f"{name} cannot log in by {PROTOCOL_NAMES[self._protocol]}"
        if FAULTS[fault].when == "order" and not self._may_enter[name]:
            return f"the fault {fault} affects an order, but {name} may not enter orders"
        return ""

    def use_directory(self, directory: DirectoryIndex) -> None:
        views = directory.views
        names = [view.name for view in views.users] + [view.name for view in views.sessions]
        self._names = frozenset(_plain(name) for name in names if name)
        self._directory_version = views.version
        users = {view.user_id: view for view in views.users}
        self._may_enter = {}
        for session in views.sessions:
            is_of_gateway = session.options & SessionOption.ASKS_FOR_OTHERS
            if session.protocol == _PROTOCOLS[self._protocol] and not is_of_gateway:
                user = users[session.user_id]
                may_enter = any(bits & Entitlement.ENTER for bits in user.entitlements.values())
                self._may_enter[_plain(user.name)] = may_enter
                self._may_enter[_plain(session.name)] = may_enter

    def outlet(
        self, transport: asyncio.Transport, user_of: UserOf, say: SendOwn = lambda _type: None
    ) -> asyncio.Transport:
        outlet = Outlet(self, transport, user_of, say)
        self._outlets.add(outlet)
        return cast("asyncio.Transport", outlet)


def _plain(name: str) -> str:
    return name.strip(_BLANKS).upper()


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
        if held and not self._transport.is_closing():  # The client may have given up.
            self._transport.write(bytes(held))
        if self._is_over:
            self._transport.close()

    def close(self) -> None:
        """Close, after held bytes were written."""
        self._is_over = True
        if self._held is None:
            self._transport.close()
