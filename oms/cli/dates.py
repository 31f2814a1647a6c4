"""Trading dates as people write them: 2026-12-22 or 20261222."""

from datetime import UTC, datetime

from oms.errors import InvalidArgument

_FORMS = ("%Y-%m-%d", "%Y%m%d")
_DIGITS = 8


def trading_date(text: str) -> int:
    """Read a date as the number yyyymmdd. Raises: SettingsError."""
    for form in _FORMS:
        try:
            day = datetime.strptime(text, form).replace(tzinfo=UTC)
        except ValueError:
            continue
        if len(text.replace("-", "")) == _DIGITS:  # strptime takes 2026-1-2 and 202612 1, too
            return int(f"{day:%Y%m%d}")
    raise InvalidArgument(
        what=f"{text!r} is not a valid date",
        why="a date must be a calendar day in the form 2026-12-22 or 20261222",
        do="correct the date; nothing was changed",
        read="docs/administration.md, Start the next trading day",
    )


def date_text(date: int) -> str:
    """Write the date yyyymmdd as 2026-12-22; 0: empty."""
    return f"{date // 10_000}-{date // 100 % 100:02d}-{date % 100:02d}" if date else ""
