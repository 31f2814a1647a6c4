"""Sessions that read copies get the reports of the orders' owners, new ones and repeated ones."""

from typing import cast

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.messages.commands import CancelOrder, Meant, Named
from oms.messages.enums import SessionOption
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

BY_OUCH = 2  # u1's other session
HEADER = {b"9", b"10", b"34", b"49", b"52", b"56", b"43", b"122"}


async def reader_and_trader(served: ServedVenue) -> tuple[FixLine, FixLine]:
    """u1 may copy both accounts, and reads in its session for FIX."""
    agree(served.venue, options=int(SessionOption.READS_COPIES))
    return await logged_on(served), await logged_on(served, "u2")


def by_ouch(served: ServedVenue, *orders: dict[str, object]) -> None:
    """Orders of A2 that have no client order id."""
    line = served.venue.log_in(BY_OUCH)
    assert line.window is not None
    served.venue.link.submit(
        line.window,
        [
            msgspec.structs.replace(served.venue.order(line, number), account_id=2, **order)
            for number, order in enumerate(orders, 1)
        ],
    )


def told(message: dict[bytes, bytes]) -> dict[bytes, bytes]:
    return {tag: value for tag, value in message.items() if tag not in HEADER}


async def trade(served: ServedVenue, reader: FixLine, line: FixLine) -> None:
    """Eight reports of every kind, among them refused cancels, which are none."""
    line.enter(1, qty=100)
    line.replace(1, 2, qty=150)
    line.enter(3, _54="5", _44="99.50")
    line.enter(4, _38="0")
    line.enter(5, _44="98")
    line.cancel(5)
    line.cancel(5)
    line.cancel(7)
    await served.until(lambda: len(line.messages) == 9)
    by_ouch(served, {"side": 2, "order_qty": 40})
    await served.until(lambda: len(line.messages) == 10)
    line.cancel(2)
    await served.until(lambda: reader.messages[-1].get(b"11") == b"cancel-2")
    assert [message[b"35"] for message in line.messages] == b"A 8 8 8 8 8 8 9 9 8 8".split()


def test_a_reader_gets_the_reports_of_their_owner() -> None:
    async def scenario(served: ServedVenue) -> None:
        reader, line = await reader_and_trader(served)
        await trade(served, reader, line)
        copied = {b"797": b"Y", b"115": b"U2"}  # whose order it is
        owned = [told(message) | copied for message in line.of_type(b"8")]
        others = [message for message in reader.of_type(b"8") if told(message) not in owned]
        assert [told(message) for message in reader.of_type(b"8") if message not in others] == owned
        assert [(m[b"150"], m[b"11"]) for m in others] == [(b"0", b"1"), (b"F", b"1")]  # by OUCH

    play(scenario, FIX)


def test_an_order_without_a_client_order_id_is_reported_by_its_number() -> None:
    async def scenario(served: ServedVenue) -> None:
        reader, line = await reader_and_trader(served)
        by_ouch(served, {"cl_ord_id": b"TOKEN-1"}, {"order_qty": 0, "cl_ord_id": b"a\x0111=x"})
        await served.until(lambda: len(reader.messages) == 3)
        check(
            reader.messages[1],
            "35=8 150=0 39=0 11=1 526=TOKEN-1 38=10 151=10 14=0 40=2 44=99 797=Y",
        )
        check(reader.messages[2], "35=8 150=8 39=8 11=2 103=13 14=0 151=0 58=BAD_QUANTITY")
        assert b"526" not in reader.messages[2]
        line.enter(1, qty=4, _54="2")
        await served.until(lambda: len(reader.messages) == 6)
        by_number = [m for m in reader.messages if m.get(b"11") == b"1"]
        check(by_number[1], "150=F 39=1 32=4 31=99 14=4 151=6 38=10 6=99 797=Y")

    play(scenario, FIX)


