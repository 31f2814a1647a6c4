"""Converts recordings to a prepared day: reads them, writes their tape, and replays it once.

The result depends only on the arguments of `convert_day`, which is why it can be cached.
"""

import os
from collections.abc import Mapping, Sequence
from operator import is_
from pathlib import Path
from typing import Final

import msgspec
import numpy as np

from oms.admin.trading_day import date_of, trading_day
from oms.bounds import SYMBOL_BYTES_MAX
from oms.lab.backtest.comparison import compare
from oms.lab.backtest.day_arguments import (
    check_symbols,
    increments_for,
    invalid,
    is_by_symbol,
    options_for,
)
from oms.lab.backtest.day_tape import tape_of
from oms.lab.backtest.day_venue import Listing, list_instrument
from oms.lab.backtest.prepared_day import PreparedDay, VenuePlan
from oms.lab.backtest.start import has_market_zone
from oms.lab.backtest.timeline import timelines_of
from oms.lab.venue import START_NS
from oms.replay import recording, synthetic
from oms.replay.dating import place_on
from oms.replay.lobster import NS
from oms.replay.progress import Bar
from oms.replay.recording import Recording
from oms.replay.rescaling import with_increments
from oms.replay.tables.frames import Frame, is_frame

SYMBOL: Final = "AAPL"  # for files without a symbol
MADE_UP: Final = 20_000  # generated messages without a file
BEFORE_NS: Final = NS  # the market opens so long before the first message

Source = Path | str | Frame | None


def convert_day(
    source: Source | Mapping[str, Source], bar: Bar, *, symbol: str | Sequence[str] | None = None,
    time_zone: str | None = None, **options: object,
) -> PreparedDay:  # fmt: skip
    """The arguments are those of `Market.day`. Raises: InvalidArgument."""
    given = _read(source, symbol, time_zone, bar, options)
    recordings = _on_one_day(_by_venue_symbol(given))
    listings = [
        list_instrument(
            recorded,
            number,
            name,
            increments_for(key, options),
            names=[name, recorded.named or name] if key is None else [key],
        )
        for number, (key, (name, recorded)) in enumerate(
            zip(given, recordings.items(), strict=True), 1
        )
    ]
    knows_zone = bool(time_zone) or has_market_zone(list(recordings.values()))
    return _prepared(listings, bar, knows_zone=knows_zone)


def _read(
    source: Source | Mapping[str, Source], symbol: str | Sequence[str] | None,
    time_zone: str | None, bar: Bar, options: Mapping[str, object],
) -> dict[str | None, Recording]:  # fmt: skip
    """The recordings by the symbol that was given for each, if any.

    A file that is named for several symbols with the same options is read once.
    """
    if is_by_symbol(source):
        if symbol is not None:
            raise invalid("the keys of the dictionary are the symbols", "omit symbol=")
        sources: dict[str, object] = dict(source)
    elif symbol is None:
        (one,) = _read_source(source, [None], time_zone, bar, options, 1)
        names = [_name_of(one, None), one.named or SYMBOL, SYMBOL]
        check_symbols(options, dict.fromkeys(names))
        for name, value in options.items():
            if is_by_symbol(value) and len(value) > 1:
                raise invalid(f"{name}= has several values for one instrument", "give one value")
        return {None: one}
    else:
        sources = dict.fromkeys([symbol] if isinstance(symbol, str) else symbol, source)
    if not sources:
        raise invalid("no instrument was given", "name at least one symbol")
    check_symbols(options, sources)
    chosen = {name: options_for(name, options) for name in sources}
    found: dict[str, Recording] = {}
    for name, own in sources.items():
        if name not in found:
            names = [
                other for other in sources
                if other == name
                or (
                    _is_same(sources[other], own)
                    and all(map(is_, chosen[other], chosen[name], strict=True))
                )
            ]  # fmt: skip
            several = _read_source(own, names, time_zone, bar, options, len(found) + 1)
            found.update(zip(names, several, strict=True))
    return {name: found[name] for name in sources}


def _by_venue_symbol(given: Mapping[str | None, Recording]) -> dict[str, Recording]:
    named = {_name_of(recorded, symbol): recorded for symbol, recorded in given.items()}
    if len(named) < len(given):
        why = f"two symbols are the same when shortened to {SYMBOL_BYTES_MAX} characters"
        raise invalid(why, "rename one of the instruments in its data")
    return named


