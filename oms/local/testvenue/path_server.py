"""Serves price paths at a Unix socket, in the process of a test venue's simulated traders.

Called by `oms/local/companions/robots.py`. It gives the director its turns by the host's clock, and
reads the venue's directory in a thread, so that a failover does not block the traders' connections.
"""

import asyncio
import contextlib
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Final, TypeVar

import msgspec

from oms.admin.session import AdminSession
from oms.errors import InvalidArgument, QuorateError
from oms.local.venue import LocalVenue
from oms.messages import link
from oms.messages.directory_parts import SETTINGS
from oms.messages.views import AccountView, Directory
from oms.runtime.system import is_disk_full
from oms.testvenue import control_socket
from oms.testvenue.price_paths import messages
from oms.testvenue.price_paths import state_file as path_state
from oms.testvenue.price_paths.messages import Cancel, Reply, Report, Request, Start, Suspend
from oms.testvenue.price_paths.results import PathCause, PathRejected
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.director import Director
from oms.testvenue.robots.follower import Follower
from oms.testvenue.robots.gap_auction import open_auction
from oms.venue.timetable.keeper import LookAgain, read_venue_day
from oms.venue.timetable.missing_commands import missing
from oms.venue.timetable.timetable_file import followed

OBSERVE_EVERY_S: Final = 0.25
READ_WITHIN_S: Final = 10.0
LOGIN_WITHIN_S: Final = 10.0
QUIET_WITHIN_S: Final = 10.0
_POLL_S: Final = 0.005
_NS: Final = 1_000_000_000
_SCHEDULE_MARGIN_NS: Final = _NS
_T = TypeVar("_T", bound=msgspec.Struct)


