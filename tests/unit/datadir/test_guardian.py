"""Only a directory that the guardian has created is ever removed."""

import sys
from pathlib import Path

import pytest

from oms.datadir import guardian


def run_instead(code: str, directory: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Replace the guardian's program, and work in a project. Returns a file of that project."""
    project = directory / "project"
    (project / "src").mkdir(parents=True)
    (project / "src/bot.py").touch()
    monkeypatch.chdir(project)
    monkeypatch.setattr(guardian, "module_command", lambda _: [sys.executable, "-c", code])
    return project / "src/bot.py"


@pytest.mark.parametrize("code", ["raise SystemExit(1)", "print()", "print('src')"])
def test_a_guardian_that_fails_to_start_is_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: str
) -> None:
    file = run_instead(code, tmp_path, monkeypatch)
    with pytest.raises(OSError, match="no temporary directory"), guardian.guarded_folder():
        pass
    assert file.exists()


def test_other_output_and_odd_names_do_not_change_the_path(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A `sitecustomize` module may print something when the interpreter starts."""
    code = "print('src', flush=True); from oms.datadir.guardian import main; main()"
    file = run_instead(code, tmp_path, monkeypatch)
    temporary = tmp_path / "project\nfiles"
    temporary.mkdir()
    monkeypatch.setenv("TMPDIR", str(temporary))
    with guardian.guarded_folder() as path:
        assert list(temporary.resolve().iterdir()) == [path]
    assert not path.exists()
    assert file.exists()
