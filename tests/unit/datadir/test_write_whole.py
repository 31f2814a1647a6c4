"""Writing a venue's settings removes a leftover of an interrupted write, but not a user's draft."""

from pathlib import Path

from oms.datadir.folder import STAGED_SUFFIX, write_whole
from tests.support.file_trees import contents


def test_a_draft_beside_the_file_remains(tmp_path: Path) -> None:
    path, draft = tmp_path / "node.toml", tmp_path / "node.toml.new"
    draft.write_text("draft")
    (tmp_path / f"node.toml{STAGED_SUFFIX}").write_text("interrupted")
    write_whole(path, "settings")
    assert contents(tmp_path) == {path: b"settings", draft: b"draft"}
