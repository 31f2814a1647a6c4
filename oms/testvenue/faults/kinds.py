"""The kinds of faults, a request for a fault, and the checks of its arguments.

`FAULTS` is the matrix of faults and protocols that docs/fault-injection.md describes. A request
that passes `read_request` has no argument without an effect.
"""

import math
from collections.abc import Collection
from typing import Final, Literal, NamedTuple

import msgspec

from oms.messages.reasons import OUCH_REJECT_CODE

MS_MAX: Final = 600_000
SECOND_MS: Final = 1_000  # The default duration of a delay.
CANCEL_REPLACE: Final = "cancel-replace"  # This kind of request is a replace and a new order.
CANCEL_AND_CLOSE: Final = "cancel-and-close"  # This kind is a mass cancel and new orders.
WAITING_MAX: Final = 1_000  # The faults that can wait for one user or session at one gateway.
REASONS: Final = {reason.name: int(reason) for reason in OUCH_REJECT_CODE}
SEED_MAX: Final = (1 << 63) - 1
REQUESTS: Final = (
    "order",
    "cancel",
    "replace",
)  # The values of `FaultRequest.of` that change an order.
_AIMS_OF_KINDS: Final = {
    CANCEL_REPLACE: ("order", "replace"),
    CANCEL_AND_CLOSE: ("order", "cancel"),
}
CHANGING_KINDS: Final = (*REQUESTS, *_AIMS_OF_KINDS)  # These kinds of requests change orders.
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


class FaultRequest(msgspec.Struct, frozen=True):
    """A request for a fault. `user` is the name of a user or of a session."""

    user: str
    fault: str
    ms: int = 0
    reason: str = ""
    is_question: bool = False  # The gateway only checks whether the fault is possible.
    is_for_all: bool = False  # Only for "none": the pending faults of all users are canceled.
    directory_version: int = 0  # The gateway first waits until it knows this version.
    of: str = ""  # The kind of request or of stream event that the fault waits for.
    order: Target | None = None
    ticket: str = ""  # The fault's name in a `Ledger`.
    rate: float = 0.0  # The probability at each chance. With 0, the fault happens once.
    seed: int = 0  # It selects the chances at which a fault with a rate happens.


class Reply(msgspec.Struct, frozen=True):
    """A gateway's response. `does` is what will happen, and `why_not` is why nothing will."""

    does: str = ""
    why_not: str = ""
    is_here: bool = False  # The user is connected.
    field: str = "fault"  # The argument that `why_not` is about.
    is_temporary: bool = False  # The same request can succeed later.
    session_ids: tuple[int, ...] = ()  # Only for all users: the sessions that are connected.


class InvalidFault(ValueError):
    """A request for a fault cannot be carried out because of one of its arguments."""

    def __init__(self, field: str, text: str, *, is_temporary: bool = False) -> None:
        super().__init__(text)
        self.field = field
        self.is_temporary = is_temporary


Trigger = Literal["response", "request", "event", "now"]


class Fault(NamedTuple):
    """A kind of fault: what it waits for, its description, and the protocols that have it."""

    when: Trigger
    does: str
    protocols: tuple[str, ...] = tuple(PROTOCOL_NAMES)
    ends: bool = False  # The connection closes.
    aims: tuple[str, ...] = ()  # The values that `FaultRequest.of` can have.
    default_aim: str = ""
    does_later: str = ""  # The description of an immediate fault that has a rate or an aim.


_FIX: Final = ("fix",)
_HTTP: Final = ("http",)
_ANY_REQUEST: Final = (*REQUESTS, "read")
_ANY_TRAFFIC: Final = (*_ANY_REQUEST, "stream")
_CLOSES: Final = "the connection will close before the next {response}"
FAULTS: Final = {
    "late": Fault(
        "response",
        "the next {response} and all after it will be delayed by {ms:,} ms",
        aims=_ANY_TRAFFIC,
    ),
    "lost": Fault("response", _CLOSES, ends=True, aims=_ANY_TRAFFIC),
    "half": Fault(
        "response",
        "the connection will close during the next {response}",
        ("binary", "fix", "http"),
        ends=True,
        aims=_ANY_TRAFFIC,
    ),
    "cut": Fault(
        "now",
        "all open {connection}s were closed",
        ends=True,
        aims=_ANY_TRAFFIC,
        does_later=_CLOSES,
    ),
    "stall": Fault(
        "now",
        "all open {connection}s will send nothing for {ms:,} ms",
        aims=_ANY_TRAFFIC,
        does_later="the connection will send nothing for {ms:,} ms before the next {response}",
    ),
    "refuse": Fault(
        "request",
        "the next {request} will be rejected with reason {reason}",
        aims=_ANY_REQUEST,
        default_aim="order",
    ),
    "unknown": Fault(
        "request",
        "the next {request} will be {carried_out} but return status 504",
        ("http", "grpc"),
        aims=REQUESTS,
        default_aim="order",
    ),
    "rate-limit": Fault(
        "request",
        "the next {request} will start a rate limit (status 429) that lasts {ms:,} ms",
        _HTTP,
        aims=_ANY_REQUEST,
    ),
    "drop-event": Fault(
        "event",
        "the next {event} will be dropped",
        _HTTP,
        aims=("order", "balance", "market", "stream"),
        default_aim="order",
    ),
    "depth-gap": Fault("event", "the next depth update will be skipped", _HTTP),
    "gap": Fault("response", "the next response and its MsgSeqNum will be skipped", _FIX),
    "twice": Fault("response", "the next response will be sent twice", _FIX),
    "again": Fault("response", "the next response will be repeated with PossDupFlag (43=Y)", _FIX),
    "garbled": Fault("response", "the next response will have a wrong CheckSum (10)", _FIX),
    "pending": Fault("request", "a pending report will precede the next response", _FIX),
    "logout": Fault(
        "now",
        "the venue sent a Logout",
        _FIX,
        does_later="the venue will send a Logout after the next response",
    ),
    "none": Fault("now", "all pending faults were canceled"),
}


