"""The errors of the API: the closed list of codes, with HTTP's status and a title.

Called by every gateway of the API; `/problems/CODE` and docs/protocols/http.md are made of it. The
venue's own reasons (RejectReason, NameReject) are codes under their names.
"""

from dataclasses import KW_ONLY, dataclass
from typing import Final, NamedTuple

from oms.gateways.api.contract import Fault, Order
from oms.messages import words
from oms.messages.refusals import Refusal as Measured
from oms.messages.refusals import refusal_of

REFUSED: Final = 422  # the venue has refused the request


class Code(NamedTuple):
    """Shape: HTTP's status, the error in one line."""

    status: int
    title: str


CODES: Final[dict[str, Code]] = {
    "MALFORMED": Code(400, "The request cannot be read as it stands"),
    "UNKNOWN_CREDENTIALS": Code(401, "Who asks is not known by this user, password, key or token"),
    "CLOCK_SKEW": Code(401, "The request was signed at another time than now"),
    "FORBIDDEN": Code(403, "The user has no right to that"),
    "FOREIGN_HOST": Code(403, "The request names another host, or comes from a page of one"),
    "NOT_FOUND": Code(404, "There is no such thing"),
    "METHOD_NOT_ALLOWED": Code(405, "The path has other methods"),
    "NOT_YET": Code(412, "This gateway does not know yet what is asked for"),
    "CODED_BODY": Code(415, "The body is compressed, or coded in another way"),
    "HEADERS_TOO_LARGE": Code(431, "The request's headers are longer than the venue takes"),
    "TOO_LARGE": Code(413, "The request is longer than the venue takes"),
    "TOO_MANY_REQUESTS": Code(429, "The user asks more often than it may"),
    "INTERNAL": Code(500, "The gateway has failed at this request"),
    "UNAVAILABLE": Code(503, "The venue takes nothing at the moment, and nothing was sent"),
    "OUTCOME_UNKNOWN": Code(504, "Nobody has said yet what became of the request"),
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


@dataclass(eq=False)
class Refusal(Exception):
    """Raised where a request is answered with an error."""

    code: str
    detail: str
    _: KW_ONLY
    errors: tuple[Fault, ...] = ()
    order: Order | None = None
    certain_at: str | None = None
    measured: Measured | None = None  # the venue's own refusal, with its figures
    skew_ms: int | None = None
    retry_after_s: int | None = None
    is_replayed: bool = False

    def __str__(self) -> str:
        return self.detail

    def figures(self) -> dict[str, str]:
        """The exact reason; what was needed, what there was, the limit, where there are such."""
        names = ("reason", "needed", "had", "limit")
        found = {name: getattr(self.measured, name, None) for name in names}
        return {name: value for name, value in found.items() if value is not None}


def wrong_field(field: str, detail: str, code: str = "MALFORMED") -> Refusal:
    return Refusal(code, f"{field}: {detail}", errors=(Fault(f"/{field}", detail),))
