"""The command line itself: quick to start, and honest when something is wrong."""

import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from typer.main import get_group
from typer.testing import CliRunner

from oms.admin.genesis import build_genesis
from oms.cli import main as command_line
from oms.cli.later import _Later
from oms.config import SettingsError, VenueConfig, load

ROOT = Path(__file__).resolve().parents[3]
HEAVY = (
    "rich",
    "zmq",
    "numpy",
    "msgspec",
    "asyncio",
    "uvloop",
    "oms.local",
    "oms.testvenue.robots",
)


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    """Run the command line in a process of its own."""
    return subprocess.run(
        [sys.executable, "-m", "oms.cli.main", *arguments],
        env=dict(os.environ, PYTHONPATH=str(ROOT), COLUMNS="100"),
        capture_output=True,
        text=True,
        timeout=30,
        check=False,
    )


def test_help_and_typing_errors_import_nothing_heavy() -> None:
    """They are answered at once only without these imports."""
    groups = ("admin", "cluster", "fix", "log", "report")
    lines = [["--help"], ["--version"], ["amdin"], *([name, "--help"] for name in groups)]
    code = (
        "import sys\nfrom oms.cli.main import app\n"
        f"for line in {lines!r}:\n"
        "    try:\n        app(line)\n    except SystemExit:\n        pass\n"
        f"print('LOADED', [name for name in {HEAVY!r} if name in sys.modules])\n"
        "import oms.cli.report.reports\nprint('NUMPY', 'numpy' in sys.modules)"
    )
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=True
    )
    assert "LOADED []" in done.stdout
    assert "NUMPY False" in done.stdout  # 0.16 s, and no report needs it
    assert "Did you mean 'admin'?" in done.stderr
    for verb in ("up", "status", "down", "admin", "cluster", "log", "snapshot"):
        assert re.search(rf"^  {verb} ", done.stdout, re.MULTILINE), verb
    for verb in ("demo", "replay", "chaos", "check", "version"):
        assert re.search(rf"^  {verb} ", done.stdout, re.MULTILINE), verb


def test_known_failure_is_four_lines_and_no_trace(tmp_path: Path) -> None:
    """What, why, what to do, where to read."""
    done = run("status", "--data", str(tmp_path))
    assert done.returncode == 1
    lines = done.stderr.strip().splitlines()
    assert [line.partition(":")[0] for line in lines] == ["error", "detail", "hint", "see"]


def test_an_output_that_does_not_fit_is_a_known_failure() -> None:
    """A file that is cut off must not look whole: not by the exit code either."""
    with Path("/dev/full").open("w") as full:
        done = subprocess.run(
            [sys.executable, "-m", "oms.cli.main", "version"],
            stdout=full,
            stderr=subprocess.PIPE,
            text=True,
            check=False,
        )
    assert done.returncode == 1
    assert done.stderr.startswith("error:  the output is incomplete\ndetail: No space left")
    assert len(done.stderr.splitlines()) == 4


def test_help_lists_the_exit_codes_and_names_the_reference() -> None:
    """The manual sends its readers here for the exit codes."""
    text = CliRunner().invoke(command_line.app, ["--help"]).stdout.partition("Exit codes:")[2]
    assert re.findall(r"^ +(\d)  \w", text, re.MULTILINE) == list("01234")
    assert "docs/reference/cli.md" in text


def test_wrong_usage_is_exit_code_2() -> None:
    """By it scripts distinguish a typing error from a refusal."""
    assert run("up", "--nodes", "0", "--data", "x").returncode == 2
    assert run("fly").returncode == 2


@pytest.mark.parametrize(
    ("word", "hint"), [("start", "oms up"), ("stop", "oms down"), ("restore", "oms up --from")]
)
def test_a_command_with_another_name_gets_a_hint(word: str, hint: str) -> None:
    done = CliRunner().invoke(command_line.app, [word, "--data", "venue"])
    assert done.exit_code == 2
    assert f"`{hint} " in done.output


def test_why_without_a_log_asks_for_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("OMS_DATA", raising=False)
    with pytest.raises(SettingsError, match="no log was specified") as raised:
        CliRunner().invoke(command_line.app, ["why", "17"], catch_exceptions=False)
    assert "report" not in str(raised.value)


