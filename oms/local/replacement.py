"""Changes a venue's files when a new node replaces another one (oms/venue/replication/README.md).

Called by `oms cluster replace`. On one machine the venue is stopped, and every node's lock is held.
Promises: the plan, which is the next `venue.toml`, is on disk before anything else changes, and is
renamed to `venue.toml` as the last step. Until then every step can be repeated, and the venue does
not open. The journals of the other nodes are not touched; the old node's files are moved aside,
never removed.

Of several machines the nodes run, and change their list by an entry of the log. Before it, a folder
for the new node's machine is made beside the operator's; after it, the operator's `cluster.toml`
names the new node. The same command finishes an interrupted one. The operator's folder lacks nodes'
secrets, so the new folder lacks those that all nodes share: `NewFolder` names a machine with them.
"""

import errno
import os
import shutil
import tempfile
from collections.abc import Callable, Collection, Mapping
from pathlib import Path
from typing import Final

import msgspec

from oms.config import NodeSettings, SettingsError
from oms.config.fix import FILE_NAME as FIX_FILE
from oms.datadir.cluster_file import ClusterFile, HostedNode, read_cluster
from oms.datadir.cluster_revision import publish_cluster
from oms.datadir.folder import (
    REPLACING_FILE,
    VENUE_FILE,
    DataFolder,
    load_gateway,
    load_node,
    open_unchecked,
    read_venue,
    refuse_half_resized,
    to_toml,
)
from oms.datadir.processes import COMPANIONS
from oms.errors import CommandRejected
from oms.local import authority, gateway_files, gateway_hosts
from oms.local.gateway_hosts import NewFolder
from oms.local.new_venue import write_folder
from oms.local.process_folders import make_node
from oms.local.site import NODE_NAME, Placed, check_places
from oms.messages.link import Replaced, Status
from oms.runtime.atomic_files import sync_folder, write_whole
from oms.wire.transport import keys
from oms.wire.transport.published_keys import CLUSTER_FILE, FORMER, PublicKey

SET_ASIDE: Final = "set-aside"
READ: Final = "docs/trouble.md, Replace a node"
_STAYS: Final = frozenset({errno.EBUSY, errno.EXDEV})  # a mount point cannot be renamed


