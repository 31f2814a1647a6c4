"""The fast path of the command line gives Typer's own results, without loading pydantic."""

import subprocess
import sys
from functools import partial

import pytest
import typer
from typer.main import get_command
from typer.testing import CliRunner

from oms.cli.later import resolved
from oms.cli.main import app

TEXTS = (
    "", " ", "x", "0", "1", "-1", "+1", "007", "1.0", "1.5", "-0.5", ".5", "1e3", "1_0", "nan",
    "inf", "65536", "9" * 20, "9" * 400, "٣", "caf\udce9", "true", "-", "/", "~", "a//b/", __file__,
)  # fmt: skip
# The settings of `typer.Option` and `typer.Argument` that the fast path applies, or that do not
# concern the conversion. It would ignore any other.
KNOWN_SETTINGS = {
    "callback", "default", "envvar", "exists", "file_okay", "help", "is_eager", "max", "metavar",
    "min", "param_decls", "readable", "show_default", "show_envvar",
}  # fmt: skip


def parameters(command):
    command = resolved(command)
    # A command keeps the help option of its first context, so the names must be those of `oms`.
    context = command.context_class(command, **app.info.context_settings)
    yield from ((context, parameter) for parameter in command.params)
    for subcommand in getattr(command, "commands", {}).values():
        yield from parameters(subcommand)


@pytest.fixture(scope="module")
def all_parameters():
    return list(parameters(get_command(app)))


def outcome(process, context, value):
    try:
        return repr(process(context, value))
    except typer.BadParameter as error:
        return type(error)


def values_for(parameter):
    if getattr(parameter, "is_flag", False):
        return [False] if parameter.is_eager else [parameter.default, False, True, *TEXTS]
    limits = [limit for limit in (parameter.min, parameter.max) if limit is not None]
    texts = [*TEXTS, *(str(limit + step) for limit in limits for step in (-1, 0, 1))]
    if parameter.multiple or parameter.nargs == -1:
        return [parameter.default, (), [], *([text] for text in texts), tuple(texts)]
    return [parameter.default, *texts]


def test_every_parameter_gets_the_value_or_the_error_that_typer_gives(all_parameters):
    assert len(all_parameters) > 600
    for context, parameter in all_parameters:
        typers = partial(type(parameter).process_value, parameter)
        for value in values_for(parameter):
            expected = outcome(typers, context, value)
            found = outcome(parameter.process_value, context, value)
            assert found == expected, (context.command.name, parameter.name, value)


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("up --nodes 9", "'9' is not an integer of at least 1 and at most 7."),
        ("admin bust 1O", "'1O' is not an integer of at least 1."),
        ("up --sample stock", "'--sample': 'stock' is not one of 'stocks', 'coins'."),
    ],
)
def test_an_error_names_the_value_and_what_is_allowed(line, message):
    done = CliRunner().invoke(app, [*line.split(), "--data", "none"])
    assert done.exit_code == 2
    assert message in done.output


def test_no_parameter_has_a_setting_that_the_fast_path_would_ignore(all_parameters):
    defaults = vars(typer.Option())
    for _, parameter in all_parameters:
        settings = vars(parameter.type_descriptor.parameter_info)
        changed = {name for name, value in settings.items() if value != defaults.get(name)}
        assert changed <= KNOWN_SETTINGS, parameter.name


@pytest.mark.parametrize(
    "line",
    [
        "version",
        "status --data none",
        "admin deposit ALICE 100.50 --data none",
        "admin deposit --help",
        "report fills --data none --symbol ABC",
        "down n1 n2 --data none",
        "book ABC --data none --levels 3",
    ],
)
def test_an_ordinary_command_does_not_load_pydantic(tmp_path, line):
    command = [sys.executable, "-X", "importtime", "-m", "oms.cli.main", *line.split()]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1), done.stderr[-500:]
    assert "typer.core" in done.stderr
    assert "pydantic" not in done.stderr


def test_typer_loads_no_module_that_it_does_not_use_and_later_imports_are_eager():
    code = "import sys, oms.cli.main, wave; print({'subprocess', 'wave'} & sys.modules.keys())"
    assert subprocess.check_output([sys.executable, "-c", code], text=True) == "{'wave'}\n"
