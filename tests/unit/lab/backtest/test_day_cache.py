"""`cache=` converts a day once, and notices every change of its data, options, release or file."""

import os
import threading
from concurrent.futures import ThreadPoolExecutor

import pandas as pd
import polars as pl
import pytest

from oms.errors import InvalidArgument
from oms.lab import Market
from oms.lab.backtest import cache_file, day_cache, read_day
from oms.lab.backtest.fingerprint import build_fingerprint
from oms.replay import book
from tests.unit.replay.recordings import LINES

NAME = "TEST_2012-06-21_message.csv"
LEVELS = {
    "time": [36_000, 36_000, 36_005, 36_009],
    "side": ["bid", "ask", "bid", "bid"],
    "price": [100.0, 100.5, 100.0, 99.5],
    "size": [50, 50, 40, 1],
}
TRADES = "time,side,price,size\n36005,sell,100,10\n"


@pytest.fixture(autouse=True)
def recording(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "trades.csv").write_text(TRADES)
    (tmp_path / NAME).write_text(LINES)
    return tmp_path / NAME


@pytest.fixture
def conversions(monkeypatch):
    """The sources that have been converted."""
    sources, convert = [], read_day.convert_day

    def counted(source, *arguments, **options):
        sources.append(source)
        return convert(source, *arguments, **options)

    monkeypatch.setattr(read_day, "convert_day", counted)
    return sources


def ask_of(source, **options):
    s = Market.day(source, cache="cache", **options).strategy()
    s.step(ms=250)
    return round(s.ask * s.tick, 4)


def take(s):
    for _ in range(5):
        s.step(seconds=10)
        s.buy(None, 1)


@pytest.mark.parametrize("mapped_from", [1, 1 << 40], ids=["mapped", "read"])
def test_one_entry_gives_the_same_run_with_any_terms(conversions, monkeypatch, mapped_from):
    monkeypatch.setattr(cache_file, "MAPPED_BYTES_MIN", mapped_from)
    source = {"A": None, "B": None}
    terms = {"latency_ms": 20, "taker_bps": 2, "at": "09:30:30", "multiplier": {"A": 50}}
    Market.day(source, cache="cache")
    cached = Market.day(source, cache="cache", **terms)
    assert len(conversions) == 1
    direct = Market.day(source, **terms)
    run, expected = cached.backtest(take), direct.backtest(take)
    assert run.summary.position == 5
    assert (repr(run.summary), str(run.report)) == (repr(expected.summary), str(expected.report))
    assert (cached.agreements, cached.terms) == (direct.agreements, direct.terms)
    assert run.day.internals.venue.log == expected.day.internals.venue.log


def test_a_changed_file_with_the_same_size_and_time_is_noticed(recording):
    assert ask_of(recording) == 50.01
    before = recording.stat()
    recording.write_text(LINES.replace("500200", "500400").replace("500100", "500300"))
    os.utime(recording, ns=(before.st_atime_ns, before.st_mtime_ns))
    assert ask_of(recording) == 50.03


def test_the_name_of_a_file_counts_but_not_its_directory(recording, conversions, tmp_path):
    Market.day(recording, cache="cache")
    moved = recording.rename(tmp_path / "cache" / NAME)
    Market.day(moved, cache="cache")
    assert len(conversions) == 1
    renamed = moved.rename(NAME.replace("TEST", "MSFT"))
    assert Market.day(renamed, cache="cache").instruments[0].symbol == "MSFT"


@pytest.mark.parametrize("frame", [dict, pd.DataFrame, pl.DataFrame])
def test_a_changed_frame_or_file_of_trades_is_noticed(frame, conversions, tmp_path):
    assert [ask_of(frame(LEVELS), trades="trades.csv") for _ in range(2)] == [100.5, 100.5]
    assert len(conversions) == 1
    changed = frame(LEVELS | {"price": [100.0, 101.5, 100.0, 99.5]})
    assert ask_of(changed, trades="trades.csv") == 101.5
    (tmp_path / "trades.csv").write_text(TRADES.replace(",10\n", ",5\n36005,sell,100,5\n"))
    assert Market.day(changed, trades="trades.csv", cache="cache").agreements[0].executions == 2


