"""The behavior of `oms` itself: help in sections, `oms help`, and hints for common mistakes.

`main.py` lists the commands. This module imports a command only if the command line names it.
"""

from itertools import groupby
from typing import TYPE_CHECKING, Final

import typer
from typer.core import TyperCommand, TyperGroup

from oms.cli.help_pages import ContextWithManual
from oms.cli.hints import HINTS
from oms.cli.later import resolved
from oms.manual import with_full_paths

if TYPE_CHECKING:  # Typer has its own copy of Click.
    from typer._click.core import Command, Context
    from typer._click.formatting import HelpFormatter

_VENUE_OPTIONS: Final = ("--data", "--cluster")


class RootCommand(TyperCommand):
    """A command that `main.py` itself defines."""

    context_class = ContextWithManual


class RootGroup(TyperGroup):
    """The group that contains all commands."""

    context_class = ContextWithManual

    def format_commands(self, ctx: Context, formatter: HelpFormatter) -> None:  # noqa: ARG002
        """List the commands in their sections, with all summaries in one column."""
        width = max(map(len, self.commands))
        for title, commands in groupby(self.commands.values(), _section_of):
            with formatter.section(title):
                formatter.write_dl([(f"{one.name:{width}}", one.help or "") for one in commands])

    def parse_args(self, ctx: Context, args: list[str]) -> list[str]:
        """Handle the first word that is in the place of a command, but is not one."""
        if "--halted" in args and (args[:1] == ["up"] or args[:2] == ["cluster", "init"]):
            ctx.fail("Remove --halted, because every restore halts until `oms admin reopen`.")
        place = self._first_unknown(args)
        if place is None:
            return super().parse_args(ctx, args)
        known, word, rest = args[:place], args[place], args[place + 1 :]
        if word == "help":
            return self.parse_args(ctx, self._help_request([*known, *rest]))
        if hint := HINTS.get(" ".join([*known, word])):
            _context_of(ctx, known).fail(f"No such command {word!r}. {with_full_paths(hint)}")
        if (option := word.partition("=")[0]) in _VENUE_OPTIONS:
            example = " ".join(["oms", *known, "COMMAND", option, "DIR"])
            _context_of(ctx, known).fail(f"Missing command before {option}, as in `{example}`.")
        return super().parse_args(ctx, args)

    def invoke(self, ctx: Context) -> object:
        """Name the environment variable if a command lacks its venue."""
        try:
            return super().invoke(ctx)
        except typer.BadParameter as error:
            variables = error.param.envvar if error.param else None  # Typer names a single one.
            is_missing = not error.message
            if is_missing and isinstance(variables, list) and "OMS_DATA" in variables:
                error.message = "Add --data DIR, or set the environment variable OMS_DATA."
            raise

    def _first_unknown(self, words: list[str]) -> int | None:
        """Return the index of the word that a group does not have as a command, if any."""
        count, command = self._follow(words)
        return count if count < len(words) and isinstance(command, TyperGroup) else None

    def _help_request(self, words: list[str]) -> list[str]:
        """Drop a command's arguments, because it would run if it took `--help` for one of them."""
        count, command = self._follow(words)
        if isinstance(command, TyperGroup) and words[count:] and words[count][:1] != "-":
            return words[: count + 1]  # The group reports the unknown command.
        return [*words[:count], "--help"]

    def _follow(self, words: list[str]) -> tuple[int, Command]:
        """Return the number of leading words that are commands, and the last of these commands."""
        command: Command = self
        for count, word in enumerate(words):
            if not isinstance(command, TyperGroup) or word not in command.commands:
                return count, command
            command = resolved(command.commands[word])
        return len(words), command


def _section_of(command: Command) -> str:
    return str(getattr(command, "rich_help_panel", None))


def _context_of(context: Context, groups: list[str]) -> Context:
    """Return the context of a nested group, so that an error shows that group's usage."""
    for name in groups:
        assert isinstance(context.command, TyperGroup)
        context = typer.Context(resolved(context.command.commands[name]), context, name)
    return context
