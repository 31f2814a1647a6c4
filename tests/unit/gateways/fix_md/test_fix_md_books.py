"""Books, trades, status and the security list by FIX, compared with the engine."""

import contextlib
import random
import re
from decimal import Decimal

import pytest

from oms.admin.session import AdminRejected
from oms.client import Terms
from oms.gateways.fix_md import bodies, feeds
from oms.gateways.fix_md.session import TOO_SLOW
from oms.messages.enums import Phase
from oms.wire.fix_values import read_time
from tests.support.fix_books import FixBooks, book_request, entries_of
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.fix_md.fix_md_rig import BEGINS, Rig, body_of

OVERNIGHT = Terms(lives_s=10 * 86_400)


@pytest.fixture
def rig():
    return Rig()


def subscribe(client, *symbols, request_id="a", **terms):
    books = FixBooks(request_id, terms.get("depth", 0))
    client.send(client.message("V", book_request(request_id, *symbols, **terms)))
    client.read(books)
    return books


def texts(messages):
    """The bodies without dates and times."""
    return [re.sub(r"\|272=\d+\|273=[\d:.]+", "", body_of(fields)) for fields in messages]


@pytest.mark.parametrize("begin", BEGINS)
def test_a_snapshot_has_the_displayed_levels_and_the_last_trade(rig, begin):
    rig.trade("OAK", 7, "100.00")
    for side, qty, price in (("BUY", 10, "99.00"), ("BUY", 5, "99.50"), ("BUY", 20, "99.50")):
        rig.enter("OAK", side, qty, price)
    rig.enter("OAK", "SELL", 500, "101.00", terms=Terms(display_qty=100))
    rig.enter("OAK", "SELL", 500, "100.50", terms=Terms(is_hidden=True))
    client = rig.client(begin)
    assert texts(client.ask("V", book_request("a", "OAK", "ELM", "OAK", kind=0))) == [
        (
            "35=W|262=a|55=OAK|268=4|269=0|270=99.5|271=25|346=2|269=0|270=99|271=10|346=1"
            "|269=1|270=101|271=100|346=1|269=2|270=100|271=7"
        ),
        "35=W|262=a|55=ELM|48=US0000000001|22=4|268=0",
    ]
    assert texts(client.ask("V", book_request("a", "OAK", kind=0, depth=1, types="0"))) == [
        "35=W|262=a|55=OAK|268=1|269=0|270=99.5|271=25|346=2"
    ]
    rig.enter("OAK", "BUY", 1, "99.90")
    assert client.read() == []


@pytest.mark.parametrize("begin", BEGINS)
def test_incremental_refreshes_move_a_level_into_the_window(rig, begin):
    best = rig.enter("OAK", "BUY", 10, "99.50")
    rig.enter("OAK", "BUY", 20, "99.00")
    client = rig.client(begin)
    subscribe(client, "OAK", depth=1)
    rig.enter("OAK", "BUY", 1, "98.00")
    assert client.read() == []
    rig.enter("OAK", "SELL", 4, "99.50")
    (refresh,) = client.read()
    assert texts([refresh]) == [
        (
            "35=X|262=a|268=2|279=0|269=2|278=1|55=OAK|270=99.5|271=4"
            "|279=1|269=0|55=OAK|270=99.5|271=6|346=1"
        )
    ]
    trade = entries_of(refresh, "279")[0]
    time_ns = read_time(f"{trade['272']}-{trade['273']}".encode())
    assert 0 <= rig.wall_ns - time_ns < 2_000_000_000
    rig.admin.cancel_order(best.order_id)
    assert texts(client.read()) == [
        "35=X|262=a|268=2|279=2|269=0|55=OAK|270=99.5|279=0|269=0|55=OAK|270=99|271=20|346=1"
    ]
    assert client.ask("V", book_request("a", "OAK", kind=2)) == []
    rig.enter("OAK", "SELL", 1, "99.00")
    assert client.read() == []


