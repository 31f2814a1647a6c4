"""One trading day after the other."""

import time

from oms.admin.session import AdminRejected
from oms.cli.admin import day, trading
from oms.local.venue import LocalVenue
from oms.messages.reasons import RejectReason


def roll(venue: LocalVenue) -> str:
    """What the administrator does between two days; returns the new one's name."""
    day.day_end(venue.folder.path)
    while True:
        try:
            day.day_start(venue.folder.path)
            break
        except AdminRejected as refused:  # the last orders go
            if refused.reason != RejectReason.WRONG_DAY:
                raise
            time.sleep(0.05)
    trading.phase("all", "CONTINUOUS", venue.folder.path)
    return str(venue.wait_equal()[0].trading_date)
