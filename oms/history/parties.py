"""Reads an order's capacity and parties from the events that enter it. Pure.

Called by both paths of the projector, and by the export to Parquet. The FIX gateway sends the
parties as the order's echo text, in which `gateways/fix/parties.py` also keeps some other fields.
"""

from functools import lru_cache
from typing import Final

from oms.messages.kept_terms import is_of_others

_CAPACITIES: Final = {
    ord("A"): "AGENCY", ord("P"): "PRINCIPAL", ord("R"): "RISKLESS_PRINCIPAL", ord("O"): "OTHER",
}  # fmt: skip
_SEPARATOR: Final = b"\x01"
# These are ListID, SecurityID with its source, and the values that a rejection repeats.
_OTHER_TAGS: Final = frozenset(b"66 48 22 1 55 38 44 99 110 111".split())


def capacity_name(code: int) -> str:
    """The name of OUCH's letter for a capacity. A rejected order can have any other code."""
    return _CAPACITIES.get(code, "")


@lru_cache(maxsize=4_096)
def parties_in(echo: bytes) -> str:
    """The FIX fields of the parties in an echo text, as they were sent, separated by bars."""
    if not is_of_others(echo):
        return ""
    fields = (field.partition(b"=") for field in echo.split(_SEPARATOR))
    kept = (b"=".join(field[::2]) for field in fields if _is_party_tag(field[0]))
    return b"|".join(kept).decode("latin-1")


def _is_party_tag(tag: bytes) -> bool:
    return tag.isdigit() and tag not in _OTHER_TAGS
