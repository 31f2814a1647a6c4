"""Engines that counterparties use, with dictionaries of their own, trade by FIX and resume."""

import re
from datetime import UTC, datetime, timedelta
from decimal import Decimal

import pytest

from tests.support.fix_engine import STRICT, Engine, build_quickfixgo, settings
from tests.support.operated_venue import wait_for
from tests.support.shared_venue import PRICES, with_two_gateways

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(240),
    pytest.mark.usefixtures("venue_restored"),
]

TIME = f"60={datetime.now(UTC):%Y%m%d-%H:%M:%S}"
TOMORROW = f"126={datetime.now(UTC) + timedelta(days=1):%Y%m%d-%H:%M:%S}"


class Instrument:
    """What one session trades, so that no other one is in its way."""

    def __init__(self, symbol):
        self.symbol, self._fair = symbol, Decimal(PRICES[symbol])

    def at(self, cents):
        """A price so far from where the market is."""
        return str(self._fair + Decimal(cents) / 100)

    def order(self, name, side, qty, *terms):
        """The message that enters it."""
        head = f"35=D|11={name}|55={self.symbol}|54={side}|38={qty}|{TIME}|21=1"
        return "|".join((head, *terms))


@pytest.fixture
def calls(venue_admin):
    """Two instruments are in one."""
    venue_admin("phase", "ELM", "OPENING_AUCTION")
    venue_admin("phase", "LARCH", "CLOSING_AUCTION")


def doors(venue):
    """Both gateways; an engine tries the second when the first is gone."""
    (host, port), (other_host, other_port) = with_two_gateways(venue, "fix")
    return {
        "SocketConnectHost": host, "SocketConnectPort": str(port),
        "SocketConnectHost1": other_host, "SocketConnectPort1": str(other_port),
    }  # fmt: skip


def every_order_type(here):
    """By name: side and terms. Only the last two trade, with `sell`."""
    low, high = here.at(-100), here.at(100)
    return {
        "stop": (1, ["40=3", f"99={high}"]),
        "stop-limit": (1, ["40=4", f"99={high}", f"44={here.at(110)}"]),
        "trailing": (2, ["40=P", "18=a", "211=-1"]),
        "near-peg": (1, ["40=P", "18=R", f"44={low}"]),
        "far-peg": (1, ["40=P", "18=P", "211=-0.05", f"44={low}"]),
        "mid-peg": (1, ["40=P", "18=M", f"44={low}"]),
        "good-till-cancel": (1, ["40=2", f"44={low}", "59=1"]),
        "good-till-time": (1, ["40=2", f"44={low}", "59=6", TOMORROW]),
        "post-only": (1, ["40=2", f"44={low}", "18=6"]),
        "iceberg": (1, ["40=2", f"44={low}", "111=10"]),
        "hidden": (1, ["40=2", f"44={low}", "111=0"]),
        "minimum": (1, ["40=2", f"44={low}", "59=3", "110=20"]),
        "all-or-nothing": (1, ["40=2", f"44={low}", "59=4"]),
        "market": (1, ["40=1"]),
        "market-to-limit": (1, ["40=K"]),
    }


NOT_IN_42 = {"trailing", "market-to-limit", "at-the-close"}  # their values came with later versions


def trade(engine, begin, here):
    """Every message and every order type that the gateway offers."""
    is_42 = begin == "FIX.4.2"

    def enter(order, name):
        engine.send(begin, order)
        said = engine.until(begin, "35=8", f"11={name}")
        assert (said["150"], said["39"]) == ("0", "0"), said

    enter(here.order("buy", 1, 1000, "40=2", f"44={here.at(-10)}"), "buy")
    enter(here.order("sell", 2, 1000, "40=2", f"44={here.at(10)}"), "sell")
    for name, (side, terms) in every_order_type(here).items():
        if not (is_42 and name in NOT_IN_42):
            enter(here.order(name, side, 100, *terms), name)
    engine.until(begin, "11=market" if is_42 else "11=market-to-limit", "39=2", "32=100")
    for name, symbol, time_in_force in (("at-the-open", "ELM", 2), ("at-the-close", "LARCH", 7)):
        called = Instrument(symbol)
        if not (is_42 and name in NOT_IN_42):
            terms = ("40=2", f"44={called.at(0)}", f"59={time_in_force}")
            enter(called.order(name, 1, 100, *terms), name)
    engine.send(begin, here.order("wrong", 1, 100, "40=2", "44=0.001"))
    engine.until(begin, "11=wrong", "39=8", "150=8", "14=0")
    about = f"55={here.symbol}|{TIME}"
    engine.send(begin, f"35=G|11=buy-2|41=buy|54=1|38=900|40=2|44={here.at(-9)}|21=1|{about}")
    engine.until(begin, "150=5", "11=buy-2", "41=buy")
    engine.send(begin, f"35=H|11=buy-2|54=1|55={here.symbol}")
    engine.until(begin, "35=8", "11=buy-2", "39=0", "38=900")
    engine.send(begin, f"35=F|11=no|41=nobody|54=1|{about}")
    engine.until(begin, "35=9", "11=no", "102=1")
    engine.send(begin, f"35=F|11=no-iceberg|41=iceberg|54=1|{about}")
    engine.until(begin, "150=4", "41=iceberg", "39=4")
    if not is_42:
        engine.send(begin, f"35=q|11=none|530=1|{about}")
        engine.until(begin, "35=r", "531=1")
        engine.until(begin, "11=buy-2", "150=4")


