"""Trading dates as people write them: 2026-12-22 or 20261222."""

from oms.admin.trading_day import parse_date
from oms.errors import InvalidArgument


def trading_date(text: str) -> int:
    """Read a date as the number yyyymmdd. Raises: SettingsError."""
    try:
        return parse_date(text)
    except ValueError as error:
        raise InvalidArgument(
            what=f"{text!r} is not a valid date",
            why=str(error),
            do="correct the date; nothing was changed",
            read="docs/trading-days.md, Start the next trading day",
        ) from error
