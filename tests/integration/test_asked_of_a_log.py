"""`oms why` and `oms report book`: of a venue that runs, of one that is stopped, of its log."""

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.client import Client
from tests.support.days import roll
from tests.support.http_client import fetch
from tests.support.shared_venue import PASSWORDS

pytestmark = [pytest.mark.integration, pytest.mark.timeout(90)]


def told(*words):
    done = CliRunner().invoke(app, list(map(str, words)), catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return done.stdout


def enter(venue, user, name, order_qty):
    """Enter an order by HTTP, where sessions have no logins; the answer, or the refusal."""
    host, port = venue.addresses_of("http")[0]

    def ask(path, body, **headers):
        return fetch(f"http://{host}:{port}/v1/{path}", body, headers).json()

    token = ask("tokens", {"user": user, "password": PASSWORDS[user]})["token"]
    order = {
        "symbol": "ALDER", "side": "BUY", "order_qty": order_qty, "price": "108.00",
        "client_order_id": name, "ord_type": "LIMIT", "time_in_force": "DAY",
    }  # fmt: skip
    return ask("orders", order, Authorization=f"Bearer {token}")


def test_a_venue_that_runs_one_that_is_stopped_and_its_log(venue, tmp_path):
    """On a day of its own: a book is shown at equal steps of all of it."""
    roll(venue)
    data, log = venue.folder.path, tmp_path / "day.log"
    enter(venue, "MAKE1", "m1", "60")
    number = enter(venue, "GUEST", "=g1", "100")["order_id"]
    assert enter(venue, "GUEST", "=g1", "5")["code"] == "CLIENT_ORDER_ID_USED"  # It hides nothing.
    refusal = enter(venue, "GUEST", "g2", "100000")["detail"]
    with Client.connect(venue.gateway_addresses, "TAKE1", PASSWORDS["TAKE1"]) as taker:
        taker.enter("ALDER", "SELL", 80, "108.00").wait(timeout=60)
        why = told("why", number, "--data", data)
        book = told("report", "book", "--symbol", "ALDER", "--every", "1ms", "--data", data)
    assert why.startswith("BUY 100 ALDER at 108.00: 20 filled, still open at the end of the log")
    assert "60 ahead in the queue\n" in why
    assert "at 108.01     would fill 80 of 100, " in why
    assert " (displaces 60 of other orders)\n" in why
    assert refusal in told("why", "GUEST", "g2", "--data", data)
    assert "10,800,000.00 required" in refusal
    assert {row.split(",")[4] for row in book.splitlines()[1:]} >= {"60", "160"}
    venue.stop()
    told("log", "export", "--raw", "--out", log, "--data", data)
    assert told("why", "guest", "=g1", "--data", data) == why
    assert told("why", "=g1", "--file", log) == why
    again = told("report", "book", "--symbol", "ALDER", "--every", "1ms", "--file", log)
    assert again.startswith(book)
