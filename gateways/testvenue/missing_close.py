"""Finds the orders for a closing auction that a paper venue never holds.

The hooks of every gateway use it. REST and unary gRPC calls are rejected at the gateway, and the
commands of sessions are marked so that the log rejects them. An order for the open needs no check,
because every trading day begins in PRE_OPEN.
"""

from pathlib import Path
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.messages.commands import Named, NewLink, NewOrder, OrderCommand
from oms.messages.enums import EventKind, Phase, TimeInForce
from oms.messages.event_records import pick
from oms.messages.reasons import RejectReason
from oms.messages.views import Directory
from oms.testvenue.faults import refusals
from oms.venue.timetable import paper_days

_FOR_CLOSE: Final = int(TimeInForce.AT_THE_CLOSE)
_PHASE_CHANGED: Final = int(EventKind.PHASE_CHANGED)
_PHASE: Final = pick("reason", "instrument_id")


class MissingClose:
    """The check of the paper venue whose directory is `data`."""

    def __init__(self, data: Path) -> None:
        self._data = data
        self._directory: Directory | None = None
        self._phases: dict[int, int] = {}  # The directory does not follow each change of phase.

    def use_directory(self, directory: Directory) -> None:
        self._directory = directory

    def read_events(self, data: bytes) -> None:
        kinds, at = data[::EVENT_BYTES], -1
        while (at := kinds.find(_PHASE_CHANGED, at + 1)) >= 0:
            phase, instrument_id = _PHASE.unpack_from(data, at * EVENT_BYTES)
            self._phases[instrument_id] = phase

    def never_closes(self, instrument_id: int) -> bool:
        """Whether no closing auction is scheduled or under way. The ID 0 means any instrument."""
        instruments = () if self._directory is None else self._directory.instruments
        views = [one for one in instruments if instrument_id in {0, one.instrument_id}]
        phases = (self._phases.get(one.instrument_id, one.phase) for one in views)
        if not views or Phase.CLOSING_AUCTION in phases:  # An administrator can start an auction.
            return False
        return paper_days.never_closes(self._data, [one.symbol for one in views])

    def marked(self, command: OrderCommand) -> OrderCommand:
        """Return the command, with a reason for its rejection if it is for a missing close."""
        request = command.request if isinstance(command, Named) else command
        if isinstance(request, NewLink):  # Only the entry of a link can be for an auction.
            request = request.orders[0]
        if getattr(request, "time_in_force", 0) != _FOR_CLOSE:
            return command
        instrument_id = request.instrument_id if isinstance(request, NewOrder) else 0
        if refusals.is_invalid(command) or not self.never_closes(instrument_id):
            return command
        return refusals.refused(command, RejectReason.NOT_OFFERED)
