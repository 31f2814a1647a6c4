"""Members, days and amounts as they are typed, up to the state of a real engine."""

import pytest
from typer.testing import CliRunner

from oms.cli.gateway_add import open_sessions
from oms.cli.main import app
from oms.datadir.gateway_kinds import Gateway
from oms.messages.admin_commands import (
    AddParticipant,
    AddUser,
    AdminMassCancel,
    SetKill,
    SetRisk,
    StartDay,
)
from oms.messages.enums import Protocol, SessionOption
from oms.venue.link.directory import DirectoryIndex
from tests.unit.admin.test_session import FakeVenue, session
from tests.unit.cli.typed import admin, refused

FIX = Gateway("fix", "f1")


def test_a_member_is_added_by_name(venue: FakeVenue) -> None:
    """Participant, account, login: the name that was given first is enough."""
    assert "participant 7 HARBOR\n" in admin("participant", "add", "HARBOR")
    assert "account 10 NTH" in admin("account", "add", "NTH", "--participant", "HARBOR")
    assert "account 11 NT2" in admin("account", "add", "NT2", "--participant", "7")
    said = admin("user", "add", "anna", "--account", "NTH", "--account", "NT2")
    assert "ANNA may use account NT2" in said
    directory = venue.engine.directory()
    assert [item.participant_id for item in directory.accounts[9:]] == [7, 7]
    assert directory.users[-1].name.strip("\0 ") == "ANNA"


def test_a_name_that_means_nothing_or_two_is_refused(venue: FakeVenue) -> None:
    """Nothing is sent for a name that is unknown, taken or ambiguous."""
    assert "available: VENUE, NORTH" in refused("account", "add", "X", "--participant", "UP")
    assert "participant SOUTH already exists" in refused("participant", "add", "SOUTH")
    assert "only of digits" in refused("participant", "add", "77")
    assert "longer than 16" in refused("participant", "add", "N" * 17)
    assert "there is no participant 99" in refused("account", "add", "X", "--participant", "99")
    assert venue.submitted == []
    for number in (7, 8):
        session(venue).execute(AddParticipant(0, 0, 0, 0, number, b"B"))
    assert "by its number, one of [7, 8]" in refused("account", "add", "X", "--participant", "B")


def test_a_login_is_of_one_participant_and_has_its_name_alone(venue: FakeVenue) -> None:
    """Accounts of two participants are refused, and so is a name that is taken."""
    words = ("user", "add", "ANNA", "--account", "M1", "--account", "M2")
    assert "M1, M2 belong to different participants" in refused(*words)
    assert "user GUEST already exists" in refused("user", "add", "guest", "--account", "GST")
    assert not [
        item for item in venue.submitted if isinstance(item, AddUser) and b"ANNA" in item.name
    ]


def test_a_negative_amount_is_an_amount(venue: FakeVenue) -> None:
    """Also behind `--`; an unknown option is still an error."""
    before = venue.cash()
    admin("deposit", "M1", "-100.50")
    admin("deposit", "M1", "--", "-100.50")
    assert venue.cash() == before - 2_010_000
    admin("shares", "M1", "ALDER", "-5")
    assert "it must be positive" in refused("transfer", "M1", "M2", "-5")
    wrong = ["admin", "deposit", "M1", "5", "--currncy", "EUR", "--data", "x"]
    assert CliRunner().invoke(app, wrong).exit_code == 2


@pytest.mark.parametrize(
    "words",
    [
        ("deposit", "GST", "5"),
        ("deposit", "GST", "-5"),
        ("shares", "GST", "ALDER", "5", "--cost", "500"),
        ("transfer", "M1", "GST", "5"),
        ("transfer", "M1", "GST", "5", "--symbol", "ALDER"),
    ],
)
def test_the_same_with_the_same_key_is_said_to_have_no_effect(
    venue: FakeVenue, words: tuple[str, ...]
) -> None:
    """A second "applied" would look as if the money had come twice."""
    assert admin(*words, "--key", "77").startswith("applied (event ")
    before = venue.engine.totals(), venue.engine.account(1)
    assert admin(*words, "--key", "77").startswith(
        "already applied with key 77, and not repeated: "
    )
    assert (venue.engine.totals(), venue.engine.account(1)) == before