def lose_the_gateway(engine, venue, begins):
    """What the engine takes while it has no connection arrives once, at the other gateway."""
    for begin, here in begins.items():
        engine.send(begin, here.order("before", 1, 100, "40=2", f"44={here.at(-100)}"))
        engine.until(begin, "11=before", "150=0")
    venue.kill("f1")
    for begin, here in begins.items():
        engine.until(begin, "off")
        engine.send(begin, here.order("between", 1, 100, "40=2", f"44={here.at(-100)}"))
    for begin, here in begins.items():
        engine.until(begin, "on")
        engine.until(begin, "11=between", "150=0")
        about = f"54=1|55={here.symbol}"
        engine.send(begin, f"35=F|11=no-before|41=before|{about}|{TIME}")
        engine.until(begin, "150=4", "41=before")
        accepted = [
            message["11"]
            for of, way, message in engine.messages
            if (of, way, message.get("150")) == (begin, "in", "0")
        ]
        assert len(accepted) == len(set(accepted)), "each order was accepted once"


@pytest.fixture
def quickfixj(venue, java_peer, new_user, tmp_path):
    """An engine with a session in each version. Its dictionaries check every message of ours."""
    first, second, third = new_user(), new_user(), new_user()
    secret = second.password
    file = settings(
        tmp_path / "quickfixj.cfg",
        STRICT | doors(venue) | {"ValidateIncomingMessage": "Y", "SocketNodelay": "Y"},
        [
            {"BeginString": "FIX.4.4", "SenderCompID": first.user,
             "EnableNextExpectedMsgSeqNum": "Y", "LogonTag": f"554={first.password}"},
            {"BeginString": "FIX.4.2", "SenderCompID": second.user,
             "LogonTag": f"95={len(secret)}", "LogonTag1": f"96={secret}"},
            {"BeginString": "FIXT.1.1", "SenderCompID": third.user,
             "DefaultApplVerID": "FIX.5.0SP2", "TransportDataDictionary": "FIXT11.xml",
             "AppDataDictionary": "FIX50SP2.xml", "LogonTag": f"554={third.password}"},
        ],
    )  # fmt: skip
    command = [*java_peer, str(file)]
    engine = Engine(command, tmp_path / "quickfixj.log")
    yield engine
    engine.close()


BEGINS = {
    "FIX.4.4": Instrument("ALDER"),
    "FIX.4.2": Instrument("BIRCH"),
    "FIXT.1.1": Instrument("MAPLE"),
}


@pytest.mark.usefixtures("calls")
def test_quickfixj_trades_every_order_type_and_resumes(quickfixj, venue):
    for begin, here in BEGINS.items():
        quickfixj.until(begin, "on")
        trade(quickfixj, begin, here)
    lose_the_gateway(quickfixj, venue, BEGINS)
    assert quickfixj.refused() == []


def order_list(here, list_id, contingency, **orders):
    """A NewOrderList whose orders are for 100 shares each."""
    head = f"35=E|66={list_id}|394=3|68={len(orders)}|1385={contingency}"
    entries = [
        f"11={name}|67={number}|55={here.symbol}|38=100|{terms}"
        for number, (name, terms) in enumerate(orders.items(), 1)
    ]
    return " + ".join((head, *entries))


def open_bracket(engine, begin, here):
    """The entry is filled, and then a part of the take-profit order."""
    bracket = order_list(
        here, "bracket", 2, entry=f"54=1|40=2|44={here.at(0)}",
        profit=f"54=2|40=2|44={here.at(50)}", loss=f"54=2|40=3|99={here.at(-50)}",
    )  # fmt: skip
    engine.send(begin, bracket)
    dormant = engine.until(begin, "11=loss", "66=bracket", "150=0")
    assert dormant.get("636") == (None if begin == "FIX.4.2" else "N")
    engine.send(begin, here.order("seller", 2, 100, "40=2", f"44={here.at(0)}"))
    engine.until(begin, "11=entry", "66=bracket", "39=2")
    assert engine.until(begin, "11=profit", "66=bracket", "150=D")["58"].startswith("RELEASED")
    engine.send(begin, here.order("buyer", 1, 30, "40=2", f"44={here.at(50)}"))
    engine.until(begin, "11=loss", "66=bracket", "150=D", "378=5", "151=70")
    pair = order_list(
        here, "pair", 1, low=f"54=1|40=2|44={here.at(-90)}", high=f"54=1|40=3|99={here.at(90)}"
    )
    engine.send(begin, pair)
    engine.until(begin, "11=high", "66=pair", "150=0")


