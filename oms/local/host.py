"""Makes the data folder of one machine of several, in the folder that `oms cluster init` wrote.

Called by `oms node` and `oms gateway`. Formatting adds to `cluster.toml` and the secrets the files
that this machine's processes read (folder.py). The result is a data folder with these processes
alone, so that logs, snapshots and units are handled as for a venue on one machine.

Promises: a folder of another host or venue, a retired name, and an address that this machine does
not have are refused before anything is written; a node's folder is complete or missing.
"""

import errno
from pathlib import Path
from typing import Final

import msgspec

from oms.config import GatewaySettings, NodeAddress, is_name, load, plain_path
from oms.datadir import listening
from oms.datadir.cluster_file import (
    PORTS_OF_NODE,
    ClusterFile,
    HostedGateway,
    HostedNode,
    place,
    read_cluster,
)
from oms.datadir.folder import (
    FORMAT_VERSION,
    RESIZING_FILE,
    DataFolder,
    GatewayAddress,
    VenueFile,
    check_genesis,
    is_formatted,
    load_gateway,
    load_node,
    open_folder,
    to_toml,
)
from oms.datadir.ports import bind_error
from oms.datadir.privacy import make_private
from oms.datadir.processes import HISTORY
from oms.datadir.restored_files import RESTORED, check_log_is_current
from oms.errors import InvalidConfiguration
from oms.local import restored
from oms.local.process_folders import add_gateway, keep, make_node, new_node_settings
from oms.runtime.atomic_files import write_whole
from oms.wire.transport import keys
from oms.wire.transport.own_addresses import is_loopback_alias
from oms.wire.transport.published_keys import READ

_SUFFIX: Final = keys.secret_file("")


