"""A recorded day agrees with its file, and its report says where it does not."""

import random
from collections import Counter
from datetime import UTC, datetime

import pandas as pd
import pytest

from oms.config import SettingsError
from oms.lab import Market
from oms.lab.search.search import untested
from tests.unit.lab.alarms import accepted
from tests.unit.lab.small_days import BOOK, END, databento, levels, lobster, until
from tests.unit.replay import recordings

BUY, IOC = 1, 3


def test_the_best_prices_are_as_old_as_the_delay(tmp_path):
    day = lobster(tmp_path, BOOK + "34210,1,3,100,1000500,1\n" + END, latency_ms=(0, 500))
    until(day, 10.1)
    assert day.best == (1000000, 1001000)


def test_a_later_start_does_not_shorten_the_delay(tmp_path):
    lines = BOOK + "34210,1,3,100,1000500,1\n" + END
    day = lobster(tmp_path, lines, latency_ms=(0, 500), at="09:30:10.1")
    day.sleep(0.3)
    assert day.best == (1000000, 1001000)
    day.sleep(0.2)
    assert day.best == (1000500, 1001000)


def test_a_trader_has_the_delay(tmp_path):
    day = lobster(tmp_path, BOOK + "34210,3,2,100,1001000,-1\n" + END, latency_ms=500)
    trader = day.trader()
    until(day, 9.9)
    trader.enter(1, BUY, 100, 1001000, IOC)
    until(day, 200)
    assert day.report().fills == 0


def test_the_best_price_moves_when_the_strategy_takes_it(tmp_path):
    day = lobster(tmp_path, BOOK + "34200.1,1,3,100,1002000,-1\n" + END)
    client = day.client()
    client.sleep(5)
    client.enter("TEST", "BUY", 100, "100.10").wait(timeout=1)
    assert day.best[1] == 1002000


@pytest.mark.parametrize(
    ("execution", "side", "price", "filled"),
    [
        ("5,0,100,1000200,1", "BUY", "100.05", 100),
        ("5,0,60,1000200,1", "BUY", "100.02", 60),  # A displayed order precedes a hidden one.
        ("5,0,100,1000250,1", "BUY", "100.02", 0),  # The seller's limit is rounded up.
        ("5,0,100,1000200,1", "SELL", "100.02", 0),
        ("5,0,100,1000800,1", "SELL", "100.06", 100),  # Every side is 1, so the price decides.
        ("5,0,100,1000200,-1", "SELL", "100.01", 100),  # This file has true sides.
        ("5,0,100,1000500,1", "BUY", "100.06", 0),  # At the midpoint, nothing tells the side.
        ("4,77,100,1000000,1", "BUY", "100.01", 100),  # The order is older than the file.
        ("4,77,100,1000000,1", "BUY", "100.00", 0),
    ],
)
def test_no_execution_passes_a_better_price(tmp_path, execution, side, price, filled):
    day = lobster(tmp_path, f"{BOOK}34210,{execution}\n{END}")
    client = day.client()
    client.sleep(2)
    order = client.enter("TEST", side, 100, price)
    client.sleep(50)
    assert order.cum_qty == filled
    assert day.report().gave_way == 0


def test_a_hidden_execution_takes_no_recorded_order(tmp_path):
    day = lobster(tmp_path, BOOK + "34210,5,0,100,1000000,1\n34211,5,0,9,1000500,1\n" + END)
    until(day, 20)
    assert levels(day) == [[(1000000, 100)], [(1001000, 100)]]
    assert day.agreements[0].hidden == 1
    assert "skipped hidden executions whose side cannot be inferred: 1" in str(day.report())


def test_buying_alone_is_a_loss(tmp_path):
    day = lobster(tmp_path, BOOK + "34200.1,1,3,100,1500000,-1\n34201,4,1,10,1000000,1\n" + END)
    report = day.play(lambda client: (client.sleep(20), client.enter("TEST", "BUY", 101, None)))
    assert report.profit == 101 * 1000500 - 100 * 1001000 - 1500000
    assert "profit -54.95 at the recording's midpoint of 100.05" in str(report)


