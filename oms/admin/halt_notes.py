"""Tells an operator which halts a command ends or leaves, and which kill switches are on.

The operations on phases, days and kill switches use it, and so does the schedule. It is pure.
"""

import shlex
from collections.abc import Iterable
from typing import Final

from oms.admin.names import BLANKS
from oms.messages.enums import HaltRank, Phase
from oms.messages.rule_versions import RULES_LASTING_HALTS
from oms.messages.views import Directory, InstrumentView

HALTS: Final = frozenset((Phase.HALTED, Phase.CANCEL_ONLY))
VENUE_IS_KILLED: Final = (
    "a kill switch is on for the venue; turn it off with `oms admin unkill venue`"
)
_SYMBOLS_SHOWN: Final = 10


def are_lasting(directory: Directory) -> bool:
    return directory.rule_version >= RULES_LASTING_HALTS


def duration(directory: Directory, symbol: str) -> str:
    """Say how long a new halt lasts. `symbol` is written as in the command that ends it."""
    if are_lasting(directory):
        return f"the halt lasts until you end it with `oms admin phase {shlex.quote(symbol)} PHASE`"
    return (
        "the halt ends with the day or the next scheduled change; halts last after"
        f" `oms admin rules {RULES_LASTING_HALTS}`"
    )


def halted(directory: Directory, instrument_id: int = 0) -> list[InstrumentView]:
    """An `instrument_id` of 0 selects all instruments, here and below."""
    selected = _selected(directory, instrument_id)
    return [one for one in selected if one.phase in HALTS and not one.phase_without_kill]


def symbols_of(instruments: Iterable[InstrumentView]) -> str:
    symbols = [one.symbol.strip(BLANKS) for one in instruments]
    more = len(symbols) - _SYMBOLS_SHOWN
    return ", ".join(symbols[:_SYMBOLS_SHOWN]) + (f" and {more:,} more" if more > 0 else "")


def has_killed(directory: Directory, instrument_id: int = 0) -> bool:
    selected = _selected(directory, instrument_id)
    return directory.is_killed or any(one.is_killed for one in selected)


def after_change_of_all(directory: Directory, rank: HaltRank) -> list[str]:
    """Return the notes for a command of this rank that changes the phase of every instrument."""
    notes, instruments = [], halted(directory)
    if kept := [one for one in instruments if one.halt_rank > rank]:
        notes.append(_still_halted(kept))
    ended = [one for one in instruments if one.halt_rank <= rank]
    is_resumption = rank is HaltRank.ALL and len(instruments) == len(_selected(directory, 0))
    if ended and not is_resumption:
        notes.append(f"this ends the halt of {symbols_of(ended)}")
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
    return [_still_halted(instruments)] if instruments else []


def _still_halted(instruments: list[InstrumentView]) -> str:
    advice = "resume it with `oms admin phase SYMBOL CONTINUOUS`, or with an auction"
    return f"trading is still halted in {symbols_of(instruments)}; {advice}"


def _selected(directory: Directory, instrument_id: int) -> list[InstrumentView]:
    return [
        one
        for one in directory.instruments
        if instrument_id in (0, one.instrument_id) and not one.is_delisted
    ]
