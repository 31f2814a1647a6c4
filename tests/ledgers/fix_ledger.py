"""The ledger of a FIX client or drop copy, with the session rules of an ordinary FIX engine.

It restarts its numbers on each trading day, requests what it has missed, and books messages in the
order of their numbers. It discards a known ExecID only if the report has PossResend (97).
"""

import re
import time
from typing import NamedTuple

from tests.ledgers.ledger import Ledger, amount, decimal
from tests.ledgers.venue import PASSWORD, SYMBOL, Line, Venue
from tests.simulation.world import SECOND

BEGIN_STRINGS = {"4.2": "FIX.4.2", "4.4": "FIX.4.4", "5.0SP2": "FIXT.1.1"}
MESSAGE = re.compile(rb".*?\x0110=\d{3}\x01", re.DOTALL)


class Settings(NamedTuple):
    version: str
    complete_reports: bool
    resets: bool  # Each Logon has ResetSeqNumFlag (141).
    drop_copy: bool = False


class FixLedger(Ledger):
    def __init__(self, venue: Venue, user: str, settings: Settings) -> None:
        super().__init__(venue, user)
        self._comp_id = user + ("COPY" if settings.drop_copy else "FIX")
        self.name = f"{self._comp_id} {settings}"
        self.settings = settings
        self.survives_lost_bytes = settings.complete_reports
        self._exec_ids: set[str] = set()
        self._logon_day = self._count = 0
        self._awaited = ""  # This is the TestReqID whose Heartbeat is due.
        venue.admin.add_session(
            user, name=self._comp_id, version=settings.version, drop_copy=settings.drop_copy,
            complete_reports=settings.complete_reports,
        )  # fmt: skip

    @property
    def may_return(self) -> bool:
        """Without the setting, a second reset on one day skips reports, as the manual states."""
        skips = self.settings.resets and not self.settings.complete_reports
        return not skips or self._logon_day < self.venue.day

    def catch_up(self) -> None:
        if self._logon_day < self.venue.day:
            self.venue.until(lambda: not self.is_connected, f"the daily logout of {self.name}")
        if not self.is_connected:
            self._log_on()
        self._synchronize()
        if self.is_told_of_gap:
            self.orders.clear()
            self._request_open_orders()
            self._synchronize()

    def _log_on(self) -> None:
        version, resets = self.settings.version, self.settings.resets
        if resets or self._logon_day < self.venue.day:
            self._sent, self._expected = 0, 1
        self._logon_day, self._unread = self.venue.day, b""
        self._queue: dict[int, dict[str, str]] = {}
        self._is_leaving = False
        self._logon_number = 0
        self.line = Line(self.venue, "fix", self._receive)
        fields = f"98=0|108={self.venue.draw.choice((1, 30))}" + "|141=Y" * resets
        fields += f"|95={len(PASSWORD)}|96={PASSWORD}" if version == "4.2" else f"|554={PASSWORD}"
        self._send("A", fields + "|1137=9" * (version == "5.0SP2"))
        self.venue.until(lambda: 0 < self._logon_number < self._expected, f"{self.name}'s Logon")

    def _synchronize(self) -> None:
        self._awaited = self._new_id()
        self._send("1", f"112={self._awaited}")
        self.venue.until(lambda: not self._awaited, f"a Heartbeat for {self.name}")

    def _request_open_orders(self) -> None:
        if self.settings.version == "4.2":
            self._send("H", "11=OPEN ORDERS|55=[N/A]|54=7")
        else:
            self._send("AF", f"584={self._new_id()}|585=7")

    def enter(self, side: str, qty: int, price: int, tif: str) -> None:
        order = f"11={self._new_id()}|21=1|55={SYMBOL}|54={1 if side == 'BUY' else 2}|38={qty}"
        self._send("D", f"{order}|40=2|44={decimal(price)}|59={int(tif == 'GTC')}|60={self._now()}")

    def leave(self) -> None:
        self._is_leaving = True
        self._send("5", "58=bye")
        self.venue.until(lambda: not self.is_connected, f"{self.name}'s Logout")

    def _new_id(self) -> str:
        self._count += 1
        return f"N{self._count}"

    def _now(self) -> str:
        return time.strftime("%Y%m%d-%H:%M:%S", time.gmtime(self.venue.world.wall_ns() // SECOND))

    def _send(self, msg_type: str, fields: str, number: int = 0) -> None:
        self._sent += not number
        head = f"35={msg_type}|34={number or self._sent}|49={self._comp_id}|52={self._now()}"
        body = f"{head}|56=QUORATE|{fields}|"
        self.venue.world.note("client sends", body)
        text = f"8={BEGIN_STRINGS[self.settings.version]}|9={len(body)}|{body}"
        data = text.replace("|", "\1").encode()
        self.line.send(data + b"10=%03d\1" % (sum(data) % 256))

    def _receive(self, data: bytes) -> None:
        self._unread += data
        while self.is_connected and (found := MESSAGE.match(self._unread)):
            self._unread = self._unread[found.end() :]
            fields = found[0].decode().split("\1")[:-1]
            self.venue.world.note("client receives", "|".join(fields))
            self._sort_in(dict(field.split("=", 1) for field in fields))

    def _sort_in(self, message: dict[str, str]) -> None:
        number = int(message["34"])
        if number < self._expected:
            assert message.get("43") == "Y", f"{self.name} expects {self._expected}: {message}"
            return
        if message["35"] == "A":
            self._logon_number = number
        elif message["35"] == "2":
            gap_fill = f"43=Y|122={self._now()}|123=Y|36={self._sent + 1}"
            self._send("4", gap_fill, number=int(message["7"]))
            if self._awaited:  # The gap fill has replaced the TestRequest.
                self._send("1", f"112={self._awaited}")
        if number > self._expected and not any(one > self._expected for one in self._queue):
            self._send("2", f"7={self._expected}|16=0")
        self._queue[number] = message
        while ready := self._queue.pop(self._expected, None):
            self._expected += 1
            self._process(ready)

    def _process(self, message: dict[str, str]) -> None:
        match message["35"]:
            case "0" if message.get("112") == self._awaited:
                self._awaited = ""
            case "1":
                self._send("0", f"112={message['112']}")
            case "4":
                self._expected = int(message["36"])
            case "5":
                if not self._is_leaving:
                    self._send("5", "58=bye")
                self.cut()
            case "B" if message["148"] == "REPORTS_MISSING":
                self._note_gap()
            case "8":
                self._book(message)
            case "3" | "j":
                raise AssertionError(f"{self.name} is rejected: {message}")

    def _note_gap(self) -> None:
        """With the setting, the News can concern reports that arrived, but were never confirmed."""
        if self.settings.complete_reports and self.venue.day - self.compared_day < 2:
            self.venue.done["warnings that excuse nothing"] += 1
        else:
            self.is_told_of_gap = True

    def _book(self, report: dict[str, str]) -> None:
        exec_id = report["17"]
        if report["150"] != "I" and report.get("20") != "3":
            is_repeat = report.get("97") == "Y"
            assert self.settings.complete_reports or not is_repeat, f"{self.name}: {report}"
            if exec_id in self._exec_ids:
                assert is_repeat, f"{self.name} has received a report twice: {report}"
                self.venue.done["repeats with PossResend"] += 1
                return
            self._exec_ids.add(exec_id)
            if "19" in report:
                self.fills.pop(report["19"], None)
            elif float(report.get("32", 0)):
                self.book_fill(exec_id, amount(report["32"], report["31"]))
        _, known_price = self.orders.get(report["37"], (0, 0))  # Price (44) is optional.
        self.orders[report["37"]] = amount(report["151"], report.get("44", decimal(known_price)))
