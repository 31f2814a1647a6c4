"""A gateway to begin another one with, as docs/extending.md tells: its clients send lines.

The first line is a user's name and password. Each later one enters an order, as
`BUY 100 ALDER 90.00 a1` where `a1` is the client's own id for it. Each event of the user's orders
is a line back.
"""
# ruff: noqa: ARG002 - a session is asked more than this one needs

import sys

from oms.gateways import process
from oms.gateways.tcp import actions as tcp
from oms.messages.commands import Named, NewOrder
from oms.messages.enums import EventKind, OrdType, Protocol, Side, TimeInForce
from oms.messages.event_records import names_at, unpack_event
from oms.venue.link.directory import DirectoryIndex
from oms.wire.fix_values import read_decimal

NOT_SIGNED = (0, 0, 0, 0)


class Session(tcp.Session):
    """One client's connection."""

    is_closed = False

    def __init__(self, directory: DirectoryIndex, now_ns: int) -> None:
        del now_ns
        self.user, self.session_id, self.conn_epoch, self.client_seq = "", 0, 0, 0
        self.directory = directory
        self.unread = b""

    def receive(self, data: bytes, now_ns: int, not_after_ns: int) -> list[tcp.Action]:
        """A whole line is the login, or an order once the log has the login."""
        self.unread += data
        if not self.user and b"\n" in self.unread:
            line, _, self.unread = self.unread.partition(b"\n")
            self.user, _, password = line.decode().partition(" ")
            self.credentials = self.directory.credentials(self.user, Protocol.OUCH)
            return [tcp.CheckPassword(password.strip().encode(), self.credentials)]
        if not self.conn_epoch:
            return []
        *lines, self.unread = self.unread.split(b"\n")
        return [self.order(line.split(), not_after_ns) for line in lines]

    def password_checked(self, *, is_right: bool, now_ns: int) -> list[tcp.Action]:
        """The log decides about the login of a user with the right password."""
        if not is_right or not self.credentials.session_id:
            return self.voided("unknown user or wrong password")
        self.session_id = self.credentials.session_id
        return [tcp.StartLogin(self.session_id)]

    def logged_in(self, login: tcp.LoggedIn, now_ns: int, not_after_ns: int) -> list[tcp.Action]:
        """Orders that came behind the login are entered now."""
        self.conn_epoch = login.conn_epoch
        return [b"LOGGED_IN\n", *self.receive(b"", now_ns, not_after_ns)]

    def order(self, words: list[bytes], not_after_ns: int) -> Named:
        """The command that a line stands for; a name that is unknown is refused in the log."""
        side, qty, symbol, price, client_order_id = words
        instrument_id = self.directory.instruments.get(symbol, 0)
        scale, _ = self.directory.scales.get(instrument_id, (4, 0))
        order = NewOrder(
            *NOT_SIGNED, 0, 0, self.credentials.default_account_id, instrument_id,
            Side[side.decode()], OrdType.LIMIT, TimeInForce.DAY, int(qty),
            read_decimal(price, scale) or 0, b"", b"", ord("Y"), ord("A"), ord("N"), ord("N"),
        )  # fmt: skip
        self.client_seq += 1
        signature = self.session_id, self.conn_epoch, self.client_seq, not_after_ns
        return Named(*signature, order, client_order_id)

    def deliver(self, data: bytes, offset: int, out_seq: int) -> list[tcp.Action]:
        """An event: its kind, the order's id, how much of it is open."""
        event, (name, _) = unpack_event(data, offset), names_at(data, offset)
        if name is None:
            return []
        kind = EventKind(event.kind).name.encode()
        return [b"%s %s %d\n" % (kind, name.client_order_id, event.leaves_qty)]

    def voided(self, reason: str) -> list[tcp.Action]:
        """The login is over, or the connection."""
        self.is_closed = True
        return [f"{reason}\n".encode(), tcp.Close(reason)]

    def use_directory(self, directory: DirectoryIndex) -> None:
        """Names, users or sessions changed."""
        self.directory = directory

    def tick(self, now_ns: int) -> list[tcp.Action]:
        """No heartbeats."""
        return []


class Gateway(process.GatewayProcess):
    """Its clients have a `Session` each, over TCP."""

    def make_server(self, directory: DirectoryIndex) -> process.Server:
        """Called when the day is known."""
        return self.tcp_listener(Session, directory)


if __name__ == "__main__":
    sys.exit(process.run(Gateway, program="oms.gateways.lines.main", description=__doc__))
