"""The reports of a finished day, and an instrument's order events, with known figures."""

import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import (
    OUCH_POLICY,
    Entitlement,
    KillScope,
    OrdType,
    Policy,
    Protocol,
    SessionOption,
    TimeInForce,
)
from oms.messages.packing import pack_batch
from oms.messages.party_fields import shortened
from oms.venue.history.store import FILE
from tests.properties.test_export import compare
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand
from tests.unit.venue.history.reading.test_reports import picked, refused, rows

MONDAY, TUESDAY, WEDNESDAY = (("--date", f"2026-03-0{day}") for day in (2, 3, 4))
GTC = TimeInForce.GTC
DESK = "453=1|448=DESK|447=D|452=11"
# The log has these parties in their short form.
CLIENT = f"453=4|{'448=1001|447=P|452=3|2376=24|' * 4}2593=1|2594=4|2595=Y|1724=5"


@pytest.fixture
def store(tmp_path: Path) -> Path:
    return tmp_path / "tables"


def replaced_on_tuesday() -> DaysByHand:
    days = DaysByHand("2026-03-02 14:00:00")
    ref = days.order("NRTH", SELL, 500, "10.00", name="MONDAY", time_in_force=GTC)
    days.order("STH", BUY, 10, "10.00", name="BUYS")
    days.order("EAST", BUY, 7, "9.00", name="WAITS", time_in_force=GTC)
    days.end_day()
    days.start_day(20260303, "2026-03-03")
    days.say(
        c.ReplaceOrder(
            *days._sign(2), OUCH_POLICY, ref, 99, GTC, 400, 110_000, b"TUESDAY", ord("Y"), ord("N")
        )
    )
    days.end_day()
    days.administer((ac.PayDividend, 1, 350_000, 1), (ac.AddCurrency, 1, b"EUR", 10**8))
    days.start_day(20260304, "2026-03-04")
    return days


def test_each_day_has_its_own_ids_and_prices_and_all_its_open_orders(store: Path) -> None:
    days, columns = replaced_on_tuesday(), ("client_order_id", "price", "open")
    fills = rows(store, days, "fills", *MONDAY, "--account", "NRTH")
    assert picked(fills, "order_id", "client_order_id", "currency") == [("1", "MONDAY", "")]
    assert picked(rows(store, days, "trades", *MONDAY), "sell_order_id") == [("1",)]
    assert picked(rows(store, days, "orders", *MONDAY), *columns) == [
        ("MONDAY", "10", "490"), ("BUYS", "10", "0"), ("WAITS", "9", "7"),
    ]  # fmt: skip
    assert picked(rows(store, days, "orders", *TUESDAY), *columns) == [
        ("TUESDAY", "11", "390"), ("WAITS", "9", "7"),
    ]  # fmt: skip
    assert picked(rows(store, days, "orders", *WEDNESDAY), *columns) == [
        ("TUESDAY", "11", "390"), ("WAITS", "8.65", "7"),
    ]  # fmt: skip
    commands = [picked(rows(store, days, "admin", *day), "command") for day in (TUESDAY, WEDNESDAY)]
    assert (commands[0][-1], commands[1][0]) == (("END_DAY",), ("PAY_DIVIDEND",))


@pytest.mark.parametrize("name", ["MONDAY", "TUESDAY"])
def test_an_order_is_found_by_each_of_its_client_order_ids(store: Path, name: str) -> None:
    assert picked(rows(store, replaced_on_tuesday(), "order", name), "what", "client_order_id") == [
        ("ACCEPTED", "MONDAY"), ("EXECUTED", "MONDAY"), ("RESTATED", "MONDAY"),
        ("REPLACED", "TUESDAY"), ("RESTATED", "TUESDAY"),
    ]  # fmt: skip


def test_each_day_has_its_own_isin(store: Path) -> None:
    days, isins = DaysByHand("2026-03-02 14:00:00"), ("", "DE0007164600", "US0378331005")
    days.order("NRTH", SELL, 5, "10.00", time_in_force=GTC)
    for day, isin in enumerate(isins, 2):
        if isin:
            days.end_day()
            days.administer((ac.SetIsin, 1, isin.encode()))
            days.start_day(20260300 + day, f"2026-03-0{day}")
        days.order("STH", BUY, 1, "10.00")
    for date, isin in zip((MONDAY, TUESDAY, WEDNESDAY), isins, strict=True):
        for name in ("fills", "trades", "orders", "order"):
            found = rows(store, days, name, "--symbol", "ALDER", *date)
            assert set(picked(found, "isin")) == {(isin,)}
        compare(store.with_suffix(".raw"), *date)
    trades = rows(store, days, "trades", "--from", MONDAY[1])
    assert [row["isin"] for row in trades] == list(isins)
    compare(store.with_suffix(".raw"), "--from", MONDAY[1])


