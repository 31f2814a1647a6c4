"""Chooses the API's error for a request that the engine has rejected with CAPACITY. Pure.

The code CAPACITY has the status 503, which clients retry. A rejection that a retry cannot change
has the code TABLE_FULL instead. Rule versions up to 10 do not name the table, and keep CAPACITY.
"""

from dataclasses import replace
from typing import Final

from oms.gateways.api.problems import Refusal
from oms.messages.capacities import CAPACITIES
from oms.messages.rule_versions import RULES_GROWTH

TABLE_FULL: Final = "TABLE_FULL"
_CAPACITY: Final = "CAPACITY"
_STORED: Final = (
    "the request with this client_order_id was rejected, because a table of the venue was full;"
    " ask the operator to check `oms admin capacity`, and then use a new client_order_id"
)


def with_table(refusal: Refusal, rule_version: int, *, is_stored: bool) -> Refusal:
    """Return the error to send, which is `refusal` itself for any other reason.

    `is_stored` means that the engine has repeated the outcome of an earlier request, for which it
    keeps no figures.
    """
    if refusal.code != _CAPACITY or rule_version < RULES_GROWTH:
        return refusal
    table = None if refusal.measured is None else refusal.measured.table
    if table is not None:
        return refusal if CAPACITIES[table].is_freed else replace(refusal, code=TABLE_FULL)
    if is_stored:
        return replace(refusal, code=TABLE_FULL, detail=_STORED, reason=_CAPACITY)
    return refusal
