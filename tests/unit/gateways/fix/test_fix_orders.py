"""Orders by FIX, over a socket, against the real rules: reports that a counterparty expects."""

from typing import cast

import pytest

from oms.gateways.fix import refused_changes
from oms.messages.admin_commands import AddCurrency, BustTrade
from oms.messages.commands import Login
from oms.messages.rule_versions import RULES_PENDING_IDS
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

Message = dict[bytes, bytes]


async def logged_on(served: ServedVenue, user: str = "u1") -> FixLine:
    return cast("FixLine", await served.logged_in(user=user))


async def answer(served: ServedVenue, line: FixLine) -> Message:
    """The next message."""
    had = len(line.messages)
    await served.until(lambda: len(line.messages) > had)
    return line.messages[had]


def check(message: Message, words: str) -> None:
    """The message has these fields, `tag=value` each; of a reason (58) its name."""
    for word in words.split():
        tag, _, value = word.partition("=")
        said = message.get(tag.encode())
        if tag == "58" and said:
            said = said.partition(b": ")[0]
        assert said == value.encode(), (word, message)


def test_an_order_is_entered_and_canceled() -> None:
    """Each message has the number of its event in the log."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        new = await answer(served, line)
        check(new, "35=8 34=2 11=order-1 150=0 39=0 55=OAK 54=1 38=10 44=99 151=10 14=0 6=0 1=A1")
        line.cancel(1)
        canceled = await answer(served, line)
        check(canceled, "35=8 34=3 11=cancel-1 41=order-1 150=4 39=4 38=10 151=0 14=0")
        assert canceled[b"37"] == new[b"37"]

    play(scenario, FIX)


def test_fills_say_the_whole_order() -> None:
    """38 = 14 + 151 while it lives; 6 is exact; both sides have the same 31 and 32."""

    async def scenario(served: ServedVenue) -> None:
        buyer, seller = await logged_on(served), await logged_on(served, "u2")
        buyer.enter(1, qty=100)
        await answer(served, buyer)
        seller.enter(1, qty=30, _54="2")
        await served.until(lambda: len(seller.messages) == 3 and len(buyer.messages) == 3)
        check(buyer.messages[2], "150=F 39=1 32=30 31=99 14=30 151=70 38=100 6=99 11=order-1")
        check(seller.messages[1], "150=0 39=0")
        check(seller.messages[2], "150=F 39=2 32=30 31=99 14=30 151=0 38=30 6=99")
        buyer.enter(2, qty=10, _44="100.00")
        await answer(served, buyer)
        seller.enter(2, qty=80, _54="2", _44="99.00")
        await served.until(lambda: len(buyer.messages) == 6)
        fills = [
            message
            for message in buyer.messages
            if message[b"150" if b"150" in message else b"35"] == b"F"
        ]
        assert len({fill[b"17"] for fill in fills}) == 3
        check(fills[-1], "11=order-1 39=2 14=100 151=0 6=99")

    play(scenario, FIX)


def test_a_trade_that_is_taken_back_is_told() -> None:
    """The sums fall, also of an order that is over: it stays as it has ended."""

    async def scenario(served: ServedVenue) -> None:
        buyer, seller = await logged_on(served), await logged_on(served, "u2")
        buyer.enter(1, qty=100)
        await answer(served, buyer)
        seller.enter(1, qty=30, _54="2")
        await served.until(lambda: len(seller.messages) == 3 and len(buyer.messages) == 3)
        fill = buyer.messages[2]
        match_id = int(fill[b"17"].partition(b"-")[0])
        served.venue.apply([Login(1, 4711, 1)])
        served.venue.apply([BustTrade(1, 1, 1, 1 << 62, match_id)])
        await served.until(lambda: len(seller.messages) == 4 and len(buyer.messages) == 4)
        check(buyer.messages[3], "35=8 150=H 39=0 32=30 31=99 14=0 151=70 38=70 6=0 11=order-1")
        assert buyer.messages[3][b"19"] == fill[b"17"]
        assert buyer.messages[3][b"17"] != fill[b"17"]
        check(seller.messages[3], "35=8 150=H 39=4 32=30 31=99 14=0 151=0 38=30 6=0 11=order-1")
        assert seller.messages[3][b"19"] == seller.messages[2][b"17"]

    play(scenario, FIX)


def test_a_replaced_order_keeps_its_order_id_and_its_chain() -> None:
    """11 and 41 follow each other; 38 is the total; to no more than was filled ends it."""

    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        line.enter(1, qty=100)
        first = await answer(served, line)
        line.replace(1, 2, qty=150)
        second = await answer(served, line)
        check(second, "150=5 39=0 11=order-2 41=order-1 38=150 151=150")
        other.enter(1, qty=40, _54="2")
        check(await answer(served, line), "150=F 39=1 11=order-2 14=40 151=110 38=150")
        line.replace(1, 3, qty=200)  # by a name that is not in force
        late = await answer(served, line)
        check(late, "35=9 434=2 102=2 39=1 11=order-3 41=order-1")
        line.replace(2, 4, qty=40)
        done = await answer(served, line)
        check(done, "150=5 39=2 11=order-4 41=order-2 38=40 14=40 151=0")
        assert first[b"37"] == second[b"37"] == late[b"37"] == done[b"37"]

    play(scenario, FIX)


def test_a_used_client_order_id_is_refused_or_answered() -> None:
    """With 97=Y the same request is answered by how the order stands; never a second order."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        new = await answer(served, line)
        line.enter(1)
        check(await answer(served, line), "35=8 150=8 39=0 103=6 58=CLIENT_ORDER_ID_USED")
        line.enter(1, is_repeat=True)
        status = await answer(served, line)
        check(status, "35=8 150=I 39=0 11=order-1 151=10")
        assert status[b"37"] == new[b"37"]
        assert served.venue.engine.open_orders == 1

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"_55": "NOSUCH"}, "103=1 58=UNKNOWN_INSTRUMENT 55=NOSUCH"),
        ({"_44": "99.005"}, "103=99 58=BAD_PRICE"),
        ({"_44": "99.00001"}, "103=99 58=BAD_PRICE"),
        ({"_38": "0"}, "103=13 58=BAD_QUANTITY"),
        ({"_38": "1.5"}, "103=13 58=BAD_QUANTITY"),
        ({"_1": "NOBODY"}, "103=15 58=NOT_ENTITLED"),
        ({"_59": "5"}, "103=11 58=NOT_OFFERED"),
        ({"_54": "8"}, "103=11 58=BAD_SIDE"),
        ({"_40": "3"}, "103=99 58=BAD_STOP"),
        ({"_18": "G"}, "103=11 58=NOT_OFFERED"),
        ({"_40": "P", "_18": "R G"}, "103=11 58=NOT_OFFERED"),
        ({"_40": "P", "_18": "R M"}, "103=11 58=NOT_OFFERED"),
        ({"_40": "P", "_18": "1"}, "103=11 58=NOT_OFFERED"),
        ({"_40": "P", "_18": "R", "_211": "-1", "_836": "2"}, "103=11 58=NOT_OFFERED"),
        ({"_168": "20260921-12:00:00"}, "103=11 58=NOT_OFFERED"),
        ({"_210": "1"}, "103=11 58=NOT_OFFERED"),
        ({"_423": "1"}, "103=11 58=NOT_OFFERED"),
    ],
)
def test_a_refused_order_is_answered_in_its_own_kind(fields: dict[str, str], expected: str) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1, **fields)
        check(
            await answer(served, line), "35=8 150=8 39=8 151=0 14=0 37=NONE 11=order-1 " + expected
        )
        assert served.venue.engine.open_orders == 0

    play(scenario, FIX)


