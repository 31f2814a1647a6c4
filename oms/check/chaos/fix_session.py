"""A FIX 4.4 client's side of one session, over any number of TCP connections; no IO.

Called by the FIX clients of `oms chaos`, which have the sockets and the orders. Promises: both
sides' numbers are counted here alone; the messages of the meantime come first; messages that the
venue did not receive are sent again, marked as such, or replaced by a gap fill. A gap in the
venue's numbers ends the connection, unless it precedes the Logon's response.

Time is an argument: `now_ns`, since 1970.
"""

from collections.abc import Iterator, Sequence
from enum import Enum, auto
from typing import Final

from oms.wire.errors import ProtocolError
from oms.wire.fix import Field, Framer, encode, parse
from oms.wire.fix_values import NS, write_time

Message = dict[bytes, bytes]

BEGIN_STRING: Final = b"FIX.4.4"
VENUE: Final = b"QUORATE"
KEPT_MAX: Final = 4096  # messages that can be sent again; gap fills replace older ones
MESSAGE_BYTES_MAX: Final = 1 << 16
SILENT_AFTER: Final = 2.4  # heartbeat intervals
_ADMINISTRATIVE: Final = frozenset((b"0", b"1", b"2", b"3", b"4", b"5", b"A"))


class BrokenSession(Exception):
    """The venue has sent an impossible message: close the connection, and log on again."""


class Recovery(Enum):
    """How a client receives the messages that it has missed."""

    NEXT_EXPECTED = auto()  # Its Logon has NextExpectedMsgSeqNum (789).
    RESEND_REQUEST = auto()  # It sends a ResendRequest if the venue's Logon shows a gap.
    RESET = auto()  # Its Logon has ResetSeqNumFlag (141).


