"""The example in this directory's README prints the output that the README shows."""

import re
import subprocess
import sys
import textwrap
from pathlib import Path

HERE = Path(__file__).resolve().parent


def first_block(language):
    page = (HERE / "README.md").read_text("utf-8")
    return textwrap.dedent(re.search(rf"(?s)```{language}\n(.*?) *```", page)[1])


def test_the_example_prints_what_the_readme_shows(tmp_path):
    scenario = tmp_path / "my_rule.scn"
    scenario.write_text(first_block("text"))
    command = [sys.executable, "-m", "tests.scenarios.play", scenario]
    done = subprocess.run(command, cwd=HERE.parents[1], capture_output=True, text=True, check=True)
    assert done.stdout == first_block("console").partition("play my_rule.scn\n")[2]
