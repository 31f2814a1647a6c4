"""Makes the folders for a venue of several machines: one for each machine, one for the operator.

Called by `oms cluster init`, and for nodes and gateways that are added later. Every folder has the
same `cluster.toml`, and only its owner's secrets:

    SITE/n1/         cluster.toml, genesis.bin, keys/{node-n1.secret, cluster.key}; and
                     keys/gateway.secret, if that machine has gateways, too
    SITE/g1/         cluster.toml, keys/gateway.secret; for all gateways of a machine without a node
    SITE/operator/   cluster.toml, genesis.bin, keys/admin.secret; of a test venue reset.bin

Every folder also has `fix.toml`, if the configuration has keys for the FIX gateways. The folder of
a gateway has its TLS certificate, and the operator's has the authority (authority.py).

Promises: wrong input is refused before anything is written, and all folders are written or none.
"""

import contextlib
import itertools
import os
import re
import shutil
import tempfile
from collections.abc import Collection, Iterator, Mapping, Sequence
from ipaddress import ip_address
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from oms.config import SettingsError, VenueConfig, is_name, plain_path, refused_config
from oms.config.fix import FILE_NAME as FIX_FILE
from oms.datadir import listening
from oms.datadir.cluster_file import (
    NODE_PORT,
    PORTS_OF_NODE,
    ClusterFile,
    HostedGateway,
    HostedNode,
    place,
)
from oms.datadir.cluster_revision import publish_cluster
from oms.datadir.gateway_kinds import KINDS, Gateway
from oms.datadir.processes import COMPANIONS
from oms.errors import InvalidArgument
from oms.local import authority, gateway_files
from oms.local.fix_files import files_of_several_hosts
from oms.local.new_venue import GENESIS, NewVenue, new_venue, write_folder
from oms.runtime.atomic_files import sync_folder, write_whole
from oms.wire.transport import keys
from oms.wire.transport.administering_keys import key_name
from oms.wire.transport.names import resolve
from oms.wire.transport.own_addresses import is_loopback_alias
from oms.wire.transport.published_keys import READ, PublicKey

OPERATOR: Final = "operator"
# Default ports of gateways: for OUCH 9000, for FIX 9001. An ITCH gateway has 9004 and 9005.
_DEFAULT_PORTS: Final = itertools.chain(range(9000, 9005), itertools.count(9006))
GATEWAY_PORTS: Final = dict(zip(KINDS, _DEFAULT_PORTS, strict=False))
_NOT_MADE: Final = "no venue was created"
NODE_NAME: Final = re.compile(r"[a-z][a-z0-9]{0,11}")
_GATEWAY_NAME: Final = re.compile(r"([a-z])[1-9][0-9]{0,3}")
_KIND_BY_LETTER: Final = {kind.letter: name for name, kind in KINDS.items()}


class Placed(NamedTuple):
    """Shape: a process' name, host and port; port 0: the default."""

    name: str
    host: str
    port: int


def parse(text: str, *, what: str = _NOT_MADE) -> Placed:
    """Read NAME=HOST or NAME=HOST:PORT, IPv6 with a port in brackets. Raises: SettingsError."""
    name, _, where = text.partition("=")
    host, port = where, 0
    if where.startswith("[") and where.endswith("]"):
        host = where[1:-1]
    elif where.startswith("[") or where.count(":") == 1:
        try:
            host, port = listening.split(where)
        except ValueError as error:
            raise _refused(
                f"{text}: {error}", "specify NAME=HOST or NAME=HOST:PORT", what
            ) from error
    if not name or not host or set(host) & set("[]/ \"'\\") or (":" in host and is_name(host)):
        raise _refused(
            f"{text!r} is not of the form NAME=HOST",
            "specify a name and a host, such as n1=10.0.1.11",
            what,
        )
    return Placed(name, host, port)


def make_site(
    out: Path, config: VenueConfig, nodes: Sequence[Placed], gateways: Sequence[Placed]
) -> ClusterFile:
    hosted, hosted_gateways = checked_places(out, nodes, gateways)
    kinds = [Gateway(one.protocol, one.name) for one in hosted_gateways]
    if config.counterparty:
        raise refused_config("counterparty: standing rules require a test venue on one host")
    if config.election_timeout_ms is not None:
        raise refused_config("election_timeout_ms: on several hosts, set it in each node.toml")
    new = new_venue(config, hosted, kinds)
    new = new._replace(
        cluster=msgspec.structs.replace(new.cluster, gateways=hosted_gateways),
        beginning=new.beginning | files_of_several_hosts(config.fix),
    )
    api_keys = {}
    if any(one.protocol == "http" for one in hosted_gateways):
        api_keys[f"{keys.API_KEYS}1"] = os.urandom(keys.CLUSTER_KEY_BYTES)
    with making(out) as folder:
        write_folders(folder, new, api_keys)
    return new.cluster


