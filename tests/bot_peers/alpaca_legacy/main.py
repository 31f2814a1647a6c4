"""Buys one share of OAK with alpaca-trade-api, and waits for the trade on both of its streams."""

import asyncio
import importlib.util
import logging.handlers

from alpaca_trade_api import REST, Stream

assert importlib.util.find_spec("oms") is None, "the bot must have its own environment"


async def main():
    updates, trades = asyncio.Queue(), asyncio.Queue()
    stream = Stream("dummy", "dummy")
    stream.subscribe_trade_updates(updates.put)
    stream.subscribe_trades(trades.put, "OAK")
    streaming = asyncio.ensure_future(stream._run_forever())
    await asyncio.wait_for(subscriptions(), 60)
    REST("dummy", "dummy").submit_order("OAK", 1, "buy", "market", "day")
    while (await asyncio.wait_for(updates.get(), 60)).event != "fill":
        pass
    trade = await asyncio.wait_for(trades.get(), 60)
    print("filled", trade.symbol, flush=True)
    await stream.stop_ws()
    await streaming


async def subscriptions():
    """The SDK reports only in its log that both streams are ready."""
    messages = asyncio.Queue()
    log = logging.getLogger("alpaca_trade_api.stream")
    log.setLevel(logging.INFO)
    log.addHandler(logging.handlers.QueueHandler(messages))
    awaited = {"subscribed to trades", "/alpaca/stream"}
    while awaited:
        message = (await messages.get()).getMessage()
        awaited = {text for text in awaited if text not in message}


asyncio.run(main())
