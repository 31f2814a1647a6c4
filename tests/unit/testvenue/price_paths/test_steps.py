"""The text of a price path."""

from decimal import Decimal

import pytest

from oms.errors import InvalidArgument
from oms.testvenue.price_paths.interface import read_from_disk
from oms.testvenue.price_paths.steps import STEPS_MAX, Dry, Gap, Hold, Move, Target, parse_path

NS = 10**9
FILES = {"a, b.csv": b"1704067200,1,1,1,1\n1704070800,1,1,1,1", "single.csv": b"1704067200,1,1,1,1"}


def parse(text):
    return parse_path(text, FILES.__getitem__)


def test_each_kind_of_step_is_read():
    text = "Down 15 % in 10 s, to 95.50 in 1.5m; gap up 2\ndry bids for 50ms, dry 1h, hold for 5s,"
    assert parse(text) == [
        Move(Target("down", Decimal(15), is_percent=True), 10 * NS),
        Move(Target("to", Decimal("95.50"), is_percent=False), 90 * NS),
        Gap(Target("up", Decimal(2), is_percent=False)),
        Dry("bids", NS // 20),
        Dry("both", 3_600 * NS),
        Hold(5 * NS),
    ]


@pytest.mark.parametrize(
    ("text", "period_ns", "is_scaled"),
    [
        ('candles "a, b.csv"', 3_600 * NS, False),
        ('candles "a, b.csv" at 60x scaled', 60 * NS, True),
        ('candles "a, b.csv" at 36000x', NS // 10, False),
        ("candles single.csv every 2s", 2 * NS, False),
    ],
)
def test_the_speed_decides_the_period_of_candles(text, period_ns, is_scaled):
    [step] = parse(text)
    assert (step.period_ns, step.is_scaled) == (period_ns, is_scaled)


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (" , ", "has no step"),
        ("hold 1s, down 15%", "step 2 ('down 15%') is not a known kind"),
        ("down 1,5% in 1s", "step 1 ('down 1') is not a known kind"),
        ("gap to 51,000", "step 2 ('000') is not a known kind"),
        ("down -5% in 1s", "not a known kind"),
        ('candles "a, b.csv', "not a known kind"),
        ("to 85% in 1s", 'percentage after "to"'),
        ("down 5% in 0s", "between 1 ms and 1,000 hours"),
        ("hold 1001h", "between 1 ms and 1,000 hours"),
        ("candles single.csv", "only one candle"),
        ('candles "a, b.csv" at 36001x', "between 100 ms"),
        ('candles "a, b.csv" at 0x', "between 100 ms"),
        pytest.param("hold 1s," * (STEPS_MAX + 1), "more than 1,000 steps", id="too many steps"),
    ],
)
def test_an_invalid_path_is_rejected_with_its_step(text, why):
    with pytest.raises(InvalidArgument) as error:
        parse(text)
    assert why in error.value.why


def test_a_missing_file_is_named(tmp_path):
    with pytest.raises(InvalidArgument, match=r"none\.csv: No such file"):
        parse_path(f'candles "{tmp_path}/none.csv"', read_from_disk)
