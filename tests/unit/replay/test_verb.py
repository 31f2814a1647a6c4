"""`oms replay` without a venue of its own: what it prints, and its exit codes."""

import json
from pathlib import Path

import pytest

from oms.cli import replay as verb
from oms.cli.replay import Pace, Source, Target
from oms.config import SettingsError
from oms.replay.sending.runner import Login
from tests.support.fake_server import FakeServer
from tests.support.fake_venue import UNLUCKY_QTY
from tests.unit.replay.recordings import LINES, itch_day, written

ONCE = Pace(repeat=1, sessions=1, speed=None)
PRIVATE = Target(None, [], [])


@pytest.fixture(autouse=True)
def _keep_signals(monkeypatch: pytest.MonkeyPatch) -> None:
    """The verb takes the signals of its process, which is pytest's here."""
    monkeypatch.setattr(verb, "_raise_on_first_signal", lambda: None)


def replay(path: Path, target: Target, *, as_json: bool = False, is_dry_run: bool = False) -> int:
    source = Source(path, None)
    return verb.replay(source, target, ONCE, symbol=None, as_json=as_json, is_dry_run=is_dry_run)


def test_a_dry_run_says_what_would_be_sent_and_starts_nothing(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """For people before a long run, and for programs."""
    path = written(tmp_path, "TEST_2024-01-02_34200000_57600000_message_5.csv", LINES)
    assert replay(path, PRIVATE, is_dry_run=True) == 0
    assert capsys.readouterr().out.splitlines() == [
        "recorded    5 new, 1 reduce, 1 delete, 4 execute, 1 execute hidden, 0 auction, 0 halt",
        "time        9:30:00.100000 to 9:30:01.200000",
        "prices      49.9900 to 50.0200",
        "would send  11 messages: 9 orders, 2 cancels",
        "executions  4 recorded executions to compare",
        "recording   price levels in the file: 5; stale orders canceled: 0",
    ]
    assert replay(path, PRIVATE, is_dry_run=True, as_json=True) == 0
    said = capsys.readouterr()
    assert json.loads(said.out)["messages"] == 11
    assert "price levels in the file: 5" in said.err


def test_what_was_taken_out_is_not_said_to_be_recorded(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """The cancel for it is sent, and counted apart from the recorded ones."""
    text = "9,1,7,10,500000,1\n9,1,8,10,500000,-1\n"
    path = written(tmp_path, "a_message_1.csv", text)
    assert replay(path, PRIVATE, is_dry_run=True, as_json=True) == 0
    said = json.loads(capsys.readouterr().out)
    assert (said["recorded"]["delete"], said["taken_out"]) == (0, 1)
    assert (said["messages"], said["orders"], said["cancels"]) == (3, 2, 1)


def test_an_order_that_is_entered_twice_is_worth_a_line(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Its executions belong to the second one, and times that go back are no less odd."""
    text = "9,1,7,10,500000,1\n8,1,7,20,500000,1\n9,1,8,20,500000,1\n9,1,8,20,500000,1\n"
    assert replay(written(tmp_path, "day.csv", text), PRIVATE, is_dry_run=True) == 0
    later = "later messages apply to the second order"
    assert capsys.readouterr().out.splitlines()[-2:] == [
        f"recording   order 7 was entered twice (2 duplicate IDs in total); {later}",
        (
            "recording   timestamps that go backward: 1; these messages are delayed by up to 1 s, "
            "so check that the data is sorted"
        ),
    ]


def test_a_run_in_which_nothing_was_accepted_is_a_failure(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """With the reason most were refused for; there is nothing to give a percentage of."""
    path = written(tmp_path, "day.csv", "1,1,7,13,500000,1\n1,1,8,13,500000,1\n")
    with FakeServer() as server:
        target = Target(server.address, [Login("user", "SECRET")], ["R01"])
        with pytest.raises(
            SettingsError, match=r"accepted none of the 2 orders\ndetail: .*BAD_QUANTITY"
        ):
            replay(path, target)
        out = capsys.readouterr().out
        assert "0 orders accepted" in out
        assert "%" not in out
        assert replay(written(tmp_path, "day.csv", LINES), target) == 0


def test_prices_that_no_share_has_are_refused_before_a_venue_starts(tmp_path: Path) -> None:
    """Dollars instead of 10^-4 dollars; a named venue decides for itself."""
    path = written(tmp_path, "day.csv", "1,1,1,10,50,1\n1,1,2,10,51,-1\n1,4,1,10,50,1\n")
    with pytest.raises(SettingsError, match=r"units of \$0.0001, .* 51, is only \$0.0051"):
        replay(path, PRIVATE)
    with FakeServer() as server:
        target = Target(server.address, [Login("user", "SECRET")], ["R01"])
        assert replay(path, target) == 0


def test_prices_that_look_like_dollars_are_worth_a_line(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """A dry run and a real one show what was read."""
    cheap = LINES.replace("500000", "585").replace("500100", "586").replace("500200", "587")
    path = written(tmp_path, "day.csv", cheap.replace("499900", "584"))
    doubt = "no price is above 0.0587; if the file has prices in whole dollars, "
    replay(path, PRIVATE, is_dry_run=True)
    assert doubt in capsys.readouterr().out
    with FakeServer() as server:
        replay(path, Target(server.address, [Login("user", "SECRET")], ["R01"]))
        said = capsys.readouterr()
        assert "prices      0.0584 to 0.0587" in said.err
        assert doubt in said.out


def test_names_that_do_not_fit_the_wire_are_refused_at_once(tmp_path: Path) -> None:
    """Before a long file is read, and never with a stack trace."""
    for symbol in ("TOOLONGNAME", "ÄÖ", ""):
        with pytest.raises(SettingsError, match=r"--symbol must be 1 to 8 "):
            verb.replay(
                Source(tmp_path / "missing", None), PRIVATE, ONCE, symbol=symbol, as_json=False
            )
    for user, password, firm, option in (
        ("SEVENTH", "WORD", "R01", "--user must be 1 to 6 .*, not 'SEVENTH'"),
        ("USER", "LONGPASSWORD", "R01", "--password must be 1 to 10 printable ASCII characters\n"),
        ("USER", "WORD", "FIRST", "--firm must be 1 to 4 .*, not 'FIRST'"),
    ):
        with pytest.raises(SettingsError, match=option):
            verb.parse_target("127.0.0.1:1", [user], [password], [firm])


def test_a_venue_is_made_or_named_not_both(tmp_path: Path) -> None:
    """`--data` makes one, `--venue` names one."""
    with pytest.raises(SettingsError, match="--data and --venue cannot be used together"):
        verb.parse_target("127.0.0.1:1", ["USER"], ["WORD"], ["R01"], tmp_path)
    assert verb.parse_target(None, [], [], [], tmp_path).data == tmp_path


def test_a_file_that_may_lack_orders_is_a_cause_worth_a_line(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """A renamed file of few levels would look like a fault of the venue."""
    with FakeServer() as server:  # it never matches orders
        target = Target(server.address, [Login("user", "SECRET")], ["R01"])
        replay(written(tmp_path, "day.csv", LINES), target)
        assert "--levels N" in capsys.readouterr().out.splitlines()[-1]
        replay(written(tmp_path, "a_message_10.csv", LINES), target)
        assert "--levels N" not in capsys.readouterr().out
        refused = f"34200,1,7,{UNLUCKY_QTY},500000,1\n"
        replay(written(tmp_path, "day.csv", refused + LINES), target)
        assert "--levels N" not in capsys.readouterr().out, "refused orders are cause enough"


def test_the_only_symbol_of_a_day_file_is_the_instrument(tmp_path: Path) -> None:
    """`--symbol` is needed only if the file has several."""
    with FakeServer() as server:
        target = Target(server.address, [Login("user", "SECRET")], ["R01"])
        assert replay(written(tmp_path, "day", itch_day({"TEST": 3})), target) == 0
        symbols = {accepted.symbol for accepted, _, _ in server.venue.open.values()}
    assert [symbol.strip() for symbol in symbols] == [b"TEST"]


@pytest.mark.parametrize("given", [(["USER"], [], []), ([], ["WORD"], []), ([], [], ["R01"])])
def test_login_options_without_a_venue_are_rejected(given) -> None:
    """They would have no effect, because the temporary venue has its own users."""
    with pytest.raises(SettingsError, match="require --venue"):
        verb.parse_target(None, *given)
