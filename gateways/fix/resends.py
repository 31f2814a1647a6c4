"""Decides from its timestamps whether a resent request can be from an earlier trading day.

`translate.py` calls this module, which is pure. The time is that of the client's clock, which may
be ahead of the venue's, so a request from just after the day's start can belong to either day.
"""

from collections.abc import Mapping
from typing import Final

from oms.wire.fix_values import read_time

# SendingTime (52) may differ by at most this much from the log's time.
CLOCKS_APART_NS: Final = 120_000_000_000


def deadline_of(message: Mapping[bytes, bytes], day_began_ns: int) -> int:
    """Return an expired deadline in ns if the request was first sent on an earlier trading day.

    Such a resend must not take effect. Return 0 for any other request.
    """
    first_ns = _first_sent_ns(message)
    return 0 if first_ns is None or first_ns >= day_began_ns else max(first_ns, 1)


def is_of_either_day(message: Mapping[bytes, bytes], day_began_ns: int) -> bool:
    """Return whether a resent request may first have arrived on the previous trading day.

    That is possible if it was first sent just after the day's start, by the client's clock.

    Only its ClOrdID can then decide. A request that was first sent later is certainly today's, even
    if it equals a request of the previous day.
    """
    first_ns = _first_sent_ns(message)
    # One second is added, because `day_began_ns` is rounded down to a second.
    return first_ns is not None and 0 <= first_ns - day_began_ns < CLOCKS_APART_NS + 10**9


def may_be_todays(message: Mapping[bytes, bytes], *, day_began_ns: int, now_ns: int) -> bool:
    """Return whether TransactTime (60) leaves open that a request was created on this trading day.

    A client may reuse yesterday's ClOrdID for an equal request, but it may also give a resend a new
    TransactTime. The two cases look the same. SendingTime (52) shows how far the client's clock is
    behind the log's time `now_ns`.
    """
    created_ns, sent_ns = (read_time(message.get(tag, b"")) for tag in (b"60", b"52"))
    if created_ns is None or sent_ns is None:
        return True
    return created_ns + max(0, now_ns - sent_ns) >= day_began_ns


def _first_sent_ns(message: Mapping[bytes, bytes]) -> int | None:
    return read_time(message.get(b"122", b"")) if message.get(b"43") == b"Y" else None
