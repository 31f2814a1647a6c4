"""The errors of `oms.client`, each with its own type.

OrderRejected is the venue's certain answer. OrderStatusUnknown is the opposite: the outcome is not
known, and the text explains how to ask again. One is never reported as the other.
"""

from collections.abc import Sequence
from typing import Final

from oms.messages.reasons import RejectReason

LOGIN_REJECT_TEXT: Final = {
    ord("A"): "not authorized (wrong user name or password)",
    ord("S"): "session not available (it has ended, or the sequence number is too high)",
}


class ClientError(Exception):
    """The base class of the errors that the trading clients and feed readers raise."""


class LoginRejected(ClientError):
    """The venue rejected the login.

    Attributes:
        code: The SoupBinTCP reject code: ``ord("A")`` for a wrong user name or password, or
            ``ord("S")`` if the session is not available.
    """

    def __init__(self, code: int) -> None:
        super().__init__(f"login rejected: {LOGIN_REJECT_TEXT.get(code, f'code {code}')}")
        self.code = code


class VenueRestored(LoginRejected):
    """The venue was restored from a backup, so recent orders and trades may be lost.

    Connect a new client, and reconcile its orders with your own records.
    """

    def __init__(self) -> None:
        super().__init__(ord("S"))
        message = (
            "the venue was restored from a backup, and recent orders and trades may be lost; "
            "connect a new client and reconcile its orders with your own records"
        )
        self.args = (message,)


class ConnectionLost(ClientError):
    """The client could not connect, received no response in time, or may not reconnect."""


class SessionClosed(ClientError):
    """The client was closed, or the venue ended the session."""


class LoginShared(ClientError):
    """Another client keeps logging in as the same user, so this client has stopped.

    A session allows one client at a time. Close the other client, or give each client its own user.
    """

    def __init__(self, user: str) -> None:
        super().__init__(
            f"another client is logged in as {user}, and a session allows only one client at a "
            "time; close the other client (for example, in an earlier notebook cell) and connect "
            "again, or create a separate user for each client"
        )


class OrderRejected(ClientError):
    """The venue rejected the order. It is certain that the order had no effect.

    Attributes:
        user_ref_num: The order's number in its session, as in `Order.urn`.
        reason: The OUCH reject code as an int, which you can compare with a `RejectCode`. It is 0
            if the venue ignored the order without a response.
        exact_reason: The `RejectReason`, as in `Order.exact_reason`.
    """

    def __init__(
        self, user_ref_num: int, reason: int, text: str, exact_reason: RejectReason | None = None
    ) -> None:
        super().__init__(f"order {user_ref_num} rejected: {text}")
        self.user_ref_num = user_ref_num
        self.reason = reason
        self.exact_reason = exact_reason


class AccountUnavailable(ClientError):
    """The user may not read the account, or a relay drops the gateway's Debug packets."""


class OrderStatusUnknown(ClientError):
    """No response to the order has arrived. The order may be open, done or never entered.

    Do not send the order again. Call `outcome()` again, or, if the client is closed, connect with
    `from_seq=1` to receive the outcome.

    Attributes:
        user_ref_num: The order's number in its session, as in `Order.urn`.
    """

    def __init__(self, user_ref_num: int, why: str) -> None:
        super().__init__(f"the status of order {user_ref_num} is unknown: {why}")
        self.user_ref_num = user_ref_num


def no_login(timeout: float, addresses: Sequence[tuple[str, int]], why: str) -> ConnectionLost:
    places = ", ".join(f"{host}:{port}" for host, port in addresses)
    why = why or "the gateway did not respond"
    return ConnectionLost(
        f"could not log in at {places} within {timeout} s: {why}; `oms status` shows the addresses "
        "of the OUCH gateways, and the argument `tls` must match the gateway: the venue's ca.pem if"
        " it has a certificate, and otherwise False"
    )


def none_verified(reasons: Sequence[str]) -> ConnectionLost:
    return ConnectionLost(
        f"no gateway has a certificate that can be verified: {'; '.join(reasons)}; the argument"
        " `tls` must be the venue's current ca.pem, and each address must be a host name that its"
        " certificate contains"
    )


def no_answer(user_ref_num: int, timeout: float | None) -> OrderStatusUnknown:
    why = f"no response within {timeout} s; call order.outcome() again to keep waiting"
    return OrderStatusUnknown(user_ref_num, why)


class TooManyUnacknowledged(ClientError):
    """65,536 requests are unacknowledged, so nothing was sent. Read events or call `settle`.

    The limit does not apply to `settle`, or to a cancel of all of an order's open quantity.
    """


class EventsOverrun(ClientError):
    """More than 262,144 events were unread, so the oldest were dropped.

    The state of the client's orders is still complete.

    Attributes:
        lost: The number of dropped events.
    """

    def __init__(self, lost: int) -> None:
        super().__init__(
            f"{lost} unread events were dropped; to receive them, connect again with from_seq set "
            "to the sequence number after the last event that you read"
        )
        self.lost = lost


class FeedLost(ClientError):
    """A feed has a gap that cannot be filled, because its messages are from an earlier day.

    The next read continues after the gap.

    Attributes:
        topic: The topic with the gap.
        first: The sequence number of the first missing message.
        last: The sequence number of the last missing message.
    """

    def __init__(self, topic: str, first: int, last: int) -> None:
        super().__init__(f"messages {first} to {last} of topic {topic} are no longer available")
        self.topic = topic
        self.first = first
        self.last = last


class FeedRestored(ClientError):
    """A feed position is from before a restore of the venue, or belongs to another venue.

    Messages that were received earlier may have been undone, and their sequence numbers are used
    again. The next read continues with the oldest available message, so it can repeat messages.
    """

    def __init__(self) -> None:
        super().__init__(
            "the feed position is from before a restore, or belongs to another venue; the feed "
            "restarts with its oldest available message, so reconcile it with your own records"
        )


class FeedForbidden(ClientError):
    """The feed key does not permit reading a topic, or the key or permission was revoked.

    Attributes:
        topic: The topic that was denied.
    """

    def __init__(self, topic: str, reason: str) -> None:
        super().__init__(f"access to topic {topic} is denied: {reason}")
        self.topic = topic
