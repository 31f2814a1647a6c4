"""Derives the OUCH messages of older gateways, so that their recorded histories still match."""

from typing import Final

from msgspec.structs import replace

from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, build_appendage, parse_appendage

_RESTATED_TAGS: Final = frozenset(
    (Tag.SECONDARY_ORD_REF_NUM, Tag.DISPLAY_QUANTITY, Tag.DISPLAY_PRICE, Tag.EXECUTED_QUANTITY)
)


def as_sent_by_0_28(message: bytes) -> bytes:
    """The message without the optional fields that later gateways have added."""
    match ouch.decode_outbound(message):
        case m.Canceled() as canceled:
            return ouch.encode(replace(canceled, appendage=None))
        case m.Restated() as restated:
            kept = [one for one in parse_appendage(restated.appendage) if one.tag in _RESTATED_TAGS]
            return ouch.encode(replace(restated, appendage=build_appendage(kept)))
        case m.Replaced() as replaced:
            kept = [one for one in parse_appendage(replaced.appendage) if one.tag != Tag.CROSS_TYPE]
            return ouch.encode(replace(replaced, appendage=build_appendage(kept)))
        case _:
            return message
