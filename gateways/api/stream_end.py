"""The reasons for which a stream ends, in every protocol.

Each transport maps them to its close codes or statuses. The values are the texts for clients.
"""

from enum import Enum

from oms.gateways.api.schema.problems import SEE_LOG
from oms.gateways.revocation import REVOKED


class End(Enum):
    """Why a stream is over. Only DONE and NEW_DAY promise that the client lacks no message."""

    DONE = "the client has ended its requests, and has all outcomes"
    NEW_DAY = 'a new trading day has begun; log in again with `after` set to "0"'
    UNREAD = "events were not read in time; resume with `after` and `trading_date`"
    GONE = "the gateway is stopping; resume at another gateway"  # Or the client has left.
    CUT_OFF = "the gateway has no leader; resume at another gateway"
    TOO_SLOW = "the client is reading too slowly; reconnect, and resume where it stopped reading"
    TOO_FAST = "the client has sent more requests in a second than the imitated service allows"
    LOGGED_OUT = "the session's login has ended"
    DAY_CHANGED = "the day changed during the replay; resume with `after` and `trading_date`"
    NO_LOGIN = "the client did not authenticate in time"
    REVOKED = REVOKED
    FAULT = SEE_LOG

    @property
    def is_complete(self) -> bool:
        return self in {End.DONE, End.NEW_DAY}
