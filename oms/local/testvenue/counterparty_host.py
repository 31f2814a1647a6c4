"""Connects `oms.counterparty` to a test venue that has a data directory.

Tests, commands, the control process and the process with the standing rules all use one session of
the venue. They take turns by locking `reset.bin`, which only a test venue has. A reset takes the
same lock, so that no fill or bust comes between its steps.
"""

import contextlib
import fcntl
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.requests import Asks
from oms.admin.session import AdminSession
from oms.datadir import control_on_demand
from oms.errors import CommandRejected, VenueUnavailable
from oms.local.venue_host import check_majority
from oms.messages import link
from oms.testvenue.counterparty.actions import Actions
from oms.testvenue.counterparty.interface import Counterparty
from oms.testvenue.counterparty.results import READ
from oms.testvenue.counterparty.tracker import Tracker
from oms.testvenue.faults.files import FaultFiles
from oms.testvenue.faults.kinds import Target
from oms.testvenue.faults.refusals import rejects_cancel_of
lazy from oms.local.venue import LocalVenue

LOCK_WITHIN_S: Final = 60.0
_LOCK_POLL_S: Final = 0.002


def counterparty_of(venue: LocalVenue, tracker: Tracker | None = None) -> Counterparty:
    """Raises: CommandRejected unless the venue is a test venue on one host."""
    return Counterparty(actions_on(venue, tracker))


def actions_on(venue: LocalVenue, tracker: Tracker | None = None) -> Actions:
    """Raises: CommandRejected unless the venue is a test venue on one host."""
    if not control_on_demand.is_offered(venue.folder.path):
        raise CommandRejected(
            what=f"the venue in {venue.folder.path} has no counterparty",
            why="only a test venue that runs on one host has a counterparty",
            do="create a new venue with `test_venue = true` in its configuration",
            read=READ,
        )
    return Actions(CounterpartyHost(venue), tracker)


class CounterpartyHost:
    """The `oms.testvenue.counterparty.actions.Host` of a `LocalVenue`, and its `Asks`."""

    def __init__(self, venue: LocalVenue) -> None:
        self._venue = venue

    @property
    def asks(self) -> Asks:
        """The venue closes its connections when it stops, so each request looks them up."""
        return self

    @property
    def node_ids(self) -> list[str]:
        check_majority(self._venue)
        return self._venue.asked()

    def ask[T: msgspec.Struct](
        self, node_id: str, request: link.Request, answer: type[T], timeout_s: float
    ) -> T:
        return self._venue.requests().ask(node_id, request, answer, timeout_s)

    def administrator(self) -> AdminSession:
        return AdminSession(self)

    def locked(self) -> AbstractContextManager[None]:
        return locked(self._venue.folder.reset)

    def reject_request(self, user: str, order: Target, *, of: str, reason: str) -> None:
        self._venue.provoke(user, "refuse", reason=reason, of=of, order=order)

    def note_order(self, order_ids: list[int], order: Target) -> None:
        files = FaultFiles(self._venue.folder.run)
        for filed in files.waiting():
            if filed.request.order is not None and filed.request.order.order_id in order_ids:
                files.note_order(filed.request, order)

    def has_rule_rejection(self, order_ids: list[int]) -> bool:
        """A waiting fault also counts, because the process can be killed before it notes one."""
        files = FaultFiles(self._venue.folder.run)
        return any(files.rule_mark(one).exists() for one in order_ids) or any(
            rejects_cancel_of(filed.request, order_ids) for filed in files.waiting()
        )

    def note_rule_rejection(self, order_id: int) -> None:
        FaultFiles(self._venue.folder.run).rule_mark(order_id).touch()

    def drop_cancel_rejections(self, order_ids: list[int]) -> None:
        files = FaultFiles(self._venue.folder.run)
        for order_id in order_ids:
            files.rule_mark(order_id).unlink(missing_ok=True)
        for filed in files.waiting():
            if rejects_cancel_of(filed.request, order_ids):
                files.remove(filed.request)

    def monotonic_ns(self) -> int:
        return time.monotonic_ns()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


@contextlib.contextmanager
def locked(reset_file: Path) -> Iterator[None]:
    """Wait for the turn of this process. Raises: VenueUnavailable."""
    deadline = time.monotonic() + LOCK_WITHIN_S
    with reset_file.open("rb") as file:
        while True:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if time.monotonic() > deadline:
                    raise VenueUnavailable(
                        what="nothing was changed",
                        why="a reset or an action of the counterparty in another process has not"
                        f" finished within {LOCK_WITHIN_S:.0f} s",
                        do="resume or stop that process, and try again",
                        read=READ,
                    ) from None
                time.sleep(_LOCK_POLL_S)
        yield
