"""The ledgers of a raw OUCH client that follows the manual, and of the Python client."""

import struct

from oms.client import orders as o
from oms.client.prices import PriceUnits
from oms.client.session import Session, SessionState
from oms.client.terms import Terms
from oms.wire import open_orders, ouch, soupbin
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, numbers_of
from tests.ledgers.ledger import Ledger
from tests.ledgers.venue import PASSWORD, SYMBOL, Booking, Line, Venue

LIFETIME_S = 80_000
LOGINS_MAX = 4


class SoupLedger(Ledger):
    def may_lack(self, booking: Booking) -> bool:
        """A client whose session has expired continues with the current one."""
        return booking.day < self.venue.day


class OuchLedger(SoupLedger):
    def __init__(self, venue: Venue, user: str) -> None:
        super().__init__(venue, user)
        self._session = self._ended = b""
        self._next_seq = 1
        self._urn = 0

    def catch_up(self) -> None:
        for _ in range(LOGINS_MAX):
            if not self.is_connected:
                self._log_in()
            if self._ask(soupbin.unsequenced(b"Q")):
                break
        assert self.is_connected, f"{self.name} cannot log in"
        if self.is_told_of_gap:
            self.orders.clear()
            assert self._ask(soupbin.pack(soupbin.DEBUG, b"list all orders"))

    def _log_in(self) -> None:
        self._splitter, self._live_from = soupbin.FrameSplitter(), 0
        self.line = Line(self.venue, "binary", self._receive)
        user, password = self.user.encode(), PASSWORD.encode()
        request = soupbin.LoginRequest(user, password, self._session, self._next_seq)
        after = soupbin.pack(soupbin.DEBUG, b"after session " + self._ended)
        self.line.send(soupbin.login_request(request) + (b"" if self._session else after))

    def _ask(self, packet: bytes) -> bool:
        self._is_answered = False
        self.line.send(packet)
        self.venue.until(lambda: self._is_answered or not self.is_connected, self.name)
        return self.is_connected

    def enter(self, side: str, qty: int, price: int, tif: str) -> None:
        self._urn += 1
        code = {"DAY": m.TIF_DAY, "IOC": m.TIF_IOC, "GTC": m.TIF_GTT}[tif]
        lifetime = struct.pack(">BBI", 5, Tag.EXPIRE_TIME, LIFETIME_S) if tif == "GTC" else b""
        order = m.EnterOrder(
            self._urn, ord(side[0]), qty, SYMBOL.encode(), price, code, appendage=lifetime
        )
        self.line.send(soupbin.unsequenced(ouch.encode(order)))

    def cancel(self, key: int) -> None:
        self.line.send(soupbin.unsequenced(ouch.encode(m.CancelRequest(key, 0))))

    def replace(self, key: int, qty: int) -> None:
        self._urn += 1
        request = m.ReplaceRequest(key, self._urn, qty, self.orders[key][1], m.TIF_DAY)
        self.line.send(soupbin.unsequenced(ouch.encode(request)))

    def leave(self) -> None:
        self.line.send(soupbin.LOGOUT_PACKET)
        self.cut()

    def _receive(self, data: bytes) -> None:
        for frame in self._splitter.feed(data):
            if frame.startswith(b"S"):
                self._book(ouch.decode_outbound(frame, 1))
                self._next_seq += 1
            elif frame.startswith(b"A"):
                self._session = frame[1:11].strip()
            elif frame in {b"Z", b"JS"}:
                self.is_told_of_gap |= frame == b"JS"
                self._ended, self._session, self._next_seq = self._session, b"", 1
                self.cut()
            elif frame == b"+sessions may be missing":
                self.is_told_of_gap = True
            elif frame.startswith(b"+live from "):
                self._live_from = int(frame.split()[-1])
            elif frame.startswith(b"+order "):
                self._book(open_orders.parse_row(frame).accepted)
            elif frame.startswith(b"+orders as of "):
                self._is_answered = True

    def _book(self, message: m.Outbound) -> None:
        urn = getattr(message, "user_ref_num", 0)
        qty, price = self.orders.get(urn, (0, 0))
        match message:
            case m.Accepted():
                self.orders[urn] = message.qty * (message.state == m.STATE_LIVE), message.price
            case m.Replaced():
                self.orders.pop(message.orig_user_ref_num, None)
                self.orders[urn] = message.qty * (message.state == m.STATE_LIVE), message.price
            case m.Executed():
                self.orders[urn] = qty - message.qty, price
                self.book_fill(message.match_id, (message.qty, message.price))
            case m.Canceled():
                self.orders[urn] = qty - message.qty, price
            case m.BrokenTrade():
                del self.fills[message.match_id]
            case m.Restated():
                said = numbers_of(message.appendage)
                qty, price = said.get(Tag.DISPLAY_QUANTITY, qty), said.get(Tag.DISPLAY_PRICE, price)
                self.orders[urn] = qty, price
            case m.AccountQueryResponse():
                self._is_answered = self._next_seq >= self._live_from


class PythonLedger(SoupLedger):
    """It uses the session that the blocking and the asyncio client share."""

    def __init__(self, venue: Venue, user: str) -> None:
        super().__init__(venue, user)
        self._session = Session(user, PASSWORD, make_order=o.Order)

    def catch_up(self) -> None:
        session = self._session
        for _ in range(LOGINS_MAX):
            if self.is_connected:
                session.query()
            else:
                session.disconnected("lost")
                self.line = Line(self.venue, "binary", self._receive)
                session.connected(self.venue.world.now_ns)
            self._flush()
            self.venue.until(lambda: self._is_settled() or not self.is_connected, self.name)
            if self.is_connected:
                break
        assert self.is_connected, f"{self.name} cannot log in"
        self.orders = {one.urn: (one.leaves_qty, int(one.price)) for one in session.open_orders()}

    def _is_settled(self) -> bool:
        return self._session.state is SessionState.LIVE and not self._session.unacknowledged

    def enter(self, side: str, qty: int, price: int, tif: str) -> None:
        terms = Terms(lives_s=LIFETIME_S if tif == "GTC" else 0)
        self._session.enter(SYMBOL, side, qty, PriceUnits(price), terms=terms)
        self._flush()

    def cancel(self, key: int) -> None:
        self._session.cancel(self._open_order(key))
        self._flush()

    def replace(self, key: int, qty: int) -> None:
        price = PriceUnits(self.orders[key][1])
        self._session.replace(self._open_order(key), qty, price, now_ns=0)
        self._flush()

    def _open_order(self, urn: int) -> o.Order:
        return next(one for one in self._session.open_orders() if one.urn == urn)

    def _flush(self) -> None:
        self.line.send(self._session.take(self.venue.world.now_ns))

    def _receive(self, data: bytes) -> None:
        for event in self._session.receive(data, self.venue.world.now_ns):
            match event:
                case o.Executed():
                    self.book_fill(event.match_id, (event.last_qty, event.last_price))
                case o.TradeBroken():
                    del self.fills[event.match_id]
                case o.LoggedIn(has_gap=True) | o.Unresolved():
                    self.is_told_of_gap = True
        self._flush()
        if self._session.state is SessionState.DOWN:
            self.cut()
