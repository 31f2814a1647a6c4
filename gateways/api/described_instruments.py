"""Reuses an instrument's description for as long as nothing in it has changed.

`markets.py` calls this module, which does no IO. Programs poll the list of all instruments, of
which few change between two requests. At most one description is kept for each instrument.
"""

from msgspec.structs import replace

from oms.gateways.api import describe
from oms.gateways.api.names import Names
from oms.gateways.api.schema import contract as c
from oms.messages.views import InstrumentView


class DescribedInstruments:
    """The latest description of each instrument, with the values from which it was derived."""

    def __init__(self) -> None:
        self._known: dict[int, tuple[object, c.Instrument]] = {}

    def describe(
        self,
        view: InstrumentView,
        names: Names,
        top: tuple[int, int],
        *,
        phase: int,
        last_price: int,
    ) -> c.Instrument:
        """Describe an instrument with this phase and these prices, instead of the view's."""
        number = view.instrument_id
        ticks, currency = names.ticks.get(view.tick_table), names.currencies.get(view.currency_id)
        source = view, phase, last_price, top, ticks, currency, names.label(number)
        known = self._known.get(number)
        if known is None or known[0] != source:
            current = replace(view, phase=phase, last_price=last_price)
            known = self._known[number] = source, describe.instrument(current, names, top)
        return known[1]
