"""On a paper venue, a market order fills completely and within 0.5% of the quote."""

import asyncio
from statistics import median
from unittest import mock

import msgspec
import pytest

from oms.admin.samples import with_logins
from oms.cli.up_symbols import paper_config
from oms.client.orders import OrderState
from oms.client.prices import PriceUnits
from oms.client.quantities import QuantityUnits
from oms.client.terms import Terms
from oms.lab.market import Market
from oms.lab.paths import LabPaths
from oms.local.companions import robots
from oms.testvenue.price_paths.interface import PricePaths
from oms.testvenue.robots.paper_crowd import PaperCrowd
from oms.venue.timetable import paper_days

DOLLAR = 10_000  # A quantity times a price has this unit.
SYMBOLS = [first + second for first in "ABCDEFGHIJ" for second in "ABCDEFGHIJ"]


def config_of_release_0_38(symbols):
    config = paper_config(symbols)
    guest = msgspec.structs.replace(
        config.accounts[0], max_order_qty=1_000_000, short_limit=1_000_000
    )
    return with_logins(msgspec.structs.replace(config, accounts=[guest], users=config.users[:1]))


class Paper:
    """A paper venue in memory. Its traders act only during `run`."""

    def __init__(self, config):
        self.market = Market(config)
        self.guest = self.market.client()
        self.start_traders()

    def start_traders(self):
        venue = self.market._venue
        self.crowd = PaperCrowd(self.market.config, seed=1, rate=40, on_accepted=lambda _: None)
        for robot in self.crowd.robots:
            robot.join(self.market.client(robot.name))
        self.crowd.begin(venue.engine.directory(), (), venue.engine.account)
        self.paths = PricePaths(LabPaths(venue, self.crowd, self.market._host.session()))
        self.run(2)

    def read(self):
        self.market.sleep(0.01)
        for robot in self.crowd.robots:
            for event in robot.client.events(timeout=0):
                robot.record(event)
        self.market.sleep(0.01)

    def run(self, turns):
        for _ in range(turns):
            self.crowd.observe(self.market._venue.engine.directory())
            for maker in self.crowd.makers:
                maker.burst(3)
            self.crowd.takers[0].burst(1)
            self.read()

    def best(self, symbol, side):
        book = self.market.book(symbol, 1)
        return (book.asks if side == "BUY" else book.bids)[0]

    def trade(self, symbol, side, qty):
        quote = self.best(symbol, side).price
        order = self.guest.enter(symbol, side, QuantityUnits(qty), None, tif="DAY")
        order.wait()
        assert (order.state, order.cum_qty) == (OrderState.FILLED, qty), order.why
        assert all(abs(price - quote) <= 0.005 * quote for price in order._fill_prices.values())

    def churn(self, symbol, times=1, dollars=150_000):
        """Buy, close, sell short and cover, without a turn for the traders."""
        qty = dollars * DOLLAR // self.best(symbol, "BUY").price
        for side in ("BUY", "SELL", "SELL_SHORT", "BUY") * times:
            self.trade(symbol, side, qty)


@pytest.fixture(params=[paper_config, config_of_release_0_38])
def configure(request):
    return request.param


@pytest.fixture
def paper(configure):
    return Paper(configure(["AA"]))


def test_each_of_100_stocks_fills_dozens_of_round_trips_before_any_renewal(configure):
    paper = Paper(configure(SYMBOLS))
    assert not paper.crowd.tally.rejected
    paper.market.admin("deposit", "GST", "200000")
    paper.churn("JJ", 48, dollars=200_000)
    for symbol in SYMBOLS:
        paper.churn(symbol)


def test_fills_renew_the_quotes_while_the_price_moves_and_the_quote_stays_ordinary():
    paper = Paper(config_of_release_0_38(["AA"]))
    paper.market.admin("deposit", "GST", "5000000")
    quotes = []
    for _ in range(40):  # The purchases add up to more than a large quote.
        paper.churn("AA", dollars=900_000)
        paper.run(4)
        quotes.append((paper.best("AA", "SELL"), paper.best("AA", "BUY")))
    assert median(ask.price - bid.price for bid, ask in quotes) <= 5  # The unit is a cent.
    assert median(ask.qty for _, ask in quotes) < 2_000_00
    assert max(bid.price for bid, _ in quotes) - min(bid.price for bid, _ in quotes) > 25
    assert not paper.crowd.tally.rejected