class Host:
    """One machine's folder."""

    def __init__(self, path: Path) -> None:
        self.path = plain_path(path)
        self.cluster: ClusterFile = read_cluster(self.path)
        self.folder = self._open_folder()
        make_private(self.path)

    def _open_folder(self) -> DataFolder:
        if is_formatted(self.path):
            return open_folder(self.path)
        cluster = self.cluster
        venue = VenueFile(FORMAT_VERSION, cluster.cluster_id, time_zone=cluster.time_zone)
        return DataFolder(self.path, venue)

    def node(self, name: str | None) -> HostedNode:
        """The node of this name, or else the one whose secret is here. Raises: SettingsError."""
        known = {node.node_id: node for node in self.cluster.nodes}
        here = sorted(
            path.name.removeprefix(keys.node_name("")).removesuffix(_SUFFIX)
            for path in self.folder.keys.glob(f"{keys.node_name('*')}{_SUFFIX}")
        )
        if name is None and not here:
            raise self._refused(
                f"{self.path} is not a node's directory",
                "it contains no node's secret key",
                "copy the directory of this host's node here, or specify the node's name",
            )
        if name is None and len(here) > 1:
            raise self._refused(
                "the node's name is required",
                f"{self.path} contains the secret keys of {', '.join(here)}",
                f"add the name to the command, for example {here[0]}",
            )
        wanted = name or here[0]
        if wanted in self.cluster.retired:
            raise self._refused(
                f"{wanted} cannot rejoin the cluster",
                "it has been replaced or removed, and its name can never be used again",
                "use the directory of a current node",
            )
        if wanted not in known:
            raise self._refused(
                f"the venue has no node {wanted}",
                f"cluster.toml lists {', '.join(known)}",
                "copy the complete directory that `oms cluster init` created for this host again",
            )
        return known[wanted]

    def format_node(self, node: HostedNode, listen: str | None) -> bool:
        """Make a node's folder. `listen`: the host on which it listens, if others reach it at
        another one. Returns False for a node that was formatted before: it keeps its folder and
        gets the addresses of `cluster.toml`. Raises: SettingsError.
        """
        listen = listen and self._host_without_port(node, listen)
        # A resize may add a node with a copied log beside one that stays.
        is_resized = (self.path / RESIZING_FILE).exists()
        for home in [self.path / node.node_id] if is_resized else sorted(self.path.iterdir()):
            check_log_is_current(home)
        if self._has_node(node.node_id):
            if self.folder.is_lost(node.node_id):
                raise self._refused(
                    f"{node.node_id} cannot be formatted again",
                    f"its directory {self.path / node.node_id} is missing, including its votes and"
                    " its log",
                    f"replace the node with `oms cluster replace {node.node_id} NEW`",
                )
            self._move_node(node, listen)
            return False
        secrets = keys.KeyFolder(self.folder.keys)
        secrets.pair(keys.node_name(node.node_id))
        secrets.cluster_key()
        check_genesis(self.folder.genesis, self.cluster.cluster_id)
        own = node.listening(listen or node.host)
        for address in (own.raft, own.pull, own.pub, own.feed, own.router):
            self._check_free(node.node_id, address)
        addresses = self._nodes_for(node, listen)
        if self.is_restored(node):
            settings = new_node_settings(self.folder, node.node_id, addresses)
            restored.install_node(self.path, settings)
        else:
            is_joining = bool(self.cluster.retired)
            make_node(
                self.folder, node.node_id, addresses, is_joining=is_joining, needs_admission=True
            )
        # A host that has kept its gateways still lists the node that this one replaces.
        for name in self.cluster.retired:
            (self.folder.keys / keys.secret_file(keys.node_name(name))).unlink(missing_ok=True)
        nodes = [one for one in self.folder.venue.nodes if one.node_id not in self.cluster.retired]
        nodes.append(node.address)
        keep(self.folder, msgspec.structs.replace(self.folder.venue, nodes=nodes))
        return True

    def listening_host(self, name: str) -> str:
        """Return the host on which a formatted node or gateway listens."""
        if not self._has_node(name):
            return listening.split(load_gateway(self.folder, name).listen)[0]
        own = next(one for one in load_node(self.folder, name).nodes if one.node_id == name)
        return listening.split(own.raft)[0]

    def is_restored(self, node: HostedNode) -> bool:
        """Whether the node begins with the log of a backup."""
        return node.node_id in (self.cluster.restored or ())

    def _host_without_port(self, node: HostedNode, listen: str) -> str:
        host = listen.removeprefix("[").removesuffix("]")
        if ":" in host and is_name(host):
            raise self._refused(
                f"{node.node_id} cannot listen on {listen}",
                f"the other nodes expect it on ports {node.port} to"
                f" {node.port + PORTS_OF_NODE - 1}",
                "specify the host without a port, for example --listen 0.0.0.0",
            )
        return host

    def _move_node(self, node: HostedNode, listen: str | None) -> None:
        """Write the nodes' present addresses into the node's settings; the rest of them stays."""
        settings = load_node(self.folder, node.node_id)
        former = next(one for one in settings.nodes if one.node_id == node.node_id)
        reached = next(one for one in self.folder.venue.nodes if one.node_id == node.node_id)
        host, _ = listening.split(former.raft)
        is_elsewhere = host != listening.split(reached.raft)[0]
        nodes = self._nodes_for(node, listen or (host if is_elsewhere else None))
        own = next(one for one in nodes if one.node_id == node.node_id)
        if own != former:
            self._check_free(node.node_id, own.raft, may_run=True)
        moved = msgspec.structs.replace(settings, nodes=nodes)
        if moved != settings:  # A restart must not need space on the disk.
            write_whole(self.folder.node_settings(node.node_id), to_toml(moved))
        here = [
            node.address if one.node_id == node.node_id else one for one in self.folder.venue.nodes
        ]
        keep(self.folder, msgspec.structs.replace(self.folder.venue, nodes=here))

    def _nodes_for(self, node: HostedNode, listen: str | None) -> list[NodeAddress]:
        """The other nodes' addresses, and the ones on which this node listens."""
        return [
            one.listening(listen) if one == node and listen else one.address
            for one in self.cluster.nodes
        ]

    def check_formatted(self, node: HostedNode) -> None:
        if not self._has_node(node.node_id):
            raise self._refused(
                f"{node.node_id} has not been formatted",
                f"{self.path} is unchanged since it was copied",
                "run `oms node format` before the node's first start",
            )

    def _has_node(self, node_id: str) -> bool:
        return any(node.node_id == node_id for node in self.folder.venue.nodes)

    def gateway(self, name: str | None) -> HostedGateway:
        """The gateway of this name, or else this machine's only one. Raises: SettingsError."""
        here = {
            one.name: HostedGateway(one.name, one.protocol, *listening.split(one.listen))
            for one in self.folder.venue.gateways
        }
        known = here | {one.name: one for one in self.cluster.gateways}
        if name is None and len(here or known) == 1:
            (name,) = here or known
        if name not in known:
            raise self._refused(
                "the gateway's name is required" if name is None else f"there is no gateway {name}",
                f"the venue's gateways are: {', '.join(known) or 'none'}",
                "specify one of these gateways, as in `oms gateway run NAME`",
            )
        return known[name]

    def check_listed(self, gateway: HostedGateway) -> None:
        if gateway.name not in self.cluster.hosts:
            raise self._refused(
                f"{gateway.name} has been removed from the venue",
                "cluster.toml no longer lists it",
                "delete its service, its issued directory and its volume",
            )

    def format_gateway(self, gateway: HostedGateway, listen: str | None) -> bool:
        """Write a gateway's settings. `listen`: the HOST:PORT on which it listens, if clients reach
        it at another one; kept until another one is given. Returns False for a gateway that had
        settings: it gets the addresses of `cluster.toml`. Raises: SettingsError.
        """
        here = {one.name: one for one in self.folder.venue.gateways}
        former = here.get(gateway.name)
        if former is not None and listen is None and _is_elsewhere(former, gateway):
            address = former
        else:
            at = self._listening_address(gateway, listen, former)
            address = GatewayAddress(gateway.name, at, gateway.protocol)
        if former is None:
            keys.load(self.folder.keys, keys.Role.GATEWAY)
            add_gateway(self.folder, address, self.cluster.addresses)
            if (kept := self.path / RESTORED / f"{gateway.name}.toml").exists():
                restored.take_settings(
                    self.folder.gateway_settings(gateway.name),
                    load(kept, GatewaySettings),
                    except_for=(*restored.GATEWAY_PLACES, "listen"),
                )
            self._allow_own_name(gateway)
            return True
        settings = load_gateway(self.folder, gateway.name)
        moved = msgspec.structs.replace(
            settings, nodes=self.cluster.addresses, listen=address.listen
        )
        if moved != settings:
            write_whole(self.folder.gateway_settings(gateway.name), to_toml(moved))
            self._allow_own_name(gateway)
            gateways = list((here | {gateway.name: address}).values())
            keep(self.folder, msgspec.structs.replace(self.folder.venue, gateways=gateways))
        return False

    def _allow_own_name(self, gateway: HostedGateway) -> None:
        """Let an HTTP gateway accept requests for its host name in `cluster.toml`."""
        if gateway.protocol != "http":
            return
        settings = load_gateway(self.folder, gateway.name)
        if gateway.host not in settings.hosts:
            named = msgspec.structs.replace(settings, hosts=[*settings.hosts, gateway.host])
            write_whole(self.folder.gateway_settings(gateway.name), to_toml(named))

    def choose_history(self, *, is_wanted: bool | None) -> bool:
        """Save and return whether gateways run the process `history`. None keeps the choice."""
        on, off = self.path / f"{HISTORY}.toml", self.path / f"{HISTORY}.off"
        if is_wanted is None:
            is_wanted = on.exists() or not off.exists()
        chosen, other = (on, off) if is_wanted else (off, on)
        if other.exists() and not chosen.exists():
            other.rename(chosen)
        other.unlink(missing_ok=True)
        chosen.touch(mode=0o600)
        return is_wanted

    def _listening_address(
        self, gateway: HostedGateway, listen: str | None, former: GatewayAddress | None
    ) -> str:
        try:
            host, port = listening.split(listen or place(gateway.host, gateway.port))
        except ValueError as error:
            raise self._refused(
                f"{gateway.name} cannot listen on that address",
                str(error),
                "specify HOST:PORT, for example 0.0.0.0:9000",
            ) from error
        kept = f"{host}:{port}"  # a gateway takes what follows the last colon for the port
        if former is None or former.listen != kept:
            # A running gateway whose name means 127.0.1.1 also listens on the real address.
            old_host, old_port = listening.split(former.listen) if former else ("", 0)
            may_run = old_port == port and is_loopback_alias(old_host)
            self._check_free(gateway.name, place(host, port), may_run=may_run)
        return kept

    def _check_free(self, name: str, address: str, *, may_run: bool = False) -> None:
        """Raises: SettingsError when a process listens there. `may_run`: the own one may."""
        host, port = listening.split(address)
        trouble = bind_error(host, port)
        if trouble is None or (may_run and trouble.errno == errno.EADDRINUSE):
            return
        why, do = (
            trouble.strerror or str(trouble),
            "correct the address, or specify another one with --listen",
        )
        if trouble.errno == errno.EADDRINUSE:
            do = "stop the program that uses the port, and repeat the command"
        elif trouble.errno == errno.EADDRNOTAVAIL:
            why = f"{host} is not an address of this host; the directory may belong to another host"
            do = (
                "copy this host's own directory here; if the host is behind NAT, add --listen"
                " 0.0.0.0"
            )
        raise self._refused(f"{name} cannot listen on {address}", why, do) from trouble

    def _refused(self, what: str, why: str, do: str) -> InvalidConfiguration:
        return InvalidConfiguration(what=what, why=why, do=do, read=READ)


def _is_elsewhere(former: GatewayAddress, gateway: HostedGateway) -> bool:
    """Whether the gateway listens at another address than the one at which clients reach it."""
    host, _ = listening.split(former.listen)
    # The host's former name can still be bound if it means 127.0.1.1, but no client reaches it.
    return host != gateway.host and not is_loopback_alias(host) and bind_error(host, 0) is None
