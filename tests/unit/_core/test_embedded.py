"""An embedded engine enlarges its tables as they fill, and that changes no result.

An engine that has reserved its full capacities receives the same entries.
"""

from collections import Counter

import msgspec
import pytest

from oms._core import Engine
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Entitlement, EventKind, NameOption
from oms.messages.packing import pack_batch
from oms.messages.reasons import RejectReason
from tests.unit._core.venue import BUYER, FREE, NEVER, SELLER, TICK, Venue

NOBODY = {"session_id": 0, "conn_epoch": 0, "client_seq": 0, "not_after_ns": 0}


class Pair(Venue):
    """The tables of `embedded` begin with 8,192 slots."""

    def __init__(self, **capacities):
        self.embedded = Engine(is_embedded=True)
        self.rejected = Counter()
        admin = ac.Grant(*FREE, BUYER, 0, Entitlement.ADMIN)
        super().__init__(trades_max=64, more=(admin,), **capacities)

    def apply(self, *commands):
        events = super().apply(*commands)
        self.embedded.apply(self.index, pack_batch(self.now_ns, list(commands)))
        assert self.embedded.events() == self.engine.events()
        self.rejected.update(one.reason for one in events if one.kind == EventKind.ORDER_REJECTED)
        return events

    def plain(self, session, price):
        return self.new(session, 1, price * TICK)

    def named(self, session, price):
        request = msgspec.structs.replace(self.plain(session, price), user_ref_num=0, **NOBODY)
        name = b"id-%d" % self.seq[session]
        return c.Named(
            session, 1, self.seq[session], NEVER, request, name, NameOption.ANSWERS_REPEAT
        )

    def bid(self, make, count, *, each=250):
        for first in range(0, count, each):
            self.apply(*(make(BUYER, 1 + (first + nth) % 3_000) for nth in range(each)))

    def compare_and_restore(self):
        snapshot = self.engine.snapshot()
        assert self.embedded.snapshot() == snapshot
        assert self.embedded.state_digest() == self.engine.state_digest()
        assert self.embedded.usage() == self.engine.usage()
        self.embedded.verify()
        self.embedded = Engine(is_embedded=True)
        self.embedded.restore(snapshot)


def test_orders_are_accepted_up_to_the_capacity():
    pair = Pair(orders_max=20_000)
    pair.bid(pair.plain, 19_750)
    pair.compare_and_restore()
    pair.bid(pair.plain, 251, each=1)
    assert (pair.embedded.open_orders, pair.rejected) == (20_000, {RejectReason.CAPACITY: 1})
    pair.compare_and_restore()


def test_one_entry_can_have_more_orders_than_the_tables():
    pair = Pair()
    pair.bid(pair.plain, 9_000, each=9_000)
    assert (pair.embedded.open_orders, pair.rejected) == (9_000, {})


def test_an_owner_has_half_of_the_capacity_for_ids():
    pair = Pair(client_order_ids_max=20_000)
    pair.bid(pair.named, 9_000)
    pair.apply(*(pair.named(SELLER, 1) for _ in range(40)))  # The trades refer to late IDs.
    pair.compare_and_restore()
    pair.bid(pair.named, 1_001, each=1)
    assert pair.rejected == {RejectReason.CAPACITY: 1}
    pair.seq[BUYER] += 1
    raised = {"client_order_ids_max": 30_000, "orders_max": 200_000}
    pair.apply(ac.SetCapacity(BUYER, 1, pair.seq[BUYER], NEVER, **raised), pair.named(BUYER, 1))
    pair.bid(pair.named, 5_000)
    assert pair.rejected == {RejectReason.CAPACITY: 2}
    pair.compare_and_restore()


def test_an_abandoned_engine_refuses_everything_until_it_is_restored():
    pair = Pair()
    engine, snapshot = pair.embedded, pair.embedded.snapshot()
    engine.abandon()
    for use in (
        engine.snapshot, engine.digest, engine.directory, engine.totals, engine.verify,
        lambda: engine.book(1, 1), lambda: engine.account(1), pair.apply,
    ):  # fmt: skip
        with pytest.raises(MemoryError, match="cannot be used"):
            use()
    engine.restore(snapshot)
    assert engine.snapshot() == snapshot
