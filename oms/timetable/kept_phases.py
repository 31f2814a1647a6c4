"""Stores the instruments' phases before a schedule with UNCHANGED ends the day.

The end of a day closes every instrument, so a process that restarts during the change of day could
not otherwise find the phases. Without the file, a new day stays in PRE_OPEN, and nothing trades.
"""

from pathlib import Path

import msgspec

from oms.messages.enums import Phase
from oms.messages.views import Directory
from oms.runtime.atomic_files import write_whole


class _Content(msgspec.Struct, frozen=True):
    trading_date: int  # The day that is to begin with these phases.
    phases: dict[int, Phase]


class KeptPhases:
    """The file `timetable.phases`, beside the schedule."""

    def __init__(self, schedule: Path) -> None:
        self._path = schedule.with_suffix(".phases")

    def save(self, directory: Directory, trading_date: int) -> None:
        """An auction that would end by itself counts as continuous trading. Raises: OSError."""
        phases = {
            one.instrument_id: Phase.CONTINUOUS if one.has_auction_end else Phase(one.phase)
            for one in directory.instruments
        }
        write_whole(self._path, msgspec.json.encode(_Content(trading_date, phases)))

    def load(self, trading_date: int) -> dict[int, Phase]:
        """Return the phases for this day by instrument ID, or none."""
        try:
            found = msgspec.json.decode(self._path.read_bytes(), type=_Content)
        except FileNotFoundError, msgspec.DecodeError:
            return {}
        return found.phases if found.trading_date == trading_date else {}
