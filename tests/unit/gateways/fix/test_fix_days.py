"""An engine that resets by its own clock trades every day, and books each fill once."""

import pytest

from oms.messages.commands import GatewayLost
from oms.messages.enums import SessionOption, SessionSetting
from tests.support.link_venue import GATEWAY_ID
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.running_engine import HOUR_S, RunningEngine, assert_trades, with_bid

DIALECTS = "java", "c++", "go", "silent"
# Each schedule has its steps, and the number of warnings for resets within a day after each day.
DAYS = {
    "before": ("end reset connect start", (0, 0, 0)),
    "before an immediate change of day": ("reset connect end start", (1, 2, 3)),
    "at": ("end start reset", (0, 0, 0)),
    "after": ("end start connect reset", (0, 1, 2)),
    "weekend": ("end reset connect day reset connect day reset connect start", (0, 0, 0)),
    "no schedule": ("day reset", (1, 2, 3)),
    "no schedule, on one date": ("reset", (1, 2, 3)),
    "absent until the night": ("cut end start day reset connect end start", (0, 0, 0)),
    "back after the close": ("cut end connect reset start", (0, 0, 0)),
}


@pytest.mark.parametrize("dialect", DIALECTS)
@pytest.mark.parametrize(("steps", "warnings"), DAYS.values(), ids=DAYS)
def test_the_time_of_the_daily_reset_does_not_matter(steps, warnings, dialect):
    floor, engine = with_bid(dialect)
    actions = {
        "end": floor.end_day,
        "start": floor.start_day,
        "reset": engine.reset,
        "cut": engine.cut,
        "connect": lambda: engine.connect(3),
        "day": lambda: floor.wait(24 * HOUR_S),
    }
    for day, news in enumerate(warnings, 2):
        for step in steps.split():
            actions[step]()
            floor.exchange()
        assert_trades(floor, range(1, day), attempts=3, news=news)
        floor.wait(31)


@pytest.mark.parametrize("lost", [1, 5, 12, 16, 17, 40])
@pytest.mark.parametrize("how", ["lost", "wrong password"])
def test_lost_logons_do_no_harm_on_the_next_day(how, lost):
    floor, engine = with_bid()
    engine.reset()
    floor.sell(2)
    floor.night()
    lose_logons(floor, lost, how)
    assert_trades(floor, [1, 2])


@pytest.mark.parametrize("dialect", ["java", "c++", "go"])
@pytest.mark.parametrize("how", ["lost", "wrong password"])
@pytest.mark.parametrize("short_by", [15, 1])
def test_lost_logons_do_no_harm_between_two_days(short_by, how, dialect):
    floor, engine = with_bid(dialect)
    expected = engine.next_out + 1  # The engine logs out at its reset.
    engine.reset()
    floor.sell(2)
    floor.end_day()
    lose_logons(floor, expected - short_by - 1, how)
    assert engine.connect()
    floor.start_day()
    assert_trades(floor, [1, 2])


@pytest.mark.parametrize("beyond", [-5, 0, 20])
@pytest.mark.parametrize("is_night", [False, True])
def test_an_engine_that_counts_up_unseen_gets_marked_repeats_and_trades_on(is_night, beyond):
    floor, engine = with_bid("go")
    expected = engine.next_out + 1
    engine.reset()
    floor.sell(2)
    if is_night:
        floor.end_day()
    engine.next_out = expected + (abs(beyond) if is_night else -1 - abs(beyond) // 2)
    engine.reports = []
    assert engine.connect(12)
    assert [(one["32"], one["43"]) for one in engine.reports[1:]] == [("1", "Y"), ("2", "Y")]
    if not is_night:
        floor.end_day()
    floor.start_day()
    assert_trades(floor, [1, 2], news=int(not is_night))


@pytest.mark.parametrize("dialect", ["java", "c++", "go"])
@pytest.mark.parametrize("returns_at_night", [False, True])
def test_an_early_reset_without_its_first_logon_costs_no_second_day(returns_at_night, dialect):
    floor, engine = with_bid(dialect, heartbeats=100)
    engine.reset()
    floor.sell(2)
    engine.next_out += 1
    assert not engine.connect(8)
    floor.end_day()
    if returns_at_night:
        assert engine.connect(8)
    floor.start_day()
    assert engine.connect(8)
    floor.sell(3)
    # QuickFIX C++ has counted the Logouts, and skips as many messages.
    assert engine.fills == ([1, 3] if dialect == "c++" else [1, 2, 3])
    assert engine.news or dialect != "c++"


def lose_logons(floor, count, how):
    if how == "lost":
        floor.engine.next_out += count
        return
    for _ in range(count):
        assert not floor.engine.connect(password="wrong")
        floor.wait(60)  # The gateway would delay a faster series of Logons.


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
    assert not engine.connect()
    engine.begin_logon()
    floor.trade(2, 3)
    engine.next_in = 2  # Only the venue's Logon arrives.
    engine.cut()
    floor.night()
    floor.sell(4)
    assert_trades(floor, [1, 2, 3, 4], news=1)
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
        assert engine.connect(2)
        floor.night()
        assert_trades(floor, range(1, day), news=day - 2)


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
    assert_trades(floor, [1], attempts=4, news=1)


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
