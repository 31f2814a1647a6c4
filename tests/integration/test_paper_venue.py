"""A stock bot finds history, prices and liquidity as soon as `oms up --symbols` has returned."""

import json
import signal
import time
from datetime import UTC, datetime, timedelta
from urllib.request import Request, urlopen

import pytest

from oms.cli.run_bot import own_key
from oms.local.venue import LocalVenue
from tests.support.oms_command import oms_here

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]


@pytest.fixture
def data(tmp_path):
    yield tmp_path / "venue"
    oms_here("down", "--data", str(tmp_path / "venue"), environment={})


def test_a_bot_can_invest_its_account_at_once(data):
    for options in (["--symbols", "aapl, brk.b", "--nodes", "1"], []):
        done = oms_here("up", "--data", str(data), *options, environment={})
        assert "prices and past bars are simulated" in done.stdout, done.stderr
    host, port = LocalVenue.open(data).addresses_of("http")[0]
    key_id, secret = own_key(data, "GUEST")
    headers = {"APCA-API-KEY-ID": key_id, "APCA-API-SECRET-KEY": secret}

    def call(path, method=None, **fields):
        body = json.dumps(fields).encode() if fields else None
        request = Request(f"http://{host}:{port}/alpaca/v2/{path}", body, headers, method=method)
        request.add_header("Content-Type", "application/json")
        with urlopen(request, timeout=60) as response:
            return json.load(response)

    assert 95 < call("stocks/BRK.B/trades/latest")["trade"]["p"] < 105
    start = datetime.now(UTC).date() - timedelta(weeks=250)
    assert len(call(f"stocks/AAPL/bars?timeframe=1Day&start={start}&limit=2000")["bars"]) >= 1_250
    account = call("account")
    assert (float(account["equity"]), float(account["buying_power"])) == (100_000, 200_000)
    assert call("positions") == []
    for symbol, side, qty in (("AAPL", "buy", "900.5"), ("BRK.B", "sell", "300")):
        call("orders", symbol=symbol, side=side, qty=qty, type="market", time_in_force="day")
    held = {one["symbol"]: float(one["qty"]) for one in call("positions")}
    assert held == {"AAPL": 900.5, "BRK.B": -300}

    venue = LocalVenue.open(data)
    for words in ("phase AAPL HALTED", "split AAPL 4:1", "phase AAPL CONTINUOUS"):
        done = oms_here("admin", *words.split(), "--data", str(data), environment={})
        assert not done.stderr
    while not 24 < call("stocks/AAPL/trades/latest")["trade"]["p"] < 26:
        time.sleep(0.05)
    venue.reset()
    venue.kill("robots", signal.SIGSTOP)  # The quotes that a reset has awaited must suffice.
    try:
        for side, amount in [("buy", {"notional": "190000"}), ("sell", {"qty": "1850"})] * 3:
            quote = call("stocks/AAPL/quotes/latest")["quote"]
            assert 95 < quote["bp"] < quote["ap"] < 105
            order = {"symbol": "AAPL", "side": side, "type": "market", "time_in_force": "day"}
            for done in (call("orders", **order, **amount), call("positions/AAPL", "DELETE")):
                assert done["status"] == "filled"
                assert float(done["filled_avg_price"]) == pytest.approx(quote["ap"], rel=0.005)
    finally:
        venue.kill("robots", signal.SIGCONT)
        venue.close()