def test_unexpected_failure_is_not_dressed_up(monkeypatch: pytest.MonkeyPatch) -> None:
    """A fault of ours must show its trace."""

    def fail(**_options: object) -> None:
        raise ZeroDivisionError

    monkeypatch.setattr(command_line, "app", fail)
    with pytest.raises(ZeroDivisionError):
        command_line.main()


@pytest.mark.parametrize(("code", "expected"), [(None, 1), (3, 3)])
def test_failure_decides_the_exit_code(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], code: int | None,
    expected: int,
) -> None:  # fmt: skip
    """3 means: the outcome is not known."""

    class Failure(SettingsError):
        pass

    if code is not None:
        Failure.exit_code = code  # type: ignore[attr-defined]

    def fail(**_options: object) -> None:
        raise Failure(what="a", why="b", do="c", read="d")

    monkeypatch.setattr(command_line, "app", fail)
    with pytest.raises(SystemExit) as ended:
        command_line.main()
    assert ended.value.code == expected
    assert capsys.readouterr().err == "error:  a\ndetail: b\nhint:   c\nsee:    d\n"


@pytest.mark.parametrize(
    "arguments",
    [
        ["admin", "--help"],
        ["admin", "instrument", "add", "--help"],
        ["admin", "show", "--help"],
        ["demo", "--help"],
        ["up", "--help"],
    ],
    ids=" ".join,
)
def test_every_verb_explains_itself(arguments: list[str]) -> None:
    """Help is the first document that people read."""
    result = CliRunner().invoke(command_line.app, arguments)
    assert result.exit_code == 0
    assert "--help" in result.output


@pytest.mark.parametrize("name", ["dev.toml", "prod.example.toml"])
def test_configurations_in_the_tree_can_be_used(name: str) -> None:
    """An example that is refused teaches nothing."""
    config = load(ROOT / "config" / name, VenueConfig)
    assert build_genesis(config, 1, 1_790_000_000_000_000_000)


def check_help(words: list[str], summary: str = "") -> int:
    """One command's help, and those of the commands in it; returns how many there are."""
    done = CliRunner().invoke(command_line.app, [*words, "--help"], env={"COLUMNS": "80"})
    assert done.exit_code == 0, words
    lines = done.stdout.partition("\nManual:\n")[0].splitlines()  # A path is never wrapped.
    assert max(map(len, lines)) <= 80, (words, lines)
    assert not [line for line in lines[1:] if line.endswith("...")], (words, lines)
    assert lines[2].strip(), words
    assert summary.rstrip(".") in " ".join(done.stdout.split()), words
    listed = done.stdout.partition("Commands:\n" if words else "Run a venue:\n")[2]
    verbs = re.findall(r"^  ([\w-]+)  +(.+)$", listed, re.MULTILINE)
    return 1 + sum(check_help([*words, name], text) for name, text in verbs)


def test_every_help_is_whole_on_a_terminal_of_80_columns() -> None:
    """No summary is cut off, and no command lacks one. Names, modules and summaries stand in
    tables, so that nothing is imported for them: each name must lead to its command.
    """
    assert check_help([]) > 100


def leaves(command: object, words: tuple[str, ...] = ("oms",)) -> Iterator[tuple[str, object]]:
    """Every verb as it is typed, with what reads its arguments."""
    if isinstance(command, _Later):
        assert command.callback is not None
        command = command.callback()
    found = getattr(command, "commands", None)
    if found is None:
        yield " ".join(words), command
    else:
        for name, one in found.items():
            yield from leaves(one, (*words, name))


def read(line: str) -> str:
    """The verb that a line names, once its arguments were read. Raises: UsageError."""
    _, *words = shlex.split(line)
    context = get_group(command_line.app).make_context("oms", words)
    while hasattr(context.command, "commands"):
        name, command, rest = context.command.resolve_command(
            context, [*context._protected_args, *context.args]
        )
        context = command.make_context(name, rest, parent=context)
    return context.command_path


def test_help_explains_every_option_and_its_examples_can_be_typed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A command that needs an argument has an example."""
    monkeypatch.setenv("OMS_DATA", "venue")
    for verb, command in leaves(get_group(command_line.app)):
        unexplained = [one.name for one in command.params if not one.help]
        assert not unexplained, (verb, unexplained)
        examples = re.findall(r"^Example: (.+(?:\n.+)*)", command.help, re.MULTILINE)
        for example in examples:
            assert read(example) == verb
        needed = [one.name for one in command.params if one.required and one.name != "data"]
        assert examples or not needed, verb
