"""Stores dividends and delistings in the tables `move_rows` and `admin`, and finds them there.

A payment is two movements on consecutive lines: the cash, and then the shares. Those of a dividend
change by 0, so that row only records the position. The amount per share is in the command's row,
which has the fields of `stored_fields` if the command took effect.
"""

from typing import Final

from oms.messages.admin_kinds import Holdings, causes
from oms.messages.corporate_actions import CorporateAction

CAUSES: Final = causes(frozenset((Holdings.DIVIDEND, Holdings.DELISTING)))  # by command
STORED_FIELDS: Final = ("first_line", "price_before", "price_fall")

# These expressions describe the payment whose movement of cash is `m`, and of shares `s`.
IS_PAYMENT: Final = "m.what IN ('DIVIDEND', 'DELISTING')"
PAID_POSITION_E4: Final = "(s.balance_e4 - s.amount_e4)"
PER_SHARE_E6: Final = f"""iif({IS_PAYMENT}, (
  SELECT coalesce(json_extract(cause.fields, '$.amount'), 0) FROM admin AS cause
  WHERE cause.log_index = m.log_index AND json_extract(cause.fields, '$.first_line') <= m.line
  ORDER BY cause.place DESC LIMIT 1
), NULL)"""  # noqa: S608 - The query contains no value.
JOIN_SHARES: Final = f"""
LEFT JOIN move_rows AS s ON {IS_PAYMENT} AND (s.log_index, s.line) = (m.log_index, m.line + 1)
"""


def stored_fields(action: CorporateAction, last_line: int) -> dict[str, int]:
    """Return what the command's row needs. The action's movements will follow `last_line`."""
    values = last_line + 1, action.price_before, action.price_fall
    return dict(zip(STORED_FIELDS, values, strict=True))