class PathServer:
    """After `serve` has begun, only its thread may use the connections of `venue`."""

    def __init__(self, crowd: Crowd, venue: LocalVenue) -> None:
        self._crowd = crowd
        self._folder = venue.folder
        self._director = Director(crowd, path_state.load(venue.folder.path))
        self._session = AdminSession(venue.requests(), timeout_s=READ_WITHIN_S)
        self._reader = ThreadPoolExecutor(max_workers=1, thread_name_prefix="directory")
        self._has_work = asyncio.Event()
        self._needs_auction = asyncio.Event()
        self._schedule = venue.timetable
        self._is_saved = True

    async def serve(self) -> None:
        """Run until the task is canceled."""
        if self._director.statuses(time.time_ns()):
            self._save()  # The paths of an earlier process have failed.
        socket = self._folder.run / messages.SOCKET
        async with control_socket.listening(
            socket, self._serve_connection, messages.LINE_BYTES_MAX
        ):
            try:
                await asyncio.gather(self._give_turns(), self._observe(), self._open_auctions())
            finally:
                self._reader.shutdown(wait=False, cancel_futures=True)
                if self._director.due_ns is not None:
                    self._save()

    async def _give_turns(self) -> None:
        while True:
            self._has_work.clear()
            if self._director.turn(time.time_ns()):
                self._save()
            if self._director.awaiting_auctions():
                self._needs_auction.set()
            due_ns = self._director.due_ns
            delay_s = None if due_ns is None else max(due_ns - time.time_ns(), 0) / _NS
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(delay_s):
                    await self._has_work.wait()

    async def _observe(self) -> None:
        while True:
            await asyncio.sleep(OBSERVE_EVERY_S)
            if not self._is_saved:
                self._save()
            if running := self._director.running_ids():
                with contextlib.suppress(QuorateError):  # The paths have their own time limit.
                    request = link.GetDirectory(wanted=self._director.wanted_rows())
                    directory = await self._read(request, Directory)
                    self._director.observe(directory, running)
                    self._has_work.set()

    async def _open_auctions(self) -> None:
        """A failed attempt is repeated until the path ends, which has its own time limit."""
        loop = asyncio.get_running_loop()
        while True:
            await self._needs_auction.wait()
            self._needs_auction.clear()
            for follower in self._director.awaiting_auctions():
                with contextlib.suppress(QuorateError, LookAgain):
                    await loop.run_in_executor(self._reader, self._open_auction, follower)
                if follower.awaits_auction:
                    await asyncio.sleep(OBSERVE_EVERY_S)

    def _open_auction(self, follower: Follower) -> None:
        """Any later login of an administrator or the schedule voids a command that it outdates."""
        session = self._session
        session.login()
        directory = session.read(link.GetDirectory(linearizable=True), Directory)
        if follower.awaits_auction and not self._is_change_due(directory):
            open_auction(session, directory, follower.symbol)
            follower.note_auction()
            session.directory(SETTINGS, linearizable=True)  # Later reads find the auction ended.

    def _is_change_due(self, directory: Directory) -> bool:
        """The schedule would omit a change that it has yet to make, after any other phase."""
        timetable = followed(self._schedule, self._folder.venue.time_zone)
        if timetable is None:
            return False
        day = read_venue_day(self._session, directory)
        return bool(missing(timetable, self._session.log_time_ns() + _SCHEDULE_MARGIN_NS, day))

    async def _read(self, request: link.Request, answer: type[_T]) -> _T:
        loop = asyncio.get_running_loop()
        return await loop.run_in_executor(self._reader, self._session.read, request, answer)

    def _save(self) -> None:
        """On a full disk, the traders continue, and `_observe` saves the state later."""
        try:
            path_state.save(self._folder.path, self._director.saved_state(time.time_ns()))
        except OSError as error:
            if not is_disk_full(error):
                raise
            self._is_saved = False
        else:
            self._is_saved = True

    async def _serve_connection(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        with contextlib.closing(writer):
            writer.write(control_socket.GREETING)
            try:
                request: Request = msgspec.json.decode(await reader.readline(), type=Request)
            except OSError, ValueError:  # The program has gone, or is of another release.
                return
            if isinstance(request, Suspend):
                await self._suspend(reader, writer)
            else:
                control_socket.send(writer, await self._reply_to(request))

    async def _reply_to(self, request: Start | Cancel | Report) -> Reply:
        director = self._director
        try:
            if isinstance(request, Start):
                return Reply([director.status(await self._start(request), time.time_ns())])
            if isinstance(request, Cancel):
                director.cancel(request.path_id)
                await self._until(lambda: not director.is_running(request.path_id))
            return Reply(director.statuses(time.time_ns()))
        except PathRejected as error:
            return Reply(cause=error.cause, why=error.why)
        except InvalidArgument as error:
            return Reply(why=error.why, do=error.do)
        except QuorateError as error:
            return Reply(cause=PathCause.NO_RESPONSE, why=f"{error.what}: {error.why}")

    async def _start(self, request: Start) -> int:
        director = self._director
        wanted = director.wanted_rows()
        directory = await self._read(link.GetDirectory(linearizable=True, wanted=wanted), Directory)
        if directory.is_day_open:
            with contextlib.suppress(TimeoutError):  # The path then fails with the cause.
                await asyncio.wait_for(self._until(self._are_trading), LOGIN_WITHIN_S)
        account = await self._read(link.GetAccount(director.account_id(directory)), AccountView)
        path_id = director.start(request, directory, account, time.time_ns())
        self._save()
        await self._until(lambda: director.has_begun(path_id))
        return path_id

    def _are_trading(self) -> bool:
        return all(robot.is_trading for robot in self._crowd.robots)

    async def _suspend(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._director.suspend()
        try:
            with contextlib.suppress(TimeoutError):  # The reset reports a venue that is down.
                await asyncio.wait_for(self._until(self._director.is_quiet), QUIET_WITHIN_S)
            control_socket.send(writer, Reply())
            with contextlib.suppress(OSError):
                await reader.readline()
        finally:
            self._director.restore()
            self._save()
        control_socket.send(writer, Reply())

    async def _until(self, is_true: Callable[[], bool]) -> None:
        self._has_work.set()
        while not is_true():  # noqa: ASYNC110 - the condition depends on the clients' orders
            await asyncio.sleep(_POLL_S)
