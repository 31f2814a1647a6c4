"""Encodes the position after a report's page as an opaque text, which every gateway accepts. Pure.

A cursor contains the report's dates, so a request for the current day continues with that day after
the next one has started. It grants nothing: permissions are checked again for each page.
"""

from base64 import urlsafe_b64decode, urlsafe_b64encode
from hashlib import blake2b
from typing import Annotated

import msgspec
from msgspec import Meta

from oms.gateways.api.schema.problems import wrong_field

_Integer = Annotated[int, Meta(ge=-(1 << 63), le=(1 << 63) - 1)]


class Cursor(msgspec.Struct, frozen=True, array_like=True, forbid_unknown_fields=True):
    """`mark` identifies the request, and `key` is that of the last row that was returned."""

    mark: str
    from_date: _Integer
    to_date: _Integer
    key: tuple[_Integer | str | None, ...]

    def text(self) -> str:
        return urlsafe_b64encode(msgspec.json.encode(self)).decode().rstrip("=")


def mark_of(*request: object) -> str:
    """A short hash of everything that must be the same for all pages."""
    return blake2b(msgspec.json.encode(request), digest_size=6).hexdigest()


def read_cursor(text: str, mark: str, key_length: int) -> Cursor:
    """Decode a request's cursor. Raises: Refusal."""
    try:
        cursor = msgspec.json.decode(urlsafe_b64decode(text + "=" * (-len(text) % 4)), type=Cursor)
    except ValueError, msgspec.MsgspecError:
        raise wrong_field("cursor", "must be the value of `next` from the previous page") from None
    if cursor.mark != mark:
        raise wrong_field("cursor", "belongs to another report, other parameters or another venue")
    if len(cursor.key) != key_length or not isinstance(cursor.key[0], int):
        raise wrong_field("cursor", "must be the value of `next` from the previous page")
    return cursor
