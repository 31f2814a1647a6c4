"""The reporting database follows what a bust corrects in accounts that had no part in the trade."""

from contextlib import closing

from oms.messages import admin_commands as ac
from oms.venue.history.store import Store
from oms.venue.history.writing.following import open_projector
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand
from tests.unit.venue.history.test_checks import broken

NRTH, FEE, ALDER = 1, 4, 1
COST = "SELECT cost_e4 FROM positions WHERE account_id = ? AND trading_date = 0"


def test_the_commit_after_a_bust_has_the_cost_of_a_recipient(tmp_path):
    """NRTH has 10,000 shares at 10.00, buys as many at 10.40, and transfers 100."""
    days = DaysByHand("2026-03-02T09:00:00")
    days.order("NRTH", BUY, 10_000, "10.40")
    days.order("STH", SELL, 10_000, "10.40")
    days.say(ac.Transfer(*days._sign(1), NRTH, FEE, ALDER, 100))
    with closing(Store(tmp_path / "history.sqlite")) as store:
        projector = open_projector(store, "1", days.read)

        def committed_cost():
            for log_index, batch in days.read(projector.next_index):
                projector.apply(log_index, batch)
            projector.commit()
            return store.db.execute(COST, (FEE,)).fetchall()

        assert committed_cost() == [(1_020_0000,)]
        days.bust(1)
        assert committed_cost() == [(1_000_0000,)]
        assert broken(store) == []
