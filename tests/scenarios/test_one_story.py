"""An order is the same in every interface: for every event of every scenario, field by field.

The API's present answer is compared with its later answer for a past day, with gRPC, the rows of
`oms report`, the lines of `oms log events`, and the fields of FIX.
"""

from decimal import Decimal
from fractions import Fraction

import pytest

from oms._core.engine import Engine
from oms.bounds import EVENT_BYTES
from oms.cli.log.event_lines import LogNames, event_line
from oms.gateways.api import describe
from oms.gateways.api.names import Names
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema import contract
from oms.gateways.fix.reports import Reporter
from oms.gateways.grpc.messages import to_message
from oms.messages import words
from oms.messages.enums import EventFlag, EventKind, FixVersion
from oms.messages.event_records import Event, names_at, unpack_event
from oms.messages.order import ENTERS, REFUSALS, Happened, happened
from oms.messages.reasons import RestatedReason
from oms.venue.history.splits import Ratio
from oms.venue.history.standings import standing_of
from oms.venue.history.writing.order_rows import Kinds, OrderRow, OrderRows, bust
from oms.venue.link.directory import DirectoryIndex
from tests.scenarios.play import SCENARIOS, Player


class Story(Player):
    """Plays a scenario and compares all descriptions of its orders."""

    def __init__(self) -> None:
        super().__init__(Engine())
        self.states: dict[int, OrderStates] = {}
        self.rows = OrderRows([])
        self.kinds = Kinds(0)
        self.kind_rows = {}
        self.kept: dict[int, OrderRow] = {}  # by first_seq
        self.ratios: dict[int, Fraction] = {}  # of the present entry's splits, by instrument
        self.compared = 0

    def all_splits(self) -> dict[int, Fraction]:
        instruments = self.engine.directory().instruments
        return {one.instrument_id: Fraction(one.new_shares, one.old_shares) for one in instruments}

    def _apply(self, entry: bytes) -> None:
        before = self.all_splits()
        super()._apply(entry)
        self.ratios = {of: now / before.get(of, 1) for of, now in self.all_splits().items()}
        data = self.engine.events()
        directory = self.engine.directory()
        for at, kind in enumerate(data[::EVENT_BYTES]):
            if kind in words.ORDER_EVENTS:
                self.hear(data, at * EVENT_BYTES, Names(directory, ""), DirectoryIndex(directory))

    def hear(self, data: bytes, offset: int, names: Names, index: DirectoryIndex) -> None:
        event = unpack_event(data, offset)
        states = self.states.setdefault(event.account_id, OrderStates(event.account_id))
        now = states.apply(data, offset)
        today = describe.order(now.order, names)
        assert event.order_id in {0, *states.by_id} or event.kind == EventKind.TRADE_BUSTED
        if event.kind != EventKind.CANCEL_REJECTED:
            self.compare_tables(data, offset, event, today, names)
        compare_grpc(today)
        compare_log(data, offset, now, today, names)
        compare_fix(data, offset, event, today, index)
        self.compared += 1

    def compare_tables(
        self, data: bytes, offset: int, event: Event, today: contract.Order, names: Names
    ) -> None:
        """Compare with `oms report orders`, and with a gateway's answer on a later day."""
        label = names.label(event.instrument_id)
        if event.kind == EventKind.TRADE_BUSTED:
            order = self.states[event.account_id].by_id[int(today.order_id)]
            row = self.kept[order.first_seq]
            bust(row, data, offset)
        else:
            _, found = self.rows.apply(data, offset, label[1:], 20260105)
            if found is None:
                assert not event.ord_type  # a mass cancel was refused
                return
            row = self.kept[found.order.first_seq] = found
            if event.kind == EventKind.ORDER_RESTATED and event.reason == RestatedReason.SPLIT:
                row.split(Ratio(*self.ratios[event.instrument_id].as_integer_ratio()))
        (
            first_seq, order_id, _, _, account_id, instrument_id, session_id, user_ref_num,
            client_order_id, kind, price, filled, canceled, still_open, busted, value, fee, _,
            last_seq, *_,
        ) = row.columns(self.kinds, [])  # fmt: skip
        for _, made in self.kinds.take_statements()[:1]:  # The second one has the parties.
            self.kind_rows.update((one[0], one) for one in made)
        _, side, ord_type, time, status, reason, *_, rest = self.kind_rows[kind]
        told = (
            order_id, session_id, user_ref_num, account_id, instrument_id, first_seq, last_seq,
            price or 0, filled, canceled, still_open, value, fee, row.order.created_ns,
            row.order.updated_ns, row.order.entered_ns,
        )  # fmt: skip
        then = standing_of(rest, client_order_id, *told)
        assert then.order == row.order
        assert describe.past_order(then, names) == today
        assert (str(order_id), client_order_id) == (today.order_id, today.client_order_id or "")
        for said, told in (
            (side, today.side),
            (ord_type, today.ord_type),
            (time, today.time_in_force),
        ):
            assert said == told or said.isdigit()  # a refused order may have a code without a word
        assert (status, reason) == (today.ord_status, today.reason or "")
        assert e4(today.price) == (price or 0)
        assert e4(today.cum_qty) == filled - busted
        assert e4(today.leaves_qty) == still_open


