"""Stores the instruments' phases before a schedule with UNCHANGED ends the day.

The end of a day closes every instrument, so a process that restarts during the change of day could
not otherwise find the phases. Without the file, a new day stays in PRE_OPEN, and nothing trades.
"""

from pathlib import Path

import msgspec

from oms.messages.enums import Phase
from oms.messages.views import Directory, InstrumentView
from oms.runtime.atomic_files import write_whole


class _Content(msgspec.Struct, frozen=True):
    trading_date: int  # The day that is to begin with these phases.
    phases: dict[int, Phase]


def lasting_phase(phase: int, *, is_timed: bool) -> Phase:
    """Return the phase, or the one that follows if it is an auction that ends by itself."""
    if not is_timed:
        return Phase(phase)
    return Phase.CLOSED if phase == Phase.CLOSING_AUCTION else Phase.CONTINUOUS


def own_phase(instrument: InstrumentView) -> Phase:
    """Return the phase that the instrument has apart from any kill switch."""
    return Phase(instrument.phase_without_kill or instrument.phase)


def lasting_phases(directory: Directory) -> dict[int, Phase]:
    return {
        one.instrument_id: Phase(one.phase_after_auction)
        if one.phase_after_auction
        else lasting_phase(own_phase(one), is_timed=one.has_auction_end)
        for one in directory.instruments
    }


def delayed_phases(directory: Directory) -> dict[int, Phase]:
    """Return the phases that an extension or a volatility auction delays, by instrument ID."""
    return {
        one.instrument_id: Phase(one.phase_after_auction or Phase.CONTINUOUS)
        for one in directory.instruments
        if one.phase_after_auction or own_phase(one) is Phase.VOLATILITY_AUCTION
    }


class KeptPhases:
    """The file `timetable.phases`, beside the schedule."""

    def __init__(self, schedule: Path) -> None:
        self._path = schedule.with_suffix(".phases")

    def save(self, phases: dict[int, Phase], trading_date: int) -> None:
        """Raises: OSError."""
        write_whole(self._path, msgspec.json.encode(_Content(trading_date, phases)))

    def postpone(self, *, last_date: int, next_date: int) -> None:
        """Give the next day the phases of a day that an outage has skipped. Raises: OSError."""
        found = self._read()
        if last_date < found.trading_date != next_date:
            self.save(found.phases, next_date)

    def load(self, trading_date: int) -> dict[int, Phase]:
        """Return the phases for this day by instrument ID, or none."""
        found = self._read()
        return found.phases if found.trading_date == trading_date else {}

    def _read(self) -> _Content:
        try:
            return msgspec.json.decode(self._path.read_bytes(), type=_Content)
        except FileNotFoundError, msgspec.DecodeError:
            return _Content(0, {})
