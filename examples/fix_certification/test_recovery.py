"""The session layer: the application must receive each report exactly once, and in order."""

import pytest


@pytest.mark.parametrize("fault", ["gap", "garbled"])
def test_a_missing_report_is_requested(engine, venue, fault):
    venue.provoke("FIRM_OE1", fault)
    engine.buy("a")
    engine.buy("b")
    engine.receive().check("11=a|43=Y")
    engine.receive().check("11=b")
    assert [one[7] for one in engine.login.messages(by="client", msg_type="2")] == ["2"]


def test_a_possible_duplicate_is_ignored(engine, venue):
    venue.provoke("FIRM_OE1", "again")
    engine.buy("a")
    engine.buy("b")
    assert [engine.receive()[11], engine.receive()[11]] == ["a", "b"]
    assert [one[11] for one in engine.login.messages(msg_type="8")] == ["a", "a", "b"]


def test_the_engine_fills_its_own_gap(engine):
    engine.skip_sequence_number()
    engine.buy("a")
    engine.receive().check("11=a|150=0")
    (gap_fill,) = engine.login.messages(by="client", msg_type="4")
    assert (gap_fill[34], gap_fill[123]) == ("2", "Y")


def test_a_report_that_was_lost_with_the_connection_is_recovered(engine, venue):
    venue.provoke("FIRM_OE1", "lost")
    engine.buy("a")
    engine.wait_for_logout()
    engine.receive().check("11=a|150=0|43=Y")


def test_a_logout_by_the_venue_is_confirmed(engine, venue):
    venue.provoke("FIRM_OE1", "logout")
    engine.wait_for_logout()
    engine.wait_for_logon()
    assert [one.by for one in engine.login.messages(msg_type="5")] == ["venue", "client"]
    engine.buy("a")
    engine.receive().check("11=a|150=0")


def test_a_fill_is_recovered_after_a_failover(engine, venue, venue_counterparty):
    engine.buy("a")
    engine.receive().check("150=0")
    engine.log_out()
    venue_counterparty.next_order("GW").fill(40)
    assert venue.kill("leader")
    venue.restart("f1")
    engine.log_on()
    engine.receive().check("11=a|32=40|43=Y")


def test_orders_are_canceled_on_disconnect(start_engine, venue):
    engine = start_engine("FIRM_COD")
    engine.buy("a")
    engine.receive().check("150=0")
    venue.provoke("FIRM_COD", "cut")
    engine.receive().check("11=a|150=4|43=Y")