def checked_places(
    out: Path, nodes: Sequence[Placed], gateways: Sequence[Placed]
) -> tuple[list[HostedNode], list[HostedGateway]]:
    """Check the arguments of `oms cluster init`. Raises: SettingsError."""
    if out.exists() and (not out.is_dir() or any(out.iterdir())):
        raise _refused(
            f"{plain_path(out)} already exists", "specify a new or empty directory with --out"
        )
    hosted = [HostedNode(one.name, one.host, one.port or NODE_PORT) for one in nodes]
    hosted_gateways = [gateway_at(one) for one in gateways]
    check_places(hosted, hosted_gateways)
    return hosted, hosted_gateways


@contextlib.contextmanager
def making(out: Path) -> Iterator[Path]:
    """Yield a new directory, which becomes `out` on success and is removed on an error."""
    out = out.resolve()
    out.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=f"{out.name}.", suffix=".making", dir=out.parent))
    try:
        yield folder
        folder.rename(out)  # This fails unless `out` is missing or empty.
    except BaseException:
        shutil.rmtree(folder)
        raise
    sync_folder(out.parent)


def write_folders(site: Path, new: NewVenue, api_keys: Mapping[str, bytes]) -> None:
    """`api_keys` are the secrets that the operator shares with the HTTP gateways."""
    cluster, beginning, secrets = new
    needed = {OPERATOR: beginning}
    needed |= {node.node_id: {GENESIS: beginning[GENESIS]} for node in cluster.nodes}
    protocol_of = {one.name: one.protocol for one in cluster.gateways}
    gateways = gateways_by_folder(cluster)
    for name, files in secrets_by_folder(cluster).items():
        protocols = [protocol_of[one] for one in gateways.get(name, [])]
        own = {file: secrets[file] for file in files}
        if name == OPERATOR or "http" in protocols:
            own |= api_keys
        shared = {
            file: content
            for file, content in beginning.items()
            if file == FIX_FILE or gateway_files.is_needed(file, protocols)
        }
        write_folder(site / name, cluster, needed.get(name, {}) | shared, own)
    for name, hosted in gateways.items():
        for file, content in authority.issue_for_hosts(site / OPERATOR, cluster, hosted).items():
            write_whole(site / name / "keys" / file, content)
    publish_cluster(cluster, *(site / name for name in secrets_by_folder(cluster)))
    sync_folder(site)


def secrets_by_folder(cluster: ClusterFile) -> dict[str, list[str]]:
    found = {
        node.node_id: [keys.secret_file(keys.node_name(node.node_id)), keys.CLUSTER_KEY]
        for node in cluster.nodes
    }
    for name, gateways in gateways_by_folder(cluster).items():
        owners = [keys.Role.GATEWAY, *administering_keys(cluster, gateways)]
        found.setdefault(name, []).extend(map(keys.secret_file, owners))
    return found | {OPERATOR: [keys.secret_file(keys.Role.ADMIN)]}


def administering_keys(cluster: ClusterFile, gateways: Sequence[str]) -> list[str]:
    """Return the key names of those gateways that may administer."""
    published = {one.name for one in cluster.keys}
    return [name for name in map(key_name, gateways) if name in published]


def allow_administration(site: Path, cluster: ClusterFile, gateways: Sequence[str]) -> None:
    """Give these gateways keys of their own, in directories that have not been copied yet."""
    if not gateways:
        return
    pairs = keys.generate_apart([key_name(name) for name in gateways])
    added = [PublicKey(name, pair.public.decode()) for name, pair in pairs.items()]
    cluster = msgspec.structs.replace(cluster, keys=[*cluster.keys, *added])
    for home, own in gateways_by_folder(cluster).items():
        for name in administering_keys(cluster, own):
            write_whole(site / home / "keys" / keys.secret_file(name), pairs[name].secret)
    publish_cluster(cluster, *(site / home for home in secrets_by_folder(cluster)))


def gateways_by_folder(cluster: ClusterFile) -> dict[str, list[str]]:
    """Gateways by folder: of a node on the same machine, or else of the machine's first gateway."""
    homes = {node.host: node.node_id for node in reversed(cluster.nodes)}
    found: dict[str, list[str]] = {}
    for one in cluster.gateways:
        found.setdefault(homes.setdefault(one.host, one.name), []).append(one.name)
    return found


