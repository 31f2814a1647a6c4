"""Keys between processes: files, roles, and the ZAP handler that admits or refuses.

Called where a venue is made, by every process (`KeyFolder`) and by the node's loop (`ZapHandler`).
Promises: secrets are readable by their owner only; a key that is not known here is refused before a
byte of its message is read; the handler runs in the caller's own poll loop.

The folder:

    cluster.key                 32 random bytes, the key of the Raft links; while keys are changed,
                                `cluster.key.former` is taken as well
    api-keys.1                  32 random bytes, of which the secrets of API keys are made, from the
                                first one on; gateways for HTTP and the administrator have it.
                                Another number may come beside it: new API keys are of the highest,
                                the others are good as long as their file is there
    <name>.secret               Z85 secret key; only the process that is `name` needs it
    <name>.public               Z85 public key, if it is not in `cluster.toml` beside the folder
                                (`published_keys.py`); all nodes need all of these

Names: `node-<node_id>`, `gateway`, `feed`, `admin`. The name's first part is the role. On a machine
of its own a process' folder has no other's secret. While keys are changed (oms/local/new_keys.py)
`NAME-former` has the public key that NAME had: servers let both in, and clients reach a server by
either.

A gateway that may administer also has `gateway-admin-<name>` (`administering_keys.py`).

A login's key (`login`, in a folder of its own) is in no node's folder: its public half is in the
log, where `ZapHandler.login_of` looks it up.
"""

import contextlib
import hmac
import itertools
import os
import shutil
import struct
import time
from base64 import urlsafe_b64encode
from collections.abc import Callable, Mapping, Sequence
from enum import StrEnum, unique
from functools import lru_cache
from pathlib import Path
from typing import Final

import zmq
from zmq.utils import z85

from oms.config import SettingsError
from oms.errors import InvalidConfiguration
from oms.runtime.atomic_files import atomic_file
from oms.runtime.datafiles.limits import BeyondLimit, read_document
from oms.wire.transport import sockets
from oms.wire.transport.connections import Connections
from oms.wire.transport.published_keys import (
    CLUSTER_FILE,
    FORMER,
    Z85_KEY_BYTES,
    check_secret,
    not_its_key,
    published,
)
from oms.wire.transport.sockets import Context, KeyPair

CLUSTER_KEY: Final = "cluster.key"
CLUSTER_KEY_BYTES: Final = 32
FORMER_CLUSTER_KEY: Final = "cluster.key.former"
API_KEYS: Final = "api-keys."  # and a number, which each API key's credential has
# A number follows. It names a replaced key that a host may still use (oms/local/gateway_hosts.py).
EARLIER_GATEWAY: Final = "gateway-earlier-"
_RAW_KEY_BYTES: Final = 32
_API_SECRETS_KEPT: Final = 1_024
_READ: Final = "docs/security.md, Keys"
CONNECTION_PROPERTY: Final = "X-Connection"  # RFC 27: names of one's own begin so
KEY_PROPERTY: Final = "X-Key"
ADMITTED_PROPERTY: Final = "X-Admitted"  # The monotonic time of the admission, in seconds.


@unique
class Role(StrEnum):
    """The kinds of owners of keys."""

    NODE = "node"
    GATEWAY = "gateway"
    FEED = "feed"
    ADMIN = "admin"
    LOGIN = "login"


VENUE_ROLES: Final = (Role.GATEWAY, Role.FEED, Role.ADMIN)  # one key each for the whole venue
READERS: Final = frozenset({Role.FEED, Role.LOGIN})  # they share a limited number of connections

# ZAP domain -> who is admitted. Finer rules (Submit is the admin's) are the ROUTER's own.
ADMITTED: Final[Mapping[str, frozenset[Role]]] = {
    sockets.DOMAIN_PULL: frozenset({Role.GATEWAY, Role.ADMIN, Role.NODE}),
    sockets.DOMAIN_PUB: frozenset({Role.GATEWAY, Role.ADMIN, Role.NODE}),
    sockets.DOMAIN_FEED: frozenset(Role) - {Role.LOGIN},  # it does not ask who may read what
    sockets.DOMAIN_ROUTER: frozenset(Role),
}


