"""The rules under config/monitoring, judged by Prometheus' own checker."""

import subprocess
from pathlib import Path

import pytest

from tests.support.prometheus import program

HERE = Path(__file__).parent
RULES = HERE.parents[2] / "config" / "monitoring" / "quorate.rules.yml"
CASES = (HERE / "alerts.yml", HERE / "daily_alerts.yml")


@pytest.mark.parametrize(
    "words",
    [("check", "rules", str(RULES)), ("test", "rules", *map(str, CASES))],
    ids=["they are rules", "each fires when it should, and only then"],
)
def test_alerts(words: tuple[str, ...]) -> None:
    done = subprocess.run(
        [program("promtool"), *words], capture_output=True, check=False, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr
