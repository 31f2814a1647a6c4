"""The daily limits of `oms admin set-risk`, and their rows in `oms admin show`. Pure."""

from collections.abc import Collection
from typing import Annotated, Final

import typer

from oms.admin.decimals import to_money, to_text
from oms.cli.admin.administrator import UNSIGNED, usable, wrong
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.enums import DayLimit
from oms.messages.trips import trip_of

DAY_FIELDS: Final = {
    "max-day-loss": DayLimit.LOSS,
    "max-day-value": DayLimit.VALUE,
    "max-day-fills": DayLimit.FILLS,
}
DayLoss = Annotated[
    str | None,
    typer.Option(
        help="The daily limit on realized loss plus fees, in the venue's first currency (0: no"
        " limit)."
    ),
]
DayValue = Annotated[
    str | None,
    typer.Option(
        help="The daily limit on the value of all fills, in the venue's first currency (0: no"
        " limit)."
    ),
]
DayFills = Annotated[
    int | None,
    typer.Option(
        min=0, max=(1 << 63) - 1, help="The daily limit on the number of fills (0: no limit)."
    ),
]


def set_day_limits(
    account_id: int, *, loss: str | None, value: str | None, fills: int | None,
    follow: Collection[str],
) -> ac.SetDayLimits:  # fmt: skip
    """The command for the limits that are not None, and for those named in `follow`.

    It is checked here, because `set-risk` must not apply its other limits and then fail.
    """
    given = zip(DayLimit, (loss, value, fills), strict=True)
    command = ac.SetDayLimits(
        *UNSIGNED,
        account_id,
        fields=sum(bit for bit, limit in given if limit is not None),
        defaults=sum(bit for name, bit in DAY_FIELDS.items() if name in follow),
        max_day_loss=_money(loss, "--max-day-loss"),
        max_day_value=_money(value, "--max-day-value"),
        max_day_fills=fills or 0,
    )
    if command.defaults & (command.fields if account_id else ~0):
        raise wrong(
            "--follow cannot be used here",
            "it does not apply to a limit that is also being set, or to the defaults themselves",
        )
    return command


def _money(text: str | None, option: str) -> int:
    with usable("invalid daily limit"):
        return 0 if text is None else to_money(text, option)


def day_limit_rows(day: views.DayLimitsView, *, has_usage: bool) -> list[tuple[str, str, str]]:
    """The name, value and origin of each daily limit. Only an account has a usage."""
    rows = []
    for name, bit, limit, used in (
        ("daily loss", DayLimit.LOSS, day.max_day_loss, day.day_loss),
        ("daily value", DayLimit.VALUE, day.max_day_value, day.day_value),
        ("daily fills", DayLimit.FILLS, day.max_day_fills, day.day_fills),
    ):
        text = _figure(bit, limit) if limit else "none"
        if limit and has_usage:
            text += f" ({_figure(bit, used)} used)"
        rows.append((name, text, "own" if day.own & bit else "default"))
    return rows


def _figure(bit: DayLimit, amount: int) -> str:
    return f"{amount:,}" if bit is DayLimit.FILLS else to_text(amount)


def trip_line(account: views.AccountView) -> str:
    """Describe the account's trip with its figures. The text is empty if there is no trip."""
    trip = trip_of(account)
    return "" if trip is None else f"tripped to close-only by a daily limit: {trip.figures}"
