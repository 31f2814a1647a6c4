"""Requests faults from a test venue's gateways, through their sockets in its data directory."""

import contextlib
from dataclasses import dataclass
from typing import Final

import msgspec

from oms.config.venue_kind import is_test_venue
from oms.datadir.folder import DataFolder, open_unchecked
from oms.errors import CommandRejected, InvalidArgument, OutcomeUnknown, QuorateError
from oms.testvenue.control_socket import BlockingConnection, NoReply
from oms.testvenue.faults.files import FaultFiles, Filed
from oms.testvenue.faults.kinds import (
    FAULTS,
    PROTOCOL_NAMES,
    REASONS,
    FaultRequest,
    InvalidFault,
    Reply,
    check_fault_name,
    needs_http,
    waits_for,
)

_WITHIN_S: Final = 10.0
_VAGUE: Final = {"user": 1, "gateway": 2}  # If all gateways reject a fault, these say the least.
_OF_API: Final = ("grpc", "http")  # Only these protocols have reasons that the log lacks.
_NO_TEST_VENUE: Final = (
    "the venue is not a test venue, or it runs on other hosts",
    "create a venue on this host with `test_venue = true` in its configuration",
)
_READ: Final = "docs/fault-injection.md, Inject a fault"


@dataclass(eq=False)
class NotInjected(Exception):
    """Why no fault was injected. `field` is the argument concerned, and `do` is a remedy."""

    field: str
    why: str
    do: str = "check the arguments, and check with `oms status` that the gateway is running"
    kind: type[QuorateError] = CommandRejected
    is_temporary: bool = False


def provoke(folder: DataFolder, request: FaultRequest, at: str = "") -> str:
    """Inject a fault at the gateway `at`, and describe its effect. Raises: QuorateError."""
    if not is_test_venue(folder.path):
        raise refused(request, *_NO_TEST_VENUE)
    try:
        gateway, effect = inject(folder, request, at)
    except NotInjected as error:
        raise refused(request, error.why, error.do, error.kind) from None
    place = f" at {gateway}" if gateway else ""
    return f"{request.user.upper()}{place}: {effect}"


def inject(
    folder: DataFolder, request: FaultRequest, at: str, carrier: str = ""
) -> tuple[str, str]:
    """Inject a fault, and return the gateway and the effect. Raises: NotInjected.

    The gateway is an empty string if "none" has applied to all of them.

    `carrier` is a gateway at which the same user is waiting for the response to this very request.
    """
    if request.order is not None:  # A gateway may have been added since the directory was opened.
        folder = open_unchecked(folder.path)
    found, effect = _choose_gateways(folder, request, at)
    when = waits_for(request)
    if (
        carrier in found
        and request.fault != "none"
        and when in {"response", "now"}
        and not request.of
    ):
        why = (
            f"the fault {request.fault} would affect the response to this request;"
            " choose a user other than the caller, or another gateway"
        )
        raise NotInjected("user", why)
    files = FaultFiles(folder.run)
    if when != "now":
        request = files.add(request, found, effect, () if at else _protocols_of(request))
    elif request.fault == "none" and not at:  # A gateway that is down would resume these faults.
        for filed in files.waiting():
            if _name_of(filed.request) == _name_of(request):
                files.cancel(filed.request)
    for reply in [_ask_gateway(folder, name, request) for name in found]:
        if reply.why_not:
            files.remove(request)
            raise _not_injected(reply)
    return at if request.fault == "none" else found[0], effect


def waiting(folder: DataFolder) -> list[str]:
    """A description of each fault that has not happened yet, oldest first."""
    return [_describe(filed) for filed in FaultFiles(folder.run).unused()]


def count(folder: DataFolder, request: FaultRequest, at: str = "") -> int:
    """How often the fault has happened to the user. Raises: InvalidArgument."""
    if not is_test_venue(folder.path):
        raise _not_counted(request.fault, *_NO_TEST_VENUE)
    try:
        check_count_request(folder, request, at)
    except NotInjected as error:
        raise _not_counted(request.fault, error.why, error.do) from None
    return times_happened(folder, request)


def check_countable(fault: str) -> None:
    """Raises: InvalidArgument, if there is no fault with this name."""
    try:
        check_fault_name(fault)
    except InvalidFault as error:
        raise _not_counted(fault, str(error), "use one of these names") from None


def _not_counted(fault: str, why: str, do: str) -> InvalidArgument:
    return InvalidArgument(what=f"the fault {fault} cannot be counted", why=why, do=do, read=_READ)


def check_count_request(folder: DataFolder, request: FaultRequest, at: str) -> None:
    """Reject arguments that a count would ignore, and misspelled names. Raises: NotInjected."""
    do = "give only the user and the fault, as they were written when the fault was injected"
    try:
        check_fault_name(request.fault)
    except InvalidFault as error:
        raise NotInjected(error.field, str(error), do) from None
    plain = FaultRequest(request.user, request.fault, directory_version=request.directory_version)
    if at or request != plain:
        raise NotInjected("count", "a count takes no argument besides the user and the fault", do)
    if times_happened(folder, request):
        return
    question = msgspec.structs.replace(plain, fault="none", is_question=True)
    replies = [_ask_gateway(folder, one.name, question) for one in folder.venue.gateways]
    unknown = [reply.why_not for reply in replies if reply.field == "user"]
    if unknown and all(reply.why_not and not reply.is_temporary for reply in replies):
        raise NotInjected("user", unknown[0], do)


