"""Random logs as tables: they agree with themselves and the engine, and each entry is in them once,
however often the work is broken off.
"""

import random
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from oms._core.engine import Engine as Core
from oms.config import SettingsError
from oms.messages.commands import Login, Logout
from oms.reference.engine import Engine
from oms.venue.history.checks import CHECKS, faults
from oms.venue.history.store import Store
from oms.venue.history.writing.following import open_projector
from oms.venue.history.writing.order_rows import e4
from tests.properties.generator import Generator
from tests.properties.steps import pack
from tests.support.seeds import seed_of_this_run
from tests.unit.venue.history.days_by_hand import DaysByHand, told

ENTRIES = 700
TRIES = 4
ANSWERED_TWICE = "651263358.1"  # a login whose answer comes once more after its end


def random_log(seed: str, count: int = ENTRIES) -> list[bytes]:
    generator, oracle = Generator(random.Random(seed)), Engine()
    entries = []
    for log_index in range(1, count + 1):
        entries.append(pack(generator.next_step(oracle._venue), oracle._venue))
        oracle.apply(log_index, entries[-1])
    return entries


@pytest.mark.parametrize("number", [*range(TRIES), ANSWERED_TWICE])
def test_tables_are_those_of_the_log(number: int | str, tmp_path: Path) -> None:
    seed = number if isinstance(number, str) else f"{seed_of_this_run()}.{number}"
    print(f"QUORATE_SEED={seed.partition('.')[0]} number {number}")
    entries, dice = random_log(seed), random.Random(f"{seed} breaks")

    def read(from_index: int) -> Iterator[tuple[int, bytes]]:
        yield from enumerate(entries[from_index - 1 :], from_index)

    while True:
        whole = Store(tmp_path / f"whole{len(entries)}")
        projector = open_projector(whole, "1", read)
        try:
            for log_index, entry in read(1):
                projector.apply(log_index, entry)
                if log_index % 50 == 0:
                    projector.commit()
            projector.commit(is_whole=True)
            break
        except SettingsError as error:  # the generator also goes to the bounds of numbers
            if "exceeds 2^63" not in str(error):
                raise
            whole.close()
            entries = entries[: -len(entries) // 4]
    last = len(entries)

    broken = Store(tmp_path / "broken")
    while (progress := broken.progress()) is None or progress.log_index < last:
        projector = open_projector(broken, "1", read)  # the process before it has died
        for _ in range(dice.randrange(1, 6)):
            for _ in range(dice.randrange(1, 40)):
                if projector.next_index <= last:
                    projector.apply(projector.next_index, entries[projector.next_index - 1])
            projector.commit(is_whole=dice.random() < 0.3)
        if projector.next_index <= last:
            projector.apply(projector.next_index, entries[projector.next_index - 1])  # lost
    projector.commit(is_whole=True)
    others = told(broken.db)
    for table, rows in told(whole.db).items():
        found = set(others[table])
        assert (table, found ^ set(rows)) == (table, set())

    assert {check: faults(whole.db, check, 3) for check in CHECKS} == {
        check: [] for check in CHECKS
    }
    engine = Core()
    for log_index, entry in read(1):
        engine.apply(log_index, entry)
    live = {
        (order.order_id, order.leaves_qty)
        for session in engine.directory().sessions
        for order in engine.session_orders(session.session_id)
    }
    scales = {view.instrument_id: view.quantity_scale for view in engine.directory().instruments}
    kept = whole.db.execute("SELECT order_id, open_e4, instrument_id FROM orders WHERE open_e4 > 0")
    assert {(order, left // 10 ** (4 - scales[of])) for order, left, of in kept} == live
    whole.close()
    broken.close()


@pytest.mark.parametrize("number", range(3))
def test_the_current_balances_are_the_engines_although_few_are_written(number, tmp_path):
    seed = f"{seed_of_this_run()}.{number}"
    print(f"QUORATE_SEED={seed_of_this_run()} number {number}")
    dice = random.Random(f"{seed} commits")
    with closing(Store(tmp_path / "tables")) as store:
        projector = open_projector(store, "1", lambda _: iter(()))
        for entry in enumerate(random_log(seed), 1):
            projector.apply(*entry)
            if dice.random() < 0.5:
                continue
            has_balances = dice.random() < 0.5
            try:
                projector.commit(has_balances=has_balances)
            except SettingsError as error:  # The generator also reaches the limits of numbers.
                if "exceeds 2^63" not in str(error):
                    raise
                return
            if has_balances:
                assert stored_balances(store.db) == balances_in(projector.engine), entry[0]


def stored_balances(db):
    cash = "SELECT account_id, currency_id, cash_e4, hold_e4 FROM balances WHERE trading_date = 0"
    shares = """SELECT account_id, instrument_id, cost_e4, realised_e4, unrealised_e4
        FROM positions WHERE trading_date = 0"""
    return {*db.execute(cash), *db.execute(shares)}


def balances_in(engine):
    found = set()
    for account in engine.directory().accounts:
        view = engine.account(account.account_id)
        found |= {(view.account_id, one.currency_id, one.cash, one.hold) for one in view.balances}
        found |= {
            (view.account_id, one.instrument_id, one.cost, one.realised, e4(one.unrealised, 1))
            for one in view.positions
        }
    return found


def test_a_login_that_is_repeated_after_its_end_stays_ended(tmp_path: Path) -> None:
    """ANSWERED_TWICE once reached this state, but a seed's log changes with the generator."""
    days, rows = DaysByHand("2026-03-02 14:00:00"), []
    with closing(Store(tmp_path / "tables")) as store:
        projector = open_projector(store, "1", days.read)
        for command in (Logout(2, 1), Login(2, 1, 2)):
            days.say(command)
            for log_index, entry in days.read(projector.next_index):
                projector.apply(log_index, entry)
            projector.commit()
            rows += store.db.execute("SELECT in_ns, out_ns FROM logins WHERE session_id = 2")
    before, after = rows
    assert before[1] is not None
    assert after == before
