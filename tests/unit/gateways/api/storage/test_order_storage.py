"""An account's orders, which are mostly in a file, equal those of a model with plain lists."""

import errno
import gc
import io
import os
import random
import tracemalloc
from collections import defaultdict, deque
from copy import copy

import pytest

from oms._core.engine import Engine
from oms.bounds import EVENT_BYTES
from oms.gateways.api.orders import order_states
from oms.gateways.api.orders.order_states import Fill, OrderStates
from oms.gateways.api.storage import record_log
from oms.gateways.api.storage.block_file import BlockFile
from oms.gateways.api.storage.record_log import RecordLog
from oms.messages import words
from oms.messages.enums import EventKind, OrdStatus
from oms.messages.event_records import unpack_event
from oms.messages.order import BUSTED, EXECUTED, Orders, OrderState
from oms.runtime.process_log import Log
from oms.wire import sorted_tables
from tests.readers.run import play_seed
from tests.readers.stage import OPENING, Stage
from tests.scenarios.play import SCENARIOS, Player
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.served_api import order, play

KEPT = 5


@pytest.fixture
def dice():
    print("seed", seed_of_this_run())
    return random.Random(seed_of_this_run())


@pytest.fixture
def tiny_blocks(monkeypatch):
    monkeypatch.setattr(record_log, "BLOCK_RECORDS", 2)
    monkeypatch.setattr(sorted_tables, "PAGE_KEYS_MAX", 4)


@pytest.fixture
def tiny_bounds(monkeypatch):
    for name in ("CLOSED_MAX", "FILLS_MAX", "REQUESTS_MAX"):
        monkeypatch.setattr(order_states, name, KEPT)


class Account:
    """Applies each event to the model and to an `OrderStates`, and compares every lookup."""

    def __init__(self):
        self.states, self.model = OrderStates(0), Orders({})
        self.closed, self.fills, self.requests = [], [], {}

    def apply(self, data, offset):
        event, state, has_ended, is_renamed = expected = self.model.apply(data, offset)
        assert self.states.apply(data, offset) == expected
        if event.kind == EXECUTED:
            self.fills = [*self.fills, Fill(event, state.client_order_id)][-KEPT:]
        for fill in self.fills if event.kind == BUSTED else ():
            fill.is_busted |= (fill.event.match_id, fill.event.side) == (event.match_id, event.side)
        if has_ended:
            self.closed.append(state)
            self._drop(self.closed[:-KEPT])
        if is_renamed:
            self.requests.pop((state.session_id, state.client_order_id), None)
            self.requests[state.session_id, state.client_order_id] = then = copy(state)
            if event.kind == EventKind.ORDER_REPLACED:
                then.user_ref_num = event.orig_user_ref_num
        self._compare(event.order_id)

    def forget(self, before_seq):
        self.states.forget(before_seq)
        self.model.start_day()
        self._drop([one for one in self.closed if one.event_seq < before_seq])
        self.fills = [one for one in self.fills if one.event.event_seq >= before_seq]
        self._compare(1)

    def _drop(self, orders):
        for one in orders:
            self.closed.remove(one)
            del self.model.by_id[one.order_id]

    def _compare(self, cursor):
        record_log._decoded.cache_clear()  # A cached copy would hide a change that was not stored.
        states, by_id = self.states, self.model.by_id
        orders = [by_id[one] for one in sorted(by_id)]
        assert list(states.by_id.values()) == orders
        assert list(states.open_orders()) == [one for one in orders if not one.is_over]
        assert list(states.table.behind(cursor)) == [one for one in orders if one.order_id > cursor]
        earlier = [one for one in orders[::-1] if one.order_id <= cursor]
        assert list(states.table.behind(cursor + 1, is_newest_first=True)) == earlier
        assert dict(states.by_ref) == self.model.by_ref
        assert list(states.fills) == self.fills
        for link_id in {one.link_id for one in orders} - {0}:
            members = [one for one in orders if one.link_id == link_id]
            assert states.of_link(link_id) == sorted(members, key=lambda one: one.link.place)
        suffixed = [one for one in orders[::-1] if one.client_order_id.startswith("stem~")]
        assert list(states.with_suffix("stem")) == suffixed
        for age, ((session_id, name), then) in enumerate(reversed(self.requests.items())):
            is_kept = age < KEPT
            assert states.request_of([session_id], name) == (then if is_kept else None)
            assert states.named([session_id], name) == by_id.get(is_kept and then.order_id)


