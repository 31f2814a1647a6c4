"""Stock splits in the reporting database."""

from contextlib import closing
from pathlib import Path

import pytest

from oms.messages.enums import Phase
from oms.venue.history.store import Store
from oms.venue.history.writing.following import follow, open_projector
from tests.support.older_rules import begin_with_rules
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand
from tests.unit.venue.history.test_checks import FILLED, TICKET, broken, planted

ALDER, FEE_ACCOUNT = 1, 4


def test_a_reverse_split_can_remove_a_whole_position(tmp_path: Path) -> None:
    """Two shares are less than one after a 1:3 split, so they are paid out in cash."""
    days = DaysByHand("2026-03-02T09:00:00")
    days.deposit_shares(FEE_ACCOUNT, 2)
    days.set_phase(Phase.HALTED)
    days.split(1, 3)
    with closing(Store(tmp_path / "history.sqlite")) as store:
        projector = open_projector(store, "1", days.read)
        follow(projector, days.read, lambda _: None)
        movements = store.db.execute(
            "SELECT instrument_id, amount_e4, balance_e4 FROM movements"
            " WHERE what = 'SPLIT' AND account_id = ? ORDER BY instrument_id",
            (FEE_ACCOUNT,),
        ).fetchall()
    assert movements == [(0, 20_0000, 120_0000), (ALDER, -2_0000, 0)]


def split(days: DaysByHand, new: int, old: int) -> None:
    days.set_phase(Phase.HALTED)
    days.split(new, old)
    days.set_phase(Phase.CONTINUOUS)


def catch_up(store: Store, days: DaysByHand) -> tuple[int, ...]:
    """Returns the first order's ordered, filled, canceled, open and busted shares."""
    follow(open_projector(store, "1", days.read), days.read, lambda _: None)
    row = store.db.execute(
        "SELECT ordered_e4, filled_e4, canceled_e4, open_e4, busted_e4 FROM orders"
        " ORDER BY first_seq"
    ).fetchone()
    return tuple(amount // 10_000 for amount in row)


def test_a_reduction_before_a_split_is_counted_in_new_shares(tmp_path: Path) -> None:
    days = DaysByHand("2026-03-02T09:00:00")
    days.cancel("NRTH", days.order("NRTH", BUY, 100, "9.90"), 60)
    split(days, 2, 1)
    with closing(Store(tmp_path / "history.sqlite")) as store:
        assert catch_up(store, days) == (200, 0, 80, 120, 0)
        assert broken(store) == []
        assert planted(store, "UPDATE order_rows SET canceled_e4 = 810000") == [TICKET]
        assert planted(store, "UPDATE order_rows SET canceled_e4 = 400000") == []  # as in 0.28.0


@pytest.mark.parametrize("is_busted", [False, True])
def test_partly_filled_orders_of_rule_version_8_pass_the_checks_after_several_splits(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, is_busted: bool
) -> None:
    begin_with_rules(monkeypatch, 8)
    days = DaysByHand("2026-03-02T09:00:00")
    ref = days.order("NRTH", BUY, 90, "9.90")
    days.order("STH", SELL, 30, "9.90")
    days.order("STH", SELL, 10, "9.90")
    if is_busted:
        days.bust(2)
    split(days, 3, 1)
    with closing(Store(tmp_path / "history.sqlite")) as store:
        assert catch_up(store, days) == (270, 120, 0, 150, 30 * is_busted)
        assert broken(store) == []
        days.order("STH", SELL, 5, "3.30")
        split(days, 1, 2)
        days.order("STH", SELL, 2, "6.60")
        days.cancel("NRTH", ref)
        assert catch_up(store, days) == (134, 64, 70, 0, 15 * is_busted)
        assert broken(store) == []
        first = "first_seq = (SELECT min(first_seq) FROM order_rows)"
        for fault in (
            f"UPDATE order_rows SET filled_e4 = filled_e4 + 10000 WHERE {first}",
            f"UPDATE fill_rows SET quantity_e4 = 310000 WHERE {first} AND match_id = 1",
            "UPDATE admin SET fields = json_set(fields, '$.new_shares', 5)",
        ):
            assert {FILLED, TICKET} <= set(planted(store, fault)), fault
