"""Alpaca's trade updates use its words, on the WebSocket and as server-sent events."""

import asyncio
import json

from oms.gateways.api.schema.text import read_time
from oms.gateways.dialects.alpaca.trade_events import _event_id
from oms.messages.commands import Restore
from oms.messages.enums import Side
from oms.messages.link import GetAccount
from tests.support.documented import check
from tests.unit.gateways.dialects.alpaca import alpaca_trading_table as table
from tests.unit.gateways.dialects.alpaca.alpaca_trader import (
    ACCOUNT_ID,
    WAIT_S,
    AlpacaTrader,
    column,
    values,
)
from tests.unit.gateways.dialects.alpaca.test_alpaca_classes import listen, received
from tests.unit.gateways.dialects.alpaca.test_alpaca_stream import connect
from tests.unit.gateways.served_api import play


def test_both_streams_tell_the_same_life_of_an_order():
    async def scenario(served):
        bot = AlpacaTrader(served)
        for price in ("100", "100.01", "100.02"):
            await bot.other_enters("SELL", 1, price)
        async with bot.events() as stream, connect(served, "stream") as socket:
            await listen(served, socket)
            await bot.enter(qty=9_000_000, expect=422)
            first = await bot.enter(qty=4, limit_price=99)
            second = await bot.call("PATCH", f"/orders/{first['id']}", limit_price=101)
            await bot.call("DELETE", f"/orders/{second['id']}", 204)
            events, updates = await stream.take(7), await received(socket, 7)
        assert [(one["event"], *values(one["order"], "id status")) for one in events] == [
            ("new", first["id"], "new"),
            ("replaced", first["id"], "replaced"),
            ("new", second["id"], "new"),
            *[("partial_fill", second["id"], "partially_filled")] * 3,
            ("canceled", second["id"], "canceled"),
        ]
        assert values(events[1]["order"], "limit_price replaced_by") == ("99", second["id"])
        assert column(events[3:6], "position_qty") == ["1000001", "1000002", "1000003"]
        for event, update in zip(events, updates, strict=True):
            check(update, table.TRADE_UPDATE)
            assert update.items() <= event.items()

    play(scenario)


def test_a_triggered_stop_keeps_its_type_and_a_restatement_is_no_event():
    async def scenario(served):
        bot = AlpacaTrader(served)
        stop = {"type": "stop_limit", "stop_price": 99, "time_in_force": "gtc"}
        await bot.enter("sell", 1, "98.5", **stop)
        await bot.enter(limit_price=91)
        await bot.others_trade_at(97)
        bot.market.new_day()
        await bot.other_enters("BUY", 1, "98.5")
        async with bot.events(since="2001-01-01") as stream:
            events = await stream.take(4)
        assert [(one["event"], one["order"]["type"]) for one in events] == [
            ("new", "stop_limit"),
            ("new", "limit"),
            ("expired", "limit"),
            ("fill", "stop_limit"),
        ]

    play(scenario)


def test_a_client_resumes_by_event_id_or_by_time_at_another_gateway(tmp_path):
    async def scenario(served):
        bot = AlpacaTrader(served)
        async with bot.events() as stream:
            order = await bot.enter(limit_price=99)
            await bot.other_enters("SELL", 1, 99)
            await bot.call("PATCH", f"/orders/{order['id']}", limit_price=98)
            await bot.other_enters("SELL", 9, 98)
            events = await stream.take(5)
        ids, times = column(events, "event_id"), column(events, "at")
        assert ids == sorted(set(ids))
        await bot.market.use_database(tmp_path)
        bot.market.pass_time(2)
        for query, expected in (
            ({"since_id": ids[0], "until_id": ids[2]}, events[1:3]),
            ({"since_id": ids[2], "until_id": ids[4]}, events[3:]),
            ({"since": times[1], "until": times[2]}, events[1:4]),
            ({"since": "2001-01-01", "until": times[4]}, events),
        ):
            async with bot.events(**query) as stream:
                assert await stream.take() == expected
        async with bot.events(since=times[4]) as stream:
            await bot.enter(limit_price=95)
            assert column(await stream.take(2), "event") == ["fill", "new"]

        for wrong in (
            {"since_id": "x"},
            {"until": times[0]},
            {"since_id": ids[0], "since": times[0]},
        ):
            assert (await bot.error("GET", "/events/trades", **wrong)).startswith("since")
        await served.restart(is_past_kept=False)
        await bot.error("GET", "/events/trades", 404, since_id=ids[0])

    play(scenario)


def test_a_position_excludes_fills_that_happen_while_the_node_is_asked(monkeypatch):
    async def scenario(served):
        bot, answer, unseen = AlpacaTrader(served), served.venue._answer, [2, 3]

        def trade_before_answering(node_id, request):
            while isinstance(request, GetAccount) and request.account_id == ACCOUNT_ID and unseen:
                bot.market.enter("OAK", (Side.BUY, unseen.pop(0), "101"))
            return answer(node_id, request)

        await bot.enter("sell", 6, 101)
        async with bot.events() as stream:
            monkeypatch.setattr(served.venue, "_answer", trade_before_answering)
            await bot.other_enters("BUY", 1, 101)
            events = await stream.take(3)
        assert column(events, "position_qty") == ["999999", "999997", "999994"]

    play(scenario)


def test_no_stream_resumes_at_a_position_that_a_restore_has_reused():
    async def first_of(served, after, count):
        account = served.server._service.venue.names.accounts[ACCOUNT_ID]
        wanted = {"op": "subscribe", "channel": "orders", "account": account, "after": after}
        async with asyncio.timeout(WAIT_S), served.stream() as socket:
            await socket.send(json.dumps(wanted))
            messages = []
            while len(messages) < count:
                message = json.loads(await socket.recv())
                messages += [message] * (message["type"] != "heartbeat")
            return messages

    async def scenario(served):
        bot = AlpacaTrader(served)
        await bot.enter(limit_price=91)
        bot.market.pass_time(1)
        served.venue.apply([Restore(42, 10**14, 0)])
        await served.restart()
        bot.market.pass_time(1)
        for price in (92, 93):
            await bot.enter(limit_price=price)
        async with bot.events(since="2001-01-01") as stream:
            kept, *later = await stream.take(3)
        for count, event in enumerate((kept, later[0])):
            async with bot.events(since_id=event["event_id"]) as stream:
                assert await stream.take(1) == [later[count]]
        lost_id = _event_id(read_time(kept["at"]), 2 * 2 + 1)  # It is the account's second event.
        assert "restore" in await bot.error("GET", "/events/trades", 404, since_id=lost_id)

        await served.log_in("U2", "P2")
        for stale in ("2", "410000000000002"):
            assert column(await first_of(served, stale, 1), "code") == ["NOT_FOUND"]
        seqs = [f"42000000000000{number}" for number in range(4)]
        assert column(await first_of(served, "0", 4), "seq") == seqs
        assert column(await first_of(served, seqs[2], 2), "seq") == seqs[2:]
        assert (await served.call("GET", "/v1/instruments/OAK/bars")).body["seq"] > seqs[0]

    play(scenario)
