"""Tells a test venue's gateway which user a client without an API key belongs to.

Most bots send no key for market data. `oms run-bot` therefore connects to the gateway from a
loopback address that is derived from the bot's key, and the gateway applies that user's faults to
such connections. The address selects faults and nothing else: it grants no permission.
"""

import zlib
from typing import Final

ANONYMOUS: Final = "ANONYMOUS"  # The name of all other clients without a key.
ANONYMOUS_ID: Final = -1  # It stands for the session that these clients lack.


def source_address(key_id: str) -> str:
    """The address in 127.128.0.0/9 from which the bot with this API key connects."""
    digest = zlib.crc32(key_id.encode())
    return f"127.{128 + (digest >> 16) % 127}.{(digest >> 8) % 256}.{digest % 256}"
