"""OUCH and FIX send another user's order, or an account, only while the user has the permission.

The rule is in docs/reference/permissions.md, Streams. U2 has a hidden order in the account A2, and
each test searches everything that U1 receives after losing a permission on that account.
"""

import asyncio
from collections.abc import Callable

import pytest
from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages.enums import Entitlement, SessionOption
from oms.messages.link import GetAccount
from oms.wire import soupbin
from tests.unit.gateways import credentials as c
from tests.unit.gateways.fix.test_fix_absence import COMPLETE, RESET, Desk
from tests.unit.gateways.fix.test_fix_lists import Trader
from tests.unit.gateways.fix.test_fix_orders import logged_on
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.lines import OUCH
from tests.unit.gateways.served_venue import ServedVenue, play

A1, A2 = 1, 2
PRICE, QTY = "87.65", 7777  # No timestamp contains the price.
DROP_COPY = int(SessionOption.READS_COPIES)
LISTS = {"AF": "35=AF|584=all|585=7|1=A2", "H": "35=H|11=OPEN ORDERS|55=[N/A]|54=7|1=A2"}
CANNOT_READ = [0, Entitlement.ENTER, Entitlement.CANCEL]
cannot_read = pytest.mark.parametrize("rights", CANNOT_READ, ids=["none", "enter", "cancel"])
every_list = pytest.mark.parametrize("request_text", LISTS.values(), ids=list(LISTS))


class Watcher:
    """U1's FIX session, and U2's session with hidden orders in the account A2."""

    def __init__(self, served: ServedVenue, *, options: int = 0, settings: int = 0) -> None:
        self.served, self.desk = served, Desk(served)
        self.set_session(options=options, settings=settings)
        self._orders = 0

    def set_session(self, *, options: int, settings: int = 0) -> None:
        options |= SessionOption.NUMBERS_LOGINS
        terms = self.desk.session.session_id, A1, int(options), 0, 0, settings
        self.desk.administer(ac.SetSession, *terms)
        self.served.venue.run()

    async def begin(self) -> None:
        self.owner = await logged_on(self.served, "u2")
        await self.log_on()

    async def log_on(self, **terms: object) -> None:
        self.trader = self.desk.trader = await Trader.log_on(self.served, **terms)

    @property
    def line(self) -> FixLine:
        return self.trader.line

    async def hide(self, count: int = 1) -> None:
        expected = len(self.owner.messages) + count
        for _ in range(count):
            self._orders += 1
            self.owner.enter(self._orders, qty=QTY, _44=PRICE, _111="0", _59="1")
        await self.served.until(lambda: len(self.owner.messages) == expected)
        assert self.owner.messages[-1][b"150"] == b"0"

    def grant(self, rights: int, account_id: int = A2) -> None:
        c.grant(self.served.venue, c.U1, account_id, rights)

    async def responses(self, *requests: str) -> list[dict[bytes, bytes]]:
        """Return the messages up to the response to a TestRequest that follows the requests."""
        messages, seen = self.line.messages, len(self.line.messages)
        self.trader.send(*requests, "35=1|112=end")
        await self.served.until(lambda: any(one.get(b"112") == b"end" for one in messages[seen:]))
        return messages[seen:]

    async def resend(self) -> list[dict[bytes, bytes]]:
        await self.responses()
        resent = await self.responses("35=2|7=1|16=0")
        assert_no_gap(resent)
        return resent


async def without_the_venue(is_done: Callable[[], bool]) -> None:
    """Let the gateway read its sockets, while the venue applies nothing."""
    for _ in range(2_000):
        if is_done():
            return
        await asyncio.sleep(0.001)
    pytest.fail("the gateway has not passed on the request")


def hidden_in(messages: list[dict[bytes, bytes]]) -> int:
    """Count the messages with the hidden price or quantity in any field."""
    secrets = PRICE.encode(), b"%d" % QTY
    return sum(any(s in value for s in secrets for value in one.values()) for one in messages)


def assert_no_gap(messages: list[dict[bytes, bytes]]) -> None:
    expected = 1
    for one in messages:
        assert int(one[b"34"]) == expected, messages
        expected = int(one[b"36"]) if one[b"35"] == b"4" else expected + 1


