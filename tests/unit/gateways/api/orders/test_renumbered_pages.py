"""A list in which a replace over OUCH has repeated or hidden an order is marked."""

import random

import pytest

from oms.gateways.api.orders import renumbering
from oms.messages.enums import Side, TimeInForce
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.api.stored.test_dropped_rows import MARK, read_all, today
from tests.unit.gateways.served_api import play
from tests.unit.gateways.traded_market import TradedMarket

QUANTITIES = [1, 2, 3, 4]  # An order's quantity identifies it.


@pytest.mark.parametrize("newest_first", ["true", "false"])
@pytest.mark.parametrize("replaced", [2, 3])
@pytest.mark.parametrize("case", ["open", "past day", "other gateway"])
def test_exactly_the_wrong_lists_are_marked(tmp_path, case, replaced, newest_first):
    async def scenario(api):
        market = TradedMarket(api)
        orders = [(Side.BUY, qty, "99") for qty in QUANTITIES]
        market.enter("OAK", *orders, time_in_force=TimeInForce.GTC)
        selection = "open=true" if case == "open" else today(api)
        if case == "past day":
            market.new_day()
            await market.use_database(tmp_path)
        await api.log_in()
        query = f"{selection}&limit=2&newest_first={newest_first}"
        pages = [(await api.call("GET", f"/v1/orders?account=A1&{query}")).body]
        market.replace(replaced, replaced, "97")
        api.venue.run()
        if case == "past day":
            market.write_database()
        elif case == "other gateway":
            await api.restart()
        while cursor := pages[-1]["next"]:
            path = f"/v1/orders?account=A1&{query}&cursor={cursor}"
            pages.append((await api.call("GET", path)).body)
        found = sorted(int(one["order_qty"]) for page in pages for one in page["orders"])
        assert any(MARK in page for page in pages) == (found != QUANTITIES) == (replaced <= 2)
        rows, is_marked = await read_all(api, "orders", query)
        assert (sorted(int(one["order_qty"]) for one in rows), is_marked) == (QUANTITIES, False)

    play(scenario)


def test_full_tables_miss_no_crossing(monkeypatch):
    monkeypatch.setattr(renumbering, "REPLACES_MAX", 3)
    monkeypatch.setattr(renumbering, "CURSORS_MAX", 3)
    print("seed", seed_of_this_run())
    dice = random.Random(seed_of_this_run())
    table, ids, is_crossed = renumbering.Renumbering(), list(range(1, 20)), {}
    for order_id in range(20, 2_000):
        page = dice.choice(ids), order_id
        table.issue(page, table.last_id)
        is_crossed[page] = False
        former_id = ids.pop(dice.randrange(len(ids)))
        ids.append(order_id)
        table.add(former_id=former_id, order_id=order_id, event_seq=order_id)
        is_crossed |= {one: True for one in is_crossed if former_id <= one[0]}
        if len(is_crossed) > 5:
            page = dice.choice(list(is_crossed))
            assert table.has_crossed(page, page[0]) >= is_crossed.pop(page)
