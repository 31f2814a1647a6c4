"""FIX requests about many orders: the rights to cancel or see them, and their total."""

import msgspec
import pytest

from oms.gateways.fix.pieces import Piece
from oms.messages.admin_commands import Grant
from oms.messages.enums import Entitlement
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.readers import A2, as_owner
from tests.unit.gateways.served_venue import ServedVenue, play

NOW = (b"60", b"20260921-12:00:00")


def cancel_all(line: FixLine, name: bytes, *fields: tuple[bytes, bytes]) -> None:
    """With 530=7, unless `fields` have another value."""
    line.send(b"q", *{b"11": name, b"530": b"7", **dict([NOW, *fields])}.items())


async def answers(served: ServedVenue, line: FixLine, *expected: str) -> None:
    """These come next, one after the other, and no others."""
    had = len(line.messages)
    await served.until(lambda: len(line.messages) >= had + len(expected))
    await served.until(lambda: True)
    for message, words in zip(line.messages[had:], expected, strict=True):
        check(message, words)


async def enter(served: ServedVenue, line: FixLine, *orders: dict[str, str]) -> None:
    for number, order in enumerate(orders, 1):
        line.enter(number, **order)
        check(await answer(served, line), "150=0")


def test_an_accounts_orders_are_canceled_whoever_entered_them() -> None:
    """The answer comes first, with their number; each order's owner gets a report."""

    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        await enter(served, line, {"_1": "A1"}, {"_1": "A2"})
        await enter(served, other, {"_1": "A2"}, {"_1": "A2"})
        cancel_all(line, b"all", (b"1", b"A2"))
        await answers(
            served, line,
            "35=r 34=4 11=all 530=7 531=7 533=3", "35=8 34=5 150=4 39=4 11=order-2 1=A2",
        )  # fmt: skip
        await served.until(lambda: len(other.messages) == 5)
        for message in other.messages[3:]:
            check(message, "35=8 150=4 39=4 1=A2")
        assert served.venue.engine.open_orders == 1

    play(scenario, FIX)


def test_without_an_account_only_own_orders_go() -> None:
    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        await enter(
            served, line, {"_1": "A2"}, {"_55": "ELM", "_44": "50"}, {"_54": "5", "_44": "101"}
        )
        await enter(served, other, {"_1": "A2"})
        cancel_all(line, b"elms", (b"530", b"1"), (b"55", b"ELM"))
        await answers(served, line, "35=r 530=1 531=1 533=1", "150=4 55=ELM")
        cancel_all(line, b"buys", (b"54", b"1"), (b"55", b"OAK"))
        await answers(served, line, "35=r 530=7 531=1 533=1", "150=4 11=order-1")
        cancel_all(line, b"rest")
        await answers(served, line, "35=r 530=7 531=7 533=1", "150=4 11=order-3")
        cancel_all(line, b"none")
        await answers(served, line, "35=r 530=7 531=7 533=0")
        assert served.venue.engine.open_orders == 1

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ([(b"1", b"A1")], "530=7 58=NOT_ENTITLED"),
        ([(b"1", b"NOBODY")], "530=7 58=NOT_ENTITLED"),
        ([(b"530", b"3")], "530=3 58=NOT_OFFERED"),
        ([(b"530", b"1")], "530=1 58=UNKNOWN_INSTRUMENT"),
        ([(b"55", b"NOSUCH")], "530=7 58=UNKNOWN_INSTRUMENT"),
        ([(b"54", b"8")], "530=7 58=BAD_SIDE"),
        ([(b"54", b"B")], "530=7 58=BAD_SIDE"),  # no digit, and not both sides
    ],
)
def test_a_refused_mass_cancel_cancels_nothing(
    fields: list[tuple[bytes, bytes]], expected: str
) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served, "u2")
        await enter(served, line, {})
        cancel_all(line, b"all", *fields)
        check(await answer(served, line), "35=r 11=all 531=0 " + expected)
        assert served.venue.engine.open_orders == 1

    play(scenario, FIX)