class Replacement:
    """One replacement, new or interrupted; the venue must be stopped."""

    def __init__(self, path: Path, old: str, new: str) -> None:
        """Check that it is possible; nothing is changed. Raises: SettingsError."""
        self.folder = open_unchecked(path)
        refuse_half_resized(self.folder)
        self.old, self.new = old, new
        plan = self.folder.path / REPLACING_FILE
        self.is_begun = plan.exists()
        before = self.folder.venue
        if self.is_begun:
            after = read_venue(plan)
            known = {node.node_id for node in before.nodes}
            begun = (after.retired[-1], *({node.node_id for node in after.nodes} - known))
            if begun != (old, new):
                raise refused(
                    f"the replacement of {begun[0]} by {begun[1]} is incomplete",
                    f"finish it first with `oms cluster replace {begun[0]} {begun[1]}`",
                )
        else:
            self._check_names()
            after = msgspec.structs.replace(
                before,
                nodes=[
                    msgspec.structs.replace(node, node_id=new) if node.node_id == old else node
                    for node in before.nodes
                ],
                retired=[*before.retired, old],
            )
        self._check_aside()
        self._after = DataFolder(self.folder.path, after)

    @property
    def stayers(self) -> list[str]:
        """The other nodes, except those that are lost too and await their own replacement."""
        names = [node.node_id for node in self._after.venue.nodes if node.node_id != self.new]
        return [name for name in names if not self.folder.is_lost(name)]

    def settings_of(self, node_id: str) -> NodeSettings:
        return load_node(self.folder, node_id)

    def former(self) -> NodeSettings | None:
        """The old node's settings, if its file can still be read."""
        try:
            return load_node(self.folder, self.old)
        except SettingsError:
            return None

    def run(self, files: Mapping[str, bytes]) -> list[Path]:
        """Replace the node; returns what was moved aside. `files`: more for the new folder."""
        path = self.folder.path
        gateways = [load_gateway(self.folder, item.name) for item in self._after.venue.gateways]
        nodes = [self.settings_of(node_id) for node_id in self.stayers]
        write_whole(path / REPLACING_FILE, to_toml(self._after.venue))
        self._make_key()
        make_node(
            self._after,
            self.new,
            self._after.venue.nodes,
            is_joining=True,
            former=self.former(),
            files=files,
        )
        for node in nodes:
            settings = msgspec.structs.replace(node, nodes=self._after.venue.nodes)
            write_whole(self.folder.node_settings(node.node_id), to_toml(settings))
        for gateway in gateways:
            changed = msgspec.structs.replace(gateway, nodes=self._after.venue.nodes)
            write_whole(self.folder.gateway_settings(gateway.name), to_toml(changed))
        moved = self._set_aside()
        (path / REPLACING_FILE).rename(path / VENUE_FILE)
        sync_folder(path)
        return moved

    # ---- inside

    def _check_names(self) -> None:
        venue, old, new = self.folder.venue, self.old, self.new
        known = [node.node_id for node in venue.nodes]
        if old not in known:
            raise refused(f"the venue has no node {old!r}", f"specify one of {', '.join(known)}")
        check_new_name(new, [*known, *venue.retired])
        if (self.folder.path / new).exists():
            raise refused(
                f"{self.folder.path / new} already exists",
                "choose another name, or move that directory away",
            )

    def _old_files(self) -> list[Path]:
        """The old node's directory and keys, as far as they are still in their places."""
        name = keys.node_name(self.old)
        paths = (
            self.folder.path / self.old,
            self.folder.keys / keys.public_file(name),
            self.folder.keys / keys.secret_file(name),
        )
        return [path for path in paths if path.exists()]

    def _check_aside(self) -> None:
        for path in self._old_files():
            target = self.folder.path / SET_ASIDE / path.name
            if os.path.lexists(target):
                raise refused(
                    f"{path} cannot be moved aside, because {target} exists",
                    f"move {target} elsewhere, then repeat the command",
                )

    def _make_key(self) -> None:
        """Make the new node's key; its public half is also a file, for subscribers' folders."""
        public = keys.generate_node(self.folder.keys, self.new)
        write_whole(self.folder.keys / keys.public_file(keys.node_name(self.new)), public)
        if not (self.folder.path / CLUSTER_FILE).exists():
            return
        cluster = read_cluster(self.folder.path)
        if self.old in [node.node_id for node in cluster.nodes]:  # else it was interrupted later
            after = replaced(cluster, self.old, self.new, public)
            write_whole(self.folder.path / CLUSTER_FILE, to_toml(after))

    def _set_aside(self) -> list[Path]:
        aside = self.folder.path / SET_ASIDE
        aside.mkdir(mode=0o700, exist_ok=True)
        moved: list[Path] = []
        for path in self._old_files():
            try:
                path.rename(aside / path.name)
            except OSError as error:
                if error.errno not in _STAYS:
                    raise
                continue
            moved.append(aside / path.name)
        for folder in (aside, self.folder.keys, self.folder.path):
            sync_folder(folder)
        return moved


def replaced(cluster: ClusterFile, old: str, new: str, public: bytes) -> ClusterFile:
    """The file with the new node in place of the old one, whose key is removed."""
    nodes = [
        msgspec.structs.replace(node, node_id=new) if node.node_id == old else node
        for node in cluster.nodes
    ]
    kept = [one for one in cluster.keys if one.name.removesuffix(FORMER) != keys.node_name(old)]
    return msgspec.structs.replace(
        cluster,
        nodes=nodes,
        keys=[*kept, PublicKey(keys.node_name(new), public.decode())],
        retired=[*cluster.retired, old],
    )


def check_new_name(new: str, known: Collection[str]) -> None:
    """Raises: SettingsError for a wrong name, or one in `known`: of present and replaced nodes."""
    if not NODE_NAME.fullmatch(new):
        raise refused(
            f"{new!r} is not a valid node name",
            "use a lowercase letter followed by up to 11 lowercase letters or digits",
        )
    if new in COMPANIONS:
        raise refused(
            f"the name {new!r} is reserved for another process of the venue",
            "choose another node name, such as n4",
        )
    if new in known:
        raise refused(
            f"{new} is or was a node of this venue, and a node's name can never be used again",
            "choose a name that has never been used in this venue",
        )


