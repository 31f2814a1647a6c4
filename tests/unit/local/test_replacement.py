"""One node takes another's place: wholly, or the venue names the command that finishes it."""

import shutil
from pathlib import Path

import msgspec
import pytest

from oms.admin.samples import demo_config
from oms.config import NodeSettings, SettingsError, load
from oms.datadir.folder import REPLACING_FILE, DataFolder, load_gateway, load_node, open_folder
from oms.local.new_venue import format_folder
from oms.local.replacement import Replacement
from oms.runtime.atomic_files import sync_folder
from oms.venue.replication import journal_folder, vote_file
from oms.wire.transport import keys
from tests.support.journals import flip
from tests.support.oms_command import oms_here

FILES = {"skips.jsonl": b"{}\n"}
CONFIG = msgspec.structs.replace(demo_config(1), users=[])  # hashing passwords takes a while


@pytest.fixture(autouse=True)
def small_journals(monkeypatch: pytest.MonkeyPatch) -> None:
    """What is asked here does not depend on their size; filling them takes the disk's time."""
    monkeypatch.setattr(journal_folder, "FIRST_SEGMENT_BYTES", 1 << 16)


@pytest.fixture
def folder(tmp_path: Path) -> DataFolder:
    """A stopped venue."""
    return format_folder(tmp_path / "venue", CONFIG, node_count=3, gateway_count=1)


def replace(folder: DataFolder, old: str, new: str) -> list[Path]:
    """Replace one node by another."""
    return Replacement(folder.path, old, new).run(FILES)


def refusal(folder: DataFolder, old: str, new: str) -> str:
    """Why it is refused; nothing may have changed."""
    before = contents(folder.path)
    with pytest.raises(SettingsError) as raised:
        Replacement(folder.path, old, new)
    assert contents(folder.path) == before
    text = str(raised.value)
    assert [line.split()[0] for line in text.splitlines()] == ["error:", "detail:", "hint:", "see:"]
    return text


def contents(path: Path) -> dict[str, bytes]:
    """Every file below a folder."""
    return {
        str(item.relative_to(path)): item.read_bytes() for item in path.rglob("*") if item.is_file()
    }


def check(folder: DataFolder) -> None:
    """n4 is in n2's place, everywhere."""
    venue = open_folder(folder.path).venue
    assert [node.node_id for node in venue.nodes] == ["n1", "n4", "n3"]
    assert venue.retired == ["n2"]
    made = open_folder(folder.path)
    for node_id in ("n1", "n3", "n4"):
        assert load_node(made, node_id).nodes == venue.nodes
        keys.load(folder.keys, keys.node_name(node_id))
    assert load_gateway(made, "g1").nodes == venue.nodes
    assert vote_file.is_joining(folder.path / "n4/journal/vote", int(venue.cluster_id, 16))
    assert (folder.path / "n4" / "skips.jsonl").read_bytes() == FILES["skips.jsonl"]
    assert load(folder.path / "n4" / "node.toml", NodeSettings).has_journal
    for_subscribers = (folder.keys / "node-n4.public").read_bytes()
    assert for_subscribers == keys.KeyFolder(folder.keys).public("node-n4")
    assert "node-n2" not in keys.KeyFolder(folder.keys).allowed().values(), "it is let in no more"
    assert not (folder.path / "n2").exists()
    assert not list(folder.path.rglob("*.new"))


def test_a_new_node_takes_the_place_of_a_lost_one(folder: DataFolder) -> None:
    """Every process that starts afterwards knows the new one, and none the old one."""
    journals = {
        name: data for name, data in contents(folder.path).items() if name[:3] in {"n1/", "n3/"}
    }
    moved = replace(folder, "n2", "n4")
    check(folder)
    for name, data in journals.items():
        if not name.endswith("node.toml"):
            assert (folder.path / name).read_bytes() == data, "those that stay are not touched"
    assert folder.path / "set-aside" / "n2" in moved
    assert (folder.path / "set-aside" / "n2" / "node.toml").exists(), "nothing is removed"


def test_a_node_whose_disk_is_gone_is_replaced(folder: DataFolder) -> None:
    """The ordinary case: nothing of it is left."""
    shutil.rmtree(folder.path / "n2")
    replace(folder, "n2", "n4")
    check(folder)


def test_a_node_whose_settings_cannot_be_read_is_replaced(folder: DataFolder) -> None:
    """Half a disk is no better than none."""
    folder.node_settings("n2").write_text("node_id = ")
    replace(folder, "n2", "n4")
    check(folder)


@pytest.mark.parametrize("is_lost", [False, True])
def test_the_new_node_gets_each_setting_or_a_warning(folder, is_lost):
    shared = "election_timeout_ms = 900\nclock_step_limit_s = 600\narchive_days = 7"
    for path in map(folder.node_settings, ("n1", "n2", "n3")):
        path.write_text(path.read_text().replace("archive_days = 0", shared))
    if is_lost:
        shutil.rmtree(folder.path / "n2")
    done = oms_here("cluster", "replace", "n2", "n4", f"--data={folder.path}", environment={})
    assert done.returncode == 0, done.stderr
    new = load_node(open_folder(folder.path), "n4")
    assert (new.election_timeout_ms, new.clock_step_limit_s) == (900, 600)
    assert new.archive_days == (0 if is_lost else 7)
    assert ("n4 keeps all archived days, unlike n1, n3" in done.stderr) is is_lost


