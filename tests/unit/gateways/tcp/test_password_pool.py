"""Logins get the right answer: when all clients come at once, without memory, for new users."""

import asyncio
import errno
import itertools
import os
import threading
from types import SimpleNamespace

import pytest

from oms.admin.genesis import OWN_ACCOUNT, add_user
from oms.gateways.tcp import password_pool
from oms.gateways.tcp.actions import CheckPassword
from oms.messages.admin_commands import Grant, OpenSession, SetCredential
from oms.messages.commands import Login
from oms.messages.enums import CredentialKind, Protocol
from oms.messages.passwords import hash_password
from oms.venue.link.directory import NOBODY
from tests.support.link_venue import NODES, FakeClock
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.lines import OUCH, LetIn, Refused, Spoken
from tests.unit.gateways.served_venue import Scenario, ServedVenue
from tests.unit.gateways.served_venue import play as play_in

SESSIONS = 5  # of the venue: the administrator's, two for OUCH and two for FIX


def play(scenario: Scenario) -> None:
    """Passwords are the same for every protocol; these clients speak OUCH."""
    play_in(scenario, OUCH)


def test_no_number_of_logins_at_once_is_called_a_wrong_password(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Everybody logs in again when a gateway was lost: they wait for their turn."""
    is_open = threading.Event()
    monkeypatch.setattr(password_pool, "is_right_password", lambda *_, **__: is_open.wait(30))

    async def scenario(served: ServedVenue) -> None:
        clients = [await served.connect() for _ in range(512)]
        for client in clients:
            client.login()
        listener = served.listener
        await served.until(
            lambda: sum(bool(one.session.user) for one in listener.connections) == len(clients)
        )
        is_open.set()
        await served.until(lambda: all(client.heard for client in clients))
        assert all(isinstance(client.heard[0], LetIn) for client in clients)

    play(scenario)


def test_check_of_a_client_that_has_left_is_not_made(monkeypatch: pytest.MonkeyPatch) -> None:
    """A client that gives up and returns does not make others wait for two checks."""
    checked: list[bytes] = []
    is_open = threading.Event()

    def check(password: bytes, **_: bytes) -> bool:
        is_open.wait(10)
        checked.append(password)
        return True

    monkeypatch.setattr(password_pool, "is_right_password", check)

    async def scenario(served: ServedVenue) -> None:
        first = [await served.connect() for _ in range(password_pool.PASSWORD_THREADS)]
        for client in first:
            client.login(password="first")
        pool = served.listener._passwords
        await served.until(lambda: pool._running == len(first))
        gone, last = await served.connect(), await served.connect()
        gone.login(password="gone")
        await served.until(lambda: len(pool._waiting) == 1)
        last.login(password="last")
        gone.writer.transport.abort()
        await served.until(lambda: len(served.listener.connections) == len(first) + 1)
        is_open.set()
        await served.until(lambda: all(client.heard for client in (*first, last)))
        assert sorted(checked) == [b"first"] * len(first) + [b"last"]  # by threads, in any order

    play(scenario)


@pytest.mark.parametrize(
    "error", [MemoryError(), OSError(errno.ENOMEM, "no memory"), RuntimeError("no thread")]
)
@pytest.mark.parametrize("place", ["pool", "thread"])
def test_check_that_cannot_be_made_refuses_nobody(
    error: Exception, place: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """No memory or no thread: this connection closes without an answer, the next is served."""

    def fail(*_: object, **__: object) -> bool:
        raise error

    async def scenario(served: ServedVenue) -> None:
        client = await served.connect()
        with monkeypatch.context() as patch:
            if place == "pool":
                patch.setattr(served.listener._passwords._threads, "submit", fail)
            else:
                patch.setattr(password_pool, "is_right_password", fail)
            client.login()
            await served.until(lambda: client.is_over)
        assert client.heard == []
        assert "could not be checked" in served.log.getvalue()
        await served.logged_in()

    play(scenario)


def test_user_who_was_added_a_moment_ago_can_log_in() -> None:
    """The venue has answered the administrator; this gateway has not heard of it yet."""

    async def scenario(served: ServedVenue) -> None:
        served.venue.down.update(NODES)  # no directory comes
        served.venue.apply([Login(1, 4711, 1)])
        signed = ((1, 1, number, 1 << 62) for number in itertools.count(1))
        user = add_user("U9", "P9", 4, 2, next(signed))
        served.venue.apply([user, OpenSession(*next(signed), SESSIONS + 1, 4, 1, Protocol.OUCH)])
        served.venue.apply([Grant(*next(signed), 4, 1, OWN_ACCOUNT)])
        client = await served.connect()
        client.login(user="u9", password="p9")
        await served.until(lambda: bool(served.listener._passwords._wrong))
        assert client.heard == []
        served.venue.down.clear()
        await served.until(lambda: bool(client.heard))
        assert client.heard == [LetIn(1)]

    play(scenario)


def test_password_that_was_right_is_not_hashed_again(monkeypatch: pytest.MonkeyPatch) -> None:
    """On a new day everybody logs in again; a wrong password is still checked, and refused."""
    checked: list[bytes] = []
    real = password_pool.is_right_password

    def check(password: bytes, *, salt: bytes, key_hash: bytes, is_exact: bool) -> bool:
        checked.append(password)
        return real(password, salt=salt, key_hash=key_hash, is_exact=is_exact)

    monkeypatch.setattr(password_pool, "is_right_password", check)

    async def scenario(served: ServedVenue) -> None:
        await served.logged_in()
        await served.logged_in()
        await served.logged_in(user="u2")
        assert checked == [b"p1", b"p2"]
        for password in ("p2", "p3", ""):
            line = await served.connect()
            line.login(password=password)
            await served.until(lambda line=line: line.is_over)
            assert line.heard == [Refused()]
        assert checked == [b"p1", b"p2", b"p2", b"p3", b""]

    play(scenario)


@pytest.mark.parametrize("protocol", [OUCH, FIX], ids=["ouch", "fix"])
def test_changed_password_holds_at_the_next_login(protocol: Spoken) -> None:
    """The gateway remembers what was right: not for longer than it is. By FIX case counts, too."""

    async def scenario(served: ServedVenue) -> None:
        await served.logged_in()
        served.venue.apply([Login(1, 4711, 1)])
        salt = bytes(range(16))
        for number, kind in enumerate((CredentialKind.OUCH_PASSWORD, CredentialKind.PASSWORD), 1):
            is_exact = kind is CredentialKind.PASSWORD
            verifier = hash_password(b"New", salt, is_exact=is_exact)
            change = SetCredential(1, 1, number, 1 << 62, 2, number - 1, kind, salt, verifier)
            served.venue.apply([change])
        is_by_ouch = protocol is OUCH
        for password, is_right in (
            ("New", True),
            ("p1", False),
            ("new", is_by_ouch),
            ("New", True),
            ("NEW", is_by_ouch),
        ):
            line = await served.connect()
            if isinstance(line, FixLine):
                line.login(password=password, more=((b"141", b"Y"),))  # its numbers begin again
            else:
                line.login(password=password)
            await served.until(lambda line=line: bool(line.heard) or line.is_over)
            assert any(isinstance(heard, LetIn) for heard in line.heard) is is_right, password

    play_in(scenario, protocol)


def test_threads_leave_the_core_of_the_loop(monkeypatch: pytest.MonkeyPatch) -> None:
    """A hash takes milliseconds: on the loop's core every order would wait for it."""
    mine = os.sched_getaffinity(0)
    seen: list[set[int]] = []
    monkeypatch.setattr(
        password_pool,
        "is_right_password",
        lambda *_, **__: not seen.append(os.sched_getaffinity(0)),
    )

    async def check() -> None:
        pool = password_pool.PasswordPool(FakeClock(), mine)
        os.sched_setaffinity(0, {min(mine)})
        done = asyncio.Event()
        connection = SimpleNamespace(
            session=SimpleNamespace(is_closed=False), password_checked=lambda **_: done.set()
        )
        pool.check(connection, CheckPassword(b"", NOBODY))
        await done.wait()
        pool.close()

    try:
        asyncio.run(check())
    finally:
        os.sched_setaffinity(0, mine)
    assert seen == [mine]