def test_an_idle_day_copies_no_order(store: Path) -> None:
    """Each report starts a new projector, whose kinds have other numbers."""
    days, saved = replaced_on_tuesday(), {}
    for day in (4, 5, 6, 7):
        days.end_day()
        saved[day] = rows(store, days, "orders", "--date", f"2026-03-0{day}")
        days.at(f"2026-03-0{day + 1} 14:00:00")
        days.start_day(20260301 + day, f"2026-03-0{day + 1}")
    for day, expected in saved.items():
        assert len(expected) == 2
        assert rows(store, days, "orders", "--date", f"2026-03-0{day}") == expected
    with closing(sqlite3.connect(store / FILE)) as db:
        assert db.execute("SELECT changed_day FROM former_order_rows").fetchall() == [(2,), (3,)]


def test_a_bust_after_the_close_belongs_to_the_next_day(store: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", SELL, 5, "10.00")
    days.order("STH", BUY, 5, "10.00")
    days.end_day()
    days.bust(1)
    assert picked(rows(store, days, "admin")[-1:], "trading_date", "command") == [
        (None, "BUST_TRADE")
    ]
    days.start_day(20260303, "2026-03-03")
    assert picked(rows(store, days, "market", *MONDAY)[:1], "volume") == [("5",)]
    assert picked(rows(store, days, "market", "--from", MONDAY[1])[:1], "volume") == [("0",)]
    for dates, busted in (MONDAY, ""), (TUESDAY, "BUSTED"), (("--from", MONDAY[1]), "BUSTED"):
        trades = rows(store, days, "trades", *dates)
        assert picked(trades, "trading_date", "busted") == [("2026-03-02", busted)]
        assert (
            picked(rows(store, days, "orders", *dates), "busted") == [("5" if busted else "0",)] * 2
        )


def test_the_market_omits_a_trade_whose_later_bust_is_in_the_report(store: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    for qty, price in (5, "10.00"), (7, "9.00"), (2, "11.00"):
        days.order("NRTH", SELL, qty, price)
        days.order("STH", BUY, qty, price)
    days.end_day()
    days.bust(3)
    days.start_day(20260303, "2026-03-03")
    columns = "open", "high", "low", "close", "volume", "value", "trades"
    for dates, expected in (
        (MONDAY, ("10", "11", "9", "11", "14", "135", "3")),
        (("--from", MONDAY[1]), ("10", "10", "9", "9", "12", "113", "2")),
    ):
        assert picked(rows(store, days, "market", *dates)[:1], *columns) == [expected]


def test_a_days_order_events_have_the_parties_of_their_time(store: Path) -> None:
    days = replaced_on_tuesday()
    entry = c.NewOrder(
        0, 0, 0, 0, Policy.KEEPS_PRIORITY_ON_REDUCE, 0, 2, 1, BUY, OrdType.LIMIT, GTC, 400, 110_000,
        b"", b"", ord("Y"), ord("P"), ord("N"), ord("N"),
    )  # fmt: skip
    change = c.ReplaceOrder(
        0, 0, 0, 0, entry.policy, 0, 0, GTC, 410, 110_000, b"", ord("Y"), ord("N")
    )
    for request, name, meant, echo in (
        (entry, b"F1", None, f"{DESK}|48=X|22=4"),
        (change, b"F2", c.Meant(b"F1"), CLIENT),
        (replace(change, order_qty=420), b"F3", c.Meant(b"F2"), ""),
    ):
        text = shortened(echo.replace("|", "\x01").encode())
        days.say(c.Named(*days._sign(3), request, name, meant=meant, echo=text))
    found = rows(store, days, "order", "--symbol", "ALDER", *WEDNESDAY)
    assert set(picked(found, "participant")) == {("NORTH",)}
    assert picked(found, "what", "client_order_id", "user", "capacity", "parties") == [
        ("RESTATED", "TUESDAY", "UNRTH", "AGENCY", ""),
        ("EXECUTED", "TUESDAY", "UNRTH", "AGENCY", ""),
        *[("RESTATED", "WAITS", "UEAST", "AGENCY", "")] * 2,  # for the dividend and the new day
        ("ACCEPTED", "F1", "USTH", "PRINCIPAL", DESK),
        ("EXECUTED", "F1", "USTH", "PRINCIPAL", DESK),
        ("REPLACED", "F2", "USTH", "PRINCIPAL", CLIENT),
        ("REPLACED", "F3", "USTH", "PRINCIPAL", CLIENT),
    ]
    for name, parties in ("fills", DESK), ("orders", CLIENT):
        own = rows(store, days, name, "--account", "STH")
        assert picked(own, "participant", "capacity", "parties") == [
            ("NORTH", "PRINCIPAL", parties)
        ]
    compare(store.with_suffix(".raw"))
    assert "--symbol is required" in refused("order", "--store", store)
    assert "cannot be combined" in refused("order", "F1", *MONDAY, "--store", store)


class Requests(DaysByHand):
    """UNRTH and USTH can trade for NRTH, with their own sessions or through a gateway."""

    GATEWAY = 5

    def __init__(self, *, has_gateway: bool) -> None:
        super().__init__("2026-03-02 14:00:00")
        self._has_gateway = has_gateway
        self.administer(
            (ac.OpenSession, self.GATEWAY, 1, 0, Protocol.HTTP, SessionOption.ASKS_FOR_OTHERS),
            (ac.OpenSession, 6, 2, 1, Protocol.HTTP),
            (ac.OpenSession, 7, 3, 1, Protocol.HTTP),
            (ac.Grant, 3, 1, Entitlement.ENTER),
        )
        for session_id in (5, 6, 7):
            self.say(c.Login(session_id, 1, session_id))

    def send(self, *requests: tuple) -> None:
        """Append one entry. Each request is given with its user, its ID and the order meant."""
        commands = []
        for user, request, name, meant in requests:
            asker = {"UNRTH": 6, "USTH": 7}[user]
            sign = self._sign(self.GATEWAY if self._has_gateway else asker)
            commands.append(c.Named(*sign, request, name, asker_session_id=asker, meant=meant))
        self._time_ns += 1
        self.entries.append(pack_batch(self._time_ns, commands))


BID = c.NewOrder(
    0, 0, 0, 0, 0, 0, 1, 1, BUY, OrdType.LIMIT, GTC, 1_000, 100_000, b"", b"", ord("Y"), ord("A"),
    ord("N"), ord("N"),
)  # fmt: skip
CHANGE = c.ReplaceOrder(0, 0, 0, 0, 0, 0, 0, GTC, 1_200, 99_000, b"", ord("Y"), ord("N"))
CANCEL = c.CancelOrder(0, 0, 0, 0, 0, 0, 0)


@pytest.mark.parametrize("has_gateway", [False, True])
def test_an_event_names_the_user_whose_request_caused_it(store: Path, *, has_gateway: bool) -> None:
    days = Requests(has_gateway=has_gateway)
    days.order("EAST", SELL, 100, "10.00")
    days.send(
        ("UNRTH", replace(BID, order_qty=110, time_in_force=TimeInForce.IOC), b"IOC", None),
        ("UNRTH", replace(BID, price=100_001), b"TICK", None),
        ("UNRTH", BID, b"A", None),
    )
    days.order("EAST", SELL, 100, "10.00")
    by_number = c.Meant(order_id=3, of_session_id=6, of_user_ref_num=4)
    days.send(("UNRTH", CHANGE, b"B", c.Meant(b"A")), ("USTH", CANCEL, b"C", by_number))
    days.send(("UNRTH", BID, b"D", None))
    days.send(("UNRTH", c.MassCancel(0, 0, 0, 0, Policy.WHOLE_ACCOUNT, 0, 1, 0, 0, b""), b"", None))
    days.send(("UNRTH", BID, b"E", None))
    days.administer((ac.AdminMassCancel, 0, 1, 0, 0))
    found = [row for row in rows(store, days, "order", "--symbol", "ALDER") if row["side"] == "BUY"]
    assert picked(found, "client_order_id", "what", "asked_by") == [
        ("IOC", "ACCEPTED", "UNRTH"), ("IOC", "EXECUTED", "UNRTH"), ("IOC", "CANCELED", "UNRTH"),
        ("TICK", "REJECTED", "UNRTH"),
        ("A", "ACCEPTED", "UNRTH"), ("A", "EXECUTED", ""), ("B", "REPLACED", "UNRTH"),
        ("B", "CANCELED", "USTH"),
        ("D", "ACCEPTED", "UNRTH"), ("D", "CANCELED", "UNRTH"),
        ("E", "ACCEPTED", "UNRTH"), ("E", "CANCELED", ""),
    ]  # fmt: skip


@pytest.mark.parametrize("has_gateway", [False, True])
def test_a_rejected_change_has_the_terms_of_its_request(store: Path, *, has_gateway: bool) -> None:
    days, meant = Requests(has_gateway=has_gateway), c.Meant(b"A")
    days.send(("UNRTH", BID, b"A", None))
    days.order("EAST", SELL, 100, "10.00")
    by_number = c.Meant(order_id=1, of_session_id=6, of_user_ref_num=1)
    days.administer((ac.SetKill, KillScope.INSTRUMENT, 1, 1))
    days.send(
        ("UNRTH", CHANGE, b"B", meant),
        ("USTH", replace(CHANGE, policy=Policy.SAME_QUANTITY), b"C", by_number),
        ("UNRTH", replace(CHANGE, policy=Policy.SAME_PRICE), b"D", meant),
        ("UNRTH", CANCEL, b"B", meant),  # The ID has been used.
    )
    days.bust(1)
    columns = "what", "asked_by", "client_order_id", "price", "quantity", "open"
    assert picked(rows(store, days, "order", "A")[2:], *columns) == [
        ("CANCEL_REJECTED", "UNRTH", "B", "9.9", "1200", "900"),
        ("CANCEL_REJECTED", "USTH", "C", "9.9", None, "900"),
        ("CANCEL_REJECTED", "UNRTH", "D", None, "1200", "900"),
        ("CANCEL_REJECTED", "UNRTH", "B", None, None, "900"),
        ("TRADE_BUSTED", "", "A", "10", "100", "900"),
    ]
