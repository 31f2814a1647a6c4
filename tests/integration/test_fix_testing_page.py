"""docs/fix-testing.md: its tests pass against a real venue, and print what it shows."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [pytest.mark.integration, pytest.mark.timeout(180)]

ROOT = Path(__file__).resolve().parents[2]
PAGES = ("fix-testing", "reference/fix-test-settings")
TEXT = "\n".join((ROOT / "docs" / f"{name}.md").read_text(encoding="utf-8") for name in PAGES)
SAVE_SETTINGS = """
from pathlib import Path

def test_save_settings(venue_fix):
    login = venue_fix()
    text = login.settings.read_text().replace(str(login.settings.parent), "DIR")
    text = text.replace(f"={login.address[1]}", "=PORT").replace(f"={login.password}", "=PASSWORD")
    Path("settings.ini").write_text(text)
"""


def blocks(language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```$", TEXT, re.DOTALL | re.MULTILINE)


def test_the_examples_pass_and_print_what_the_page_shows(tmp_path: Path) -> None:
    """Each Python block is a file that is named in its first line."""
    files = {block.splitlines()[0].removeprefix("# "): block for block in blocks("python")}
    files["test_settings.py"] = SAVE_SETTINGS
    for name, text in files.items():
        (tmp_path / name).write_text(text, encoding="utf-8")
    tests = [name for name in files if name.startswith("test_")]
    environment = dict(os.environ, PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    run = subprocess.run(
        [sys.executable, "-m", "pytest", "-qs", "-p", "pytest_quorate.venue", *tests],
        env=environment, cwd=tmp_path, capture_output=True, text=True, timeout=150, check=False,
    )  # fmt: skip
    assert f"{len(tests)} passed" in run.stdout, run.stdout + run.stderr
    printed = re.findall(r"[<>] 35=.*", run.stdout)
    assert printed == "".join(blocks("text")).splitlines()
    assert [(tmp_path / "settings.ini").read_text(encoding="utf-8")] == blocks("ini")
