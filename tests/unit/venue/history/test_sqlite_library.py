"""Every way into the reporting database names an insufficient SQLite, and changes nothing."""

import asyncio
import sqlite3
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.errors import StorageError
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.past_days import PastDays, Writer
from oms.lab import Market
from oms.venue.history import sqlite_library
from oms.venue.history.store import FILE, Store
from tests.support.file_trees import contents

BOTH_VERSIONS = r"SQLite 3\.37 or later .* SQLite 3\.36\.0"


def pretend_version(monkeypatch: pytest.MonkeyPatch, minor: int) -> None:
    monkeypatch.setattr(sqlite3, "sqlite_version_info", (3, minor, 0))
    monkeypatch.setattr(sqlite3, "sqlite_version", f"3.{minor}.0")


@pytest.fixture(params=["new", "existing"])
def database(
    request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Path:
    """The path of a database on a host with SQLite 3.36."""
    if request.param == "existing":
        Store(tmp_path / FILE).close()
    (tmp_path / "lock").touch()
    pretend_version(monkeypatch, 36)
    return tmp_path / FILE


@pytest.mark.parametrize(
    "command", ["orders", "check", "orders --file log", "check --file log", "rebuild --file log"]
)
def test_a_command_names_both_versions(
    database: Path, command: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(database.parent)
    Market().save("log")
    before = contents(database.parent)
    words = ["report", *command.split(), "--store", "."]
    with pytest.raises(StorageError, match=BOTH_VERSIONS):
        CliRunner().invoke(app, words, catch_exceptions=False)
    assert contents(database.parent) == before


def test_a_gateway_names_both_versions_and_starts_no_writer(database: Path) -> None:
    writer = Writer(start=lambda: pytest.fail("the writer was started"), is_on_demand=lambda: True)
    days = PastDays(database, writer=writer)
    assert days.is_offered == database.exists()
    with pytest.raises(Refusal, match=BOTH_VERSIONS):
        asyncio.run(days.minutes(20260302, 1))
    with pytest.raises(Refusal, match=BOTH_VERSIONS):
        asyncio.run(days.catch_up(1, is_fresh=True))
    with pytest.raises(sqlite3.Error, match=BOTH_VERSIONS):
        days.connect()


def test_the_oldest_version_suffices_only_with_json(monkeypatch: pytest.MonkeyPatch) -> None:
    pretend_version(monkeypatch, 37)
    sqlite_library.require_sqlite()
    monkeypatch.setattr(sqlite_library, "_has_json", lambda: False)
    with pytest.raises(StorageError, match="JSON functions"):
        sqlite_library.require_sqlite()
