"""The compiled scan stops at the events that a gateway follows, with the prices of that moment."""

from collections import deque
from types import SimpleNamespace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventFlag, EventKind, StatusFlag
from oms.messages.event_records import place_of
from oms.wire.followed_events import next_followed, skip_known_statuses
from tests.support.node_parts import event

K = EventKind
PUBLIC = (K.TRADE, K.AUCTION_TRADE, K.BOOK_TOP, K.AUCTION_STATE, K.TRADE_BUST, K.PHASE_CHANGED)
UNNUMBERED = (K.ANSWERED, K.DAY_ENDED)
KINDS = st.sampled_from((K.ORDER_ACCEPTED, *PUBLIC, *UNNUMBERED))


@given(st.lists(st.tuples(KINDS, st.integers(1, 3))), st.integers(0, EVENT_BYTES - 1))
def test_it_agrees_with_a_naive_reader(heads, torn_bytes):
    data, expected, tops, prices = b"", [], {}, {}
    for price, (kind, owner) in enumerate(heads, 1):
        if kind == K.BOOK_TOP:
            tops = tops | {owner: (price, 0)}
        elif kind in {K.TRADE, K.AUCTION_TRADE}:
            prices = prices | {owner: price}
        has_topic = kind not in UNNUMBERED
        is_followed = has_topic and owner == (2 if kind in PUBLIC else 1)
        if is_followed or kind in {K.ANSWERED, K.TRADE_BUST, K.PHASE_CHANGED}:
            expected.append((len(data), tops, prices))
        fields = {"account_id": owner, "instrument_id": owner, "price": price}
        data += event(kind, price, topic_seq=has_topic, **fields)
    data += event(K.ANSWERED, 0)[:torn_bytes]
    start, found = 0, [{}, {}]
    for offset, *state in [*expected, (-1, tops, prices)]:
        assert next_followed(data, start, {1: 0}, {2: 0}, {K.ANSWERED: 0}, *found, {}) == offset
        assert found == state
        start = offset + EVENT_BYTES


@pytest.mark.parametrize(
    ("third", "surveyed_stop", "other_stop"),
    [
        ({}, 4, 4),
        ({"order_id": 2}, 3, 4),
        ({"order_id": 3}, 3, 4),
        ({"flags": StatusFlag.LAST}, 3, 3),
        ({"session_id": 9}, 2, 2),
        ({"account_id": 9}, 2, 2),
        ({"kind": K.ANSWERED}, 2, 2),
    ],
)
def test_only_known_orders_within_one_list_are_skipped(third, surveyed_stop, other_stop):
    def status(kind=K.ORDER_STATUS, order_id=1, **fields):
        return event(K.ORDER_NAME, 1) + event(kind, 1, topic_seq=0, order_id=order_id, **fields)

    orders = {1: SimpleNamespace(has_terms=True), 2: SimpleNamespace(has_terms=False)}
    data = status() * 2 + status(**third) + status() + status()[:-1]
    for find_order, stop in ((orders.get, surveyed_stop), (None, other_stop)):
        assert skip_known_statuses(data, EVENT_BYTES, find_order) == (2 * stop - 1) * EVENT_BYTES


@given(st.lists(st.tuples(st.integers(1, 3), st.integers(0, 3))))
def test_an_account_with_a_queue_gets_each_event_with_its_leading_records(heads):
    led = []
    for number, (account_id, lead_count) in enumerate(heads, 1):
        flags = (0, EventFlag.HAS_TERMS, EventFlag.HAS_NAME, EventFlag.HAS_NAME)[lead_count]
        last = bytearray(
            event(K.ORDER_CANCELED, number, topic_seq=number, account_id=account_id, flags=flags)
        )
        last[place_of("lead_count")] = lead_count
        led.append((account_id, event(K.ORDER_NAME, 0) * lead_count + last))
    queues = {1: deque(), 2: deque()}
    data = b"".join(records for _, records in led)
    assert next_followed(data, 0, {1: 0, 2: 0}, {}, {}, {}, {}, queues) == -1
    for account_id, queue in queues.items():
        assert list(queue) == [records for owner, records in led if owner == account_id]
