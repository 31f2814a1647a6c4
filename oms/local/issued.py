"""Copies an issued directory into a data directory, for `oms node run` and `oms gateway run`.

The issued directory is only read, and may be outdated. The data directory never returns to earlier
nodes or keys (docs/reference/issued-directories.md). `cluster.toml` is written after the files that
depend on it, so the next start completes an interrupted copy.
"""

import contextlib
import fcntl
import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import zmq

from oms.config.fix import FILE_NAME as FIX_FILE
from oms.config.tls import PRIVATE_NETWORK_FILE, issued_file
from oms.datadir.cluster_file import ClusterFile, read_cluster
from oms.datadir.folder import is_formatted, refuse_content
from oms.datadir.privacy import make_private
from oms.datadir.restored_files import RESTORED, list_in
from oms.errors import InvalidConfiguration, StorageError
from oms.local import api_secrets
from oms.local.gateway_files import SCHEDULE_FILES
from oms.local.new_venue import GENESIS
from oms.runtime.atomic_files import sync_folder, write_whole
from oms.runtime.system import is_disk_full
from oms.wire.transport import keys
from oms.wire.transport.published_keys import CLUSTER_FILE, FORMER, read_revision

READ: Final = "docs/reference/issued-directories.md"
# The last revision that was copied. An earlier release removes the revision from `cluster.toml`.
_TAKEN: Final = "issued.revision"
_NODE_SECRETS: Final = keys.secret_file(keys.node_name("*"))


@contextlib.contextmanager
def taken(issued: Path, data: Path) -> Iterator[str]:
    """Update `data`, and exclude other starts from it for the duration of the block.

    Yields why the issued directory was ignored, or an empty string. Raises: SettingsError.
    """
    with contextlib.ExitStack() as stack:
        try:
            cluster = read_cluster(issued)
            _check_kinds(issued, data)
            data.mkdir(mode=0o700, parents=True, exist_ok=True)
            descriptor = os.open(data, os.O_RDONLY | os.O_DIRECTORY)
            stack.callback(os.close, descriptor)
            fcntl.flock(descriptor, fcntl.LOCK_EX)
            reason = _take(issued, data, cluster)
            make_private(data)  # A directory that was refused must keep its permissions.
        except OSError as error:
            do = "let this user read the first directory and write the second"
            raise StorageError(
                what=f"cannot copy {issued} to {data}",
                why=str(error),
                do=f"free some space on the disk of {data}" if is_disk_full(error) else do,
                read=READ,
            ) from error
        yield reason


def why_outdated(*, offered: ClusterFile, present: ClusterFile, is_later: bool) -> str:
    """Return why a `cluster.toml` must not replace the present one, or an empty string."""
    if offered == present:
        return ""
    known = {*(node.node_id for node in offered.nodes), *offered.retired}
    lacks_node = any(node.node_id not in known for node in present.nodes)
    if lacks_node or not set(present.retired).issubset(offered.retired):
        return "it predates a replacement or a resize"
    return "" if is_later else "its cluster.toml differs, and does not have a higher revision"


def _take(issued: Path, data: Path, cluster: ClusterFile) -> str:
    revision = 0
    if (data / CLUSTER_FILE).exists():
        present, revision = read_cluster(data), _present_revision(data)
        if cluster.cluster_id != present.cluster_id:
            raise _mismatch(issued, data, "the directories belong to different venues")
        is_later = read_revision(issued) > revision
        if reason := why_outdated(offered=cluster, present=present, is_later=is_later):
            return reason
        _check_same_node(issued, data, is_resized=len(cluster.nodes) != len(present.nodes))
    elif is_formatted(data) or not (data / _TAKEN).exists():
        refuse_content(data)
        (data / _TAKEN).touch(mode=0o600)
    if not is_formatted(data):
        _copy(issued, data, GENESIS)
        _copy_tree(issued / RESTORED, data / RESTORED)
    (data / "keys").mkdir(mode=0o700, exist_ok=True)
    _take_secrets(issued / "keys", data / "keys", cluster)
    _take_api_secrets(issued / "keys", data / "keys")
    for gateway in cluster.gateways:
        _copy(issued / "keys", data / "keys", issued_file(gateway.name))
    _take_settings(issued, data)
    if read_revision(issued) >= revision:
        _copy(issued, data, CLUSTER_FILE)
    if read_revision(issued) > revision:
        write_whole(data / _TAKEN, str(read_revision(issued)))
    return ""


def _present_revision(data: Path) -> int:
    recorded = _content(data / _TAKEN) or b""
    return max(read_revision(data), int(recorded) if recorded.isdigit() else 0)


