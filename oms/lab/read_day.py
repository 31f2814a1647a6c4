"""Makes a recorded day from recordings, or from the log of a venue. Called by `Market.day`."""

from pathlib import Path
from typing import Final

import msgspec
import numpy as np

from oms._core.engine import Tape
from oms.admin.samples import GUEST, GUEST_FIRM, replay_config
from oms.config import VenueConfig
from oms.lab.day_venue import DayInstrument
from oms.lab.market import number_of
from oms.lab.past import Past, is_log, moment_of
from oms.lab.recorded import RecordedDay
from oms.lab.tape import INSTRUMENT_ID, SESSION_ID, play_alone, tape_of
from oms.lab.undisturbed import Undisturbed
from oms.lab.venue import GATEWAY_ID, START_NS, Venue, open_venue
from oms.messages.commands import Login
from oms.replay import recording, synthetic
from oms.replay.own_venue import with_us_equity_ticks

SYMBOL: Final = "AAPL"  # for files without a symbol
MADE_UP: Final = 20_000  # generated messages without a file
BEFORE_NS: Final = 1_000_000_000  # the market opens so long before the first message
_DAY_NS: Final = 86_400_000_000_000


def read_day(
    path: Path | str | None,
    *,
    symbol: str | None = None,
    latency_ms: float | tuple[float, float] = 0.0,
    at: str | None = None,
) -> RecordedDay:
    if path is not None and is_log(Path(path)):
        return _read_log(Path(path), symbol, latency_ms, at)
    if path is None:
        recorded = recording.Recording(synthetic.generate(1, MADE_UP))
    else:
        recorded = recording.read(Path(path), symbol=symbol)
    config = _two_traders(recorded.symbol or symbol or SYMBOL)
    venue = open_venue(config, opens_ns(recorded))
    tape = join(venue, recorded)
    if at is not None:
        venue.tape = tape
        between = (tape.next_ns, closes_ns(recorded))
        venue.wait(moment_of(at, _midnight_ns(recorded), between) - venue.now_ns)
    instrument = DayInstrument(INSTRUMENT_ID, config.instruments[0].symbol, 100, 0)
    undisturbed = Undisturbed(venue.engine.snapshot(), tape.copy())
    return RecordedDay(venue, tape, config, latency_ms, (instrument,), undisturbed)


def opens_ns(recorded: recording.Recording) -> int:
    midnight_ns = _midnight_ns(recorded)
    return max(midnight_ns, midnight_ns + int(recorded.messages["time_ns"][0]) - BEFORE_NS)


def closes_ns(recorded: recording.Recording) -> int:
    return _midnight_ns(recorded) + int(recorded.messages["time_ns"].max())


def join(venue: Venue, recorded: recording.Recording) -> Tape:
    """Log in the sender of the recorded orders; returns the recording as a tape."""
    venue.submit([Login(SESSION_ID, venue.next_number(), GATEWAY_ID)])
    entries, marks = tape_of(recorded.messages, _midnight_ns(recorded))
    return Tape(entries.view(np.uint8), marks.view(np.uint8), INSTRUMENT_ID)


def _midnight_ns(recorded: recording.Recording) -> int:
    return recorded.midnight_ns or START_NS - START_NS % _DAY_NS


def _read_log(
    path: Path, symbol: str | None, latency_ms: float | tuple[float, float], at: str | None
) -> RecordedDay:
    """A venue's own day. A first run without the strategy finds what its orders had left."""
    past = Past(path)
    venue, tape = past.open(past.first_ns if at is None else past.moment_ns(at))
    instruments = venue.directory.instruments
    number = number_of(symbol, instruments, "instrument") if symbol else 1
    alone = play_alone(venue.engine.snapshot(), Tape(past.data, b"", number, tape.at))
    tape = Tape(past.data, alone.marks.view(np.uint8), number, tape.at)
    tape.end = alone.end
    config = VenueConfig(instruments=[], participants=[], accounts=[], users=[])
    view = venue.directory.views.instruments[number - 1]
    instrument = DayInstrument(
        number, view.symbol.strip("\0 "), view.tick_size, view.quantity_scale
    )
    undisturbed = Undisturbed(venue.engine.snapshot(), tape.copy(), alone)
    return RecordedDay(venue, tape, config, latency_ms, (instrument,), undisturbed)


def _two_traders(symbol: str) -> VenueConfig:
    """A venue with the recording's trader and a guest with the same means."""
    config = with_us_equity_ticks(replay_config(symbol=symbol, account_count=1))
    mine = msgspec.structs.replace(config.accounts[0], firm=GUEST_FIRM, participant=GUEST)
    guest = msgspec.structs.replace(
        config.users[0], name=GUEST, participant=GUEST, accounts=[GUEST_FIRM]
    )
    return msgspec.structs.replace(
        config,
        participants=[*config.participants, GUEST],
        accounts=[*config.accounts, mine],
        users=[*config.users, guest],
    )
