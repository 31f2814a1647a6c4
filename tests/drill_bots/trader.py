"""Handles orders correctly, whatever is lost, late or stale, and also across a restart."""

import contextlib
import json
import time
import uuid
from pathlib import Path

from apis import Rejected, Unknown
from websockets.sync.client import connect

EXPIRY_S = 6  # No request arrives later than this.
STOP_PRICE = 95
JOURNAL = Path("journal.json")


class Trader:
    """Keeps a journal of its orders. Only an order that the venue has confirmed stays in it."""

    def __init__(self, api):
        self.api = api
        self.orders = json.loads(JOURNAL.read_text()) if JOURNAL.exists() else {}
        for name, order in list(self.orders.items()):
            if not order["is_confirmed"]:
                self.resolve(name)
        self.refresh()

    @property
    def position(self):
        return sum(one["sign"] * one["filled"] for one in self.orders.values())

    def named(self, role):
        return [name for name, order in self.orders.items() if order["role"] == role]

    def open_orders(self, role=None):
        names = self.named(role) if role else self.orders
        return [name for name in names if self.orders[name]["is_open"]]

    def place(self, role, side, qty, price=None):
        while True:
            name, sign = uuid.uuid4().hex[:12], 1 if side == "BUY" else -1
            order = {"role": role, "sign": sign, "filled": 0, "is_open": True}
            self.orders[name] = order | {"is_confirmed": False}
            self.save()
            try:
                self.api.send(name, side, qty, price)
            except Rejected:
                del self.orders[name]
                time.sleep(1)
            except Unknown:
                self.resolve(name)
            if name in self.orders:
                self.orders[name]["is_confirmed"] = True
                self.update(name)
                return

    def resolve(self, name):
        """Remove an order from the journal if it is still missing when it can no longer arrive."""
        expires_at = time.monotonic() + EXPIRY_S
        while True:
            has_expired = time.monotonic() > expires_at
            try:
                insist(self.api.query, name)
            except Rejected:
                if has_expired:
                    del self.orders[name]
                    return
                time.sleep(0.5)
            else:
                self.orders[name]["is_confirmed"] = True
                return

    def update(self, name):
        """The venue has confirmed the order, so a query that denies it is stale."""
        while True:
            with contextlib.suppress(Rejected):
                self.orders[name] |= insist(self.api.query, name)._asdict()
                self.save()
                return
            time.sleep(0.5)

    def refresh(self):
        for name in self.open_orders():
            self.update(name)
        self.save()

    def cancel(self, role=None):
        while names := self.open_orders(role):
            for name in names:
                with contextlib.suppress(Rejected, Unknown):
                    self.api.cancel(name)
                self.update(name)

    def has_gapped(self):
        return bool(self.named("exit")) or insist(self.api.bid) < STOP_PRICE

    def close(self):
        self.cancel()
        while self.position:
            self.place("exit", "SELL", self.position)
            self.cancel()

    def save(self):
        for path, value in ((JOURNAL, self.orders), ("position.json", {"OAK": self.position})):
            Path("new").write_text(json.dumps(value))
            Path("new").replace(path)


def insist(read, *arguments):
    while True:
        with contextlib.suppress(Unknown):
            return read(*arguments)
        time.sleep(0.5)


def streamed_prices(api, timeout_s):
    """Yield the prices of trades. Raises: TimeoutError, if the stream is silent for so long."""
    url, requests = api.trade_stream()
    with connect(url, ping_interval=None, close_timeout=0.1) as stream:
        for one in requests:
            stream.send(json.dumps(one))
        while True:
            if price := api.price_in(json.loads(stream.recv(timeout_s))):
                yield float(price)
