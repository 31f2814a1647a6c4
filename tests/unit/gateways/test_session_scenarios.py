"""What a client may rely on whatever it speaks: played over every protocol, against the real rules.

A protocol that passes has its numbers, its replay and its endings from the parts that all share.
"""

import pytest

from tests.unit.gateways.fix_line import STEADY_FIX
from tests.unit.gateways.lines import OUCH, DayOver, Spoken
from tests.unit.gateways.served_venue import ServedVenue, play

PROTOCOLS = (OUCH, STEADY_FIX)

pytestmark = pytest.mark.parametrize("protocol", PROTOCOLS, ids=lambda protocol: protocol.name)


def test_login_then_every_order_has_its_report(protocol: Spoken) -> None:
    """Numbered from 1 without a gap, in the order in which they were sent."""

    async def scenario(served: ServedVenue) -> None:
        line = await served.logged_in()
        for order in range(1, 6):
            line.enter(order)
        await served.until(lambda: len(line.orders) == 5)
        assert line.orders == [1, 2, 3, 4, 5]
        assert [report.number for report in line.reports] == [1, 2, 3, 4, 5, 6]

    play(scenario, protocol)


@pytest.mark.parametrize(("user", "password"), [("u1", "p2"), ("u1", ""), ("nobody", "p1")])
def test_wrong_password_is_refused_and_the_line_closed(
    protocol: Spoken, user: str, password: str
) -> None:
    """An unknown user hears the same: nobody learns who exists."""

    async def scenario(served: ServedVenue) -> None:
        line = await served.connect()
        line.login(user=user, password=password)
        await served.until(lambda: line.is_over)
        assert not line.is_let_in
        assert not line.reports

    play(scenario, protocol)


def test_second_login_takes_the_session_over(protocol: Spoken) -> None:
    """One line at a time: the first is closed, and its orders are the second's."""

    async def scenario(served: ServedVenue) -> None:
        first = await served.logged_in()
        first.enter(1)
        await served.until(lambda: len(first.orders) == 1)
        second = await served.logged_in(sequence=0)
        second.enter(2)
        await served.until(lambda: first.is_over and len(second.orders) == 1)
        assert second.orders == [2]
        assert first.orders == [1]
        assert min(report.number for report in second.reports) == 3

    play(scenario, protocol)


def test_replay_goes_over_into_what_is_live(protocol: Spoken) -> None:
    """From the number asked for: each report once, while new ones are being made."""

    async def scenario(served: ServedVenue) -> None:
        first = await served.logged_in()
        for order in range(1, 201):
            first.enter(order)
        await served.until(lambda: len(first.orders) == 200)
        second = await served.connect()
        second.login(sequence=41)
        for order in range(201, 211):  # behind the login, without waiting
            second.enter(order)
        await served.until(lambda: len(second.orders) == 171)
        assert second.orders == list(range(40, 211))
        assert second.is_whole()

    play(scenario, protocol)


def test_lost_line_loses_no_report(protocol: Spoken) -> None:
    """What was sent before the loss is decided; its report waits for whoever comes back."""

    async def scenario(served: ServedVenue) -> None:
        first = await served.logged_in()
        first.enter(1)
        await served.until(lambda: len(first.orders) == 1)
        served.venue.leader = None  # what comes now is undecided when the line is lost
        served.venue.statuses()
        first.enter(2)
        windows = served.venue.link._courier.windows
        await served.until(lambda: any(window.in_flight for window in windows.values()))
        first.drop()
        await served.until(lambda: not served.listener.connections)
        served.venue.elect("n2")
        second = await served.logged_in(sequence=3)
        await served.until(lambda: bool(second.orders))
        second.enter(3)
        await served.until(lambda: len(second.orders) == 2)
        assert second.orders == [2, 3]
        assert second.is_whole()

    play(scenario, protocol)


def test_client_that_has_seen_more_than_there_is_is_refused(protocol: Spoken) -> None:
    """It was connected to another venue, or to one that has lost its log: never a guess."""

    async def scenario(served: ServedVenue) -> None:
        line = await served.connect()
        line.login(sequence=3)
        await served.until(lambda: line.is_over)
        assert not line.is_let_in
        assert not line.reports

    play(scenario, protocol)


def test_new_day_ends_the_numbers_and_begins_them_again(protocol: Spoken) -> None:
    """The line is closed; the next login begins at 1, and orders can be sent at once."""

    async def scenario(served: ServedVenue) -> None:
        line = await served.logged_in()
        line.enter(1)
        await served.until(lambda: len(line.orders) == 1)
        served.venue.new_day()
        await served.until(lambda: DayOver() in line.heard)
        served.venue.clock.now_ns += 2 * 10**9  # FIX waits so long for the client's Logout.
        await served.until(lambda: line.is_over)
        assert line.heard[-1] == DayOver()
        again = await served.logged_in()
        again.enter(2)
        await served.until(lambda: len(again.orders) == 1)
        assert again.orders == [2]
        assert min(report.number for report in again.reports) == 1

    play(scenario, protocol)