def secret_file(name: str) -> str:
    return f"{name}.secret"


def public_file(name: str) -> str:
    return f"{name}.public"


def node_name(node_id: str) -> str:
    return f"node-{node_id}"


def role_of(name: str) -> Role:
    return Role(name.partition("-")[0])


# ---- files


def _write_new(path: Path, data: bytes, mode: int) -> None:
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
    with os.fdopen(fd, "wb") as file:
        os.fchmod(fd, mode)  # whatever the umask is
        file.write(data)
        file.flush()
        os.fsync(fd)


def generate_node(folder: Path, node_id: str) -> bytes:
    """Make a new node's secret key, unless its file exists; returns the public key."""
    path = folder / secret_file(node_name(node_id))
    _ensure_secret(path, zmq.curve_keypair()[1])
    return zmq.curve_public(_read_z85_key(path))


def _ensure_secret(path: Path, secret: bytes) -> None:
    if not path.exists():
        with atomic_file(path) as file:
            os.fchmod(file.fileno(), 0o600)  # whatever the umask is
            file.write(secret)


def newest_api_keys(folder: Path) -> bytes:
    """The number of the secret for new API keys: the highest. Makes the first one."""
    numbers = [one.suffix.removeprefix(".") for one in folder.glob(f"{API_KEYS}*")]
    newest = max((int(one) for one in numbers if one.isdecimal()), default=1)
    _ensure_secret(folder / f"{API_KEYS}{newest}", os.urandom(CLUSTER_KEY_BYTES))
    return b"%d" % newest


def api_secret(folder: Path, number: bytes, user_id: int, key_id: str) -> str:
    """The secret of a login's API key, made from `api-keys.NUMBER`. Raises: SettingsError.

    The file is read for every request, because removing or replacing it revokes keys at once.
    """
    key = _read_exactly(_api_keys_file(folder, number), CLUSTER_KEY_BYTES)
    return _derive_api_secret(key, user_id, key_id)


@lru_cache
def _api_keys_file(folder: Path, number: bytes) -> Path:
    return folder / f"{API_KEYS}{number.decode()}"


@lru_cache(maxsize=_API_SECRETS_KEPT)
def _derive_api_secret(key: bytes, user_id: int, key_id: str) -> str:
    made = hmac.digest(key, f"{user_id} {key_id}".encode(), "sha256")
    return urlsafe_b64encode(made).decode().rstrip("=")


def generate_login(folder: Path, venue_keys: Path, node_ids: Sequence[str]) -> bytes:
    """Make a login's key in a new folder, with the public keys that a feed reader needs; returns
    the login's public key, raw. Raises: FileExistsError (the folder is there), SettingsError.
    """
    known = KeyFolder(venue_keys)
    has_gateways = Role.GATEWAY in known.allowed().values()
    names = [*map(node_name, node_ids), *([Role.GATEWAY] if has_gateways else [])]
    servers = {
        name: key
        for one in names
        for name, key in zip((one, one + FORMER), sockets.either(known.public(one)), strict=False)
    }
    public, secret = zmq.curve_keypair()
    folder.mkdir(mode=0o700, parents=True)
    try:
        for name, key in (servers | {Role.LOGIN: public}).items():
            _write_new(folder / public_file(name), key, 0o644)
        _write_new(folder / secret_file(Role.LOGIN), secret, 0o600)
    except OSError:
        shutil.rmtree(folder)  # it is ours: `mkdir` takes none that is there
        raise
    return z85.decode(public)


def has_login(folder: Path) -> bool:
    return (folder / secret_file(Role.LOGIN)).exists()


