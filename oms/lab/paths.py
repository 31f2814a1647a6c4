"""Connects `oms.price_paths` to the simulated traders of a market in memory.

Paths take their turns in simulated time, so the same calls produce the same events. A market in
which no path runs has no timed calls from this file, and its traders draw the same random numbers.
"""

from collections.abc import Callable
from functools import partial
from typing import Final, NoReturn

from oms.admin.session import AdminSession
from oms.client.blocking import Client
from oms.lab.venue import Venue
from oms.testvenue.price_paths.messages import SavedState, Start
from oms.testvenue.price_paths.results import PathCause, PathStatus, rejected, unknown_path
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.director import Director
from oms.testvenue.robots.gap_auction import open_auction

OBSERVE_EVERY_NS: Final = 250_000_000
_NS: Final = 1_000_000_000


class LabPaths:
    """The `oms.testvenue.price_paths.interface.Host` of a market that has simulated traders."""

    def __init__(self, venue: Venue, crowd: Crowd, administrator: AdminSession) -> None:
        self._administrator = administrator
        self._venue = venue
        self._crowd = crowd
        self._director = Director(crowd, SavedState())
        self._turn_ns = 0  # This is the time of the next turn. Other queued turns are obsolete.

    def start(self, request: Start) -> PathStatus:
        director, engine = self._director, self._venue.engine
        directory = engine.directory_part(director.wanted_rows())
        account = engine.account(director.account_id(directory))
        assert account is not None, "the directory has it"
        path_id = director.start(request, directory, account, self._venue.now_ns)
        self._schedule_turn()
        self._run_until(partial(director.has_begun, path_id))
        return director.status(path_id, self._venue.now_ns)

    def statuses(self) -> list[PathStatus]:
        return self._director.statuses(self._venue.now_ns)

    def cancel(self, path_id: int) -> PathStatus:
        self._director.cancel(path_id)
        self._schedule_turn()
        return self.wait(path_id, None)

    def wait(self, path_id: int, timeout_s: float | None) -> PathStatus:
        def has_ended() -> bool:
            return not self._director.is_running(path_id)

        if timeout_s is None:
            self._run_until(has_ended)
        else:
            self._venue.run(self._venue.now_ns + round(timeout_s * _NS), has_ended)
        return self._director.status(path_id, self._venue.now_ns)

    def _run_until(self, is_true: Callable[[], bool]) -> None:
        while not self._venue.run(self._venue.now_ns + _NS, is_true):
            pass

    def _schedule_turn(self) -> None:
        due_ns, now_ns = self._director.due_ns, self._venue.now_ns
        if due_ns is not None:
            # A turn must not begin while the venue delivers events, so it is never due at once.
            self._turn_ns = min(max(due_ns, now_ns + 1), now_ns + OBSERVE_EVERY_NS)
            self._venue.at(self._turn_ns, partial(self._take_turn, self._turn_ns))

    def _take_turn(self, turn_ns: int) -> None:
        if turn_ns != self._turn_ns:
            return
        for robot in self._crowd.robots:
            assert isinstance(robot.client, Client), "the lab's robots have blocking clients"
            for event in robot.client.events(timeout=0):
                robot.record(event)
        self._director.observe(self._venue.directory.views, self._director.running_ids())
        self._director.turn(self._venue.now_ns)
        for follower in self._director.awaiting_auctions():
            open_auction(self._administrator, self._venue.directory.views, follower.symbol)
            follower.note_auction()
            self._administrator.login()  # This entry ends the auction, and updates the directory.
        self._schedule_turn()


class NoTraders:
    """The `oms.testvenue.price_paths.interface.Host` of a market without simulated traders."""

    def start(self, request: Start) -> NoReturn:
        why = f"no simulated traders trade {request.symbol} in this market"
        raise rejected(PathCause.NO_TRADERS, why)

    def statuses(self) -> list[PathStatus]:
        return []

    def cancel(self, path_id: int) -> NoReturn:
        raise unknown_path(path_id)

    def wait(self, path_id: int, timeout_s: float | None) -> NoReturn:
        del timeout_s
        raise unknown_path(path_id)
