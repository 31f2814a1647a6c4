"""FIX: a drop copy session that keeps the latest ExecutionReport of each order.

Reports about an order without a client order ID have no totals, because the log keeps none. Only
their open quantity is compared, and their prices after a dividend.
"""

from fractions import Fraction

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.reports import Reporter
from oms.messages import words
from oms.messages.enums import FixVersion, Side
from tests.readers.truth import agree

LIVE = {b"0", b"1", b"5"}  # values of OrdStatus (39)
PEGS = {b"R": "PEG_PRIMARY", b"P": "PEG_MARKET", b"M": "PEG_MIDPOINT"}
ORD_TYPES = {b"1": "MARKET", b"2": "LIMIT", b"3": "STOP", b"4": "STOP_LIMIT", b"5": "MARKET"}
ORD_TYPES[b"B"] = "LIMIT"  # FIX 4.2 has the types 5 and B for the closing auction.
TRIGGERED = {b"4", b"8"}  # values of ExecRestatementReason (378)
COPY_SESSION_ID = 99


class FixReader:
    def __init__(self, stage, truth, *, is_42):
        self._name = "FIX 4.2" if is_42 else "FIX 4.4"
        self._stage, self._truth, self._is_42 = stage, truth, is_42
        self._reporter, self._restarted = self._new_reporter(), None
        self._reports = {}  # by `Life`
        stage.listeners.append(self._hear)

    def _new_reporter(self):
        version = FixVersion.FIX42 if self._is_42 else FixVersion.FIX44
        return Reporter(
            self._stage.directory, session_id=COPY_SESSION_ID, version=version, time_digits=9
        )

    def restart(self):
        """From now on, a new session must send the same reports as the first one."""
        self._restarted = self._new_reporter()

    def _hear(self, data, events):
        self._reporter.use_names(self._stage.directory)
        for place, event in enumerate(events):
            if event.kind not in words.ORDER_EVENTS:
                continue
            kind, fields = self._reporter.report(data, place * EVENT_BYTES) or (b"", ())
            if self._restarted is not None:
                self._restarted.use_names(self._stage.directory)
                again = self._restarted.report(data, place * EVENT_BYTES) or (b"", ())
                agree(f"{self._name} after a restart", "a report", again, (kind, fields))
            report = dict(fields)
            if kind == b"8" and report[b"39"] != b"8":
                self._reports[self._truth.lives[int(report[b"37"])]] = report

    def check(self):
        truth, live, filled = self._truth, {}, {}
        for life, report in self._reports.items():
            number = int(report[b"37"])
            if report[b"39"] in LIVE:
                live[number] = _fields(report, is_named=life.is_named) | self._link(report)
            if life.is_named:
                filled[life] = _amount(report, b"14")
                truth.check_average(self._name, number, filled[life], _amount(report, b"6"))
        truth.check_live_orders(self._name, live)
        truth.check_positions(self._name, filled, {3})

    def _link(self, report):
        """ExecutionReports have no field for an order's role, and none for dormancy in FIX 4.2."""
        fields = {"link_id": int(report.get(b"66", 0))}
        if not self._is_42:
            fields["is_dormant"] = report.get(b"636") == b"N"
        elif report[b"150"] in {b"0", b"5"}:
            fields["is_dormant"] = report.get(b"58", b"").startswith(b"DORMANT")
        return fields


def _amount(report, tag):
    return Fraction(report[tag].decode()) if tag in report else 0


def _fields(report, *, is_named):
    side = Side(int(report[b"54"]))
    fields = {
        "symbol": report[b"55"].decode(),
        "side": side.name,
        "leaves_qty": _amount(report, b"151"),
    }
    if not is_named:
        if report.get(b"58", b"").startswith(b"DIVIDEND") and report[b"150"] == b"D":
            fields |= {"price": _amount(report, b"44"), "stop_price": _amount(report, b"99")}
            # An if-touched order can lack OrdType (docs/protocols/fix.md).
            if report.get(b"40") == b"P":  # A trailing stop's price moves without a report.
                del fields["stop_price"]
        return fields
    fields |= {
        "price": _amount(report, b"44"),
        "cum_qty": _amount(report, b"14"),
        "order_qty": _amount(report, b"38"),
        "ord_status": "PARTIALLY_FILLED" if report[b"39"] == b"1" else "NEW",
        "is_hidden": report.get(b"111") == b"0",
        "display_qty": _amount(report, b"111"),
    }
    if report.get(b"40", b"K") == b"K":  # A market-to-limit order has no price until it trades.
        del fields["price"]
        return fields
    peg = PEGS.get(report.get(b"18", b"")[:1])
    if peg:
        offset = _amount(report, b"211")
        fields |= {"ord_type": peg, "peg_offset": offset if side == Side.BUY else -offset}
    elif report[b"40"] == b"J" or (report[b"40"] == b"2" and b"1100" in report):
        fields |= {"stop_trigger": "IF_TOUCHED", "stop_price": _amount(report, b"99")}
        fields["ord_type"] = "STOP_LIMIT" if b"44" in report else "STOP"
    elif report[b"40"] == b"P":  # A trailing stop's price moves without a report.
        if report.get(b"836") == b"1":
            fields |= {"trail": 0, "trail_percent": _amount(report, b"211") / 100}
        else:  # FIX 4.2 has no offset for a ratio.
            fields["trail"] = _amount(report, b"211")
    else:
        fields |= {"ord_type": ORD_TYPES[report[b"40"]], "stop_price": _amount(report, b"99")}
    if report.get(b"378") in TRIGGERED:  # This report still has the type of the stop order.
        fields.pop("ord_type", None)
    return fields
