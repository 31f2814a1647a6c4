"""A script does its work by whatever path it is called, from whatever folder."""

import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]


@pytest.mark.parametrize("name", ["setup", "release"])
@pytest.mark.parametrize("folder", ["scripts", ".", ".."])
def test_a_relative_path_from_any_folder_finds_the_script(name: str, folder: str) -> None:
    place = (ROOT / folder).resolve()
    path = (ROOT / "scripts" / name).relative_to(place)
    done = subprocess.run(
        [f"./{path}", "--help"], cwd=place, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    assert {"setup": "--quiet", "release": "--into DIR"}[name] in done.stdout
