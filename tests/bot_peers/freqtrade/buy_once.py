"""A Freqtrade strategy that buys once, and sells only through its stop-loss on the exchange."""

from freqtrade.persistence import Trade
from freqtrade.strategy import IStrategy


class BuyOnce(IStrategy):
    INTERFACE_VERSION = 3
    stoploss = -0.05

    def __init__(self, config):
        self.minimal_roi = {}
        self.order_types = {
            "entry": "market",
            "exit": "market",
            "stoploss": "limit",
            "stoploss_on_exchange": True,
            "stoploss_on_exchange_limit_ratio": 0.95,
        }
        super().__init__(config)

    def populate_indicators(self, dataframe, _metadata):
        return dataframe

    def populate_entry_trend(self, dataframe, _metadata):
        dataframe["enter_long"] = 1
        return dataframe

    def populate_exit_trend(self, dataframe, _metadata):
        return dataframe

    def confirm_trade_entry(self, **_details):
        return not Trade.get_trades_proxy()
