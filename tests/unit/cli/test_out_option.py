"""No command with `--out FILE` changes or removes an existing file."""

import errno
import os
from collections.abc import Callable
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.admin.samples import demo_config
from oms.cli.log import entries
from oms.cli.main import app
from oms.config import SettingsError
from oms.lab import Market
from oms.local.new_venue import format_folder
from tests.support.file_trees import contents

Run = Callable[[str], None]

# Each command, and the file that it writes with `--out out`.
COMMANDS = {
    "report orders --file {log} --store {sources}/tables": "out",
    "report book --symbol ALDER --file {log}": "out",
    "report itch --file {log}": "out",
    "report lobster --symbol ALDER --file {log}": "out_orderbook.csv",
    "log export --node n1 --data {sources}/venue": "out",
}
OBSTACLES: dict[str, Callable[[Path], object]] = {
    "file": lambda path: path.write_text("notes"),
    "directory": Path.mkdir,
    "link": lambda path: path.symlink_to("notes"),
    "dangling link": lambda path: path.symlink_to("nowhere"),
}


@pytest.fixture(scope="module")
def sources(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A saved log, and the data directory of a venue that does not run."""
    directory = tmp_path_factory.mktemp("sources")
    market = Market()
    market.client().enter("ALDER", "BUY", 10, "100.00").outcome()
    market.save(directory / "day.log")
    format_folder(directory / "venue", demo_config(1), node_count=1, past=lambda first: [first])
    return directory


@pytest.fixture
def run(sources: Path, tmp_path: Path) -> Run:
    def invoke(command: str) -> None:
        words = [word.format(log=sources / "day.log", sources=sources) for word in command.split()]
        words += ["--out", str(tmp_path / "out")]
        done = CliRunner().invoke(app, words, catch_exceptions=False)
        assert done.exit_code == 0, done.output

    (tmp_path / "notes").write_text("notes")
    return invoke


@pytest.mark.parametrize("obstacle", OBSTACLES)
@pytest.mark.parametrize("command", COMMANDS)
def test_a_name_in_use_is_refused(run: Run, tmp_path: Path, command: str, obstacle: str) -> None:
    OBSTACLES[obstacle](tmp_path / COMMANDS[command])
    before = contents(tmp_path)
    with pytest.raises(SettingsError, match="name a new file with --out"):
        run(command)
    assert contents(tmp_path) == before


@pytest.mark.parametrize("command", COMMANDS)
def test_files_with_similar_names_remain(run: Run, tmp_path: Path, command: str) -> None:
    out = tmp_path / COMMANDS[command]
    out.with_name(f"{out.name}.unfinished").symlink_to("notes")
    before = contents(tmp_path)
    run(command)
    assert out.stat().st_size > 0
    assert before.items() <= contents(tmp_path).items()


def test_an_export_is_private_and_complete_or_absent(
    run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fill_disk(_: object) -> bytes:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    command, before = "log export --node n1 --data {sources}/venue", contents(tmp_path)
    with monkeypatch.context() as patch:
        patch.setattr(entries, "_encode", fill_disk)
        with pytest.raises(SettingsError, match="No space left"):
            run(command)
    assert contents(tmp_path) == before
    run(command)
    assert (tmp_path / "out").stat().st_mode & 0o777 == 0o600
