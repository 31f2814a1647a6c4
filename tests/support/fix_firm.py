"""A firm that trades through a foreign FIX engine, and books only what the engine delivers.

Used by tests/integration/test_fix_week.py. Three records must agree: what the test has caused, what
the venue lists by REST, and what the firm's application has booked.
"""

import copy
import itertools
import shutil
import time
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from tests.support.fault_clients import Rest
from tests.support.fix_engine import STRICT, Engine, settings
from tests.support.operated_venue import wait_for
from tests.support.shared_venue import PRICES, with_two_gateways

BEGIN, SYMBOL = "FIX.4.4", "ALDER"
PATIENCE_S = 60.0
SECOND = timedelta(seconds=1)


@dataclass
class Books:
    """The open shares by ClOrdID, and the ExecID and shares of every fill."""

    orders: dict[str, int] = field(default_factory=dict)
    fills: list[tuple[str, int]] = field(default_factory=list)

    def book(self, report):
        """A repeated fill is booked again, whatever its flags are."""
        assert report["150"] != "8", report
        self.orders[report["11"]] = int(report["151"])
        if report["151"] == "0":
            del self.orders[report["11"]]
        if report["150"] == "F":
            self.fills.append((report["17"], int(report["32"])))


class Installation:
    """An engine's directory with its file store, and the books of its application."""

    def __init__(self, folder, books):
        folder.mkdir(exist_ok=True)
        self.folder, self.books = folder, books
        self.engine, self._booked = None, 0

    def start(self, command):
        self.engine, self._booked = Engine(command, self.folder / "errors.log"), 0

    def copy_to(self, folder):
        shutil.copytree(self.folder, folder)
        return Installation(folder, copy.deepcopy(self.books))

    @property
    def is_on(self):
        return self.engine.states[-1:] == [(BEGIN, "on")]

    def messages(self, way, msg_type):
        """Return the running process's messages of one direction and type."""
        return [one for _, its, one in self.engine.messages if its == way and one["35"] == msg_type]

    def catch_up(self):
        """Wait for the answer to a TestRequest, which follows all earlier reports.

        A gap fill or a reconnect can discard the request or its answer, so the request is repeated.
        """
        name, due = f"t{time.monotonic_ns()}", 0.0

        def is_answered():
            nonlocal due
            if any(one.get("112") == name for one in self.messages("in", "0")):
                return True
            if self.is_on and time.monotonic() >= due:
                self.engine.send(BEGIN, f"35=1|112={name}")
                due = time.monotonic() + 2
            return False

        wait_for(is_answered, PATIENCE_S)

    def book(self):
        """Book the new reports, and return whether REPORTS_MISSING was among the new messages."""
        new = self.engine.messages[self._booked :]
        self._booked += len(new)
        received = [one for _, way, one in new if way == "in"]
        for one in received:
            assert one["35"] not in {"3", "9", "j"}, one
            if one["35"] == "8":
                self.books.book(one)
        assert self.engine.refused() == []
        return any(one.get("148") == "REPORTS_MISSING" for one in received)


