"""`oms gateway administration`: allows or forbids administration through an HTTP gateway."""

from enum import StrEnum
from typing import Annotated

import typer

from oms.cli import up_service
from oms.cli.cluster import script
from oms.cli.cluster.copies import copies_for_administration
from oms.cli.options import Data
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import DataFolder, is_of_several, open_folder
from oms.errors import InvalidArgument
from oms.local import administering

app = typer.Typer()


class Setting(StrEnum):
    """Whether a gateway may administer."""

    ON = "on"
    OFF = "off"


@app.command()
def administration(
    data: Data,
    name: Annotated[str, typer.Argument(metavar="NAME", help="The HTTP gateway, such as h1.")],
    setting: Annotated[
        Setting | None,
        typer.Argument(metavar="on|off", help="The new setting (default: show the setting)."),
    ] = None,
) -> None:
    """Turn administration through an HTTP gateway on or off.

    Users who have a role can administer the venue through a gateway only while this is on. The
    gateway then has a key of its own. No process needs a restart.

    Example: oms gateway administration h1 on
    """
    folder = open_folder(data)
    if setting is None:
        administering.check_gateway(name, administering.http_gateways(folder))
        print(_line(name, is_on=administering.is_on(folder, name)))
    else:
        turn(folder, name, is_on=setting is Setting.ON)


def turn(folder: DataFolder, name: str, *, is_on: bool) -> None:
    """Change the setting, and print what remains to be done on other hosts."""
    if is_of_several(folder.path) and not folder.is_operators:
        raise InvalidArgument(
            what="administration was not changed",
            why=f"{folder.path} belongs to one host, but the change affects all hosts",
            do="specify the operator's directory with --cluster DIR",
            read=administering.READ,
        )
    (administering.turn_on if is_on else administering.turn_off)(folder, name)
    up_service.own(folder.path)
    if not folder.is_operators:
        print(_line(name, is_on=is_on))
        return
    script.comment(f"to turn administration {'on' if is_on else 'off'} at {name},")
    cluster = read_cluster(folder.path)
    script.print_commands(copies_for_administration(folder.path, cluster, name, is_on=is_on))


def _line(name: str, *, is_on: bool) -> str:
    return f"administration is {'on' if is_on else 'off'} at {name}"
