"""Rejects a second occurrence of an option that takes only one value.

`later.py` applies the rule to every command that it loads. Typer alone would silently use the last
value. An option that is declared as a list receives all of its values.
"""

from functools import partial
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # Typer has its own copy of Click.
    from typer._click.core import Command, Context


def reject_repeats(command: Command) -> None:
    """Apply the rule to a command and to all its subcommands."""
    command.parse_args = partial(_parse_args, command)  # type: ignore[method-assign]
    for subcommand in getattr(command, "commands", {}).values():
        reject_repeats(subcommand)


def _parse_args(command: Command, context: Context, args: list[str]) -> list[str]:
    words = list(args)
    remaining = type(command).parse_args(command, context, args)
    _, _, typed = command.make_parser(context).parse_args(words)
    for option in typed:
        if typed.count(option) > 1 and not option.multiple:
            names = " or ".join([*option.opts, *option.secondary_opts])
            context.fail(f"The option {names} can be given only once. Remove the others.")
    return remaining
