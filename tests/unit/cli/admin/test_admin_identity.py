"""Passwords, keys and shared client order ids, from the typed command to the login."""

import re
from pathlib import Path

import pytest

from oms.cli.gateway_add import open_sessions
from oms.datadir.gateway_kinds import Gateway
from oms.messages.admin_commands import AddUser, SetCredential
from oms.messages.enums import CredentialKind, FixVersion, Protocol, SessionOption, SessionSetting
from oms.messages.passwords import is_right_password
from oms.messages.views import UserView
from oms.venue.link.directory import NOBODY, DirectoryIndex
from tests.support.older_rules import begin_with_rules
from tests.unit.admin import test_session
from tests.unit.admin.test_session import FakeVenue, session
from tests.unit.cli.typed import admin, refused

FIX = Gateway("fix", "f1")

LONG = "correct horse, battery Staple"


def user_of(venue: FakeVenue, name: str) -> UserView:
    """A login as the venue has it."""
    users = venue.engine.directory().users
    return next(user for user in users if user.name.strip("\0 ") == name)


def lets_in(venue: FakeVenue, name: str, protocol: Protocol, password: str) -> bool:
    """Whether a gateway would accept this login."""
    who = DirectoryIndex(venue.engine.directory()).credentials(name, protocol)
    return who != NOBODY and is_right_password(
        password.encode(), salt=who.salt, key_hash=who.key_hash, is_exact=who.is_exact
    )


def test_a_password_takes_the_place_of_all_before(venue: FakeVenue) -> None:
    """Long, short or generated: after a change the former password is refused."""
    open_sessions(session(venue), FIX)
    made_up = re.compile(r"password (\w{10}) ")
    before = ""
    for given in ("Shortest", LONG, "", "OnceAgain", LONG, "AnotherOne"):
        words = ("--password-stdin",) if given else ()
        said = admin("user", "password", "guest", *words, stdin=f"{given}\n")
        password = given or made_up.search(said)[1]
        assert not given or given not in said
        is_short = len(password) <= 10
        assert ("not usable over OUCH" in said) is not is_short
        assert lets_in(venue, "GUEST", Protocol.FIX, password)
        assert lets_in(venue, "GUEST", Protocol.OUCH, password) is is_short
        assert lets_in(venue, "GUEST", Protocol.OUCH, password.swapcase()) is is_short
        if given:
            assert not lets_in(venue, "GUEST", Protocol.FIX, password.swapcase())
        for protocol in (Protocol.FIX, Protocol.OUCH):
            assert not before or not lets_in(venue, "GUEST", protocol, before)
        before = password


def test_a_password_that_nobody_could_send_is_refused(venue: FakeVenue) -> None:
    """Where OUCH alone is spoken its ten characters are all there is."""
    line = ("user", "password", "GUEST", "--password-stdin")
    assert "8 to 10 printable ASCII" in (said := refused(*line, stdin=LONG))
    assert "oms gateway add" in said
    assert LONG not in said
    open_sessions(session(venue), FIX)
    for bad in ("", "x", "x" * 7, "with\ta tab", "sehr schön", "x" * 1025):
        assert "8 to 1024 printable ASCII" in refused(*line, stdin=f"{bad}\n")
    assert "there is no user 'NOBODY'" in refused("user", "password", "NOBODY")
    assert not [item for item in venue.submitted if isinstance(item, SetCredential)]


def test_a_login_that_ouch_has_no_room_for_is_for_fix(venue: FakeVenue) -> None:
    """Without a FIX gateway the name is rejected. With one, the output notes the restriction."""
    line = ("user", "add", "Student-Number-1", "--account", "GST", "--password-stdin")
    assert "1 to 6 printable ASCII" in refused(*line, stdin=LONG)
    open_sessions(session(venue), FIX)
    assert "1 to 16 printable ASCII" in refused(*(*line[:2], "S" * 17, *line[3:]), stdin=LONG)
    assert not [item for item in venue.submitted if isinstance(item, AddUser)]
    assert "not usable over OUCH" in admin(*line, stdin=LONG)
    assert lets_in(venue, "student-number-1", Protocol.FIX, LONG)
    assert not lets_in(venue, "student-number-1", Protocol.OUCH, LONG)
    said = admin("user", "add", "anna", "--account", "GST", "--password-stdin", stdin="Password\n")
    assert "not usable over OUCH" not in said
    for protocol in (Protocol.FIX, Protocol.OUCH):
        assert lets_in(venue, "ANNA", protocol, "Password")
    assert not lets_in(venue, "ANNA", Protocol.FIX, "password")


