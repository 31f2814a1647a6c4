"""Administration is turned on and off by creating and removing a gateway's own key."""

import io
import stat

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.config import SettingsError, VenueConfig
from oms.datadir.folder import open_folder
from oms.gateways.api.auth.own_key import OwnKey
from oms.gateways.api.auth.token_seals import is_sealed, sealed
from oms.local import administering, new_keys
from oms.local.new_venue import format_folder
from oms.runtime.process_log import Log
from oms.venue.replication import journal_folder
from oms.wire.transport import keys

CONFIG = VenueConfig([], [], [], [])
SECRET = "gateway-admin-h1.secret"


def oms(words):
    done = CliRunner().invoke(app, words.split(), catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return done.output


def own_key(folder, name, pairs=None, log=None):
    pairs = [] if pairs is None else pairs
    return OwnKey(folder.keys, name, pairs.append, Log(name, log or io.StringIO()))


@pytest.fixture(params=["cluster.toml", "files"])
def folder(tmp_path, request, monkeypatch):
    """Older venues have their public keys only as files."""
    monkeypatch.setattr(journal_folder, "FIRST_SEGMENT_BYTES", 1 << 16)
    made = format_folder(tmp_path / "venue", CONFIG, node_count=1, others=["http"] * 3)
    if request.param == "files":
        known = keys.KeyFolder(made.keys)
        for name in known.allowed().values():
            (made.keys / keys.public_file(name)).write_bytes(known.public(name))
        (made.path / "cluster.toml").unlink()
    return made


def test_a_running_gateway_follows_the_setting(folder):
    pairs, command = [], f"gateway administration --data {folder.path}"
    gateway = own_key(folder, "h1", pairs)
    assert (oms(f"{command} h1"), gateway.seal_keys()) == ("administration is off at h1\n", [])
    for _ in range(2):
        assert oms(f"{command} h1 on") == "administration is on at h1\n"
        assert gateway.seal_keys()
    assert pairs == [keys.load(folder.keys, "gateway-admin-h1")]
    assert stat.S_IMODE((folder.keys / SECRET).stat().st_mode) == 0o600
    assert (oms(f"{command} h2"), own_key(folder, "h2").seal_keys()) == (
        "administration is off at h2\n",
        [],
    )
    assert oms(f"{command} h1 off") == "administration is off at h1\n"
    assert (gateway.seal_keys(), pairs[1:]) == ([], [None])
    assert not list(folder.keys.glob("gateway-admin-*"))
    for words in (f"{command} g1 on", f"gateway add --data {folder.path} --administers"):
        with pytest.raises(SettingsError, match="only an HTTP gateway can administer"):
            oms(words)


def test_a_token_is_valid_at_every_administering_gateway_until_its_issuer_is_turned_off(folder):
    first, second, ordinary = (own_key(folder, name) for name in ("h1", "h2", "h3"))
    for name in ("h1", "h2"):
        administering.turn_on(folder, name)
    token = sealed("token", first.seal_keys())
    assert [is_sealed(token, one.seal_keys()) for one in (first, second)] == [True, True]
    assert not is_sealed(token.replace("token", "other"), second.seal_keys())
    assert not is_sealed(sealed("token", ordinary.seal_keys()), second.seal_keys())
    administering.turn_off(folder, "h1")
    assert not is_sealed(token, second.seal_keys())


def test_a_rotation_replaces_the_key_and_turning_off_removes_the_former_one_too(folder):
    administering.turn_on(folder, "h1")
    pairs = []
    gateway = own_key(folder, "h1", pairs)
    gateway.seal_keys()
    new_keys.change(folder)
    assert gateway.seal_keys()
    assert len(set(pairs)) == 1  # It keeps the former key for as long as that is valid.
    new_keys.drop_former(folder)
    assert gateway.seal_keys()
    assert pairs[0] != pairs[-1] == keys.load(folder.keys, "gateway-admin-h1")
    new_keys.change(folder)
    administering.turn_off(folder, "h1")
    assert not [name for name in keys.KeyFolder(folder.keys).allowed().values() if "h1" in name]


def test_a_lost_secret_turns_administration_off_until_a_new_key_is_made(folder):
    administering.turn_on(folder, "h1")
    (folder.keys / SECRET).unlink()
    log = io.StringIO()
    gateway = own_key(folder, "h1", log=log)
    assert gateway.seal_keys() == gateway.seal_keys() == []
    assert log.getvalue().count("administration_key_unusable") == 1
    administering.turn_on(folder, "h1")
    assert gateway.seal_keys()


def test_a_new_venue_needs_an_http_gateway_to_administer(tmp_path):
    with pytest.raises(SettingsError, match="requires an HTTP gateway"):
        format_folder(tmp_path / "venue", CONFIG, administers=True)
    assert not (tmp_path / "venue").exists()


def test_on_several_hosts_only_the_gateways_host_gets_the_secret(tmp_path):
    (config := tmp_path / "venue.toml").write_text(
        "instruments = []\nparticipants = []\naccounts = []\nusers = []\n"
    )
    site = tmp_path / "site"
    init = (
        f"cluster init {config} --out {site} --node n1=127.0.0.1 --gateway h1=127.0.0.2"
        " --gateway h2=127.0.0.3 --gateway f1=127.0.0.4 --administers"
    )
    with pytest.raises(SettingsError, match="f1 is not an HTTP gateway"):
        oms(f"{init} f1")
    oms(f"{init} h1")
    assert [path.parts[-3] for path in site.rglob(SECRET)] == ["h1"]
    assert len({path.read_text() for path in site.glob("*/cluster.toml")}) == 1
    keys.load(site / "h1" / "keys", "gateway-admin-h1")
    operator = site / "operator"
    staged = new_keys.change(open_folder(operator))
    assert [path.parent.name for path in staged.rglob(SECRET)] == ["h1"]

    def hosts(setting):
        lines = oms(f"gateway administration h2 {setting} --cluster {operator}").splitlines()
        return [line.partition("@127.0.0.")[2][0] for line in lines if "cluster.toml" in line]

    assert hosts("on") == ["1", "2", "4", "3"]  # The nodes know the key before it is used.
    assert hosts("off") == ["3", "1", "2", "4"]
