"""New keys for everybody: all of them in the end, whatever comes in between."""

import itertools
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest

from oms.admin.samples import demo_config
from oms.config import SettingsError
from oms.datadir.folder import DataFolder, open_folder
from oms.local import new_keys
from oms.local.new_keys import change, drop_former, is_staged
from oms.local.new_venue import format_folder
from oms.local.site import make_site, parse
from oms.runtime.atomic_files import write_whole
from oms.venue.replication import journal_folder
from oms.wire.transport import keys

CONFIG = msgspec.structs.replace(demo_config(1), users=[])  # hashing passwords takes a while
OWNERS = ("node-n1", "node-n2", "node-n3", "gateway", "feed", "admin")


@pytest.fixture(params=["cluster.toml", "files"])
def folder(
    tmp_path: Path, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> DataFolder:
    """A stopped venue; older ones have public keys as files alone."""
    monkeypatch.setattr(journal_folder, "FIRST_SEGMENT_BYTES", 1 << 16)
    made = format_folder(tmp_path / "venue", CONFIG, node_count=3, gateway_count=1)
    if request.param == "files":
        known = keys.KeyFolder(made.keys)
        for name in OWNERS:
            (made.keys / keys.public_file(name)).write_bytes(known.public(name))
        (made.path / "cluster.toml").unlink()
    return made


def test_an_interrupted_change_is_finished_by_the_next_call(
    folder: DataFolder, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The change is cut off at each file in turn; a process that starts then finds its key."""
    known = keys.KeyFolder(folder.keys)
    former, cluster = {name: known.public(name) for name in OWNERS}, known.cluster_key()
    for count in itertools.count():
        left = itertools.count(count, -1)

        def write(path: Path, content: str | bytes, left: Iterator[int] = left) -> None:
            if not next(left):
                raise OSError("no power")
            write_whole(path, content)

        monkeypatch.setattr(new_keys, "write_whole", write)
        try:
            change(folder)
        except OSError:
            now = keys.KeyFolder(folder.keys)
            assert all(now.pair(name).secret for name in OWNERS)
            assert cluster in now.cluster_key()
        else:
            break
    now = keys.KeyFolder(folder.keys)
    for name, public in former.items():
        assert now.public(name) == now.pair(name).public + public
        assert now.pair(name).public != public
    both = now.cluster_key()
    assert both[keys.CLUSTER_KEY_BYTES :] == cluster
    drop_former(folder)
    after = keys.KeyFolder(folder.keys)
    assert {after.pair(name) for name in OWNERS} == {now.pair(name) for name in OWNERS}
    assert sorted(after.allowed().values()) == sorted(OWNERS)
    assert after.cluster_key() + cluster == both


def files_in(path: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in path.rglob("*") if file.is_file()}


@pytest.mark.parametrize("file", ["notes.txt", "operator/notes.txt", "cluster-id"])
def test_a_foreign_staging_directory_is_neither_used_nor_removed(
    folder: DataFolder, file: str
) -> None:
    path = folder.path / "new-keys" / file
    path.parent.mkdir(parents=True)
    path.write_text("somebody else's")
    before = files_in(folder.path)
    with pytest.raises(SettingsError, match="not a set of new keys for this venue"):
        change(folder)
    drop_former(folder)
    assert files_in(folder.path) == before


def test_two_venues_with_one_parent_directory_do_not_share_new_keys(tmp_path: Path) -> None:
    """Keys that an older release staged have no owner, and are recognized by their content."""
    nodes = [parse("n1=127.0.0.1:7001")]
    for name in ("first", "second"):
        make_site(tmp_path / name, CONFIG, nodes, [parse("g1=127.0.0.1:9000")])
    (tmp_path / "second/operator").rename(tmp_path / "first/other")
    first, second = (open_folder(tmp_path / "first" / name) for name in ("operator", "other"))
    staged = change(first)
    for _ in ("with an owner", "without"):
        assert is_staged(first)
        with pytest.raises(SettingsError, match="not a set of new keys for this venue"):
            change(second)
        (staged / "cluster-id").unlink(missing_ok=True)
