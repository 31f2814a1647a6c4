"""A stray time is rejected in every format, and a long pause costs no work."""

import random
import struct

import numpy as np
import pytest

from oms.config import SettingsError
from oms.lab import Market
from oms.lab.backtest.compared_seconds import compared_seconds
from oms.replay.formats import databento_levels
from oms.replay.lobster import MESSAGE, QUOTE
from oms.replay.recording import Recording, read
from oms.replay.tables import frames
from tests.support.seeds import seed_of_this_run
from tests.unit.replay.formats.level_data import START_US, mbp_dbn
from tests.unit.replay.recordings import written

NS = 10**9
DAY_NS = 86_400 * NS
START_NS = START_US * 1_000
NO_TRADES = {"time": [], "side": [], "price": [], "size": []}


def levels(_folder, times):
    sizes = range(1, len(times) + 1)
    table = {"time": times, "side": ["bid"] * len(times), "price": [50] * len(times), "size": sizes}
    return {"path": table, "trades": NO_TRADES}


def orders(folder, times):
    table = levels(folder, times)["path"]
    return {"path": table | {"type": ["new"] * len(times), "order_id": table["size"]}}


def lobster(folder, times):
    lines = [f"{ns // NS}.{ns % NS:09},1,{at},5,500000,1\n" for at, ns in enumerate(times)]
    return {"path": written(folder, "day", "".join(lines))}


def mbp(folder, times):
    records = [(ns, "A", "B", 500_000, 1, {(1, 500_000): at}) for at, ns in enumerate(times, 1)]
    return {"path": written(folder, "day", mbp_dbn(records))}


def mbo(folder, times):
    records = [
        struct.pack(
            "<BBHIQQqIBBccQiI", 14, 160, 1, 7, ns, at, 50 * NS, 5, 128, 0, b"A", b"B", ns, 0, 0
        )
        for at, ns in enumerate(times, 1)
    ]
    return {"path": written(folder, "day", mbp_dbn([], schema=0) + b"".join(records))}


# The word for a row of each format, and the number of its first row.
PLACES = {
    levels: ("row", 0), orders: ("row", 0), lobster: ("line", 1), mbp: ("record", 1),
    mbo: ("record", 1),
}  # fmt: skip


@pytest.mark.parametrize("form", PLACES)
@pytest.mark.parametrize("row", [0, 2, 4])
@pytest.mark.parametrize("shift_ns", [-(1 << 56), 1 << 56])
def test_a_stray_time_is_rejected_with_its_row(tmp_path, monkeypatch, form, row, shift_ns):
    monkeypatch.setattr(frames, "BLOCK", 2)
    times = [START_NS + second * NS for second in range(5)]
    times[row] += shift_ns
    word, first = PLACES[form]
    year = 2022 if shift_ns < 0 else 2026
    with pytest.raises(SettingsError, match=rf"{word} {first + row} has (the time )?{year}-"):
        read(**form(tmp_path, times))


@pytest.mark.parametrize("block", [1, 2, 100])
def test_an_mbp_time_that_goes_back_is_rejected_with_both_rows(tmp_path, monkeypatch, block):
    monkeypatch.setattr(databento_levels, "BLOCK", block)
    times = [START_NS + second * NS for second in (0, 62, 2, 1)]
    read(**mbp(tmp_path, times[:3]))
    why = "record 2 has the time 2024-05-01 10:01:02 UTC, and record 4 has 2024-05-01 10:00:01 UTC"
    with pytest.raises(SettingsError, match=why):
        read(**mbp(tmp_path, times))


@pytest.mark.parametrize("form", PLACES)
def test_a_pause_may_last_21_days_and_is_reported(tmp_path, form):
    day = read(**form(tmp_path, [START_NS, START_NS + 21 * DAY_NS]))
    pause = "the data has no messages from 2024-05-01 10:00:00 UTC to 2024-05-22 10:00:00 UTC"
    assert pause in day.notes()
    with pytest.raises(SettingsError, match="at most 21 days apart"):
        read(**form(tmp_path, [START_NS, START_NS + 21 * DAY_NS + 1]))


def test_a_recording_may_last_366_days_without_work_for_each_second(tmp_path, monkeypatch):
    monkeypatch.setattr(frames, "BLOCK", 2)
    times = [START_NS + day * DAY_NS for day in (*range(0, 366, 20), 366)]
    day = Market.day(levels(tmp_path, times)["path"], trades=NO_TRADES)
    assert day.agreements[0].seconds_equal == day.agreements[0].seconds == 366 * 86_400 + 1
    assert day.backtest(lambda _: None).summary.fills == 0
    times[-1] += 1
    with pytest.raises(SettingsError, match=r"row 19 .* lasts more than 366 days"):
        read(**levels(tmp_path, times))


def test_the_samples_stand_for_each_second_outside_the_gaps():
    seed = seed_of_this_run()
    print(f"seed: {seed}")
    draw = random.Random(seed)
    for _ in range(100):
        messages, best = np.zeros(8, MESSAGE), np.zeros(4, QUOTE)
        times = sorted(draw.sample(range(0, 60 * NS, NS // 4), 12))
        messages["time_ns"], best["time_ns"] = draw.sample(times, 8), times[1::3]
        changes = [*messages["time_ns"], *best["time_ns"]]
        gaps = [(times[at], times[at + 1]) for at in sorted(draw.sample(range(11), 3))]
        first_ns, last_ns = times[draw.randrange(4)], times[-draw.randrange(1, 4)]
        expected = [
            sum(change <= ns for change in changes)
            for ns in range(0, 60 * NS, NS)
            if first_ns <= ns <= last_ns and not any(start < ns < end for start, end in gaps)
        ]
        samples, weights = compared_seconds(
            Recording(messages, best=best), gaps, first_ns=first_ns, last_ns=last_ns
        )
        states = [sum(change <= ns for change in changes) for ns in samples]
        assert np.repeat(states, weights).tolist() == expected
        assert len(samples) <= len(changes) + len(gaps) + 1