KEY = "19bf44096984cdfe8541bac167dc3b96c85086aa30b6b6cb0c5c38ad703166e1"
IN_PEM = """-----BEGIN PUBLIC KEY-----
MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=
-----END PUBLIC KEY-----
"""  # RFC 8410, 10.1
OTHER = "17a8e1b78468bf84c031870d9b9647a9b018b6739a95f18648624e70f36a0bec"
IN_OPENSSH = (
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBeo4beEaL+EwDGHDZuWR6mwGLZzmpXxhkhiTnDzagvs anna@desk"
)


def test_a_public_key_is_read_in_every_form(venue: FakeVenue, tmp_path: Path) -> None:
    """As OpenSSL and OpenSSH write it, and plain; listed and taken back by its place."""
    file = tmp_path / "key"
    for text, written, place in ((IN_PEM, KEY, 1), (f"{IN_OPENSSH}\n", OTHER, 2)):
        file.write_text(text)
        assert f"{written} to GUEST as credential {place}" in admin(
            "user", "key", "guest", "--public", str(file)
        )
        assert "already has this key" in refused("user", "key", "GUEST", "--public", written)
        assert written in admin("user", "keys", "guest")
    assert "revoked credential 1" in admin("user", "keys", "GUEST", "--remove", "1")
    assert KEY not in admin("user", "keys", "GUEST")
    assert "of GUEST are: 0, 2" in refused("user", "keys", "GUEST", "--remove", "1")
    assert "as credential 1" in admin("user", "key", "GUEST", "--public", KEY.upper())
    held = {view.place: view for view in user_of(venue, "GUEST").credentials}
    assert held[1].kind == held[2].kind == CredentialKind.ED25519
    assert (held[1].verifier.hex(), held[2].verifier.hex()) == (KEY, OTHER)
    for number in range(3, 8):
        admin("user", "key", "GUEST", "--public", f"{number:064x}")
    assert "maximum number of" in refused("user", "key", "GUEST", "--public", "9" * 64)


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("-----BEGIN PRIVATE KEY-----\nSECRET\n-----END PRIVATE KEY-----", "a private key"),
        ("-----BEGIN OPENSSH PRIVATE KEY-----\nSECRET", "a private key"),
        ("ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQDH SECRET", "not an Ed25519 key"),
        (IN_PEM.replace("K2Vw", "K2Vu"), "not an Ed25519 key"),  # X25519
        (IN_PEM.replace("ZuE=", ""), "not an Ed25519 key"),
        (IN_OPENSSH.replace("AAAAC3", "AAAAC3="), "not valid base64"),
        (KEY[1:], "not in PEM"),
        ("SECRET", "not in PEM"),
        ("", "not in PEM"),
    ],
)
def test_what_is_no_public_key_is_refused_and_not_repeated(
    venue: FakeVenue, tmp_path: Path, text: str, why: str
) -> None:
    """In a file or on the command line; a private one least of all."""
    file = tmp_path / "key"
    file.write_text(text)
    for given in (str(file), text):
        said = refused("user", "key", "GUEST", f"--public={given}")
        assert why in said
        assert "SECRET" not in said
    assert venue.submitted == []


def test_a_login_uses_the_client_order_ids_of_another(venue: FakeVenue) -> None:
    """`names-of` also gives the login its own ones again."""
    assert "of GUEST" in admin("user", "names-of", "take1", "guest")
    assert user_of(venue, "TAKE1").names_of == user_of(venue, "GUEST").user_id
    assert "client order ids of" in admin("show", "directory")
    assert "its own" in admin("user", "names-of", "TAKE1", "TAKE1")
    assert user_of(venue, "TAKE1").names_of == 0
    assert "client order ids of" not in admin("show", "directory")


def test_there_is_room_for_more_client_order_ids(venue: FakeVenue) -> None:
    """Their number can be raised, not lowered."""
    assert "capacity is 2,000,000" in admin("capacity", "--client-order-ids", "2000000")
    assert "below the current capacity" in refused("capacity", "--client-order-ids", "1999999")
    assert len(venue.submitted) == 2  # The login, and the first command.


