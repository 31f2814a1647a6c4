"""Chooses Binance's error for a refusal by its cause.

The dialect calls `translate_error` for every refused request. `words.toml` lists the errors by the
venue's codes and by more exact causes, which take precedence.
"""

from collections.abc import Mapping
from typing import Final

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects.binance.market import WORDS
from oms.messages.event_records import Figures
from oms.messages.reasons import LinkFault, RejectReason
from oms.messages.refusals import refusal_of

_ERRORS: Final = {code: error for error in WORDS.errors for code in error.codes}
_CODES_OF_PARAMETERS: Final = {
    "timeInForce": "INVALID_TIME_IN_FORCE",
    "type": "INVALID_TYPE",
    "side": "INVALID_SIDE",
    "cancelRestrictions": "INVALID_CANCEL_RESTRICTIONS",
}
_LEGS_SWAPPED: Final = refusal_of(
    RejectReason.BAD_LINK, Figures(LinkFault.SWAPPED, 0, 0), (0, 0)
).text
REDUCE: Final = "PUT /api/v3/order/amend/keepPriority"
_NEW_ORDER_REJECTED: Final = -2010
_CANCEL_REJECTED: Final = -2011
_REDUCTION_REJECTED: Final = -2038


def wrong_parameter(name: str, detail: str, cause: str) -> Refusal:
    """An invalid parameter for which Binance has an error of its own."""
    refusal = wrong_field(name, detail)
    refusal.reason = cause
    return refusal


def translate_error(
    refusal: Refusal, operation: str, _parameters: Mapping[str, str]
) -> tuple[int, JsonObject]:
    """The status and the body of an error. The field `quorate` has the venue's own error."""
    name, detail = "", refusal.detail
    if refusal.errors:
        field = refusal.errors[0].pointer.removeprefix("/")
        name = WORDS.fields.get(field, field)
        detail = f"{name} {refusal.errors[0].detail}"
    error = _ERRORS.get(_cause(refusal, name)) or _ERRORS[refusal.code]
    number = error.number
    if operation == REDUCE and number == _NEW_ORDER_REJECTED:
        number = _REDUCTION_REJECTED
    elif operation.startswith("DELETE") and number == _NEW_ORDER_REJECTED:
        number = _CANCEL_REJECTED
    own = {"code": refusal.code, "detail": detail}
    text = error.text.format(name) or detail
    if refusal.is_delisted:
        text += " The symbol was delisted."
    if error.text and refusal.measured is not None and refusal.measured.table is not None:
        text += f" {detail[0].upper()}{detail[1:]}."
    return error.status, {"code": number, "msg": text, "quorate": own}


def _cause(refusal: Refusal, name: str) -> str:
    """The most exact word for a refusal. `name` is the parameter that it blames, if any."""
    reason = refusal.figures().get("reason", "")
    if refusal.measured is not None and refusal.measured.text == _LEGS_SWAPPED:
        return "LEGS_SWAPPED"
    if refusal.code == "TABLE_FULL":
        return refusal.code  # Its reason is CAPACITY, whose error asks for a retry.
    if refusal.code == "MALFORMED" and not reason:
        return _CODES_OF_PARAMETERS.get(name, "")
    return reason
