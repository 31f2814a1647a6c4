"""An engine that resets by its own clock trades every day, and books each fill once."""

import pytest

from oms.messages.commands import GatewayLost
from oms.messages.enums import SessionOption, SessionSetting
from tests.support.link_venue import GATEWAY_ID
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.running_engine import HOUR_S, Floor, RunningEngine

DIALECTS = "java", "c++", "go", "silent"


def with_bid(dialect="java", *, heartbeats=10, **settings):
    """The engine has an open bid, and has confirmed a fill of one share."""
    floor = Floor(dialect, **settings)
    assert floor.engine.connect()
    floor.engine.order(1, 1_000)
    for _ in range(heartbeats):
        floor.engine.send("0")
    floor.sell(1)
    floor.wait(31)
    return floor, floor.engine


def assert_trades(floor, fills, *, attempts=1, news=0):
    """The engine has these fills, receives the next one, and has entered no order twice."""
    assert floor.engine.connect(attempts)
    floor.sell(len(fills) + 1)
    assert (floor.engine.fills, floor.engine.news) == ([*fills, len(fills) + 1], news)
    assert floor.venue.engine.open_orders == 1


DAYS = {
    "before": "end reset connect start",
    "before an immediate change of day": "reset connect end start",
    "at": "end start reset",
    "after": "end start connect reset",
    "weekend": "end reset connect day reset connect day reset connect start",
    "no schedule": "day reset",
    "no schedule, on one date": "reset",
    "absent until the night": "cut end start day reset connect end start",
}


@pytest.mark.parametrize("dialect", DIALECTS)
@pytest.mark.parametrize("steps", DAYS.values(), ids=DAYS)
def test_the_time_of_the_daily_reset_does_not_matter(steps, dialect):
    floor, engine = with_bid(dialect)
    actions = {
        "end": floor.end_day,
        "start": floor.start_day,
        "reset": engine.reset,
        "cut": engine.cut,
        "connect": lambda: engine.connect(3),
        "day": lambda: floor.wait(24 * HOUR_S),
    }
    for day in range(2, 5):
        for step in steps.split():
            actions[step]()
            floor.exchange()
        assert_trades(floor, range(1, day), attempts=3)
        floor.wait(31)


@pytest.mark.parametrize("lost", [1, 5, 12, 13, 14, 15, 16, 17, 40])
@pytest.mark.parametrize("when", ["next day", "no schedule", "after the close"])
def test_lost_logons_do_no_harm(when, lost):
    floor, engine = with_bid()
    engine.reset()
    floor.sell(2)
    engine.next_out += lost
    attempts = 5  # The engine counts up from 13 to the expected 17, and then logs on once more.
    if when == "after the close":
        floor.end_day()
        assert engine.connect(attempts)
        floor.start_day()
    else:
        floor.wait(24 * HOUR_S)
    if when == "next day":
        floor.night()
    # A client with at least half of its old number may have wanted a replay, so it is told.
    assert_trades(floor, [1, 2], attempts=attempts, news=int(lost > 5 and when != "next day"))


@pytest.mark.parametrize("dialect", ["java", "c++", "go"])
@pytest.mark.parametrize("beyond_old_number", [-30, -8, -1, 1, 5, 16])
def test_lost_logons_may_bring_an_engine_near_the_end_of_a_long_stream(beyond_old_number, dialect):
    floor, engine = with_bid(dialect, heartbeats=100)
    for _ in range(20):  # The venue's numbers grow too.
        floor.wait(31)
    engine.cut()
    old_number = engine.next_out
    engine.reset()
    floor.sell(2)
    floor.wait(24 * HOUR_S)
    engine.next_out = old_number + beyond_old_number
    assert_trades(floor, [1, 2], attempts=35, news=1)