@pytest.mark.parametrize("rights", [*CANNOT_READ, Entitlement.READ])
@pytest.mark.parametrize("options", [DROP_COPY, 0], ids=["drop copy", "former drop copy"])
def test_copies_are_resent_only_with_the_permission(rights, options):
    async def scenario(served):
        me = Watcher(served, options=DROP_COPY)
        await me.begin()
        await me.hide(2)
        me.owner.enter(3, qty=QTY, _44=PRICE, _18="6", _40="4", _99="-1")  # It is not plain.
        await served.until(lambda: len(me.line.of_type(b"8")) == 3)
        assert hidden_in(await me.resend()) == 3
        me.set_session(options=options)
        me.grant(rights)
        assert not hidden_in(await me.resend())
        me.grant(Entitlement.DROP_COPY)
        assert hidden_in(await me.resend()) == 3

    play(scenario, FIX)


@pytest.mark.parametrize("shares_ids", [False, True])
def test_copies_of_own_orders_and_of_other_accounts_are_still_resent(shares_ids):
    async def scenario(served):
        me = Watcher(served, options=DROP_COPY)
        await me.begin()
        await me.hide()
        by_ouch = served.venue.log_in(2)  # This is U1's other session.
        orders = [served.venue.order(by_ouch, 1), served.venue.order(by_ouch, 2)]
        orders = [
            replace(one, account_id=account) for one, account in zip(orders, (A1, A2), strict=True)
        ]
        served.venue.link.submit(by_ouch.window, orders)
        await served.until(lambda: len(me.line.of_type(b"8")) == 3)
        if shares_ids:
            me.desk.administer(ac.SetUser, c.U2, c.U1)
        me.grant(0)
        resent = await me.resend()
        assert [one[b"1"] for one in resent if one.get(b"115") == b"U1"] == [b"A1", b"A2"]
        assert hidden_in(resent) == shares_ids

    play(scenario, FIX)


@pytest.mark.parametrize("has_permission", [True, False])
@pytest.mark.parametrize("absence", ["same day", "reset", "next day"])
def test_missed_copies_are_sent_only_with_the_permission(absence, has_permission):
    async def scenario(served):
        me = Watcher(served, options=DROP_COPY, settings=COMPLETE)
        await me.begin()
        await me.desk.drop()
        await me.hide(3)
        if not has_permission:
            me.grant(Entitlement.ENTER)
        if absence == "next day":
            me.desk.night()
        terms = {
            "same day": {"number": 2, "more": ((b"789", b"2"),)},
            "reset": {"more": RESET},
            "next day": {},
        }
        await me.log_on(**terms[absence])
        await me.responses()
        assert hidden_in(me.line.messages) == 3 * has_permission
        assert hidden_in(await me.resend()) == 3 * has_permission

    play(scenario, FIX)


def test_a_copy_that_is_on_its_way_is_withheld():
    async def scenario(served):
        me = Watcher(served, options=DROP_COPY)
        await me.begin()
        await me.responses()
        by_ouch = served.venue.log_in(3)  # This is U2's other session.
        order = served.venue.order(by_ouch, 1)
        order = replace(order, account_id=A2, price=876_500, order_qty=QTY)
        unrelated = ac.Grant(*c.signature(served.venue), c.U2, A1, int(Entitlement.READ))
        withdrawal = replace(unrelated, client_seq=2, user_id=c.U1, account_id=A2, entitlements=0)
        served.venue.run()
        for command in (unrelated, order, withdrawal):  # The copy waits for the new directory.
            served.venue.apply([command])
        await me.responses()
        assert not hidden_in(me.line.messages)
        assert_no_gap(me.line.messages)
        me.grant(Entitlement.DROP_COPY)
        assert hidden_in(await me.resend()) == 1

    play(scenario, FIX)


