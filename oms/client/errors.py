"""The errors of `oms.client`, each with its own type.

OrderRejected is the venue's certain answer. OrderStatusUnknown is the opposite: the outcome is not
known, and the text explains how to ask again. One is never reported as the other.
"""

from collections.abc import Sequence
from typing import Final

LOGIN_REJECT_TEXT: Final = {
    ord("A"): "not authorized (wrong user name or password)",
    ord("S"): "session not available (it has ended, or the sequence number is too high)",
}


class ClientError(Exception):
    """The base of all errors of `oms.client`."""


class LoginRejected(ClientError):
    """The venue refused the login; `code` is the protocol's character."""

    def __init__(self, code: int) -> None:
        super().__init__(f"login rejected: {LOGIN_REJECT_TEXT.get(code, f'code {code}')}")
        self.code = code


class VenueRestored(LoginRejected):
    """The venue was restored from a backup, so the client's orders and trades may be lost."""

    def __init__(self) -> None:
        super().__init__(ord("S"))
        message = (
            "the venue was restored from a backup, and recent orders and trades may be lost; "
            "connect a new client and reconcile its orders with your own records"
        )
        self.args = (message,)


class ConnectionLost(ClientError):
    """No connection, and none could be made again (or reconnect is off)."""


class SessionClosed(ClientError):
    """The client was closed, or the venue ended the session."""


class LoginShared(ClientError):
    """Another client uses this login, and the two would log each other out for ever."""

    def __init__(self, user: str) -> None:
        super().__init__(
            f"another client is logged in as {user}, and a session allows only one client at a "
            "time; close the other client (for example, in an earlier notebook cell) and connect "
            "again, or create a separate user for each client"
        )


class OrderRejected(ClientError):
    """The order was refused. `reason` is OUCH's code, to be compared with a `RejectCode`; 0 when
    the venue gave none, because the order was never entered.
    """

    def __init__(self, user_ref_num: int, reason: int, text: str) -> None:
        super().__init__(f"order {user_ref_num} rejected: {text}")
        self.user_ref_num = user_ref_num
        self.reason = reason


class OrderStatusUnknown(ClientError):
    """The order has no answer yet, or will get none: it may be live, done or never entered."""

    def __init__(self, user_ref_num: int, why: str) -> None:
        super().__init__(f"the status of order {user_ref_num} is unknown: {why}")
        self.user_ref_num = user_ref_num


def no_login(timeout: float, addresses: Sequence[tuple[str, int]], why: str) -> ConnectionLost:
    places = ", ".join(f"{host}:{port}" for host, port in addresses)
    why = why or "the gateway did not respond"
    return ConnectionLost(
        f"could not log in at {places} within {timeout} s: {why}; `oms status` shows the addresses "
        "of the OUCH gateways"
    )


def no_answer(user_ref_num: int, timeout: float | None) -> OrderStatusUnknown:
    why = f"no response within {timeout} s; call order.outcome() again to keep waiting"
    return OrderStatusUnknown(user_ref_num, why)


class TooManyUnacknowledged(ClientError):
    """CLIENT_UNACKNOWLEDGED_MAX requests have no outcome yet: read events first."""


class EventsOverrun(ClientError):
    """More than CLIENT_EVENTS_MAX events were not read; the oldest `lost` events were dropped."""

    def __init__(self, lost: int) -> None:
        super().__init__(
            f"{lost} unread events were dropped; to receive them, connect again with from_seq set "
            "to the sequence number after the last event that you read"
        )
        self.lost = lost


class FeedLost(ClientError):
    """These frames belong to an earlier day, and no node has them any more."""

    def __init__(self, topic: str, first: int, last: int) -> None:
        super().__init__(f"messages {first} to {last} of topic {topic} are no longer available")
        self.topic = topic
        self.first = first
        self.last = last
