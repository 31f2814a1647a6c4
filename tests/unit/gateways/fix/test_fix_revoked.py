"""A revoked password ends the OUCH and FIX sessions that it opened, and no others."""

import functools
import threading
from collections.abc import Callable

import pytest

from oms.config.fix import FixSettings
from oms.gateways.fix.logon import Shared
from oms.gateways.fix.session import Session
from oms.gateways.revocation import DISABLED, REVOKED
from oms.gateways.tcp import password_pool
from oms.messages.admin_commands import SetSession
from oms.messages.commands import Login
from oms.messages.enums import CredentialKind, SessionOption
from tests.unit.gateways import credentials as c
from tests.unit.gateways.fix_agreement import SESSION, agree
from tests.unit.gateways.fix_line import FIX, VENUE, FixLine
from tests.unit.gateways.lines import OUCH, Line, Spoken
from tests.unit.gateways.served_venue import ServedVenue, play

both = pytest.mark.parametrize("protocol", [OUCH, FIX], ids=["ouch", "fix"])


async def trades(served: ServedVenue, line: Line, number: int) -> None:
    line.enter(number)
    await served.until(lambda: number in line.orders)


def logged_in_users(served: ServedVenue) -> set[int]:
    return {one.user_id for one in served.venue.engine.directory().sessions if one.is_logged_in}


@both
@pytest.mark.parametrize("revoke", c.REVOCATIONS)
def test_a_revoked_password_ends_its_session(protocol: Spoken, revoke: Callable) -> None:
    async def scenario(served: ServedVenue) -> None:
        line, other = await served.logged_in(), await served.logged_in(user="u2")
        c.change_other_things(served.venue)
        await trades(served, line, 1)
        revoke(served.venue)
        assert (DISABLED if revoke in c.DISABLINGS else REVOKED) in served.log.getvalue()
        await served.until(lambda: line.is_over and c.U1 not in logged_in_users(served))
        await trades(served, other, 1)

    play(scenario, protocol)


@pytest.mark.parametrize("revoke", c.REVOCATIONS)
def test_a_revoked_password_ends_a_drop_copy_session(revoke: Callable) -> None:
    async def scenario(served: ServedVenue) -> None:
        agree(served.venue, options=int(SessionOption.READS_COPIES))
        reader = await served.logged_in()
        revoke(served.venue)
        await served.until(lambda: reader.is_over)
        assert (DISABLED if revoke in c.DISABLINGS else REVOKED) in served.log.getvalue()

    play(scenario, FIX)


@pytest.mark.parametrize("disable", c.DISABLINGS)
def test_disabling_ends_a_session_without_a_password(disable: Callable) -> None:
    async def scenario(served: ServedVenue) -> None:
        named = SetSession(1, 1, 1, 1 << 62, SESSION, 1, SessionOption.NUMBERS_LOGINS, name=b"OE1")
        served.venue.apply([Login(1, 4711, 1), named])
        served.venue.run()
        line = await served.connect()
        line.login(user="OE1", password="unchecked")
        await served.until(lambda: line.is_let_in)
        disable(served.venue)
        assert DISABLED in served.log.getvalue()
        await served.until(lambda: line.is_over)

    shared = Shared(FixSettings(without_password=["OE1"]))
    play(scenario, Spoken("fix", functools.partial(Session, comp_id=VENUE, shared=shared), FixLine))


@both
@pytest.mark.parametrize("place", [0, 1], ids=["for-ouch", "for-others"])
def test_of_two_passwords_only_the_one_in_use_counts(protocol: Spoken, place: int) -> None:
    async def scenario(served: ServedVenue) -> None:
        c.set_password(served.venue, c.U1, 1, CredentialKind.PASSWORD, b"p1")
        line = await served.logged_in()
        c.remove(served.venue, c.U1, place)
        if place == (0 if protocol is OUCH else 1):
            await served.until(lambda: line.is_over)
        else:
            await trades(served, line, 1)

    play(scenario, protocol)


@both
def test_a_password_that_is_revoked_during_its_check_is_rejected(
    protocol: Spoken, monkeypatch: pytest.MonkeyPatch
) -> None:
    began, may_finish = threading.Event(), threading.Event()
    is_right = password_pool._is_right

    def slowly(check: password_pool.CheckPassword) -> bool:
        began.set()
        may_finish.wait(60)
        return is_right(check)

    monkeypatch.setattr(password_pool, "_is_right", slowly)

    async def scenario(served: ServedVenue) -> None:
        line = await served.connect()
        line.login()
        await served.until(began.is_set)
        c.change_password(served.venue)
        may_finish.set()
        await served.until(lambda: line.is_over or line.is_let_in)
        assert not line.is_let_in

    play(scenario, protocol)
