"""Makes the parts of a recorded day from the log of a venue or a market."""

from collections.abc import Sequence
from pathlib import Path

import numpy as np
from msgspec.structs import asdict

from oms._core.engine import Tape
from oms.lab.backtest.day_arguments import invalid
from oms.lab.backtest.day_parts import DayParts
from oms.lab.backtest.day_venue import DayInstrument
from oms.lab.backtest.terms import Terms
from oms.lab.backtest.undisturbed import Undisturbed
from oms.lab.lookup import number_of
from oms.lab.past import Past
from oms.lab.tape import play_alone
from oms.lab.wire import read_latency
from oms.replay.units import USUAL_DECIMALS, Units


def read_log(
    path: Path,
    symbol: str | Sequence[str] | None,
    latency_ms: float | tuple[float, float],
    at: str | None,
) -> DayParts:
    """A venue's own day. A first run without the strategy finds what its orders had left."""
    if not (symbol is None or isinstance(symbol, str)):
        why = "the report for the log of a venue covers one instrument"
        raise invalid(why, "give one symbol; a client can still trade all instruments of the log")
    past = Past(path)
    moment_ns = past.first_ns if at is None else past.moment_ns(at)
    venue, tape = past.open(max(moment_ns - read_latency(latency_ms).back_ns, past.first_ns))
    number = number_of(symbol, venue.directory.instruments, "instrument") if symbol else 1
    alone = play_alone(venue.engine.snapshot(), Tape(past.data, b"", number, tape.at))
    tape = Tape(past.data, alone.marks.view(np.uint8), number, tape.at)
    tape.end = alone.end
    saved = past.description
    view = venue.directory.views.instruments[number - 1]
    name = view.symbol.strip("\0 ")
    instrument = DayInstrument(number, name, view.tick_size, view.quantity_scale)
    undisturbed = Undisturbed(alone, number, venue.now_ns, alone.end_ns, moment_ns)
    start_ns = max(moment_ns, venue.now_ns + read_latency(latency_ms).back_ns)
    venue.lag(venue.now_ns - start_ns)  # The day sets its clock back again by that delay.
    units = Units(USUAL_DECIMALS - view.quantity_scale, view.quantity_scale)
    if saved.units is not None:
        units = Units(**asdict(saved.units))
    terms = tuple(Terms(**asdict(one)) for one in saved.terms if one.symbol == name)
    return DayParts(
        venue,
        tape,
        past.config,
        latency_ms,
        (instrument,),
        undisturbed,
        units,
        terms,
        description=saved,
    )