def test_a_book_that_is_emptied_at_the_end_does_not_value_the_position(tmp_path):
    lines = BOOK + "34201,1,3,1,1000100,1\n34202,1,4,1,1000200,1\n34203,1,5,1,9000000,-1\n"
    day = lobster(tmp_path, lines + "34300,3,2,100,1001000,-1\n")
    assert day.play(lambda _client: None).midpoints == {"TEST": 1000600}


def test_the_time_after_the_end_does_not_count(tmp_path):
    def strategy(client):
        client.sleep(100)
        client.enter("TEST", "BUY", 100, "100.10")

    assert round(lobster(tmp_path, BOOK + END).play(strategy).different, 2) == 0.01


@pytest.mark.parametrize("sides", [("BUY", "SELL"), ("SELL", "BUY")])
def test_the_account_begins_flat_and_pays_its_fees(tmp_path, sides):
    """The first order is also a market order before any trade."""
    day = lobster(tmp_path, BOOK + END, taker_bps=1, maker_bps=-0.5)
    client = day.client()
    client.sleep(2)
    for side in sides:
        assert client.enter("TEST", side, 100, None).wait(timeout=1).name == "FILLED"
    (held,) = day.account().positions
    assert (held.qty, held.realised, held.unrealised) == (0, -100_000, 0)
    assert (day.report().fees, day.report().profit) == (20_010, -120_010)


def test_a_resting_fill_earns_the_rebate(tmp_path):
    day = lobster(tmp_path, BOOK + "34210,4,1,100,1000000,1\n" + END, maker_bps=-2)
    report = day.play(lambda client: (client.sleep(2), client.enter("TEST", "BUY", 100, "100.05")))
    assert report.fees == -20_010


def test_a_sale_without_shares_can_be_replaced_and_survives_a_new_connection(tmp_path):
    day = lobster(tmp_path, BOOK + END)
    client = day.client()
    client.sleep(2)
    order = client.enter("TEST", "SELL", 10, "100.08")
    order.outcome(timeout=1)
    client.replace(order, 500, "100.07").outcome(timeout=1)
    client.close()
    (found,) = day.client().open_orders()
    assert (found.symbol, found.side.name, found.leaves_qty) == ("TEST", "SELL", 500)


def test_an_account_that_may_not_sell_short_can_sell_what_it_has(tmp_path):
    day = lobster(tmp_path, BOOK + END)
    day.admin("set-risk", "--account", "GST", "--short-limit", 0)
    client = day.client()
    client.sleep(2)
    orders = [client.enter("TEST", side, 10, None) for side in ("BUY", "SELL", "SELL")]
    client.sleep(1)
    assert [order.state.name for order in orders] == ["FILLED", "FILLED", "REJECTED"]


def test_an_order_for_another_symbol_than_the_recorded_one_is_rejected(tmp_path):
    day = lobster(tmp_path, BOOK + END).fork()
    client = day.client()
    client.sleep(2)
    orders = [client.enter(symbol, "BUY", 10, "100.10") for symbol in ("AAPL", "TEST")]
    client.sleep(1)
    assert [order.state.name for order in orders] == ["REJECTED", "FILLED"]
    assert (day.report().symbol, day.report().fills) == ("TEST", 1)


@pytest.mark.parametrize(
    "use",
    [
        lambda day: day.book("AAPL"),
        lambda day: day.market_data("AAPL"),
        lambda day: day.feed("md.AAPL|"),
        lambda day: day.admin("phase", "AAPL", "HALTED"),
        lambda day: day.administrator.set_phase("AAPL", "HALTED"),
        lambda day: day.strategy()["AAPL"],
    ],
)
def test_another_symbol_than_the_recorded_one_is_an_error(tmp_path, use):
    with pytest.raises((SettingsError, ValueError, KeyError), match="AAPL"):
        use(lobster(tmp_path, BOOK + END))


