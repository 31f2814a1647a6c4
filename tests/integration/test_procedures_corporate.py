"""What becomes of instruments and their holders: procedures of docs/corporate-actions.md."""

import time
from contextlib import closing

import pytest

from oms.admin.samples import GUEST
from oms.wire.fix_values import write_time
from tests.integration.test_restore import address, directory
from tests.support.fix_client import FixClient
from tests.support.operated_venue import operated_venue

pytestmark = [pytest.mark.integration, pytest.mark.timeout(110)]


@pytest.fixture(scope="module")
def venue(tmp_path_factory):
    """One for the file."""
    with operated_venue(tmp_path_factory.mktemp("corporate")) as made:
        yield made


def fix_client(venue):
    with closing(venue.open()) as opened:
        return closing(FixClient(address(opened, "fix"), GUEST, venue.password))


def keep_fix_order_overnight(venue, name, symbol):
    """Enter a GTC order and log out. Then start the next day."""
    with closing(venue.open()) as opened:
        (one,) = (one for one in directory(opened).instruments if one.symbol == symbol)
    with fix_client(venue) as fix:
        assert fix.log_on((b"141", b"Y"))[b"35"] == b"A"
        fix.send(
            b"D", (b"11", name), (b"55", symbol.encode()), (b"54", b"1"), (b"38", b"1"),
            (b"40", b"2"), (b"44", b"%.2f" % (one.reference_price * 0.95 / 10_000)), (b"59", b"1"),
            (b"60", write_time(time.time_ns())),
        )  # fmt: skip
        assert fix.next()[b"150"] == b"0"
        fix.send(b"5")
        assert fix.next()[b"35"] == b"5"
    for command in ("oms admin day end", "oms admin day start"):
        assert venue.terminal.run(command).returncode == 0


def resent_report(venue, name):
    """Log on for the first time today, and return the order's report from a ResendRequest."""
    with fix_client(venue) as fix:
        assert fix.log_on()[b"35"] == b"A"
        fix.send(b"2", (b"7", b"1"), (b"16", b"0"))
        while (message := fix.next()).get(b"11") != name:
            pass
        fix.send(b"5")
        while fix.next()[b"35"] != b"5":
            pass
    assert message[b"43"] == b"Y"
    return message


def test_shares_are_split(venue):
    """Everybody has three of each, orders too, and the money is what it was."""
    keep_fix_order_overnight(venue, b"split", "ALDER")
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
    report = resent_report(venue, b"split")
    assert (report[b"150"], report[b"151"]) == (b"D", b"3")


def test_a_dividend_is_paid_once(venue):
    """The procedure repeats its command. Every position is long, and in whole shares."""
    keep_fix_order_overnight(venue, b"dividend", "ALDER")
    before = venue.facts()
    venue.terminal.follow("Pay a dividend")
    after = venue.facts()
    shares = before.shares[before.orders[0].instrument_id]
    assert after.totals[0] == after.totals[1] == before.totals[0] + shares * 4_850
    assert [order.price - 4_900 for order in before.orders] == [one.price for one in after.orders]
    report = resent_report(venue, b"dividend")
    assert report[b"150"] == b"D"
    assert report[b"58"].startswith(b"DIVIDEND")


def test_a_symbol_is_changed(venue):
    """Shares and money are conserved: `show totals` ends with exit code 0."""
    venue.terminal.follow("Change a symbol")
    assert venue.terminal.run("oms admin show totals").returncode == 0


def test_an_instrument_is_delisted(venue):
    keep_fix_order_overnight(venue, b"delisting", "BIRCH")
    before = venue.facts()
    venue.terminal.follow("Delist an instrument")
    after = venue.facts()
    (birch,) = (number for number, qty in before.shares.items() if qty != after.shares.get(number))
    assert not after.shares.get(birch)
    assert after.totals[0] == after.totals[1] == before.totals[0] + before.shares[birch] * 550_000
    assert "(delisted)" in venue.terminal.run("oms admin show directory").stdout
    report = resent_report(venue, b"delisting")
    assert report[b"150"] == b"4"
    assert report[b"58"].startswith(b"DELISTED")
