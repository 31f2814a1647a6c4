"""Decides who may read an account over the feeds and OUCH.

Called by the nodes and by the OUCH gateway, so that both apply the same rule. Pure.
"""

from typing import Final

from oms.messages.enums import Entitlement

_READS: Final = int(Entitlement.READ | Entitlement.DROP_COPY)
# A user with both permissions trades for the account, and may therefore also read it.
_TRADES: Final = int(Entitlement.ENTER | Entitlement.CANCEL)


def may_read(rights: int) -> bool:
    """Whether these permissions (Entitlement) for an account allow a user to read it."""
    return bool(rights & _READS) or rights & _TRADES == _TRADES
