"""The messages that the web console exchanges on its stream, besides those of the public channels.

`feed.py` and `web/reference_data.js` use them. They are not part of the API. A tab can outlive an
upgrade of its gateway, so fields are only added.
"""

from typing import Annotated, Final, Literal

import msgspec

REQUEST_PREFIX: Final = b'{"op":"console"'
SYMBOLS_PER_REQUEST: Final = 1_000
_Symbols = Annotated[list[str], msgspec.Meta(max_length=SYMBOLS_PER_REQUEST)]


class Request(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Adds and removes symbols whose quotes are sent. A stream's first request starts its feed."""

    op: Literal["console"]
    show: _Symbols = []
    hide: _Symbols = []


class QuotesChanged(msgspec.Struct, frozen=True, tag="quotes"):
    """The quotes by symbol.

    A quote has the phase, the last price, the reference price, whether a halt lasts until an
    operator ends it, and a text that changes with each split or dividend.
    """

    quotes: dict[str, msgspec.Raw]


class DayChanged(msgspec.Struct, frozen=True, tag="day"):
    """The previous close, the change and the change in percent, by symbol.

    A symbol has null instead of these three while the gateway reads its previous close.
    """

    changes: dict[str, msgspec.Raw]


class CatalogChanged(msgspec.Struct, frozen=True, tag="catalog"):
    """The definitions that turn the version `before` into `version`.

    A console with neither version loads the catalog at a random time within `load_within_ms`.
    """

    version: str
    load_within_ms: int
    before: str | None = None  # It is None if `instruments` does not have all changes.
    instruments: list[msgspec.Raw] = []


class UserChanged(msgspec.Struct, frozen=True, tag="user"):
    """The user's roles or permissions may have changed, up to the event `seq`."""

    seq: str


class VenueChanged(msgspec.Struct, frozen=True, tag="venue"):
    """Values that differ whenever a part of the Admin page may differ, for users with a role."""

    events: str
    logins: int
    settings: str
