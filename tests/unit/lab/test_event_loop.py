"""Programs on asyncio in a market's time."""

import asyncio

import pytest

from oms.client import AsyncClient
from oms.config import SettingsError
from oms.lab import Market


def test_sleeps_and_time_outs_are_the_markets():
    market = Market(latency_ms=1)

    async def main():
        async with await market.async_client("GUEST") as client:
            order = client.enter("ALDER", "BUY", 1, "100.00")
            await order.outcome(timeout=5)
            before = market.monotonic()
            await asyncio.sleep(3_600)
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(asyncio.Event().wait(), 60)
            assert market.monotonic() - before == pytest.approx(3_660, abs=0.01)
            return await order.wait(timeout=1)

    assert market.run_async(main()).name == "LIVE"


def test_a_program_of_several_tasks_makes_the_same_log_again():
    """Its clients are connected to the market, whatever address they name."""

    async def trade(user, side):
        async with await AsyncClient.connect("anywhere:1", user, "any", tls=False) as client:
            for _ in range(20):
                await client.enter("ALDER", side, 10, "108.00").wait(timeout=0.01)
            client.cancel_all()
            await client.settle()

    async def main():
        await asyncio.gather(trade("GUEST", "BUY"), trade("OTHER", "SELL"))

    digests = set()
    for _ in range(2):
        market = Market(latency_ms=(2, 1))
        market.admin("user", "add", "OTHER", "--account", "M1")
        market.run_async(main())
        assert market.account("GST").positions[0].qty == 1_200
        digests.add(market.digest())
    assert len(digests) == 1


def test_threads_are_refused():
    async def main():
        await asyncio.to_thread(print)

    with pytest.raises(SettingsError, match="cannot use threads"):
        Market().run_async(main())


def test_a_program_that_waits_for_nothing_is_told():
    async def main():
        await asyncio.Event().wait()

    with pytest.raises(SettingsError, match="no activity for six hours"):
        Market().run_async(main())
