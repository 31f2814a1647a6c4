"""The optional fields that place an order in a group of linked orders, an extension of OUCH.

Called by the OUCH gateway and by the client, for both directions. Pure. The option bits are part of
the protocol (docs/protocols/ouch.md, Linked orders), and independent of those in the log.
"""

from collections.abc import Mapping
from typing import Final, NamedTuple

from oms.bounds import LINK_ORDERS_MAX
from oms.messages.links import Membership
from oms.wire.appendage import Option, Tag

_HAS_ENTRY: Final = 1
_REDUCES: Final = 2
_PROTECTS: Final = 4
_TAGS: Final = (Tag.LINK_PLACE, Tag.LINK_SIZE, Tag.LINK_OPTIONS)
_MISSING: Final = -1


class LinkFields(NamedTuple):
    """The values of LinkPlace, LinkSize and LinkOptions. `place` counts from 1."""

    place: int
    size: int
    options: int

    @property
    def is_valid(self) -> bool:
        """Whether all three fields are present and in range."""
        has_known_options = 0 <= self.options <= _HAS_ENTRY | _REDUCES | _PROTECTS
        is_in_range = 1 <= self.place <= self.size and 1 < self.size <= LINK_ORDERS_MAX
        return has_known_options and is_in_range

    @property
    def has_entry(self) -> bool:
        return bool(self.options & _HAS_ENTRY)

    @property
    def reduces(self) -> bool:
        return bool(self.options & _REDUCES)

    @property
    def protects(self) -> bool:
        return bool(self.options & _PROTECTS)

    def as_options(self) -> list[Option]:
        return [Option(tag, value) for tag, value in zip(_TAGS, self, strict=True)]


def link_options(*, has_entry: bool, reduces: bool, protects: bool) -> int:
    """Return the value of the OUCH field LinkOptions, which has one bit for each argument."""
    return _HAS_ENTRY * has_entry | _REDUCES * reduces | _PROTECTS * protects


def read_link_fields(numbers: Mapping[int, int]) -> LinkFields | None:
    """The link fields among a message's numeric optional fields, or None if it has none of them."""
    if not any(tag in numbers for tag in _TAGS):
        return None
    return LinkFields(*(numbers.get(tag, _MISSING) for tag in _TAGS))


def membership_options(link: Membership) -> list[Option]:
    """Return the OUCH fields that report an order's place in its group of linked orders.

    LinkID is left out for a rejected order, which has none.
    """
    if not link.bits:
        return []
    options = link_options(has_entry=link.has_entry, reduces=link.reduces, protects=link.protects)
    fields = LinkFields(link.place + 1, link.size, options).as_options()
    return [*fields, Option(Tag.LINK_ID, link.link_id)] if link.link_id else fields
