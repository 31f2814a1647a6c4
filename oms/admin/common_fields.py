"""Fields that several operations have."""

from typing import Annotated

from oms.admin.fields import described
from oms.admin.limit_values import limit_field

Account = Annotated[str, described("The account's code or name.")]
Symbol = Annotated[str, described("The instrument's symbol.")]
User = Annotated[str, described("The user's name (not case-sensitive).")]
Currency = Annotated[str, described("The currency code (default: the venue's first currency).")]
OrderQty = Annotated[int, limit_field("max_order_qty")]
OrderValue = Annotated[str, limit_field("max_order_value")]
LongLimit = Annotated[int, limit_field("long_limit")]
ShortLimit = Annotated[int, limit_field("short_limit")]
ShortCollateral = Annotated[bool, limit_field("short_collateral")]
Cancel = Annotated[
    bool,
    described(
        "Also cancel the open orders that violate the new setting. A limit takes stop-losses last."
    ),
]