@cannot_read
@every_list
@pytest.mark.parametrize("options", [0, DROP_COPY])
def test_a_list_is_resent_only_with_the_permission(request_text, rights, options):
    async def scenario(served):
        me = Watcher(served)
        me.owner = await logged_on(served, "u2")
        await me.hide(2)
        me.set_session(options=options)
        await me.log_on()
        me.trader.send(request_text.removesuffix("|1=A2") if options else request_text)
        await served.until(lambda: hidden_in(me.line.messages) == 2)
        me.grant(Entitlement.READ)
        assert hidden_in(await me.resend()) == 2
        me.grant(Entitlement.ENTER, A1)
        me.grant(rights)
        assert {one[b"35"] for one in await me.resend()} == {b"4", b"0"}  # It has no count either.

    play(scenario, FIX)


@cannot_read
@every_list
def test_a_list_stops_when_the_permission_is_withdrawn(request_text, rights):
    async def scenario(served):
        me = Watcher(served)
        await me.begin()
        await me.hide(3)
        me.trader.send(request_text)
        await without_the_venue(lambda: served.venue.run() or bool(served.venue.pushed))
        served.venue.apply([served.venue.pushed.pop()])
        me.grant(rights)
        await me.responses()
        assert not hidden_in(me.line.messages)
        assert_no_gap(me.line.messages)
        me.grant(Entitlement.READ)
        assert hidden_in(await me.resend()) == 3

    play(scenario, FIX)


@every_list
def test_a_list_is_not_carried_over_a_reset(request_text):
    async def scenario(served):
        me = Watcher(served, settings=COMPLETE)
        await me.begin()
        await me.hide()
        me.trader.send(request_text)
        await served.until(lambda: hidden_in(me.line.messages) == 1)
        await me.desk.drop()
        me.grant(Entitlement.ENTER)
        await me.log_on(more=RESET)
        await me.resend()
        assert not hidden_in(me.line.messages)

    play(scenario, FIX)


@cannot_read
def test_requests_do_not_reveal_another_users_order(rights):
    async def scenario(served):
        me = Watcher(served)
        await me.begin()
        await me.hide()
        me.grant(rights)
        order = f"37={me.owner.messages[-1][b'37'].decode()}|55=OAK|54=1"
        time = "60=20260921-12:00:00"
        responses = await me.responses(
            *LISTS.values(),
            f"35=H|11=order-1|{order}",
            f"35=F|11=c|41=order-1|{order}|{time}",
            f"35=G|11=r|41=order-1|{order}|38=5|40=2|44=99|{time}",
            *[f"35=D|11=order-1|1=A2|55=OAK|54=1|38=5|40=2|44=99|{time}"] * 2,
            f"35=q|11=m|530=7|1=A2|{time}",
        )
        assert len([one for one in responses if one[b"35"] in b"89r"]) >= 8
        await me.resend()
        assert not hidden_in(me.line.messages)

    play(scenario, FIX)


def test_own_reports_are_sent_without_any_permission():
    async def scenario(served):
        me = Watcher(served)
        await me.begin()
        me.line.enter(1, _1="A2")
        await me.responses("35=H|11=order-1|55=OAK|54=1")
        me.grant(0)
        me.owner.enter(1, _54="2")
        await served.until(lambda: len(me.line.of_type(b"8")) == 3)
        assert [one[b"150"] for one in await me.resend() if b"150" in one] == [b"0", b"I", b"F"]

    play(scenario, FIX)


@pytest.mark.parametrize("rights", [*CANNOT_READ, Entitlement.READ])
def test_ouch_sends_an_account_only_if_it_is_still_readable(rights):
    async def scenario(served):
        line, venue = await served.logged_in(), served.venue
        withdrawal = ac.Grant(*c.signature(venue), c.U1, A2, int(rights))
        venue.run()
        line.writer.write(soupbin.pack(soupbin.DEBUG, b"show account A2"))
        await without_the_venue(lambda: any(type(one) is GetAccount for _, one in venue.requests))
        venue.apply([withdrawal])
        await served.until(lambda: any(b"account" in frame for frame in line.frames))
        received = b"".join(line.frames)
        assert (b"cash 10000000000000" in received) == (rights == Entitlement.READ)
        assert (b"account denied" in received) == (rights != Entitlement.READ)

    play(scenario, OUCH)