class FixSession:
    """One session, for its whole life."""

    def __init__(self, user: str, password: str, *, heartbeat_s: int = 30) -> None:
        self.next_number = 1  # of the client's next message
        self.expected = 1  # number of the venue's next message
        self.is_logged_on = False
        self.sends_again = True  # False: what is missing of ours is filled, its owner repeats it
        self.recovery = Recovery.NEXT_EXPECTED
        self.has_old_numbers = False  # The venue's Logon has shown that its numbers have restarted.
        self._ahead: list[Message] = []  # These new messages have overtaken a requested resend.
        self._user, self._password = user.encode("ascii"), password.encode("ascii")
        self._heartbeat_ns = heartbeat_s * NS
        self._framer = Framer(MESSAGE_BYTES_MAX)
        self._sent: dict[int, tuple[bytes, Sequence[Field], int]] = {}  # by number: 35, body, when
        self._logon_answer = 0  # its number, while those before it are still to come
        self._logon_number = 0  # The owner repeats only the requests from before our Logon.
        self._spoke_ns = self._heard_ns = 0

    def log_on(self, now_ns: int) -> bytes:
        """A connection was made: returns the Logon."""
        self.is_logged_on = False
        self._framer = Framer(MESSAGE_BYTES_MAX)
        self._logon_answer = 0
        self._ahead.clear()
        self._heard_ns = now_ns
        interval_s = b"%d" % (self._heartbeat_ns // NS)
        terms = [(b"98", b"0"), (b"108", interval_s), (b"554", self._password)]
        if self.recovery is Recovery.RESET:
            self.begin_anew()
            terms.append((b"141", b"Y"))
        elif self.recovery is Recovery.NEXT_EXPECTED:
            terms.append((b"789", b"%d" % self.expected))
        self._logon_number = self.next_number
        return self.send(b"A", terms, now_ns)

    def send(self, msg_type: bytes, body: Sequence[Field], now_ns: int) -> bytes:
        """Encode a message with the next number."""
        number = self.next_number
        self.next_number += 1
        if msg_type not in _ADMINISTRATIVE:
            self._sent[number] = msg_type, body, now_ns
            self._sent.pop(number - KEPT_MAX, None)
        self._spoke_ns = now_ns
        return self._encode(msg_type, number, body, now_ns)

    def begin_anew(self) -> None:
        """A new trading day: both sides' numbers start at 1 again."""
        self.next_number = self.expected = 1
        self.has_old_numbers = False
        self._sent.clear()

    def receive(self, data: bytes, now_ns: int) -> tuple[list[Message], bytes]:
        """The new messages, Logon and Logout too, and the answers. Raises: BrokenSession."""
        self._heard_ns = now_ns
        news: list[Message] = []
        answers = b""
        for message in self._in_order(self._split_messages(data)):
            if not self.is_logged_on:
                answers += self._take_logon_answer(message, now_ns)
                news.append(message)
            elif self._count_if_next(message):
                answers += self._answer_administrative(message, now_ns)
                if message[b"35"] not in {b"0", b"1", b"2", b"4"}:
                    news.append(message)
        return news, answers

    def tick(self, now_ns: int) -> bytes:
        """A heartbeat when one is due, else nothing."""
        if not self.is_logged_on or now_ns - self._spoke_ns < self._heartbeat_ns:
            return b""
        return self.send(b"0", [], now_ns)

    def is_silent(self, now_ns: int) -> bool:
        return now_ns - self._heard_ns > self._heartbeat_ns * SILENT_AFTER

    def _split_messages(self, data: bytes) -> list[Message]:
        try:
            whole = list(self._framer.receive(data))
        except ProtocolError as error:
            raise BrokenSession(str(error)) from error
        if self._framer.garbled:
            raise BrokenSession("the venue sent a garbled FIX message")
        return [dict(parse(one) or []) for one in whole]

    def _in_order(self, messages: list[Message]) -> Iterator[Message]:
        """Hold back the new messages that were sent before our ResendRequest arrived."""
        for message in messages:
            if self.has_old_numbers:
                return
            is_waiting = self.expected < self._logon_answer and b"43" not in message
            if is_waiting and self.recovery is Recovery.RESEND_REQUEST:
                self._ahead.append(message)
                continue
            yield message
            while self._ahead and self.expected > self._logon_answer:
                yield self._ahead.pop(0)

    def _take_logon_answer(self, message: Message, now_ns: int) -> bytes:
        if message[b"35"] != b"A":
            return b""
        number = int(message[b"34"])
        if number < self.expected:
            self.has_old_numbers = True
            text = b"MsgSeqNum too low, expecting %d but received %d" % (self.expected, number)
            return self.send(b"5", [(b"58", text)], now_ns)
        self.is_logged_on = True
        self._logon_answer = number
        self._pass_logon_answer()
        if self.expected < number and self.recovery is Recovery.RESEND_REQUEST:
            missed = [(b"7", b"%d" % self.expected), (b"16", b"%d" % (number - 1))]
            return self.send(b"2", missed, now_ns)
        return self._send_again(int(message.get(b"789", b"0")) or self.next_number, now_ns)

    def _pass_logon_answer(self) -> None:
        """Count the Logon's answer, which arrives before messages with lower numbers."""
        if self.expected == self._logon_answer:
            self.expected += 1

    def _count_if_next(self, message: Message) -> bool:
        """False: it was received before. Raises: BrokenSession."""
        number = int(message[b"34"])
        if number < self.expected and message.get(b"43") == b"Y":
            return False
        if number != self.expected:
            raise BrokenSession(f"expected MsgSeqNum {self.expected}, but received {number}")
        self.expected = int(message[b"36"]) if message[b"35"] == b"4" else number + 1
        self._pass_logon_answer()
        return True

    def _answer_administrative(self, message: Message, now_ns: int) -> bytes:
        if message[b"35"] == b"1":
            return self.send(b"0", [(b"112", message[b"112"])], now_ns)
        if message[b"35"] == b"2":
            return self._send_again(int(message[b"7"]), now_ns)
        return b""

    def _send_again(self, first: int, now_ns: int) -> bytes:
        out: list[bytes] = []
        gap_from = 0
        for number in range(first, self.next_number):
            is_wanted = self.sends_again or number > self._logon_number
            sent = self._sent.get(number) if is_wanted else None
            if sent is None:
                gap_from = gap_from or number
                continue
            out += self._gap_fill(gap_from, number, now_ns)
            gap_from = 0
            msg_type, body, first_ns = sent
            out.append(self._encode(msg_type, number, body, now_ns, first_ns=first_ns))
        out += self._gap_fill(gap_from, self.next_number, now_ns)
        return b"".join(out)

    def _gap_fill(self, gap_from: int, following: int, now_ns: int) -> list[bytes]:
        if not gap_from:
            return []
        gap = [(b"123", b"Y"), (b"36", b"%d" % following)]
        return [self._encode(b"4", gap_from, gap, now_ns, first_ns=now_ns)]

    def _encode(
        self, msg_type: bytes, number: int, body: Sequence[Field], now_ns: int, *, first_ns: int = 0
    ) -> bytes:
        head = [
            (b"35", msg_type), (b"34", b"%d" % number), (b"49", self._user),
            (b"52", write_time(now_ns)), (b"56", VENUE),
        ]  # fmt: skip
        if first_ns:
            head += [(b"43", b"Y"), (b"122", write_time(first_ns))]
        return encode(BEGIN_STRING, [*head, *body])
