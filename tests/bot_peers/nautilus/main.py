"""Takes orders through their whole life with NautilusTrader, and prints what its strategy receives.

NautilusTrader cannot modify a spot order, so the program replaces none.
Start it only with `oms run-bot`, because the library has the real exchange's addresses built in.
"""

import asyncio
import os
from datetime import timedelta

from nautilus_trader import config
from nautilus_trader.adapters import binance
from nautilus_trader.live.node import TradingNode
from nautilus_trader.model.data import BarType
from nautilus_trader.model.enums import OrderSide
from nautilus_trader.model.identifiers import ClientOrderId, InstrumentId
from nautilus_trader.trading.strategy import Strategy

VENUE = os.environ["QUORATE_VENUE"]
PAIR = InstrumentId.from_str("BNBUSDT.BINANCE")
LIMIT_PRICE = 100


def report(*values):
    """Print a line. Numbers lose their trailing zeros."""
    print(*(value if isinstance(value, str) else f"{float(value):.10g}" for value in values))


class OrderLife(Strategy):
    """Each step begins when the events of the step before it have arrived."""

    def __init__(self, kernel):
        super().__init__()
        self.kernel = kernel

    def on_start(self):
        self.instrument = pair = self.cache.instrument(PAIR)
        self.seen = {}
        report("pair", pair.base_currency.code, pair.quote_currency.code)
        report("tick", pair.price_increment, "step", pair.size_increment)
        report("fees", pair.maker_fee, pair.taker_fee)
        self.subscribe_trade_ticks(PAIR)
        self.subscribe_quote_ticks(PAIR)
        self.subscribe_order_book_deltas(PAIR)
        minutes = BarType.from_str(f"{PAIR}-1-MINUTE-LAST-EXTERNAL")
        self.subscribe_bars(minutes)
        self.request_bars(minutes, start=self.clock.utc_now() - timedelta(hours=1))
        self.request_trade_ticks(PAIR, start=self.clock.utc_now() - timedelta(minutes=30))
        self.steps = self.run_steps()
        self.clock.set_timer("step", timedelta(milliseconds=50), callback=self.advance)

    def advance(self, _event):
        try:
            next(self.steps, None)
        except Exception:
            self.shutdown_system()  # NautilusTrader only logs the exception.
            raise

    def until(self, name):
        while name not in self.seen:
            yield
        report(name, *self.seen.pop(name))

    def run_steps(self):
        yield from self.until("past trade")
        book = self.cache.order_book(PAIR)
        while not book.best_ask_price():
            yield
        report("book", book.best_bid_price(), book.best_ask_price())
        quantity, price = self.instrument.make_qty, self.instrument.make_price(LIMIT_PRICE)
        first = self.order_factory.limit(
            PAIR, OrderSide.BUY, quantity(1), price, client_order_id=ClientOrderId("first")
        )
        self.submit_order(first)
        yield from self.until("accepted first")
        yield from self.until("streamed bid")
        while book.best_bid_price() != price:
            yield
        report("waiting for a partial fill")
        yield from self.until("filled first")
        yield from self.until("streamed trade")
        self.cancel_order(first)
        yield from self.until("canceled first")
        third = self.order_factory.market(
            PAIR, OrderSide.BUY, quantity(0.5), client_order_id=ClientOrderId("third")
        )
        self.submit_order(third)
        yield from self.until("filled third")
        account = self.portfolio.account(PAIR.venue)
        bought = first.filled_qty.as_decimal() + third.filled_qty.as_decimal()
        while account.balance_total(self.instrument.base_currency).as_decimal() != bought:
            yield
        yield from self.report_history(first)
        for position in self.cache.positions():
            report("position", position.quantity, "fees", *position.commissions())
        for currency in (self.instrument.base_currency, self.instrument.quote_currency):
            report("balance", currency.code, account.balance_total(currency))
        self.shutdown_system()

    def report_history(self, order):
        """Request the orders and fills from the venue, as a reconciliation does."""
        [client] = self.kernel.exec_engine.get_clients_for_orders([order])
        request = asyncio.run_coroutine_threadsafe(client.generate_mass_status(), self.kernel.loop)
        while not request.done():
            yield
        history = request.result()
        for past in history.order_reports.values():
            report("history", past.client_order_id.value, past.order_status.name, past.filled_qty)
        for fills in history.fill_reports.values():
            for fill in fills:
                report("fill", fill.last_qty, fill.last_px, "fee", fill.commission)

    def on_historical_data(self, data):
        if hasattr(data, "trade_id"):
            self.seen["past trade"] = (data.size, data.price)

    def on_quote_tick(self, tick):
        if tick.bid_price == LIMIT_PRICE:
            self.seen["streamed bid"] = (tick.bid_price,)

    def on_trade_tick(self, tick):
        self.seen["streamed trade"] = (tick.size, tick.price, tick.aggressor_side.name)

    def on_order_accepted(self, event):
        self.seen[f"accepted {event.client_order_id}"] = ()

    def on_order_canceled(self, event):
        self.seen[f"canceled {event.client_order_id}"] = ()

    def on_order_filled(self, event):
        fill = (event.last_qty, event.last_px, "fee", event.commission, event.liquidity_side.name)
        self.seen[f"filled {event.client_order_id}"] = fill


def main():
    common = {
        "api_key": os.environ["QUORATE_KEY_ID"],
        "api_secret": os.environ["QUORATE_SECRET"],
        "base_url_http": f"http://{VENUE}/binance",
        "instrument_provider": binance.BinanceInstrumentProviderConfig(
            load_ids=frozenset([PAIR]), query_commission_rates=True
        ),
    }
    streams = f"ws://{VENUE}/binance/stream"
    data = binance.BinanceDataClientConfig(base_url_ws=streams, **common)
    execution = binance.BinanceExecClientConfig(base_url_ws=f"{streams}/ws-api/v3", **common)
    node = TradingNode(
        config.TradingNodeConfig(
            logging=config.LoggingConfig(log_level="ERROR", log_colors=False),
            data_clients={binance.BINANCE: data},
            exec_clients={binance.BINANCE: execution},
            timeout_post_stop=0.1,
        )
    )
    node.trader.add_strategy(OrderLife(node.kernel))
    node.add_data_client_factory(binance.BINANCE, binance.BinanceLiveDataClientFactory)
    node.add_exec_client_factory(binance.BINANCE, binance.BinanceLiveExecClientFactory)
    node.build()
    try:
        node.run()
    finally:
        node.dispose()


main()
