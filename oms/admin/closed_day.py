"""The warning for a split, dividend or delisting between two trading days. Pure."""

from typing import Final

from oms.messages import views
from oms.messages.rule_versions import RULES_CARRIED_REPORTS

CLOSED_DAY_WARNING: Final = (
    "warning: no trading day is open, and the next day restarts all sequence numbers, so FIX and"
    " OUCH clients that stay logged out until then receive no report of their changed or canceled"
    " orders; ask them to check their open orders, and next time start the day first"
)


def closed_day_notes(directory: views.Directory) -> tuple[str, ...]:
    are_delivered = directory.is_day_open or directory.rule_version >= RULES_CARRIED_REPORTS
    return () if are_delivered else (CLOSED_DAY_WARNING,)
