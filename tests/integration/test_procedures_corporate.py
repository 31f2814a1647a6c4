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
    """The same line again changes nothing."""
    before = venue.facts()
    venue.terminal.follow("Pay a dividend")
    again = venue.terminal.run("oms admin deposit GST 250.00 --key 2030060101")
    assert "and not repeated" in again.stdout
    assert venue.facts().totals[0] == before.totals[0] + 250 * 10_000


def test_a_symbol_is_changed_and_one_leaves(venue):
    """Shares and money are conserved: `show totals` ends with exit code 0."""
    venue.terminal.follow("Change a symbol")
    venue.terminal.follow("Delist an instrument")
    assert venue.terminal.run("oms admin show totals").returncode == 0
