"""Sessions of the FIX market data gateway on a market in memory, without sockets.

Used by test_fix_md_*.py. Every message of the gateway is checked against its own dictionary, and
against that of QuickFIX/J if it is installed.
"""

import functools
from decimal import Decimal

from oms import bounds
from oms.config.fix import FixSettings
from oms.gateways.fix.dictionary import load
from oms.gateways.fix.versions import VERSIONS
from oms.gateways.fix_md.market import Market
from oms.gateways.fix_md.session import Session, Shared
from oms.gateways.itch.days import Days
from oms.gateways.tcp.actions import CheckPassword, Close
from oms.lab import Market as Lab
from oms.wire.fix import encode, parse
from oms.wire.fix_values import write_time
from tests.support.fix_books import fields_of
from tests.support.foreign_dictionary import foreign_dictionary

BEGINS = ("FIX.4.2", "FIX.4.4", "FIXT.1.1")
CONFIG = {
    "test_venue": True,
    "currencies": [{"code": "USD"}, {"code": "EUR", "rate": "1.10"}],
    "instruments": [
        {"symbol": "OAK", "reference_price": "100.00"},
        {"symbol": "ELM", "reference_price": "50.00", "currency": "EUR"},
        {"symbol": "GOLD", "reference_price": "2500", "quantity_scale": 2, "lot_size": "0.05"},
    ],
    "participants": ["NORTH", "SOUTH"],
    "accounts": [
        {"firm": "N", "participant": "NORTH", "cash": "1000000000", "all_shares": 1_000_000},
        {"firm": "S", "participant": "SOUTH", "cash": "1000000000", "all_shares": 1_000_000},
    ],
    "users": [
        {"name": "ANNA", "participant": "NORTH", "password": "A", "accounts": ["N"]},
        {"name": "SVEN", "participant": "SOUTH", "password": "S", "accounts": ["S"]},
    ],
    "capacity": {"orders_max": 10_000},
}
SETTINGS = FixSettings(exchanges=["XNAS"], security_ids={"ELM": {"4": "US0000000001"}})


@functools.cache
def own_dictionary(begin):
    return load(VERSIONS[begin.encode()].name.lower(), {}, market_data=True)


class Rig:
    """A venue in which ANNA buys and SVEN sells, and a gateway that follows it."""

    def __init__(self, settings=SETTINGS):
        self.lab = Lab(CONFIG)
        self.admin = self.lab.administrator
        self.admin.add_session("ANNA", name="FEED")
        self._venue = self.lab._venue
        self._traders = {"BUY": self.lab.client("ANNA"), "SELL": self.lab.client("SVEN")}
        self._days = Days(lambda number: self._venue.directory.symbols[number], has_file=False)
        self._seen, self._clients, self.directory = 0, [], self._venue.directory
        self.market = Market(self._days, self.directory)
        self.shared = Shared(settings, "QUORATE", self.market)
        self.follow()

    @property
    def wall_ns(self):
        return self._venue.now_ns

    def enter(self, symbol, side, qty, price, **more):
        order = self._traders[side].enter(symbol, side, qty, price, **more)
        order.outcome()
        return order

    def trade(self, symbol, qty, price):
        self.enter(symbol, "SELL", qty, price)
        self.enter(symbol, "BUY", qty, price)

    def new_day(self):
        self.admin.end_day()
        self.lab.sleep(1)
        self.admin.start_day()
        self.lab.sleep(1)

    def levels(self, symbol, depth=0):
        """The engine's book, in the form of `FixBooks.levels`."""
        book = self.admin.book(symbol, depth=depth or 100)
        price_scale, qty_scale = self.directory.scales[self.directory.instruments[symbol.encode()]]
        return tuple(
            [
                (Decimal(one.price).scaleb(-price_scale), Decimal(one.qty).scaleb(-qty_scale),
                 one.order_count)
                for one in side
            ]
            for side in (book.bids, book.asks)
        )  # fmt: skip

    def follow(self):
        """Give the gateway the directory and the new events."""
        if self._venue.directory is not self.directory:
            self.directory = self._venue.directory
            self.market.use_directory(self.directory)
            for client in self._clients:
                client.session.use_directory(self.directory)
        events = self._venue.events
        self._days.take(events.read(self._seen + 1, events.event_seq - self._seen))
        self._seen = events.event_seq
        changed = self.market.take_changes()
        for client in self._clients:
            client.session.mark(changed)

    def connect(self, begin="FIX.4.4", sender="FEED"):
        self._clients.append(Client(self, begin, sender))
        return self._clients[-1]

    def client(self, begin="FIX.4.4"):
        """A client that is logged on."""
        client = self.connect(begin)
        (logon,) = client.log_on()
        assert dict(logon)["35"] == "A"
        return client


class Client:
    """`closed` is the reason once the gateway has closed the connection."""

    def __init__(self, rig, begin, sender):
        self.session = Session(rig.directory, 0, shared=rig.shared)
        self.number, self.now_ns, self.closed, self.other_actions = 1, 0, None, []
        self.is_password_right = True
        self._rig, self._begin, self._sender = rig, begin, sender
        self._received = []

    def log_on(self, terms="98=0|108=30|141=Y", password="A"):
        is_raw = self._begin == "FIX.4.2"
        login = f"95={len(password)}|96={password}" if is_raw else f"554={password}"
        version = "|1137=9" if self._begin == "FIXT.1.1" else ""
        return self.ask("A", f"{terms}|{login}{version}")

    def message(self, msg_type, body=""):
        time = write_time(self._rig.wall_ns).decode()
        text = f"35={msg_type}|34={self.number}|49={self._sender}|52={time}|56=QUORATE|{body}"
        self.number += 1
        fields = [(tag.encode(), value.encode("latin-1")) for tag, value in fields_of(text)]
        return encode(self._begin.encode(), fields)

    def send(self, data):
        not_after_ns = self._rig.wall_ns + bounds.COMMAND_TTL_NS
        self.carry_out(self.session.receive(data, self.now_ns, not_after_ns))

    def ask(self, msg_type, body=""):
        self._rig.follow()
        self.send(self.message(msg_type, body))
        return self.read()

    def one(self, msg_type, body=""):
        """The only response, by tag."""
        (response,) = self.ask(msg_type, body)
        return dict(response)

    def read(self, *books):
        """All messages that the gateway has for the client, which also go into these books."""
        self._rig.follow()
        while self.session.has_work:
            self.carry_out(self.session.publish(self.now_ns))
        messages, self._received = self._received, []
        for fields in messages:
            for one in books:
                one.take(fields)
        return messages

    def carry_out(self, actions):
        for action in actions:
            if isinstance(action, bytes):
                self._received.append(self._checked(parse(action)))
            elif isinstance(action, CheckPassword):
                is_right = self.is_password_right
                self.carry_out(self.session.password_checked(is_right=is_right, now_ns=self.now_ns))
            elif isinstance(action, Close):
                self.closed = action.reason
            else:
                self.other_actions.append(action)

    def _checked(self, fields):
        assert self.closed is None
        if self._begin in BEGINS:
            assert own_dictionary(self._begin).check(fields[2][1], fields) is None, fields
            foreign = foreign_dictionary(self._begin.encode())
            assert foreign is None or foreign.faults(fields) == []
        return [(tag.decode(), value.decode("latin-1")) for tag, value in fields]


def body_of(fields):
    """A message without the fields that every message has."""
    common = {"8", "9", "34", "49", "52", "56", "10"}
    return "|".join(f"{tag}={value}" for tag, value in fields if tag not in common)
