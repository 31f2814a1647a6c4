"""The risk limits in the answers to reads. Plain data, array-like, fields only appended."""

from collections.abc import Iterable
from typing import Final

import msgspec

from oms.messages.enums import DayLimit, RiskField, ShortSale
from oms.messages.limits import table
from oms.messages.limits.row import Limit, Unit
from oms.messages.printing import code_text, object_text, price_text


class LimitsView(msgspec.Struct, frozen=True, array_like=True):
    """The risk limits of an account or a session. A limit of 0 means that there is no limit.

    Attributes:
        own: A bit mask of the limits that were set explicitly, and do not follow the venue's
            defaults.
        short_sale: 0 if short sales are allowed, or 1 if they are forbidden.
        max_open_orders: The maximum number of open orders.
        max_exposure: The maximum total value of open orders, in units of 0.0001 of the venue's
            first currency.
        duplicate_window_ns: The period in which an identical order is rejected as a duplicate, in
            nanoseconds.
        order_rate: The maximum number of requests in each rate window.
        cancel_reserve: The part of `order_rate` that only cancel requests may use.
        rate_window_ns: The length of the rate window, in nanoseconds.
        by_officer: A bit mask of the limits that follow the defaults, but that a risk officer has
            tightened.
        short_collateral: Whether the account's short sales require collateral.
    """

    own: int
    short_sale: int
    max_open_orders: int
    max_exposure: int
    duplicate_window_ns: int
    order_rate: int
    cancel_reserve: int
    rate_window_ns: int
    by_officer: int = 0
    short_collateral: bool = False
    # `make reference` writes the next lines from oms/messages/limits/table.py.

    def __repr__(self) -> str:
        codes = _texts(self, table.IN_LIMITS) | {
            "own": code_text(RiskField, self.own),
            "short_sale": code_text(ShortSale, self.short_sale),
        }
        return object_text(self, self.__struct_fields__, codes)


NO_LIMITS: Final = LimitsView(0, 0, 0, 0, 0, 0, 0, 0)


class DayLimitsView(msgspec.Struct, frozen=True, array_like=True):
    """The daily limits of an account, and how much of them it has used.

    A limit of 0 means that there is no limit. The usage is counted only while the account has at
    least one of the limits. Money is in units of 0.0001 of the venue's first currency.

    Attributes:
        max_day_loss: The limit on the day's realized loss plus fees.
        max_day_value: The limit on the value of the day's fills, purchases and sales added.
        max_day_fills: The limit on the number of the day's fills.
        own: A bit mask of the limits that do not follow the venue's defaults: 1 (loss), 2 (value)
            and 4 (fills).
        day_loss: The realized loss plus fees so far. A profit is negative.
        day_value: The value of the fills so far.
        day_fills: The number of fills so far.
        tripped_by: The limit that has tripped the account to close-only, as one of those bits, or
            0 if the account has not been tripped.
        tripped_used: The amount or number that had been used when the account was tripped.
        tripped_limit: The limit at that moment.
        by_officer: A bit mask of the limits that follow the defaults, but that a risk officer has
            tightened.
        day_loss_from_close: Whether the loss is measured from the previous close, and not from the
            cost of the shares. Its bit in `own` is 8.
    """

    max_day_loss: int = 0
    max_day_value: int = 0
    max_day_fills: int = 0
    own: int = 0
    day_loss: int = 0
    day_value: int = 0
    day_fills: int = 0
    tripped_by: int = 0
    tripped_used: int = 0
    tripped_limit: int = 0
    by_officer: int = 0
    day_loss_from_close: bool = False

    def __repr__(self) -> str:
        texts = {name: code_text(DayLimit, getattr(self, name)) for name in ("own", "tripped_by")}
        texts |= _texts(self, table.IN_DAY)
        money = ["day_loss"]
        if self.tripped_by != DayLimit.FILLS:
            money += ["tripped_used", "tripped_limit"]
        texts |= {name: price_text(getattr(self, name)) for name in money}
        return object_text(self, self.__struct_fields__, texts)


def _texts(view: LimitsView | DayLimitsView, rows: Iterable[Limit]) -> dict[str, str]:
    return {
        row.name: (price_text if row.unit is Unit.MONEY else str)(getattr(view, row.name))
        for row in rows
    }
