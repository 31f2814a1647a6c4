"""Keys and the ZAP allow-list: which keys are let in, and which are not."""

import errno
import json
import stat
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import zmq
from zmq.utils import z85

from oms.config import SettingsError
from oms.wire.transport import keys, sockets
from oms.wire.transport.connections import Connections
from oms.wire.transport.keys import Role, ZapHandler
from oms.wire.transport.published_keys import FORMER
from oms.wire.transport.sockets import Context, KeyPair, Socket
from tests.support.key_files import make_keys


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Keys of a venue with one node."""
    make_keys(tmp_path / "keys", ["n1"])
    return tmp_path / "keys"


def test_secrets_are_readable_by_their_owner_only(folder: Path) -> None:
    """A node takes any process that can read a key for its owner."""
    hidden = [folder / "cluster.key", *folder.glob("*.secret")]
    assert len(hidden) == 5
    assert {stat.S_IMODE(path.stat().st_mode) for path in hidden} == {0o600}


def test_a_nodes_secret_is_made_once(folder: Path) -> None:
    """A replacement that was interrupted goes on with what it has."""
    assert keys.generate_node(folder, "n1") == keys.KeyFolder(folder).public("node-n1")
    public = keys.generate_node(folder, "n4")
    assert keys.generate_node(folder, "n4") == public
    assert stat.S_IMODE((folder / "node-n4.secret").stat().st_mode) == 0o600


def test_public_keys_are_in_the_cluster_file_and_in_files(tmp_path: Path) -> None:
    """An operator adds a key to a venue as a file; a login's folder has nothing but files."""
    folder = tmp_path / "keys"
    make_keys(folder, ["n1"])
    names = ("node-n1", "gateway", "feed", "admin")
    entries = [
        f'[[keys]]\nname = "{name}"\nkey = {json.dumps((folder / f"{name}.public").read_text())}\n'
        for name in names
    ]
    (tmp_path / "cluster.toml").write_text("\n".join(entries))
    for name in names:
        (folder / f"{name}.public").unlink()
    public, secret = zmq.curve_keypair()
    (folder / "admin-night.public").write_bytes(public)
    (folder / "admin-night.secret").write_bytes(secret)
    (folder / "admin-night.secret").chmod(0o600)
    assert sorted(keys.KeyFolder(folder).allowed().values()) == sorted([*names, "admin-night"])
    assert keys.load(folder, "admin-night").public == public
    keys.generate_login(tmp_path / "guest", folder, ["n1"])
    assert keys.KeyFolder(tmp_path / "guest").public("node-n1") == keys.KeyFolder(folder).public(
        "node-n1"
    )
    assert keys.load(tmp_path / "guest", "login").secret


def test_keys_read_back(folder: Path) -> None:
    pair = keys.load(folder, keys.node_name("n1"))
    assert pair.public == keys.KeyFolder(folder).public("node-n1")
    assert zmq.curve_public(pair.secret) == pair.public
    assert len(keys.KeyFolder(folder).cluster_key()) == keys.CLUSTER_KEY_BYTES


@pytest.mark.parametrize("name", ["gateway.public", "gateway.secret"])
def test_a_missing_or_short_key_file_is_refused_with_words(folder: Path, name: str) -> None:
    (folder / name).write_bytes(b"short")
    with pytest.raises(SettingsError, match="40"):
        keys.load(folder, "gateway")
    (folder / name).unlink()
    with pytest.raises(SettingsError, match="No such file"):
        keys.load(folder, "gateway")


def test_a_short_cluster_key_is_refused(folder: Path) -> None:
    (folder / "cluster.key").write_bytes(b"x" * (keys.CLUSTER_KEY_BYTES - 1))
    with pytest.raises(SettingsError, match="31 bytes"):
        keys.KeyFolder(folder).cluster_key()


@pytest.mark.parametrize("name", ["visitor", "login", "login-7"])
def test_a_key_of_no_role_stops_the_start(folder: Path, name: str) -> None:
    """If the file were ignored, its owner would believe that the key is valid. Keys of logins are
    in the log.
    """
    (folder / f"{name}.public").write_bytes(zmq.curve_keypair()[0])
    with pytest.raises(SettingsError, match=name):
        keys.KeyFolder(folder).allowed()


