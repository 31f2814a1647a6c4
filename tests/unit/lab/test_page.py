"""docs/lab.md, run: its code, and its tests in a project of their own."""

import os
import re
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

from oms.lab.search.day import Round
from oms.lab.search.program import Program
from oms.lab.search.search import Tally, search

ROOT = Path(__file__).resolve().parents[3]
PAGE = ROOT / "docs" / "lab.md"
BLOCKS = re.findall(r"```python\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.DOTALL)
FILES = {block.split()[1]: block for block in BLOCKS if block.startswith("# ")}


def test_the_code_of_the_page_runs(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    names = {}
    for block in BLOCKS:
        if block not in FILES.values():
            exec(compile(block, PAGE.name, "exec"), names)
    assert capsys.readouterr().out.startswith("LIVE Order(urn=1, BUY 100 ALDER @ 90.00, LIVE")


def test_the_chart_of_the_page_is_drawn(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    exec(compile(FILES["chart.py"], "chart.py", "exec"), {})
    drawn = ET.parse(tmp_path / "day.svg").getroot()
    fills = [one.get("class") for one in drawn.iter("{http://www.w3.org/2000/svg}circle")]
    assert {"buy", "sell"} == set(fills)
    assert "0:00" in "".join(drawn.itertext())


def test_a_pytest_run_without_the_fixtures_pays_nothing():
    """Every run imports the plugin, so the plugin itself imports nothing that is slow."""
    code = "import sys, oms.lab.pytest_plugin; print({'numpy', 'msgspec'} & sys.modules.keys())"
    done = subprocess.run([sys.executable, "-c", code], cwd=ROOT, capture_output=True, check=True)
    assert done.stdout.split() == [b"set()"]


def test_the_program_of_the_page_fails_as_it_says(tmp_path):
    (tmp_path / "my_bot.py").write_text(FILES["my_bot.py"])
    found = search(Program(tmp_path / "my_bot.py"), 40, Tally(), lambda _: None)
    assert found.what is Round.CONNECTION
    assert "the venue has" in str(found.failure)


def test_the_tests_of_the_page_pass(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    plugins = ["-p", "oms.local.pytest_plugin", "-p", "oms.lab.pytest_plugin"]
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", *plugins, "--rootdir", tmp_path, tmp_path],
        env=dict(os.environ, PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1"),
        cwd=tmp_path, capture_output=True, text=True, check=False,
    )  # fmt: skip
    count = "".join(FILES.values()).count("def test_")
    assert f"{count} passed" in done.stdout, done.stdout + done.stderr
