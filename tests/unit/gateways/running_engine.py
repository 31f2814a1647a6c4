"""A FIX engine with QuickFIX's session rules and default settings, and a venue without sockets."""

import copy
import time

from oms.gateways.fix.logon import Shared
from oms.gateways.fix.session import Session
from oms.gateways.tcp.connection import Connection
from oms.messages import admin_commands as ac
from oms.messages.commands import Login
from oms.wire.fix import encode
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.test_fix_and_ouch_steps import Client, Gateway, Sender

HOUR_S = 3600


class Wire(Client):
    def __init__(self, gateway):
        self.connection, self.is_closed = Connection(gateway), False
        self.line = FIX.line(None, Sender(self.connection))
        self.connection.connection_made(self)

    def write(self, data):
        self.line.take(data)

    def close(self):
        self.is_closed = True

    def pause_reading(self):
        pass

    resume_reading = pause_reading


class RunningEngine:
    """The `dialect` decides whether a Logout that rejects a Logon advances the inbound number.

    QuickFIX C++ always counts it, QuickFIX/J if it has the expected number, and quickfixgo never.
    A `silent` engine leaves without a Logout when the venue's number is too low.
    """

    def __init__(self, floor, user, dialect="java", *, resets=False):
        self.floor, self.user, self.dialect, self.resets = floor, user, dialect, resets
        self.wire, self.is_on, self.reports, self.news = None, False, [], 0
        self.logouts = []  # These are the texts of the venue's Logouts.
        self.reset()

    def reset(self):
        if self.is_on:
            self.send("5")
        self.cut()
        self.next_out = self.next_in = 1
        self.store = {}

    def saved(self):
        """Return an engine that starts from a copy of the store, and of the books."""
        twin = copy.copy(self)
        twin.store, twin.reports = dict(self.store), list(self.reports)
        twin.wire, twin.is_on = None, False
        self.floor.standbys.append(twin)
        return twin

    def cut(self):
        wire, self.wire, self.is_on = self.wire, None, False
        if wire is not None:
            wire.connection.connection_lost(None)

    def begin_logon(self, heartbeat_s=30, password=None, fields=""):
        if self.resets:
            self.reset()
        self.wire, self.queue = Wire(self.floor), {}
        password = password or self.user.replace("u", "p")
        self.send("A", f"98=0|108={heartbeat_s}|554={password}|{fields}" + "141=Y|" * self.resets)

    def connect(self, attempts=1, **terms):
        for _ in range(attempts):
            if not self.is_on:
                self.begin_logon(**terms)
                self.floor.wait(1)
        return self.is_on

    def order(self, side, qty):
        self.floor.orders += 1
        terms = f"55=OAK|54={side}|38={qty}|40=2|44=99|59=1|60={self.floor.now}|"
        fields = f"11=order-{self.floor.orders}|{terms}"
        self.store[self.next_out] = f"43=Y|122={self.floor.now}|{fields}"
        self.send("D", fields)

    def send(self, kind, fields="", number=0):
        if not number:
            number, self.next_out = self.next_out, self.next_out + 1
        text = f"35={kind}|34={number}|49={self.user}|52={self.floor.now}|56=QUORATE|{fields}"
        print(">", text)
        if self.wire is not None and not self.wire.is_closed:
            fields = [tuple(one.split(b"=")) for one in text.encode().split(b"|")[:-1]]
            self.wire.line.writer.write(encode(b"FIX.4.4", fields))

    @property
    def fills(self):
        return [int(one["32"]) for one in self.reports if "32" in one]

    def read(self):
        has_read = False
        while self.wire is not None and self.wire.line.messages:
            has_read, message = True, self.wire.line.messages.pop(0)
            print("<", b"|".join(map(b"=".join, message.items())).decode())
            self._take({tag.decode(): value.decode() for tag, value in message.items()})
        if self.wire is not None and self.wire.is_closed:
            self.cut()
        return has_read

    def _take(self, message):
        kind, number = message["35"], int(message["34"])
        if kind == "5":
            self.logouts.append(message.get("58", ""))
            if self.is_on or self.dialect != "go":
                self.next_in += number == self.next_in or self.dialect == "c++"
                self.send("5")
            self.cut()
        elif number >= self.next_in:
            self.is_on = True
            if kind == "2":
                self._resend(int(message["7"]))
            if number > self.next_in and not any(one > self.next_in for one in self.queue):
                self.send("2", f"7={self.next_in}|16=0|")
            self.queue[number] = message
            while ready := self.queue.pop(self.next_in, None):
                self.next_in = int(ready.get("36", self.next_in + 1))
                self._process(ready)
        elif message.get("43") != "Y":
            if self.dialect != "silent":
                text = f"MsgSeqNum too low, expecting {self.next_in} but received {number}"
                self.send("5", f"58={text}|")
            self.cut()

    def _resend(self, number):
        for following in (*sorted(one for one in self.store if one >= number), self.next_out):
            if number < following:
                self.send("4", f"43=Y|122={self.floor.now}|123=Y|36={following}|", number)
            if following in self.store:
                self.send("D", self.store[following], following)
            number = following + 1

    def _process(self, message):
        assert message["35"] not in {"3", "j"}, message
        self.news += message["35"] == "B"
        if message["35"] == "1":
            self.send("0", f"112={message['112']}|")
        elif message["35"] == "8":
            is_known = any(one["17"] == message["17"] for one in self.reports)
            if not (is_known and message.get("97") == "Y"):
                self.reports.append(message)


