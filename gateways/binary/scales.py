"""Selects the quantity scales that an OUCH client receives after `enable scales`.

Called by `session.py`. Pure. An instrument without a scale is sent only when it has just lost its
scale. Trades do not update the gateway's directory, so a login also reads the prices from a node.
"""

from collections.abc import Iterable
from functools import lru_cache

from oms.gateways.tcp.actions import Action, ReadInstruments
from oms.messages.views import InstrumentView
from oms.venue.link.directory import DirectoryIndex
from oms.wire import extensions
from oms.wire.open_orders import packet


def at_login(directory: DirectoryIndex) -> list[Action]:
    ids, packets = _all_scales(directory)
    return [packets, ReadInstruments(ids)] if ids else [packets]


@lru_cache(1)  # All connections of a gateway share the directory.
def _all_scales(directory: DirectoryIndex) -> tuple[tuple[int, ...], bytes]:
    scaled = [one for one in directory.views.instruments if one.quantity_scale]
    ids = tuple(one.instrument_id for one in scaled)
    return ids, _write(scaled, directory) + packet(extensions.SCALES_END)


@lru_cache(1)
def after_change(*, before: DirectoryIndex, after: DirectoryIndex) -> bytes:
    rows = after.changed_since(before.views).instruments
    return _write((one for one in rows if _differs(one, before)), after)


def after_read(instruments: list[InstrumentView], directory: DirectoryIndex) -> bytes:
    """Return scale packets for the instruments whose price is newer than the directory's.

    An instrument whose scale has changed is skipped, because `after_change` reports it.
    """
    rows = (
        one
        for one in instruments
        if directory.scales.get(one.instrument_id) == (one.price_scale, one.quantity_scale)
    )
    return _write((one for one in rows if _differs(one, directory)), directory)


def _differs(instrument: InstrumentView, directory: DirectoryIndex) -> bool:
    known = directory.views.instruments
    if instrument.instrument_id > len(known):
        return instrument.quantity_scale > 0
    former = known[instrument.instrument_id - 1]
    if instrument.quantity_scale != former.quantity_scale:
        return True
    return instrument.quantity_scale > 0 and _price(instrument) != _price(former)


def _price(instrument: InstrumentView) -> int:
    return instrument.last_price or instrument.reference_price


def _write(instruments: Iterable[InstrumentView], directory: DirectoryIndex) -> bytes:
    return b"".join(
        extensions.write_scale(
            directory.symbols[one.instrument_id].rstrip(),
            scale=one.quantity_scale,
            price=_price(one),
        )
        for one in instruments
    )
