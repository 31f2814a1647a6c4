"""What a newcomer types gets help or a hint, and each cited page can be opened."""

import re
from pathlib import Path

import pytest
from typer.main import get_group
from typer.testing import CliRunner

from oms.cli.hints import HINTS
from oms.cli.main import app
from oms.errors import InvalidArgument
from tests.unit.cli.test_command_line import ROOT, leaves, read


@pytest.fixture(autouse=True)
def without_a_venue(monkeypatch, tmp_path):
    monkeypatch.delenv("OMS_DATA", raising=False)
    monkeypatch.delenv("OMS_CLUSTER", raising=False)
    monkeypatch.chdir(tmp_path)


def oms(line, exit_code=0):
    done = CliRunner().invoke(app, line.split(), catch_exceptions=False)
    assert done.exit_code == exit_code, done.output
    return done.output


def test_the_help_lists_every_command_once_in_short_sections():
    sections = re.split(r"(?m)^\w.*:$", oms("--help"))
    listed = [re.findall(r"(?m)^  ([a-z][\w-]+)  +[A-Z]", section) for section in sections]
    assert sorted(name for names in listed for name in names) == sorted(get_group(app).commands)
    assert max(map(len, listed)) <= 8


@pytest.mark.parametrize("command", ["", "up", "drill", "at", "admin", "admin user add"])
def test_every_way_to_request_help_prints_the_same_page(command):
    assert oms(f"{command} -h") == oms(f"help {command}") == oms(f"{command} --help")


def test_a_group_has_a_help_command_too():
    assert oms("admin help deposit") == oms("admin deposit --help")
    assert oms("help help") == oms("help -h") == oms("--help")
    assert "No such command 'fly'" in oms("help fly", 2)


def test_the_former_option_of_a_restore_is_explained():
    assert "Remove --halted" in oms("up --from backup --data venue --halted", 2)


@pytest.mark.parametrize("line", ["drill python bot.py", "run-bot -- python", "up --data"])
def test_help_never_runs_the_command(line):
    assert oms(f"help {line}") == oms(f"{line.split()[0]} --help")


@pytest.mark.parametrize("line", ["backup help", "drill python bot.py -h", "drill -- bot -h"])
def test_an_argument_is_not_taken_for_a_request_for_help(line):
    assert read(f"oms {line}") == f"oms {line.split()[0]}"


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("admin halt ALDER", "`oms admin phase SYMBOL HALTED`"),
        ("admin halt ALDER", "Try 'oms admin --help'"),
        ("admin show --data venue", "Missing command"),
        ("backtest x.csv", f"{ROOT}/docs/backtesting.md"),
        ("order buy ALDER 100", f"{ROOT}/docs/console.md"),
        ("order buy ALDER 100", f"{ROOT}/docs/client.md"),
        ("--data venue status", "`oms COMMAND --data DIR`"),
        ("admin --data=venue show totals", "`oms admin COMMAND --data DIR`"),
        ("admin depsit", "Did you mean 'deposit'"),
    ],
)
def test_a_natural_mistake_gets_a_hint(line, expected):
    assert expected in oms(line, 2)


@pytest.mark.parametrize("line", ["status", "up", "admin show totals", "snapshot list"])
def test_a_missing_venue_names_the_variable_once(line):
    assert oms(line, 2).count("OMS_DATA") == 1


@pytest.mark.parametrize("line", ["report fills", "why 17", "at 10:15 show totals"])
def test_a_missing_log_names_the_variable(line):
    with pytest.raises(InvalidArgument, match="set OMS_DATA"):
        oms(line)


@pytest.mark.parametrize("line", HINTS)
def test_a_hint_appears_and_suggests_only_valid_commands(line, monkeypatch):
    assert HINTS[line][:20] in oms(line, 2)
    monkeypatch.setenv("OMS_DATA", "venue")
    for suggested in re.findall(r"`(oms [^`]+)`", HINTS[line]):
        assert suggested.startswith(read(suggested.removesuffix(" --help")))


def test_each_help_page_locates_the_pages_that_it_cites():
    located = 0
    for name, _ in leaves(get_group(app)):
        text, _, paths = oms(f"{name.removeprefix('oms')} -h").partition("\nManual:\n")
        pages = [Path(line.strip()) for line in paths.splitlines()]
        assert bool(pages) == ("docs/" in text), name
        assert all(page.is_absolute() and page.is_file() for page in pages), name
        located += len(pages)
    assert located


def test_an_error_locates_its_pages_but_not_the_users_files():
    page = "docs/backup.md"
    error = InvalidArgument(what=page, why=page, do=f"move my/{page} ({page})", read=page)
    assert error.read == page
    assert str(error).splitlines() == [
        f"error:  {page}",
        f"detail: {page}",
        f"hint:   move my/{page} ({ROOT / page})",
        f"see:    {ROOT / page}",
    ]
