"""Within a trading day, only a client's statement restarts the numbers (docs, FIX resets)."""

import pytest

from oms.gateways.fix.logon import Shared
from oms.messages.commands import Login
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_events
from tests.unit.gateways.running_engine import HOUR_S, assert_trades, with_bid

DIALECTS = "java", "c++", "go"


def continue_from_the_night(floor):
    floor.end_day()
    floor.engine.reset()
    assert floor.engine.connect()
    floor.start_day()
    assert floor.engine.connect()


def chat(floor, count=40):
    for _ in range(count):
        floor.engine.send("0")
    floor.wait(31)


def at_another_gateway(floor):
    """A gateway closes a second connection by itself, so the first one must be unknown to it."""
    floor.shared = Shared()


@pytest.mark.parametrize("is_live", [False, True])
@pytest.mark.parametrize("age", ["of today", "from the night", "a day old"])
def test_a_stale_standby_changes_nothing(age, is_live):
    floor, primary = with_bid()
    if age == "from the night":
        continue_from_the_night(floor)
    standby = primary.saved()
    chat(floor)
    if age == "a day old":
        floor.wait(24 * HOUR_S)
    if not is_live:
        primary.cut()
    floor.sell(2)
    at_another_gateway(floor)
    assert not standby.connect(5)
    assert ["too low" in text for text in standby.logouts[-5:]] == [True] * 5
    assert primary.is_on == is_live
    assert_trades(floor, [1, 2], news=int(not is_live))  # The low Logons might have been its own.


@pytest.mark.parametrize("terms", [{"heartbeat_s": 9_999}, {"fields": "789=999|"}])
def test_any_rejected_logon_leaves_the_live_connection_alone(terms):
    floor, primary = with_bid()
    standby = primary.saved()
    at_another_gateway(floor)
    assert not standby.connect(**terms)
    assert (len(standby.logouts), primary.is_on) == (1, True)
    assert_trades(floor, [1])


@pytest.mark.parametrize("dialect", DIALECTS)
def test_an_engine_without_its_store_is_rejected_once_and_then_warned(dialect):
    floor, engine = with_bid(dialect)
    engine.cut()
    floor.sell(2)
    engine.reset()
    assert not engine.connect()
    assert_trades(floor, [1, 2], attempts=2, news=1)


@pytest.mark.parametrize("dialect", DIALECTS)
def test_an_engine_may_reset_within_its_connection(dialect):
    floor, engine = with_bid(dialect)
    engine.next_out = engine.next_in = 1
    engine.store = {}
    floor.sell(2)  # The engine does not process this fill, whose number is too high.
    assert not engine.is_on
    assert engine.connect(2)
    floor.sell(3)
    assert (engine.fills, engine.news) == ([1, 3], 1)


@pytest.mark.parametrize("message", ["Heartbeat", "Logon", "invalid reset"])
def test_number_one_with_poss_dup_flag_or_in_an_invalid_reset_is_no_statement(message):
    floor, primary = with_bid()
    standby, other = primary.saved(), primary.saved()
    at_another_gateway(floor)
    other.reset()
    if message == "Heartbeat":
        primary.send("0", f"43=Y|122={floor.now}|", 1)
    elif message == "Logon":
        assert not other.connect(fields=f"43=Y|122={floor.now}|")
    else:
        assert not other.connect(heartbeat_s=9_999, fields="141=Y|")
    chat(floor)
    assert not standby.connect(3)
    assert primary.is_on
    assert_trades(floor, [1])


def test_an_engine_that_has_counted_a_logout_is_warned_after_its_operators_correction():
    floor, engine = with_bid("c++")
    engine.cut()
    floor.sell(2)
    expected, engine.next_out = engine.next_out, 2
    assert not engine.connect()
    engine.next_out = expected
    assert engine.connect()
    assert (engine.fills, engine.news) == ([1], 1)


def test_a_stale_standby_does_not_admit_old_numbers_on_the_next_day():
    floor, primary = with_bid()
    standby = primary.saved()
    chat(floor)
    primary.cut()
    assert not standby.connect()
    floor.night()
    floor.sell(2)
    assert not primary.connect(20)
    primary.reset()
    assert_trades(floor, [1, 2])


@pytest.mark.parametrize("terms", [{"heartbeat_s": 9_999}, {"fields": "789=70|"}])
def test_a_days_first_logon_does_not_count_if_it_is_rejected(terms):
    floor, engine = with_bid()
    engine.reset()
    floor.night()
    for _ in range(2):
        logouts = len(engine.logouts)
        assert not engine.connect(**terms)
        assert len(engine.logouts) == logouts + 1
        engine.reset()
    assert_trades(floor, [1])


def test_an_accepted_logon_ends_the_statement():
    floor, primary = with_bid()
    empty, standby = primary.saved(), primary.saved()
    chat(floor)
    primary.cut()
    empty.reset()
    assert not empty.connect()
    assert primary.connect()
    primary.cut()
    assert not standby.connect(3)
    assert_trades(floor, [1], news=2)


def test_a_login_that_is_pushed_twice_is_one_logon():
    floor, _ = with_bid()
    session = next(one for one in floor.venue.engine.directory().sessions if one.out_seq > 4)
    before = len(floor.venue.events)
    for _ in range(2):
        floor.venue.apply([Login(session.session_id, 99, 5, msg_seq=1)])
    events = unpack_events(floor.venue.events[before:])
    assert [one.kind for one in events] == [EventKind.LOGON_REJECTED]
    assert_trades(floor, [1])


def test_a_standby_that_expects_later_messages_restarts_nothing_at_night():
    floor, primary = with_bid()
    standby = primary.saved()
    chat(floor)
    primary.cut()
    floor.end_day()
    assert not standby.connect(fields=f"789={standby.next_in}|")
    assert primary.connect()


@pytest.mark.parametrize("dialect", DIALECTS)
def test_invalid_logons_at_night_restart_nothing_and_lock_nobody_out(dialect):
    floor, engine = with_bid(dialect)
    engine.cut()
    old = engine.saved()
    floor.end_day()
    engine.reset()
    assert not engine.connect(5, heartbeat_s=9_999)
    assert old.connect()
    old.cut()
    assert engine.connect(2)


@pytest.mark.parametrize("heartbeats", [0, 100])
@pytest.mark.parametrize("has_crashed", [False, True])
def test_a_request_for_number_one_is_answered(has_crashed, heartbeats):
    floor, engine = with_bid()
    continue_from_the_night(floor)
    floor.sell(2)
    chat(floor, heartbeats)
    engine.next_out += has_crashed
    engine.cut()
    engine.next_in, engine.reports = 1, []
    assert engine.connect()
    assert (engine.fills, engine.news) == ([2], 0)


def test_a_fill_that_follows_the_daily_logout_waits_for_the_next_connection():
    floor, engine = with_bid()
    floor.end_day()
    engine.reset()
    assert engine.connect()
    engine.read = lambda: False
    floor.start_day()
    floor.trade(2, 2)
    del engine.read
    floor.exchange()
    engine.resets = True
    assert_trades(floor, [1, 2])


def test_the_log_has_the_last_number_of_a_broken_connection():
    floor, engine = with_bid()
    engine.send("0")
    floor.settle()
    engine.cut()
    floor.settle()
    engine.begin_logon()
    floor.settle()
    assert [one[b"35"] for one in engine.wire.line.messages] == [b"A"]