def test_a_full_refresh_follows_each_change_of_its_content(rig):
    client = rig.client()
    subscribe(client, "OAK", update=0, types="02")
    rig.enter("OAK", "SELL", 10, "100.00")
    assert client.read() == []
    for _ in range(2):
        rig.enter("OAK", "BUY", 3, "100.00")
        assert texts(client.read()) == ["35=W|262=a|55=OAK|268=1|269=2|270=100|271=3"]
    rig.admin.bust(1)
    assert client.read() == []
    rig.admin.bust(2)
    assert texts(client.read()) == ["35=W|262=a|55=OAK|268=0"]


@pytest.mark.parametrize("begin", BEGINS)
def test_busts_correct_the_published_trades_also_of_an_auction(rig, begin):
    client = rig.client(begin)
    books = subscribe(client, "OAK")
    rig.trade("OAK", 7, "100.00")
    rig.admin.set_phase("OAK", "OPENING_AUCTION")
    rig.enter("OAK", "BUY", 30, "101.00")
    rig.enter("OAK", "SELL", 10, "100.00")
    rig.enter("OAK", "SELL", 20, "100.00")
    client.read(books)
    assert books.levels("OAK") == ([(101, 30, 1)], [(100, 30, 2)])
    rig.admin.set_phase("OAK", "CONTINUOUS")
    client.read(books)
    rig.trade("OAK", 5, "100.10")
    client.read(books)
    assert books.levels("OAK") == ([], [])
    assert [qty for _, qty in books.trades.values()] == [7, 30, 5]
    first, auction, last = (match_id for _, match_id in books.trades)
    rig.admin.bust(last)
    assert texts(client.read(books)) == [
        f"35=X|262=a|268=1|279=2|285=0|269=2|278={last}|55=OAK|270=100.1|271=5"
    ]
    rig.admin.bust(int(first) + 1)
    assert texts(client.read(books)) == [
        f"35=X|262=a|268=1|279=1|269=2|278={auction}|55=OAK|270=100|271=20"
    ]
    assert client.one("V", book_request("b", "OAK", kind=0))["271"] == "20"
    rig.admin.bust(int(first) + 2)
    client.read(books)
    assert books.trades == {("OAK", first): (100, 7)}
    assert client.one("V", book_request("b", "OAK", kind=0))["271"] == "7"


def test_fractional_quantities_and_a_split(rig):
    client = rig.client()
    books = subscribe(client, "GOLD", "OAK")
    rig.enter("GOLD", "BUY", "1.25", "2499.50")
    rig.enter("GOLD", "SELL", "0.05", "2499.50")
    rig.enter("OAK", "BUY", 10, "99.00", terms=OVERNIGHT)
    client.read(books)
    assert books.levels("GOLD") == ([(Decimal("2499.5"), Decimal("1.2"), 1)], [])
    assert list(books.trades.values()) == [(Decimal("2499.5"), Decimal("0.05"))]
    rig.admin.set_phase("OAK", "HALTED")
    rig.admin.split("OAK", "2:1")
    rig.lab.sleep(1)
    client.read(books)
    assert books.levels("OAK") == rig.levels("OAK") == ([(Decimal("49.5"), 20, 1)], [])


def test_a_subscription_continues_on_a_new_day_with_the_last_trades_of_the_old_one(rig):
    client = rig.client()
    books = subscribe(client, "OAK", "ELM")
    rig.enter("OAK", "BUY", 10, "99.00", terms=OVERNIGHT)
    rig.enter("OAK", "BUY", 10, "98.00")
    rig.enter("ELM", "SELL", 10, "51.00")
    client.read(books)
    rig.trade("OAK", 1, "100.00")
    rig.new_day()
    rig.admin.set_phase("all", "CONTINUOUS")
    rig.trade("OAK", 2, "100.00")
    client.read(books)
    assert (books.levels("OAK"), books.levels("ELM")) == (([(99, 10, 1)], []), ([], []))
    assert [qty for _, qty in books.trades.values()] == [1, 2]