def generate_apart(names: Sequence[str]) -> dict[str, KeyPair]:
    """New key pairs by their owners' names, for machines that get them by a copy."""
    return {name: KeyPair(*zmq.curve_keypair()) for name in names}


class KeyFolder:
    """A folder of keys, for one process; `cluster.toml` beside it is read once."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._published = published(path)

    def pair(self, name: str) -> KeyPair:
        """Key pair of `name` ("gateway", `node_name(...)`, ...). Raises: SettingsError."""
        secret = _read_z85_key(self._checked_secret(secret_file(name), name))
        public = zmq.curve_public(secret)
        valid = list(sockets.either(self.public(name)))
        if name == Role.GATEWAY:
            listed = self._published.items()
            valid += [key for owner, key in listed if owner.startswith(EARLIER_GATEWAY)]
        if public not in valid:
            raise not_its_key(
                self._path, name, "the secret key does not match the public key in cluster.toml"
            )
        return KeyPair(public, secret)

    def public(self, name: str) -> bytes:
        """Public key of `name`, for clients; while keys are changed, the former one follows it."""
        former = name + FORMER
        is_changing = former in self._published or (self._path / public_file(former)).exists()
        return self._public_key(name) + (self._public_key(former) if is_changing else b"")

    def public_or(self, name: str, announced: str) -> bytes:
        """The same; of a node that came after the files were written, the one `announced`."""
        try:
            return self.public(name)
        except SettingsError:
            return announced.encode()

    def _public_key(self, name: str) -> bytes:
        if name in self._published:
            return self._published[name]
        path = self._path / public_file(name)
        if self._published and not path.exists():
            known = ", ".join(self._published)
            raise not_its_key(self._path, name, f"{CLUSTER_FILE} has keys only for {known}")
        return _read_z85_key(path)

    def allowed(self) -> dict[bytes, str]:
        """All names by their raw public keys. Raises: SettingsError."""
        names = [*self._published, *(path.stem for path in sorted(self._path.glob("*.public")))]
        for name in names:
            if name.partition("-")[0] not in set(Role) - {Role.LOGIN}:
                raise InvalidConfiguration(
                    what=f"cannot use the keys in {self._path}",
                    why=f"the name {name!r} does not begin with a known role",
                    do="rename the key to node-<id>, gateway, feed or admin, with an "
                    "optional -suffix",
                    read=_READ,
                )
        return {self._raw_public_key(name): name for name in names}

    def _raw_public_key(self, name: str) -> bytes:
        """As libzmq passes it on, 32 bytes. Raises: SettingsError."""
        try:
            return z85.decode(self._public_key(name))
        except (KeyError, struct.error) as error:
            raise not_its_key(self._path, name, "the public key is damaged") from error

    def cluster_key(self) -> bytes:
        """Key of the Raft links; while changed, the former one behind it. Raises: SettingsError."""
        files = [self._checked_secret(CLUSTER_KEY, "the cluster")]
        if (self._path / FORMER_CLUSTER_KEY).exists():
            files.append(self._checked_secret(FORMER_CLUSTER_KEY, "the cluster"))
        return b"".join(_read_exactly(file, CLUSTER_KEY_BYTES) for file in files)

    def _checked_secret(self, file: str, owner: str) -> Path:
        path = self._path / file
        if self._published and _key_or_credential(path) == path:
            check_secret(path, owner)
        return path


class AllowedKeys:
    """The public keys of a directory as they are now, so that changes need no restart."""

    def __init__(self, path: Path) -> None:
        """Raises: SettingsError if a key cannot be used."""
        self._path = path
        self._files = _files_of_keys(path)
        self._seen = _times_and_sizes(self._files)
        self._published = published(path)
        self._allowed = KeyFolder(path).allowed()

    def now(self) -> dict[bytes, str]:
        """Return the names by raw public key.

        While a file cannot be used, for example during a copy, no key is added. The keys that are
        no longer listed are still removed.
        """
        with contextlib.suppress(OSError):  # The process can be out of file descriptors.
            # A new file changes the directory's time, so an unchanged directory is not listed.
            if _times_and_sizes(self._files) != self._seen:
                files = _files_of_keys(self._path)
                seen = _times_and_sizes(files)
                if self._read_again():
                    self._files, self._seen = files, seen
        return self._allowed

    def _read_again(self) -> bool:
        """Returns False if a file could not be used."""
        with contextlib.suppress(SettingsError):
            listed = published(self._path)
            if listed or not self._published:  # Otherwise `cluster.toml` is being replaced.
                self._published = listed
                self._allowed = KeyFolder(self._path).allowed()
                return True
        names = {*self._published, *(path.stem for path in self._path.glob("*.public"))}
        self._allowed = {key: name for key, name in self._allowed.items() if name in names}
        return False


def times_and_sizes(folder: Path) -> list[tuple[int, int]]:
    """Return a value that changes when a key is published, overwritten or withdrawn."""
    return _times_and_sizes(_files_of_keys(folder))


def _files_of_keys(folder: Path) -> list[Path]:
    return [folder, folder.parent / CLUSTER_FILE, *sorted(folder.glob("*.public"))]


def _times_and_sizes(files: Sequence[Path]) -> list[tuple[int, int]]:
    stamp: list[tuple[int, int]] = []
    for path in files:
        with contextlib.suppress(OSError):  # older venues have no such file
            found = path.stat()
            stamp.append((found.st_ctime_ns, found.st_size))
    return stamp


def load(folder: Path, name: str) -> KeyPair:
    return KeyFolder(folder).pair(name)


def _key_or_credential(path: Path) -> Path:
    """The key's file, or the copy of it that systemd passes to this process (LoadCredential=)."""
    folder = os.environ.get("CREDENTIALS_DIRECTORY")
    if folder and (given := Path(folder, path.name)).exists():
        return given
    return path


