"""The kinds of faults, a request for a fault, and the checks of its arguments.

`FAULTS` is the matrix of faults and protocols that docs/fault-injection.md describes. A request
that passes `read_wish` has no argument without an effect.
"""

from collections.abc import Collection
from typing import Final, Literal, NamedTuple

import msgspec

from oms.messages.reasons import OUCH_REJECT_CODE

MS_MAX: Final = 600_000
SECOND_MS: Final = 1_000  # The default duration of a delay.
WAITING_MAX: Final = 1_000  # The faults that can wait for one user or session at one gateway.
REASONS: Final = {reason.name: int(reason) for reason in OUCH_REJECT_CODE}
REQUESTS: Final = ("order", "cancel", "replace")  # The values of `Wish.of`.
PROTOCOL_NAMES: Final = {"binary": "OUCH", "fix": "FIX", "http": "REST", "grpc": "gRPC"}


class Target(msgspec.Struct, frozen=True):
    """The one order whose cancel or replace is to be rejected, by all of its current names."""

    order_id: int
    session_id: int
    user_ref_num: int
    client_order_id: str = ""
    former_names: tuple[str, ...] = ()  # The client order IDs that it has had earlier today.
    event_seq: int = 0  # The other fields describe the order after this event.
    is_over: bool = False


class Wish(msgspec.Struct, frozen=True):
    """A request for a fault. `user` is the name of a user or of a session."""

    user: str
    fault: str
    ms: int = 0
    reason: str = ""
    is_question: bool = False  # The gateway only checks whether the fault is possible.
    is_for_all: bool = False  # Only for "none": the pending faults of all users are canceled.
    directory_version: int = 0  # The gateway first waits until it knows this version.
    of: str = ""  # Only for "refuse": the kind of request, which is "order" by default.
    order: Target | None = None
    ticket: str = ""  # The fault's name in a `Ledger`.


class Reply(msgspec.Struct, frozen=True):
    """A gateway's response. `does` is what will happen, and `why_not` is why nothing will."""

    does: str = ""
    why_not: str = ""
    is_here: bool = False  # The user is connected.
    field: str = "fault"  # The argument that `why_not` is about.
    is_temporary: bool = False  # The same request can succeed later.
    session_ids: tuple[int, ...] = ()  # Only for all users: the sessions that are connected.


class InvalidWish(ValueError):
    """A request for a fault cannot be carried out because of one of its arguments."""

    def __init__(self, field: str, text: str, *, is_temporary: bool = False) -> None:
        super().__init__(text)
        self.field = field
        self.is_temporary = is_temporary


class Fault(NamedTuple):
    """A kind of fault: what it waits for, its description, and the protocols that have it."""

    when: Literal["response", "request", "now"]
    does: str
    protocols: tuple[str, ...] = tuple(PROTOCOL_NAMES)
    ends: bool = False  # The connection closes.


_FIX: Final = ("fix",)
FAULTS: Final = {
    "late": Fault("response", "the next response and all after it will be delayed by {ms:,} ms"),
    "lost": Fault("response", "the connection will close before the next response", ends=True),
    "half": Fault(
        "response",
        "the connection will close during the next response",
        ("binary", "fix", "http"),
        ends=True,
    ),
    "cut": Fault("now", "the connection was closed", ends=True),
    "stall": Fault("now", "the connection will stay open but send nothing for {ms:,} ms"),
    "refuse": Fault("request", "the next {request} will be rejected with reason {reason}"),
    "unknown": Fault(
        "request", "the next order will be entered but return status 504", ("http", "grpc")
    ),
    "gap": Fault("response", "the next response and its MsgSeqNum will be skipped", _FIX),
    "twice": Fault("response", "the next response will be sent twice", _FIX),
    "again": Fault("response", "the next response will be repeated with PossDupFlag (43=Y)", _FIX),
    "garbled": Fault("response", "the next response will have a wrong CheckSum (10)", _FIX),
    "pending": Fault("request", "a pending report will precede the next response", _FIX),
    "logout": Fault("now", "the venue sent a Logout", _FIX),
    "none": Fault("now", "all pending faults were canceled"),
}


def read_wish(wish: Wish, protocol: str, reasons: Collection[str]) -> Wish:
    """Check a request and add its defaults. Raises: InvalidWish."""
    if wish.fault not in FAULTS:
        raise InvalidWish(
            "fault", f"unknown fault {wish.fault!r}; the faults are {', '.join(FAULTS)}"
        )
    fault = FAULTS[wish.fault]
    if protocol not in fault.protocols:
        protocols = ", ".join(PROTOCOL_NAMES[one] for one in fault.protocols)
        raise InvalidWish("fault", f"the fault {wish.fault} is available only for {protocols}")
    takes_ms, is_refusal = "{ms" in fault.does, wish.fault == "refuse"
    if wish.ms and not takes_ms:
        raise InvalidWish(
            "ms", f"ms applies only to the faults late and stall, not to {wish.fault}"
        )
    if not 0 <= wish.ms <= MS_MAX:
        raise InvalidWish("ms", f"ms must be from 1 to {MS_MAX:,}, not {wish.ms}")
    reason, of = wish.reason.upper(), wish.of.lower()
    for field, value in (("reason", reason), ("of", of)):
        if value and not is_refusal:
            text = f"{field} applies only to the fault refuse, not to {wish.fault}"
            raise InvalidWish(field, text)
    if is_refusal and reason not in reasons:
        raise InvalidWish("reason", f"reason must be one of {', '.join(reasons)}, not {reason!r}")
    if of and of not in REQUESTS:
        raise InvalidWish("of", f"of must be one of {', '.join(REQUESTS)}, not {wish.of!r}")
    if wish.order is not None and of not in {"cancel", "replace"}:
        raise InvalidWish("order", "order applies only to the rejection of a cancel or a replace")
    return msgspec.structs.replace(
        wish,
        user=wish.user.strip().upper(),
        ms=wish.ms or SECOND_MS * takes_ms,
        reason=reason,
        of=of or ("order" if wish.fault in {"refuse", "unknown"} else ""),
    )


def describe(wish: Wish) -> str:
    """The effect of a request that has passed `read_wish`, as a sentence."""
    request = wish.of if wish.order is None else f"{wish.of} of order {wish.order.order_id}"
    return FAULTS[wish.fault].does.format(ms=wish.ms, reason=wish.reason, request=request)