class Firm:
    """`primary` is the installation that trades. `peer` is a command and its further settings."""

    def __init__(self, person, peer, connect_seller, folder):
        self._person, self._connect_seller, self._folder = person, connect_seller, folder
        self._command, self._peer_settings = peer
        self._gateways = with_two_gateways(person.venue, "fix")
        self._numbers = itertools.count(1)
        self._reset_time = datetime.now(UTC) - timedelta(hours=1)
        self._open, self._day_orders, self._sales, self._bid = {}, [], [], ""
        self._listed_fills = {}
        self._engines = []
        self.primary = Installation(self._new_folder(), Books())

    def _new_folder(self):
        return self._folder / f"engine-{next(self._numbers)}"

    def start(self, installation=None, *, gateway=0, password=None, arguments=()):
        """Start an engine that has the default settings for resets, and tries both gateways."""
        installation, password = installation or self.primary, password or self._person.password
        (host, port), (other_host, other_port) = (
            self._gateways[gateway],
            self._gateways[1 - gateway],
        )
        common = {
            "SocketConnectHost": host, "SocketConnectPort": str(port),
            "SocketConnectHost1": other_host, "SocketConnectPort1": str(other_port),
            "StartTime": f"{self._reset_time:%H:%M:%S}",
            "EndTime": f"{self._reset_time - SECOND:%H:%M:%S}",
            "FileStorePath": str(installation.folder / "store"),
        }  # fmt: skip
        session = {"BeginString": BEGIN, "SenderCompID": self._person.user,
                   "Password": password, "LogonTag": f"554={password}"}  # fmt: skip
        path = installation.folder / "engine.cfg"
        settings(path, STRICT | common | self._peer_settings, [session])
        installation.start([*self._command, str(path), *arguments])
        self._engines.append(installation.engine)

    def stop(self):
        """Log out, which confirms all reports."""
        self.primary.engine.close()
        assert not self.primary.book()

    def close(self):
        """End every engine, and print its messages for the report of a failed test."""
        tags = ("35", "34", "43", "97", "7", "36", "11", "150", "32", "151", "148", "58")
        for number, engine in enumerate(self._engines, 1):
            engine.crash()
            for _, way, one in engine.messages:
                if "35" in one:
                    print(number, way, *(f"{tag}={one[tag]}" for tag in tags if tag in one))

    def schedule_reset(self, *, in_s):
        """The engines that start from now on have their daily reset after so many seconds."""
        self._reset_time = datetime.now(UTC).replace(microsecond=0) + in_s * SECOND

    def pass_reset_time(self):
        """The next engine finds that its store is from an earlier day of its schedule."""
        self.schedule_reset(in_s=2)
        wait_for(lambda: datetime.now(UTC) > self._reset_time)

    def copy(self):
        """Return a copy of the primary's store and books."""
        return self.primary.copy_to(self._new_folder())

    def lose_store_and_books(self):
        self.primary = Installation(self._new_folder(), Books())

    def _request(self, msg_type, fields):
        name = f"r{next(self._numbers)}"
        now = f"{datetime.now(UTC):%Y%m%d-%H:%M:%S}"
        self.primary.engine.send(BEGIN, f"35={msg_type}|11={name}|60={now}|{fields}")
        return name

    def enter_bid(self):
        """Enter the GTC order that every later sale fills in part."""
        self._bid = self._request("D", f"55={SYMBOL}|54=1|38=5000|40=2|44={PRICES[SYMBOL]}|59=1")
        self._open[self._bid] = 5000

    def enter_day_order(self):
        name = self._request("D", f"55={SYMBOL}|54=1|38=100|40=2|44=1.00|59=0")
        self._open[name] = 100
        self._day_orders.append(name)

    def cancel_all(self):
        self._request("q", "530=7")
        self._open.clear()

    def receive_fill(self):
        """Another user sells to the bid. Each sale has another quantity."""
        shares = len(self._sales) + 1
        with self._connect_seller() as seller:
            seller.enter(SYMBOL, "SELL", shares, PRICES[SYMBOL])
            seller.settle()
        self._sales.append(shares)
        self._open[self._bid] -= shares

    def end_day(self):
        self._person.venue.administrator.end_day()
        self._open = {name: qty for name, qty in self._open.items() if name not in self._day_orders}

    def start_day(self):
        self._person.venue.administrator.start_day()
        self._person.venue.administrator.set_phase("all", "CONTINUOUS")

    def _listed(self):
        """Return the venue's record. REST lists the fills of two days, so earlier ones are kept."""
        rest = Rest(self._person, self._person.bearer)
        _, orders = rest.ask("GET", f"/v1/orders?account={self._person.account}&open=true")
        _, fills = rest.ask("GET", f"/v1/executions?account={self._person.account}")
        rest.close()
        if "orders" not in orders or "executions" not in fills:
            return None
        self._listed_fills |= {one["exec_id"]: int(one["last_qty"]) for one in fills["executions"]}
        leaves = {one["client_order_id"]: int(one["leaves_qty"]) for one in orders["orders"]}
        return Books(leaves, list(self._listed_fills.items()))

    def _is_as_caused(self):
        listed = self._listed()
        shares = list(self._listed_fills.values())
        return listed is not None and (listed.orders, shares) == (self._open, self._sales)

    def check(self, *, must_reconcile=False):
        """Compare the three records. The application reconciles only after REPORTS_MISSING."""
        self.primary.catch_up()
        is_told = self.primary.book()
        assert is_told == must_reconcile, f"REPORTS_MISSING arrived: {is_told}"
        wait_for(self._is_as_caused)  # Each request has taken effect exactly once.
        listed = Books(dict(self._open), list(self._listed_fills.items()))
        booked = self.primary.books
        assert len(set(booked.fills)) == len(booked.fills), "a fill was booked twice"
        if is_told:
            self.primary.books = listed
        else:
            assert booked == listed, f"booked {booked}, but the venue lists {listed}"

    def trade(self):
        """Enter an order, receive a fill, and check the books."""
        self.enter_day_order()
        self.primary.catch_up()
        self.receive_fill()
        self.check()
