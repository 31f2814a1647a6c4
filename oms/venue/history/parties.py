"""Reads an order's capacity and parties from the events that enter it. Pure.

Called by both paths of the projector, and by the export to Parquet. The FIX gateway sends the
parties as the order's echo text, which `oms/messages/party_fields.py` defines.
"""

from functools import lru_cache
from typing import Final

from oms.messages.party_fields import read_parties

_CAPACITIES: Final = {
    ord("A"): "AGENCY", ord("P"): "PRINCIPAL", ord("R"): "RISKLESS_PRINCIPAL", ord("O"): "OTHER",
}  # fmt: skip


def capacity_name(code: int) -> str:
    """The name of OUCH's letter for a capacity. A rejected order can have any other code."""
    return _CAPACITIES.get(code, "")


@lru_cache(maxsize=4_096)
def parties_in(echo: bytes) -> str:
    """The FIX fields of the parties in an echo text, as they were sent, separated by bars."""
    return b"|".join(map(b"=".join, read_parties(echo))).decode("latin-1")
