"""Checks the option --metrics of the commands that keep running."""

import typer

from oms.datadir import listening
from oms.datadir.ports import bind_error


def check_metrics_address(address: str) -> None:
    try:
        error: Exception | None = bind_error(*listening.split(address))
    except ValueError as invalid:
        error = invalid
    if error is not None:
        raise typer.BadParameter(f"cannot listen on {address}: {error}", param_hint="--metrics")