class Accounts:
    def __init__(self):
        self.by_id, self.day_seq, self.kinds = defaultdict(Account), 0, set()

    def take(self, data, _unpacked=None):
        for offset in range(0, len(data), EVENT_BYTES):
            event = unpack_event(data, offset)
            self.kinds.add(event.kind)
            if event.kind in words.ORDER_EVENTS:
                self.by_id[event.account_id].apply(data, offset)
            elif event.kind == EventKind.DAY_STARTED:
                for account in self.by_id.values():
                    account.forget(self.day_seq)
                self.day_seq = event.event_seq


def opened_stage(folder, listener):
    stage = Stage(folder)
    stage.listeners.append(listener)
    for line in OPENING:
        stage.say(line)
    return stage


@pytest.mark.usefixtures("tiny_blocks", "tiny_bounds")
def test_every_scenario_agrees_with_the_model():
    class Compared(Player):
        def _apply(self, entry):
            super()._apply(entry)
            self.accounts.take(self.engine.events())

    for path in SCENARIOS:
        player = Compared(Engine())
        player.accounts = Accounts()
        player.play(path.read_text("utf-8"))


def random_line(dice, number, match_count):
    names = [f"{dice.choice(('c', 'stem~'))}{dice.randrange(15)}" for _ in range(2)]
    terms = f"{dice.choice((10, 20, 50))} AAPL @ {dice.choice(('9.95', '10.00', '10.05'))}"
    side, price = dice.choice(("buy", "sell")), terms.rsplit(maxsplit=1)[-1]
    return dice.choice((
        f"carol {side} {terms} named {names[0]}",
        f"carol {side} {terms} gtc named {names[0]}",
        f"carol replace {names[0]} 60 @ {price} named {names[1]}",
        f"carol cancel {names[0]} named x{number}",
        f"bob {side} {terms} #{number}",
        f"bob {side} {terms} #{number}",
        f"bob replace #{max(1, number - dice.randint(1, 4))} by #{number} 60 @ {price}",
        f"admin busts {max(1, match_count - dice.randrange(20))}",
    ))  # fmt: skip