def test_a_session_changes_and_keeps_what_is_not_named(venue: FakeVenue) -> None:
    """The command takes the session's name or its number."""
    open_sessions(session(venue), FIX)
    admin("session", "add", "GUEST", "--name", "desk-1", "--cancel-on-disconnect")
    before = venue.engine.directory().sessions[-1]
    admin("session", "set", "desk-1", "--numbers-begin-at-logon")
    admin("session", "set", str(before.session_id), "--name", "desk-2", "--account", "M1")
    after = venue.engine.directory().sessions[-1]
    assert (after.name, after.settings, after.default_account_id) == ("desk-2", 1, 1)
    assert (after.options, after.user_id) == (before.options, before.user_id)
    admin("session", "set", "desk-2", "--keep-orders", "--numbers-go-on")
    after = venue.engine.directory().sessions[-1]
    assert (after.options, after.settings) == (before.options - 1, 0)
    for words, why in (
        (("desk-1", "--account", "M1"), "there is no session 'desk-1'"),
        (("desk-2",), "no change was specified"),
        (("desk-2", "--name", "take1"), "take1 is the name of another user"),
        (("2", "--numbers-begin-at-logon"), "only apply to FIX sessions"),
        (("desk-2", "--time-digits", "7"), "--time-digits 7 is not valid"),
        (("desk-2", "--version", "5.0"), "'5.0' is not a supported FIX version"),
        (("GUEST", "--cancel-on-disconnect"), "specify the session by its number: "),
    ):
        assert why in refused("session", "set", *words)


@pytest.mark.parametrize(
    "words",
    [("--drop-copy", "--reset-seq-on-logon"), ("--reads-copies", "--numbers-begin-at-logon")],
)
def test_both_spellings_of_the_session_options_work(
    venue: FakeVenue, words: tuple[str, str]
) -> None:
    open_sessions(session(venue), FIX)
    admin("session", "add", "GUEST", "--name", "copies", *words)
    added = venue.engine.directory().sessions[-1]
    assert added.options & SessionOption.READS_COPIES
    assert added.settings == SessionSetting.NUMBERS_BEGIN_AT_LOGON


@pytest.mark.parametrize("name", ["5.0SP2", "5.0sp2", "FIX.5.0SP2", "FIXT.1.1"])
def test_a_session_is_bound_to_fix_50_sp2(venue: FakeVenue, name: str) -> None:
    open_sessions(session(venue), FIX)
    admin("session", "add", "GUEST", "--name", "new", "--version", name)
    assert venue.engine.directory().sessions[-1].version == FixVersion.FIX50SP2
    assert "version 5.0SP2" in admin("show", "directory")


def test_only_a_fix_session_has_complete_reports(venue: FakeVenue) -> None:
    admin("session", "add", "GUEST", "--name", "full", "--complete-reports")
    admin("session", "set", "full", "--keep-user-tags")
    assert "complete-reports" in admin("show", "directory")
    admin("session", "set", "full", "--basic-reports")
    assert venue.engine.directory().sessions[-1].settings == SessionSetting.KEEPS_USER_TAGS
    words = ("--name", "other", "--protocol", "ouch", "--complete-reports")
    assert "only apply to FIX" in str(refused("session", "add", "GUEST", *words))


def test_complete_reports_require_their_rule_version(monkeypatch, request) -> None:
    begin_with_rules(monkeypatch, 11)
    monkeypatch.setattr(test_session, "genesis", test_session.genesis.__wrapped__)
    request.getfixturevalue("venue")
    error = refused("session", "add", "GUEST", "--name", "full", "--complete-reports")
    assert "version 12" in str(error)


def test_a_session_reads_copies_as_it_was_agreed(venue: FakeVenue) -> None:
    open_sessions(session(venue), FIX)
    words = ("--reads-copies", "--keep-user-tags", "--time-digits", "6", "--version", "FIX.4.2")
    admin("session", "add", "GUEST", "--name", "copies", *words)
    assert "version 4.2" in admin("show", "directory")
    added = venue.engine.directory().sessions[-1]
    assert added.version == FixVersion.FIX42
    reads, keeps = int(SessionOption.READS_COPIES), int(SessionSetting.KEEPS_USER_TAGS)
    assert (added.options & reads, added.settings, added.time_digits) == (reads, keeps, 6)
    admin("session", "set", "copies", "--enters-orders", "--refuse-user-tags")
    after = venue.engine.directory().sessions[-1]
    assert (after.options & reads, after.settings, after.time_digits) == (0, 0, 6)
    assert after.version == FixVersion.FIX42
    admin("session", "set", "copies", "--version", "either")
    admin("session", "set", "take1", "--version", "4.4")  # its only one of FIX
    spoken = {one.user_id: one.version for one in venue.engine.directory().sessions if one.version}
    assert spoken == {user_of(venue, "TAKE1").user_id: FixVersion.FIX44}
    assert venue.engine.directory().sessions[-1].version == FixVersion.EITHER
