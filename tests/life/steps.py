"""The steps of a venue's life. Each follows its procedure in the manual, and updates the record."""

import copy
import itertools
import random
import re
import shutil
from datetime import date, timedelta
from decimal import Decimal
from pathlib import Path

from oms.client.blocking import Client
from tests.hosts.loopback_site import PATIENCE_S, Site, oms
from tests.hosts.resizing import resize_site
from tests.life.clients import ADMINISTRATOR, PASSWORD, RestClient, write_config
from tests.life.record import ACCOUNTS, TICK, Order, Record
from tests.support.certificates import make_certificate

SEGMENT_BYTES = 16 << 10
_SMALL_SEGMENTS = {
    "PYTHONPATH": str(Path(__file__).with_name("small_segments")),
    "OMS_TEST_SEGMENT_BYTES": str(SEGMENT_BYTES),
}


class Life:
    def __init__(self, root, seed, archive_days=0, node_count=3):
        self.random = random.Random(seed)
        self.site = Site(root, ["g1", "h1"], _SMALL_SEGMENTS, node_count)
        address = self.site.address("h1")
        self.clients = {user: RestClient(address, user) for user in (*ACCOUNTS, ADMINISTRATOR)}
        self.record = None
        self.may_be_missing = set()  # The days that expired before a database could read them.
        self.named_missing = set()  # The days that any report has named as missing.
        self._certificate = root / "venue.pem"
        self._archive_days = archive_days
        self._backup = None  # The directory for the backups of the current history.
        self._backed_up = None  # The latest backup, and the record at its time.
        self._numbers = itertools.count(4)

    def begin(self, run=oms, capacity=None):
        """`run` can be the `oms` of another release."""
        path = self.site.root / "venue.toml"
        self.site.create(write_config(path, capacity, is_for_old_release=run is not oms), run=run)
        make_certificate(self._certificate)
        self._start_all_hosts()
        today = self.clients[ADMINISTRATOR].get("/v1/clock")["trading_date"]
        self.record = Record([str(date.fromisoformat(today))])

    def _start_all_hosts(self):
        self.site.configure("g1", tls_certificate=str(self._certificate))
        for node in self.site.nodes:
            self.site.configure(node, archive_days=self._archive_days)
        self.site.start(*self.site.hosts)
        self.site.wait_until_healthy()

    def trade(self):
        for _ in range(self.random.randint(10, 30)):
            order = self._new_order(self.random.choice(ACCOUNTS), ("DAY", "GTC", "GTC", "IOC"))
            body = {
                "client_order_id": order.name,
                "symbol": order.symbol,
                "side": order.side,
                "price": str(order.price),
                "order_qty": str(order.open),
                "time_in_force": order.time_in_force,
            }
            client = self.clients[order.account]
            order.order_id = client.send("POST", "/v1/orders", body)["order_id"]
            self.record.enter(order)
        for order in self.record.open_orders():
            if order.time_in_force == "GTC" and self.random.random() < 0.1:
                self.clients[order.account].send("DELETE", f"/v1/orders/{order.order_id}")
                order.cancel()
        self._trade_by_ouch(5)
        account, amount = self.random.choice(ACCOUNTS), Decimal(self.random.randint(1, 999))
        self.site.operate("admin", "deposit", account, amount)
        self.record.cash[account] += amount

    def _trade_by_ouch(self, count):
        account = self.random.choice(ACCOUNTS)
        addresses, tls = [self.site.address("g1")], str(self._certificate)
        with Client.connect(addresses, account, PASSWORD, tls=tls) as client:
            for _ in range(count):
                order = self._new_order(account, ("DAY", "IOC"))
                fields = order.symbol, order.side, order.open, order.price
                sent = client.enter(*fields, tif=order.time_in_force, cl_ord_id=order.name)
                sent.outcome(timeout=PATIENCE_S)
                order.order_id = str(sent.order_id)
                self.record.enter(order)

    def _new_order(self, account, times_in_force):
        """Choose an order that cannot trade with its own account."""
        while True:
            symbol = self.random.choice(list(self.record.prices))
            order = Order(
                name=f"O{next(self._numbers)}",
                date=self.record.days[-1],
                account=account,
                symbol=symbol,
                side=self.random.choice(("BUY", "SELL")),
                price=self.record.prices[symbol] + TICK * self.random.randint(-9, 9),
                open=self.random.randint(1, 50),
                time_in_force=self.random.choice(times_in_force),
            )
            if all(other.account != account for other in self.record.crossed_by(order)):
                return order

    def end_day(self):
        day = date.fromisoformat(self.record.days[-1]) + timedelta(self.random.choice((1, 1, 3)))
        self.site.operate("admin", "day", "end")
        self.site.operate("admin", "day", "start", "--date", day)
        self.site.operate("admin", "phase", "all", "CONTINUOUS")
        self.record.start_day(str(day))
        self._note_expired_days()

    def expire_archives(self):
        self._archive_days = self.random.randint(1, 3)
        for node in self.site.nodes:
            self.site.configure(node, archive_days=self._archive_days)
        self.site.run_printed(self.site.operate("cluster", "restart", "--steps", *self.site.nodes))
        self._note_expired_days()

    def _note_expired_days(self):
        if self._archive_days:
            self.record.expired.update(self.record.days[: -self._archive_days - 1])

    def split(self):
        symbol = max(self.record.prices, key=self.record.prices.get)
        ratio = self.random.choice((2, 3))
        self.site.operate("admin", "phase", symbol, "HALTED")
        self.site.operate("admin", "split", symbol, f"{ratio}:1")
        self.site.operate("admin", "phase", symbol, "CONTINUOUS")
        self.record.split(symbol, ratio)

    def pay_dividend(self):
        symbol = self.random.choice(list(self.record.prices))
        amount = Decimal(self.random.randint(10_000, 300_000)).scaleb(-6)
        self._pay_twice("dividend", symbol, amount)
        self.site.operate("admin", "phase", symbol, "CONTINUOUS")
        self.record.pay_dividend(symbol, amount)

    def delist(self):
        symbol = self.random.choice(list(self.record.prices))
        price = Decimal(self.random.randint(0, 900_000_000)).scaleb(-6)
        self._pay_twice("delist", symbol, "--price", price, "--force")
        self.record.delist(symbol, price)

    def _pay_twice(self, verb, symbol, *words):
        """The second command repeats the key, so it must have no effect."""
        key = next(self._numbers)
        self.site.operate("admin", "phase", symbol, "HALTED")
        for _ in range(2):
            self.site.operate("admin", verb, symbol, *words, "--key", key)

    def restart(self):
        hosts = list(self.site.hosts)
        names = self.random.sample(hosts, self.random.choice((1, 2, len(hosts))))
        self.site.stop(*names, is_killed=self.random.random() < 0.5)
        self.site.start(*names)
        self.site.wait_until_healthy()

    def miss_days(self):
        """Trade while no reporting database follows the log, so that they need the archive."""
        self.site.stop("h1", is_killed=True)
        first = len(self.record.days) - 1
        for _ in range(2):
            self._trade_by_ouch(100)
            self.end_day()
        self.may_be_missing |= self.record.expired.intersection(self.record.days[first:])
        self.site.start("h1")
        self.site.wait_until_healthy()

    def replace_node(self):
        """Replace the oldest node, so that three replacements leave no original disk."""
        site = self.site
        if len(site.nodes) == 1:  # The only node cannot be replaced.
            self.resize()
        old, new = site.nodes[0], f"n{next(self._numbers)}"
        site.replace(old, new)
        site.configure(new, archive_days=self._archive_days)
        site.start(new)
        site.wait_until_healthy()
        for node in site.nodes[:-1]:
            shutil.copy(site.operator / "cluster.toml", site.directory(node))
            site.on_host(node, "node", "format")
            site.restart(node)
        shutil.copy(site.operator / "cluster.toml", site.directory("h1"))
        site.on_host("h1", "gateway", "format", *site.gateways)
        site.restart(*site.gateways)

    def resize(self):
        count = self.random.choice([one for one in (1, 3, 5) if one != len(self.site.nodes)])
        resize_site(self.site, count, (f"n{number}" for number in self._numbers))

    def change_keys(self):
        for options in ((), ("--end",)):
            output = self.site.operate("cluster", "keys", *options)
            self.site.run_printed(output)
            for name in re.search(r"one at a time: (.*)", output)[1].split(", "):
                self.site.restart(name)
        self.site.run_printed(self.site.operate("cluster", "keys", "--api-keys"))

    def back_up(self, run=oms, node=None):
        """A backup can be continued only while the nodes have the day on which it ends."""
        can_continue = self._backup and self._backed_up[1].days[-1] not in self.record.expired
        if not can_continue or self.random.random() < 0.3:
            self._backup = self.site.root / f"backup-{next(self._numbers)}"
        host = self.site.directory(node or self.random.choice(self.site.nodes))
        partial = ["--partial"] if self.record.expired else []
        run("backup", self._backup, "--data", host, *partial)
        for secret in self.site.operator.glob("keys/api-keys.*"):
            shutil.copy(secret, self._backup / "venue")
        oms("backup", "--verify", self._backup, *partial)
        self._backed_up = self._backup, copy.deepcopy(self.record)

    def restore(self):
        """Lose every host, and with them everything since the latest backup."""
        site = self.site
        backup, record = self._backed_up
        site.stop(*site.hosts, is_killed=True)
        lost = site.root / f"lost-{next(self._numbers)}"
        lost.mkdir()
        for directory in {site.operator.parent, *map(site.directory, site.hosts)}:
            directory.rename(lost / directory.name)
        site.create("--from", backup, "--keep-credentials")
        self._start_all_hosts()
        site.operate("admin", "reopen", "--manual-days")
        self.record, self._backup = copy.deepcopy(record), None
        self._note_expired_days()
        self.may_be_missing = set(self.record.expired)
