"""The ledger of a FIX client or drop copy, whose engine resets once a day by its own clock.

It discards a known ExecID only if the report has PossResend (97), or in the one case in which
docs/reference/fix-resets.md lets earlier reports arrive again with PossDupFlag (43).
"""

import copy
from collections.abc import Callable
from enum import Enum, auto
from typing import NamedTuple

from oms.messages.rule_versions import RULES_FIX_DAYS, RULES_STATED_RESETS
from tests.ledgers.fix_engine import FixEngine, Message
from tests.ledgers.ledger import Ledger, amount, decimal
from tests.ledgers.venue import SYMBOL, Booking, Line, Venue

LOGONS_MAX = 5
BOOKS = "orders", "fills", "_exec_ids", "_order_ids", "_last_reports"


class ResetTime(Enum):
    BEFORE_CLOSE = auto()
    AFTER_CLOSE = auto()
    AT_START = auto()
    AFTER_START = auto()  # The engine first tries to log on with its old numbers.


class Settings(NamedTuple):
    version: str
    reset_time: ResetTime
    has_mishaps: bool  # It loses Logons, and queues orders while it is logged out.
    complete_reports: bool
    resets: bool  # Each Logon has ResetSeqNumFlag (141).
    drop_copy: bool = False


def _is_status(report: Message) -> bool:
    return report["150"] == "I" or report.get("20") == "3"


