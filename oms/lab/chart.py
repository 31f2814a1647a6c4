"""Draws a market's day: the price, and one account's trades and position."""

from collections.abc import Iterator
from itertools import accumulate
from typing import Final

from oms.errors import InvalidArgument
from oms.lab.day_clock import DayClock
from oms.lab.drawing import (
    LEFT,
    WIDTH,
    across,
    anchor_of,
    down,
    grid,
    line,
    round_values,
    svg,
    time_axis,
)
from oms.lab.venue import Venue
from oms.messages.enums import EventKind, Side
from oms.venue.history.amount_texts import AmountTexts
from oms.venue.history.log_header import Description

_PRICE: Final = (260, 4)  # height and top
_POSITION: Final = (90, 290)
_BOTTOM: Final = 392
_LONG_NS: Final = 3_600_000_000_000  # a longer axis has hours and minutes
_STYLE: Final = (
    "<style>svg{background:#fff;font:12px sans-serif}text{fill:#555}.grid{stroke:#ddd}"
    ".line{fill:none;stroke:#999}.position{stroke:#36c;stroke-width:2}.buy{fill:#2a7}"
    ".sell{fill:#d43}</style>"
)


def draw(venue: Venue, instrument_id: int, account_id: int, description: Description) -> str:
    """An SVG of the trading day. Raises: SettingsError (nothing was traded)."""
    records, midnight_ns = venue.events.records(), venue.directory.midnight_ns
    records = records[
        (records["instrument_id"] == instrument_id) & (records["timestamp_ns"] > midnight_ns)
    ]
    trades = records[records["kind"] == int(EventKind.TRADE)]
    if not len(trades):
        raise InvalidArgument(
            what="cannot draw the chart",
            why="the instrument has no trades on this trading day",
            do="choose another symbol, or draw the chart after the first trade",
            read="docs/lab.md, Draw a chart",
        )
    is_fill = records["kind"] == int(EventKind.ORDER_EXECUTED)
    fills = records[is_fill & (records["account_id"] == account_id)]
    instruments = venue.engine.directory().instruments
    scale = next(one.quantity_scale for one in instruments if one.instrument_id == instrument_id)
    texts, clock = (
        AmountTexts.of(scale, description.units),
        DayClock(midnight_ns, description.time_zone),
    )

    first_ns, last_ns = int(trades["timestamp_ns"][0]), venue.now_ns
    is_long = last_ns - first_ns > _LONG_NS
    origin_ns, unit_ns = (midnight_ns, 60e9) if is_long else (first_ns, 1e9)
    span = (first_ns - origin_ns) / unit_ns, (last_ns + 1 - origin_ns) / unit_ns
    x, prices = across(*span), trades["price"]
    levels = round_values(float(prices.max()), float(prices.min()))
    y = down(levels[-1], *_PRICE, least=levels[0])
    at = [x(time) for time in ((fills["timestamp_ns"] - origin_ns) / unit_ns).tolist()]
    signed = [int(one["qty"]) * (1 if one["side"] == Side.BUY else -1) for one in fills]
    has = [0, *accumulate(signed)]
    shares = round_values(float(max(*has, 1)), float(min(has)))
    below = down(shares[-1], *_POSITION, least=shares[0])

    def time_of_day(minutes: float) -> str:
        shown = clock.reading(midnight_ns + round(minutes * unit_ns))
        return f"{shown.hour}:{shown.minute:02}"

    def parts() -> Iterator[str]:
        yield _STYLE
        yield from grid(y, levels, LEFT, text=lambda price: texts.price(round(price)))
        yield from grid(below, shares, LEFT, text=lambda qty: texts.quantity(round(qty)))
        times = ((trades["timestamp_ns"] - origin_ns) / unit_ns).tolist()
        drawn = {
            round(x(time)): y(price) for time, price in zip(times, prices.tolist(), strict=True)
        }
        yield from line(list(drawn.items()), WIDTH, "price")
        for place, price, qty in zip(at, fills["price"].tolist(), signed, strict=True):
            side = "buy" if qty > 0 else "sell"
            yield f'<circle class="{side}" cx="{place:.1f}" cy="{y(price):.1f}" r="3"/>'
        steps = [(place, below(one)) for nth, place in enumerate(at) for one in has[nth : nth + 2]]
        yield from line([(LEFT, below(0)), *steps, (x(span[1]), below(has[-1]))], WIDTH, "position")
        marks = clock.dated_marks(first_ns, last_ns)
        for time_ns, label in marks.items():
            place = x((time_ns - origin_ns) / unit_ns)
            yield (
                f'<text class="tick" x="{place:.1f}" y="{_BOTTOM + 8}" '
                f'text-anchor="{anchor_of(label, place)}">{label}</text>'
            )
        if not marks:
            yield from time_axis(x, *span, _BOTTOM, time_of_day if is_long else None)

    drawing = svg(WIDTH, _BOTTOM + 12, list(parts()), "Price, fills and position")
    return drawing.replace("<svg ", '<svg xmlns="http://www.w3.org/2000/svg" ', 1)
