"""The projector's fast path writes exactly the tables and checksums of its general path."""

import random
from collections import Counter
from contextlib import closing
from itertools import count, product
from typing import NamedTuple

import pytest

from oms.bounds import EVENT_BYTES
from oms.config import SettingsError
from oms.messages import words
from oms.messages.enums import EventFlag, Phase
from oms.messages.event_records import unpack_events
from oms.messages.records import RULES_KNOWN, RULES_OLDEST
from oms.venue.history.checks import damaged
from oms.venue.history.links import add_functions
from oms.venue.history.store import Store
from oms.venue.history.writing import order_rows
from oms.venue.history.writing import projector as projector_module
from oms.venue.history.writing.following import open_projector
from perf import order_flow
from tests.properties.client_flow import ClientFlow
from tests.properties.generator import Generator
from tests.properties.test_history import random_log
from tests.support.seeds import seed_of_this_run
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand

NOW_NS = 1_772_461_800_000_000_000
ENTRIES = 600
FIXED_LOGS = 10
FIXED_LOGS_MAX = 40  # More logs are compared only while a rare sort has not occurred.
COMMON = ("ACCEPTED", "REPLACED", "EXECUTED", "CANCELED")
RARE = {
    "auction": "SELECT 1 FROM executions WHERE liquidity IN ('OPENING', 'CLOSING', 'HALT')",
    "bust": "SELECT 1 FROM trades WHERE busted_seq",
    "dividend": "SELECT 1 FROM movements WHERE what = 'DIVIDEND'",
    "fee": "SELECT 1 FROM executions WHERE fee_e4",
    "link": "SELECT 1 FROM orders WHERE link_id(standing, order_id)",
    "new day": "SELECT 1 FROM order_rows WHERE day > 1",
    "refusal": "SELECT 1 FROM orders WHERE status = 'REJECTED'",
    "split": "SELECT 1 FROM order_events WHERE what = 'RESTATED' AND reason = 'SPLIT'",
}


class Paths(NamedTuple):
    """How many events of each sort each path has applied."""

    fast: Counter
    general: Counter


def shallow_log(seed):
    """A random log without deep books, which take ten times as long to generate."""
    seeds = (f"{seed}.{number}" for number in count())
    found = next(one for one in seeds if not Generator(random.Random(one))._dice.is_deep)
    return random_log(found, ENTRIES)


def project(path, entries, seed, *, has_fast_path, restart_share=0.005):
    """Build the tables with commits and restarts at random places.

    Returns all their rows, and their `Paths`.
    """
    dice, every, left = random.Random(f"{seed} commits"), Counter(), Counter()

    def read(from_index):
        return enumerate(entries[from_index - 1 :], from_index)

    def start():
        projector = open_projector(store, "1", read, has_fast_path=has_fast_path)
        general = projector._apply_event

        def watch(data, offset):
            left.update(sorts_of(data[offset : offset + EVENT_BYTES]))
            general(data, offset)

        projector._apply_event = watch
        return projector

    with closing(Store(path)) as store:
        projector = start()
        try:
            while (log_index := projector.next_index) <= len(entries):
                projector.apply(log_index, entries[log_index - 1])
                if entries[log_index - 1]:  # An empty entry leaves the previous events in place.
                    every.update(sorts_of(projector.engine.events()))
                if dice.random() < 0.05:
                    projector.commit(is_whole=dice.random() < 0.3)
                if dice.random() < restart_share:  # Everything since the last commit is lost.
                    projector = start()
            projector.commit(is_whole=True)
        except SettingsError as error:  # The generator also goes to the limits of numbers.
            if "exceeds 2^63" not in str(error):
                raise
        assert damaged(store.db) == []
        names = store.db.execute("SELECT name FROM sqlite_schema WHERE type = 'table'").fetchall()
        tables = {name: store.db.execute(f"SELECT * FROM {name}").fetchall() for (name,) in names}
    return tables, Paths(every - left, left)


def sorts_of(data):
    """The kind of each event of an order, and whether a name and terms precede the event."""
    return [
        (
            words.ORDER_EVENTS[event.kind],
            bool(event.flags & EventFlag.HAS_NAME),
            bool(event.flags & EventFlag.HAS_TERMS),
        )
        for event in unpack_events(data)
        if event.kind in words.ORDER_EVENTS
    ]


def sorts(kinds):
    return set(product(kinds, (False, True), (False, True)))


def compare(directory, entries, seed, **options):
    """Require equal tables with and without the fast path, and return the `Paths` with it."""
    expected, none = project(directory / f"{seed}.a", entries, seed, has_fast_path=False, **options)
    found, paths = project(directory / f"{seed}.b", entries, seed, has_fast_path=True, **options)
    assert not none.fast
    for name in sorted(expected, key=lambda name: name == "sums"):
        assert found[name] == expected[name], f"table {name}, seed {seed}"
    return paths


@pytest.mark.parametrize("number", range(3))
def test_both_paths_agree_on_a_new_random_log(number, tmp_path):
    print(f"QUORATE_SEED={seed_of_this_run()}")
    seed = f"{seed_of_this_run()}.{number}"
    compare(tmp_path, shallow_log(seed), seed)


def test_both_paths_agree_on_logs_with_every_sort_of_event(tmp_path):
    taken, seen = Counter(), set()
    for number in range(FIXED_LOGS_MAX):
        if number >= FIXED_LOGS and seen == set(RARE):
            break
        seed = f"fast path {number}"
        taken += compare(tmp_path, shallow_log(seed), seed).fast
        with closing(Store(tmp_path / f"{seed}.b", is_read_only=True)) as store:
            add_functions(store.db)
            seen |= {name for name, rows in RARE.items() if store.db.execute(rows).fetchall()}
    assert seen == set(RARE)
    assert set(taken) >= sorts(COMMON) - {("REPLACED", True, False)}