def e4(text: str | None) -> int:
    """In units of 0.0001, without further decimals, as in the tables."""
    whole, _, part = (text or "0").partition(".")
    return min(int(whole + part.ljust(4, "0")), (1 << 63) - 1)


def compare_grpc(today: contract.Order) -> None:
    """Compare each field of the contract by its name."""
    if today.side not in {"BUY", "SELL", "SELL_SHORT", "SELL_SHORT_EXEMPT"}:
        return
    message = to_message(today)
    for name in contract.Order.__struct_fields__:
        value, field = getattr(today, name), message.DESCRIPTOR.fields_by_name[name]
        said = getattr(message, name)
        if field.enum_type is not None:
            said = None if said == 0 else field.enum_type.values_by_number[said].name
        elif field.has_presence and not message.HasField(name):
            said = None
        assert said == value, name


def compare_log(
    data: bytes, offset: int, now: Happened, today: contract.Order, names: Names
) -> None:
    """Compare with the line of `oms log events`."""
    event = now.event
    scale = names.label(event.instrument_id).quantity_scale
    line = event_line(data, offset, LogNames.of(names.directory), scale)
    said = describe.order_event(now, "", names, data, offset)
    assert line.account == today.account
    assert line.symbol == today.symbol or not event.instrument_id
    if event.kind in REFUSALS:
        assert line.reason == said.reason
    else:
        assert line.side == today.side
        is_told = now.order.is_named or event.kind in ENTERS  # OUCH's own ids come only once
        name = today.client_order_id or "" if is_told else ""
        if event.flags & EventFlag.HAS_NAME and not now.order.is_named:
            name = words.text(names_at(data, offset)[0].client_order_id)  # of a cancel request
        assert line.client_order_id == name
        is_bust = event.kind == EventKind.TRADE_BUSTED  # without an id it has no other fields
        is_unknown = is_bust and not now.order.is_named
        assert line.open_quantity == ("" if is_unknown else today.leaves_qty)


FIX_OF = {b"37": "order_id", b"38": "order_qty", b"14": "cum_qty", b"151": "leaves_qty"}
ASKED_OF = {b"99": "stop_price", b"110": "min_qty", b"111": "display_qty"}


def compare_fix(
    data: bytes, offset: int, event: Event, today: contract.Order, index: DirectoryIndex
) -> None:
    """Compare with the ExecutionReport in both versions, for its owner and for drop copies."""
    is_named = happened(data, offset).order.is_named
    for is_42 in (False, True):
        version = FixVersion.FIX42 if is_42 else FixVersion.FIX44
        reporter = Reporter(index, session_id=event.session_id, version=version, time_digits=9)
        report = reporter.report(data, offset)
        if report is None or report[0] != b"8":
            continue
        said = dict(report[1])
        if is_named and event.kind not in REFUSALS:
            for tag, name in FIX_OF.items():
                assert said[tag].decode() == getattr(today, name), name
            if not is_42:
                assert words.STATUSES[said[b"39"][0]] == today.ord_status
            if b"44" in said:
                assert said[b"44"].decode() == today.price
        compare_asked(said, today, is_42=is_42)


def compare_asked(said: dict[bytes, bytes], today: contract.Order, *, is_42: bool) -> None:
    """Compare the order's terms with those that the client has sent."""
    for tag, name in ASKED_OF.items():
        asked = "0" if name == "display_qty" and today.is_hidden else getattr(today, name)
        if not (tag == b"99" and today.is_triggered):  # whose replaces may say none any more
            assert said.get(tag, b"").decode() == (asked or ""), (name, said, today)
    if today.ord_status == "REJECTED":
        return  # the API has no word for a value that cannot be
    assert (b"126" in said) == (today.expire_at is not None), (said, today)
    instructions = said.get(b"18", b"").split()
    assert (b"6" in instructions) == (today.post_only is not None), (said, today)
    if "TRAILING" in today.ord_type:
        if today.trail_percent is None:
            assert said[b"211"].decode() == today.trail
        elif is_42:  # FIX 4.2 cannot express a percentage.
            assert b"211" not in said
        else:
            percent = Decimal(said[b"211"].decode()) / 100
            assert (percent, said[b"836"]) == (Decimal(today.trail_percent), b"1")
        assert is_42 or b"a" in instructions
    elif today.peg_offset is not None:
        assert said[b"211"].decode().removeprefix("-") == today.peg_offset.removeprefix("-")


@pytest.mark.scenario
@pytest.mark.parametrize("path", SCENARIOS, ids=lambda path: path.stem)
def test_an_order_has_one_story(path) -> None:
    """Play every scenario."""
    story = Story()
    story.play(path.read_text())
