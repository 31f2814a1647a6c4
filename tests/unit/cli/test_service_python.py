"""No units are written for an interpreter that a service cannot run, or restarted into another."""

import os
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from typer.testing import CliRunner

import oms
from oms.cli import service_python
from oms.cli.main import app
from oms.config import SettingsError, VenueConfig
from oms.local.new_venue import format_folder
from oms.service.units import Place, export_files, files

USER = "a-user-who-does-not-exist"


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """A usable installation. Other users cannot enter the directories of `tmp_path`."""
    with tempfile.TemporaryDirectory(dir="/tmp") as name:
        root = Path(name).resolve()
        for file in ("python/bin/python3", "python/lib/os.py", "venv/lib/oms.py", "venv/bin/oms"):
            (root / file).parent.mkdir(parents=True, exist_ok=True)
            (root / file).touch()
        (root / "home").mkdir()
        for path in (root, *root.rglob("*")):
            path.chmod(0o755)
        (root / "venv/bin/python").symlink_to("../../python/bin/python3")
        monkeypatch.setattr(sys, "executable", str(root / "venv/bin/python"))
        monkeypatch.setattr(os, "__file__", str(root / "python/lib/os.py"))
        monkeypatch.setattr(oms, "__file__", str(root / "venv/lib/oms.py"))
        monkeypatch.delenv("LD_LIBRARY_PATH", raising=False)
        service_python.check_usable(USER, [str(root / "home")])
        yield root


def refusal(host: Path, user: str = USER) -> str:
    with pytest.raises(SettingsError) as raised:
        service_python.check_usable(user, [str(host / "home")])
    return " ".join(str(raised.value).split())


@pytest.mark.parametrize("is_only_a_link", [False, True])
def test_an_interpreter_in_a_home_directory_is_refused(host: Path, *, is_only_a_link: bool) -> None:
    """A version manager can have only a link there, so that the resolved path looks usable."""
    if is_only_a_link:
        (host / "home/python").symlink_to(host / "python")
    else:
        shutil.copytree(host / "python", host / "home/python")
    (host / "venv/bin/python").unlink()
    (host / "venv/bin/python").symlink_to(host / "home/python/bin/python3")
    error = refusal(host)
    assert f"cannot run the interpreter {host}/venv/bin/python" in error
    assert f"leads through {host}/home, which is hidden from services" in error
    assert "install Python for all users" in error


def test_a_copied_interpreter_needs_its_standard_library(
    host: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    library = shutil.move(host / "python/lib", host / "home")
    monkeypatch.setattr(os, "__file__", f"{library}/os.py")
    assert f"the path {library}/os.py leads through {host}/home" in refusal(host)


@pytest.mark.parametrize(
    ("name", "mode", "action", "remedy"),
    [
        ("python", 0o750, "enter", "install Python"),
        ("python/bin/python3", 0o744, "run", "install Python"),
        ("python/lib/os.py", 0o640, "read", "install Python"),
        ("venv/bin", 0o700, "enter", "install Quorate"),
        ("venv/lib/oms.py", 0o600, "read", "install Quorate"),
    ],
)
def test_a_missing_permission_is_named(
    host: Path, name: str, mode: int, action: str, remedy: str
) -> None:
    (host / name).chmod(mode)
    error = refusal(host)
    assert f"the user {USER} has no permission to {action} {host / name} " in error
    assert remedy in error
    service_python.check_usable(host.owner(), [])  # An operator can use a private installation.


def test_an_interpreter_that_needs_the_shells_library_path_is_refused(
    host: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("LD_LIBRARY_PATH", str(host / "python/lib"))
    monkeypatch.setenv("PATH", str(host / "python/bin"))  # It has no systemctl.
    python = host / "python/bin/python3"
    python.write_text("#!/bin/sh\n")
    service_python.check_usable(USER, [])
    python.write_text('#!/bin/sh\n: "${LD_LIBRARY_PATH:?libpython is missing}"\n')
    error = refusal(host)
    assert "starts only with this shell's LD_LIBRARY_PATH" in error
    assert "libpython is missing" in error


def test_units_of_another_environment_are_reported_until_they_are_renewed(tmp_path: Path) -> None:
    data, root = tmp_path / "venue", tmp_path / "root"
    format_folder(data, VenueConfig([], [], [], []), node_count=1, gateway_count=1)
    (root / "run/systemd/system").mkdir(parents=True)
    old = Place("/opt/old 100%/bin/python3", str(data))
    for name, text in (files(old, []) | export_files(old, None, ["--to=x"])).items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    with pytest.raises(SettingsError, match=r"(?s)run /opt/old 100%/bin/python3.*install-systemd"):
        service_python.require_same_environment(data, "nothing was restarted", root)

    done = CliRunner().invoke(app, ["install-systemd", "--data", str(data), "--root", str(root)])
    assert done.stderr.count("still runs") == 1
    assert f"quorate-export.service still runs {old.python}" in done.stderr
    service_python.require_same_environment(data, "nothing was restarted", root)