def test_a_login_gets_its_key_and_the_nodes_public_ones(folder: Path, tmp_path: Path) -> None:
    """Nothing else leaves the venue's folder."""
    handed_out = tmp_path / "for" / "guest"
    public = keys.generate_login(handed_out, folder, ["n1"])
    names = ["gateway.public", "login.public", "login.secret", "node-n1.public"]
    assert sorted(path.name for path in handed_out.iterdir()) == names
    assert z85.decode(keys.load(handed_out, "login").public) == public
    assert stat.S_IMODE((handed_out / "login.secret").stat().st_mode) == 0o600
    assert keys.has_login(handed_out)
    assert not keys.has_login(folder)
    with pytest.raises(FileExistsError):
        keys.generate_login(handed_out, folder, ["n1"])


@pytest.mark.parametrize(
    ("name", "domain", "is_admitted"),
    [
        ("gateway", sockets.DOMAIN_PULL, True),
        ("gateway", sockets.DOMAIN_PUB, True),
        ("gateway", sockets.DOMAIN_FEED, True),
        ("gateway", sockets.DOMAIN_ROUTER, True),
        ("node-n1", sockets.DOMAIN_PUB, True),
        ("admin", sockets.DOMAIN_ROUTER, True),
        ("feed", sockets.DOMAIN_FEED, True),
        ("feed", sockets.DOMAIN_ROUTER, True),
        ("feed", sockets.DOMAIN_PULL, False),
        ("feed", sockets.DOMAIN_PUB, False),
        ("gateway", "elsewhere", False),
        ("login-7", sockets.DOMAIN_ROUTER, True),
        ("login-7", sockets.DOMAIN_FEED, False),
        ("login-7", sockets.DOMAIN_PULL, False),
        ("login-7", sockets.DOMAIN_PUB, False),
    ],
)
def test_each_role_enters_only_where_it_belongs(
    folder: Path, name: str, domain: str, *, is_admitted: bool
) -> None:
    """A feed reader that could push would be a client without a password."""
    allowed = keys.KeyFolder(folder).allowed() | {b"7" * 32: "login-7"}
    raw = next(key for key, owner in allowed.items() if owner == name)
    found = keys.decide(allowed, domain=domain, mechanism="CURVE", key=raw)
    assert found == (name if is_admitted else None)


@pytest.mark.parametrize(("mechanism", "size"), [("NULL", 32), ("PLAIN", 32), ("CURVE", 31)])
def test_other_mechanisms_and_lengths_are_refused(folder: Path, mechanism: str, size: int) -> None:
    allowed = keys.KeyFolder(folder).allowed()
    raw = next(iter(allowed))[:size]
    assert keys.decide(allowed, domain="router", mechanism=mechanism, key=raw) is None


def test_the_role_is_the_names_first_part() -> None:
    assert keys.role_of("node-n1") is Role.NODE
    assert keys.role_of("gateway-g2") is Role.GATEWAY
    with pytest.raises(ValueError, match="nodes"):
        keys.role_of("nodes")


