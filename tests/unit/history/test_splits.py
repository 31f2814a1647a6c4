"""Stock splits in the reporting database."""

from contextlib import closing
from pathlib import Path

from oms.history.following import follow, open_projector
from oms.history.store import Store
from oms.messages.enums import Phase
from tests.unit.history.days_by_hand import DaysByHand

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
