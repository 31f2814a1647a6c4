"""A recorded day with a new trader in it, and the rule by which recorded orders make way."""

import random
import sys

import numpy as np
import pytest

from oms.bounds import EVENT_BYTES
from oms.client import PriceUnits
from oms.config import SettingsError
from oms.lab import BacktestWarning, Market
from oms.lab.backtest import recorded
from oms.lab.backtest.convert_day import MADE_UP
from oms.lab.steps import PHASE, SESSION_ID, STEP, TIE_BREAK
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event
from oms.replay import synthetic
from oms.replay.lobster import Kind
from tests.unit.replay import recordings
from tests.unit.replay.formats import test_databento

MESSAGES = synthetic.generate(3, 700)


def lobster(rows):
    return "".join(
        f"{row['time_ns'] / 1e9:.9f},{row['kind']},{row['order_id']},{row['size']},{row['price']},"
        f"{row['direction']}\n"
        for row in rows
    )


def written(folder, form, monkeypatch):
    """The same messages as each source has them."""
    rows = [line.split(",") for line in lobster(MESSAGES).splitlines()]
    monkeypatch.setattr(recordings, "ROWS", rows)
    monkeypatch.setattr(test_databento, "ROWS", rows)
    if form == "lobster":
        return recordings.written(folder, "TEST_2012-06-21_message_0.csv", lobster(MESSAGES))
    if form == "itch":
        return recordings.written(folder, "06212012.ITCH50", recordings.itch_day({"TEST": 1}))
    return recordings.written(folder, "day.dbn", test_databento.dbn(test_databento.day()))


def trade(market, draw, symbol):
    """Buy and sell at random, at the market or behind others, and sometimes cancel everything."""
    client = market.client()
    while not market.is_over:
        bid, ask = market.best
        side, price = draw.choice((("BUY", bid), ("BUY", ask), ("SELL", ask), ("SELL", bid)))
        if price:
            client.enter(symbol, side, draw.choice((10, 100, 900)), PriceUnits(price))
        if draw.random() < 0.2:
            client.cancel_all()
        yield client
    client.close()


def left_of(engine, session_ids):
    return {
        (order.session_id, order.user_ref_num): order.leaves_qty
        for session_id in session_ids
        for order in engine.session_orders(session_id)
    }


def best_of_others(engine, instrument_id, own):
    """The best bid and ask in the book, without the orders of the sessions `own`."""
    mine = {}
    for session_id in own:
        for order in engine.session_orders(session_id):
            if order.instrument_id == instrument_id:
                mine[order.price] = mine.get(order.price, 0) + order.leaves_qty
    book = engine.book(instrument_id, 1_000)
    return tuple(
        next((level.price for level in side if level.qty > mine.get(level.price, 0)), 0)
        for side in (book.bids, book.asks)
    )


@pytest.mark.parametrize("form", ["lobster", "itch", "databento"])
def test_nobody_has_more_left_than_in_the_recording(tmp_path, monkeypatch, form):
    """Behind each message, while somebody buys and sells; the messages say what was left."""
    market = Market.day(written(tmp_path, form, monkeypatch), symbol=None)
    name_of, left, taken, named_bytes = {}, {}, 0, 0
    messages = iter(MESSAGES)
    draw = random.Random(5)
    program = trade(market, draw, market.report().symbol)
    while not market.is_over:
        before = market._tape.at
        market._venue._do_next(1 << 61, 4)
        played = np.frombuffer(market._tape.entries[before : market._tape.at], STEP)
        for _ in played[played["flags"] & (PHASE | TIE_BREAK) == 0]:
            message = next(messages)
            order = int(message["order_id"])
            if message["kind"] == Kind.NEW:
                left[order] = int(message["size"])
            else:
                done = left[order] if message["kind"] == Kind.DELETE else int(message["size"])
                left[order] -= done
        assert market._tape.at % STEP.itemsize == 0
        if (played["flags"] & (PHASE | TIE_BREAK)).any():
            continue
        for order in market._venue.engine.session_orders(SESSION_ID):
            if order.user_ref_num not in name_of:
                name_of.update(names(market, named_bytes))
                named_bytes = len(market._venue.events.open())
            assert order.leaves_qty <= left[name_of[order.user_ref_num]]
        if market._tape.at > before:
            assert market.best == best_of_others(market._venue.engine, 1, [3])
        if draw.random() < 0.2:
            next(program, None)
            taken += 1
    with pytest.warns(BacktestWarning, match="traded with each other"):
        report = market.report()
    assert report.gave_way > 0
    assert report.fills > 5
    assert taken > 50


