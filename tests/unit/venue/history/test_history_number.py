"""A reporting database belongs to the history of its last restore, whatever its number."""

from contextlib import closing

from oms.venue.history.gaps import history_of
from oms.venue.history.store import Store

RESTORE = "INSERT INTO admin VALUES (?, 0, 0, 0, 'RESTORE', 'APPLIED', json_object('history', ?))"
GAP = "INSERT INTO gaps VALUES (?, 0, 20260302, ?)"


def test_the_last_restore_counts_even_with_a_lower_number(tmp_path):
    with closing(Store(tmp_path / "history.sqlite")) as store:
        assert history_of(store.db) == 0
        rows = (RESTORE, 91), (RESTORE, 47), (GAP, 30), (RESTORE, 12)
        for log_index, (statement, history) in enumerate(rows, 1):
            store.db.execute(statement, (log_index, history))
            assert history_of(store.db) == history
