"""Writes an order's terms into its reports, with the fields and values of each version of FIX.

Called by `executions.py`. Pure. What an order asks for besides price and quantity stands in a
record before each of its events, and before answers about it, so each report is a function of its
event; by rules before version 7 only entries and refusals have one. A value that a version does not
have is left out: FIX engines refuse whole reports for it.
"""

from collections.abc import Callable
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.triggers import trigger_fields
from oms.messages.enums import EventFlag, EventKind, FixVersion, OrdType, Side, TimeInForce
from oms.messages.event_records import ASKED, OrderName, pick, place_of, unpack_terms
from oms.messages.first_orders import FirstOrder
from oms.messages.kept_terms import KeptTerms
from oms.messages.terms import NO_TERMS, TERMS, Unit
from oms.messages.trails import ratio_of
from oms.wire.fix import Field
from oms.wire.fix_values import write_decimal

_T = OrdType
ORD_TYPES_42: Final[dict[int, bytes]] = {
    _T.MARKET: b"1", _T.LIMIT: b"2", _T.STOP: b"3", _T.STOP_LIMIT: b"4",
    _T.TRAILING_STOP: b"P", _T.TRAILING_STOP_LIMIT: b"P",
    _T.PEG_PRIMARY: b"P", _T.PEG_MARKET: b"P", _T.PEG_MIDPOINT: b"P",
}  # fmt: skip
ORD_TYPES_44: Final[dict[int, bytes]] = ORD_TYPES_42 | {_T.MARKET_TO_LIMIT: b"K"}
TIMES_42: Final[dict[int, bytes]] = {
    TimeInForce.DAY: b"0", TimeInForce.GTC: b"1", TimeInForce.AT_THE_OPEN: b"2",
    TimeInForce.IOC: b"3", TimeInForce.FOK: b"4", TimeInForce.GTD: b"6", TimeInForce.GTT: b"6",
}  # fmt: skip
TIMES_44: Final[dict[int, bytes]] = TIMES_42 | {TimeInForce.AT_THE_CLOSE: b"7"}
_AT_THE_CLOSE_42: Final[dict[int, bytes]] = {_T.MARKET: b"5", _T.LIMIT: b"B"}  # order types in 4.2
WITH_LIMIT: Final = frozenset({
    _T.LIMIT, _T.STOP_LIMIT, _T.TRAILING_STOP_LIMIT, _T.PEG_PRIMARY, _T.PEG_MARKET,
    _T.PEG_MIDPOINT,
})  # fmt: skip
_PEGS: Final[dict[int, bytes]] = {
    _T.PEG_PRIMARY: b"R", _T.PEG_MARKET: b"P", _T.PEG_MIDPOINT: b"M",
}  # fmt: skip
_TRAILING: Final = frozenset((_T.TRAILING_STOP, _T.TRAILING_STOP_LIMIT))
_POST_ONLY: Final = b"6"
_SHOWN: Final = b"111"
# Terms with a FIX field of their own; instructions (18) and distances (211) depend on the type.
_PLAIN_TERMS: Final = tuple(
    (term.name, term.fix_tag, term.unit)
    for term in TERMS
    if term.fix_tag not in {b"", b"18", b"211"}
)
_TRAILS: Final = b"a"  # FIX 4.2 has no such instruction
_IN_BASIS_POINTS: Final = b"1"  # A value of PegOffsetType (836), which FIX 4.2 does not have.
_BASIS_POINT_SCALE: Final = 2  # A millionth is the second decimal of a basis point.

_ENTERED: Final = pick("flags", "timestamp_ns", "time_in_force", "display")
_HIDES_AT, _ASKED_AT = place_of("hides"), place_of("asked")
_ORDER_TERMS: Final = int(EventKind.ORDER_TERMS)
_ENTRIES: Final = frozenset({
    int(EventKind.ORDER_ACCEPTED), int(EventKind.ORDER_REPLACED), int(EventKind.ORDER_REJECTED),
})  # fmt: skip
_HAS_TERMS: Final = int(EventFlag.HAS_TERMS)
_HIDES: Final = ord("N")


