"""Every format that is replayed, saved again as people and programs save files, by chance."""

import gzip
import random
import re
from datetime import UTC, datetime
from pathlib import Path

import pytest

from oms.config import SettingsError
from oms.replay.moments import Form, read_moments
from oms.replay.recording import Recording, read
from oms.replay.tables.columns import packed
from tests.support.seeds import seed_of_this_run
from tests.unit.replay.formats.test_databento import HEADER, as_csv, day, dbn
from tests.unit.replay.recordings import LINES, RESULT, itch_day, result, written

TEXTS = {
    "LOBSTER": LINES,
    "LOBSTER with a header": "Time,Type,OrderID,Size,Price,Direction\n" + LINES,
    "Databento": HEADER + as_csv(day(), is_pretty=True),
    "Databento with raw prices": HEADER + as_csv(day(), is_pretty=False),
}
BINARIES = {"ITCH": itch_day({"TEST": 3}), "DBN": dbn(day())}
RUNS = 60


def spelled(text: str, draw: random.Random) -> bytes:
    """The same content with another separator, quotes, blanks, titles, line ends and encoding."""
    separator = draw.choice([",", ";", "\t", "|"])
    has_comma, is_quoted = separator != "," and draw.random() < 0.5, draw.random() < 0.3
    space = draw.choice(["", " "]) if separator != "\t" else ""
    lines = []
    for line in text.splitlines():
        cells = [re.sub(r"(?<=\d)\.", "," if has_comma else ".", cell) for cell in line.split(",")]
        cells = [f'"{cell}"' if is_quoted else cell for cell in cells]
        lines.append((separator + space).join(cells))
    for _ in range(draw.randrange(3)):
        lines.insert(draw.randrange(1, len(lines) + 1), draw.choice(["", "  ", separator * 4]))
    if draw.random() < 0.3:
        lines = [line + separator for line in lines]
    if draw.random() < 0.3:
        lines = ["Order flow", "", *lines]
    whole = draw.choice(["\n", "\r\n", "\r"]).join(lines) + draw.choice(["", "\n", "\n\n"])
    data = whole.encode(draw.choice(["utf-8", "utf-8-sig", "utf-16", "utf-16-le"]))
    return gzip.compress(data) if draw.random() < 0.2 else data


@pytest.mark.parametrize("form", TEXTS)
def test_however_a_text_is_saved_its_result_is_the_same(tmp_path: Path, form: str) -> None:
    seed = int(seed_of_this_run())
    draw = random.Random(seed)
    for number in range(RUNS):
        data = spelled(TEXTS[form], draw)
        recording = read(written(tmp_path, "day.csv", data))
        assert result(recording) == RESULT, f"seed {seed}, run {number}: {data!r}"


@pytest.mark.parametrize("form", TEXTS)
def test_a_cell_that_says_nothing_is_named(tmp_path: Path, form: str) -> None:
    """The refusal has its line and its column."""
    seed = int(seed_of_this_run())
    draw = random.Random(seed)
    lines = TEXTS[form].splitlines()
    is_lobster = form.startswith("LOBSTER")
    for _ in range(RUNS):
        at = draw.randrange(len(lines) - len(LINES.splitlines()) + 1, len(lines))
        cells = lines[at].split(",")
        place = draw.randrange(6) if is_lobster else draw.choice([1, 5, 6, 8, 10])
        cells[place] = draw.choice(["n/a", "#REF!", "about 5", "NaN"])
        spoiled = "\n".join([*lines[:at], ",".join(cells), *lines[at + 1 :]])
        with pytest.raises(SettingsError) as caught:
            read(written(tmp_path, "day.csv", spoiled))
        assert f"line {at + 1}, column {place + 1} (" in str(caught.value), f"seed {seed}"


@pytest.mark.parametrize("form", [*BINARIES, *TEXTS])
def test_a_damaged_file_is_read_or_refused(tmp_path: Path, form: str) -> None:
    """Cut off, or with bytes that were something else: never another error."""
    seed = int(seed_of_this_run())
    draw = random.Random(seed)
    whole = BINARIES.get(form) or TEXTS[form].encode()
    for number in range(RUNS):
        data = bytearray(whole[: draw.randrange(1, len(whole) + 1)])
        for _ in range(draw.randrange(4)):
            data[draw.randrange(len(data))] = draw.randrange(256)
        try:
            found = read(written(tmp_path, "day", bytes(data)))
        except SettingsError:
            continue
        except Exception as error:
            raise AssertionError(f"seed {seed}, run {number}: {bytes(data)!r}") from error
        assert isinstance(found, Recording)


def test_a_date_with_a_time_is_read_as_python_reads_it() -> None:
    draw, texts, expected = random.Random(seed_of_this_run()), [], []
    for _ in range(5_000):
        year, month, day_of_month = draw.randint(2002, 2099), draw.randrange(14), draw.randrange(33)
        clock = ":".join(f"{draw.choice([0, draw.randrange(end)]):02}" for end in (26, 62, 62))
        start = f"{year}-{month:02}-{day_of_month:02}{draw.choice('T ')}{clock}"
        decimals = str(draw.randrange(10**10)).zfill(10)[: draw.randrange(11)]
        zone = draw.choice(["", "Z", "UTC", "+00:00", "-05:00", "+0530", "+24:00"])
        fraction = decimals and draw.choice(".,") + decimals
        texts.append(f" {start}{fraction}{draw.choice(['', ' '])}{zone}")
        try:
            moment = datetime.fromisoformat(start + zone.replace("UTC", "Z"))
        except ValueError:
            moment = None
        if moment is None or len(decimals) > 9:
            expected.append((-1, Form.OTHER))
            continue
        seconds = int(moment.replace(tzinfo=moment.tzinfo or UTC).timestamp())
        form = Form.ZONED if zone else Form.LOCAL
        expected.append((seconds * 10**9 + int(decimals.ljust(9, "0")), form))
    column = packed(texts)
    times_ns, forms = read_moments(column.data, column.bounds, 1 << 33)
    assert list(zip(times_ns.tolist(), forms.tolist(), strict=True)) == expected