@pytest.mark.usefixtures("tiny_blocks", "tiny_bounds")
@pytest.mark.parametrize("hashed", [hash, len], ids=["distinct", "colliding"])
def test_random_days_agree_with_the_model(tmp_path, dice, monkeypatch, hashed):
    monkeypatch.setattr(order_states, "hash", hashed, raising=False)
    accounts, number, trades = Accounts(), 0, []
    stage = opened_stage(tmp_path, accounts.take)
    stage.listeners.append(lambda _, new: trades.extend(e for e in new if e.kind == EXECUTED))
    for count in (150, 4, 3, 150, 0, 2, 150):
        for _ in range(count):
            number += 1
            stage.say(random_line(dice, number, len(trades) // 2))
        stage.say("admin ends day")
        stage.say(f"admin starts day {stage.directory.trading_date + 1}")
        stage.say("admin phase all CONTINUOUS")
    assert {BUSTED, EventKind.ORDER_REPLACED, EventKind.DAY_STARTED} <= accounts.kinds


@pytest.mark.usefixtures("tiny_blocks", "tiny_bounds")
@pytest.mark.parametrize("later_count", [1, KEPT + 1])
def test_busts_find_a_closed_order_by_its_former_ids(tmp_path, later_count):
    accounts = Accounts()
    stage = opened_stage(tmp_path, accounts.take)
    stage.say("bob buy 50 AAPL @ 10.00 #1")
    for number in (1, 2):
        stage.say(f"carol sell 10 AAPL @ 10.00 named c{number}")
        stage.say(f"bob replace #{number} by #{number + 1} {50 + 10 * number} @ 10.00")
    stage.say("bob cancel #3")
    for number in range(later_count):
        stage.say(f"bob buy 10 AAPL @ 9.95 #{4 + number}")
        stage.say(f"bob cancel #{4 + number}")
    stage.say("admin busts 1")
    stage.say("admin busts 2")
    assert {BUSTED, EventKind.ORDER_REPLACED} <= accounts.kinds


@pytest.mark.usefixtures("tiny_blocks")
def test_every_protocol_agrees_with_the_engine_when_it_reads_from_the_file():
    print("seed", seed_of_this_run())
    assert play_seed(int(seed_of_this_run())).message == ""


@pytest.mark.usefixtures("tiny_blocks")
def test_repeats_and_lists_keep_their_results_until_the_day_after_next():
    async def listed(api, kind, query=""):
        rows, cursor = [], "0"
        while cursor:
            path = f"/v1/{kind}?account=A1&limit=3&cursor={cursor}{query}"
            page = (await api.call("GET", path)).body
            rows, cursor = rows + page[kind], page.get("next")
        return [row["client_order_id"] for row in rows]

    async def scenario(api):
        await api.log_in()
        names = [f"o{number}" for number in range(8)]
        bodies = [order(name, side=("BUY", "SELL")[at % 2]) for at, name in enumerate(names)]
        ids = [(await api.call("POST", "/v1/orders", one)).body["order_id"] for one in bodies]
        for _ in range(2):
            for body, order_id in zip(bodies, ids, strict=True):
                status, _, again = await api.call("POST", "/v1/orders", body)
                assert (status, again["order_id"], again["ord_status"]) == (200, order_id, "FILLED")
            for kind in ("orders", "executions"):
                found = await listed(api, kind)
                assert sorted(found) == names
                assert await listed(api, kind, "&newest_first=true") == found[::-1]
            api.new_day()
        await api.call("GET", "/v1/orders/by-client-order-id?client_order_id=none")
        assert await listed(api, "orders") == await listed(api, "executions") == []

    play(scenario)


@pytest.mark.usefixtures("tiny_blocks")
def test_the_search_for_a_link_does_not_read_all_later_orders():
    states, link_id = OrderStates(1), 7
    orders = [OrderState(number, 1, number, 1, 1, 1) for number in range(100, 200)]
    orders[50].link_id = link_id  # A replace over OUCH has given this member another ID.
    for one in orders:
        one.status = int(OrdStatus.CANCELED)
        states._note_closed(one)
    record_log._decoded.cache_clear()
    assert states.of_link(link_id) == [orders[50]]
    assert states.of_link(link_id + 1) == []
    assert record_log._decoded.cache_info().misses == 1


@pytest.mark.usefixtures("tiny_blocks")
@pytest.mark.parametrize("is_recalled", [False, True])
def test_a_closed_order_with_an_earlier_event_hides_no_other_order(is_recalled):
    def closed(order_id, event_seq):
        status = int(OrdStatus.CANCELED)
        return OrderState(order_id, 1, order_id, 1, 1, 1, status=status, event_seq=event_seq)

    states, event_seqs = OrderStates(1), {1: 10, 2: 20, 3: 5, 4: 40}
    for order_id, event_seq in event_seqs.items():
        states._note_closed(closed(order_id, 10 * order_id if is_recalled else event_seq))
    if is_recalled:
        states.recall(closed(3, 5), complete_seq=40)
    for after in range(45):
        expected = [order_id for order_id, event_seq in event_seqs.items() if event_seq > after]
        assert [one.order_id for one in states.table.open_after(after)] == expected


def test_closed_orders_leave_few_bytes_and_nothing_for_the_garbage_collector(tmp_path):
    entries, states, count = [], OrderStates(0), 1_000
    stage = opened_stage(tmp_path, lambda data, _: entries.append(data))
    for number in range(count // 2):
        stage.say(f"bob buy 1 AAPL @ 10.00 #{number + 1}")
        stage.say(f"carol sell 1 AAPL @ 10.00 named c{number}")
    data = b"".join(entries)
    object_count = len(gc.get_objects())
    tracemalloc.start()
    for offset in range(0, len(data), EVENT_BYTES):
        if data[offset] in words.ORDER_EVENTS:
            states.apply(data, offset)
    used_bytes, _ = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert len(gc.get_objects()) - object_count < 100
    assert used_bytes < 100 * count
    assert len(states.fills) == len(states.by_id) == count


@pytest.mark.usefixtures("tiny_blocks")
def test_a_log_equals_a_deque_and_reuses_its_space_on_a_failing_disk(tmp_path, dice, monkeypatch):
    def write_sometimes(fd, data, offset, write=os.pwrite):
        if dice.random() < 0.1:
            raise OSError(errno.ENOSPC, "No space left on device")
        return write(fd, data[: 1 if dice.random() < 0.1 else None], offset)

    gc.collect()  # The logs of earlier tests must return their blocks to the other file.
    blocks, lines = BlockFile(), io.StringIO()
    blocks.open_in(tmp_path, Log("h1", lines))
    monkeypatch.setattr(record_log, "BLOCKS", blocks)
    monkeypatch.setattr(os, "pwrite", write_sometimes)
    for _ in range(20):
        log, model = RecordLog(int, 9), deque(maxlen=9)
        for number in range(100):
            index, is_cleared = dice.randint(0, min(8, len(model))), dice.random() < 0.05
            for one in (log, model):
                one.append(number)
                one[index] = -number
                if is_cleared:
                    one.clear()
            assert (list(log), list(reversed(log))) == (list(model), list(reversed(model)))
            start, stop = (dice.randint(0, len(model)) for _ in range(2))
            assert list(log.between(start, stop)) == list(model)[start:stop]
        del log
    assert blocks.size <= 6 * 4_096
    assert lines.getvalue().count("temporary_file_failed") == 1
    assert list(tmp_path.iterdir()) == []
