"""Alpaca's replaced orders, days after the replace (docs/protocols/alpaca.md)."""

from contextlib import ExitStack

from tests.readers.run import Readers
from tests.readers.test_findings import THREE_DAYS


def submitted(readers):
    readers._write_database()
    orders = readers._responses()["Alpaca"]["orders", "carol"]
    return {order["client_order_id"]: order["submitted_at"] for order in orders}


def test_a_replacement_keeps_its_time_after_days_without_a_query():
    with ExitStack() as stack:
        readers = Readers(stack)
        # A hidden order has no event at the start of a day, so no reader queries it.
        readers.play("carol buy 10 AAPL @ 9.90 gtc hidden=1 named c1 by=rest")
        readers.play("carol replace c1 12 @ 9.91 named c2 by=alpaca")
        at_first = submitted(readers)
        assert at_first["c1"] < at_first["c2"]
        for line in THREE_DAYS.splitlines():
            readers.play(line)
        assert submitted(readers) == {"c2": at_first["c2"]}
        readers.play("restart")
        assert submitted(readers) == {"c2": at_first["c2"]}
        readers.play("admin phase all CONTINUOUS")
        readers.play("carol replace c2 14 @ 9.92 named c3 by=alpaca")
        assert submitted(readers)["c2"] == at_first["c2"]