def test_a_second_day_on_one_date_has_the_next_date(
    venue: FakeVenue, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Two lessons on a day; and both ways to write a date."""
    monkeypatch.setattr("time.time_ns", lambda: venue.now_ns)
    today = venue.engine.directory().trading_date
    assert f"day {today} is still open; end it" in refused("day", "start")
    for date, words in (
        (today + 1, ()),
        (today + 2, ()),
        (20261222, ("--date", "2026-12-22")),
        (20261223, ("--date", "20261223")),
    ):
        admin("day", "end")
        said = admin("day", "start", *words)
        assert f"started the trading day {date}" in said
        assert "oms admin phase all CONTINUOUS" in said
        assert venue.engine.directory().trading_date == date
    midnights = {item.midnight_ns for item in venue.submitted if isinstance(item, StartDay)}
    (midnight_ns,) = midnights
    hours, rest = divmod(midnight_ns, 3_600 * 10**9)
    assert (hours % 24, rest) == (4, 0), "midnight in New York, in summer"
    assert 0 <= venue.now_ns - midnight_ns < 86_400 * 10**9
    admin("day", "end")
    assert "use --date 20261224 or later" in refused("day", "start", "--date", "2026-12-23")
    for text in ("2026-13-01", "2026-1-2", "202612", "tomorrow", "20261301"):
        assert "the form 2026-12-22 or 20261222" in refused("day", "start", "--date", text)


def test_what_concerns_a_login_concerns_all_of_its_sessions(venue: FakeVenue) -> None:
    """A user who is stopped must not go on trading by another protocol."""
    open_sessions(session(venue), FIX)
    for words, told, field in (
        (("kill", "user", "GUEST"), SetKill, "scope_id"),
        (("set-risk", "--user", "GUEST", "--max-open-orders", "5"), SetRisk, "scope_id"),
        (("cancel", "--user", "GUEST"), AdminMassCancel, "of_session_id"),
    ):
        assert admin(*words).count("applied") == 1
        sent = [getattr(item, field) for item in venue.submitted if isinstance(item, told)]
        directory = venue.engine.directory()
        (guest,) = (one for one in directory.users if one.name.strip("\0 ") == "GUEST")
        own = [one.session_id for one in directory.sessions if one.user_id == guest.user_id]
        assert sent == own
        assert len(own) == 2


def test_an_account_is_called_by_either_name(venue: FakeVenue) -> None:
    """FIX has room for what OUCH has not; no name is two accounts'."""
    line = ("account", "add", "PENS", "--participant", "NORTH", "--name", "Pension fund, growth")
    admin(*line)
    admin("deposit", "Pension fund, growth", "5")
    admin("deposit", "PENS", "5")
    number = len(venue.engine.directory().accounts)
    account = venue.engine.account(number)
    assert account is not None
    assert account.cash == 100_000
    assert "Pension fund, growth" in admin("show", "directory")
    for firm, name, why in (
        ("P2", "Pension fund, growth", "account Pension fund, growth already exists"),
        ("P2", "GST", "account GST already exists"),
        ("P2", "N" * 33, "longer than 32"),
        ("P2", "venue", "is a reserved word"),
    ):
        assert why in refused("account", "add", firm, "--participant", "NORTH", "--name", name)
    assert len(venue.engine.directory().accounts) == number


def test_a_login_has_several_sessions_by_name(venue: FakeVenue) -> None:
    """Each is found by what its client calls itself, and by nothing else."""
    open_sessions(session(venue), FIX)
    said = admin("session", "add", "guest", "--name", "desk-1", "--account", "M1")
    assert "of GUEST for FIX: desk-1" in said
    admin("session", "add", "GUEST", "--name", "desk-2", "--cancel-on-disconnect")
    admin("session", "add", "GUEST", "--name", "G2", "--protocol", "OUCH")
    names = DirectoryIndex(venue.engine.directory())
    numbers = [
        names.credentials("GUEST", protocol, name).session_id
        for protocol, name in (
            (Protocol.FIX, "GUEST"),
            (Protocol.FIX, "desk-1"),
            (Protocol.FIX, "desk-2"),
            (Protocol.OUCH, ""),
        )
    ]
    numbers.append(names.credentials("G2", Protocol.OUCH).session_id)
    assert len({*numbers, 0}) == 6
    first, second = venue.engine.directory().sessions[-3:-1]
    assert (first.default_account_id, first.options) == (1, SessionOption.NUMBERS_LOGINS)
    assert second.options == SessionOption.NUMBERS_LOGINS | SessionOption.CANCEL_ON_DISCONNECT
    shown = admin("show", "directory")
    assert "desk-1" in shown
    assert "cancel-on-disconnect" in shown
    for words, why in (
        (("--name", "desk-1"), "is already named desk-1"),
        (("--name", "take1"), "take1 is the name of another user"),
        (("--name", "N" * 33), "longer than 32"),
        (("--name", "DESK-22", "--protocol", "ouch"), "longer than 6"),
        (("--name", "X", "--protocol", "http"), "the protocols are fix, ouch"),
    ):
        assert why in refused("session", "add", "GUEST", *words)