@pytest.mark.parametrize("hours", [0, 24])
@pytest.mark.parametrize("beyond_old_number", [0, 1])
@pytest.mark.parametrize("heartbeats", [0, 70])
def test_wrong_passwords_after_a_reset_cause_no_replay(heartbeats, beyond_old_number, hours):
    floor, engine = with_bid(heartbeats=heartbeats)
    engine.cut()
    lost = engine.next_out - 1 + beyond_old_number
    engine.reset()
    floor.sell(2)
    floor.wait(hours * HOUR_S)
    for _ in range(lost):
        assert not engine.connect(password="wrong")
        floor.wait(60)  # The gateway would delay a faster series of Logons.
    assert engine.next_out == lost + 1
    assert_trades(floor, [1, 2], attempts=2, news=1)


def test_another_programs_wrong_password_does_not_prevent_a_replay():
    floor, engine = with_bid()
    engine.cut()
    assert not RunningEngine(floor, "u1").connect(password="wrong")
    engine.next_in, engine.reports = 1, []
    assert_trades(floor, [1])


@pytest.mark.parametrize("dialect", DIALECTS)
@pytest.mark.parametrize("lost", [0, 1, 40])
def test_a_rejected_logon_does_no_harm(dialect, lost):
    floor, engine = with_bid(dialect)
    engine.reset()
    floor.sell(2)
    floor.night()
    engine.next_out += lost
    assert not engine.connect(heartbeat_s=9_999)
    assert_trades(floor, [1, 2])


@pytest.mark.parametrize("lost", [1, 40])
@pytest.mark.parametrize("has_arrived", [True, False])
def test_a_connection_may_break_right_after_the_venues_logon(has_arrived, lost):
    floor, engine = with_bid()
    engine.reset()
    floor.sell(2)
    floor.night()
    engine.next_out += lost
    engine.begin_logon()
    floor.settle()
    engine.next_in += has_arrived
    engine.cut()
    assert_trades(floor, [1, 2], attempts=2)


def test_a_gateway_may_fail_right_after_a_tentative_logon():
    floor, engine = with_bid()
    engine.reset()
    floor.night()
    engine.next_out += 40
    assert engine.connect()
    floor.venue.apply([GatewayLost(GATEWAY_ID)])
    floor.exchange()
    assert_trades(floor, [1])


def test_an_order_that_was_queued_enters_only_on_its_own_trading_day():
    floor, engine = with_bid()
    engine.reset()
    engine.order(1, 7)
    floor.night()
    engine.order(1, 8)
    assert engine.connect()
    outcomes = [(one["38"], one["39"], one.get("103")) for one in engine.reports[-2:]]
    assert outcomes == [("7", "8", "4"), ("8", "0", None)]


@pytest.mark.parametrize("dialect", DIALECTS)
def test_an_engine_with_old_numbers_enters_nothing_and_loses_nothing(dialect):
    floor, engine = with_bid(dialect)
    engine.cut()
    floor.sell(2)
    floor.night()
    engine.order(1, 7)
    assert not engine.connect(30)
    assert "ResetOnLogon=Y" in floor.venue.log_text.getvalue()
    engine.reset()
    assert_trades(floor, [1, 2])


def test_a_stream_that_continues_resends_the_previous_day_with_its_date():
    floor, engine = with_bid()
    date = str(floor.link.events.trading_date)
    engine.reset()
    floor.sell(2)
    floor.wait(24 * HOUR_S)
    engine.begin_logon()
    floor.trade(2, 3)
    engine.next_in = 2  # Only the venue's Logon arrives.
    engine.cut()
    floor.night()
    floor.sell(4)
    assert_trades(floor, [1, 2, 3, 4])
    assert [one.get("75") for one in engine.reports[1:]] == [None, date, date, None, None]


def test_each_carried_report_has_the_date_of_its_own_day():
    floor, engine = with_bid()
    date = floor.link.events.trading_date
    engine.reset()
    floor.sell(2)
    floor.night()
    floor.sell(3)
    assert engine.connect()
    assert [int(one["75"]) for one in engine.reports[2:]] == [date, date + 1]


def test_an_engine_that_resets_late_misses_only_its_first_morning():
    floor, engine = with_bid()
    floor.night()
    assert not engine.connect()
    for day in range(2, 5):
        engine.reset()
        floor.wait(1)
        assert engine.connect()
        floor.night()
        assert_trades(floor, range(1, day))


