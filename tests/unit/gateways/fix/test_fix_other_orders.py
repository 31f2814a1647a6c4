"""What asks for another order than the venue would enter is refused."""

import pytest

from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import ServedVenue, play


@pytest.mark.parametrize(
    ("fields", "why"),
    [
        ({"_65": "PR"}, "UNKNOWN_INSTRUMENT"),
        ({"_167": "OPT", "_200": "202701", "_201": "1", "_202": "300"}, "UNKNOWN_INSTRUMENT"),
        ({"_167": "PS"}, "UNKNOWN_INSTRUMENT"),
        ({"_48": "US0378331005", "_22": "4"}, "UNKNOWN_INSTRUMENT"),
        ({"_461": "EPXXXX"}, "UNKNOWN_INSTRUMENT"),
        ({"_207": "XNYS"}, "NOT_OFFERED"),
        ({"_100": "XNYS"}, "NOT_OFFERED"),
        ({"_63": "1"}, "NOT_OFFERED"),
        ({"_849": "0.1"}, "NOT_OFFERED"),
        ({"_386": "1", "_336": "PRE"}, "NOT_OFFERED"),
        ({"_192": "5"}, "NOT_OFFERED"),
        ({"_120": "EUR", "_15": "USD"}, "150=0"),  # a venue without a currency's code takes any
        ({"_167": "CS", "_461": "ESVUFR", "_48": "OAK", "_22": "8", "_63": "0"}, "150=0"),
    ],
)
def test_what_names_something_else_is_not_entered(fields: dict[str, str], why: str) -> None:
    """Neither by an order nor by a replace."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1, **fields)
        expected = why if "=" in why else f"150=8 58={why}"
        check(await answer(served, line), expected)
        line.enter(2)
        await answer(served, line)
        said = [(tag[1:].encode(), value.encode()) for tag, value in fields.items()]
        line.send(
            b"G", (b"11", b"next"), (b"41", b"order-2"), (b"55", b"OAK"), (b"54", b"1"),
            (b"38", b"20"), (b"40", b"2"), (b"44", b"99"), (b"60", b"20260921-12:00:00"), *said,
        )  # fmt: skip
        expected = "150=5 38=20" if "=" in why else f"35=9 39=0 58={why}"
        check(await answer(served, line), expected)

    play(scenario, FIX)


def test_a_mass_cancel_of_options_spares_the_stock() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        await answer(served, line)
        option = (b"55", b"OAK"), (b"167", b"OPT")
        line.send(b"q", (b"11", b"x"), (b"530", b"1"), *option, (b"60", b"20260921-12:00:00"))
        check(await answer(served, line), "35=r 531=0 58=UNKNOWN_INSTRUMENT")
        assert served.venue.engine.open_orders == 1

    play(scenario, FIX)


@pytest.mark.parametrize(("instruction", "offset", "trades_at"), [
    ("R", "0.10", "101.1"), ("R", "-0.10", "100.9"), ("P", "0.50", "99.5"),
])  # fmt: skip
def test_an_offset_is_added_to_the_price_that_a_peg_follows(
    instruction: str, offset: str, trades_at: str
) -> None:
    """For a sale, too, a number above zero means a higher price."""

    async def scenario(served: ServedVenue) -> None:
        line, other = await logged_on(served), await logged_on(served, "u2")
        other.enter(1, _44="99.00")
        other.enter(2, _54="2", _44="101.00")
        await served.until(lambda: len(other.messages) == 3)
        pegged = {"_54": "2", "_40": "P", "_44": "90", "_18": instruction, "_211": offset}
        line.enter(1, **pegged)
        check(await answer(served, line), "150=0 40=P")
        other.enter(3, qty=20, _44="110.00")
        check(await answer(served, line), f"150=F 31={trades_at}")

    play(scenario, FIX)
