"""Over three days, the console, REST, gRPC and Alpaca's API agree with the test's own ledger."""

import io
from contextlib import contextmanager
from decimal import Decimal

import pytest

from oms.gateways.api.stored import past_days
from oms.gateways.grpc.server import GrpcServer
from oms.gateways.http.console import feed
from oms.grpc import quorate_pb2 as pb
from oms.runtime.process_log import Log
from tests.support.browser import DRIVER, browser
from tests.support.console import USER, with_console
from tests.unit.gateways.dialects.alpaca.test_alpaca import ask
from tests.unit.gateways.dialects.binance.test_binance import give_key
from tests.unit.gateways.grpc.served_grpc import ServedGrpc
from tests.unit.gateways.traded_market import write_database

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(180),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

ACCOUNT = "A2"  # The API key belongs to the user of this account.
CURVE = "return import('/web/day_figures.js').then((one) => one.profitPoints().map(([, y]) => y))"


class Ledger:
    """Acts on the venue, and keeps each instrument's profit as the change of the equity."""

    def __init__(self, console):
        self.console = console
        self.last = {"OAK": Decimal(100), "ELM": Decimal(50)}
        self.close = dict(self.last)
        self.shares = dict.fromkeys(self.last, 0)
        self.profit = dict.fromkeys(self.last, Decimal(0))

    def trade(self, symbol, qty, price):
        sell = "SELL" if self.shares[symbol] > 0 else "SELL_SHORT"
        sides = ("SELL", "BUY") if qty > 0 else ("BUY", sell)
        for side, account in zip(sides, ("A1", ACCOUNT), strict=True):
            order = self.console.order(side, abs(qty), price, account, symbol)
        assert order.get("ord_status") == "FILLED", order
        self.profit[symbol] += self.shares[symbol] * (Decimal(price) - self.last[symbol])
        self.shares[symbol] += qty
        self.last[symbol] = Decimal(price)

    def split(self, symbol, ratio):
        self._while_halted("split", symbol, ratio=f"{ratio}:1")
        self.shares[symbol] *= ratio
        self.last[symbol] /= ratio
        self.close[symbol] /= ratio

    def pay_dividend(self, symbol, amount):
        self._while_halted("dividend", symbol, amount=str(amount), key=1)
        self.last[symbol] -= amount
        self.close[symbol] -= amount

    def deposit_shares(self, symbol, qty):
        """The shares count as held since the previous close."""
        self.console.administer("deposit-shares", account=ACCOUNT, symbol=symbol, quantity=str(qty))
        self.shares[symbol] += qty
        self.profit[symbol] += qty * (self.last[symbol] - self.close[symbol])

    def next_day(self):
        for operation in ("end-day", "start-day"):
            self.console.administer(operation)
        self.console.administer("set-phase", symbol="all", phase="CONTINUOUS")
        self.close = dict(self.last)
        self.profit = dict.fromkeys(self.last, Decimal(0))

    def _while_halted(self, operation, symbol, **values):
        self.console.administer("set-phase", symbol=symbol, phase="HALTED")
        self.console.administer(operation, symbol=symbol, **values)
        self.console.administer("set-phase", symbol=symbol, phase="CONTINUOUS")

        async def write():
            write_database(self.console.world.venue)

        self.console._await(write())

    def change(self, symbol):
        change = self.last[symbol] - self.close[symbol]
        return self.close[symbol], change, round(100 * change / self.close[symbol], 2)


def signed(amount):
    return f"{amount:+,.2f}" if amount else "0.00"


def check_page(console, ledger):
    page, total = console.page, sum(ledger.profit.values())

    def column(table, title):
        titles = page.run(f"return [...{table}.tHead.rows[0].cells].map((one) => one.textContent)")
        return {row[0]: row[titles.index(title)] for row in console.rows(f"#{table}")}

    def check_account():
        console.expect("[data-live=dayProfit]", signed(total))
        profits = {symbol: signed(amount) for symbol, amount in ledger.profit.items()}
        console.expect(lambda: column("positions", "Today's P&L"), profits)
        console.expect(lambda: (one := page.run(CURVE))[:1] + one[-1:], [0, total])

    def check_market():
        _, change, percent = ledger.change("OAK")
        console.expect("[data-live=change]", f"{signed(change)} ({percent} %)")
        percents = {symbol: f"{signed(ledger.change(symbol)[2])}%" for symbol in ledger.last}
        console.expect(lambda: column("instruments", "Change"), percents)

    # The open page comes first, because it has had to stay current.
    checks = {"#market": check_market, "#account": check_account}
    for name in sorted(checks, key=lambda one: one != page.run("return location.hash")):
        page.run(f"location.hash = {name!r}")
        checks[name]()


