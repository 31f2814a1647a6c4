"""The lab overwrites what the caller names and its own earlier outputs, and nothing else."""

import errno
import os
import resource
import tempfile
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.admin.samples import demo_config
from oms.cli.main import app
from oms.config import SettingsError
from oms.lab import Market, past
from oms.lab.search.day import Round, draw_day, read_day, write_day
from oms.local.new_venue import format_folder
from tests.support.file_trees import contents

each_method = pytest.mark.parametrize("method", ["save", "chart"])


@pytest.fixture(scope="module")
def market():
    made = Market()
    guest = made.client()
    for _ in range(3):
        made.client("MAKE1").enter("ALDER", "SELL", 10, "100.00").outcome()
        guest.enter("ALDER", "BUY", 10, "100.00").outcome()
        made.sleep(60)
    return made


@pytest.fixture
def log(market, tmp_path):
    market.save(tmp_path / "day.log")
    return tmp_path / "day.log"


@each_method
def test_no_file_of_a_venue_or_a_backup_is_overwritten(market, tmp_path, method):
    write = getattr(market, method)
    venue = format_folder(tmp_path / "venue", demo_config(1), node_count=1, is_test=True).path
    (tmp_path / "backup/generations/1/venue").mkdir(parents=True)
    write(tmp_path / "backup/generations/1/venue/output")
    (tmp_path / "backup/backup.toml").write_text("format_version = 2")
    (tmp_path / "disk/journal").mkdir(parents=True)
    (tmp_path / "disk/journal/vote").write_text("of a node on its own disk")
    (tmp_path / "link").symlink_to(venue / "genesis.bin")
    before = contents(tmp_path)
    for path in filter(Path.is_file, before):
        with pytest.raises(FileExistsError, match="never overwritten"):
            write(path)
    assert contents(tmp_path) == before

    write(venue / "output")
    write(venue / "output")
    assert contents(tmp_path).keys() == {*before, venue / "output"}


@each_method
def test_any_other_file_is_overwritten_as_by_open(market, tmp_path, method):
    write = getattr(market, method)
    write(tmp_path / "new")
    expected = (tmp_path / "new").read_bytes()

    (tmp_path / "venue.toml").write_text("# The configuration of a project.")
    (tmp_path / "old").write_text("old")
    (tmp_path / "link").symlink_to("old")
    write(tmp_path / "link")
    assert (tmp_path / "link").is_symlink()
    assert (tmp_path / "old").read_bytes() == expected

    with tempfile.NamedTemporaryFile(dir=tmp_path) as file:
        write(file.name)
        assert file.read() == expected
    with tempfile.TemporaryFile(dir=tmp_path, buffering=0) as file:
        file.write(b"old")
        file.seek(0)
        write(f"/dev/fd/{file.fileno()}")
        file.seek(0)
        assert file.read() == expected
    with pytest.raises(IsADirectoryError):
        write(tmp_path)


@pytest.mark.parametrize("can_rename", [True, False])
def test_a_market_is_saved_over_the_log_that_it_was_opened_from(log, monkeypatch, can_rename):
    def refuse(*_):
        raise OSError(errno.EBUSY, "a file that is mounted into a container")

    if not can_rename:
        monkeypatch.setattr(Path, "replace", refuse)
    opened = Market.open(log)
    opened.client().enter("ALDER", "BUY", 10, "99.00").outcome()
    for _ in range(2):
        opened.save(log)
        assert Market.open(log).digest() == opened.digest()
    assert list(log.parent.iterdir()) == [log]


def test_a_failed_save_leaves_the_earlier_log(market, log):
    before, limits = contents(log.parent), resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (100, limits[1]))
    try:
        with pytest.raises(OSError, match=os.strerror(errno.EFBIG)):
            market.save(log)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert contents(log.parent) == before


def test_the_cache_of_a_log_replaces_only_an_earlier_cache(market, log, monkeypatch):
    monkeypatch.setattr(past, "MOMENT_EVERY_BYTES", log.stat().st_size // 2)
    cache = log.with_name("day.log.moments")
    Market.open(log)
    earlier = cache.read_bytes()
    os.utime(log, (1, 1))
    Market.open(log)
    assert cache.read_bytes() != earlier

    cache.write_text("notes")
    assert Market.open(log).digest() == market.digest()
    assert cache.read_text() == "notes"


def test_a_day_replaces_an_earlier_day_of_any_version(tmp_path):
    path, day = tmp_path / "bot.day.json", draw_day(1, Round.ALL)
    path.write_text('{"version": 99, "seconds": 20, "entries": [{"type": "Unknown"}]}')
    write_day(path, day)
    assert read_day(path) == day


@pytest.mark.parametrize("content", [b'{"entries": []}', b"[1]", b"\xff notes", b""])
@pytest.mark.parametrize("is_link", [False, True])
def test_a_search_does_not_replace_another_file(tmp_path, content, is_link):
    program, path = tmp_path / "bot.py", tmp_path / "bot.day.json"
    program.write_text("def trade(client, day):\n    raise ValueError\n")
    if is_link:
        path.symlink_to("notes")
    path.write_bytes(content)
    with pytest.raises(SettingsError, match="not an earlier output"):
        CliRunner().invoke(app, ["lab", "search", str(program)], catch_exceptions=False)
    with pytest.raises(SettingsError, match="not an earlier output"):
        write_day(path, draw_day(1, Round.ALL))
    assert path.read_bytes() == content
