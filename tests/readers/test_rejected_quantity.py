"""A FIX order whose quantity does not fit the instrument's units is shown as it was sent."""

import pytest

from oms.venue.history import checks
from oms.venue.history.reading import reports
from tests.readers.report_reader import ALL_DAYS, rows_of
from tests.readers.test_link_readers import log_lines, stage, tables, why

__all__ = ["stage", "tables"]


@pytest.mark.parametrize(("sent", "stored"), [("1.50", 15_000), ("0.00001", 0), ("-3", 0)])
def test_the_readers_show_the_quantity_that_was_sent(stage, tables, sent, stored):
    """The reporting database holds only positive amounts with up to four decimal places."""
    stage.say(f"carol buy 0 AAPL @ 9.90 named half reason=BAD_QUANTITY echo=38={sent}")
    shown = sent.replace("1.50", "1.5")
    assert log_lines(stage)[-1].quantity == shown
    assert why(stage, "half")[0].startswith(f"BUY {shown} AAPL at 9.90: rejected")
    db = tables()
    (row,) = rows_of(db, reports.ORDERS)
    assert (row["ordered"], row["canceled"]) == (stored, stored)
    (line,) = rows_of(db, reports.TICKET, ALL_DAYS._replace(client_order_id="half"))
    assert line["quantity"] == stored
    assert line["explanation"].endswith(f": quantity {shown}")
    assert [name for name in checks.CHECKS if checks.faults(db, name, 1)] == []