MOST = b"maximum 200,000.00"


@pytest.mark.parametrize(
    ("instruction", "fields", "why", "bound"),
    [
        ("a", {"_211": "200000.01", "_99": "101.00"}, "BAD_STOP", MOST),
        (
            "a",
            {"_211": "-429496.7296", "_99": "101.00"},
            "BAD_STOP",
            b"(211) is out of range: maximum 200000",
        ),
        ("R", {"_211": "-429496.7296"}, "BAD_PEG", b"(211) is out of range: maximum 200000"),
        (
            "",
            {"_40": "2", "_38": "2147483648"},
            "BAD_QUANTITY",
            b"(38) is out of range: maximum 2147483647",
        ),
        ("", {"_40": "2", "_44": "200000.01"}, "BAD_PRICE", MOST),
    ],
)
def test_what_the_venue_cannot_carry_is_refused_by_its_bound(
    instruction: str, fields: dict[str, str], why: str, bound: bytes
) -> None:
    """Nothing is cut to what fits; at the bound it is taken."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        pegged = {"_40": "P", "_18": instruction} if instruction else {}
        line.enter(1, **pegged, **fields)
        refused = await answer(served, line)
        check(refused, f"35=8 150=8 58={why}")
        assert bound in refused[b"58"]
        if instruction == "a":
            line.enter(2, **pegged, _211="200000", _99="101.00", _44="101.00")
            check(await answer(served, line), "35=8 150=0")
            line.send(
                b"G", (b"11", b"far"), (b"41", b"order-2"), (b"55", b"OAK"), (b"54", b"1"),
                (b"38", b"10"), (b"40", b"P"), (b"18", b"a"), (b"211", b"200001"),
                (b"44", b"101.00"), (b"60", b"20260921-12:00:00"),
            )  # fmt: skip
            refused = await answer(served, line)
            check(refused, "35=9 58=BAD_STOP")
            assert MOST in refused[b"58"]

    play(scenario, FIX)


def test_a_field_that_says_what_is_done_anyway_is_taken() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        follows = {"_40": "P", "_18": "1 R", "_211": "-1", "_836": "0", "_835": "0"}
        line.enter(1, _423="2", _854="0", _15="USD", **follows)
        check(await answer(served, line), "35=8 150=0 11=order-1")

    play(scenario, FIX)


def test_an_order_in_another_currency_is_refused() -> None:
    async def scenario(served: ServedVenue) -> None:
        served.venue.apply([Login(1, 4711, 1)])
        served.venue.apply([AddCurrency(1, 1, 1, 1 << 62, 1, b"USD", 10**8)])
        served.venue.run()
        line = await logged_on(served)
        line.enter(1, _15="EUR")
        check(await answer(served, line), "35=8 150=8 58=NOT_OFFERED")
        line.enter(2, _15="USD")
        check(await answer(served, line), "35=8 150=0 11=order-2")

    play(scenario, FIX)


def test_a_replace_says_what_its_numbers_are_of() -> None:
    """Without a symbol 99.00 could be any number of units."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        await answer(served, line)
        request = {"11": "x", "41": "order-1", "54": "1", "38": "5", "40": "2", "44": "99.00"}
        fields = [(tag.encode(), value.encode()) for tag, value in request.items()]
        line.send(b"G", *fields, (b"60", b"20260921-12:00:00"))
        check(await answer(served, line), "35=9 434=2 39=0 58=UNKNOWN_INSTRUMENT")

    play(scenario, FIX)


