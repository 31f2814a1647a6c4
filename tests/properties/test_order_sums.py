"""Both engines' ORDER_SUMS equal a naive list of each order's fills, kept from the other events."""

import pytest

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventKind
from oms.messages.event_records import names_at, pick, unpack_events
from tests.properties.compare import compare_one_venue, engine_factory
from tests.properties.comparison import Comparison
from tests.properties.copying import CopyGenerator, LinkCopyGenerator

K = EventKind
SUMS = pick("account_id", "of_topic_seq", "value", "traded")
CHANGES = {K.ORDER_REPLACED, K.ORDER_CANCELED, K.ORDER_EXECUTED, K.ORDER_RESTATED, K.TRADE_BUSTED}


class SumsComparison(Comparison):
    """It follows the orders without a client order ID that were accepted while sums were kept."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self._by_id, self._by_number = {}, {}

    def apply(self, step):
        keeps_sums = self.oracle._venue.keeps_sums
        super().apply(step)
        data = bytes(self.oracle.events())
        events = unpack_events(data) if keeps_sums else []
        rows = [
            SUMS.unpack_from(data, at * EVENT_BYTES)
            for at, one in enumerate(events)
            if one.kind == K.ORDER_SUMS
        ]
        written = {row[:2]: row[2:] for row in rows}
        for at, event in enumerate(events):
            fills = self._fills_of(event, data, at * EVENT_BYTES)
            if fills is None or event.kind not in CHANGES:
                continue
            had_traded = bool(fills)
            if event.kind == K.ORDER_EXECUTED:
                fills[event.match_id] = event
            elif event.kind == K.TRADE_BUSTED:
                del fills[event.match_id]
            value = sum(one.qty * one.price for one in fills.values())
            expected = (value, sum(one.qty for one in fills.values())) if had_traded else None
            assert written.get((event.account_id, event.topic_seq)) == expected, event
            self.mix[f"sums of {K(event.kind).name}"] += had_traded

    def _fills_of(self, event, data, offset):
        if event.kind == K.ORDER_ACCEPTED:
            fills = None if names_at(data, offset)[0] else {}
        elif event.kind == K.ORDER_REPLACED:
            fills = self._by_number.get((event.session_id, event.orig_user_ref_num))
        else:
            return self._by_id.get(event.order_id)
        self._by_id[event.order_id] = self._by_number[event.session_id, event.user_ref_num] = fills
        return fills


@pytest.mark.parametrize("venues", [6, pytest.param(60, marks=pytest.mark.slow)])
def test_sums_equal_the_fills_that_were_not_busted(venues):
    checked = set()
    for number in range(venues):
        seed = f"sums.{number}"
        print("seed", seed)
        mix = compare_one_venue(
            seed, 1_000, engine_factory(), is_shortened=False, make_comparison=SumsComparison,
            make_generator=LinkCopyGenerator if number % 3 == 2 else CopyGenerator,
        )  # fmt: skip
        checked |= {name for name, count in mix.items() if count}
    assert checked >= {f"sums of {kind.name}" for kind in CHANGES}
