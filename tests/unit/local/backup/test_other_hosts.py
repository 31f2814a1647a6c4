"""A backup of one host names the files of the other hosts, and a restore replaces a lost secret."""

import shutil
from contextlib import closing
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from oms.admin.samples import demo_config
from oms.config import load
from oms.datadir.folder import to_toml
from oms.datadir.ports import free_ports
from oms.local import api_secrets
from oms.local.backup.kept import read_backup
from oms.local.backup.other_hosts import lacking_files
from oms.local.site import Placed, make_site
from oms.messages.enums import CredentialKind
from oms.venue.node.genesis import load_entries
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_reader import OWN_TYPE
from oms.venue.timetable.reopening import Reopening
from tests.unit.local.backup.test_recovery import init_from, run


def users_with(*numbers):
    keys = [SimpleNamespace(kind=CredentialKind.API_KEY, salt=b"%d\0" % one) for one in numbers]
    return [SimpleNamespace(credentials=keys)]


def write_genesis(host, cluster_id):
    """Write the entries that the first leader would propose."""
    with closing(DiskJournal(host / "n1/journal", cluster_id=cluster_id, node_id="n1")) as journal:
        for batch in load_entries(host / "genesis.bin"):
            journal.add(OWN_TYPE + batch, journal.last_index + 1, 1)
        journal.sync()


def test_the_files_of_other_hosts_are_named_and_the_secret_is_replaced(out, tmp_path):
    site, new = tmp_path / "site", tmp_path / "new"
    ports = dict(zip(("n1", "n2", "n3", "h1", "g1"), free_ports(5, in_a_row=5), strict=True))
    nodes = [Placed(name, "127.0.0.1", ports[name]) for name in ("n1", "n2", "n3")]
    gateways = [Placed(name, "localhost", ports[name]) for name in ("h1", "g1")]
    cluster = make_site(site, demo_config(1), nodes, gateways)
    run("node", "format", "--data", site / "n1")
    write_genesis(site / "n1", int(cluster.cluster_id, 16))
    made = run("backup", out, "--offline", "--partial", "--data", site / "n1")
    verified = run("backup", "--verify", out, "--partial")
    for text in (made, verified):
        assert f"copy keys/api-keys.* from the operator's directory into {out}/venue\n" in text
        assert "lacks the operator's trading schedule" in text
        assert "node settings of n2, n3;" in text
        assert "gateway settings of h1, g1, including TLS" in text
    assert f"oms cluster init --from {out} --node n1=HOST --node n2=HOST" in made
    assert verified.endswith("the backup is restorable, but may be incomplete\n")

    places = (f"--gateway={name}=localhost:{ports[name]}" for name in ("h1", "g1"))
    assert "warning: the backup lacks the operator's trading" in init_from(out, new, *places)
    refused = run("admin", "reopen", "--data", new / "operator", code=1)
    assert "oms admin timetable set" in refused
    assert "--manual-days" in refused
    secrets = {path.parts[-3]: path.read_bytes() for path in new.glob("*/keys/api-keys.1")}
    assert secrets == dict.fromkeys(("operator", "h1"), secrets["operator"])
    formatted = run("gateway", "format", "h1", "g1", "--data", new / "h1")
    assert all(f"oms gateway run {name} " in formatted for name in ("h1", "g1"))

    shutil.copy(site / "operator/keys/api-keys.1", out / "venue")
    (out / "venue/timetable.toml").touch()
    assert "operator's directory" not in run("backup", "--verify", out, "--partial")
    rotated = SimpleNamespace(users=users_with(1, 2))
    assert "lacks api-keys.2, which" in next(lacking_files(out, read_backup(out), rotated))


@pytest.mark.parametrize("is_suspended", [False, True])
def test_the_operators_schedule_replaces_a_gateways_copy(stopped, out, tmp_path, is_suspended):
    (stopped.folder.path / "timetable.toml").write_text("# an outdated copy")
    if not is_suspended:
        (stopped.folder.path / "timetable.suspended").touch()
    kept = replace(stopped.back_up(out), has_several_hosts=True).with_checksum()
    (out / "backup.toml").write_text(to_toml(kept))
    assert "a gateway's copy" in init_from(out, tmp_path / "outdated")
    assert not (tmp_path / "outdated/operator/timetable.toml").exists()
    refused = run("admin", "reopen", "--data", tmp_path / "outdated/operator", code=1)
    assert "oms admin timetable set" in refused
    assert "a gateway's copy" in run("backup", "--verify", out)

    (out / "venue").mkdir()
    for suffix in ("toml", "phases", *["suspended"] * is_suspended):
        (out / f"venue/timetable.{suffix}").write_text("# the operator's")
    assert "a gateway's copy" not in init_from(out, tmp_path / "site")
    home = tmp_path / "site/operator"
    for name in ("timetable.toml", "timetable.phases"):
        assert (home / name).read_text() == "# the operator's"
    assert load(home / "reopen.toml", Reopening).resumes_schedule != is_suspended
    assert "has a trading schedule" in run(
        "admin", "reopen", "--manual-days", "--data", home, code=1
    )


@pytest.mark.parametrize(
    ("stored", "used", "has_http", "created"),
    [
        ([], [], False, []),
        ([], [], True, ["api-keys.1"]),
        ([], [1], False, ["api-keys.2"]),
        (["api-keys.1"], [1], True, []),
        (["api-keys.1"], [2], True, ["api-keys.3"]),
    ],
)
def test_a_new_secret_never_takes_the_number_of_a_lost_one(stored, used, has_http, created):
    new = api_secrets.secret_after_restore(stored, users_with(*used), has_http_gateway=has_http)
    assert list(new) == created