def test_each_option_of_the_conversion_and_each_release_has_an_entry(conversions, monkeypatch):
    choices = [
        {}, {"tick": "0.25"}, {"lot": "0.5"}, {"queue": "hopeful"}, {"symbol": "X"},
        {"time_zone": "Asia/Tokyo"},
    ]  # fmt: skip
    for options in choices * 2:
        Market.day(LEVELS, trades="trades.csv", cache="cache", **options)
    assert len(conversions) == len(choices)
    monkeypatch.setattr(day_cache, "release_fingerprint", lambda: "99.0.0")
    Market.day(LEVELS, trades="trades.csv", cache="cache")
    assert len(conversions) == len(choices) + 1


def test_another_build_of_the_compiled_book_has_its_own_entry(conversions, monkeypatch, tmp_path):
    monkeypatch.setattr(day_cache, "build_fingerprint", build_fingerprint.__wrapped__)
    monkeypatch.setattr(book, "__file__", str(tmp_path / "book.so"))
    for content in (b"one", b"other", b"one"):
        (tmp_path / "book.so").write_bytes(content)
        Market.day(LEVELS, trades="trades.csv", cache="cache")
    assert len(conversions) == 2


def test_every_changed_or_missing_byte_is_detected(recording, tmp_path):
    Market.day(recording, cache="cache")
    (path,) = tmp_path.glob("cache/*.day")
    intact = path.read_bytes()
    for at, byte in enumerate(intact):
        for damaged in intact[:at], intact[:at] + bytes([byte ^ 1]) + intact[at + 1 :]:
            path.unlink()
            path.write_bytes(damaged)
            with pytest.raises(cache_file.DamagedFile):
                cache_file.read(path, path.stem)


def test_a_damaged_entry_is_replaced_with_a_warning(recording, conversions, tmp_path):
    Market.day(recording, cache="cache")
    (path,) = tmp_path.glob("cache/*.day")
    path.write_bytes(path.read_bytes() + b"\0")
    abandoned = path.with_suffix(".day.123.unfinished")
    abandoned.touch()
    with pytest.warns(RuntimeWarning, match="was damaged") as caught:
        assert ask_of(recording) == 50.01
    assert caught[0].filename == __file__
    assert ask_of(recording) == 50.01
    assert len(conversions) == 2
    assert not abandoned.exists()


def test_concurrent_calls_convert_once(conversions):
    barrier = threading.Barrier(4)

    def load(_number):
        barrier.wait()
        return ask_of(None)

    with ThreadPoolExecutor(4) as pool:
        assert len(set(pool.map(load, range(4)))) == 1
    assert len(conversions) == 1


def test_a_file_that_grows_during_the_conversion_is_not_stored(recording, monkeypatch, tmp_path):
    convert = read_day.convert_day

    def growing(*arguments, **options):
        recording.write_text(LINES + "34202,1,106,30,499900,1\n")
        return convert(*arguments, **options)

    monkeypatch.setattr(read_day, "convert_day", growing)
    with pytest.raises(InvalidArgument, match="changed while it was being read"):
        Market.day(recording, cache="cache")
    assert not list(tmp_path.glob("cache/*.day"))


@pytest.mark.parametrize("cache", [True, "", NAME])
def test_a_cache_must_be_a_directory(recording, cache):
    with pytest.raises(InvalidArgument, match="cannot use the cache"):
        Market.day(recording, cache=cache)
    assert recording.read_text() == LINES


def test_a_pipe_and_a_log_are_not_cached(recording):
    os.mkfifo("pipe")
    with pytest.raises(InvalidArgument, match="not a regular file"):
        Market.day("pipe", cache="cache")
    Market.day(recording).save("day.log")
    with pytest.raises(InvalidArgument, match="does not apply to a log"):
        Market.day("day.log", cache="cache")


def test_a_pipe_is_read_whole_without_a_cache():
    reading, writing = os.pipe()
    with os.fdopen(writing, "w") as pipe:
        pipe.write(LINES)
    with os.fdopen(reading):
        assert Market.day(f"/dev/fd/{reading}").agreements[0].reproduced == 4
