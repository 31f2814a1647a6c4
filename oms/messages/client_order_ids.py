"""Maps a client order ID that the venue stores to the ID that the client sent.

The Binance-compatible and Alpaca-compatible APIs append a suffix to some IDs. They take the
suffixes from this module, which is pure, and the test controls remove them with `sent_id`.
"""

import re
from typing import Final

# When a Binance client reuses an order ID, the gateway appends this mark and five hexadecimal
# digits.
REUSE_MARK: Final = "~r="
# The gateway appends this mark and a part of the list's ID to the ID of an order in a Binance order
# list.
LIST_MARK: Final = "~list~"
# An Alpaca market order that the account cannot pay at its collar is entered again as a limit
# order. The first attempt has used up the client order ID, so the second one appends this text.
SECOND_ATTEMPT: Final = "~m"
_BINANCE_ID: Final = re.compile(rf"([^~]+)(?:{REUSE_MARK}[0-9a-f]{{5}})?(?:{LIST_MARK}[^~]+)?")
_SECOND_ATTEMPT_NOTE: Final = re.compile(r"A[rnpix\d.]*mg?")


def sent_id(stored_id: str, *, note: str | None = None) -> str:
    """Return a client order ID without the suffixes that a gateway has appended.

    Args:
        stored_id: The ID as it appears in events and reports.
        note: The order's note, if the caller has it. The note shows whether a final `~m` comes
            from the gateway or from the client. Without the note, a final `~m` is always removed.
    """
    if note and _SECOND_ATTEMPT_NOTE.fullmatch(note):
        return stored_id.removesuffix(SECOND_ATTEMPT)
    if match := _BINANCE_ID.fullmatch(stored_id):
        return match[1]
    return stored_id.removesuffix(SECOND_ATTEMPT) if note is None else stored_id