def terms_at(data: bytes, offset: int) -> KeptTerms:
    """The terms of the order of the event at `offset`, as far as the log has them there."""
    flags, timestamp_ns, time_in_force, display = _ENTERED.unpack_from(data, offset)
    before = offset - EVENT_BYTES
    terms = unpack_terms(data, before) if flags & _HAS_TERMS else NO_TERMS
    if data[offset] not in _ENTRIES:
        return KeptTerms(terms, bool(flags & _HAS_TERMS and data[before + _HIDES_AT]))
    if time_in_force == TimeInForce.GTT:
        terms = terms._replace(expire_ns=terms.expire_ns + timestamp_ns)
    return KeptTerms(terms, display == _HIDES)


def terms_of(first: FirstOrder) -> KeptTerms:
    """The terms of the order that already has a rejected order's ClOrdID."""
    record = (bytes(_ASKED_AT) + first.terms).ljust(EVENT_BYTES, b"\0")
    return KeptTerms(unpack_terms(record), bool(record[_HIDES_AT]))


def copy_terms(data: bytes, offset: int) -> bytes:
    """A record with the same terms, for another event of the order or an answer about it."""
    terms, is_hidden, _ = terms_at(data, offset)
    record = bytearray(EVENT_BYTES)
    record[0] = _ORDER_TERMS
    ASKED.pack_into(
        record, _ASKED_AT, terms.stop_price, terms.min_qty, terms.display_qty, terms.trail,
        terms.self_trade, terms.post_only, terms.trigger, is_hidden, terms.expire_ns,
        terms.peg_offset,
    )  # fmt: skip
    return bytes(record)


class TermsWriter:
    """Writes terms in one version of FIX; `time` writes a time."""

    def __init__(self, *, version: FixVersion, time: Callable[[int], bytes]) -> None:
        self._version = version
        self._is_42 = is_42 = version is FixVersion.FIX42
        self._time = time
        self._ord_types = ORD_TYPES_42 if is_42 else ORD_TYPES_44
        self._times = TIMES_42 if is_42 else TIMES_44

    def fields(
        self, order: OrderName, side: int, kept: KeptTerms, *, price_scale: int,
        quantity_scale: int, has_ratios: bool, has_triggers: bool, has_offsets: bool = False,
    ) -> list[Field]:  # fmt: skip
        """`has_ratios` is false before rule version 9, where every trail was a distance.

        `has_triggers` is false before version 10, where every stop was reported as an ordinary one.
        With `has_offsets`, a rejected order has its peg offset even if the report omits its type.
        """
        terms, ord_type = kept.terms, order.ord_type
        letter = self._ord_types.get(ord_type, b"")
        if self._is_42 and order.time_in_force == TimeInForce.AT_THE_CLOSE:
            letter = _AT_THE_CLOSE_42.get(ord_type, b"")
        is_trailing = ord_type in _TRAILING
        if ord_type in _PEGS or (has_offsets and not ord_type):
            distance = -terms.peg_offset if side != Side.BUY else terms.peg_offset
        else:
            distance = terms.trail if is_trailing else 0
        has_limit = ord_type in WITH_LIMIT and order.price
        found = {
            b"40": letter,
            b"44": write_decimal(order.price, price_scale) if has_limit else b"",
            b"59": self._times.get(order.time_in_force, b""),
            b"18": self._exec_inst(ord_type, terms.post_only),
            b"211": write_decimal(distance, price_scale) if distance else b"",
        }
        if is_trailing and has_ratios and (ratio := ratio_of(terms.trail)):
            found[b"211"] = b"" if self._is_42 else write_decimal(ratio, _BASIS_POINT_SCALE)
            found[b"836"] = b"" if self._is_42 else _IN_BASIS_POINTS
        for name, tag, unit in _PLAIN_TERMS:
            if amount := getattr(terms, name):
                is_time = unit is Unit.TIME
                scale = price_scale if unit is Unit.PRICE else quantity_scale
                found[tag] = self._time(amount) if is_time else write_decimal(amount, scale)
        if kept.is_hidden:
            found[_SHOWN] = b"0"
        if terms.trigger and has_triggers:
            found |= trigger_fields(
                self._version,
                ord_type=ord_type,
                side=side,
                trigger=terms.trigger,
                stop_price=found.get(b"99", b""),
            )
        return [(tag, value) for tag, value in found.items() if value]

    def _exec_inst(self, ord_type: int, post_only: int) -> bytes:
        follows = _PEGS.get(ord_type, b"")
        if ord_type in _TRAILING and not self._is_42:
            follows = _TRAILS
        return b" ".join(filter(None, (follows, _POST_ONLY if post_only else b"")))
