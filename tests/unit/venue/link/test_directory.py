"""Users and their passwords, the session that a name stands for, and what accounts are called."""

import msgspec

from oms.messages.enums import CredentialKind, Entitlement, Protocol, SessionOption
from oms.messages.passwords import hash_password, is_right_password
from oms.messages.views import CredentialView, Directory, FirmView, SessionView, UserView
from oms.venue.link.directory import NOBODY, Credentials, DirectoryIndex

SALT = b"s" * 16
OLD = hash_password(b"Secret", SALT)
EXACT = hash_password(b"Secret", SALT, is_exact=True)
BY_OUCH = CredentialView(0, CredentialKind.OUCH_PASSWORD, SALT, OLD)
BY_OTHERS = CredentialView(3, CredentialKind.PASSWORD, SALT, EXACT)
ANNA = UserView(1, 1, "ANNA", SALT, OLD, {1: Entitlement.ENTER}, 0, [BY_OUCH, BY_OTHERS])
BOB = UserView(2, 1, "BOB", SALT, OLD, {1: Entitlement.ENTER}, 0, [BY_OUCH])


def opened(number: int, user: UserView, name: str = "", **more: int) -> SessionView:
    """A FIX session."""
    session = SessionView(number, user.user_id, Protocol.FIX, 0, 0, False, 0, 0, 0, name=name)
    return msgspec.structs.replace(session, **more)


SESSIONS = [
    opened(1, ANNA, "desk-1"),
    opened(2, ANNA),
    opened(3, ANNA, "BOB"),
    opened(4, BOB),
    opened(5, ANNA, protocol=Protocol.OUCH),
    opened(6, BOB, protocol=Protocol.OUCH),
]


def index(*users: UserView, sessions: list[SessionView] = SESSIONS) -> DirectoryIndex:
    """A directory of these users; account 2 has a name of its own."""
    accounts = [FirmView(1, 1, "ONE "), FirmView(2, 1, "TWO ", "Pension fund, growth")]
    return DirectoryIndex(
        Directory(1, 7, 20261221, 0, True, [], accounts, list(users) or [ANNA, BOB], sessions)
    )


def is_right(password: bytes, who: Credentials) -> bool:
    """As a gateway compares it."""
    return is_right_password(password, salt=who.salt, key_hash=who.key_hash, is_exact=who.is_exact)


def test_each_protocol_compares_with_its_own_password() -> None:
    """Case counts where the protocol has room for it, and the user has such a password."""
    names = index()
    for user, protocol, is_exact in (
        ("anna", Protocol.FIX, True),
        ("anna", Protocol.OUCH, False),
        ("Bob", Protocol.FIX, False),
        ("Bob", Protocol.OUCH, False),
    ):
        who = names.credentials(user, protocol)
        assert is_right(b"Secret", who)
        assert is_right(b"SECRET", who) is not is_exact


def test_who_has_no_password_for_a_protocol_is_nobody_there() -> None:
    """With a long password alone OUCH is closed to a user; without any password everything is."""
    only = msgspec.structs.replace(ANNA, credentials=[BY_OTHERS])
    assert index(only).credentials("ANNA", Protocol.OUCH) == NOBODY
    assert index(only).credentials("ANNA", Protocol.FIX).session_id == 2
    none = msgspec.structs.replace(ANNA, credentials=[], salt=bytes(16), key_hash=bytes(32))
    for protocol in (Protocol.OUCH, Protocol.FIX):
        assert index(none).credentials("ANNA", protocol) == NOBODY


def test_a_session_is_found_by_its_name_before_its_user() -> None:
    """By a CompID alone, a user's name alone, or both."""
    names = index()
    for user, comp_id, session_id in (
        ("ANNA", "", 2),
        ("desk-1", "", 1),
        ("", "desk-1", 1),
        ("anna", "desk-1", 1),
        ("anna", "DESK-1", 2),
        ("anna", "anything", 2),
        ("bob", "desk-1", 4),  # another's: his own
        ("", "BOB", 4),  # a user's name is his
        ("anna", "BOB", 3),
        ("nobody", "desk-1", 0),
        ("", "DESK-1", 0),
        ("", "", 0),
    ):
        found = names.credentials(user, Protocol.FIX, comp_id).session_id
        assert found == session_id, (user, comp_id)
    assert names.credentials("desk-1", Protocol.OUCH) == NOBODY


def test_who_may_only_look_does_not_log_in() -> None:
    """A user that may not enter orders for an account has no session to log in to."""
    for rights in ({1: Entitlement.DROP_COPY | Entitlement.READ}, {0: Entitlement.ENTER}, {}):
        clerk = msgspec.structs.replace(BOB, entitlements=rights)
        assert index(clerk).credentials("BOB", Protocol.FIX) == NOBODY


def test_who_may_only_read_copies_logs_in_where_they_are_read() -> None:
    reads = [opened(4, BOB, options=SessionOption.READS_COPIES)]
    clerk = msgspec.structs.replace(BOB, entitlements={1: Entitlement.DROP_COPY})
    assert index(clerk, sessions=reads).credentials("BOB", Protocol.FIX).session_id == 4
    idle = msgspec.structs.replace(BOB, entitlements={0: Entitlement.DROP_COPY})
    assert index(idle, sessions=reads).credentials("BOB", Protocol.FIX) == NOBODY


def test_an_account_is_found_by_both_names() -> None:
    """`account_names` has the longer one."""
    names = index()
    assert names.accounts == {b"ONE": 1, b"TWO": 2, b"Pension fund, growth": 2}
    assert names.account_names == {1: b"ONE", 2: b"Pension fund, growth"}