def test_what_follows_a_mass_cancel_waits_for_its_answer_and_is_there_again() -> None:
    """The count is known only when all are gone; nothing overtakes it, also in a resend."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        await enter(served, line, *({} for _ in range(70)))  # more than one piece of a replay
        cancel_all(line, b"all")
        line.enter(71)
        await served.until(lambda: len(line.messages) == 143)
        check(line.messages[71], "35=r 34=72 533=70")
        check(line.messages[142], "34=143 150=0 11=order-71")
        assert [int(message[b"34"]) for message in line.messages] == list(range(1, 144))
        line.send(b"2", (b"7", b"72"), (b"16", b"73"))
        await served.until(lambda: len(line.messages) == 145)
        check(line.messages[143], "35=r 34=72 43=Y 11=all 533=70")
        check(line.messages[144], "35=8 34=73 43=Y 150=4")

    play(scenario, FIX)


def ask(line: FixLine, name: bytes, *fields: tuple[bytes, bytes]) -> None:
    """About all live orders, unless `fields` have another value."""
    line.send(b"AF", *{b"584": name, b"585": b"7", **dict(fields)}.items())


@pytest.mark.parametrize("right", [Entitlement.ENTER, Entitlement.CANCEL])
def test_mass_status_requires_the_permission_to_read(right: Entitlement) -> None:
    async def scenario(served: ServedVenue) -> None:
        other, line = await logged_on(served), await logged_on(served, "u2")
        await enter(served, other, {"_1": "A2"})
        as_owner(served.venue, (Grant, 3, A2, right))
        for account in ([(b"1", b"A2")], []):
            ask(line, b"all", *account)
            response = await answer(served, line)
            assert b"NOT_ENTITLED" in response[b"58"]
        assert "order-1" not in str(line.messages)

    play(scenario, FIX)


def test_how_all_orders_of_an_account_stand() -> None:
    """Orders of all sessions and protocols are listed; each report has the total."""

    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        await enter(served, line, {"_1": "A2"}, {"_1": "A1"}, {"_1": "A2", "_55": "ELM"})
        by_ouch = served.venue.log_in(3)  # u2's: one order that trades, one that rests
        served.venue.link.submit(
            by_ouch.window, [
                msgspec.structs.replace(served.venue.order(by_ouch, 1), account_id=2, side=2),
                msgspec.structs.replace(served.venue.order(by_ouch, 2), account_id=2),
            ],
        )  # fmt: skip
        await served.until(lambda: len(line.messages) == 5)
        check(line.messages[4], "150=F 39=2 11=order-1")
        await enter(served, other, {"_1": "A2", "_38": "7"})
        ask(line, b"question 1", (b"1", b"A2"))
        status = "35=8 150=I 911=3"
        await answers(
            served, line,
            f"{status} 912=N 39=0 38=10 151=10 14=0 55=OAK",
            f"{status} 912=N 39=0 11=order-3 38=10 151=10 14=0 55=ELM",
            f"{status} 912=Y 39=0 11=order-1 38=7 151=7 14=0 55=OAK 34=8",
            "35=4 34=9 36=10",  # the end of the answer has a number, too
        )  # fmt: skip
        assert {message[b"584"] for message in line.messages[5:8]} == {b"question 1"}
        ask(line, b"elms", (b"1", b"A2"), (b"585", b"1"), (b"55", b"ELM"))
        await answers(served, line, "584=elms 11=order-3 911=1 912=Y", "35=4")
        ask(line, b"own")  # of the default account
        await answers(served, line, "584=own 11=order-2 911=1 912=Y", "35=4")
        line.send(b"2", (b"7", b"7"), (b"16", b"9"))
        again = "43=Y 150=I 911=3"
        await answers(
            served, line,
            f"34=7 {again} 912=N 11=order-3", f"34=8 {again} 912=Y 11=order-1",
            "35=4 34=9 36=10 43=Y",
        )  # fmt: skip

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ([(b"55", b"ELM")], "35=8 150=I 39=8 37=NONE 584=all 911=0 912=Y 14=0 151=0"),
        ([(b"1", b"A1")], "35=8 150=I 39=8 584=all 911=0 912=Y 103=15 58=NOT_ENTITLED"),
        ([(b"1", b"NOBODY")], "35=8 150=I 39=8 911=0 912=Y 103=15 58=NOT_ENTITLED"),
        ([(b"585", b"1")], "35=8 150=I 39=8 911=0 912=Y 103=1 58=UNKNOWN_INSTRUMENT"),
        ([(b"54", b"B")], "35=8 150=I 39=8 911=0 912=Y 58=BAD_SIDE"),
        ([(b"585", b"8")], "35=3 371=585 373=5"),
        ([(b"584", b"x" * 64)], "35=3 371=584 373=5"),
    ],
)
def test_a_question_that_finds_nothing_has_one_answer(
    fields: list[tuple[bytes, bytes]], expected: str
) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served, "u2")
        await enter(served, line, {})
        ask(line, b"all", *fields)
        await answers(served, line, expected)

    play(scenario, FIX)


def test_an_answer_that_cannot_be_told_ends_its_session_alone(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """What is fetched besides a replay belongs to one session."""

    def fail(*_: object) -> None:
        raise LookupError

    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        await enter(served, line, {})
        monkeypatch.setattr(Piece, "add", fail)
        cancel_all(line, b"all")
        await served.until(lambda: line.is_over)
        assert "internal gateway error" in served.log.getvalue()
        await enter(served, other, {})

    play(scenario, FIX)


def test_an_order_by_ouch_is_not_taken_for_one_with_the_same_name() -> None:
    """A mass status lists it beside the client's own order 1: the two differ in 37."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served, "u2")
        by_ouch = served.venue.log_in(3)
        order = served.venue.order(by_ouch, 1)
        served.venue.link.submit(by_ouch.window, [msgspec.structs.replace(order, account_id=2)])
        await enter(served, line, {"_11": "1", "_38": "5"})
        ask(line, b"all", (b"1", b"A2"))
        await answers(served, line, "150=I 38=10", "150=I 11=1 38=5", "35=4")
        listed = next(message for message in line.messages if message.get(b"38") == b"10")
        for name, (tag, value) in (("x1", (b"41", b"1")), ("x2", (b"41", listed[b"11"]))):
            line.send(
                b"F", (b"11", name.encode()), (tag, value), (b"37", listed[b"37"]), (b"55", b"OAK"),
                (b"54", b"1"), (b"60", b"20260921-12:00:00"),
            )  # fmt: skip
            check(await answer(served, line), "35=9 102=1 58=ORDER_NOT_CANCELABLE")
            assert b"an OUCH order" in line.messages[-1][b"58"]
        assert served.venue.engine.open_orders == 2

    play(scenario, FIX)
