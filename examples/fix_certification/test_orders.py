"""The life of an order. The counterparty makes real trades, so all reports agree."""

import pytest


@pytest.mark.parametrize("version", ["FIX.4.2", "FIX.4.4", "FIX.5.0SP2"])
def test_an_order_is_filled_in_three_parts(start_engine, venue_counterparty, version):
    engine = start_engine(version=version)
    engine.buy("a")
    engine.receive().check("150=0|39=0|151=100")
    order = venue_counterparty.next_order("GW")
    order.fill(20)
    engine.receive().check("39=1|32=20|14=20|151=80")
    order.fill("30%")
    engine.receive().check("39=1|32=30|14=50|151=50")
    order.fill()
    engine.receive().check("39=2|32=50|14=100|151=0|6=50")


def test_the_firms_own_fields_are_accepted(engine):
    terms = "38=100|40=2|44=50.00|100=XNAS|9001=VWAP"
    engine.buy("a", terms, instrument="48=US0000000001|22=4")
    engine.receive().check("150=0|55=ACME|48=US0000000001|22=4")
    (sent,) = engine.login.messages(by="client", msg_type="D")
    assert (sent[56], sent[9001]) == ("XNAS_UAT", "VWAP")


def test_an_order_for_another_exchange_is_rejected(engine):
    engine.buy("a", "38=100|40=2|44=50.00|100=XLON")
    assert "ExDestination (100)" in engine.receive().check("150=8|39=8")[58]


def test_a_duplicate_order_is_rejected(engine):
    engine.buy("a")
    engine.receive().check("150=0")
    engine.buy("a", "38=200|40=2|44=50.00")
    engine.receive().check("150=8|103=6")


def test_a_market_order_trades_at_two_prices(engine, venue_counterparty):
    venue_counterparty.offer("ACME", [(20, "50.00"), (80, "50.05")])
    engine.buy("a", "38=100|40=1")
    engine.receive().check("150=0")
    engine.receive().check("32=20|31=50|39=1")
    engine.receive().check("32=80|31=50.05|39=2|6=50.04")


def test_the_rest_of_an_immediate_or_cancel_order_is_canceled(engine, venue_counterparty):
    venue_counterparty.offer("ACME", [(30, "50.00")])
    engine.buy("a", "38=100|40=2|44=50.00|59=3")
    engine.receive().check("150=0")
    engine.receive().check("32=30|39=1")
    engine.receive().check("150=4|14=30|151=0")


def test_a_partly_filled_order_is_replaced_and_canceled(engine, venue_counterparty):
    engine.buy("a")
    engine.receive().check("150=0")
    venue_counterparty.next_order("GW").fill(30)
    engine.receive().check("14=30")
    engine.replace("a", "b", "38=80|40=2|44=49.99")
    engine.receive().check("150=5|11=b|41=a|44=49.99|14=30|151=50")
    engine.cancel("b", "c")
    engine.receive().check("150=4|11=c|41=b|14=30|151=0")


def test_an_order_stays_open_while_its_cancel_is_pending(engine, venue):
    engine.buy("a")
    engine.receive().check("150=0")
    venue.provoke("FIRM_OE1", "pending")
    engine.cancel("a", "b")
    engine.receive().check("150=6|39=6|151=100")
    engine.receive().check("150=4|39=4|151=0")


def test_an_order_is_filled_after_its_cancel_was_rejected(engine, venue_counterparty):
    engine.buy("a")
    engine.receive().check("150=0")
    order = venue_counterparty.next_order("GW")
    order.reject_cancel()
    engine.cancel("a", "b")
    engine.receive().check("35=9|11=b|41=a|434=1|102=0")
    order.fill()
    engine.receive().check("11=a|39=2|14=100")


def test_the_venue_cancels_an_order(engine, venue_counterparty):
    engine.buy("a")
    engine.receive().check("150=0")
    venue_counterparty.next_order("GW").cancel()
    engine.receive().check("150=4|11=a|151=0")


def test_a_fill_is_busted(engine, venue_counterparty):
    engine.buy("a")
    engine.receive().check("150=0")
    order = venue_counterparty.next_order("GW")
    order.fill(40)
    fill = engine.receive().check("32=40")
    order.bust()
    engine.receive().check(f"150=H|19={fill[17]}|14=0")
    engine.send("35=H|11=a|790=status1|55=ACME|54=1")
    engine.receive().check("150=I|790=status1|14=0")


def test_a_drop_copy_session_receives_the_reports(start_engine, engine):
    drop_copy = start_engine("FIRM_DC")
    engine.buy("a")
    report = engine.receive()
    drop_copy.receive().check(f"11=a|17={report[17]}|115=FIRM_OE1|797=Y")