def test_an_engine_with_an_old_copy_of_its_store_never_catches_up():
    floor, engine = with_bid(heartbeats=100)
    engine.cut()
    floor.sell(2)
    floor.night()
    engine.next_out = 20
    assert not engine.connect(20)
    engine.reset()
    assert_trades(floor, [1, 2])


@pytest.mark.parametrize("waits", [True, False])
def test_a_logout_confirms_a_crossing_fill_only_if_the_client_waits(waits):
    floor, engine = with_bid()
    floor.trade(2, 2)
    engine.send("5")
    floor.settle()
    if waits:
        floor.wait(1)
    engine.cut()
    floor.night()
    engine.reset()
    assert engine.connect()
    assert (engine.fills, engine.news) == (([1, 2], 0) if waits else ([1], 1))


@pytest.mark.parametrize("gap", [0, 3])
def test_a_logout_right_after_the_logon_confirms_no_unread_fill(gap):
    floor, engine = with_bid()
    engine.cut()
    assert engine.connect()
    floor.trade(2, 2)
    engine.next_out += gap
    engine.send("5")
    floor.settle()
    floor.clock.now_ns += 300_000_000  # A busy engine can take this long to disconnect.
    engine.wire.connection.tick(floor.clock.now_ns)
    engine.cut()
    engine.resets = True
    assert_trades(floor, [1], news=1)


def test_a_store_that_has_lost_its_tail_is_not_taken_for_a_reset():
    floor, engine = with_bid(heartbeats=100)
    engine.cut()
    floor.wait(24 * HOUR_S)
    engine.next_out -= 4
    assert_trades(floor, [1], attempts=4)


@pytest.mark.parametrize("hours", [0, 24])
def test_a_client_can_still_request_the_whole_day_after_the_close(hours):
    floor, engine = with_bid(heartbeats=100)
    engine.cut()
    floor.end_day()
    floor.wait(hours * HOUR_S)
    engine.next_in, engine.reports = 1, []
    assert engine.connect()
    assert engine.fills == [1]


@pytest.mark.parametrize("is_complete", [False, True])
@pytest.mark.parametrize("is_overnight", [False, True])
def test_a_fill_in_a_dead_connection_is_repeated_or_announced(is_overnight, is_complete):
    floor, engine = with_bid(resets=not is_overnight)
    agree(floor.venue, settings=int(SessionSetting.COMPLETE_REPORTS) * is_complete)
    floor.trade(2, 2)
    engine.cut()
    floor.sell(3)
    if is_overnight:
        floor.night()
        engine.reset()
    assert engine.connect()
    assert (engine.fills, engine.news) == (([1, 2, 3], 0) if is_complete else ([1, 3], 1))


@pytest.mark.parametrize("is_copy", [False, True])
def test_an_untouched_order_causes_no_news(is_copy):
    floor, engine = with_bid()
    if is_copy:
        agree(floor.venue, options=int(SessionOption.READS_COPIES))
    floor.venue.apply([GatewayLost(GATEWAY_ID)])
    for _ in range(4):
        floor.night()
    floor.sell(2)
    engine.reset()
    assert engine.connect()
    assert (set(engine.fills), engine.news) == ({1, 2}, 0)


def test_a_report_from_a_gap_counts_as_sent_in_a_tentative_login():
    floor, engine = with_bid()
    engine.cut()
    floor.sell(2)
    engine.next_in += 1  # The engine does not request that fill, and confirms the next one.
    assert engine.connect()
    floor.sell(3)
    floor.wait(31)
    engine.reset()
    floor.night()
    engine.next_out = 100
    engine.begin_logon()
    engine.send = lambda *_: None  # The engine's gap fill is lost.
    floor.wait(2)
    assert engine.fills == [1, 3, 2]
    del engine.send
    engine.cut()
    engine.reset()
    assert_trades(floor, [1, 3, 2], news=1)
