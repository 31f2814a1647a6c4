"""A timetable with errors is refused before it is used, and the error names the place."""

from pathlib import Path

import pytest

from oms.config import SettingsError
from oms.venue.timetable.timetable_file import read_timetable
from tests.support.procedures import ROOT
from tests.support.timetables import EXCHANGE, timetable

DAY = '[day]\n"09:00" = "CONTINUOUS"\n"17:00" = "END"\n'


def test_the_venues_time_zone_holds_where_none_is_named(tmp_path: Path) -> None:
    assert timetable(tmp_path, DAY).time_zone == "UTC"
    assert timetable(tmp_path, EXCHANGE).time_zone == "Europe/Berlin"


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ("", "missing required field `day`"),
        ("[day]", "only the last line must be END"),
        ('[day]\n"09:00" = "CONTINUOUS"', "only the last line must be END"),
        ('[day]\n"09:00" = "END"\n"17:00" = "END"', "only the last line must be END"),
        ('[day]\n"09:00" = "CONTINUOUS"\n"07:00" = "END"', "in ascending order"),
        ('[day]\n"09:00" = "CONTINUOUS"\n"09:00:00" = "END"', "in ascending order"),
        ('[day]\n"9:00" = "CONTINUOUS"\n"17:00" = "END"', "'9:00' is not a valid time of day"),
        ('[day]\n"09:00" = "CONTINUOUS"\n"24:01" = "END"', "'24:01' is not a valid time of day"),
        ('[day]\n"09:60" = "CONTINUOUS"\n"17:00" = "END"', "'09:60' is not a valid time of day"),
        ('[day]\n"09:00" = "OPEN"\n"17:00" = "END"', "09:00: 'OPEN' is not one of"),
        ('time_zone = "Atlantis"\n' + DAY, "'Atlantis' is not a known time zone"),
        ("weekdays = []\n" + DAY, "at least one weekday"),
        ('weekdays = ["Monday"]\n' + DAY, "'Monday' is not one of"),
        (DAY + '[holidays]\n2026-02-30 = "x"', "'2026-02-30' is not a valid date"),
        (DAY + '[holidays]\n20261225 = "x"', "'20261225' is not a valid date"),
        (DAY + '[half_days]\n2026-12-24 = "x"', "half_day: the first line must be a phase"),
        (
            DAY.replace("day", "half_day") + DAY + '[half_days]\n2026-12-26 = "x"',
            "not a trading weekday",
        ),
        (DAY + "[holiday]", "unknown field `holiday`"),
        ('metrics = "9100"\n' + DAY, "`$.metrics`"),
        (DAY + '"17:00" = "CLOSED"', "Cannot overwrite a value"),
    ],
)
def test_what_cannot_be_meant_is_refused(tmp_path: Path, text: str, says: str) -> None:
    with pytest.raises(SettingsError) as refused:
        timetable(tmp_path, text)
    assert says in str(refused.value)


def test_it_may_say_where_its_process_tells_its_numbers(tmp_path: Path) -> None:
    """The metrics address is no part of the timetable: a new one changes no day."""
    text = 'metrics = "10.0.0.5:9100"\n'
    assert timetable(tmp_path, text + DAY) == timetable(tmp_path, DAY)


def test_a_file_that_is_not_there_is_refused(tmp_path: Path) -> None:
    with pytest.raises(SettingsError, match="No such file"):
        read_timetable(tmp_path / "timetable.toml", "UTC")


def test_the_manuals_example_is_one(tmp_path: Path) -> None:
    section = (
        (ROOT / "docs/trading-days.md")
        .read_text(encoding="utf-8")
        .partition("\n## Trading schedule\n")[2]
    )
    text = section.partition("```toml\n")[2].partition("```")[0]
    assert timetable(tmp_path, text) == timetable(tmp_path, EXCHANGE)


@pytest.mark.parametrize(
    ("group", "cause"),
    [
        ('day = {"07:00" = "CLOSED"}', "07:00 is not between"),
        ('day = {"18:00" = "CLOSED"}', "18:00 is not between"),
        ('day = {"12:00" = "END"}', "cannot have END"),
        ('day = {"15:00" = "CLOSED"}', "needs a table half_day"),
        ('day = {}\nweekdays = ["Sat"]', "one or more of the schedule's weekdays"),
        ('day = {}\n[groups.b]\nsymbols = ["OAK"]\nday = {}', "OAK can be in only one group"),
    ],
)
def test_a_group_that_does_not_fit_the_schedule_is_rejected(tmp_path, group, cause):
    with pytest.raises(SettingsError, match=cause):
        timetable(tmp_path, f'{EXCHANGE}[groups.a]\nsymbols = ["OAK"]\n{group}')
