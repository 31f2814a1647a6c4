"""The data folder: made once, opened often, and refused when it is not what it should be."""

import shutil
from pathlib import Path

import pytest
from msgspec.structs import replace

from oms.admin.genesis import genesis_commands
from oms.admin.samples import demo_config
from oms.config import GatewaySettings, NodeSettings, SettingsError, load
from oms.datadir.folder import (
    UNFINISHED_FILE,
    VENUE_FILE,
    DataFolder,
    VenueFile,
    load_node,
    open_folder,
    to_toml,
)
from oms.local.new_venue import format_folder
from oms.local.venue import LocalVenue
from oms.messages.admin_commands import AddInstrument
from oms.messages.commands import Command
from oms.venue.replication import journal_folder
from oms.venue.replication.journal_reader import JournalReader
from oms.wire.transport import keys

CONFIG = replace(demo_config(1), users=[])  # hashing passwords takes a while


@pytest.fixture(autouse=True)
def small_journals(monkeypatch: pytest.MonkeyPatch) -> None:
    """What is asked here does not depend on their size; filling them takes the disk's time."""
    monkeypatch.setattr(journal_folder, "FIRST_SEGMENT_BYTES", 1 << 16)


@pytest.fixture
def folder(tmp_path: Path) -> DataFolder:
    """A fresh venue."""
    return format_folder(tmp_path / "venue", CONFIG, node_count=3, gateway_count=1)


def refusal(path: Path) -> str:
    """The text with which `path` is refused: always four lines."""
    with pytest.raises(SettingsError) as raised:
        open_folder(path)
    return four_lines(raised.value)


def four_lines(error: SettingsError) -> str:
    """A refusal's text, which has four lines."""
    text = str(error)
    assert [line.split()[0] for line in text.splitlines()] == ["error:", "detail:", "hint:", "see:"]
    return text


def left_out(path: Path, name: str) -> str:
    """Why one process alone cannot be started."""
    found = open_folder(path)
    assert list(found.unusable) == [name]
    return four_lines(found.unusable[name])


def test_formatted_folder_opens_with_the_same_identity(folder: DataFolder) -> None:
    """`down` and `up` must find the very cluster that was made."""
    assert open_folder(folder.path).venue == folder.venue


def test_programs_may_name_a_folder_as_text(tmp_path: Path) -> None:
    """The path need not be a `Path`."""
    made = LocalVenue.format(f"{tmp_path}/venue", CONFIG)
    assert LocalVenue.open(f"{tmp_path}/venue").folder.venue == made.folder.venue


def test_a_venue_without_gateways_opens(tmp_path: Path) -> None:
    """An empty list of tables leaves no trace in TOML."""
    made = format_folder(tmp_path / "venue", CONFIG, node_count=1, gateway_count=0)
    assert open_folder(made.path).venue == made.venue


def test_every_process_gets_settings_it_can_load(folder: DataFolder) -> None:
    """The nodes read what the formatter wrote, with nothing in between."""
    for node in folder.venue.nodes:
        settings = load(folder.node_settings(node.node_id), NodeSettings)
        assert settings.nodes == folder.venue.nodes
        assert Path(settings.data).is_dir()
        assert settings.has_journal
        JournalReader(
            Path(settings.data) / "journal",
            cluster_id=int(settings.cluster_id, 16),
            node_id=node.node_id,
        ).close()
        keys.load(Path(settings.keys), keys.node_name(node.node_id))
    door = load(folder.gateway_settings("g1"), GatewaySettings)
    assert door.cluster_id == folder.venue.cluster_id
    keys.load(Path(door.keys), "gateway")
    keys.load(folder.keys, "admin")


def test_every_address_is_its_own(folder: DataFolder) -> None:
    """One port given twice would be found only when the second process starts."""
    addresses = [gateway.listen for gateway in folder.venue.gateways]
    for node in folder.venue.nodes:
        addresses += [node.raft, node.pull, node.pub, node.feed, node.router]
    assert len(addresses) == len(set(addresses)) == 16


def test_secrets_are_readable_by_their_owner_only(folder: DataFolder) -> None:
    """The genesis holds password hashes, the keys admit to everything."""
    assert folder.path.stat().st_mode & 0o077 == 0
    for path in (folder.genesis, folder.keys / "admin.secret", folder.keys / "cluster.key"):
        assert path.stat().st_mode & 0o077 == 0