def times_happened(folder: DataFolder, request: FaultRequest) -> int:
    return FaultFiles(folder.run).counts()[_name_of(request), request.fault]


def cancel_all(folder: DataFolder) -> list[str]:
    """End the faults of all users and reset their counts. Describes those that never happened."""
    files = FaultFiles(folder.run)
    unused = files.unused()
    canceled = [filed for filed in files.waiting() if files.remove(filed.request)]
    may_limit_rate = any(fault == "rate-limit" for _, fault in files.counts())
    for gateway in folder.venue.gateways:
        has_faults = any(gateway.name in filed.gateways for filed in canceled)
        if has_faults or (may_limit_rate and gateway.protocol == "http"):
            _ask_gateway(folder, gateway.name, FaultRequest("", "none", is_for_all=True))
    files.forget_past()
    return [_describe(filed) for filed in unused]


def fix_sessions(folder: DataFolder) -> set[int]:
    """The IDs of the sessions that are connected to the FIX gateways."""
    question = FaultRequest("", "none", is_question=True, is_for_all=True)
    return {
        session_id
        for gateway in folder.venue.gateways
        if gateway.protocol == "fix"
        for session_id in _ask_gateway(folder, gateway.name, question).session_ids
    }


def _protocols_of(request: FaultRequest) -> tuple[str, ...]:
    """The protocols in which a fault for one order waits, because any of them can cancel it."""
    if request.order is None:
        return ()
    return tuple(PROTOCOL_NAMES) if request.reason.upper() in REASONS else _OF_API


def _describe(filed: Filed) -> str:
    return f"{_name_of(filed.request)} at {' or '.join(filed.gateways)}: {filed.effect}"


def _name_of(request: FaultRequest) -> str:
    return request.user.strip().upper()


def _choose_gateways(folder: DataFolder, request: FaultRequest, at: str) -> tuple[list[str], str]:
    """The gateways for a fault, and its effect. Raises: NotInjected.

    There is one gateway, except for "none" and for a fault that waits for a particular order.
    """
    gateways, fault = folder.venue.gateways, FAULTS.get(request.fault)
    if not at and fault is not None:
        gateways = [one for one in gateways if one.protocol in fault.protocols]
        if needs_http(request):  # Other gateways would hide the objection that matters.
            gateways = [one for one in gateways if one.protocol == "http"] or gateways
    protocols = {one.name: one.protocol for one in gateways if at in {"", one.name}}
    if not protocols:
        why = f"the venue has no gateway {at or 'that supports this fault'}"
        do = "`oms status` lists the gateways"
        raise NotInjected("gateway" if at else "fault", why, do, InvalidArgument)
    asked = msgspec.structs.replace(request, is_question=True)
    replies = {name: _ask_gateway(folder, name, asked) for name in protocols}
    able = [name for name, reply in replies.items() if not reply.why_not]
    unavailable = [reply.why_not for reply in replies.values() if reply.is_temporary]
    if not able and unavailable and request.order is not None:
        # The other gateways can only say that the order was not entered through them.
        raise NotInjected("gateway", "; ".join(unavailable), is_temporary=True)
    if not able:
        raise _not_injected(min(replies.values(), key=lambda one: _VAGUE.get(one.field, 0)))
    if request.fault == "none" or request.order is not None:
        return able, replies[able[0]].does
    found = [name for name in able if replies[name].is_here] or able
    # REST and gRPC share a session, so every user of REST would otherwise need to name a gateway.
    found = [name for name in found if protocols[name] != "grpc"] or found
    if len(found) > 1:
        do = f"select a gateway with --at {found[0]}, or with at={found[0]!r} in Python"
        why = f"the gateway is ambiguous: {' or '.join(found)}"
        raise NotInjected("gateway", why, do, InvalidArgument)
    return found, replies[found[0]].does


def _not_injected(reply: Reply) -> NotInjected:
    error = NotInjected(reply.field, reply.why_not, is_temporary=reply.is_temporary)
    if reply.field in {"of", "ms", "rate", "seed", "reason"}:
        error.do = f"correct the argument {reply.field}"
    return error


def _ask_gateway(folder: DataFolder, gateway: str, request: FaultRequest) -> Reply:
    """Raises: OutcomeUnknown, if a fault that happens at once was sent and not confirmed."""
    path = folder.run / f"{gateway}.sock"
    try:
        with contextlib.closing(BlockingConnection()) as connection:
            if connection.connect(path, _WITHIN_S, expects_greeting=False):
                return connection.exchange(request, Reply, _WITHIN_S)
    except OSError as error:
        is_sent = isinstance(error, NoReply) and not request.is_question
        if is_sent and request.fault != "none" and waits_for(request) == "now":
            raise OutcomeUnknown(
                what=f"the fault {request.fault} may have been injected",
                why=f"gateway {gateway} did not reply",
                do="check the gateway with `oms status`, and count the fault",
                read=_READ,
            ) from None
    why_not = f"gateway {gateway} does not respond, or cannot inject faults"
    protocol = next(one.protocol for one in folder.venue.gateways if one.name == gateway)
    return Reply(why_not=why_not, field="gateway", is_temporary=protocol in PROTOCOL_NAMES)


def refused(
    request: FaultRequest, why: str, do: str, kind: type[QuorateError] = CommandRejected
) -> QuorateError:
    return kind(what=f"the fault {request.fault} was not injected", why=why, do=do, read=_READ)
