"""The projector's fast path writes exactly the tables and checksums of its general path."""

import random
from collections import Counter
from contextlib import closing
from itertools import count

import pytest

from oms.bounds import EVENT_BYTES
from oms.config import SettingsError
from oms.history import order_rows
from oms.history.checks import damaged
from oms.history.following import open_projector
from oms.history.links import add_functions
from oms.history.store import Store
from oms.messages import words
from oms.messages.enums import EventFlag, Phase
from oms.messages.event_records import unpack_events
from perf import order_flow
from tests.properties.generator import Generator
from tests.properties.test_history import random_log
from tests.support.seeds import seed_of_this_run
from tests.unit.history.days_by_hand import BUY, SELL, DaysByHand

NOW_NS = 1_772_461_800_000_000_000
ENTRIES = 600
FIXED_LOGS = 10
COMMON = ("ACCEPTED", "REPLACED", "EXECUTED", "CANCELED")
RARE = {
    "auction": "SELECT 1 FROM executions WHERE liquidity IN ('OPENING', 'CLOSING', 'HALT')",
    "bust": "SELECT 1 FROM trades WHERE busted_seq",
    "fee": "SELECT 1 FROM executions WHERE fee_e4",
    "link": "SELECT 1 FROM orders WHERE link_id(standing, order_id)",
    "new day": "SELECT 1 FROM order_rows WHERE day > 1",
    "refusal": "SELECT 1 FROM orders WHERE status = 'REJECTED'",
    "split": "SELECT 1 FROM order_events WHERE what = 'RESTATED' AND reason = 'SPLIT'",
}


def shallow_log(seed):
    """A random log without deep books, which take ten times as long to generate."""
    seeds = (f"{seed}.{number}" for number in count())
    found = next(one for one in seeds if not Generator(random.Random(one))._dice.is_deep)
    return random_log(found, ENTRIES)


def project(path, entries, seed, *, has_fast_path, restart_share=0.005):
    """Build the tables with commits and restarts at random places.

    Returns all their rows, and how many events of each sort the general path did not get.
    """
    dice, taken = random.Random(f"{seed} commits"), Counter()

    def read(from_index):
        return enumerate(entries[from_index - 1 :], from_index)

    def start():
        projector = open_projector(store, "1", read, has_fast_path=has_fast_path)
        general = projector._apply_event

        def watch(data, offset):
            taken.subtract(sorts_of(data[offset : offset + EVENT_BYTES]))
            general(data, offset)

        projector._apply_event = watch
        return projector

    with closing(Store(path)) as store:
        projector = start()
        try:
            while (log_index := projector.next_index) <= len(entries):
                projector.apply(log_index, entries[log_index - 1])
                taken.update(sorts_of(projector.engine.events()))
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
    return tables, +taken


def sorts_of(data):
    return [
        (words.ORDER_EVENTS[event.kind], bool(event.flags & EventFlag.HAS_NAME))
        for event in unpack_events(data)
        if event.kind in words.ORDER_EVENTS
    ]


def compare(directory, entries, seed, **options):
    """Require equal tables from both paths, and return what the fast path has taken."""
    expected, none = project(directory / f"{seed}.a", entries, seed, has_fast_path=False, **options)
    found, taken = project(directory / f"{seed}.b", entries, seed, has_fast_path=True, **options)
    assert not none
    for name in sorted(expected, key=lambda name: name == "sums"):
        assert found[name] == expected[name], f"table {name}, seed {seed}"
    return taken


@pytest.mark.parametrize("number", range(3))
def test_both_paths_agree_on_a_new_random_log(number, tmp_path):
    print(f"QUORATE_SEED={seed_of_this_run()}")
    seed = f"{seed_of_this_run()}.{number}"
    compare(tmp_path, shallow_log(seed), seed)


def test_both_paths_agree_on_logs_with_every_sort_of_event(tmp_path):
    taken, seen = Counter(), set()
    for number in range(FIXED_LOGS):
        seed = f"fast path {number}"
        taken += compare(tmp_path, shallow_log(seed), seed)
        with closing(Store(tmp_path / f"{seed}.b", is_read_only=True)) as store:
            add_functions(store.db)
            seen |= {name for name, rows in RARE.items() if store.db.execute(rows).fetchall()}
    assert seen == set(RARE)
    assert set(taken) == {(what, is_named) for what in COMMON for is_named in (False, True)}


@pytest.mark.parametrize("kinds_max", [order_rows.KINDS_MAX, 7])
def test_the_fast_path_takes_every_event_of_an_ordinary_flow(kinds_max, tmp_path, monkeypatch):
    monkeypatch.setattr(order_rows, "KINDS_MAX", kinds_max)
    entries = [*order_flow.opening_entries(NOW_NS), *order_flow.order_entries(1, 4_000, NOW_NS, 20)]
    taken = compare(tmp_path, entries, "flow", restart_share=0)
    assert taken.total() == 4_000 + order_flow.play(entries).executions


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
    taken = compare(tmp_path, days.entries, "by hand", restart_share=0)
    assert [taken[what, False] for what in COMMON] == [5, 1, 4, 1]