def check_apis(console, grpc, ledger):
    total, names = sum(ledger.profit.values()), ("previous_close", "change", "change_percent")
    rest = console.get(f"/v1/accounts/{ACCOUNT}/profit"), console.get("/v1/price-changes")
    for read, (profit, changes) in (
        (dict.get, rest),
        (getattr, (
            console._await(grpc.call("GetProfit", pb.ProfitWanted(account=ACCOUNT))),
            console._await(grpc.call("ListPriceChanges", pb.PriceChangesWanted())),
        )),
    ):  # fmt: skip
        assert [Decimal(read(one, "profit")) for one in read(profit, "currencies")] == [total]
        positions = read(profit, "positions")
        assert {read(one, "symbol"): Decimal(read(one, "profit")) for one in positions} == (
            ledger.profit
        )
        assert {
            read(one, "symbol"): tuple(Decimal(read(one, name)) for name in names)
            for one in read(changes, "changes")
        } == {symbol: ledger.change(symbol) for symbol in ledger.last}

    async def alpaca():
        give_key(console.world.api)
        return (await ask(console.world.api, "GET", "/account")).body

    account = console._await(alpaca())
    assert Decimal(account["equity"]) - Decimal(account["last_equity"]) == total


@contextmanager
def grpc_gateway(console):
    api = console.world.api

    async def start():
        log = io.StringIO()
        server = GrpcServer(api.server._service, Log("r1", log), api.venue.link, tls=None)
        await server.listen("127.0.0.1", 0)
        served = ServedGrpc(api.venue, server, log)
        served.metadata = {"authorization": f"Bearer {console.world.token(USER)}"}
        return served

    served = console._await(start())
    try:
        yield served
    finally:
        console._await(served.channel.close())
        console._await(served.server.close())


def test_three_days(tmp_path, monkeypatch):
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)
    monkeypatch.setattr(feed, "PERIOD_S", 0.05)

    def live(console):
        for one in console.get(f"/v1/accounts/{ACCOUNT}")["positions"]:
            amount = {"symbol": one["symbol"], "quantity": f"-{one['qty']}"}
            console.administer("deposit-shares", account=ACCOUNT, **amount)
        console.administer("set-limits", account=ACCOUNT, short_limit="1000")
        console.write_database(tmp_path)
        console.open()
        console.set("#whose", ACCOUNT)
        ledger = Ledger(console)
        with grpc_gateway(console) as grpc:

            def check():
                check_apis(console, grpc, ledger)
                check_page(console, ledger)

            ledger.trade("OAK", 100, "101")
            ledger.trade("OAK", 20, "102")
            ledger.trade("ELM", -40, "50")
            ledger.trade("ELM", -10, "51")
            check()

            ledger.next_day()
            ledger.trade("OAK", 10, "96")
            ledger.trade("OAK", -30, "97")
            console.administer("deposit", account=ACCOUNT, amount="5000")
            check()
            ledger.split("OAK", 2)
            ledger.trade("OAK", 10, "49")
            check()

            ledger.next_day()
            ledger.pay_dividend("ELM", 2)
            check()
            ledger.deposit_shares("OAK", 30)
            ledger.trade("ELM", 10, "48")
            ledger.trade("OAK", -5, "49.50")
            check()
            console.page.run("location.hash = 'market'")
            console.open()
            console.set("#whose", ACCOUNT)
            check()
        assert [line for line in console.page.messages() if "Uncaught" in line] == []

    with browser(tmp_path) as page:
        page.screen(1440, 900)
        with_console(page, live)