def finish_lists(engine, begin, here):
    """The pair is canceled by its ListID, and the bracket's stop-loss order sells the rest."""
    engine.send(begin, f"35=K|66=pair|{TIME}")
    engine.until(begin, "11=high", "66=pair", "150=4")
    engine.until(begin, "11=low", "66=pair", "150=4")
    engine.send(begin, here.order("bid", 1, 80, "40=2", f"44={here.at(-50)}"))
    engine.send(begin, here.order("drop", 2, 10, "40=2", f"44={here.at(-50)}"))
    engine.until(begin, "11=profit", "66=bracket", "150=4", "14=30")
    engine.until(begin, "11=loss", "66=bracket", "39=2", "14=70")
    engine.send(begin, f"35=K|66=bracket|{TIME}")
    engine.until(begin, "35=j", "372=K", "380=1")


def test_quickfixj_sees_lists_through_the_loss_of_the_gateway_and_the_leader(quickfixj, venue):
    for begin, here in BEGINS.items():
        quickfixj.until(begin, "on")
        open_bracket(quickfixj, begin, here)
    venue.kill("f1")
    venue.kill(venue.leader())
    for begin, here in BEGINS.items():
        quickfixj.until(begin, "off")
        quickfixj.until(begin, "on")
        finish_lists(quickfixj, begin, here)
    assert quickfixj.refused() == []


@pytest.mark.parametrize("begin", ["FIX.4.4", "FIXT.1.1"])
def test_quickfixgo_enters_cancels_and_resumes(venue, new_user, tmp_path, begin):
    user, password, _ = new_user()
    command, spec = build_quickfixgo(tmp_path)
    dictionaries = {"DataDictionary": str(spec / "FIX44.xml")}
    if begin == "FIXT.1.1":
        dictionaries = {
            "DefaultApplVerID": "FIX.5.0SP2",
            "TransportDataDictionary": str(spec / "FIXT11.xml"),
            "AppDataDictionary": str(spec / "FIX50SP2.xml"),
        }
    file = settings(
        tmp_path / "quickfixgo.cfg",
        STRICT | doors(venue) | dictionaries,
        [{"BeginString": begin, "SenderCompID": user, "Password": password}],
    )
    here = Instrument("CEDAR")
    engine = Engine([*command, str(file)], tmp_path / "quickfixgo.log")
    try:
        engine.until(begin, "on")
        engine.send(begin, here.order("a", 1, 100, "40=2", f"44={here.at(-10)}"))
        engine.until(begin, "11=a", "150=0")
        engine.send(begin, here.order("a", 1, 200, "40=2", f"44={here.at(-10)}"))
        engine.until(begin, "11=a", "150=8", "103=6", "39=0", "38=100", "151=100")
        engine.send(begin, f"35=F|11=b|41=a|54=1|55={here.symbol}|{TIME}")
        engine.until(begin, "11=b", "41=a", "150=4")
        engine.send(begin, f"35=q|11=all|530=7|{TIME}")
        engine.until(begin, "35=r", "11=all", "531=7")
        lose_the_gateway(engine, venue, {begin: here})
    finally:
        engine.close()
    assert engine.refused() == []


@pytest.mark.parametrize("begin", ["FIX.4.4", "FIX.4.2", "FIXT.1.1"])
def test_an_engine_checks_what_it_hears_by_the_fixtures_settings(
    venue_fix, java_peer, new_user, tmp_path, begin
):
    """Nothing is refused; without one of its fields in the dictionary a report is."""
    file = venue_fix(new_user().user, begin).settings
    dictionary = file.with_name("dictionary.xml")
    command = [*java_peer, str(file)]
    here = Instrument("CEDAR")
    for is_whole in (True, False):
        if not is_whole:
            text = re.sub('<field name="CumQty" required="." />', "", dictionary.read_text())
            dictionary.write_text(text)
        engine = Engine(command, tmp_path / "engine.log")
        try:
            engine.until(begin, "on")
            engine.send(begin, here.order(f"a-{is_whole}", 1, 100, "40=2", f"44={here.at(-100)}"))
            if is_whole:
                engine.until(begin, "150=0")
            else:
                wait_for(engine.refused)
        finally:
            engine.close()
        assert bool(engine.refused()) is not is_whole