def another_gateway(cluster: ClusterFile, protocol: str, at: str) -> HostedGateway:
    what = "no gateway was added"
    taken = {one.name for one in cluster.gateways}
    names = (f"{KINDS[protocol].letter}{number}" for number in itertools.count(1))
    name = next(name for name in names if name not in taken)
    gateway = gateway_at(parse(f"{name}={at}", what=what))
    check_places(cluster.nodes, [*cluster.gateways, gateway], what=what, new=[name])
    return gateway


def gateway_at(one: Placed) -> HostedGateway:
    """A gateway whose protocol follows from its name's letter. Raises: SettingsError."""
    found = _GATEWAY_NAME.fullmatch(one.name)
    protocol = _KIND_BY_LETTER.get(found[1], "") if found else ""
    if not protocol:
        known = ", ".join(f"{kind.letter}1 ({name})" for name, kind in KINDS.items())
        raise _refused(
            f"{one.name!r} is not a valid gateway name, whose first letter must select a protocol",
            f"use a name like one of these: {known}",
        )
    return HostedGateway(one.name, protocol, one.host, one.port or GATEWAY_PORTS[protocol])


def check_places(
    nodes: Sequence[HostedNode],
    gateways: Sequence[HostedGateway],
    *,
    what: str = _NOT_MADE,
    new: Collection[str] | None = None,
) -> None:
    """Check names and addresses of a venue. `what`: of the error. Raises: SettingsError.

    If `new` is given, only those processes' hosts must resolve, because other hosts may be lost.
    """
    if not nodes:
        raise _refused(
            "no node was specified", "specify three or five nodes, each with --node NAME=HOST", what
        )
    for node in nodes:
        if node.node_id in COMPANIONS:
            why = f"the name {node.node_id!r} is reserved for another process of the venue"
            raise _refused(why, "choose another node name, such as n1", what)
        if not NODE_NAME.fullmatch(node.node_id) or node.node_id == OPERATOR:
            raise _refused(
                f"{node.node_id!r} is not a valid node name",
                "use a lowercase letter followed by up to 11 lowercase letters or digits, such as"
                " n1",
                what,
            )
    names = [node.node_id for node in nodes] + [one.name for one in gateways]
    for name in names:
        if names.count(name) > 1:
            raise _refused(
                f"the name {name} is used twice", "give each process a unique name", what
            )
    _check_addresses(nodes, gateways, what, names if new is None else new)


def _check_addresses(
    nodes: Sequence[HostedNode], gateways: Sequence[HostedGateway], what: str, new: Collection[str]
) -> None:
    spans = [(node.node_id, node.host, node.port, PORTS_OF_NODE) for node in nodes]
    spans += [(one.name, one.host, one.port, KINDS[one.protocol].ports) for one in gateways]
    taken: dict[tuple[str, int], str] = {}
    resolved: dict[str, str] = {}
    for name, host, first, count in spans:
        try:
            number = resolved[name] = _address_of(host, what)
        except SettingsError:
            if name in new:
                raise
            number = host
        for port in range(first, first + count):
            if port > listening.PORT_MAX:
                raise _refused(
                    f"{name} needs {count} ports starting at {first}, but the highest port is"
                    f" {listening.PORT_MAX}",
                    "specify a lower port",
                    what,
                )
            other = taken.setdefault((number, port), name)
            if other != name:
                raise _refused(
                    f"{other} and {name} would both listen on {place(host, port)}",
                    "put them on separate hosts, or specify different ports, such as"
                    f" {name}={place(host, first + 10)}",
                    what,
                )
    # This host's own name can have a loopback address here, and another one on the other hosts.
    known = [one for one in nodes if one.node_id in resolved and not is_loopback_alias(one.host)]
    apart = {ip_address(resolved[node.node_id]).is_loopback for node in known}
    if len(apart) > 1:
        raise _refused(
            "some nodes have a loopback address, which the nodes on other hosts cannot reach",
            "specify the address at which the other hosts reach each node",
            what,
        )


def _address_of(host: str, what: str) -> str:
    """Look up a host's address. Raises: SettingsError when it has none, or no usable one."""
    if host in listening.EVERYWHERE:
        raise _refused(
            f"{host} is a wildcard address, which other hosts cannot connect to",
            "specify the address at which the other hosts reach it; to listen on all interfaces,"
            " use `oms node format --listen`",
            what,
        )
    if not is_name(host):
        return host
    try:
        return resolve(host)
    except OSError as error:
        raise _refused(
            f"cannot resolve {host}: {error}",
            "correct the host name, or specify an IP address; write an IPv6 address as [fd00::11]",
            what,
        ) from error


def _refused(why: str, do: str, what: str = _NOT_MADE) -> SettingsError:
    return InvalidArgument(what=what, why=why, do=do, read=READ)
