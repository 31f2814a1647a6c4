"""A small in-process market for the tests of the counterparty, and a check of its rejections."""

import contextlib

import pytest

from oms.counterparty import CounterpartyRejected
from oms.lab import Market

CONFIG = {
    "participants": ["P"],
    "currencies": [{"code": "USD"}, {"code": "EUR", "rate": "1.10"}],
    "instruments": [
        {"symbol": "ACME", "reference_price": "50.00", "price_collar_bps": 2_000},
        {"symbol": "LOTS", "reference_price": "50.00", "lot_size": 100},
        {"symbol": "EURO", "reference_price": "50.00", "currency": "EUR"},
        {"symbol": "GOLD", "reference_price": "2000", "quantity_scale": 2, "lot_size": "0.5"},
    ],
    "fees": [{"to": "FEES", "maker": "10", "taker": "20"}],
    "accounts": [
        {
            "firm": "A", "participant": "P", "cash": "100000000", "balances": {"EUR": "100000"},
            "all_shares": 100_000, "fee_schedule": 1,
        },
        {"firm": "B", "participant": "P", "cash": "100000000", "all_shares": 100_000},
        {"firm": "FEES", "participant": "P"},
    ],
    "users": [
        {"name": "ANN", "participant": "P", "password": "A", "accounts": ["A"]},
        {"name": "BOB", "participant": "P", "password": "B", "accounts": ["B"]},
    ],
}  # fmt: skip


class Desk:
    """A market with a client for each of its two users."""

    def __init__(self, **config):
        self.market = Market(CONFIG | config)
        self.admin = self.market.administrator
        self.clients = {name: self.market.client(name) for name in ("ANN", "BOB")}
        self.ann, self.bob = self.clients.values()

    @property
    def counterparty(self):
        return self.market.counterparty

    def enter(self, side, qty, price, *, symbol="ACME", user="ANN", **options):
        """Enter an order, and return it as the counterparty sees it."""
        self.clients[user].enter(symbol, side, qty, price, **options)
        return self.counterparty.next_order(user, timeout=1)

    def state(self):
        """Everything that a rejected call must leave as it is."""
        instruments = self.admin.directory().instruments
        accounts = [self.market.account(firm) for firm in ("A", "B", "FEES")]
        return self.counterparty.open_orders(), instruments, accounts

    @contextlib.contextmanager
    def rejects(self, cause, words=""):
        before = self.state()
        with pytest.raises(CounterpartyRejected, match=words or None) as raised:
            yield
        assert raised.value.cause == cause
        assert self.state() == before
