"""What an order asks for comes back in each of its reports."""

import pytest

from tests.unit.gateways.fix.test_fix_copies import reader_and_trader
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

TIME = (b"60", b"20260921-12:00:00")
UNTIL = "20260922-10:00:00.000"
TERMS = (b"40", b"44", b"99", b"211", b"59", b"126", b"18", b"110", b"111")


def said(message: dict[bytes, bytes]) -> str:
    return " ".join(f"{tag.decode()}={message[tag].decode()}" for tag in TERMS if tag in message)


def ask(line: FixLine, msg_type: bytes, words: str) -> None:
    """An order or a replace to buy OAK, with these fields."""
    pairs = (word.partition("=") for word in words.split())
    fields = [(tag.encode(), value.encode()) for tag, _, value in pairs]
    line.send(msg_type, (b"55", b"OAK"), (b"54", b"1"), *fields, TIME)


ORDERS = {
    "a stop order": "40=3 99=101",
    "a stop limit order": "40=4 44=102 99=101",
    "until a time": f"40=2 44=99 59=6 126={UNTIL}",
    "a peg": "40=P 44=99 211=-0.5 59=0 18=R",
    "a trailing stop order": "40=P 211=2 59=0 18=a",
    "one that takes nothing": "40=2 44=99 59=0 18=6",
    "an iceberg": "40=2 44=99 59=0 111=4",
    "a hidden order": "40=2 44=99 59=0 111=0",
    "at least so much": "40=2 44=99 59=0 110=5",
    "for days": "40=2 44=99 59=1",
}


@pytest.mark.parametrize("terms", ORDERS.values(), ids=ORDERS)
def test_every_report_has_the_whole_order(terms: str) -> None:
    """Acceptance, status, mass status, replace, cancel; and each when it is sent again."""

    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        other.enter(1, _44="98.00")
        other.enter(2, _54="2", _44="100.00")
        await served.until(lambda: len(other.messages) == 3)
        ask(line, b"D", "11=order-1 38=10 " + terms)
        new = await answer(served, line)
        check(new, "150=0 39=0")
        whole = terms if " 59=" in terms else f"{terms} 59=0"
        if "18=a" in terms:  # and where it stands
            whole = whole.replace(" 211", f" 99={new[b'99'].decode()} 211")
        assert said(new) == whole
        line.send(b"H", (b"11", b"order-1"), (b"55", b"OAK"), (b"54", b"1"))
        assert said(await answer(served, line)) == whole
        line.send(b"AF", (b"584", b"all"), (b"585", b"7"))
        assert said(await answer(served, line)) == whole
        await served.until(lambda: line.messages[-1][b"35"] == b"4")
        ask(line, b"G", f"11=order-2 41=order-1 38=20 {whole}")
        replaced = await answer(served, line)
        check(replaced, "150=5 38=20")
        assert said(replaced) == whole
        line.cancel(2)
        canceled = await answer(served, line)
        check(canceled, "150=4 39=4")
        assert said(canceled) == whole
        had = len(line.messages)
        line.send(b"2", (b"7", b"2"), (b"16", b"0"))
        await served.until(lambda: len(line.messages) == 2 * had - 1)
        again = {message[b"34"]: said(message) for message in line.messages[had:]}
        assert again == {message[b"34"]: said(message) for message in line.messages[1:had]}

    play(scenario, FIX)


def test_copies_and_fills_have_the_terms_too() -> None:
    async def scenario(served: ServedVenue) -> None:
        reader, line = await reader_and_trader(served)
        line.enter(1, _18="6", _111="4")
        line.enter(2, _54="2", _38="3")
        await served.until(lambda: len(reader.messages) == 5)
        for report in reader.messages[1], reader.messages[3], reader.messages[4]:
            expected = "40=2 44=99 59=0 18=6 111=4" if report[b"11"] == b"order-1" else None
            assert expected is None or said(report) == expected
        assert sum(said(report).endswith("18=6 111=4") for report in reader.messages) == 2

    play(scenario, FIX)


def test_parties_stay_when_a_replace_brings_new_terms() -> None:
    """The log has one text an order for both."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        ann = [(b"453", b"1"), (b"448", b"ANN"), (b"447", b"D"), (b"452", b"12")]
        order = [(b"55", b"OAK"), (b"54", b"1"), (b"38", b"10"), (b"40", b"3"), TIME]
        line.send(b"D", (b"11", b"order-1"), *order, (b"99", b"101"), *ann)
        check(await answer(served, line), "150=0 448=ANN 99=101")
        ask(line, b"G", "11=limit 41=order-1 38=9 40=2 44=0")  # as compiled code reads it
        check(await answer(served, line), "35=9 58=BAD_ORDER_TYPE")
        ask(line, b"G", "11=order-2 41=order-1 38=9 40=3")
        check(await answer(served, line), "150=5 448=ANN 99=101")
        ask(line, b"G", "11=order-3 41=order-2 38=9 40=3 99=102")
        check(await answer(served, line), "150=5 448=ANN 99=102")
        line.cancel(3)
        check(await answer(served, line), "150=4 448=ANN 99=102")

    play(scenario, FIX)


def test_a_refused_order_says_what_was_asked_for() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1, _54="8", _40="4", _44="102", _99="101", _18="6")
        refused = await answer(served, line)
        check(refused, "150=8 58=BAD_SIDE 54=8")
        assert said(refused) == "40=4 44=102 99=101 59=0 18=6"
        line.enter(2, _54="A")
        check(await answer(served, line), "150=8 58=BAD_SIDE 54=A")
        line.enter(3, _40="J")  # the log has no such type
        assert said(await answer(served, line)) == "44=99.00"

    play(scenario, FIX)


def test_a_triggered_stop_order_says_so() -> None:
    """It enters the book: 636 is for that in FIX 4.4, and both versions want 378 with 150=D."""

    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        line.enter(1, _40="4", _44="102", _99="101")
        await answer(served, line)
        other.enter(1, qty=1, _54="2", _44="101.00")
        other.enter(2, qty=1, _44="101.00")
        check(await answer(served, line), "150=D 39=0 378=8 636=Y 40=4 99=101 58=ELECTED")
        line.send(b"H", (b"11", b"order-1"), (b"55", b"OAK"), (b"54", b"1"))
        check(await answer(served, line), "150=I 40=2 44=102 99=101")

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("fields", "why"),
    [
        ({"_18": "6"}, "POST_ONLY"),
        ({"_59": "4", "_38": "50"}, "IOC_REMAINDER"),
        ({"_40": "1", "_55": "ELM"}, "IOC_REMAINDER"),
    ],
)
def test_an_order_that_the_venue_cancels_says_why(fields: dict[str, str], why: str) -> None:
    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        other.enter(1, _54="2")
        await answer(served, other)
        line.enter(1, **fields)
        await served.until(lambda: line.messages[-1].get(b"150") == b"4")
        check(line.messages[-1], f"39=4 14=0 58={why}")
        line.enter(2, _44="98")
        line.cancel(2)
        await served.until(lambda: line.messages[-1].get(b"41") == b"order-2")
        assert b"58" not in line.messages[-1]  # its owner knows

    play(scenario, FIX)
