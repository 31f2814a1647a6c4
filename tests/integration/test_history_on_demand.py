"""A `LocalVenue` runs no reporting process until the first query by date, or once it is off."""

from decimal import Decimal

import pytest
from typer.testing import CliRunner

from oms.admin.samples import GUEST
from oms.cli.main import app
from oms.client import Client
from oms.datadir.processes import HISTORY
from oms.local import LocalVenue, demo_config
from tests.support.http_client import fetch
from tests.support.operated_venue import wait_for

pytestmark = [pytest.mark.integration]


def test_the_first_query_by_date_starts_the_reporting_process() -> None:
    config = demo_config(1)
    password = next(user.password for user in config.users if user.name == GUEST)
    with LocalVenue.temporary(config, node_count=1, others=["http"]) as venue:
        host, port = venue.addresses_of("http")[0]
        headers = {"content-type": "application/json"}

        def call(path, body=None):
            return fetch(f"http://{host}:{port}/v1/{path}", body, headers).ok().json()

        token = call("tokens", {"user": GUEST, "password": password})["token"]
        headers["authorization"] = f"Bearer {token}"
        date = call("cluster")["trading_date"]
        price = call("instruments/ALDER")["reference_price"]
        entered = call(
            "orders", {"symbol": "ALDER", "side": "BUY", "order_qty": "1", "price": price}
        )
        for words in (["end"], ["start", "--date", "20991231"]):
            done = CliRunner().invoke(
                app, ["admin", "day", *words, "--data", str(venue.folder.path)]
            )
            assert done.exit_code == 0, done.output
        # Until the gateway has read the new day, it answers from memory.
        wait_for(lambda: call("cluster")["trading_date"] == "20991231")
        assert HISTORY not in venue.names

        (found,) = call(f"orders?trading_date={date}")["orders"]
        assert (found["order_id"], found["ord_status"]) == (entered["order_id"], "EXPIRED")
        assert venue.pids()[HISTORY] is not None
        assert HISTORY in venue.stop()
        assert not venue.is_running


def test_tickers_work_after_the_reporting_process_is_turned_off() -> None:
    config = demo_config(1)
    with LocalVenue.temporary(config, node_count=1, others=["http"]) as venue:
        host, port = venue.addresses_of("http")[0]

        def oms(*words):
            done = CliRunner().invoke(app, [*words, "--data", str(venue.folder.path)])
            assert done.exit_code == 0, done.output

        def trade(price):
            for user, side in zip(config.users[:2], ("SELL", "BUY"), strict=True):
                with Client.connect(venue.gateway_addresses, user.name, user.password) as client:
                    client.enter("ALDER", side, 1, price).outcome(timeout=60)

        price = next(one.reference_price for one in config.instruments if one.symbol == "ALDER")
        trade(price)
        oms("report", "fills")
        oms("up", "--no-history")
        for _ in range(3):
            venue.administrator.end_day()
            venue.administrator.start_day()
        venue.administrator.set_phase("all", "CONTINUOUS")
        trade(price)
        venue.restart("h1")
        figures = fetch(f"http://{host}:{port}/binance/api/v3/ticker/24hr?symbol=ALDER").ok().json()
        assert (Decimal(figures["lastPrice"]), figures["count"]) == (Decimal(price), 1)