def names(market, start):
    """The recorded ids, which are client order ids, by the orders' numbers."""
    events = market._venue.events.open()
    found = {}
    for offset in range(start, len(events), EVENT_BYTES):
        event = unpack_event(events, offset)
        if event.kind == EventKind.ORDER_ACCEPTED and event.session_id == SESSION_ID:
            name = event.cl_ord_id[:14].strip(b"\0 ")
            if name:
                found[event.user_ref_num] = int(name) % (1 << 32)  # ITCH's has its instrument's
    return found


def test_alone_the_recording_is_played_as_it_was():
    market = Market.day()
    report = market.play(lambda client: client.close())
    assert (report.gave_way, report.not_traded, report.different, report.fills) == (0, 0, 0.0, 0)
    made_up = synthetic.generate(1, MADE_UP)
    assert report.trades == (made_up["kind"] == Kind.EXECUTE).sum() > 50


def test_a_trade_has_its_price():
    market = Market.day()

    def strategy(client):
        client.sleep(5)
        order = client.enter("AAPL", "BUY", 10, None)
        assert order.wait(timeout=1).name == "FILLED"
        spent.append(order.avg_price * 10)
        while True:  # the day ends it
            client.sleep(1)

    spent = []
    report = market.play(strategy)
    assert (report.bought, report.sold, report.position) == (10, 0, 10)
    assert report.profit == 10 * sum(market.best) / 2 - spent[0]
    assert "do not react to your orders" in str(report)


def test_a_strategy_that_raises_leaves_its_report():
    market = Market.day()

    def strategy(client):
        client.sleep(5)
        client.enter("AAPL", "BUY", 10, None).wait(timeout=1)
        raise ZeroDivisionError

    with pytest.raises(ZeroDivisionError) as raised:
        market.play(strategy)
    (note,) = raised.value.__notes__
    assert note.startswith("Backtest report up to 09:30:04:\n1 fill: 10 AAPL bought")
    assert market.report().fills == 1


def test_the_line_is_the_strategys_wherever_the_product_is():
    """Also if it is interrupted in a library that the product's code has called."""
    market = Market.day()

    def strategy(_client):
        call = lambda: market._refuse_to_stand_still("", sys._getframe(1))  # noqa: E731
        for module in ("enum", "oms.gateways.binary.session", "oms.client.blocking"):
            names = {"__name__": module, "inner": call}
            exec("def call(): inner()", names)
            call = names["call"]
        call()

    with pytest.raises(SettingsError, match=r"test_recorded.py, line \d+"):
        market.play(strategy)


# Stopped in a callback of the garbage collector, it goes on until it is stopped again.
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")
def test_a_strategy_that_never_waits_is_told_where(monkeypatch):
    monkeypatch.setattr(recorded, "STILL_S", 0.5)  # longer than a full garbage collection
    market = Market.day()

    def strategy(client):
        client.sleep(61)
        while True:
            client.enter("AAPL", "BUY", 1, "1.00")

    with pytest.raises(SettingsError, match=r"at 09:31:00 .*\n.*test_recorded.py, line \d+"):
        market.play(strategy)


def test_a_trader_without_a_client():
    """The trader's commands are in the log at once."""
    market = Market.day(at="9:31")
    trader = market.trader()
    trader.enter(1, 1, 100, market.best[1], 1)
    assert market.report().bought == 100
    with pytest.raises(SettingsError, match="no user 'NOBODY'"):
        market.trader("NOBODY")


@pytest.mark.parametrize(
    ("at", "why"), [("noon", "must have the form"), ("8:00", "from 09:30:00 to 09:3")]
)
def test_a_time_that_a_day_has_not(at, why):
    with pytest.raises(SettingsError, match=why):
        Market.day(at=at)


@pytest.fixture(scope="module")
def own_log(tmp_path_factory):
    """The saved log of 20 seconds with 100 robots."""
    market = Market(robots=100)
    market.sleep(20)
    path = tmp_path_factory.mktemp("logs") / "day.log"
    market.save(path)
    return path


