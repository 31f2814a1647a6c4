"""The errors of the API: the closed list of codes, with HTTP's status and a title.

Called by every gateway of the API; `/problems/CODE` and docs/protocols/http.md are made of it. The
venue's own reasons (RejectReason, NameReject) are codes under their names.
"""

from dataclasses import KW_ONLY, dataclass
from typing import Final, NamedTuple

from oms.gateways.api.schema.contract import Fault, Order
from oms.messages import words
from oms.messages.refusals import Refusal as Measured
from oms.messages.refusals import refusal_of

REFUSED: Final = 422  # the venue has rejected the request
SEE_LOG: Final = "an internal error occurred; see the gateway's log"


class Code(NamedTuple):
    """Shape: HTTP's status, the error in one line."""

    status: int
    title: str


CODES: Final[dict[str, Code]] = {
    "MALFORMED": Code(400, "The request is malformed"),
    "UNKNOWN_CREDENTIALS": Code(401, "Authentication failed"),
    "CLOCK_SKEW": Code(401, "The request's timestamp is too far from the venue's time"),
    "WRONG_PASSWORD": Code(403, "The current password is wrong"),
    "FORBIDDEN": Code(403, "The user does not have the required permission"),
    "ADMINISTRATION_OFF": Code(403, "Administration is not enabled at this gateway"),
    "FOREIGN_HOST": Code(403, "The request's Host or Origin is not allowed"),
    "NOT_FOUND": Code(404, "The resource was not found"),
    "METHOD_NOT_ALLOWED": Code(405, "The method is not allowed for this path"),
    "WRONG_STATE": Code(409, "The test control is not possible in the venue's present state"),
    "IDEMPOTENCY_KEY_USED": Code(409, "The idempotency key was used for another request"),
    "OPERATION_REJECTED": Code(422, "The venue rejected the administrative operation"),
    "OPERATION_TOO_LARGE": Code(422, "The administrative operation needs too many commands"),
    "TABLE_FULL": Code(422, "A table of the venue is full, and a retry cannot succeed"),
    "NOT_ACCEPTABLE": Code(406, "The response is not available in an accepted format"),
    "NOT_YET": Code(412, "The gateway has not yet received the requested event"),
    "CODED_BODY": Code(415, "The request's Content-Encoding is not supported"),
    "HEADERS_TOO_LARGE": Code(431, "The request's headers are too large"),
    "TOO_LARGE": Code(413, "The request's body is too large"),
    "TOO_MANY_REQUESTS": Code(429, "The user has exceeded the gateway's rate limit"),
    "INTERNAL": Code(500, "An internal error occurred in the gateway"),
    "CONTROL_FAILED": Code(500, "The test control was begun, but not completed"),
    "UNAVAILABLE": Code(503, "The venue is unavailable, and the request had no effect"),
    "OUTCOME_UNKNOWN": Code(504, "The outcome of the request is not yet known"),
}
# The venue's reasons, with its texts (refusals.py). Those of administrators' commands have no text.
_STATUSES: Final = {
    "BAD_CLIENT_ORDER_ID": 400, "NOT_ENTITLED": 403, "UNKNOWN_ID": 404, "RATE_LIMIT": 429,
    "CLIENT_ORDER_ID_USED": 409, "ORDER_NOT_CANCELABLE": 409, "CAPACITY": 503, "STORAGE_FULL": 503,
}  # fmt: skip
for _code, _name in words.REFUSALS.items():
    _text = refusal_of(_code, None, (0, 0)).text
    if _text != _name:
        CODES.setdefault(_name, Code(_STATUSES.get(_name, REFUSED), _text[0].upper() + _text[1:]))
# The venue's text is about trading, but the gateway also uses this code for reads.
CODES["NOT_ENTITLED"] = CODES["NOT_ENTITLED"]._replace(
    title="The account is unknown, or you lack the required permission on it"
)


@dataclass(eq=False)
class Refusal(Exception):
    """Raised where a request is answered with an error."""

    code: str
    detail: str
    _: KW_ONLY
    errors: tuple[Fault, ...] = ()
    order: Order | None = None
    certain_at: str | None = None
    is_final: bool | None = None  # Whether the log rules out the order that was not found.
    measured: Measured | None = None  # the venue's own refusal, with its figures
    skew_ms: int | None = None
    retry_after_s: int | None = None
    is_replayed: bool = False
    is_stored: bool = False  # A query has found this rejection of an earlier request.
    reason: str | None = None  # the venue's reason, where there are no figures
    applied: int | None = None  # the commands of an administrative operation that took effect
    is_delisted: bool = False  # Whether a delisting is the cause of MARKET_CLOSED.

    def __str__(self) -> str:
        return self.detail

    def figures(self) -> dict[str, str]:
        """The exact reason; what was needed, what there was, the limit, where there are such."""
        names = ("reason", "needed", "had", "limit")
        found = {name: getattr(self.measured, name, None) for name in names}
        found["reason"] = found["reason"] or self.reason
        return {name: value for name, value in found.items() if value is not None}


def wrong_field(field: str, detail: str, code: str = "MALFORMED") -> Refusal:
    """The error for one field. `detail` completes a sentence that starts with the field's name."""
    return Refusal(code, f"{field} {detail}", errors=(Fault(f"/{field}", detail),))
