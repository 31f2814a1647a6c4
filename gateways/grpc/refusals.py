"""Converts refusals to gRPC's statuses, with details that programs read.

Called for each call that is refused. Pure. The reasons are the API's closed list of codes.
"""

import re
from typing import Final

from google.protobuf.duration_pb2 import Duration
from google.rpc.error_details_pb2 import BadRequest, ErrorInfo, RetryInfo
from google.rpc.status_pb2 import Status
from grpc import StatusCode

from oms.gateways.api.schema.problems import CODES, REFUSED, Refusal
from oms.gateways.grpc.messages import to_message

DOMAIN: Final = "quorate"
TEXT_BYTES_MAX: Final = 1_000  # A client accepts 8 KiB of metadata, and encoding triples a text.
DETAILS: Final = "grpc-status-details-bin"  # where every client library looks for them
_STATUS: Final = {  # by HTTP's
    400: StatusCode.INVALID_ARGUMENT,
    401: StatusCode.UNAUTHENTICATED,
    403: StatusCode.PERMISSION_DENIED,
    404: StatusCode.NOT_FOUND,
    405: StatusCode.UNIMPLEMENTED,
    406: StatusCode.INVALID_ARGUMENT,
    409: StatusCode.FAILED_PRECONDITION,
    412: StatusCode.UNAVAILABLE,
    413: StatusCode.RESOURCE_EXHAUSTED,
    415: StatusCode.INVALID_ARGUMENT,
    REFUSED: StatusCode.FAILED_PRECONDITION,
    429: StatusCode.RESOURCE_EXHAUSTED,
    431: StatusCode.RESOURCE_EXHAUSTED,
    500: StatusCode.INTERNAL,
    503: StatusCode.UNAVAILABLE,
    504: StatusCode.DEADLINE_EXCEEDED,
}
_INDEX: Final = re.compile(r"/(\d+)(?=/|$)")  # A pointer has /legs/1 for legs[1].
_OTHERS: Final = {"CLIENT_ORDER_ID_USED": StatusCode.ALREADY_EXISTS}


def status_of(code: str) -> StatusCode:
    return _OTHERS.get(code) or _STATUS[CODES[code].status]


def shortened(text: str) -> str:
    return text.encode(errors="replace")[:TEXT_BYTES_MAX].decode(errors="ignore")


def details_of(refusal: Refusal) -> bytes:
    """`google.rpc.Status`: the reason, wrong fields, when to try again, the order concerned."""
    more = {
        "certain_at": refusal.certain_at,
        "is_final": None if refusal.is_final is None else str(refusal.is_final).lower(),
        "skew_ms": None if refusal.skew_ms is None else str(refusal.skew_ms),
        **refusal.figures(),
    }
    info = ErrorInfo(reason=refusal.code, domain=DOMAIN)
    info.metadata.update({name: value for name, value in more.items() if value is not None})
    details = [info]
    if refusal.errors:
        wrong = BadRequest()
        for fault in refusal.errors:
            field = _INDEX.sub(r"[\1]", fault.pointer).strip("/").replace("/", ".")
            wrong.field_violations.add(field=field, description=shortened(fault.detail))
        details.append(wrong)
    if refusal.retry_after_s is not None:
        details.append(RetryInfo(retry_delay=Duration(seconds=refusal.retry_after_s)))
    if refusal.order is not None:
        details.append(to_message(refusal.order))
    status = Status(code=status_of(refusal.code).value[0], message=shortened(refusal.detail))
    for detail in details:
        status.details.add().Pack(detail)
    return bytes(status.SerializeToString())
