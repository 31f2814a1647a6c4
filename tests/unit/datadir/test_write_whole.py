"""An atomic write leaves the old or the new content, and removes only its own leftovers."""

import contextlib
import os
import stat
from pathlib import Path

import pytest

from oms.runtime.atomic_files import STAGED_SUFFIX, Sync, atomic_file, write_whole
from tests.support.file_trees import contents


def test_a_draft_beside_the_file_remains(tmp_path: Path) -> None:
    path, draft = tmp_path / "node.toml", tmp_path / "node.toml.new"
    draft.write_text("draft")
    (tmp_path / f"node.toml{STAGED_SUFFIX}").write_text("interrupted")
    write_whole(path, "settings")
    assert contents(tmp_path) == {path: b"settings", draft: b"draft"}


def test_a_failure_leaves_only_the_old_content(tmp_path: Path) -> None:
    path = tmp_path / "node.toml"
    write_whole(path, "old")
    with contextlib.suppress(KeyboardInterrupt), atomic_file(path) as file:
        file.write(b"new")
        raise KeyboardInterrupt
    assert contents(tmp_path) == {path: b"old"}
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


@pytest.mark.parametrize(
    ("sync", "expected"),
    [
        (Sync.NOTHING, []),
        (Sync.FILE, [("file", False)]),
        (Sync.FILE_AND_DIRECTORY, [("file", False), ("directory", True)]),
    ],
)
def test_the_file_is_synced_before_it_has_its_name_and_the_directory_after(
    tmp_path, monkeypatch, sync, expected
):
    path, synced = tmp_path / "node.toml", []

    def note(fd):
        kind = "directory" if os.path.samestat(os.fstat(fd), tmp_path.stat()) else "file"
        synced.append((kind, path.exists()))

    monkeypatch.setattr(os, "fsync", note)
    write_whole(path, "settings", sync=sync)
    assert synced == expected
