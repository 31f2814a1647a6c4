"""The warning for a split, dividend or delisting between two trading days. Pure."""

from typing import Final

from oms.messages import views

CLOSED_DAY_WARNING: Final = (
    "warning: no trading day is open, and the next day restarts all sequence numbers, so FIX and"
    " OUCH clients that stay logged out until then receive no report of their changed or canceled"
    " orders; ask them to check their open orders, and next time start the day first"
)


def closed_day_notes(directory: views.Directory) -> tuple[str, ...]:
    return () if directory.is_day_open else (CLOSED_DAY_WARNING,)
