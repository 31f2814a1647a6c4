"""Makes a new venue: its id, its first log entries, its keys, and the folder of one on one machine.

`new_venue` is called for the folders of several machines (`site.py`) and for the one folder that
`oms up`, the demo and the tests make. That one has all secrets and all processes, and is otherwise
like the folder of one machine of several. Promises: wrong input is refused before anything is
written, and `venue.toml` is written last.
"""

import os
import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from random import SystemRandom
from typing import Final, NamedTuple, Unpack

import msgspec

from oms.admin import reserved_account
from oms.admin.genesis import genesis_commands, pack_genesis
from oms.admin.missing_prices import check_configured_prices
from oms.admin.new_names import check_configured_names
from oms.admin.samples import with_logins
from oms.admin.trial import try_genesis
from oms.bounds import ELECTION_TIMEOUT_MAX_MS, ELECTION_TIMEOUT_MS
from oms.config import RobotsConfig, VenueConfig, plain_path, refused_config
from oms.config.standing_rules import StandingRules
from oms.config.timeouts import ElectionTimeout
from oms.config.venue_kind import RESET_FILE
from oms.datadir import folder_format
from oms.datadir.cluster_file import FORMAT_VERSION, PORTS_OF_NODE, ClusterFile, HostedNode
from oms.datadir.folder import (
    HOST,
    UNFINISHED_FILE,
    VENUE_FILE,
    DataFolder,
    GatewayAddress,
    Options,
    VenueFile,
    refuse_content,
    to_toml,
)
from oms.datadir.gateway_kinds import KINDS, Gateway, named
from oms.datadir.listening import split
from oms.datadir.ports import free_rows
from oms.datadir.privacy import make_private
from oms.datadir.processes import COUNTERPARTY, ROBOTS
from oms.datadir.venue_ports import gateway_ports
from oms.errors import InvalidArgument
from oms.local import administering
from oms.local.fix_files import files_of_one_host
from oms.local.past_log import write_past
from oms.local.process_folders import make_gateway, make_node
from oms.runtime.atomic_files import sync_folder, write_whole
from oms.testvenue import reset
from oms.venue.timetable.first_schedule import schedule_files
from oms.wire.transport import keys
from oms.wire.transport.administering_keys import key_name
from oms.wire.transport.published_keys import CLUSTER_FILE, PublicKey

GENESIS: Final = "genesis.bin"


class NewVenue(NamedTuple):
    """Shape: `cluster.toml`; genesis.bin, and reset.bin of a test venue; secrets by file name."""

    cluster: ClusterFile
    beginning: dict[str, bytes]
    secrets: dict[str, bytes]


def new_venue(
    config: VenueConfig,
    nodes: list[HostedNode],
    gateways: Sequence[Gateway],
    *,
    roles: Sequence[str] = (keys.Role.GATEWAY, keys.Role.ADMIN),
    is_test: bool = False,
    now_ns: int = 0,
) -> NewVenue:
    """`roles`: roles that get a key besides the nodes. `is_test`: it can be reset, whatever its
    configuration has. `now_ns`: when its log begins; 0: now. Raises: SettingsError.
    """
    cluster_id = SystemRandom().getrandbits(63) | 1
    now_ns = now_ns or time.time_ns()
    commands = genesis_commands(config, cluster_id, now_ns, gateways=gateways)
    genesis = pack_genesis(commands, now_ns)
    try_genesis(genesis)
    check_configured_prices(config)
    check_configured_names(config)
    beginning = {GENESIS: b"".join(genesis)}
    is_test = is_test or config.test_venue
    beginning |= schedule_files(config, is_test=is_test)
    if is_test:
        beginning[RESET_FILE] = reset.encode_beginning(commands)
    cluster, secret = with_keys(f"{cluster_id:016x}", nodes, roles, config.time_zone)
    return NewVenue(cluster, beginning, secret)


def with_keys(
    cluster_id: str, nodes: list[HostedNode], roles: Sequence[str], time_zone: str
) -> tuple[ClusterFile, dict[str, bytes]]:
    """Make all keys: `cluster.toml` with the public ones, and the secrets by file name."""
    pairs = keys.generate_apart([*(keys.node_name(one.node_id) for one in nodes), *roles])
    public = [PublicKey(name, pair.public.decode()) for name, pair in pairs.items()]
    secret = {keys.secret_file(name): pair.secret for name, pair in pairs.items()}
    secret[keys.CLUSTER_KEY] = os.urandom(keys.CLUSTER_KEY_BYTES)
    return ClusterFile(FORMAT_VERSION, cluster_id, nodes, public, time_zone=time_zone), secret


def write_folder(
    path: Path, cluster: ClusterFile, files: Mapping[str, bytes], own: Mapping[str, bytes]
) -> None:
    path.mkdir(mode=0o700, parents=True, exist_ok=True)
    make_private(path)
    (path / "keys").mkdir(mode=0o700)
    write_whole(path / CLUSTER_FILE, to_toml(cluster))
    for name, content in files.items():
        write_whole(path / name, content)
    for name, content in own.items():
        write_whole(path / "keys" / name, content)