def test_the_fees_of_another_symbol_are_an_error(tmp_path):
    with pytest.raises(SettingsError, match="AAPL"):
        lobster(tmp_path, BOOK + END, taker_bps={"AAPL": 1})


def test_a_given_symbol_is_the_only_one(tmp_path):
    with pytest.raises(SettingsError, match="no instrument 'AAPL'"):
        lobster(tmp_path, BOOK + END, symbol="MSFT").book("AAPL")


def test_the_orders_of_a_call_do_not_trade(tmp_path):
    day = databento(
        tmp_path, (1, "A", "B", 100.02, 5, 1), (2, "A", "A", 100.00, 5, 2),
        (5, "C", "A", 100.00, 5, 2), (6, "A", "A", 100.05, 5, 3),
    )  # fmt: skip
    client = day.client()
    client.sleep(3)
    order = client.enter("TEST", "SELL", 5, "100.02")
    client.sleep(60)
    assert order.state.name == "REJECTED"
    assert levels(day) == [[(1000200, 5)], [(1000500, 5)]]


def test_what_an_auction_leaves_is_in_the_book(tmp_path):
    day = databento(
        tmp_path, (1, "A", "B", 100.02, 5, 1), (2, "A", "A", 100.00, 8, 2),
        (3, "T", "N", 100.00, 5, 0), (3, "F", "N", 100.00, 5, 1), (3, "F", "N", 100.00, 5, 2),
        (3, "M", "A", 100.00, 3, 2), (3, "C", "B", 100.02, 5, 1),
    )  # fmt: skip
    day.sleep(60)
    assert levels(day) == [[], [(1000000, 3)]]
    assert "skipped auction trades" in str(day.report())


def test_an_iceberg_shows_anew(tmp_path):
    day = databento(
        tmp_path, (1, "A", "B", 100.00, 2, 1), (2, "T", "A", 100.00, 5, 0),
        (2, "F", "B", 100.00, 5, 1), (2, "M", "B", 100.00, 2, 1), (3, "A", "A", 100.05, 5, 3),
    )  # fmt: skip
    day.sleep(60)
    assert levels(day) == [[(1000000, 2)], [(1000500, 5)]]
    (agreement,) = day.agreements
    assert (agreement.reproduced, agreement.hidden, agreement.notes) == (1, 1, ())
    assert agreement.seconds_equal == agreement.seconds == 3


def test_a_modified_order_trades_once(tmp_path):
    day = databento(
        tmp_path, (1, "A", "B", 100.00, 1, 1), (1, "A", "A", 100.02, 2, 2),
        (2, "T", "A", 100.00, 1, 2), (2, "F", "A", 100.00, 1, 2), (2, "F", "B", 100.00, 1, 1),
        (2, "C", "B", 100.00, 1, 1), (2, "M", "A", 100.00, 1, 2),
    )  # fmt: skip
    day.sleep(60)
    assert day.report().trades == 1
    assert levels(day) == [[], [(1000000, 1)]]


def test_an_order_that_a_trade_cancels_is_gone_before_it(tmp_path):
    day = databento(
        tmp_path, (1, "A", "B", 100.01, 1, 1), (1, "A", "B", 100.00, 1, 2),
        (2, "T", "A", 100.00, 1, 0), (2, "F", "B", 100.00, 1, 2), (2, "C", "B", 100.00, 1, 2),
        (2, "C", "B", 100.01, 1, 1),
    )  # fmt: skip
    assert (day.agreements[0].reproduced, day.agreements[0].executions) == (1, 1)


def test_a_finer_tick_is_derived(tmp_path):
    day = lobster(tmp_path, "34200,1,1,100,25010,1\n34200,1,2,100,25030,-1\n" + END)
    day.sleep(2)
    assert (day.best, day.instruments[0].tick) == ((25010, 25030), 10)