class FixLedger(Ledger):
    def __init__(self, venue: Venue, user: str, settings: Settings) -> None:
        super().__init__(venue, user)
        self._comp_id = user + ("COPY" if settings.drop_copy else "FIX")
        self.name = f"{self._comp_id} {settings}"
        self.settings = settings
        self._engine = FixEngine(venue, self._comp_id, settings.version, self._process)
        self._lines: list[Line] = []
        self._exec_ids: set[str] = set()
        self._order_ids: dict[str, str] = {}  # The key is the ClOrdID of a new order.
        self._last_reports: dict[str, Message] = {}  # The key is the OrderID.
        self._logon_day = self._count = 0
        self._is_reset_due = False
        self._accepted_day = 0  # The venue has last accepted a Logon on this trading day.
        # These ExecIDs have arrived since the last reset. The values are their trading dates.
        self._stream_ids: dict[str, int] = {}
        self._repeated_ids: set[str] | None = None  # It is a set while a replay is expected.
        self._number_before_reset = 0  # It is 0 once the venue has accepted a later Logon.
        self._warning_count = 0
        self._has_rival = False  # A standby's Logon was rejected since the last accepted one.
        venue.admin.add_session(
            user,
            name=self._comp_id,
            version=settings.version,
            drop_copy=settings.drop_copy,
            complete_reports=settings.complete_reports,
        )

    def may_lack(self, booking: Booking) -> bool:
        """A default session is not sent a report again that may have arrived."""
        field = b"\x01%d=%d-" % (19 if booking.is_bust else 17, booking.match_id)
        was_written = any(field in line.arrived for line in self._lines)
        is_uncertain = was_written or self._comp_id in booking.logged_in
        return super().may_lack(booking) or (is_uncertain and not self.settings.complete_reports)

    def pass_time(self, now: ResetTime) -> None:
        if self._is_reset_due or now is self.settings.reset_time is not ResetTime.AFTER_START:
            self._reset()
        self._is_reset_due = now is self.settings.reset_time is ResetTime.AFTER_START

    def _reset(self) -> None:
        self.venue.world.note("client resets", self._comp_id)
        if self.is_connected and not self.line.is_deaf:
            self.leave()
        self.cut()
        self._reset_engine()
        self._is_reset_due = False

    def _reset_engine(self) -> None:
        self._number_before_reset = max(self._number_before_reset, self._engine.next_number)
        self._engine.reset()
        self._stream_ids.clear()

    @property
    def _has_silent_reset(self) -> bool:
        """Whether the engine has reset since its last accepted Logon, and sends no 141=Y."""
        has_rules = self.venue.engine.directory().rule_version >= RULES_STATED_RESETS
        return has_rules and self._number_before_reset > 0 and not self.settings.resets

    @property
    def _must_state_reset(self) -> bool:
        """Whether the engine has reset within a trading day, after an accepted Logon."""
        is_day_open = self.venue.engine.directory().is_day_open
        return self._has_silent_reset and is_day_open and self._accepted_day == self.venue.day

    def catch_up(self) -> None:
        if self._logon_day < self.venue.day:
            self.venue.until(lambda: not self.is_connected, f"the daily logout of {self.name}")
        if self._is_reset_due:
            self._send_logon()
            if self._engine.synchronize():
                self._accepted_day = self.venue.day
            self._reset()
        must_state, warning_count = self._must_state_reset, self._warning_count
        is_statement_lost = must_state and self._engine.next_number > 1 and not self.is_connected
        if self.settings.has_mishaps and not self.is_connected:
            is_statement_lost |= self._lose_logons()
        self.has_unconfirmed |= must_state
        if must_state and is_statement_lost:
            self.venue.done["resets within a day without number 1"] += 1
            self._repeated_ids = set()
            self._log_on(LOGONS_MAX + self._number_before_reset)
        else:
            self._log_on(LOGONS_MAX)
            is_warned = self._warning_count > warning_count
            assert is_warned or not must_state, f"{self.name} is not warned after its reset"
        self._repeated_ids = None
        if self.is_told_of_gap:
            self.orders.clear()
            self._request_open_orders()
            assert self._engine.synchronize(), f"{self.name} is logged out"

    def _log_on(self, attempts: int) -> None:
        line = self.line
        for _ in range(attempts):
            if not self.is_connected:
                self._send_logon()
            if self._engine.synchronize():
                break
        self._has_rival &= self.line is line
        assert self.is_connected, f"{self.name} is locked out"
        self._accepted_day, self._number_before_reset = self.venue.day, 0

    def _send_logon(self) -> None:
        self.venue.settle()
        if not (self._engine.has_logged_out or self.settings.complete_reports):
            self.has_unconfirmed = True
        self.has_unconfirmed |= self._has_rival
        # Lost Logons can raise the number to the expected one, so that no venue sees the reset.
        if self._has_silent_reset and self._engine.next_number >= self._number_before_reset:
            self.venue.done["resets that are never low again"] += 1
            self._repeated_ids = set()
        self._logon_day = self.venue.day
        self.line = self._engine.send_logon(resets=self.settings.resets)
        self._lines.append(self.line)

    def _lose_logons(self) -> bool:
        """Return whether the Logon with number 1 was lost."""
        is_first_lost = False
        for _ in range(self.venue.draw.choice((0, 0, 1, 2))):
            if self.venue.draw.random() < 0.5:
                self.venue.done["lost Logons"] += 1
                is_first_lost |= self._engine.next_number == 1
                self._engine.lose_logon()
            else:
                self.venue.done["lost responses to Logons"] += 1
                self._send_logon()
                self.line.is_deaf = True
                self.venue.until(lambda: self.line.arrived or not self.is_connected, self.name)
                self.venue.settle()
                self.cut()
        return is_first_lost

    # ---- accidents with the store. Each begins with a connected client, within a trading day.

    def start_stale_standby(self, go_on: Callable[[], None]) -> None:
        """A second engine with an old copy of the store is rejected, and disturbs nothing."""
        received: list[Message] = []
        standby = self._engine.saved(received.append)
        go_on()
        self._chat()
        if self.venue.draw.random() < 0.5:
            self.leave()
        was_connected = self.is_connected
        for _ in range(2):
            standby.send_logon(resets=False)
            assert not standby.synchronize(), f"the standby of {self.name} is admitted"
        self.venue.settle()
        self._has_rival = True
        assert not received, f"the standby of {self.name} has received {received}"
        assert self.is_connected == was_connected, f"the standby has disconnected {self.name}"

    def restart_from_old_store(self, go_on: Callable[[], None]) -> None:
        """The store and the books go back together, and the engine's Logons count up."""
        engine = self._engine.saved(self._process)
        books = {name: copy.copy(getattr(self, name)) for name in BOOKS}
        go_on()
        self._chat()
        self.cut()
        attempts = LOGONS_MAX + self._engine.next_number - engine.next_number
        self._engine = engine
        vars(self).update(books)
        self.has_unconfirmed = True
        self._log_on(attempts)

    def lose_store(self, go_on: Callable[[], None]) -> None:
        self.cut()
        go_on()
        self._reset_engine()

    def reset_in_connection(self, go_on: Callable[[], None]) -> None:
        self._reset_engine()
        go_on()
        self._engine.send("0", "112=idle")
        self.venue.until(lambda: not self.is_connected, f"the Logout of {self.name}")
        self.has_unconfirmed, warning_count = True, self._warning_count
        self._log_on(LOGONS_MAX)
        self._repeated_ids = None
        assert self._warning_count > warning_count, f"{self.name} is not warned after its reset"

    def request_replay(self, go_on: Callable[[], None]) -> None:
        """Every report of the stream arrives again, and the mass cancel does not run again.

        The venue retains two trading days, so it replaces any older reports with a warning.
        """
        if self.settings.version != "4.2" and not self.settings.drop_copy:
            self._engine.send("q", f"11={self._new_id()}|530=7|60={self._engine.now()}")
        go_on()
        assert self._engine.synchronize(), f"{self.name} is logged out"
        self._engine.send("0", "112=idle")
        self.cut()
        self._engine.forget_received()
        self._repeated_ids, warning_count = set(), self._warning_count
        self._log_on(1)
        absent, self._repeated_ids = self._stream_ids.keys() - self._repeated_ids, None
        retained_dates = self.venue.trading_dates[-2:]
        lacking = {one for one in absent if self._stream_ids[one] >= retained_dates[0]}
        assert not lacking, f"the replay of {self.name} lacks the reports {lacking}"
        if absent:
            is_warned = self._warning_count > warning_count
            assert is_warned, f"the replay of {self.name} omits old reports without a warning"
            self.venue.done["replays without expired reports"] += 1
            self.has_unconfirmed = True

    def _chat(self) -> None:
        for _ in range(5):
            self._engine.send("0", "112=idle")
        assert self._engine.synchronize(), f"{self.name} is logged out"

    def _request_open_orders(self) -> None:
        if self.settings.version == "4.2":
            self._engine.send("H", "11=OPEN ORDERS|55=[N/A]|54=7")
        else:
            self._engine.send("AF", f"584={self._new_id()}|585=7")

    def enter(self, side: str, qty: int, price: int, tif: str) -> None:
        terms = f"38={qty}|40=2|44={decimal(price)}|59={int(tif == 'GTC')}"
        self._request("D", f"21=1|54={1 if side == 'BUY' else 2}|{terms}")

    def cancel(self, key: str) -> None:
        last = self._last_reports[key]
        self._request("F", f"41={last['11']}|54={last['54']}|38={last['38']}")

    def replace(self, key: str, qty: int) -> None:
        last = self._last_reports[key]
        terms = f"38={qty}|40=2|44={decimal(self.orders[key][1])}|59={last.get('59', 0)}"
        self._request("G", f"21=1|41={last['11']}|54={last['54']}|{terms}")

    def _request(self, msg_type: str, fields: str) -> None:
        common = f"11={self._new_id()}|55={SYMBOL}|60={self._engine.now()}"
        self._engine.send(msg_type, f"{common}|{fields}")

    def leave(self) -> None:
        self._engine.log_out()
        self.has_unconfirmed &= not self._engine.has_logged_out or self.is_told_of_gap

    def _new_id(self) -> str:
        self._count += 1
        return f"N{self._count}"

    def _process(self, message: Message) -> None:
        if self._is_expected_repeat(message):
            return
        match message["35"]:
            case "A" if message["34"] == "1":  # The venue has restarted too, and replays nothing.
                self._repeated_ids = None
            case "B" if message["148"] == "REPORTS_MISSING":
                self._warning_count += 1
                self._note_gap()
            case "8":
                self._book(message)
            case "3" | "j":
                raise AssertionError(f"{self.name} is rejected: {message}")

    def _is_expected_repeat(self, message: Message) -> bool:
        if self._repeated_ids is None or message.get("43") != "Y" or message["35"] != "8":
            return False
        self._repeated_ids.add(message["17"])
        return message["17"] in self._exec_ids or _is_status(message)

    def _note_gap(self) -> None:
        """With the setting, the News can concern reports that arrived, but were never confirmed."""
        if self.settings.complete_reports and self.venue.day - self.compared_day < 2:
            self.venue.done["warnings that excuse nothing"] += 1
        else:
            self.is_told_of_gap = True

    def _book(self, report: Message) -> None:
        exec_id = report["17"]
        if not _is_status(report):
            is_repeat = report.get("97") == "Y"
            assert self.settings.complete_reports or not is_repeat, f"{self.name}: {report}"
            if exec_id in self._exec_ids:
                assert is_repeat, f"{self.name} has received a report twice: {report}"
                self.venue.done["repeats with PossResend"] += 1
                return
            self._exec_ids.add(exec_id)
            self._stream_ids[exec_id] = int(report.get("75", self.venue.trading_dates[-1]))
            if report["150"] == "0" and "19" not in report and not self.settings.drop_copy:
                first = self._order_ids.setdefault(report["11"], report["37"])
                assert first == report["37"], f"{self.name} has entered an order twice: {report}"
            if "19" in report:
                self.fills.pop(report["19"], None)
            elif float(report.get("32", 0)):
                self.book_fill(exec_id, amount(report["32"], report["31"]))
                self._check_trade_date(report)
        if report["150"] == "5":  # The replacement of an OUCH order has a new OrderID.
            for order_id, last in self._last_reports.items():
                # A list of open orders has a prefix before the UserRefNum (fix.md, Drop copy).
                if last.get("11", "").removeprefix("OUCH ") == report["41"]:
                    self.orders.pop(order_id, None)
        self._last_reports[report["37"]] = report
        _, known_price = self.orders.get(report["37"], (0, 0))  # Price (44) is optional.
        self.orders[report["37"]] = amount(report["151"], report.get("44", decimal(known_price)))

    def _check_trade_date(self, fill: Message) -> None:
        match_id, dates = int(fill["17"].partition("-")[0]), self.venue.trading_dates
        day = next(one.day for one in self.venue.bookings if one.match_id == match_id)
        if self.venue.engine.directory().rule_version < RULES_FIX_DAYS:
            return
        date = int(fill.get("75", dates[-1]))
        assert date == dates[day - 1], f"{self.name} books a fill on the wrong date: {fill}"
