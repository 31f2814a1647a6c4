"""`oms up --symbols` reads tickers as users type them, and rejects what it cannot honor."""

from itertools import product

import pytest

from oms.cli import up
from oms.cli.up_symbols import read_symbols
from oms.local.backup.selection import shared_files
from oms.local.venue import LocalVenue
from oms.venue.timetable import paper_days
from tests.support.oms_command import oms_here

HUNDRED = ",".join(map("".join, product("ABCDEFGHIJ", repeat=2)))


@pytest.fixture
def oms_up(tmp_path, monkeypatch):
    """Run the command without starting processes, and return its error or an empty string."""
    monkeypatch.setattr(up, "_show", lambda _venue: None)
    monkeypatch.setattr(up, "_wait_for_tables", lambda _data: None)
    monkeypatch.setattr(up.up_service, "start", lambda _venue: None)

    def run(*words):
        done = oms_here("up", "--data", str(tmp_path / "v"), "--nodes", "1", *words, environment={})
        assert bool(done.returncode) == bool(done.stderr)
        return " ".join(done.stderr.split())

    return run


def test_tickers_are_read_as_users_type_them():
    assert read_symbols([" aapl, brk.b,,AAPL spy,", "F"]) == ["AAPL", "BRK.B", "SPY", "F"]
    assert len(read_symbols([HUNDRED, "aa"])) == 100


@pytest.mark.parametrize(
    ("words", "error"),
    [
        ([""], "at least one ticker"),
        (["SPY,BRK-B"], "'BRK-B' is not a stock ticker"),
        (["ß"], "is not a stock ticker"),
        (["BTCUSDT"], "--sample coins"),
        ([f"{HUNDRED},Z"], "at most 100 tickers"),
        (["SPY", "--config", "venue.toml"], "cannot be used with --config"),
        (["SPY", "--sample", "coins"], "cannot be used with --sample"),
        (["SPY", "--from", "backup"], "cannot be used with --from"),
        (["SPY", "--past", "1"], "cannot be used with --past"),
    ],
)
def test_invalid_options_create_nothing(oms_up, tmp_path, words, error):
    assert error in oms_up("--symbols", *words)
    assert not (tmp_path / "v").exists()


def test_a_later_start_keeps_the_stocks_and_a_backup_has_them(oms_up, tmp_path):
    assert not oms_up("--symbols", "AAPL,SPY")
    mark = tmp_path / "v/paper.toml"
    before = mark.read_text()
    assert not oms_up("--symbols", "spy")
    assert not oms_up()
    assert "cannot add NVDA to" in oms_up("--symbols", "SPY,NVDA")
    assert mark.read_text() == before
    assert mark in shared_files(LocalVenue.open(mark.parent).folder, [])


def test_a_paper_venue_gets_a_schedule_unless_it_has_its_own(oms_up, tmp_path):
    data, own = tmp_path / "v", '[day]\n"09:30" = "CONTINUOUS"\n"16:00" = "END"\n'
    assert not oms_up("--symbols", "SPY")
    assert paper_days.is_followed(data)
    (data / "timetable.toml").write_text(own)
    assert not oms_up()
    assert (data / "timetable.toml").read_text() == own
    assert not paper_days.is_followed(data)


def test_another_venue_does_not_ignore_the_option(oms_up):
    assert not oms_up()
    assert "oms up --symbols SPY --data NEW" in oms_up("--symbols", "SPY")