def _read_source(
    source: object, symbols: Sequence[str | None], time_zone: str | None, bar: Bar,
    arguments: Mapping[str, object], seed: int,
) -> list[Recording]:  # fmt: skip
    options = options_for(symbols[0], arguments)
    increments = [increments_for(symbol, arguments) for symbol in symbols]
    if source is None:
        if given := [name for name, value in options._asdict().items() if value is not None]:
            raise invalid(f"{given[0]}= applies only to a file", "give a file, or omit it")
        zone = recording.known_zone(time_zone)
        generated = Recording(
            synthetic.generate(seed, MADE_UP), time_zone=zone, has_market_zone=True
        )
        return [with_increments(generated, increments[0], "the generated day")]
    return recording.read_several(
        _data_of(source),
        symbols,
        options,
        time_zone=time_zone,
        bar=bar,
        keeps_passed=True,
        increments=increments,
    )


def _data_of(source: object) -> Path | Frame:
    if is_frame(source):
        return source
    if isinstance(source, str | os.PathLike):
        return Path(source)
    why = f"the recording has the type {type(source).__name__}"
    raise invalid(why, "give the path of a file, a DataFrame or a dictionary of arrays")


def _is_same(one: object, other: object) -> bool:
    paths = [Path(path) for path in (one, other) if isinstance(path, str | os.PathLike)]
    return len(paths) == 2 and paths[0] == paths[1]


def _name_of(recorded: Recording, symbol: str | None) -> str:
    """A reader that has selected by `symbol` may have shortened it."""
    return _checked(
        _usable(symbol) or recorded.symbol or symbol or _usable(recorded.named) or SYMBOL
    )


def _usable(symbol: object) -> str | None:
    is_valid = isinstance(symbol, str) and symbol.isascii() and symbol.isprintable()
    return str(symbol) if is_valid and 0 < len(str(symbol).strip()) <= SYMBOL_BYTES_MAX else None


def _checked(symbol: str) -> str:
    if _usable(symbol) is None:
        why = f"the symbol {symbol!r} does not have 1 to {SYMBOL_BYTES_MAX} ASCII characters"
        raise invalid(why, "give the instrument a shorter symbol")
    return symbol


def with_dates(recordings: Sequence[Recording]) -> list[Recording]:
    """Give the recordings without a date that of the first one with a date, or a default."""
    dated = [one for one in recordings if one.midnight_ns]
    now_ns, zone = (dated[0].midnight_ns, dated[0].time_zone) if dated else (START_NS, "UTC")
    date = date_of(trading_day(now_ns, zone)[0])
    return [
        msgspec.structs.replace(
            one, midnight_ns=one.midnight_ns or place_on(date, one, one.time_zone)
        )
        for one in recordings
    ]


def _on_one_day(recordings: dict[str, Recording]) -> dict[str, Recording]:
    """The recordings with dates. Raises: InvalidArgument if they do not fit together."""
    found = dict(zip(recordings, with_dates(list(recordings.values())), strict=True))
    (first_name, first), *others = found.items()
    for name, one in others:
        if not recording.are_of_one_day(first, one):
            why = f"{first_name} and {name} were recorded on different days"
            raise invalid(why, "use recordings of the same day")
    scaled = recording.in_common_units(list(found.values()))
    if scaled is None:
        why = f"the prices and quantities of {', '.join(found)} need different scales"
        raise invalid(why, "state larger lots with lot=, or backtest the instruments separately")
    return dict(zip(found, scaled, strict=True))


def _prepared(listings: list[Listing], bar: Bar, *, knows_zone: bool) -> PreparedDay:
    spans = [(one.recorded.midnight_ns, one.recorded.messages["time_ns"]) for one in listings]
    tape, counts = tape_of(listings, bar=bar)
    plan = VenuePlan(
        listed=tuple(one.listed for one in listings),
        units=listings[0].recorded.units,
        time_zone=listings[0].recorded.time_zone,
        opens_ns=min(midnight + max(0, int(times[0]) - BEFORE_NS) for midnight, times in spans),
    )
    venue, _ = plan.open(fees={})
    alone, agreements = compare(venue.engine.snapshot(), tape.copy(), listings, counts, bar=bar)
    return PreparedDay(
        plan=plan,
        steps=np.asarray(tape.entries),
        first_ns=min(midnight + int(times[0]) for midnight, times in spans),
        last_ns=max(one.recorded.end_ns for one in listings),
        alone=alone,
        agreements=agreements,
        timelines=timelines_of(tape, listings),
        knows_zone=knows_zone,
    )