def test_a_coarser_tick_is_derived_and_enforced(tmp_path):
    day = databento(tmp_path, *((1, "A", "B", 4800 + n / 4, 1, n) for n in range(1, 20)))
    client = day.client()
    orders = [client.enter("TEST", "BUY", 1, price) for price in ("4807.01", "4807.25")]
    client.sleep(1)
    assert [order.is_open for order in orders] == [False, True]


def test_rejected_recorded_orders_are_an_alarm(tmp_path):
    cause = "rejected_orders: the venue rejects 1 of 3 recorded orders"
    day = accepted(
        lobster, tmp_path, BOOK + END, tick="0.25", accept="rejected_orders", cause=cause
    )
    report = day.report()
    assert str(report).startswith(f"WARNING: the data of TEST has the accepted alarm {cause}")
    assert len(report.warnings) == 1


def test_ten_executions_that_are_not_reproduced_are_an_alarm(tmp_path):
    lines, unknown = BOOK + "34201,4,1,10,1000000,1\n", "34202,4,77,10,1000000,1\n"
    (agreement,) = lobster(tmp_path, lines + unknown * 9 + END).agreements
    assert agreement.skipped == {"executions of orders that the file never enters": 9}
    with pytest.raises(SettingsError, match="only 1 of 11 executions are reproduced"):
        lobster(tmp_path, lines + unknown * 10 + END)


@pytest.mark.parametrize(
    ("options", "error", "text"),
    [
        ({"tick": "1e-12"}, SettingsError, "need more digits"),
        ({"tick": "a cent"}, SettingsError, "cannot use the tick"),
        ({"tick": {"OTHER": "0.01"}}, SettingsError, "tick= names OTHER"),
        ({"time_zone": "Mars"}, SettingsError, "not a known time zone"),
        ({"taker_bps": 5_000}, SettingsError, "basis points"),
        ({"queue": "hopeful"}, SettingsError, "applies only to price-level data"),
        ({"symbol": ["A", "B"]}, SettingsError, "only one instrument"),
        ({"tik": 1}, TypeError, "unexpected keyword argument 'tik'"),
    ],
)
def test_an_option_that_cannot_be_honored_is_refused(tmp_path, options, error, text):
    with pytest.raises(error, match=text):
        lobster(tmp_path, BOOK + END, **options)


def test_a_log_keeps_its_own_terms(tmp_path):
    Market().save(tmp_path / "day.log")
    with pytest.raises(SettingsError, match="maker_bps= does not apply to the log"):
        Market.day(tmp_path / "day.log", maker_bps=1)


def test_a_halt_is_replayed(tmp_path):
    """Orders are canceled and entered during it, and the administrator can log in."""
    halt = "34205,7,0,0,-1,-1\n34230,1,3,70,1000900,-1\n34231,2,3,20,1000900,-1\n"
    halt += "34232,3,1,100,1000000,1\n34240,7,0,0,0,-1\n34250,7,0,0,1,-1\n"
    day = lobster(tmp_path, BOOK + halt + END)
    client = day.client()
    client.sleep(45)
    day.admin("set-risk", "--account", "GST", "--max-day-fills", 9)
    client.enter("TEST", "BUY", 100, "100.10")
    client.sleep(10)
    assert day.report().first_reject_reason == "HALTED"
    assert levels(day) == [[], [(1000900, 50), (1001000, 100)]]
    assert client.enter("TEST", "BUY", 100, "100.10").wait(timeout=1).name == "FILLED"


def test_a_halt_of_an_itch_file_is_replayed(tmp_path):
    halt = recordings._itch("H", 1, 34_202 * 10**9, b"TEST    H T1  ")
    day = Market.day(recordings.written(tmp_path, "day", recordings.itch_day({"TEST": 1}) + halt))
    day.run(10, until=lambda: day.is_over)
    client = day.client()
    client.enter("TEST", "SELL", 1, "1.00")
    client.sleep(1)
    assert day.report().first_reject_reason == "HALTED"