class Floor(Gateway):
    """`engine` is the client under test, and another user sells to it."""

    def __init__(self, dialect="java", **settings):
        super().__init__(FIX)
        self.orders, self.shared, self.standbys = 0, Shared(), []
        self.engine = RunningEngine(self, "u1", dialect, **settings)
        self.seller = RunningEngine(self, "u2", resets=True)

    def new_session(self):
        return Session(self.directory, self.clock.now_ns, comp_id=b"QUORATE", shared=self.shared)

    def check_password(self, connection, check):
        connection.password_checked(is_right=check.password != b"wrong")

    @property
    def now(self):
        return time.strftime("%Y%m%d-%H:%M:%S", time.gmtime(self.clock.wall_ns() // 10**9))

    def exchange(self):
        self.settle()
        while sum(one.read() for one in (self.engine, self.seller, *self.standbys)):
            self.settle()

    def wait(self, seconds):
        self.exchange()
        self.clock.now_ns += seconds * 10**9
        self.venue.statuses()
        if self.engine.is_on and seconds >= 30:
            self.engine.send("0")
        if self.engine.wire is not None:
            self.engine.wire.connection.session.use_directory(self.directory)
            for _ in range(2):  # A Heartbeat can be due before a TestRequest.
                self.engine.wire.connection.tick(self.clock.now_ns)
        self.exchange()

    def trade(self, side, qty):
        """The engine does not read meanwhile."""
        self.seller.begin_logon()
        self.seller.order(side, qty)
        self.settle()
        self.seller.cut()
        self.settle()

    def sell(self, qty):
        self.trade(2, qty)
        self.wait(31)

    def administer(self, command, *arguments):
        self.venue.apply([Login(1, self.venue.log_index, 1)])
        epoch = self.venue.engine.directory().sessions[0].conn_epoch
        self.venue.apply([command(1, epoch, 1, 1 << 62, *arguments)])
        self.venue.apply([])
        self.wait(1)

    def end_day(self):
        self.administer(ac.EndDay)

    def start_day(self):
        self.administer(ac.StartDay, self.link.events.trading_date + 1, NOW_NS)
        self.administer(ac.SetPhase, 0, 3)

    def night(self):
        self.end_day()
        self.start_day()


def with_bid(dialect="java", *, heartbeats=10, **settings):
    """The engine has an open bid, and has confirmed a fill of one share."""
    floor = Floor(dialect, **settings)
    assert floor.engine.connect()
    floor.engine.order(1, 1_000)
    for _ in range(heartbeats):
        floor.engine.send("0")
    floor.sell(1)
    floor.wait(31)
    return floor, floor.engine


def assert_trades(floor, fills, *, attempts=1, news=0):
    """The engine has these fills, receives the next one, and has entered no order twice."""
    assert floor.engine.connect(attempts)
    floor.sell(len(fills) + 1)
    assert (floor.engine.fills, floor.engine.news) == ([*fills, len(fills) + 1], news)
    assert floor.venue.engine.open_orders == 1
