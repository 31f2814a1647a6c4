"""The words for codes, and the units of amounts.

Called by everything that shows orders to people or programs. Pure. The words are the members' own
names (enums.py, reasons.py). An unknown code, which a refused order may have, becomes its number.
"""

from enum import IntEnum
from typing import Final

from oms.messages import enums as e
from oms.messages.reasons import CancelReason, NameReject, RejectReason, RestatedReason, earlier

MONEY_DIGITS: Final = 4  # money is in units of 10^-4
NS_PER_MS: Final = 1_000_000
NS_PER_S: Final = 1_000_000_000


class Words(dict[int, str]):
    """The words by code: a lookup in an enumeration costs ten times as much."""

    def __init__(self, *lists: type[IntEnum]) -> None:
        super().__init__({int(one): one.name for codes in lists for one in codes})

    def __missing__(self, code: int) -> str:
        return str(code)

    def codes(self) -> dict[str, int]:
        return {name: code for code, name in self.items()}


SIDES: Final = Words(e.Side)
ORD_TYPES: Final = Words(e.OrdType)
TIMES_IN_FORCE: Final = Words(e.TimeInForce)
SELF_TRADES: Final = Words(e.SelfTrade)
POST_ONLY: Final = Words(e.PostOnly)
TRIGGERS: Final = Words(e.Trigger)
STATUSES: Final = Words(e.OrdStatus)
LIQUIDITIES: Final = Words(e.Liquidity)
PHASES: Final = Words(e.Phase)
EVENTS: Final = Words(e.EventKind)
CANCELS: Final = Words(CancelReason)
RESTATEMENTS: Final = Words(RestatedReason)
EXACT_REFUSALS: Final = Words(RejectReason, NameReject)
# With the names that older programs know; refusals.py has sentences.
REFUSALS: Final = Words(RejectReason, NameReject)
REFUSALS.update({code: REFUSALS[earlier(code)] for code in REFUSALS})
# Reports keep their released codes, and have the exact names of the reasons of rule version 9.
REPORTED_REFUSALS: Final = Words(RejectReason, NameReject)
REPORTED_REFUSALS.update(
    {code: name for code, name in REFUSALS.items() if code < RejectReason.BAD_LINK}
)

# The names of an order's events.
ORDER_EVENTS: Final[dict[int, str]] = {
    int(kind): kind.name.removeprefix("ORDER_")
    for kind in (
        e.EventKind.ORDER_ACCEPTED, e.EventKind.ORDER_REPLACED, e.EventKind.ORDER_CANCELED,
        e.EventKind.ORDER_EXECUTED, e.EventKind.ORDER_REJECTED, e.EventKind.CANCEL_REJECTED,
        e.EventKind.ORDER_RESTATED, e.EventKind.TRADE_BUSTED,
    )
}  # fmt: skip


def text(field: bytes) -> str:
    """The text in a field of fixed length, without its padding."""
    return field.rstrip(b"\0 ").decode("latin-1")
