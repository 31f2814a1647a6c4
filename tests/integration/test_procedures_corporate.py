"""What becomes of instruments and their holders: procedures of docs/administration.md."""

import pytest

from tests.support.operated_venue import operated_venue

pytestmark = [pytest.mark.integration, pytest.mark.timeout(110)]


@pytest.fixture(scope="module")
def venue(tmp_path_factory):
    """One for the file."""
    with operated_venue(tmp_path_factory.mktemp("corporate")) as made:
        yield made


def test_shares_are_split(venue):
    """Everybody has three of each, orders too, and the money is what it was."""
    before = venue.facts()
    venue.terminal.follow("Apply a stock split")
    after = venue.facts()
    number = before.orders[0].instrument_id
    assert after.shares == before.shares | {number: 3 * before.shares[number]}
    assert after.totals[:2] == before.totals[:2]
    assert [3 * order.leaves_qty for order in before.orders] == [
        order.leaves_qty for order in after.orders
    ]
    said = venue.terminal.run("oms report statement --account GST").stdout
    assert "SPLIT" in said


def test_a_dividend_is_paid_once(venue):
    """The procedure repeats its command. Every position is long, and in whole shares."""
    before = venue.facts()
    venue.terminal.follow("Pay a dividend")
    after = venue.facts()
    shares = before.shares[before.orders[0].instrument_id]
    assert after.totals[0] == after.totals[1] == before.totals[0] + shares * 4_850
    assert [order.price - 4_900 for order in before.orders] == [one.price for one in after.orders]


def test_a_symbol_is_changed(venue):
    """Shares and money are conserved: `show totals` ends with exit code 0."""
    venue.terminal.follow("Change a symbol")
    assert venue.terminal.run("oms admin show totals").returncode == 0


def test_an_instrument_is_delisted(venue):
    before = venue.facts()
    venue.terminal.follow("Delist an instrument")
    after = venue.facts()
    (birch,) = (number for number, qty in before.shares.items() if qty != after.shares.get(number))
    assert not after.shares.get(birch)
    assert after.totals[0] == after.totals[1] == before.totals[0] + before.shares[birch] * 550_000
    assert "(delisted)" in venue.terminal.run("oms admin show directory").stdout