def test_a_late_reader_receives_every_trade_and_then_the_net_change(rig, monkeypatch):
    monkeypatch.setattr(feeds, "TRADES_PER_REFRESH", 4)
    monkeypatch.setattr(feeds, "TRADES_BEHIND_MAX", 8)
    late, too_late = rig.client(), rig.client()
    books = subscribe(late, "OAK")
    subscribe(too_late, "OAK")
    rig.enter("OAK", "SELL", 100, "100.00")
    for qty in range(1, 9):
        rig.enter("OAK", "BUY", qty, "100.00")
        rig.follow()
    assert [dict(fields)["268"] for fields in late.read(books)] == ["4", "4", "1"]
    assert [qty for _, qty in books.trades.values()] == list(range(1, 9))
    assert books.levels("OAK") == ([], [(100, 64, 1)])
    rig.enter("OAK", "BUY", 1, "100.00")
    assert texts(too_late.read()) == [f"35=5|58={TOO_SLOW}"]
    assert too_late.closed == TOO_SLOW


def test_a_reader_that_is_two_days_late_is_logged_out_if_it_subscribed_to_trades(rig):
    with_trades, without = rig.client(), rig.client()
    subscribe(with_trades, "OAK")
    books = subscribe(without, "OAK", types="01")
    rig.enter("OAK", "BUY", 10, "99.00", terms=OVERNIGHT)
    rig.new_day()
    rig.new_day()
    with_trades.read()
    without.read(books)
    assert (with_trades.closed, without.closed) == (TOO_SLOW, None)
    assert books.levels("OAK") == ([(99, 10, 1)], [])


def test_random_trading_gives_every_subscriber_the_book_of_the_engine(rig):
    seed = seed_of_this_run()
    dice, orders = random.Random(seed), []
    readers = []
    for begin, depth, update in zip(
        BEGINS * 2, (0, 1, 3, 3, 0, 0), (1, 1, 1, 0, 0, 1), strict=True
    ):
        client = rig.client(begin)
        readers.append((client, subscribe(client, "OAK", depth=depth, update=update), depth))
    for _ in range(300):
        chance = dice.random()
        if chance < 0.03:
            rig.admin.set_phase("OAK", dice.choice(("OPENING_AUCTION", "CONTINUOUS", "CONTINUOUS")))
        elif chance < 0.25 and orders:
            order = orders.pop(dice.randrange(len(orders)))
            with contextlib.suppress(AdminRejected):  # The order may have been filled.
                rig.admin.cancel_order(order.order_id)
        else:
            terms = dice.choice((Terms(), Terms(), Terms(display_qty=10), Terms(is_hidden=True)))
            side, price = dice.choice(("BUY", "SELL")), f"100.{dice.randrange(10):02}"
            orders.append(rig.enter("OAK", side, dice.randint(11, 60), price, terms=terms))
        rig.lab.sleep(0.01)
        client, books, depth = dice.choice(readers)
        client.read(books)
        assert books.levels("OAK") == rig.levels("OAK", depth), f"seed {seed}"
    client, books, _ = readers[0]
    client.read(books)
    with rig.lab.market_data("OAK") as itch:
        while itch.next(0.1):
            pass
        assert books.volume("OAK") == itch["OAK"].volume > 0, f"seed {seed}"


@pytest.mark.parametrize("begin", BEGINS)
def test_the_status_follows_each_phase(rig, begin):
    client = rig.client(begin)
    first = client.one("e", "324=s|55=OAK|263=1")
    assert (first["35"], first["324"], first["325"], first["326"]) == ("f", "s", "N", "17")
    pre_open = "18" if begin == "FIX.4.2" else "21"
    for phase, status in {
        "HALTED": "2", "PRE_OPEN": pre_open, "OPENING_AUCTION": pre_open, "CONTINUOUS": "17",
        "VOLATILITY_AUCTION": "5", "CANCEL_ONLY": "2", "CLOSING_AUCTION": "5", "CLOSED": "18",
    }.items():  # fmt: skip
        rig.admin.set_phase("OAK", phase)
        text = "" if begin == "FIX.4.2" else f"|58={phase}"
        assert texts(client.read()) == [f"35=f|324=s|55=OAK|325=Y|326={status}{text}"]
    assert client.one("e", "324=t|55=ELM|263=0")["326"] == "17"
    assert client.ask("e", "324=s|55=OAK|263=2") == []
    rig.admin.set_phase("all", "HALTED")
    assert client.read() == []


