"""A client that was away when the day ended returns with yesterday's numbers and orders."""

import asyncio

from oms.wire.fix_values import write_time
from tests.support.fix_trader import order
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

YESTERDAY = ((b"43", b"Y"), (b"122", write_time(NOW_NS - 3600 * 10**9)))


def test_who_counts_on_is_told_where_the_new_day_begins() -> None:
    """Else he would take what happened before he came for old messages, and never ask for it."""

    async def scenario(served: ServedVenue) -> None:
        before = await logged_on(served)
        before.send(b"D", *order(b"a", b"1", 10), (b"59", b"1"))
        check(await answer(served, before), "35=8 150=0 11=a")
        before.drop()
        served.venue.new_day()
        late = await served.connect()
        assert isinstance(late, FixLine)
        late.next_number = 3
        late.login()
        await served.until(lambda: bool(late.messages))
        check(late.messages[0], "35=A 34=1")
        late.send(b"5", (b"58", b"MsgSeqNum too low, expecting 4 but received 1"))
        await served.until(lambda: late.is_over)
        check((await logged_on(served)).messages[0], "35=A")

    play(scenario, FIX)


def test_an_order_of_yesterday_does_not_enter_again() -> None:
    """The client's engine sends it once more, because the new day expects another number."""

    async def scenario(served: ServedVenue) -> None:
        before = await logged_on(served)
        before.send(b"D", *order(b"a", b"1", 10))
        check(await answer(served, before), "35=8 150=0 11=a")
        before.drop()
        served.venue.new_day()
        line = await logged_on(served)
        line.send(b"D", *YESTERDAY, *order(b"a", b"1", 10))
        check(await answer(served, line), "35=8 150=8 39=8 11=a 103=4 58=TOO_LATE")
        # Its name is free for an order of today.
        line.send(b"D", *order(b"a", b"1", 10))
        check(await answer(served, line), "35=8 150=0 11=a")

    play(scenario, FIX)


def test_what_was_under_way_at_midnight_does_not_count_on_the_new_day() -> None:
    """Its number is the old day's: both sides begin at 1 all the same."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.next_number = 57
        line.send(b"4", (b"36", b"57"))
        line.send(b"D", *order(b"a", b"1", 10))
        while not served.venue.pushed:
            await asyncio.sleep(0.001)
            served.venue.run()
        served.venue.new_day()  # what was pushed comes behind it in the log
        await served.until(lambda: line.is_over)
        again = await served.connect()
        again.login()
        check(await answer(served, again), "35=A")

    play(scenario, FIX)
