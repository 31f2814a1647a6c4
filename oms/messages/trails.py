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

PERCENT_SCALE: Final = 4  # A ratio is stored in millionths, which is four decimals of a percentage.
PERCENT_RULE: Final = f"must be above 0 and below 100, with at most {PERCENT_SCALE} decimals"
_PERCENT: Final = re.compile(r"[0-9]+(\.[0-9]{0,4}0*)?|\.[0-9]{1,4}0*")


def ratio_of(trail: int) -> int:
    """Return a trailing stop's ratio in millionths, or 0 if `trail` encodes a distance."""
    ratio = trail - TRAIL_RATIO_BASE
    return ratio if 0 < ratio < TRAIL_RATIO_ONE else 0


def distance_at(trail: int, price: int) -> int:
    """Return the distance that a trailing stop keeps from the market price `price`.

    A distance that is computed from a ratio is rounded up.
    """
    ratio = ratio_of(trail)
    return -(-price * ratio // TRAIL_RATIO_ONE) if ratio else trail


def percent_of(trail: int) -> str:
    """Return a trailing stop's ratio as a percentage such as "1.5", or "" for a distance."""
    ratio = ratio_of(trail)
    return decimal_text(ratio, PERCENT_SCALE) if ratio else ""


def of_distance(distance: int) -> int:
    """Encode a trailing stop's price distance, as a client has sent it, as a `trail` value.

    A distance so large that it would be read as a ratio is lowered to TRAIL_RATIO_BASE, which the
    engine still rejects as too large.
    """
    return TRAIL_RATIO_BASE if ratio_of(distance) else distance


def of_ratio(millionths: int) -> int | None:
    """Encode a trailing stop's ratio as a `trail`. Return None unless it is between 0 and 100%."""
    return TRAIL_RATIO_BASE + millionths if 0 < millionths < TRAIL_RATIO_ONE else None


def of_percent(percent: str) -> int | None:
    """Encode a trailing stop's percentage as a `trail`. Return None if it violates PERCENT_RULE."""
    if not _PERCENT.fullmatch(percent):
        return None
    return of_ratio(parse_scaled(percent, PERCENT_SCALE))
