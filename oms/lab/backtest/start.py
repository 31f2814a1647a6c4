"""The time at which a backtest starts, and the warning about its time zone. Pure."""

from datetime import datetime
from typing import NamedTuple

from oms.admin.trading_day import NS, zone
from oms.lab.day_clock import has_offset
from oms.replay.conversions import NEW_YORK


class Start(NamedTuple):
    """The time of `at`, or else that of the first message."""

    time_ns: int
    warnings: tuple[str, ...] = ()


def utc_warnings(at: str, time_ns: int) -> list[str]:
    """Warn that `at` was read as UTC, although the data is that of a US stock."""
    if has_offset(at):
        return []
    local = datetime.fromtimestamp(time_ns // NS, zone(NEW_YORK))
    text = (
        f'at="{at}" was read as UTC, which is {local:%H:%M} in New York; give '
        f'time_zone="{NEW_YORK}" or time_zone="UTC" to state the zone of at= and of any times '
        "without a zone"
    )
    return [text]
