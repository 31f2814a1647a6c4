"""The status of an order that has ended contains what it asked for, at every gateway."""

import pytest

from oms.messages.admin_commands import EndDay
from oms.messages.commands import Login
from tests.unit.gateways.fix.test_fix_orders import Message, answer, check
from tests.unit.gateways.fix.test_fix_terms import ORDERS, TIME, ask, said
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

ENDED = {"canceled": b"4", "filled": b"2", "expired": b"C"}
LEFT_OUT = {  # what cannot be: stop orders that nobody triggers, what outlives the day, and 18=a
    "filled": ("99=", "18=a"), "expired": ("59=1", "59=6"), "FIX.4.2": ("18=a",), "canceled": (),
    "FIX.4.4": (), "FIXT.1.1": (),
}  # fmt: skip
CASES = [
    pytest.param(terms, how, version.encode(), id=f"{name}, {how}, {version}")
    for name, terms in ORDERS.items()
    for how in ENDED
    for version in ("FIX.4.2", "FIX.4.4", "FIXT.1.1")
    if not any(term in terms for term in LEFT_OUT[how] + LEFT_OUT[version])
]


async def logged_on(served: ServedVenue, version: bytes, *, number: int = 1) -> FixLine:
    """A login knows nothing of an earlier one, as at another gateway."""
    line = await served.connect()
    assert isinstance(line, FixLine)
    line.begin_string, line.next_number = version, number
    line.login()
    await served.until(lambda: bool(line.messages))
    return line


async def end(served: ServedVenue, line: FixLine, how: str) -> Message:
    """The last report of order-1."""
    if how == "canceled":
        line.cancel(1)
    elif how == "filled":
        other = await served.logged_in(user="u2")
        other.enter(1, _44="98")  # which a peg follows
        other.enter(2, qty=20, _54="2", _44="97")
    else:
        served.venue.apply([Login(1, 4711, 1)])
        epoch = served.venue.engine.directory().sessions[0].conn_epoch
        served.venue.apply([EndDay(1, epoch, 1, 1 << 62)])
        served.venue.apply([])  # an entry for the sweep
    await served.until(lambda: line.messages[-1][b"39"] == ENDED[how])
    return line.messages[-1]


async def status(served: ServedVenue, line: FixLine, name: bytes = b"order-1") -> Message:
    line.send(b"H", (b"11", name), (b"55", b"OAK"), (b"54", b"1"))
    return await answer(served, line)


@pytest.mark.parametrize(("terms", "how", "version"), CASES)
def test_an_order_that_is_over_is_told_with_its_terms(terms: str, how: str, version: bytes) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served, version)
        ask(line, b"D", "11=order-1 21=1 38=10 " + terms)
        check(await answer(served, line), "39=0")
        last = await end(served, line, how)
        asked = await status(served, line)
        check(asked, f"39={ENDED[how].decode()} 17=0 11=order-1")
        whole = terms if " 59=" in terms else f"{terms} 59=0"
        if "18=a" in terms:  # and where it stood
            whole = whole.replace(" 211", f" 99={last[b'99'].decode()} 211")
        assert said(asked) == said(last) == whole
        line.drop()
        await served.until(lambda: True)
        again = await logged_on(served, version, number=line.next_number)
        again.send(b"2", (b"7", b"2"), (b"16", b"%d" % len(line.messages)))
        await served.until(lambda: len(again.messages) == len(line.messages))
        assert [said(one) for one in again.messages[1:]] == [said(one) for one in line.messages[1:]]
        assert said(await status(served, again)) == said(asked)

    play(scenario, FIX)


def test_each_of_its_names_means_the_order_as_it_was_in_the_end() -> None:
    """Also behind a refused order of the same name; and its parties are there."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served, b"FIX.4.4")
        ann = [(b"453", b"1"), (b"448", b"ANN"), (b"447", b"D"), (b"452", b"12")]
        order = [(b"55", b"OAK"), (b"54", b"1"), (b"38", b"10"), (b"40", b"3"), TIME]
        line.send(b"D", (b"11", b"order-1"), *order, (b"99", b"101"), *ann)
        await answer(served, line)
        ask(line, b"G", "11=order-2 41=order-1 38=10 40=3 99=102")
        await answer(served, line)
        ask(line, b"D", "11=order-2 38=10 40=3 99=103")
        check(await answer(served, line), "150=8 103=6 39=0 99=102")
        line.cancel(2)
        check(await answer(served, line), "150=4 99=102")
        had = len(line.messages)
        line.send(b"2", (b"7", b"2"), (b"16", b"2"))  # as it was at first
        await served.until(lambda: len(line.messages) > had)
        for name in (b"order-1", b"order-2", b"cancel-2"):
            check(await status(served, line, name), "150=I 39=4 448=ANN 40=3 99=102")
        line.enter(3)
        line.cancel(3)
        await served.until(lambda: line.messages[-1].get(b"11") == b"cancel-3")
        check(await status(served, line, b"order-3"), "150=I 39=4 40=2")
        assert said(line.messages[-1]) == "40=2 44=99 59=0"

    play(scenario, FIX)