def test_a_new_venue_fills_an_order_for_a_large_deposit():
    paper = Paper(paper_config(["AA"]))
    paper.market.admin("deposit", "GST", "90000000")
    paper.churn("AA", 5, dollars=70_000_000)


@pytest.mark.parametrize("side", ["BUY", "SELL_SHORT"])
def test_a_limit_order_at_the_quote_is_filled_beyond_the_quoted_size(paper, side):
    best = paper.best("AA", side)
    assert best.qty < 1_990_00
    order = paper.guest.enter("AA", side, "1990", PriceUnits(best.price))
    paper.read()
    order.wait()
    assert (order.state, order.cum_value) == (OrderState.FILLED, 1_990_00 * best.price)


def test_a_triggered_stop_order_is_filled_near_its_stop_price(paper):
    paper.trade("AA", "BUY", 1_600_00)
    stop_price = paper.best("AA", "SELL").price
    stop = paper.guest.enter(
        "AA", "SELL", "1600", None, tif="DAY", terms=Terms(stop_price=PriceUnits(stop_price))
    )
    paper.trade("AA", "SELL_SHORT", 1)
    stop.wait()
    assert stop.state is OrderState.FILLED
    assert min(stop._fill_prices.values()) >= 0.995 * stop_price


@pytest.mark.parametrize(
    ("ratio", "price"), [("4:1", 25), ("3:2", 66.67), ("1:10", 1_000), ("80:1", 1.25)]
)
def test_the_traders_follow_a_split_also_after_their_restart(paper, ratio, price):
    paper.market.admin("phase", "AA", "HALTED")
    paper.market.admin("split", "AA", ratio)
    paper.market.admin("phase", "AA", "CONTINUOUS")
    for _ in range(2):
        paper.run(10)
        assert paper.best("AA", "BUY").price / 100 == pytest.approx(price, rel=0.05)
        paper.churn("AA")
        paper.start_traders()


@pytest.mark.parametrize("path", ["down 75% in 1s", "up 400% in 1s"])
def test_the_large_quotes_return_with_the_end_of_a_price_path(paper, path):
    paper.paths.start("AA", path).wait()
    paper.churn("AA", 10)


def test_the_large_quotes_outlast_the_day_and_a_new_login_takes_them_over(paper):
    paper.market.admin("day", "end")
    paper.market.admin("day", "start")
    paper.market.admin("phase", "AA", "CONTINUOUS")
    paper.churn("AA")
    paper.start_traders()
    paper.crowd.instruments["AA"].center_on(110_00)
    paper.run(5)
    assert paper.best("AA", "SELL").price > 109_00
    assert len([at for at in paper.market.book("AA", 100).bids if at.qty > 20_000_00]) == 1
    paper.churn("AA")


def test_rejected_quotes_are_repeated_rarely_and_return_afterwards(paper):
    paper.market.admin("kill", "instrument", "AA")
    paper.market.admin("cancel", "--symbol", "AA")
    owner, attempts = paper.crowd.robots[1], 0
    for _ in range(60):
        sent = len(owner.entered)
        paper.crowd._large["AA"].turn(paper.market._venue.engine.directory().instruments[0])
        attempts += len(owner.entered) > sent
        paper.read()
    assert attempts < 10
    paper.market.admin("unkill", "instrument", "AA")
    paper.run(20)
    paper.churn("AA", 10)


def test_the_traders_send_nothing_after_a_sleep_until_the_day_has_changed(tmp_path, monkeypatch):
    paper, now_ns = Paper(with_logins(paper_config(["SPY"]))), 1_799_150_400 * 10**9  # 2027-01-05
    paper_days.install(tmp_path)
    session = mock.Mock(**{"read.return_value.trading_date": 20270105})
    monkeypatch.setattr(robots, "AdminSession", lambda _: session)
    monkeypatch.setattr(robots, "time", mock.Mock(time_ns=lambda: now_ns))
    asyncio.run(robots._pause_between_days(paper.crowd, mock.Mock(**{"folder.path": tmp_path})))

    def count_sent():
        before = paper.crowd.tally.sent
        paper.crowd.burst(3)
        paper.read()
        return paper.crowd.tally.sent - before

    assert count_sent()
    now_ns += 86_400 * 10**9
    assert not count_sent()
    paper.crowd.trading_date = 20270106
    assert count_sent()