def _check_kinds(issued: Path, data: Path) -> None:
    if issued.resolve() == data.resolve():
        raise _mismatch(issued, data, "they are the same directory")
    for path in (issued, data):
        if (path / "keys" / keys.secret_file(keys.Role.ADMIN)).exists():
            raise _mismatch(issued, data, f"{path} contains the owner's key")


def _check_same_node(issued: Path, data: Path, *, is_resized: bool) -> None:
    offered, present = (
        {file.name for file in (path / "keys").glob(_NODE_SECRETS)} for path in (issued, data)
    )
    if not present:
        return
    if offered and offered != present:
        raise _mismatch(issued, data, "the directories belong to different nodes")
    if is_resized:
        raise _mismatch(issued, data, "the node has not taken part in the cluster's resize")
    listed = _content(list_in(issued))
    if listed is not None and is_formatted(data) and listed != _content(list_in(data)):
        raise _mismatch(issued, data, "the node has a log from before the venue was restored")


def _take_secrets(issued: Path, own: Path, cluster: ClusterFile) -> None:
    """An existing secret is replaced only by the secret of the current public key."""
    published = {one.name: one.key.encode() for one in cluster.keys}
    is_rotating = any(name.endswith(FORMER) for name in published)
    for name, public in published.items():
        file = keys.secret_file(name)
        secret = _content(issued / file)
        if secret is None:
            continue
        is_current = _public_of(secret) == public
        is_node = name.startswith(keys.node_name(""))
        # The cluster key has no public half. It changes together with the node's secret.
        if is_node and (is_current or not (own / keys.CLUSTER_KEY).exists()):
            _take_cluster_key(issued, own, is_rotating=is_rotating)
        if is_current or not (own / file).exists():
            _copy(issued, own, file)
    if not is_rotating:
        (own / keys.FORMER_CLUSTER_KEY).unlink(missing_ok=True)


def _take_cluster_key(issued: Path, own: Path, *, is_rotating: bool) -> None:
    offered, present = _content(issued / keys.CLUSTER_KEY), _content(own / keys.CLUSTER_KEY)
    if is_rotating and not (own / keys.FORMER_CLUSTER_KEY).exists():
        if present is None:
            _copy(issued, own, keys.FORMER_CLUSTER_KEY)
        elif offered not in {None, present}:
            write_whole(own / keys.FORMER_CLUSTER_KEY, present)
    _copy(issued, own, keys.CLUSTER_KEY)


def _public_of(secret: bytes) -> bytes | None:
    try:
        return zmq.curve_public(secret.strip())
    except ValueError, zmq.ZMQError:
        return None


def _take_api_secrets(issued: Path, own: Path) -> None:
    """Only higher numbers are added, so that a removed secret never returns."""
    offered, present = api_secrets.numbers_in(issued), api_secrets.numbers_in(own)
    for number in offered:
        if number > max(present, default=0):
            _copy(issued, own, api_secrets.file_name(number))
    for number in present:
        if number < min(offered, default=0):
            (own / api_secrets.file_name(number)).unlink()


def _take_settings(issued: Path, data: Path) -> None:
    schedule, suspension = SCHEDULE_FILES
    for name in (FIX_FILE, schedule, suspension, PRIVATE_NETWORK_FILE):
        _copy(issued, data, name)
    if not (issued / PRIVATE_NETWORK_FILE).exists():
        (data / PRIVATE_NETWORK_FILE).unlink(missing_ok=True)
    if (issued / schedule).exists() and not (issued / suspension).exists():
        (data / suspension).unlink(missing_ok=True)


def _copy(source: Path, target: Path, name: str) -> None:
    content = _content(source / name)
    if content is not None and content != _content(target / name):
        write_whole(target / name, content)


def _copy_tree(source: Path, target: Path) -> None:
    """Copy files of any size. Their modes are not copied, because they may be read-only."""
    if source.is_dir():
        target.mkdir(mode=0o700, exist_ok=True)
        for path in source.iterdir():
            _copy_tree(path, target / path.name)
        sync_folder(target)
    elif source.exists():
        target.touch(mode=0o600)
        with source.open("rb") as original, target.open("wb") as copy:
            shutil.copyfileobj(original, copy)
            copy.flush()
            os.fsync(copy.fileno())


def _content(path: Path) -> bytes | None:
    try:
        return path.read_bytes()
    except FileNotFoundError:
        return None


def _mismatch(issued: Path, data: Path, why: str) -> InvalidConfiguration:
    return InvalidConfiguration(
        what=f"cannot start from {issued} with the data directory {data}",
        why=why,
        do="give each process the directory that was issued for it, and a volume of its own; a new"
        " or restored node needs an empty volume",
        read=READ,
    )