def format_folder(path: Path, config: VenueConfig, **wanted: Unpack[Options]) -> DataFolder:
    """Make a venue of this machine in an empty or new folder. Raises: SettingsError."""
    path, node_count = plain_path(path), wanted.get("node_count", 3)
    if config.robots:
        reserved_account.check_robots(config)
        config = with_logins(config)
    if not (config.test_venue or wanted.get("is_test")):
        _refuse_test_settings(config)
    timeout_ms = _checked_timeout(wanted.get("election_timeout_ms", config.election_timeout_ms))
    refuse_content(path)
    binary = ["binary"] * wanted.get("gateway_count", 1)
    kinds = named([*binary, *wanted.get("others", ())])
    allowed = _administering(kinds) if wanted.get("administers") else []
    moved = dict(wanted.get("listen", {}))  # the address goes to the protocol's first gateway
    taken = gateway_ports(GatewayAddress("", place, kind) for kind, place in moved.items())
    lengths = [PORTS_OF_NODE] * node_count + [KINDS[one.kind].ports for one in kinds]
    ports = free_rows(lengths, besides=taken)
    nodes = [HostedNode(f"n{at}", HOST, port) for at, port in enumerate(ports[:node_count], 1)]
    cluster, beginning, secret = new_venue(
        config,
        nodes,
        kinds,
        roles=[*keys.VENUE_ROLES, *map(key_name, allowed)],
        is_test=wanted.get("is_test", False),
        now_ns=wanted.get("now_ns", 0),
    )
    gateways = [
        GatewayAddress(name, moved.pop(kind, f"{HOST}:{port}"), kind)
        for (kind, name), port in zip(kinds, ports[node_count:], strict=True)
    ]
    whose = folder_format.THIS_RELEASE, cluster.cluster_id
    venue = VenueFile(*whose, cluster.addresses, gateways, config.time_zone)
    files = files_of_one_host(
        config.fix,
        is_test=RESET_FILE in beginning,
        hosts=[split(one.listen)[0] for one in gateways],
    )
    if config.robots:
        known = RobotsConfig(
            config.robots,
            config.seed,
            config.instruments,
            config.users,
            config.robots_reach_bps,
            config.robots_trend_bps,
        )
        files[f"{ROBOTS}.toml"] = to_toml(known).encode()
    if config.counterparty:
        files[f"{COUNTERPARTY}.toml"] = to_toml(StandingRules(config.counterparty)).encode()
    finish = None
    if "past" in wanted:
        finish = partial(write_past, entries=wanted["past"](beginning[GENESIS]))
    return lay_out(path, venue, NewVenue(cluster, beginning | files, secret), finish, timeout_ms)


def _refuse_test_settings(config: VenueConfig) -> None:
    if config.counterparty:
        raise refused_config("counterparty: standing rules require `test_venue = true`")


def _checked_timeout(timeout_ms: int | None) -> int | None:
    """Return the value for `node.toml`, which omits the default. Raises: InvalidArgument."""
    try:
        msgspec.convert(timeout_ms, ElectionTimeout | None)
    except msgspec.ValidationError:
        raise InvalidArgument(
            what="no venue was created",
            why=f"election_timeout_ms is {timeout_ms!r}",
            do=f"specify an integer from {ELECTION_TIMEOUT_MS} to {ELECTION_TIMEOUT_MAX_MS}",
            read="docs/configuration.md, Election timeout",
        ) from None
    return None if timeout_ms == ELECTION_TIMEOUT_MS else timeout_ms


def _administering(gateways: Sequence[Gateway]) -> list[str]:
    names = [one.name for one in gateways if one.kind == "http"]
    if not names:
        raise InvalidArgument(
            what="no venue was created",
            why="`administers` requires an HTTP gateway",
            do='add "http" to `others`',
            read=administering.READ,
        )
    return names


def lay_out(
    path: Path,
    venue: VenueFile,
    new: NewVenue,
    finish: Callable[[DataFolder], None] | None = None,
    election_timeout_ms: int | None = None,
) -> DataFolder:
    """Write the folder of a venue on this machine. `finish` runs before `venue.toml` exists."""
    folder = DataFolder(path, venue)
    path.mkdir(mode=0o700, parents=True, exist_ok=True)
    unfinished = path / UNFINISHED_FILE
    write_whole(unfinished, to_toml(venue))
    write_folder(path, new.cluster, new.beginning, new.secrets)
    for node in venue.nodes:
        make_node(folder, node.node_id, venue.nodes, election_timeout_ms=election_timeout_ms)
    for gateway in venue.gateways:
        make_gateway(folder, gateway, venue.nodes)
    folder.run.mkdir(mode=0o700)
    folder.logs.mkdir(mode=0o700)
    if finish is not None:
        finish(folder)
    unfinished.rename(path / VENUE_FILE)
    sync_folder(path)
    return folder