def test_a_venues_own_day_goes_on_with_somebody_in_it(own_log):
    """Alone it ends with the venue's digest; the report is about the instrument that is named."""
    alone = Market.day(own_log, symbol="OAK", at="9:30:05")
    alone.play(lambda _client: None)
    assert alone.report().gave_way == 0
    day = Market.day(own_log, symbol="OAK", at="9:30:05")
    assert day.play(lambda client: client.enter("OAK", "BUY", 100, None).wait(1)).bought == 100
    untouched = Market.day(own_log)
    untouched.sleep(60)
    assert untouched.digest() == Market.open(own_log).digest()


def test_a_day_ends_before_a_night(tmp_path):
    """A log may go on years later; and a day may begin at its very end."""
    market = Market()
    client = market.client()
    for hours in (0, 1, 8):
        market.sleep(hours * 3_600)
        client.enter("OAK", "BUY", 1, "100.00").outcome(timeout=5)
    market.save(tmp_path / "day.log")
    day = Market.day(tmp_path / "day.log")
    day.play(lambda client: client.close())
    assert 3_600 < day.monotonic() < 3 * 3_600
    assert Market.day(tmp_path / "day.log", at="18:30").report().trades == 0


def test_a_log_that_is_cut_short_says_where(own_log, tmp_path):
    (tmp_path / "cut.log").write_bytes(own_log.read_bytes()[:-100])
    with pytest.raises(SettingsError, match="the file is truncated: it has"):
        Market.day(tmp_path / "cut.log")


def test_a_file_that_is_no_recording_is_refused(tmp_path):
    (tmp_path / "a.csv").write_text("not,a,recording\n")
    with pytest.raises(SettingsError, match="cannot replay"):
        Market.day(tmp_path / "a.csv")


def test_prices_below_a_dollar_have_four_decimals(tmp_path):
    path = tmp_path / "penny_message_1.csv"
    path.write_text("34200.1,1,1,100,5012,1\n34200.2,1,2,100,5034,-1\n34209.0,3,1,100,5012,1\n")
    day = Market.day(path)
    client = day.client()
    client.sleep(2)
    assert day.best == (5012, 5034)
    order = client.enter("AAPL", "BUY", 10, "0.5034")
    assert order.wait(timeout=1).name == "FILLED"


def test_the_report_warns_of_rejected_orders():
    def misspelled(client):
        for _ in range(3):
            client.sleep(1)
            client.enter("APPL", "BUY", 10, None)
        client.settle()

    report = Market.day().play(misspelled)
    assert (report.rejected, report.first_reject_reason) == (3, "UNKNOWN_INSTRUMENT")
    assert "3 orders were rejected" in str(report)


def test_the_report_shows_a_trip_with_its_figures():
    def loop(client):
        while True:
            for side in ("BUY", "SELL"):
                client.sleep(5)
                client.enter("AAPL", side, 1, None)

    day = Market.day()
    day.admin("set-risk", "--account", "GST", "--max-day-fills", 4)
    report = day.play(loop)
    [trip] = report.trips
    assert trip.startswith("a daily limit tripped GST to close-only at ")
    assert trip.endswith(": fills 4, limit 4")
    assert f"Warning: {trip}." in str(report)
    assert report.first_reject_reason == "DAY_LIMIT"


def test_the_last_14_digits_of_a_recorded_id_become_its_client_order_id(tmp_path):
    draw = random.Random(1)
    ids = {0, *(10**power + step for power in range(1, 19) for step in (-1, 0, 1))}
    ids |= {draw.randrange(10**power) for power in range(1, 19) for _ in range(20)}
    path = tmp_path / "ids.csv"
    path.write_text("".join(f"34200,1,{one},1,1000000,1\n" for one in sorted(ids)))
    day = Market.day(path)
    day.sleep(10)
    events = day._venue.events.open()
    accepted = [unpack_event(events, offset) for offset in range(0, len(events), EVENT_BYTES)]
    found = [one.cl_ord_id for one in accepted if one.kind == EventKind.ORDER_ACCEPTED]
    assert [one.rstrip(b"\0") for one in found] == [b"%d" % (one % 10**14) for one in sorted(ids)]
