"""Generates docs/reference/cli.md from the help pages of the `oms` command."""

from collections.abc import Iterator
from typing import Final

from typer._click.core import Command, Context
from typer.core import TyperGroup
from typer.main import get_command

from oms.cli.later import resolved
from oms.cli.main import app

_WIDTH: Final = 96
_INTRODUCTION: Final = """\
# Command line

This page is generated from the source by `make reference`. It contains the output of `--help` for \
every `oms` command.

## Exit codes

| Code | Meaning |
|---|---|
| 0 | The command succeeded. |
| 1 | The command was rejected, or it failed. |
| 2 | The command line has a syntax error, such as an unknown option. |
| 3 | The outcome is unknown, or the venue is not accepting orders. For `oms chaos`, the run was \
inconclusive. |
| 4 | The venue is accepting orders, but is degraded (`oms cluster health` only). |

After exit code 3, an administrative command might still have taken effect. Check the venue's \
state before you repeat it.

Errors are printed to standard error. A syntax error prints the command's usage. Any other error \
has four parts: `error:` is what failed, `detail:` is the cause, `hint:` is a remedy, and `see:` \
is the path of a page of this manual, which is installed with Quorate."""


def page() -> str:
    """Return the page as Markdown."""
    return "\n\n".join([_INTRODUCTION, *_sections(get_command(app), "oms", None)]) + "\n"


def _sections(command: Command, name: str, parent: Context | None) -> Iterator[str]:
    context = Context(
        command, info_name=name, parent=parent, terminal_width=_WIDTH, **command.context_settings
    )
    path = context.command_path
    yield f"{'#' * max(2, len(path.split()))} {path}"
    lines = (line.rstrip() for line in command.get_help(context).splitlines())
    yield "\n".join(["```text", *lines, "```"])
    if isinstance(command, TyperGroup):
        for child_name, child in sorted(command.commands.items()):
            yield from _sections(resolved(child), child_name, context)
