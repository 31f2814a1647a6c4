"""Chooses the client order ID of a new order whose request has none.

The ID decides whether a request is a repeat. It comes from the header `Idempotency-Key`, or from
the signed text. Otherwise it is random, and the request is never a repeat.
"""

import os
import re
from base64 import urlsafe_b64encode
from hashlib import blake2b
from typing import Final

from oms.gateways.api.calls import Call
from oms.gateways.api.schema.problems import Refusal

KEY_PARAMETER: Final = {
    "name": "Idempotency-Key",
    "in": "header",
    "required": False,
    "description": "A unique text of 1 to 255 printable ASCII characters, such as a UUID. It takes"
    " the place of a missing `client_order_id`, so a repeat of the request places no second order.",
    "schema": {"type": "string", "minLength": 1, "maxLength": 255},
}
_KEY: Final = re.compile(rb"[ -~]{1,255}")
_CLIENT_ORDER_ID: Final = re.compile(rb"[!-~]{1,64}")
_QUOTED: Final = re.compile(rb'"(.*)"')  # The IETF draft defines the value as a quoted string.
_DIGEST_BYTES: Final = 18


def default_id(call: Call) -> str:
    """Return the client order ID for a request that has none. Raises: Refusal."""
    key = call.headers.get(b"idempotency-key")
    if key is None:
        return generated_id(call.signed)
    if call.signed:
        # Anyone with a copy of the request could otherwise place the order again under another key.
        raise Refusal(
            "MALFORMED",
            "a signature does not cover the header Idempotency-Key; send the key as"
            " client_order_id instead",
        )
    quoted = _QUOTED.fullmatch(key)
    key = quoted[1] if quoted else key
    if not _KEY.fullmatch(key):
        raise Refusal(
            "MALFORMED", "the header Idempotency-Key must have 1 to 255 printable ASCII characters"
        )
    return key.decode() if _CLIENT_ORDER_ID.fullmatch(key) else generated_id(key)


def generated_id(seed: bytes) -> str:
    """Return the same ID for the same seed, and a random ID for an empty seed."""
    data = blake2b(seed, digest_size=_DIGEST_BYTES).digest() if seed else os.urandom(_DIGEST_BYTES)
    return "made-" + urlsafe_b64encode(data).decode()