def is_aimed_at(request: FaultRequest, request_kind: str) -> bool:
    """Whether a fault's `of` includes a kind of request."""
    return not request.of or request.of in _AIMS_OF_KINDS.get(request_kind, (request_kind,))


def waits_for(request: FaultRequest) -> Trigger:
    """What a requested fault waits for. A rate or an aim makes an immediate fault wait."""
    when, of = FAULTS[request.fault].when, request.of.lower()
    if of == "stream":
        return "now" if when == "now" and not request.rate else "event"
    return "response" if when == "now" and (request.rate or of) else when


def needs_http(request: FaultRequest) -> bool:
    """Whether a fault is aimed at something that only the HTTP gateway can tell apart."""
    of = request.of.lower()
    return bool(of) and (FAULTS[request.fault].when != "request" or of not in REQUESTS)


def check_fault_name(name: str) -> None:
    """Raises: InvalidFault."""
    if name not in FAULTS:
        raise InvalidFault("fault", f"unknown fault {name!r}; the faults are {', '.join(FAULTS)}")


def read_request(request: FaultRequest, protocol: str, reasons: Collection[str]) -> FaultRequest:
    """Check a request and add its defaults. Raises: InvalidFault."""
    check_fault_name(request.fault)
    protocols = FAULTS[request.fault].protocols
    if protocol not in protocols:
        names = ", ".join(PROTOCOL_NAMES[one] for one in protocols)
        raise InvalidFault("fault", f"the fault {request.fault} is available only for {names}")
    _check_rate(request)
    return msgspec.structs.replace(
        request,
        user=request.user.strip().upper(),
        ms=_read_duration(request),
        reason=_read_reason(request, reasons),
        of=_read_aim(request, protocol),
    )


def _check_rate(request: FaultRequest) -> None:
    if not 0 <= request.rate <= 1:
        raise InvalidFault("rate", f"rate must be above 0 and at most 1, not {request.rate}")
    if not 0 <= request.seed <= SEED_MAX:
        raise InvalidFault("seed", f"seed must be from 0 to {SEED_MAX}, not {request.seed}")
    if request.seed and not request.rate:
        raise InvalidFault("seed", "seed applies only together with rate")
    if request.rate and request.fault == "none":
        raise InvalidFault("rate", "rate does not apply to none")
    if request.rate and request.order is not None:
        raise InvalidFault("rate", "rate does not apply to a fault for one order")


def _read_duration(request: FaultRequest) -> int:
    if "{ms" not in FAULTS[request.fault].does:
        if request.ms:
            text = (
                f"ms applies only to the faults late, stall and rate-limit, not to {request.fault}"
            )
            raise InvalidFault("ms", text)
        return 0
    if not 0 <= request.ms <= MS_MAX:
        raise InvalidFault("ms", f"ms must be from 1 to {MS_MAX:,}, not {request.ms}")
    ms = request.ms or SECOND_MS
    # Retry-After can only name whole seconds.
    return math.ceil(ms / SECOND_MS) * SECOND_MS if request.fault == "rate-limit" else ms


def _read_reason(request: FaultRequest, reasons: Collection[str]) -> str:
    reason = request.reason.upper()
    if reason and request.fault != "refuse":
        raise InvalidFault(
            "reason", f"reason applies only to the fault refuse, not to {request.fault}"
        )
    if request.fault == "refuse" and reason not in reasons:
        choices = ", ".join(reasons)
        if not reason:
            raise InvalidFault(
                "reason", f"reason is required for the fault refuse; use one of {choices}"
            )
        raise InvalidFault("reason", f"reason must be one of {choices}, not {reason!r}")
    return reason


def _read_aim(request: FaultRequest, protocol: str) -> str:
    fault = FAULTS[request.fault]
    of = request.of.lower() or fault.default_aim
    if of and not fault.aims:
        raise InvalidFault("of", f"of does not apply to the fault {request.fault}")
    if of and of not in fault.aims:
        raise InvalidFault("of", f"of must be one of {', '.join(fault.aims)}, not {request.of!r}")
    if protocol != "http" and needs_http(request):
        raise InvalidFault(
            "of", f"the fault {request.fault} with of={of} is available only for REST"
        )
    if request.order is not None and (request.fault != "refuse" or of not in {"cancel", "replace"}):
        raise InvalidFault("order", "order applies only to the rejection of a cancel or a replace")
    return of


def describe(request: FaultRequest) -> str:
    """The effect of a request that has passed `read_request`, as a sentence."""
    fault, of = FAULTS[request.fault], request.of
    is_deferred = fault.when == "now" and waits_for(request) != "now"
    effect = (fault.does_later if is_deferred else fault.does).format(
        ms=request.ms,
        reason=request.reason,
        request=f"{of} of order {request.order.order_id}" if request.order else of or "request",
        response="stream event" if of == "stream" else f"{of} response".lstrip(),
        event=f"{of} event",
        connection="stream" if of == "stream" else "connection",
        carried_out="entered" if of == "order" else "carried out",
    )
    if not request.rate:
        return effect
    effect = effect.replace("the next ", "each ")
    return f"with probability {request.rate:g} (seed {request.seed}), {effect}"