def test_a_cancel_of_nothing_and_one_that_is_late() -> None:
    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        line.cancel(7)
        check(await answer(served, line), "35=9 434=1 102=1 39=8 37=NONE 11=cancel-7 41=order-7")
        line.enter(1)
        await answer(served, line)
        other.enter(1, _54="2")
        check(await answer(served, line), "39=2 11=order-1")
        line.cancel(1)
        check(await answer(served, line), "35=9 434=1 102=0 39=2 11=cancel-1 41=order-1")

    play(scenario, FIX)


def test_how_an_order_stands() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        await answer(served, line)
        line.send(b"H", (b"11", b"order-1"), (b"55", b"OAK"), (b"54", b"1"))
        check(await answer(served, line), "35=8 150=I 39=0 11=order-1 151=10")
        line.send(b"H", (b"11", b"order-2"), (b"55", b"OAK"), (b"54", b"1"))
        check(await answer(served, line), "35=8 150=I 39=8 103=5 11=order-2 37=NONE")

    play(scenario, FIX)


def test_all_orders_are_canceled_at_once() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        for number in (1, 2, 3):
            line.enter(number)
        await served.until(lambda: len(line.messages) == 4)
        line.send(b"q", (b"11", b"all-1"), (b"530", b"7"), (b"60", b"20260921-12:00:00"))
        await served.until(lambda: len(line.messages) == 8)
        check(line.messages[4], "35=r 11=all-1 530=7 531=7")
        for message in line.messages[5:]:
            check(message, "35=8 150=4 39=4 151=0")

    play(scenario, FIX)


