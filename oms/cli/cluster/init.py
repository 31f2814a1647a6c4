"""`oms cluster init`: folders for the machines of a new venue."""

import shlex
from pathlib import Path
from typing import Annotated

import typer

from oms.admin.limits_and_fees import lowest_limit
from oms.admin.short_sales import configured_collateral_note
from oms.cli.cluster import deploy_script, gateway_tls, script
from oms.cli.node_count import warn_if_even
from oms.cli.options import KeepsCredentials
from oms.config import VenueConfig, load
from oms.datadir.cluster_file import ClusterFile
from oms.local import administering
from oms.local.site import (
    OPERATOR,
    allow_administration,
    gateway_at,
    gateways_by_folder,
    make_site,
    parse,
)
from oms.manual import with_full_paths
from oms.runtime.atomic_files import write_whole
from oms.venue.timetable.first_schedule import SCHEDULE_FILE

app = typer.Typer()


@app.command()
def init(
    config: Annotated[
        Path | None,
        typer.Argument(
            metavar="VENUE.toml",
            help="The configuration file. It is required unless --from is given.",
        ),
    ] = None,
    *,
    node: Annotated[
        list[str],
        typer.Option(
            metavar="NAME=HOST", help="A node and its host. Repeat the option for each node."
        ),
    ],
    gateway: Annotated[
        list[str] | None,
        typer.Option(
            metavar="NAME=HOST",
            help="A gateway and its host. Repeat the option for each gateway. The first letter of"
            " the name selects the protocol: g (OUCH), f (FIX), h (HTTP), r (gRPC), i (ITCH) or m"
            " (FIX market data).",
        ),
    ] = None,
    out: Annotated[
        Path,
        typer.Option(
            metavar="SITE", help="A new or empty directory in which to create the directories."
        ),
    ],
    backup: Annotated[
        Path | None,
        typer.Option(
            "--from",
            metavar="BACKUP",
            help="Restore this backup, with the market halted until `oms admin reopen`.",
        ),
    ] = None,
    at: Annotated[
        str | None,
        typer.Option(
            metavar="TIME",
            help="With --from: restore the state at this time of the backup's last trading day"
            " (default: the end of the backup).",
        ),
    ] = None,
    keeps_credentials: KeepsCredentials = False,
    administers: Annotated[
        list[str] | None,
        typer.Option(
            metavar="NAME",
            help="An HTTP gateway through which users who have a role may administer the venue."
            " Repeat the option for each such gateway.",
        ),
    ] = None,
    is_private: gateway_tls.PrivateNetwork = False,
) -> None:
    """Create the directories for a venue on several hosts.

    The command creates one directory for each host and one for the operator. Every directory
    contains all addresses and public keys, but only its own secret keys and TLS certificates. The
    script SITE/deploy.sh copies them to the hosts, and starts the services. Clients trust
    SITE/operator/ca.pem. HOST is a host name or an IP address, optionally followed by :PORT.

    Example: oms cluster init venue.toml --node n1=host1 --node n2=host2 --node n3=host3 --gateway
    g1=host4 --out site
    """
    placed = [parse(text) for text in node], [parse(text) for text in gateway or []]
    allowed = list(dict.fromkeys(administers or []))
    for name in allowed:
        http = [one.name for one in map(gateway_at, placed[1]) if one.protocol == "http"]
        administering.check_gateway(name, http)
    if backup is not None:
        from oms.cli.restore import restore_on_hosts

        if config is not None:
            raise typer.BadParameter(
                "it cannot be used with --from, because the backup contains the configuration",
                param_hint="VENUE.toml",
            )
        cluster = restore_on_hosts(backup, out, at, *placed, keeps_credentials=keeps_credentials)
        notes = list[str]()
    elif at is not None or keeps_credentials:
        option = "--keep-credentials" if keeps_credentials else "--at"
        raise typer.BadParameter("it requires --from", param_hint=option)
    elif config is None:
        raise typer.BadParameter("it is required, unless --from is given", param_hint="VENUE.toml")
    else:
        wanted = load(config, VenueConfig)
        cluster = make_site(out, wanted, *placed)
        notes = [lowest_limit(wanted), configured_collateral_note(wanted)]
    allow_administration(out, cluster, allowed)
    if is_private:
        gateway_tls.declare_private(
            *(out / one for one in (OPERATOR, *gateways_by_folder(cluster)))
        )
    print(f"created the directories of cluster {cluster.cluster_id} in {out}")
    warn_if_even(len(cluster.nodes))
    for note in filter(None, notes):
        print(note)
    directories = deploy_script.directories_by_host(cluster)
    if directories is not None:
        text = deploy_script.deploy_script(cluster, directories, script.program())
        write_whole(out / deploy_script.FILE, text)
    _print_directories(cluster, out)
    if cluster.gateways:
        print(gateway_tls.advice_for_clients(out / OPERATOR))
    if directories is None:
        print("each directory contains secret keys; delete your copy once it is on its host")
        if (out / OPERATOR / SCHEDULE_FILE).exists():
            print("when the hosts run, start the schedule with `oms admin timetable resume`")
        print(with_full_paths("for the next steps, see docs/machines.md"))
        return
    print("each directory contains secret keys; this script moves them to their hosts by ssh, and")
    print(f"starts the services: sh {shlex.quote(str(out / deploy_script.FILE))}")
    print(with_full_paths("for details, see docs/machines.md"))


def _print_directories(cluster: ClusterFile, out: Path) -> None:
    gateways = gateways_by_folder(cluster)
    for name in dict.fromkeys([*(one.node_id for one in cluster.nodes), *gateways]):
        verbs = [] if name in gateways.get(name, []) else ["`oms node format`"]
        if name in gateways:
            verbs.append(f"`oms gateway format {' '.join(gateways[name])}`")
        print(f"  {name:9} copy to {cluster.hosts[name]}, and run there: {', '.join(verbs)}")
    operators = shlex.quote(str(out / OPERATOR))
    print(f"  {OPERATOR:9} for the operator: export OMS_CLUSTER={operators}")
