"""What a venue and its clients agree on: fields of their own, and how fine times are."""

import functools
from pathlib import Path

import pytest

from oms.config import SettingsError
from oms.config.fix import FILE_NAME
from oms.config.fix_file import read_fix_settings
from oms.gateways.fix.logon import Shared
from oms.gateways.fix.session import Session
from oms.messages.enums import SessionSetting
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.fix_line import FIX, VENUE, FixLine
from tests.unit.gateways.lines import Spoken
from tests.unit.gateways.served_venue import ServedVenue, play

FILE = """
[fields]
5001 = "DeskNote STRING"
5002 = "Urgency CHAR A B"
5003 = "Weight PRICE"
"""


def test_unknown_fields_are_refused_or_passed_over() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1, _5001="x")
        check(await answer(served, line), "35=3 371=5001 373=0")
        line.drop()
        await served.until(lambda: not served.listener.connections)
        agree(served.venue, settings=int(SessionSetting.KEEPS_USER_TAGS))
        again = await served.connect()
        assert isinstance(again, FixLine)
        again.next_number = 3
        again.login(more=((b"7000", b"hello"),))
        check(await answer(served, again), "35=A")
        again.enter(1, _5001="x", _4294967295="y")
        check(await answer(served, again), "35=8 150=0 11=order-1")
        for tag, reason in (("4999", "0"), ("5001", "4"), ("9" * 5000, "0")):
            again.enter(2, **{f"_{tag}": "" if reason == "4" else "x"})
            check(await answer(served, again), f"35=3 373={reason}")

    play(scenario, FIX)


def test_a_venues_own_fields_are_held_to_what_its_file_says(tmp_path: Path) -> None:
    (tmp_path / FILE_NAME).write_text(FILE, encoding="utf-8")
    shared = Shared(read_fix_settings(tmp_path))
    spoken = Spoken("fix", functools.partial(Session, comp_id=VENUE, shared=shared), FixLine)

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1, _5001="anything", _5002="B", _5003="-1.25")
        check(await answer(served, line), "35=8 150=0")
        for field, reason in (({"_5002": "C"}, 5), ({"_5003": "x"}, 6), ({"_5004": "x"}, 0)):
            line.enter(2, **field)
            check(await answer(served, line), f"35=3 373={reason}")

    play(scenario, spoken)


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ('[fields]\n58 = "Text STRING"', "58 is not a user-defined tag"),
        ('[fields]\nx = "Text STRING"', "x is not a user-defined tag"),
        (
            '[fields]\n5001 = "Text"',
            '5001 = "Text" must be a name followed by one of the types AMT',
        ),
        ('[fields]\n5001 = "Text WORD"', '5001 = "Text WORD" must be a name followed by'),
        ("[fields]\n5001 = 7", "Expected `str`, got `int`"),
        ('[messages]\nD = "5001"', "messages"),
        ("fields", "Expected '='"),
    ],
)
def test_a_wrong_file_is_refused_and_says_why(tmp_path: Path, text: str, why: str) -> None:
    assert read_fix_settings(tmp_path).fields == {}
    (tmp_path / FILE_NAME).write_text(text, encoding="utf-8")
    with pytest.raises(SettingsError) as refused:
        read_fix_settings(tmp_path)
    assert why in str(refused.value)
    assert str(tmp_path / FILE_NAME) in str(refused.value)


@pytest.mark.parametrize(("digits", "written"), [(0, 3), (3, 3), (6, 6), (9, 9)])
def test_times_are_as_fine_as_was_agreed(digits: int, written: int) -> None:
    async def scenario(served: ServedVenue) -> None:
        agree(served.venue, time_digits=digits)
        line = await logged_on(served)
        line.enter(1)
        report = await answer(served, line)
        for tag in (b"52", b"60"):
            assert len(report[tag].partition(b".")[2]) == written

    play(scenario, FIX)
