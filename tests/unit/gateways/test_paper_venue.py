"""What a gateway does differently for paper trading (docs/reference/paper-venue.md)."""

import pytest

from oms.config.venue_kind import NO_SAFEGUARDS_FILE
from oms.datadir import drill_mark
from oms.datadir.paper_mark import PaperMark
from oms.gateways.api.minutes import DAY_NS
from oms.gateways.api.previous_close import previous_close
from oms.gateways.api.text import write_time
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.test_alpaca_market import ask, get
from tests.unit.gateways.test_binance_trading_methods import hooks_in
from tests.unit.gateways.traded_market import with_api_key


def test_the_past_changes_only_by_a_requested_adjustment(tmp_path):
    async def scenario(served):
        market = with_api_key(served)
        mark = PaperMark(market.now_ns, ["OAK"], account_id=1)
        market.request.call.venue.paper = mark
        start = write_time(market.now_ns - 30 * DAY_NS)

        async def closes(symbol="OAK", **query):
            path = f"/stocks/{symbol}/bars"
            page = await get(served, path, timeframe="1Day", start=start, **query)
            return [bar["c"] for bar in page["bars"]][:-1]

        market.trade("OAK", "100", 1)
        raw = await closes()
        assert len(raw) >= 19
        assert await closes("ELM") == []
        market.pass_time(120)
        market.split("OAK", 4, 1)
        await market.use_database(tmp_path)  # This restarts the gateway.
        market.request.call.venue.paper = mark
        assert float(await previous_close(market.request.call.venue, "OAK")) == raw[-1] / 4
        market.pay_dividend("OAK", "5", 1)
        market.write_database()
        assert await closes(adjustment="split") == pytest.approx([one / 4 for one in raw])
        assert await closes(adjustment="all") == pytest.approx([one / 5 for one in raw])
        served.venue.reset_ns = market.now_ns
        assert await closes() == raw
        assert len((await get(served, "/stocks/OAK/trades"))["trades"]) == 1

    play(scenario)


@pytest.mark.parametrize("kind", ["production", "test", "drill"])
def test_an_unknown_symbol_names_the_option_only_where_it_helps(tmp_path, kind):
    async def scenario(served):
        with_api_key(served)
        for path in ("/assets/NVDA", "/stocks/NVDA/snapshot", "/stocks/snapshots?symbols=NVDA"):
            message = (await ask(served, "GET", path)).body["message"]
            assert "'NVDA' is not listed" in message
            assert ("oms up --symbols" in message) == (kind == "test")
        await served.log_in()
        for qty in ("1", "1.5"):
            sent = order(f"of-{qty}", symbol="NVDA", order_qty=qty)
            message = (await served.call("POST", "/v1/orders", sent)).body["detail"]
            assert "'NVDA' is not listed" in message
            assert ("oms up --symbols" in message) == (kind == "test")

    if kind == "drill":
        (tmp_path / NO_SAFEGUARDS_FILE).touch()
        drill_mark.write(tmp_path, drill_mark.DrillMark(0))
    play(scenario, **({} if kind == "production" else {"hooks": hooks_in(tmp_path)}))