def test_formatting_never_touches_existing_content(tmp_path: Path) -> None:
    """A mistyped --data must not cost anybody's files."""
    (tmp_path / "thesis.txt").write_text("years of work")
    with pytest.raises(SettingsError, match=r"not empty: thesis\.txt"):
        format_folder(tmp_path, CONFIG, node_count=3, gateway_count=1)
    assert [path.name for path in tmp_path.iterdir()] == ["thesis.txt"]


def test_formatting_refuses_a_venue_that_is_there(folder: DataFolder) -> None:
    """Making it again would replace the log's identity."""
    with pytest.raises(SettingsError, match="not empty"):
        format_folder(folder.path, CONFIG, node_count=3, gateway_count=1)


def test_formatting_refuses_a_file(tmp_path: Path) -> None:
    """The data folder must be a folder."""
    (tmp_path / "file").write_text("")
    with pytest.raises(SettingsError, match="not a directory"):
        format_folder(tmp_path / "file", CONFIG, node_count=3, gateway_count=1)


def test_empty_folder_is_formatted(tmp_path: Path) -> None:
    """Operators often make the mount point first."""
    (tmp_path / "venue").mkdir()
    format_folder(tmp_path / "venue", CONFIG, node_count=1, gateway_count=1)


def test_foreign_folder_is_refused(tmp_path: Path) -> None:
    """A folder without a venue is not one, whatever else is in it."""
    (tmp_path / "something").write_text("else")
    assert "there is no venue" in refusal(tmp_path)


def test_half_made_folder_is_refused(folder: DataFolder) -> None:
    """Formatting was interrupted: some keys or settings may be missing."""
    (folder.path / VENUE_FILE).rename(folder.path / UNFINISHED_FILE)
    assert "is incomplete" in refusal(folder.path)


def test_a_directory_with_a_configuration_file_is_not_taken_for_another_release(tmp_path):
    (tmp_path / "venue.toml").write_text('[[instruments]]\nsymbol = "ALDER"\n')
    with pytest.raises(SettingsError, match="is not a venue's data directory"):
        open_folder(tmp_path)


def test_other_format_version_is_refused(folder: DataFolder) -> None:
    """A newer program's folder must not be read with this one's eyes."""
    path = folder.path / VENUE_FILE
    path.write_text(path.read_text().replace("format_version = 2", "format_version = 3"))
    assert "version 3" in refusal(folder.path)


def test_node_folder_of_another_cluster_is_refused(folder: DataFolder, tmp_path: Path) -> None:
    """A restored backup of the wrong venue would vote with a stranger's log."""
    other = format_folder(tmp_path / "other", CONFIG, node_count=3, gateway_count=1)
    shutil.copy(other.node_settings("n2"), folder.node_settings("n2"))
    assert other.venue.cluster_id in left_out(folder.path, "n2")


def test_node_folders_that_changed_places_are_refused(folder: DataFolder) -> None:
    """A node that runs under another's name votes twice."""
    shutil.copy(folder.node_settings("n1"), folder.node_settings("n2"))
    assert "it belongs to n1 of cluster" in left_out(folder.path, "n2")


def test_genesis_of_another_cluster_is_refused(folder: DataFolder, tmp_path: Path) -> None:
    """The log's first entry is the venue's identity."""
    other = format_folder(tmp_path / "other", CONFIG, node_count=3, gateway_count=1)
    shutil.copy(other.genesis, folder.genesis)
    assert "belongs to cluster" in refusal(folder.path)


@pytest.mark.parametrize("size", [0, 31, 159])
def test_short_genesis_is_refused(folder: DataFolder, size: int) -> None:
    """A torn file must not start a venue with half of its accounts."""
    folder.genesis.write_bytes(folder.genesis.read_bytes()[:size])
    assert f"{size} bytes" in refusal(folder.path)


def test_copied_folder_is_refused(folder: DataFolder, tmp_path: Path) -> None:
    """Two running copies of one venue would be two histories of the same orders."""
    shutil.copytree(folder.path, tmp_path / "copy")
    assert "moved or copied" in refusal(tmp_path / "copy")


