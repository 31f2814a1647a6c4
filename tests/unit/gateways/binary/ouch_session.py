"""A binary session as its tests hold it: a directory, packets, events, and what it answers.

Used by test_session.py and test_session_stream.py.
"""

from oms.gateways.binary.session import Session, State
from oms.gateways.tcp.actions import Action, CheckPassword, Close
from oms.messages.enums import CredentialKind, Entitlement, EventKind, Protocol
from oms.messages.event_records import EVENT
from oms.messages.passwords import hash_password
from oms.messages.views import (
    CredentialView,
    Directory,
    FirmView,
    InstrumentView,
    SessionView,
    UserView,
)
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.window import LoggedIn
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m

DATE = 20261122
NAME = b"20261122"
MIDNIGHT_NS = 1_790_000_000_000_000_000
LOGIN_NS = MIDNIGHT_NS + 1_000_000
SALT = bytes(range(16))
S = 1_000_000_000
ORDER = soupbin.unsequenced(ouch.encode(m.EnterOrder(1, ord("B"), 10, b"OAK", 990_000)))
NOT_AFTER_NS = 99


def directory(*, bits: int = Entitlement.ENTER, date: int = DATE) -> DirectoryIndex:
    """A venue with one instrument and one OUCH user, MM01 with the password secret."""
    verifier = hash_password(b"secret", SALT)
    password = CredentialView(0, CredentialKind.OUCH_PASSWORD, SALT, verifier)
    return DirectoryIndex(
        Directory(
            applied_index=1,
            cluster_id=1,
            trading_date=date,
            midnight_ns=MIDNIGHT_NS,
            is_day_open=True,
            instruments=[InstrumentView(1, "OAK", 1, 100, 4, 0, 0, 0, 500, 3)],
            accounts=[FirmView(1, 1, "A1")],
            users=[UserView(2, 1, "MM01", SALT, verifier, {1: bits}, 0, [password])],
            sessions=[
                SessionView(1, 1, Protocol.ADMIN, 0, 0, False, 0, 0, 0),
                SessionView(2, 2, Protocol.OUCH, 1, 0, False, 0, 0, 0),
            ],
        )
    )


def login(
    *,
    sequence: int = 1,
    session: bytes = b"",
    timeout_ms: int | None = None,
    user: bytes = b"mm01",
    password: bytes = b"secret",
) -> bytes:
    """A login packet."""
    return soupbin.login_request(
        soupbin.LoginRequest(user, password, session, sequence, timeout_ms)
    )


def logged_in(out_seq: int, *, date: int = DATE) -> LoggedIn:
    """The log's answer to the login."""
    return LoggedIn(1, out_seq, LOGIN_NS, date, MIDNIGHT_NS)


def record(out_seq: int, *, timestamp_ns: int = LOGIN_NS - 1) -> bytes:
    """Event `out_seq` of the stream: a cancel whose quantity is its number."""
    return EVENT.pack(
        EventKind.ORDER_CANCELED, 1, ord("U"), 0, 2, 900 + out_seq, out_seq, 1, timestamp_ns, 1, 1,
        0, 0, 7, 3, 990_000, out_seq, 0, 0, 0, 0, 0, 0, b"", b"", 0, 0, 0,
    )  # fmt: skip


def day_start() -> bytes:
    """The first event of a new day's stream."""
    return EVENT.pack(
        EventKind.SYSTEM_EVENT, 0, ord("S"), 0, 2, 5000, 1, 0, LOGIN_NS + S, 0, 0, 0, 0, 0, 0, 0,
        0, 0, 0, 0, 0, 0, 0, b"", b"", 0, 0, 0,
    )  # fmt: skip


def sent_numbers(actions: list[Action]) -> list[int]:
    """The numbers of the sequenced cancels among the bytes to send."""
    data = b"".join(action for action in actions if isinstance(action, bytes))
    frames = [f for f in soupbin.FrameSplitter().feed(data) if f[0] == soupbin.SEQUENCED]
    messages = [ouch.decode_outbound(frame, 1) for frame in frames]
    return [message.qty for message in messages if isinstance(message, m.Canceled)]


def close_of(actions: list[Action]) -> Close:
    """The close among the actions; it must be the last."""
    assert isinstance(actions[-1], Close), actions
    return actions[-1]


def checked(packet: bytes, *, index: DirectoryIndex | None = None) -> tuple[Session, list[Action]]:
    """A session whose password was right."""
    session = Session(index or directory(), 0)
    actions = session.receive(packet, S, NOT_AFTER_NS)
    assert isinstance(actions[0], CheckPassword)
    return session, session.password_checked(is_right=True, now_ns=S)


def live(*, out_seq: int = 0, packet: bytes | None = None) -> Session:
    """A session that is logged in and has nothing to replay."""
    session, _ = checked(packet or login(sequence=out_seq + 1))
    session.logged_in(logged_in(out_seq), S, NOT_AFTER_NS)
    assert session.state is State.LIVE
    return session
