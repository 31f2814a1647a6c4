"""Each report of an order has its parties, as they were sent."""

import pytest

from oms.bounds import EVENT_BYTES
from oms.messages import kept_terms
from oms.messages.enums import EventKind
from oms.messages.event_records import echo_of
from oms.wire.fix import Field
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

ANN = [
    (b"453", b"2"),
    (b"448", b"ANN"), (b"447", b"D"), (b"452", b"11"),
    (b"448", b"FUND=7"), (b"447", b"D"), (b"452", b"3"),
    (b"802", b"1"), (b"523", b"north desk"), (b"803", b"4"),
]  # fmt: skip
BEN = [(b"453", b"1"), (b"448", b"BEN"), (b"447", b"D"), (b"452", b"11")]
ORDER = [
    (b"55", b"OAK"), (b"54", b"1"), (b"38", b"10"), (b"40", b"2"), (b"44", b"99"),
    (b"60", b"20260921-12:00:00"),
]  # fmt: skip
TAGS = {tag for tag, _ in ANN}


def parties(line: FixLine, number: int) -> list[Field]:
    return [field for field in line.fields[number] if field[0] in TAGS]


def test_parties_stand_in_every_report_of_their_order() -> None:
    """A replace keeps them, or brings others; a resend has them as they were."""

    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        line.send(b"D", (b"11", b"a-1"), *ANN, *ORDER)
        await answer(served, line)
        other.enter(1, qty=4, _54="2")
        await answer(served, line)
        line.send(b"G", (b"11", b"a-2"), (b"41", b"a-1"), *ORDER)
        await answer(served, line)
        line.send(b"G", (b"11", b"a-3"), (b"41", b"a-2"), *BEN, *ORDER)
        await answer(served, line)
        line.send(b"F", (b"11", b"a-4"), (b"41", b"a-3"), *ORDER[:2], ORDER[-1])
        check(await answer(served, line), "150=4 14=4")
        line.enter(2)
        await answer(served, line)
        assert [parties(line, at) for at in range(1, 7)] == [ANN, ANN, ANN, BEN, BEN, []]
        line.send(b"2", (b"7", b"2"), (b"16", b"0"))
        await served.until(lambda: len(line.messages) == 13)
        assert [parties(line, at) for at in range(7, 13)] == [ANN, ANN, ANN, BEN, BEN, []]

    play(scenario, FIX)


def test_an_order_for_days_has_its_terms_kept_for_other_gateways() -> None:
    """But for one with parties: those stay, and a replace does not end them."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)

        def kept(kind: EventKind) -> bytes:
            events = served.venue.events
            return echo_of(events, events[::EVENT_BYTES].rindex(kind) * EVENT_BYTES)

        line.enter(1, _59="1", _18="6")
        check(await answer(served, line), "150=0 59=1")
        said = kept_terms.read(kept(EventKind.ORDER_ACCEPTED), "order-1")
        assert said is not None
        assert (said.terms.post_only, said.is_hidden) == (1, False)
        line.send(b"D", (b"11", b"a-1"), *ANN, *ORDER, (b"59", b"1"))
        await answer(served, line)
        line.send(b"G", (b"11", b"a-2"), (b"41", b"a-1"), *ORDER, (b"59", b"1"))
        check(await answer(served, line), "150=5 59=1")
        assert [parties(line, at) for at in (1, 2, 3)] == [[], ANN, ANN]

    play(scenario, FIX)


@pytest.mark.parametrize(("more", "is_taken"), [(0, True), (1, False)])
def test_parties_that_the_log_cannot_hold_are_refused(more: int, *, is_taken: bool) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        # The log has one character in place of each tag.
        name = b"x" * (128 - len(b"#1|#|#D|#11") + more)
        said = [BEN[0], (b"448", name), *BEN[2:]]
        line.send(b"D", (b"11", b"a-1"), *said, *ORDER)
        message = await answer(served, line)
        if is_taken:
            assert parties(line, 1) == said
        else:
            check(message, "35=3 371=453 373=5")
            assert message[b"58"] == b"the Parties group must not exceed 128 bytes"
            assert served.venue.engine.open_orders == 0

    play(scenario, FIX)
