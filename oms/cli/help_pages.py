"""Ends each help page with the full paths of the manual's pages that it cites.

The paths follow the formatted text, because wrapping would break them across lines. The generated
reference uses Typer's own formatter, so that it contains no path of the host that generates it.
"""

from typing import TYPE_CHECKING

from oms.cli.plain_values import PlainValuesContext
from oms.manual import cited_pages

if TYPE_CHECKING:  # Typer has its own copy of Click.
    from typer._click.core import Command


class ContextWithManual(PlainValuesContext):
    """The context of every command of `oms`."""

    def get_help(self) -> str:
        command = self.command
        texts = [command.help, *(getattr(one, "help", "") for one in command.params)]
        pages = cited_pages(" ".join(filter(None, [*texts, command.epilog])))
        if not pages:
            return super().get_help()
        return "\n".join([super().get_help(), "", "Manual:", *(f"  {page}" for page in pages)])


def cite_manual(command: Command) -> None:
    """Add the paths to the help of a command and of all its subcommands."""
    command.context_class = ContextWithManual
    for subcommand in getattr(command, "commands", {}).values():
        cite_manual(subcommand)
