"""Market data, which has a gateway and a session of its own."""

import pytest


@pytest.fixture
def market_data(start_engine):
    return start_engine(market_data=True)


def test_the_security_list_has_the_instrument(market_data):
    market_data.send("35=x|320=list1|559=4")
    market_data.receive().check("35=y|320=list1|560=0|55=ACME")


def test_a_snapshot_is_followed_by_incremental_refreshes(market_data, engine, venue_counterparty):
    engine.buy("a")
    engine.receive().check("150=0")
    market_data.send("35=V|262=book1|263=1|264=0|265=1|267=2|269=0|269=1|146=1|55=ACME")
    first = market_data.receive().check("35=W|262=book1|55=ACME")
    if first[268] == "0":  # The order had not reached the market data gateway yet.
        first = market_data.receive().check("35=X|279=0")
    first.check("269=0|270=50|271=100")
    venue_counterparty.next_order("GW").fill(30)
    market_data.receive().check("35=X|262=book1|279=1|269=0|270=50|271=70")