@pytest.mark.parametrize("kinds_max", [order_rows.KINDS_MAX, 7])
def test_the_fast_path_takes_every_event_of_an_ordinary_flow(kinds_max, tmp_path, monkeypatch):
    monkeypatch.setattr(order_rows, "KINDS_MAX", kinds_max)
    entries = [*order_flow.opening_entries(NOW_NS), *order_flow.order_entries(1, 4_000, NOW_NS, 20)]
    taken = compare(tmp_path, entries, "flow", restart_share=0).fast
    assert taken.total() == 4_000 + order_flow.play(entries).executions


def test_the_fast_path_takes_every_event_of_clients_orders(tmp_path):
    """The orders rest through every rule version, new days and a change of the decimals."""
    flow = ClientFlow("clients", RULES_OLDEST)
    for version in range(RULES_OLDEST, RULES_KNOWN):
        flow.trade(150)
        flow.upgrade()
        if version % 2:
            flow.next_day()
    flow.rescale()
    flow.trade(600)
    paths = compare(tmp_path, flow.entries, "clients", restart_share=0)
    assert not paths.general
    assert set(paths.fast) == sorts((*COMMON, "RESTATED"))
    with closing(Store(tmp_path / "clients.b", is_read_only=True)) as store:
        reasons = store.db.execute("SELECT reason FROM order_events WHERE what = 'RESTATED'")
        assert set(reasons) == {("DISPLAY",), ("ELECTED",), ("PROTECTED",)}
        applied = "SELECT command, count(*) FROM admin WHERE result = 'APPLIED' GROUP BY 1"
        commands = dict(store.db.execute(applied))
    assert (commands["SET_RULES"], commands["SET_SCALES"]) == (RULES_KNOWN - RULES_OLDEST, 1)


def disturbed_flow(seed):
    """Clients' orders, between which the venue changes in a random sequence."""
    dice = random.Random(f"{seed} changes")
    flow = ClientFlow(seed, dice.randint(RULES_OLDEST, RULES_KNOWN))
    changes = [flow.upgrade, flow.next_day, flow.disturb] * 3 + [flow.rescale, flow.split_shares]
    dice.shuffle(changes)
    for change in changes:
        flow.trade(80)
        change()
    return flow.entries


@pytest.mark.parametrize("number", range(2))
def test_both_paths_agree_on_new_orders_of_clients(number, tmp_path):
    print(f"QUORATE_SEED={seed_of_this_run()}")
    seed = f"{seed_of_this_run()}.{number}"
    paths = compare(tmp_path, disturbed_flow(seed), seed)
    assert {(what, has_terms) for what, _, has_terms in paths.fast} >= {("ACCEPTED", True)}


def test_orders_with_terms_take_the_fast_path_between_splits_busts_and_restarts(tmp_path):
    flow = ClientFlow("between")
    for change in (flow.disturb, flow.split_shares, flow.next_day, flow.disturb):
        flow.trade(200)
        change()
    paths = compare(tmp_path, flow.entries, "between", restart_share=0.01)
    assert set(paths.fast) >= {sort for sort in sorts(COMMON) if sort[2]}
    assert {sort[0] for sort in paths.general} >= {"RESTATED", "REJECTED", "TRADE_BUSTED"}
    # Only the acceptances with a contradicting text are declined, and those have no terms.
    assert {sort for sort in paths.general if sort[0] == "ACCEPTED"} == {("ACCEPTED", True, False)}


def test_orders_return_to_the_fast_path_after_a_restart_and_a_split(tmp_path):
    flow = ClientFlow("return")
    flow.rest(100)
    flow.trade(100)
    flow.split_shares()
    flow.trade(200)
    flow.next_day()
    paths = compare(tmp_path, flow.entries, "return", restart_share=0.03)
    with closing(Store(tmp_path / "return.b", is_read_only=True)) as store:
        query = "SELECT count(*) FROM order_events WHERE what = 'RESTATED' AND reason = 'SPLIT'"
        assert store.db.execute(query).fetchone()[0] > 30
    assert {sort[0] for sort in paths.general} == {"RESTATED"}


def test_the_explanations_of_all_instruments_share_one_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(projector_module, "EXPLANATIONS_MAX", 5)
    flow = ClientFlow("limit", styles=("stop-limit",))
    flow.trade(100)
    counts = set()
    with closing(Store(tmp_path / "counted")) as store:
        projector = open_projector(store, "1", flow.read)
        for log_index, entry in flow.read(1):
            projector.apply(log_index, entry)
            counts.add(len(projector.explanations))
    assert max(counts) == 5
    assert not compare(tmp_path, flow.entries, "limit", restart_share=0).general


def test_plain_orders_are_handed_over_for_a_bust_and_a_split(tmp_path):
    days = DaysByHand("2026-03-02T09:00:00", maker="0.1", taker="0.2")
    ref = days.order("NRTH", BUY, 90, "9.90")
    days.order("STH", SELL, 30, "9.90")
    days.replace("NRTH", ref, 80, "9.80")
    days.order("STH", SELL, 10, "9.80")
    days.bust(1)
    days.cancel("EAST", days.order("EAST", BUY, 100, "9.50"), 60)
    days.order("EAST", BUY, 10, "9.00", instrument_id=2)  # The split does not concern it.
    days.set_phase(Phase.HALTED)
    days.split(2, 1)
    taken = compare(tmp_path, days.entries, "by hand", restart_share=0).fast
    assert [taken[what, False, False] for what in COMMON] == [5, 1, 4, 1]