@pytest.mark.parametrize(("zone", "hour"), [(None, 14), ("UTC", 9), ("Europe/Berlin", 8)])
def test_times_of_day_have_their_zone(tmp_path, zone, hour):
    day = lobster(tmp_path, BOOK + END, time_zone=zone, at="09:31")
    moment = datetime(2024, 1, 2, hour, 31, tzinfo=UTC)
    assert day.strategy().time_ns == moment.timestamp() * 10**9


def test_a_time_zone_does_not_move_absolute_times(tmp_path):
    records = (1, "A", "B", 100.00, 1, 1), (9, "A", "A", 100.02, 1, 2)
    day = databento(tmp_path, *records, time_zone="America/Chicago", at="08:30:05")
    assert day.strategy().time_ns == datetime(2024, 1, 2, 14, 30, 5, tzinfo=UTC).timestamp() * 10**9


def test_a_coroutine_is_refused(tmp_path):
    async def strategy(client):
        client.enter("TEST", "BUY", 10, "100.10")

    with pytest.raises(SettingsError, match="async def"):
        lobster(tmp_path, BOOK + END).play(strategy)


def test_an_execution_out_of_turn_loses_no_order(tmp_path):
    lines = "34201,1,3,100,1000000,1\n34202,4,3,100,1000000,1\n34203,4,1,40,1000000,1\n"
    day = lobster(tmp_path, BOOK + lines + END)
    until(day, 10)
    assert levels(day)[0] == [(1000000, 60)]
    assert (day.report().trades, day.agreements[0].reproduced) == (2, 2)


@pytest.mark.parametrize("seed", range(5))
def test_the_book_is_the_files_whichever_order_of_a_queue_is_executed(tmp_path, seed):
    draw, orders, lines, books = random.Random(seed), {}, [], []
    for number in range(1, 400):
        kind = draw.choice((1, 1, 1, 2, 3, 4, 4)) if orders else 1
        if kind == 1:
            order_id, size, price = number, draw.randint(1, 9), draw.choice((999900, 1000000))
            orders[order_id] = size, price
        else:
            best = max(price for _, price in orders.values())
            order_id = draw.choice([one for one in orders if kind != 4 or orders[one][1] == best])
            left, price = orders.pop(order_id)
            size = left if kind == 3 else draw.randint(1, left)
            if size < left:
                orders[order_id] = left - size, price
        lines.append(f"{34200 + number},{kind},{order_id},{size},{price},1\n")
        book = Counter()
        for left, price in orders.values():
            book[price] += left
        books.append(sorted(book.items(), reverse=True))
    day = lobster(tmp_path, "".join(lines), levels=0)
    day.sleep(0.5)
    for book in books:
        day.sleep(1)
        assert levels(day)[0] == book
    (agreement,) = day.agreements
    assert agreement.reproduced == agreement.executions > 50
    assert day.report().gave_way == 0


def test_a_notebook_shows_reports_and_books(tmp_path):
    day = lobster(tmp_path, BOOK + END, at="09:30:05")
    book = day.book("TEST")
    assert pd.DataFrame(book.bids).to_dict("records") == [
        {"price": 1000000, "qty": 100, "order_count": 1}
    ]
    assert "<td>100</td><td>100.00</td><td>100.10</td><td>100</td>" in book._repr_html_()
    report = day.play(lambda client: client.enter("TEST", "BUY", 100, None))
    assert "profit=-5.00," in repr(report)


@pytest.mark.parametrize(
    ("days", "missed"),
    [(40, "a new trading day, program"), (60, "program restarts, all"), (81, "all kinds")],
)
def test_a_short_search_names_the_faults_that_it_did_not_reach(days, missed):
    assert untested(days).startswith(f"Not tested: {missed}")
    assert untested(121) == ""
