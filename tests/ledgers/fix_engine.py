"""The session layer of an ordinary FIX engine, which knows nothing about the venue's days.

It uses a number for each attempt to log on, requests what it has missed, resends its stored
requests, and passes messages to its application in the order of their numbers.
"""

import copy
import re
import time
from collections.abc import Callable

from tests.ledgers.venue import PASSWORD, Line, Venue
from tests.simulation.world import MS, SECOND

BEGIN_STRINGS = {"4.2": "FIX.4.2", "4.4": "FIX.4.4", "5.0SP2": "FIXT.1.1"}
MESSAGE = re.compile(rb".*?\x0110=\d{3}\x01", re.DOTALL)
Message = dict[str, str]


class FixEngine:
    def __init__(
        self, venue: Venue, comp_id: str, version: str, deliver: Callable[[Message], None]
    ) -> None:
        self._venue, self._comp_id, self._version = venue, comp_id, version
        self._deliver = deliver
        self._counts_rejections = venue.draw.random() < 0.5  # QuickFIX/J does, but not quickfixgo.
        self._awaited = ""  # This is the TestReqID whose Heartbeat is due.
        self._logon_number = 0
        self.line: Line | None = None
        self.has_logged_out = True
        self.reset()

    def reset(self) -> None:
        self._sent, self._expected = 0, 1
        self._store: dict[int, tuple[str, str]] = {}

    def saved(self, deliver: Callable[[Message], None]) -> FixEngine:
        """Return an engine without a connection that starts from a copy of this engine's store."""
        twin = copy.copy(self)
        twin._store, twin._deliver, twin.line = dict(self._store), deliver, None
        return twin

    def forget_received(self) -> None:
        """The next Logon of the venue causes a ResendRequest from number 1."""
        self._expected = 1

    @property
    def next_number(self) -> int:
        return self._sent + 1

    def lose_logon(self) -> None:
        self._sent += 1

    def send_logon(self, *, resets: bool) -> Line:
        if resets:
            self.reset()
        self._unread, self._awaited, self._logon_number = b"", "", 0
        self._queue: dict[int, Message] = {}
        self._is_leaving = self.has_logged_out = False
        self.line = Line(self._venue, "fix", self._receive)
        fields = f"98=0|108={self._venue.draw.choice((1, 30))}" + "|141=Y" * resets
        if self._version == "4.2":
            fields += f"|95={len(PASSWORD)}|96={PASSWORD}"
        else:
            fields += f"|554={PASSWORD}"
        self.send("A", fields + "|1137=9" * (self._version == "5.0SP2"))
        return self.line

    def synchronize(self) -> bool:
        """Receive everything that is due, and return whether the connection is still open."""
        if not self._wait(lambda: 0 < self._logon_number < self._expected, "a Logon"):
            return False
        self._awaited = f"T{self._venue.world.now_ns}"
        self.send("1", f"112={self._awaited}")
        return self._wait(lambda: not self._awaited, "a Heartbeat")

    def log_out(self) -> None:
        self._is_leaving = True
        self.send("5", "58=bye")
        self._wait(lambda: False, "a Logout")

    def _wait(self, is_done: Callable[[], bool], what: str) -> bool:
        self._venue.until(lambda: is_done() or not self.line.is_open, f"{what} for {self._comp_id}")
        return self.line.is_open

    def now(self) -> str:
        seconds, rest_ns = divmod(self._venue.world.wall_ns(), SECOND)
        return time.strftime("%Y%m%d-%H:%M:%S", time.gmtime(seconds)) + f".{rest_ns // MS:03}"

    def send(self, msg_type: str, fields: str) -> None:
        """Without a connection, a request is only stored."""
        self._sent += 1
        if msg_type in {"D", "F", "G", "q"}:
            self._store[self._sent] = msg_type, f"43=Y|122={self.now()}|{fields}"
        self._write(self._sent, msg_type, fields)

    def _write(self, number: int, msg_type: str, fields: str) -> None:
        if self.line is None or not self.line.is_open:
            return
        body = f"35={msg_type}|34={number}|49={self._comp_id}|52={self.now()}|56=QUORATE|{fields}|"
        self._venue.world.note("client sends", body)
        data = f"8={BEGIN_STRINGS[self._version]}|9={len(body)}|{body}".replace("|", "\1").encode()
        self.line.send(data + b"10=%03d\1" % (sum(data) % 256))

    def _receive(self, data: bytes) -> None:
        self._unread += data
        while self.line.is_open and (found := MESSAGE.match(self._unread)):
            self._unread = self._unread[found.end() :]
            fields = found[0].decode().split("\1")[:-1]
            self._venue.world.note("client receives", "|".join(fields))
            self._sort_in(dict(field.split("=", 1) for field in fields))

    def _sort_in(self, message: Message) -> None:
        msg_type, number = message["35"], int(message["34"])
        if msg_type == "5":
            self._take_logout(number)
        elif msg_type == "A" and number < self._expected:
            text = f"MsgSeqNum too low, expecting {self._expected} but received {number}"
            self.send("5", f"58={text}")
            self.line.close()
        elif number < self._expected:
            assert message.get("43") == "Y", f"{self._comp_id} expects {self._expected}: {message}"
        else:
            if msg_type == "A":
                self._logon_number = number
            elif msg_type == "2":
                self._resend(int(message["7"]))
            if number > self._expected and not any(one > self._expected for one in self._queue):
                self.send("2", f"7={self._expected}|16=0")
            self._queue[number] = message
            while ready := self._queue.pop(self._expected, None):
                self._expected += 1
                self._process(ready)

    def _take_logout(self, number: int) -> None:
        if self._logon_number or self._counts_rejections:
            self._expected += number == self._expected
            if not self._is_leaving:
                self.send("5", "58=bye")
        self.has_logged_out = True
        self.line.close()

    def _resend(self, number: int) -> None:
        for following in (*(one for one in self._store if one >= number), self._sent + 1):
            if number < following:
                self._write(number, "4", f"43=Y|122={self.now()}|123=Y|36={following}")
            if following in self._store:
                self._venue.done["stored requests resent"] += 1
                self._write(following, *self._store[following])
            number = following + 1
        if self._awaited:  # A gap fill has replaced the TestRequest.
            self.send("1", f"112={self._awaited}")

    def _process(self, message: Message) -> None:
        match message["35"]:
            case "0" if message.get("112") == self._awaited:
                self._awaited = ""
            case "1":
                self.send("0", f"112={message['112']}")
            case "4":
                self._expected = int(message["36"])
            case _:
                self._deliver(message)
