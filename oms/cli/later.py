"""Imports a verb only when it is called, or for its own help text.

Called by the files that list the verbs of a group: `main.py`, and `verbs.py` of each folder. To
import a verb takes longer than to print a help text, and the help of a group only needs names and
summaries. A module with verbs has them in a Typer `app`, or builds one in `app_of(name)`.
"""

import gc
from collections.abc import Callable, Iterable
from functools import cache
from importlib import import_module
from typing import TYPE_CHECKING, Final

import typer
from typer.core import TyperCommand
from typer.main import get_group

from oms.cli.help_pages import cite_manual
from oms.cli.repeated_options import reject_repeats

if TYPE_CHECKING:  # Typer has its own copy of Click; these are the types of the overridden method
    from typer._click.core import Command, Context

OWN_PROCESS: Final = object()  # As a context's `obj`: the command does not run in a user's program.


class _Later(TyperCommand):
    """Takes a verb's place in the list of its group until the verb is called."""

    def make_context(
        self,
        info_name: str | None,
        args: list[str],
        parent: "Context | None" = None,
        **extra: object,
    ) -> "Context":
        command = resolved(self)
        if parent is not None and parent.obj is OWN_PROCESS:
            gc.freeze()  # The command's modules stay. It has not yet opened or run anything.
        return command.make_context(info_name, args, parent, **extra)


def resolved(command: "Command") -> "Command":
    """Import the command that a placeholder represents. Return any other command unchanged."""
    if not isinstance(command, _Later):
        return command
    assert command.callback is not None, "add_later has given it one"
    loaded: Command = command.callback()
    return loaded


def add_later(
    app: typer.Typer,
    package: str,
    verbs: Iterable[tuple[str, str, str]],
    *,
    section: str | None = None,
) -> None:
    """Add verbs to a group: name, module in the package, summary; in the order of its help."""
    for name, module, summary in verbs:
        loader = _loader(name, f"{package}.{module}")
        app.command(name, cls=_Later, help=summary, rich_help_panel=section)(loader)


def _loader(name: str, module: str) -> Callable[[], object]:
    @cache  # for programs that call several verbs
    def load() -> object:
        found = import_module(module)
        app: typer.Typer = found.app_of(name) if hasattr(found, "app_of") else found.app
        app.rich_markup_mode = None  # importing rich takes longer than printing a help text
        group = get_group(app)
        cite_manual(group)
        reject_repeats(group)
        return group.commands.get(name, group)

    return load
