"""One trading day after the other."""

from oms.local.venue import LocalVenue


def roll(venue: LocalVenue) -> str:
    """What the administrator does between two days; returns the new one's name."""
    venue.administrator.end_day()
    venue.administrator.start_day()
    venue.administrator.set_phase("all", "CONTINUOUS")
    return str(venue.wait_equal()[0].trading_date)
