"""A saved log is opened as the venue was, at any time."""

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.config import SettingsError
from oms.lab import Market
from tests.support import lab_program


@pytest.fixture
def log(tmp_path):
    """A bid at 9:30, another at 9:40, and both gone at 9:50."""
    market = Market()
    guest = market.client()
    for price in ("100.00", "101.00"):
        guest.enter("ALDER", "BUY", 10, price).outcome()
        market.sleep(600)
    guest.cancel_all()
    guest.settle()
    market.save(tmp_path / "day.log")
    return tmp_path / "day.log"


def test_a_log_has_the_venues_digest_and_goes_on(tmp_path):
    market = Market()
    lab_program.play(market.client, market.config, 11, 100)
    market.save(tmp_path / "day.log")
    opened = Market.open(tmp_path / "day.log")
    assert opened.digest() == market.digest()
    opened.client("MAKE1").enter("ALDER", "BUY", 10, "100.00").outcome(timeout=1)


@pytest.mark.parametrize(
    ("at", "prices"),
    [
        ("9:30:01", [1_000_000]),
        ("09:39:59.999", [1_000_000]),
        ("9:45", [1_010_000, 1_000_000]),
        (None, []),
    ],
)
def test_it_is_as_it_was_then(log, at, prices):
    assert [level.price for level in Market.open(log, at=at).book("ALDER").bids] == prices


@pytest.mark.parametrize(
    ("at", "why"), [("noon", "must have the form"), ("11:00", "from 09:30:00 to 09:50")]
)
def test_a_time_that_is_not_there(log, at, why):
    with pytest.raises(SettingsError, match=why):
        Market.open(log, at=at)


def test_the_command(log):
    words = ["at", "9:45", "show", "book", "ALDER", "--file", str(log)]
    said = CliRunner().invoke(app, words, catch_exceptions=False).output
    assert "101.00" in said
    assert '"bids"' in CliRunner().invoke(app, [*words, "--json"], catch_exceptions=False).output
