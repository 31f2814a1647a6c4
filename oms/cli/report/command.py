"""The class of every `oms report` command, which notices options that would have no effect."""

from typing import TYPE_CHECKING

from typer.core import TyperCommand

from oms.cli.texts import say

if TYPE_CHECKING:  # Typer has its own copy of Click.
    from typer._click.core import Context


class ReportCommand(TyperCommand):
    """Looks at the options as they were typed, without those from environment variables."""

    def parse_args(self, ctx: Context, args: list[str]) -> list[str]:
        _, _, parameters = self.make_parser(ctx).parse_args(list(args))
        typed = [name for parameter in parameters for name in parameter.opts]
        remaining = super().parse_args(ctx, args)
        if "--file" in typed and "--data" in typed:
            say("--data is ignored as the source of the log, because --file is given")
        return remaining