class Wire:
    """A router with its ZAP handler, and a DEALER that tries to reach it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.server: Context = sockets.context()
        self.client: Context = sockets.context()
        self.zap = ZapHandler(self.server, folder)
        self.router: Socket = sockets.router(
            self.server, "127.0.0.1:*", keys.load(folder, "node-n1")
        )
        self.address = self.router.getsockopt(zmq.LAST_ENDPOINT)
        self.dealer: Socket | None = None
        self.key = b""  # that the last message came with

    def knock(self, pair: KeyPair) -> str | None:
        """Send one frame with this key; the User-Id it arrives under, None if refused."""
        assert isinstance(self.address, bytes)
        address = self.address.rstrip(b"\0").decode().removeprefix("tcp://")
        public = keys.KeyFolder(self.folder).public("node-n1")
        if self.dealer is not None:
            self.dealer.close(0)
        self.dealer = sockets.dealer(self.client, address, pair=pair, server_public=public)
        deadline = time.monotonic() + 5
        is_sent = False
        while time.monotonic() < deadline and not self.zap.refused_count:
            self.zap.socket.poll(5)
            self.zap.on_readable()
            if not is_sent and self.dealer.poll(0, zmq.POLLOUT):
                self.dealer.send(b"hello")
                is_sent = True
            if self.router.poll(0):
                message = self.router.recv_multipart(copy=False)[-1]
                self.key = bytes.fromhex(message.get(keys.KEY_PROPERTY))
                return str(message.get("User-Id"))
        return None

    def close(self) -> None:
        """Close both contexts."""
        if self.dealer is not None:
            self.dealer.close(0)
        self.router.close(0)
        self.zap.close()
        self.client.term()
        self.server.term()


@pytest.fixture
def wire(folder: Path) -> Iterator[Wire]:
    """A router that listens."""
    made = Wire(folder)
    yield made
    made.close()


def test_a_known_key_arrives_under_its_name(wire: Wire) -> None:
    """The name decides what may be asked: it must come from the key, not from the message."""
    assert wire.knock(keys.load(wire.folder, "admin")) == "admin"


def test_an_unknown_key_is_refused_before_a_byte_is_read(wire: Wire) -> None:
    public, secret = zmq.curve_keypair()
    assert wire.knock(KeyPair(public, secret)) is None
    assert wire.zap.refused_count >= 1


def new_key(folder: Path, name: str) -> KeyPair:
    """The owner has another key, and the former one holds as well."""
    (pair,) = keys.generate_apart([name]).values()
    former = (folder / keys.public_file(name)).read_bytes()
    (folder / keys.public_file(name + FORMER)).write_bytes(former)
    (folder / keys.public_file(name)).write_bytes(pair.public)
    return pair


def test_a_key_that_comes_while_it_runs_is_let_in(wire: Wire) -> None:
    """The former key stays valid for as long as its file exists."""
    former = keys.load(wire.folder, "admin")
    assert wire.knock(new_key(wire.folder, "admin")) == "admin"
    assert wire.knock(former) == "admin-former"


@pytest.mark.parametrize("change", ["removed", "overwritten", "removed beside a damaged file"])
def test_a_withdrawn_key_is_rejected_without_a_restart(wire: Wire, change: str) -> None:
    pair, file = keys.load(wire.folder, "feed"), wire.folder / "feed.public"
    assert wire.knock(pair) == "feed"
    if change == "overwritten":
        file.write_bytes(zmq.curve_keypair()[0] + b"\n")
    else:
        file.unlink()
    if "damaged" in change:
        (wire.folder / "gateway-late.public").write_bytes(b"half")
    assert wire.knock(keys.load(wire.folder, "admin")) == "admin"
    assert wire.knock(pair) is None
    assert wire.zap.refused_count >= 1


@pytest.mark.parametrize("is_limited", [True, False])
def test_the_open_connection_of_a_withdrawn_key_is_closed(wire: Wire, *, is_limited: bool) -> None:
    with sockets.monitor(wire.server, wire.router, "test") as monitor:
        watched = wire.zap.places if is_limited else wire.zap.unlimited
        watched[sockets.DOMAIN_ROUTER] = Connections(monitor, 10, print)
        assert wire.knock(keys.load(wire.folder, "admin")) == "admin"
        stolen, wire.dealer = wire.dealer, None
        with stolen:
            assert wire.knock(keys.load(wire.folder, "gateway")) == "gateway"
            wire.zap.disconnect_withdrawn()
            stolen.send(b"still valid")
            assert wire.router.poll(20_000)
            assert wire.router.recv_multipart()[-1] == b"still valid"

            (wire.folder / "admin.public").unlink()
            wire.zap.disconnect_withdrawn()
            while not wire.zap.refused_count:  # The closed connection is opened again.
                assert wire.zap.socket.poll(20_000)
                wire.zap.on_readable()
            assert not stolen.poll(0, zmq.POLLOUT)
        wire.dealer.send(b"a later connection stays", zmq.NOBLOCK)
        assert wire.router.poll(20_000)
        wire.router.disable_monitor()


def test_a_key_is_added_once_its_file_is_complete(folder: Path) -> None:
    allowed, (public, _) = keys.AllowedKeys(folder), zmq.curve_keypair()
    before = allowed.now()
    (folder / "gateway-late.public").write_bytes(public[:20])
    assert allowed.now() == before
    (folder / "gateway-late.public").write_bytes(public)
    assert allowed.now() == before | {z85.decode(public): "gateway-late"}


def test_the_cluster_file_withdraws_a_key_but_not_while_it_is_copied(folder: Path) -> None:
    file, entries = folder.parent / "cluster.toml", []
    for name in ("admin", "feed"):
        public = folder / keys.public_file(name)
        entries.append(f'[[keys]]\nname = "{name}"\nkey = {json.dumps(public.read_text())}\n')
        public.unlink()
    file.write_text("".join(entries))
    allowed = keys.AllowedKeys(folder)
    before = set(allowed.now().values())
    assert before >= {"admin", "feed"}
    file.unlink()
    assert set(allowed.now().values()) == before
    file.write_text(entries[0][:30])
    assert set(allowed.now().values()) == before
    file.write_text(entries[0])
    assert set(allowed.now().values()) == before - {"feed"}


@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_server_is_reached_by_its_former_key_or_its_new_one(
    folder: Path, *, is_restarted: bool
) -> None:
    """A client does not know whether the server has started anew."""
    pair = new_key(folder, "node-n1")
    if is_restarted:
        (folder / "node-n1.secret").write_bytes(pair.secret)
    wire = Wire(folder)
    try:
        assert (keys.load(folder, "node-n1") == pair) is is_restarted
        assert wire.knock(keys.load(folder, "admin")) == "admin"
    finally:
        wire.close()


def test_a_login_gets_both_keys_of_a_server(folder: Path, tmp_path: Path) -> None:
    new_key(folder, "node-n1")
    keys.generate_login(tmp_path / "guest", folder, ["n1"])
    told, known = keys.KeyFolder(tmp_path / "guest"), keys.KeyFolder(folder)
    assert told.public("node-n1") == known.public("node-n1")
    assert len(told.public("node-n1")) == 2 * len(told.public("gateway"))


def test_a_key_that_is_none_is_refused(folder: Path) -> None:
    """It has the length of one."""
    (folder / "admin.public").write_bytes(b"~" * 40)
    with pytest.raises(SettingsError, match="damaged"):
        keys.KeyFolder(folder).allowed()


def test_half_a_logins_folder_is_taken_away(
    folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """So that the same command works once there is room."""

    def full(_fd: int) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    with monkeypatch.context() as patch:
        patch.setattr(keys.os, "fsync", full)
        with pytest.raises(OSError, match="No space"):
            keys.generate_login(tmp_path / "guest", folder, ["n1"])
    assert not (tmp_path / "guest").exists()
    keys.generate_login(tmp_path / "guest", folder, ["n1"])


def test_a_key_in_the_log_arrives_under_its_logins_name(wire: Wire, tmp_path: Path) -> None:
    """With the key itself: it may be replaced while the connection lives."""
    public = keys.generate_login(tmp_path / "guest", wire.folder, ["n1"])
    wire.zap.login_of = {public: "login-7"}.get
    assert wire.knock(keys.load(tmp_path / "guest", "login")) == "login-7"
    assert wire.key == public


def test_a_secret_that_systemd_hands_over_need_not_be_in_the_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """LoadCredential=: for this process alone, under the name of the file."""
    folder, given = tmp_path / "keys", tmp_path / "credentials"
    make_keys(folder, ["n1"])
    wanted = keys.load(folder, "node-n1"), keys.KeyFolder(folder).cluster_key()
    given.mkdir()
    for name in ("node-n1.secret", "cluster.key"):
        (folder / name).rename(given / name)
    monkeypatch.setenv("CREDENTIALS_DIRECTORY", str(given))
    assert (keys.load(folder, "node-n1"), keys.KeyFolder(folder).cluster_key()) == wanted


@pytest.mark.parametrize(("knows_users", "status"), [(False, b"300"), (True, b"400")])
def test_an_unknown_key_may_retry_until_the_log_is_applied(wire, knows_users, status):
    wire.zap.knows_users = knows_users
    request = [b"1.0", b"1", b"router", b"127.0.0.1", b"", b"CURVE", bytes(32)]
    assert wire.zap._answer_request(request)[2] == status