@pytest.mark.parametrize("first_look", [4096, 1])
@pytest.mark.parametrize(
    ("rule_version", "finished_ids"),
    [(RULES_PENDING_IDS - 1, "11=order-1 41=w3"), (RULES_PENDING_IDS, "11=w3 37=1")],
)
def test_a_refused_change_is_answered_by_how_its_order_stands(
    first_look: int, rule_version: int, finished_ids: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Repeated or asked about: a live order, or a filled one, is not called rejected. However far
    the last event about it is behind.
    """
    monkeypatch.setattr(refused_changes, "_FIRST_LOOK", first_look)
    begin_with_rules(monkeypatch, rule_version)

    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        line.enter(1, _18="6")
        await answer(served, line)
        other.enter(1, qty=4, _54="2")
        check(await answer(served, line), "150=F 14=4")
        request = [
            (b"55", b"OAK"), (b"54", b"1"), (b"38", b"20"), (b"40", b"2"), (b"44", b"99.001"),
            (b"60", b"20260921-12:00:00"), (b"11", b"w2"), (b"41", b"order-1"),
        ]  # fmt: skip
        line.send(b"G", *request)
        check(await answer(served, line), "35=9 11=w2 41=order-1 39=1 434=2 58=BAD_PRICE")
        line.send(b"G", (b"97", b"Y"), *request)
        check(await answer(served, line), "35=9 11=w2 41=order-1 39=1 434=2 58=BAD_PRICE")
        line.send(b"H", (b"11", b"w2"), *request[:2])
        check(await answer(served, line), "35=8 150=I 39=1 14=4 151=6 11=order-1 41=w2 18=6 17=0")
        other.enter(2, qty=6, _54="2")
        check(await answer(served, line), "150=F 39=2 14=10")
        cancel = [*request[:2], request[5], (b"11", b"w3"), (b"41", b"order-1")]
        line.send(b"F", *cancel)
        check(await answer(served, line), "35=9 11=w3 39=2 434=1 102=0")
        line.send(b"F", (b"97", b"Y"), *cancel)
        check(await answer(served, line), "35=9 11=w3 39=2 434=1 102=0")
        line.send(b"H", (b"11", b"w3"), *request[:2])
        check(await answer(served, line), f"35=8 150=I 39=2 14=10 151=0 {finished_ids}")
        had = len(line.messages)
        line.send(b"2", (b"7", b"5"), (b"16", b"6"))
        await served.until(lambda: len(line.messages) == had + 2)
        check(line.messages[-2], "34=5 43=Y 35=9 11=w2 39=1")
        check(line.messages[-1], "34=6 43=Y 35=8 150=I 39=1 14=4 151=6")

    play(scenario, FIX)
