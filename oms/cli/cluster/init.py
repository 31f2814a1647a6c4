"""`oms cluster init`: folders for the machines of a new venue."""

import shlex
from pathlib import Path
from typing import Annotated

import typer

from oms.cli.node_count import warn_if_even
from oms.config import VenueConfig, load
from oms.local.limits_and_fees import lowest_limit
from oms.local.site import OPERATOR, gateways_by_folder, make_site, parse

app = typer.Typer()


@app.command()
def init(
    config: Annotated[
        Path | None,
        typer.Argument(metavar="VENUE.toml", help="The configuration, unless --from is given."),
    ] = None,
    *,
    node: Annotated[
        list[str], typer.Option(metavar="NAME=HOST", help="A node and its machine; one for each.")
    ],
    gateway: Annotated[
        list[str] | None,
        typer.Option(metavar="NAME=HOST", help="The same: g1 speaks OUCH, f1 FIX, h1 HTTP."),
    ] = None,
    out: Annotated[Path, typer.Option(metavar="SITE", help="A new folder for all of them.")],
    backup: Annotated[
        Path | None,
        typer.Option(
            "--from", metavar="BACKUP", help="Restore this backup, with the market halted."
        ),
    ] = None,
    at: Annotated[
        str | None,
        typer.Option(metavar="TIME", help="With --from: stop at this time of its last day."),
    ] = None,
) -> None:
    """Make the folders of a venue on several machines.

    One for each process' machine, one for the operator: addresses and public keys in all, secrets
    in their owner's alone. HOST is a name or an address, and may have a port.

    Example: oms cluster init venue.toml --node n1=host1 --node n2=host2 --node n3=host3 --gateway
    g1=host4 --out site
    """
    placed = [parse(text) for text in node], [parse(text) for text in gateway or []]
    if backup is not None:
        from oms.cli.restore import restore_on_hosts

        if config is not None:
            raise typer.BadParameter("the backup has the configuration", param_hint="VENUE.toml")
        cluster, units = restore_on_hosts(backup, out, at, *placed), ""
    elif at is not None:
        raise typer.BadParameter("it requires --from", param_hint="--at")
    elif config is None:
        raise typer.BadParameter("it is required, unless --from is given", param_hint="VENUE.toml")
    else:
        wanted = load(config, VenueConfig)
        cluster, units = make_site(out, wanted, *placed), lowest_limit(wanted)
    print(f"made the folders of cluster {cluster.cluster_id} in {out}")
    warn_if_even(len(cluster.nodes))
    if units:
        print(units)
    hosts = {one.node_id: one.host for one in cluster.nodes}
    hosts |= {one.name: one.host for one in cluster.gateways}
    gateways = gateways_by_folder(cluster)
    for name in dict.fromkeys([*(one.node_id for one in cluster.nodes), *gateways]):
        verbs = [] if name in gateways.get(name, []) else ["`oms node format`"]
        if name in gateways:
            verbs.append(f"`oms gateway format {' '.join(gateways[name])}`")
        print(f"  {name:9} for {hosts[name]}: there {', '.join(verbs)}")
    operators = shlex.quote(str(out / OPERATOR))
    print(f"  {OPERATOR:9} for the operator: export OMS_CLUSTER={operators}")
    print("each has secrets: leave no copy behind once it is where it belongs")
    print("the steps in their order: docs/machines.md")
