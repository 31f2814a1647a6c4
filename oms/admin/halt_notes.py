"""Tells an operator which halts a command ends, and which instruments a kill switch holds.

The operations on phases, days and kill switches use it, and so does the schedule. It is pure.
"""

from collections.abc import Iterable
from typing import Final

from oms.admin.names import BLANKS
from oms.messages.enums import Phase
from oms.messages.rule_versions import RULES_LESS_RISK
from oms.messages.views import Directory, InstrumentView

HALTS: Final = frozenset((Phase.HALTED, Phase.CANCEL_ONLY))
HALT_IS_TEMPORARY: Final = (
    "a halt ends with the day or the next scheduled change; `oms admin kill` lasts beyond both"
)
VENUE_IS_KILLED: Final = (
    "a kill switch is on for the venue; turn it off with `oms admin unkill venue`"
)
_SYMBOLS_SHOWN: Final = 10


def halted(directory: Directory, instrument_id: int = 0) -> list[InstrumentView]:
    """An `instrument_id` of 0 selects all instruments, here and below."""
    return [one for one in _selected(directory, instrument_id) if one.phase in HALTS]


def symbols_of(instruments: Iterable[InstrumentView]) -> str:
    symbols = [one.symbol.strip(BLANKS) for one in instruments]
    more = len(symbols) - _SYMBOLS_SHOWN
    return ", ".join(symbols[:_SYMBOLS_SHOWN]) + (f" and {more:,} more" if more > 0 else "")


def is_held(directory: Directory, instrument: InstrumentView) -> bool:
    """Whether a kill switch keeps a phase change from trading the instrument's orders."""
    is_killed = directory.is_killed or instrument.is_killed
    return is_killed and directory.rule_version >= RULES_LESS_RISK


def held(directory: Directory, instrument_id: int = 0) -> list[InstrumentView]:
    return [
        one
        for one in _selected(directory, instrument_id)
        if is_held(directory, one) and one.phase != Phase.CONTINUOUS
    ]


def ended_halts(directory: Directory) -> list[str]:
    """Return the notes for a command that changes the phase of every instrument."""
    notes, instruments = [], halted(directory)
    if free := [one for one in instruments if not is_held(directory, one)]:
        advice = "to keep an instrument from trading, run `oms admin kill instrument SYMBOL`"
        notes.append(f"this ends the halt of {symbols_of(free)}; {advice}")
    if killed := [one for one in instruments if is_held(directory, one)]:
        if directory.is_killed:
            notes.append("halts can end, but the venue's kill switch stays on")
        else:
            notes.append(f"the halt of {symbols_of(killed)} can end, but the kill switch stays on")
    return notes


def still_killed(directory: Directory, instrument_id: int = 0) -> list[str]:
    notes = [VENUE_IS_KILLED] if directory.is_killed else []
    return notes + killed_instruments(directory, instrument_id)


def killed_instruments(directory: Directory, instrument_id: int = 0) -> list[str]:
    killed = [one for one in _selected(directory, instrument_id) if one.is_killed]
    if not killed:
        return []
    advice = "turn it off with `oms admin unkill instrument SYMBOL`"
    return [f"a kill switch is on for {symbols_of(killed)}; {advice}"]


def still_halted(directory: Directory, instrument_id: int = 0) -> list[str]:
    instruments = halted(directory, instrument_id)
    if not instruments:
        return []
    advice = "resume it with `oms admin phase SYMBOL CONTINUOUS`, or with an auction"
    return [f"trading is still halted in {symbols_of(instruments)}; {advice}"]


def _selected(directory: Directory, instrument_id: int) -> list[InstrumentView]:
    return [
        one
        for one in directory.instruments
        if instrument_id in (0, one.instrument_id) and not one.is_delisted
    ]
