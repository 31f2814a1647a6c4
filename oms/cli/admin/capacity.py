"""`oms admin capacity`: shows the usage of the engine's tables, or raises their capacities."""

import json
from inspect import Parameter, cleandoc
from pathlib import Path
from typing import Final

import msgspec
import typer

from oms.admin import fields
from oms.admin.defined.capacities import Capacities, GetCapacity, SetCapacity
from oms.cli.admin.administrator import ask, perform
from oms.cli.admin.generated import Values, command_function
from oms.cli.options import Json
from oms.cli.tables import print_tables, table

SUMMARY: Final = "Show the usage of tables, or raise their capacities."

app = typer.Typer()


def _run(data: Path, values: Values) -> None:
    as_json = values.pop("as_json")
    if any(values.values()):
        if as_json:
            raise typer.BadParameter(
                "it cannot be combined with other options", param_hint="--json"
            )
        perform(data, fields.parse(SetCapacity, values))
    elif as_json:
        print(json.dumps(msgspec.to_builtins(ask(data, GetCapacity())), indent=2))
    else:
        _print_usage(ask(data, GetCapacity()))


def _print_usage(found: Capacities) -> None:
    made = table("", ("table", "used", "capacity", "usage", "ceiling", "freed"))
    for one in found.tables:
        numbers = (f"{one.used:,}", f"{one.capacity:,}", f"{one.percent}%", f"{one.ceiling:,}")
        made.add_row(one.table.replace("_", "-"), *numbers, "yes" if one.is_freed else "never")
    print_tables(made)
    for one in found.tables:
        if one.next_capacity:
            print(
                f"from the next trading day, the capacity of {one.table} is {one.next_capacity:,}"
            )


_command = command_function(
    SetCapacity, _run, Parameter("as_json", Parameter.KEYWORD_ONLY, default=False, annotation=Json)
)
_details = cleandoc(SetCapacity.__doc__ or "").partition("\n\n")[2]
_command.__doc__ = f"{SUMMARY}\n\nWithout a size, the command shows the usage. {_details}"
app.command("capacity")(_command)