@pytest.mark.parametrize("way", ["up/../venue", "link", "link/../venue", "."])
def test_the_same_folder_is_the_same_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, way: str
) -> None:
    """Made by any way, a venue opens by every other one, also when what lay between is gone."""
    for name in ("up", "venue"):
        (tmp_path / name).mkdir()
    (tmp_path / "link").symlink_to("venue")
    monkeypatch.chdir(tmp_path / "venue")
    typed = Path(way) if way == "." else tmp_path / way
    made = format_folder(typed, CONFIG, node_count=1, gateway_count=1)
    settings = made.node_settings("n1")
    if way != "link":
        (tmp_path / "up").rmdir()
        assert ".." not in settings.read_text()
    for other in (Path(), Path("../venue"), tmp_path / "venue", tmp_path / "link"):
        assert not open_folder(other).kept_out


def test_settings_with_a_way_that_is_gone_are_good(folder: DataFolder) -> None:
    """As older programs wrote them: what was typed, with `..` in it."""
    for path in (*folder.path.glob("*/node.toml"), *folder.path.glob("*/gateway.toml")):
        here = str(folder.path)
        path.write_text(path.read_text().replace(here, f"{folder.path.parent}/gone/../venue"))
    assert not open_folder(folder.path).kept_out
    assert load_node(folder, "n1").data == str(folder.path / "n1")


def test_a_missing_genesis_is_named(folder: DataFolder) -> None:
    """The refusal names the file that is gone."""
    folder.genesis.unlink()
    assert "genesis.bin" in refusal(folder.path)


@pytest.mark.parametrize("name", ["n2", "g1"])
@pytest.mark.parametrize("content", [None, b"", b"node_id = ", b"\xff\xfen", b"\0" * 4096])
def test_settings_that_cannot_be_used_are_their_process_alone(
    folder: DataFolder, name: str, content: bytes | None
) -> None:
    """A file that is missing, cut or overwritten keeps out the one process, and is named."""
    path = folder.node_settings(name) if name == "n2" else folder.gateway_settings(name)
    if content is not None:
        path.write_bytes(content)
    elif name == "g1":
        path.unlink()
    else:
        path.unlink()
        path.mkdir()
    assert str(path) in left_out(folder.path, name)
    assert list(open_folder(folder.path).kept_out) == [name]


def test_a_lost_node_hides_nobody_else(folder: DataFolder) -> None:
    """Its disk is gone, the others run: they must be seen, and can be stopped."""
    shutil.rmtree(folder.path / "n2")
    found = open_folder(folder.path)
    assert [node.node_id for node in found.venue.nodes if found.is_lost(node.node_id)] == ["n2"]


def test_settings_survive_their_own_text(folder: DataFolder, tmp_path: Path) -> None:
    """What is written is what is read, blanks and quotes in paths included."""
    settings = NodeSettings(
        node_id="n1",
        cluster_id="ab",
        nodes=folder.venue.nodes,
        data='/a "b"\\c d',
        keys="/ä",
        genesis="/g",
        core=3,
    )
    (tmp_path / "node.toml").write_text(to_toml(settings))
    assert load(tmp_path / "node.toml", NodeSettings) == settings
    (tmp_path / "venue.toml").write_text(to_toml(folder.venue))
    assert load(tmp_path / "venue.toml", VenueFile) == folder.venue


def test_what_the_engine_refuses_leaves_nothing_behind(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A value that no check of ours has thought of: the venue would start without it."""

    def commands(*arguments: object, **options: bool) -> list[Command]:
        return [
            replace(one, lot_size=0) if isinstance(one, AddInstrument) else one
            for one in genesis_commands(*arguments, **options)
        ]

    monkeypatch.setattr("oms.local.new_venue.genesis_commands", commands)
    with pytest.raises(SettingsError, match="rejected ADD_INSTRUMENT: BAD_VALUE"):
        format_folder(tmp_path / "venue", CONFIG, node_count=1, gateway_count=1)
    assert not (tmp_path / "venue").exists()


def test_settings_of_a_newer_version_are_said_to_be_so(folder: DataFolder) -> None:
    """An older program on a folder that was upgraded: nothing is to be made anew."""
    path = folder.node_settings("n1")
    path.write_text(f"feeling = 3\n{path.read_text()}")
    with pytest.raises(SettingsError, match="if a newer release wrote the file"):
        load_node(folder, "n1")
