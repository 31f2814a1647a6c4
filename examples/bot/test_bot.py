"""Tests the bot in an in-process market, during a failover, and with a delayed response."""

from bot import buy

OFFERED = ("ALDER", "SELL", 100, "108.00")


def test_it_buys_what_is_offered(market):
    market.client("MAKE1").enter(*OFFERED)
    assert buy(market.client("GUEST"), "ALDER", 150, "108.00") == 100


def test_it_goes_on_with_another_leader(venue, venue_client):
    bot = venue_client("GUEST")
    venue_client("MAKE1").enter(*OFFERED).outcome(timeout=10)
    assert venue.kill("leader")
    assert buy(bot, "ALDER", 60, "108.00") == 60


def test_it_buys_once_when_the_answer_is_late(venue, venue_client):
    bot, maker = venue_client("GUEST"), venue_client("MAKE1")
    offer = maker.enter(*OFFERED)
    venue.provoke("GUEST", "late", ms=1_500)
    assert buy(bot, "ALDER", 60, "108.00") == 60
    maker.settle()
    assert offer.cum_qty == 60