def _read_z85_key(path: Path) -> bytes:
    return _read_exactly(path, Z85_KEY_BYTES)


def _read_exactly(path: Path, size: int) -> bytes:
    try:
        key = read_document(_key_or_credential(path))
    except BeyondLimit as error:
        why = str(error)
    except OSError as error:
        why = error.strerror or str(error)
    else:
        key = key.strip() if size == Z85_KEY_BYTES else key  # an editor's line end
        if len(key) == size:
            return key
        why = f"the file has {len(key)} bytes, but a key must have {size}"
    raise InvalidConfiguration(
        what=f"cannot use the key file {path}",
        why=why,
        do="restore the original file from a copy; to give a node a new key, run `oms "
        "cluster replace`",
        read=_READ,
    )


# ---- ZAP (ZeroMQ RFC 27): which peers may connect


def decide(allowed: Mapping[bytes, str], *, domain: str, mechanism: str, key: bytes) -> str | None:
    """Name of the peer if it may connect to a socket of `domain`, else None. Pure."""
    if mechanism != "CURVE" or len(key) != _RAW_KEY_BYTES:
        return None
    name = allowed.get(key)
    if name is None or role_of(name) not in ADMITTED.get(domain, frozenset()):
        return None
    return name


def _zmtp_pair(name: str, value: str) -> bytes:
    return b"%c%b%b%b" % (len(name), name.encode(), len(value).to_bytes(4, "big"), value.encode())


def connection_of(message: zmq.Frame) -> str | None:
    """The number of a message's connection; None: libzmq made the message when that ended."""
    try:
        return str(message.get(CONNECTION_PROPERTY))
    except zmq.ZMQError:
        return None