def test_two_lost_nodes_of_five_are_replaced_one_after_the_other(tmp_path: Path) -> None:
    folder = format_folder(tmp_path / "venue", CONFIG, node_count=5, gateway_count=1)
    for name in ("n2", "n4"):
        shutil.rmtree(folder.path / name)
    for old, new in (("n2", "n6"), ("n4", "n7")):
        done = oms_here("cluster", "replace", old, new, f"--data={folder.path}", environment={})
        assert done.returncode == 0, done.stderr
    third = oms_here("cluster", "replace", "n1", "n8", f"--data={folder.path}", environment={})
    assert "an intact journal (n3, n5) are not a majority of 5" in third.stderr
    after, names = open_folder(folder.path), ["n1", "n6", "n3", "n7", "n5"]
    for name in names:
        assert [node.node_id for node in load_node(after, name).nodes] == names


def test_a_file_among_those_set_aside_is_not_overwritten(folder: DataFolder) -> None:
    (folder.keys / "node-n2.secret").touch()
    (folder.path / "set-aside").mkdir()
    (folder.path / "set-aside" / "node-n2.secret").write_text("the operator's")
    assert "node-n2.secret exists" in refusal(folder, "n2", "n4")


def test_another_host_is_rejected_for_a_venue_on_one_host(folder: DataFolder) -> None:
    words = ("cluster", "replace", "n2", "n4", "--at=127.0.0.2", f"--data={folder.path}")
    assert "--at applies only" in oms_here(*words, environment={}).stderr
    assert not (folder.path / "n4").exists()


def test_a_name_never_comes_back(folder: DataFolder) -> None:
    """What a node of that name voted for and acknowledged is counted on for ever."""
    replace(folder, "n2", "n4")
    assert "is or was a node" in refusal(folder, "n1", "n2")
    assert "is or was a node" in refusal(folder, "n1", "n3")


@pytest.mark.parametrize("new", ["", "N4", "4", "../n4", "n 4", "a" * 13, "g1", "keys"])
def test_a_name_that_is_none_or_taken_is_refused(folder: DataFolder, new: str) -> None:
    """It becomes a folder, a key's name and a field of every journal."""
    refusal(folder, "n2", new)


def test_an_unknown_node_is_refused(folder: DataFolder) -> None:
    """The refusal names the nodes that there are."""
    assert "n1, n2, n3" in refusal(folder, "n7", "n4")


class Interrupted(Exception):
    """Stands for a machine that goes down."""


def interrupt(monkeypatch: pytest.MonkeyPatch, name: str, at: int) -> None:
    """Go down at the `at`-th call of something."""
    rename = Path.rename
    calls = [0]

    def count() -> None:
        calls[0] += 1
        if calls[0] == at:
            raise Interrupted

    def counted_rename(path: Path, target: Path) -> Path:
        count()
        return rename(path, target)

    def counted_sync(path: Path, *, dir_fd: int | None = None) -> None:
        count()
        sync_folder(path, dir_fd=dir_fd)

    if name == "rename":
        monkeypatch.setattr(Path, "rename", counted_rename)
    else:
        for room in ("local.replacement", "runtime.atomic_files", "local.process_folders"):
            monkeypatch.setattr(f"oms.{room}.sync_folder", counted_sync)


@pytest.mark.parametrize("name", ["rename", "sync_folder"])
def test_an_interruption_is_finished_by_the_same_command(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    """At every step: the venue opens as before or not at all, and the same words finish it."""
    for at in range(1, 40):
        folder = format_folder(tmp_path / str(at), CONFIG, node_count=3, gateway_count=1)
        with monkeypatch.context() as patch:
            interrupt(patch, name, at)
            try:
                replace(folder, "n2", "n4")
            except Interrupted:
                pass
            else:
                check(folder)
                assert at > 8, "every step was interrupted once"
                return
        finish(folder)
    raise AssertionError("it never came to its end")


def finish(folder: DataFolder) -> None:
    """What an operator does after the interruption."""
    if (folder.path / REPLACING_FILE).exists():
        with pytest.raises(SettingsError, match="oms cluster replace n2 n4"):
            open_folder(folder.path)
        with pytest.raises(SettingsError, match="is incomplete"):
            Replacement(folder.path, "n1", "n5")
        replace(folder, "n2", "n4")
    elif "n4" not in [node.node_id for node in open_folder(folder.path).venue.nodes]:
        replace(folder, "n2", "n4")
    check(folder)


def test_a_node_is_not_replaced_while_the_majority_needs_its_journal(folder):
    flip(folder.path / "n1/journal/segment-00000001", 20)
    done = oms_here("cluster", "replace", "n2", "n4", f"--data={folder.path}", environment={})
    assert "an intact journal (n3) are not a majority" in done.stderr
    assert (folder.path / "n2/journal").exists()