def refused(why: str, do: str) -> SettingsError:
    return CommandRejected(what="no node was replaced", why=why, do=do, read=READ)


def replace_in_site(
    folder: DataFolder,
    old: str,
    new: str,
    at: Placed | None,
    statuses: dict[str, Status | None],
    enter: Callable[[Replaced], None],
    responding: Collection[str] = (),
) -> NewFolder:
    """Write the new node's folder, have `enter` put the change into the log, then write the
    operator's `cluster.toml`. `at`: the new node's address; None: the old one's. `statuses`: of all
    nodes now. `responding`: the processes that accept connections.

    Raises: SettingsError, also from `enter`.
    """
    cluster = read_cluster(folder.path)
    known = [node.node_id for node in cluster.nodes]
    out = folder.path.parent / new
    running = [*responding, *(name for name, status in statuses.items() if status is not None)]
    if _awaits_delivery(out, cluster, old, new, at):
        _write_public_files(folder, cluster, new)
        return _undelivered_folder(out, cluster, new, _check_voters(new, statuses), running)
    if old not in known:
        raise refused(f"the venue has no node {old!r}", f"specify one of {', '.join(known)}")
    check_new_name(new, [*known, *cluster.retired])
    is_begun = out.exists()
    if is_begun and not _is_made_for(out, cluster, old, new):
        raise refused(f"{out} already exists", "choose another name, or move that directory away")
    voter = _check_voters(old, statuses)
    name = keys.node_name(new)
    pair = (
        keys.KeyFolder(out / folder.keys.name).pair(name)
        if is_begun
        else keys.generate_apart([name])[name]
    )
    after = replaced(cluster, old, new, pair.public)
    if at is not None:
        after = msgspec.structs.replace(after, nodes=[_moved_to(one, at) for one in after.nodes])
    hosts = after.hosts
    gateways = _gateways_lost_with(cluster, old, running, new_host=hosts[new])
    after = gateway_hosts.moved(after, gateways, hosts[new])
    if at is not None:
        check_places(after.nodes, after.gateways, what="no node was replaced", new=[new])
    after, own, elsewhere = gateway_hosts.keys_for(after, gateways, running)
    own[keys.secret_file(name)] = pair.secret
    own |= authority.issue_for_hosts(folder.path, after, gateways)
    elsewhere = _cluster_keys_of(after, voter) | elsewhere
    if is_begun:
        _update_folder(out, after, own)
    else:
        _create_folder(out, after, _shared_files(folder, after, hosts[new]), own)
    place = next(node.address for node in after.nodes if node.node_id == new)
    enter(Replaced(old=old, key=pair.public.decode(), **msgspec.structs.asdict(place)))
    publish_cluster(after, out, folder.path)
    _write_public_files(folder, after, new)
    has_new_key = gateway_hosts.SHARED_SECRET in own
    return NewFolder(out, hosts[new], [new, *gateways], elsewhere, has_new_key)


def _write_public_files(folder: DataFolder, cluster: ClusterFile, new: str) -> None:
    """Subscribers copy these files, because their directories have no `cluster.toml`."""
    name = keys.node_name(new)
    write_whole(folder.keys / keys.public_file(name), keys.KeyFolder(folder.keys).public(name))
    gateway_hosts.update_public_files(folder, cluster)


def _cluster_keys_of(cluster: ClusterFile, voter: str) -> dict[str, str]:
    files = [keys.CLUSTER_KEY]
    if any(one.name == keys.node_name(voter) + FORMER for one in cluster.keys):
        files.append(keys.FORMER_CLUSTER_KEY)
    return dict.fromkeys(files, cluster.hosts[voter])