class ZapHandler:
    """Tells libzmq which new connections to accept.

    Each message of an accepted peer carries its name as `User-Id`, its connection's number
    (`connection_of`) and its key (KEY_PROPERTY). Readers are accepted up to the limits in `places`.
    A key is checked when a connection is opened, against the files as they are then. The owner of
    the handler calls `disconnect_withdrawn` periodically, for keys that are removed afterwards.
    Make the handler before the first server socket of the context.
    """

    def __init__(self, context: Context, folder: Path) -> None:
        """`folder` has the keys. Raises: SettingsError."""
        self._allowed = AllowedKeys(folder)
        self._admitted: dict[bytes, str] = {}  # The nodes that have joined since the start.
        self.login_of: Callable[[bytes], str | None] = lambda _: None  # name of a key in the log
        self.knows_users = True  # Until it is true, an unknown key is asked to try again.
        self.places: dict[str, Connections] = {}  # by domain
        # These are the connections of the domains that admit no readers, and so have no limit.
        self.unlimited: dict[str, Connections] = {}
        # For each key of the files and each domain, these are the times of its first and its last
        # admission.
        self._uses: dict[tuple[bytes, str], tuple[float, float]] = {}
        self.must_wait: Callable[[str], bool] = lambda _: False  # It gets the name of a key.
        self._numbers = itertools.count(1)
        self.socket = sockets.zap(context)
        self.refused_count = 0

    def admit(self, name: str, public: str) -> None:
        self._admitted[z85.decode(public)] = name

    def disconnect_withdrawn(self) -> None:
        """End the connections of the keys that have been removed from the files."""
        for connections in self.unlimited.values():
            connections.on_readable()  # No loop polls these monitors.
        allowed = self._allowed.now() if self._uses else {}
        for key, domain in [use for use in self._uses if use[0] not in allowed]:
            first_at, last_at = self._uses.pop((key, domain))
            connections = self.places.get(domain) or self.unlimited[domain]
            connections.disconnect_admitted(first_at=first_at, last_at=last_at)

    def on_readable(self) -> None:
        """Answer all waiting requests of libzmq."""
        while True:
            try:
                sender, empty, *frames = self.socket.recv_multipart(sockets.NOW)
            except zmq.Again:
                return
            self.socket.send_multipart([sender, empty, *self._answer_request(frames)], sockets.NOW)

    def _answer_request(self, frames: list[bytes]) -> list[bytes]:
        version, request_id, domain_name, _address, _identity, mechanism, *credentials = frames
        domain = domain_name.decode(errors="replace")
        key = credentials[0] if credentials else b""
        allowed = self._admitted if key in self._admitted else self._allowed.now()
        if key not in allowed and (login := self.login_of(key)) is not None:
            allowed = {key: login}
        name = decide(allowed, domain=domain, mechanism=mechanism.decode(errors="replace"), key=key)
        if name is None and not self.knows_users and domain == sockets.DOMAIN_ROUTER:
            return [version, request_id, b"300", b"the log is not applied yet", b"", b""]
        if name is None:
            self.refused_count += 1
            return [version, request_id, b"400", b"not on the allow-list", b"", b""]
        places = self.places.get(domain)
        is_reader = role_of(name) in READERS
        if places is not None and is_reader and (self.must_wait(name) or not places.has_room()):
            # "Temporary": no error is reported, and the other end tries again after `HANDSHAKE_MS`.
            return [version, request_id, b"300", b"no place for another reader", b"", b""]
        if role_of(name) != Role.LOGIN and key not in self._admitted:
            self._note_use(key, domain)
        properties = _zmtp_pair(CONNECTION_PROPERTY, str(next(self._numbers)))
        properties += _zmtp_pair(KEY_PROPERTY, key.hex())
        properties += _zmtp_pair(ADMITTED_PROPERTY, repr(time.monotonic()))
        return [version, request_id, b"200", b"OK", name.encode(), properties]

    def _note_use(self, key: bytes, domain: str) -> None:
        if connections := self.places.get(domain) or self.unlimited.get(domain):
            connections.on_readable()  # The connection's start must be noted before its admission.
            now = time.monotonic()
            self._uses[key, domain] = self._uses.get((key, domain), (now, now))[0], now

    def close(self) -> None:
        self.socket.close(0)