@pytest.mark.parametrize("records", [0, 1, 3])
def test_copies_are_there_again_and_in_pieces(records: int) -> None:
    """Whatever part of an entry a frame has, each copy comes once, in its turn."""

    async def scenario(served: ServedVenue) -> None:
        reader, line = await reader_and_trader(served)
        whole = served.venue.publish

        def publish(first_seq: int, data: bytes) -> None:
            step = records * EVENT_BYTES or len(data)
            for at in range(0, len(data), step):
                whole(first_seq + at // EVENT_BYTES, data[at : at + step])

        served.venue.publish = publish  # type: ignore[method-assign]
        await trade(served, reader, line)
        numbers = [int(message[b"34"]) for message in reader.messages]
        last = len(numbers)
        assert numbers == list(range(1, last + 1))
        reader.drop()
        await served.until(lambda: len(served.listener.connections) == 1)
        line.enter(8)
        await answer(served, line)
        again = cast("FixLine", await served.connect())
        again.next_number = 2
        again.login(more=((b"789", b"3"),))
        await served.until(lambda: again.messages[-1:] and again.messages[-1][b"34"] > b"%d" % last)
        check(again.messages[0], f"35=A 34={last + 2}")
        first = {message[b"34"]: told(message) for message in reader.messages}
        for message in again.messages[1:]:
            assert message[b"43"] == b"Y"
            if message[b"35"] == b"8" and message[b"34"] in first:
                assert told(message) == first[message[b"34"]]
        assert len(again.of_type(b"8")) == len(reader.of_type(b"8"))  # one less, and one more
        check(again.messages[-1], f"34={last + 1} 150=0 11=order-8 797=Y")

    play(scenario, FIX)


def test_who_reads_copies_enters_nothing() -> None:
    async def scenario(served: ServedVenue) -> None:
        reader, _ = await reader_and_trader(served)
        reader.enter(1)
        check(await answer(served, reader), "35=j 372=D 45=2 380=6")
        reader.send(b"1", (b"112", b"HELLO"))
        check(await answer(served, reader), "35=0 112=HELLO 34=3")
        assert served.venue.engine.open_orders == 0

    play(scenario, FIX)


def test_an_entry_may_say_more_than_one_answer_holds() -> None:
    """Seventy orders go at once: a replay has 64 records here, and so has a piece of the log."""

    async def scenario(served: ServedVenue) -> None:
        reader, line = await reader_and_trader(served)
        for number in range(70):
            line.enter(number)
        line.send(b"q", (b"11", b"all"), (b"530", b"7"), (b"60", b"20260921-12:00:00"))
        await served.until(lambda: len(reader.messages) == 141)
        first = [told(message) for message in reader.messages]
        reader.send(b"2", (b"7", b"2"), (b"16", b"0"))
        await served.until(lambda: len(reader.messages) == 281)
        assert [told(message) for message in reader.messages[141:]] == first[1:]

    play(scenario, FIX)


@pytest.mark.parametrize(("rules", "sums"), [(9, "38=20 14=0 6=0"), (8, "38=30 14=10 6=0")])
def test_a_named_cancel_of_an_ouch_order_has_no_fill_without_a_price(monkeypatch, rules, sums):
    """The report of an older rule version stays as it was first sent."""
    begin_with_rules(monkeypatch, rules)

    async def scenario(served: ServedVenue) -> None:
        reader, line = await reader_and_trader(served)
        by_ouch(served, {"side": 2, "order_qty": 30})
        await answer(served, reader)
        line.enter(1)
        await served.until(lambda: len(reader.of_type(b"8")) == 4)
        (order,) = served.venue.engine.session_orders(BY_OUCH)
        meant = Meant(b"", 0, order.order_id, BY_OUCH, order.user_ref_num)
        cancel = CancelOrder(0, 0, 0, 0, 0, 0, 0)
        served.venue.apply([Named(BY_OUCH, 1, 2, 1 << 62, cancel, b"c", meant=meant)])
        check(await answer(served, reader), f"150=4 39=4 151=0 {sums}")

    play(scenario, FIX)