def _awaits_delivery(
    out: Path, cluster: ClusterFile, old: str, new: str, at: Placed | None
) -> bool:
    """Whether this replacement is the venue's latest change, and its directory is still here."""
    if cluster.retired[-1:] != [old]:
        return False
    if at is not None and any(_moved_to(one, at) != one for one in cluster.nodes):
        return False
    before = msgspec.structs.replace(cluster, retired=cluster.retired[:-1])
    return _is_made_for(out, before, old, new) and read_cluster(out) == cluster


def _undelivered_folder(
    out: Path, cluster: ClusterFile, new: str, voter: str, running: Collection[str]
) -> NewFolder:
    """Describe the directory of a recorded replacement again, without changing any key."""
    host, elsewhere = cluster.hosts[new], _cluster_keys_of(cluster, voter)
    gateways = [one.name for one in cluster.gateways if one.host == host]
    gateways = [name for name in gateways if name not in running]
    holders = [one.host for one in cluster.gateways if one.host != host]
    sources = [one for one in holders if one in cluster.hosts_of(running)]
    has_key = (out / "keys" / gateway_hosts.SHARED_SECRET).exists()
    if gateways and holders and not has_key:
        elsewhere[gateway_hosts.SHARED_SECRET] = (sources or holders)[0]
    return NewFolder(out, host, [new, *gateways], elsewhere, has_key and not sources)


def _gateways_lost_with(
    cluster: ClusterFile, node_id: str, running: Collection[str], *, new_host: str
) -> list[str]:
    """Return the gateways that are set up again with a node's replacement.

    They do not move to a host that has gateways of its own, whose ports they could need.
    """
    host = cluster.hosts[node_id]
    is_occupied = new_host != host and any(one.host == new_host for one in cluster.gateways)
    if is_occupied or host in cluster.hosts_of(running):
        return []
    return [one.name for one in cluster.gateways if one.host == host]


def _shared_files(folder: DataFolder, cluster: ClusterFile, host: str) -> dict[str, bytes]:
    """Read the operator's files that the node and the gateways of a host need."""
    protocols = [one.protocol for one in cluster.gateways if one.host == host]
    names = [path.name for path in (folder.genesis, *folder.path.glob(FIX_FILE))]
    names += gateway_files.needed_from(folder.path, protocols)
    return {name: (folder.path / name).read_bytes() for name in names}


def _is_made_for(out: Path, cluster: ClusterFile, old: str, new: str) -> bool:
    """Whether an earlier attempt at the same replacement created this directory."""
    secret = out / "keys" / keys.secret_file(keys.node_name(new))
    if not (out / CLUSTER_FILE).is_file() or not secret.is_file():
        return False
    found = read_cluster(out)
    return (found.cluster_id, found.retired) == (cluster.cluster_id, [*cluster.retired, old])


def _create_folder(
    out: Path, cluster: ClusterFile, files: dict[str, bytes], own: dict[str, bytes]
) -> None:
    """Create the new node's directory under an unused name, then rename it."""
    making = Path(tempfile.mkdtemp(prefix=f"{out.name}.making-", dir=out.parent))
    try:
        write_folder(making, cluster, files, own)
    except BaseException:
        shutil.rmtree(making)
        raise
    making.rename(out)
    sync_folder(out.parent)


def _update_folder(out: Path, cluster: ClusterFile, own: dict[str, bytes]) -> None:
    """Rewrite the files of an earlier attempt. Files that were added since then remain."""
    for name, secret in own.items():
        write_whole(out / "keys" / name, secret)
    write_whole(out / CLUSTER_FILE, to_toml(cluster))


def _check_voters(old: str, statuses: dict[str, Status | None]) -> str:
    """Name one of the other nodes, which must be a majority. Raises: SettingsError."""
    voters = [
        name
        for name, status in statuses.items()
        if name != old and status is not None and not status.is_joining
    ]
    majority = len(statuses) // 2 + 1
    if len(voters) < majority:
        raise refused(
            f"{majority} of the remaining nodes must be able to vote, but the voters are:"
            f" {', '.join(voters) or 'none'}",
            "start the other nodes first, and check `oms cluster health`",
        )
    return voters[0]


def _moved_to(node: HostedNode, at: Placed) -> HostedNode:
    """The node, with the address of `at` if that names it."""
    return node if node.node_id != at.name else HostedNode(at.name, at.host, at.port or node.port)
