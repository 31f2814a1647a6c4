"""One trading day after the other."""

import time

from oms.admin.session import AdminRejected
from oms.local.venue import LocalVenue
from oms.messages.reasons import RejectReason


def roll(venue: LocalVenue) -> str:
    """What the administrator does between two days; returns the new one's name."""
    venue.administrator.end_day()
    while True:
        try:
            venue.administrator.start_day()
            break
        except AdminRejected as refused:  # the last orders go
            if refused.reason != RejectReason.WRONG_DAY:
                raise
            time.sleep(0.05)
    venue.administrator.set_phase("all", "CONTINUOUS")
    return str(venue.wait_equal()[0].trading_date)