def test_the_status_on_a_new_day(rig):
    client = rig.client()
    client.ask("e", "324=s|55=OAK|263=1")
    rig.new_day()
    phase = Phase(rig.admin.directory().instruments[0].phase)
    assert phase is not Phase.CONTINUOUS
    assert dict(client.read()[-1])["58"] == phase.name
    assert client.one("e", "324=t|55=OAK|263=0")["58"] == phase.name


def test_the_security_list_in_both_versions(rig):
    rig.admin.set_tick_table("STEPS", ["0:0.01", "10:0.05"])
    rig.admin.assign_tick_table("ELM", "STEPS")
    head = "35=y|320=l|322=1|560=0|393=3|893=Y|146=3"
    assert texts(rig.client().ask("x", "320=l|559=4")) == [
        (
            f"{head}|55=OAK|15=USD|561=1|55=ELM|48=US0000000001|22=4|15=EUR|561=1"
            "|55=GOLD|15=USD|561=0.05"
        )
    ]
    assert texts(rig.client("FIXT.1.1").ask("x", "320=l|559=4")) == [
        (
            f"{head}|55=OAK|969=0.01|561=1|15=USD"
            "|55=ELM|48=US0000000001|22=4|1205=2|1206=0|1208=0.01|1206=10|1208=0.05|561=1|15=EUR"
            "|55=GOLD|969=0.01|561=0.05|15=USD"
        )
    ]
    assert rig.client("FIX.4.2").one("x", "320=l|559=4")["373"] == "11"


def test_an_isin_identifies_its_instrument_as_soon_as_it_is_set(rig):
    client, isin = rig.client(), "DE0007164600"
    request = f"324=a|263=0|55=[N/A]|48={isin}|22=4"
    assert client.one("e", request).get("55") != "ELM"
    rig.admin.set_instrument("ELM", isin=isin)
    client.read()
    status = client.one("e", request)
    assert (status["55"], status["48"], status["22"]) == ("ELM", isin, "4")


def test_a_new_instrument_is_listed_and_can_be_subscribed_to(rig, monkeypatch):
    monkeypatch.setattr(bodies, "INSTRUMENTS_PER_LIST", 3)
    client = rig.client()
    assert client.one("x", "320=all|559=4|263=1")["893"] == "Y"
    assert client.one("x", "320=one|559=0|55=ASH|263=1")["560"] == "2"
    assert client.one("V", book_request("a", "ASH"))["281"] == "0"
    rig.admin.add_participant("EAST")
    assert client.read() == []
    rig.admin.add_instrument("ASH", reference_price="10.00", phase="CONTINUOUS")
    lists = [
        (
            *(dict(one)[tag] for tag in ("320", "393", "893")),
            [e["55"] for e in entries_of(one, "55")],
        )
        for one in client.read()
    ]
    assert lists == [
        ("all", "4", "N", ["OAK", "ELM", "GOLD"]),
        ("all", "4", "Y", ["ASH"]),
        ("one", "1", "Y", ["ASH"]),
    ]
    assert client.one("e", "324=s|55=ASH|263=0")["326"] == "17"
    books = subscribe(client, "ASH")
    rig.enter("ASH", "BUY", 1, "10.00")
    client.read(books)
    assert books.levels("ASH") == ([(10, 1, 1)], [])
    assert client.ask("x", "320=all|559=4|263=2") == []
    rig.admin.add_instrument("FIR", reference_price="10.00")
    assert client.read() == []
