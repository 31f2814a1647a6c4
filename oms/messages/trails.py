"""The `trail` of a trailing stop, which is either a distance or a ratio of the best price seen.

Called wherever a trail is entered or shown, and by the reference engine. Commands, events and views
have one number for both. A distance is a price up to PRICE_MAX. A ratio is TRAIL_RATIO_BASE plus
its millionths, which are above 0 and below one. Clients never see that number: each protocol has
separate fields, and gateways pass every distance through `of_distance`.
"""

import re
from typing import Final

from oms.bounds import TRAIL_RATIO_BASE, TRAIL_RATIO_ONE
from oms.messages.decimals import decimal_text, parse_scaled

PERCENT_SCALE: Final = 4  # A millionth is the fourth decimal of a percentage.
PERCENT_RULE: Final = f"must be above 0 and below 100, with at most {PERCENT_SCALE} decimals"
_PERCENT: Final = re.compile(r"[0-9]+(\.[0-9]{0,4}0*)?|\.[0-9]{1,4}0*")


def ratio_of(trail: int) -> int:
    """The ratio in millionths, or 0 if the trail is not a ratio."""
    ratio = trail - TRAIL_RATIO_BASE
    return ratio if 0 < ratio < TRAIL_RATIO_ONE else 0


def distance_at(trail: int, price: int) -> int:
    """The distance that a trail keeps from a market price. A ratio is rounded up."""
    ratio = ratio_of(trail)
    return -(-price * ratio // TRAIL_RATIO_ONE) if ratio else trail


def percent_of(trail: int) -> str:
    """The ratio as a percentage, such as "1.5", or "" if the trail is not a ratio."""
    ratio = ratio_of(trail)
    return decimal_text(ratio, PERCENT_SCALE) if ratio else ""


def of_distance(distance: int) -> int:
    """The trail for a client's distance. One that would be read as a ratio is lowered to the
    nearest number that is not, which the engine still rejects as too large.
    """
    return TRAIL_RATIO_BASE if ratio_of(distance) else distance


def of_ratio(millionths: int) -> int | None:
    """The trail for a ratio, or None if the ratio is not above 0 and below one."""
    return TRAIL_RATIO_BASE + millionths if 0 < millionths < TRAIL_RATIO_ONE else None


def of_percent(percent: str) -> int | None:
    """The trail for a percentage, or None if the text violates PERCENT_RULE."""
    if not _PERCENT.fullmatch(percent):
        return None
    return of_ratio(parse_scaled(percent, PERCENT_SCALE))
