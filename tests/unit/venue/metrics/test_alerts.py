"""The rules under config/monitoring, judged by Prometheus' own checker."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from tests.support.prometheus import program

HERE = Path(__file__).parent
RULES = HERE.parents[3] / "config" / "monitoring" / "quorate.rules.yml"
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


def test_the_manuals_query_gives_the_share_of_the_general_path(tmp_path):
    page = (HERE.parents[3] / "docs" / "reference" / "metrics.md").read_text("utf-8")
    [query] = re.findall(r"```promql\n(.*?)```", page, re.DOTALL)
    series = [
        {"series": f'quorate_gateway_orders_total{{job="f1", path="{path}"}}', "values": values}
        for path, values in (("compiled", "0+180x10"), ("general", "0+60x10"))
    ]
    expected = [{"labels": '{job="f1"}', "value": 0.25}]
    check = {"expr": query, "eval_time": "10m", "exp_samples": expected}
    case = {"interval": "1m", "input_series": series, "promql_expr_test": [check]}
    file = tmp_path / "case.yml"
    file.write_text(json.dumps({"tests": [case]}), "utf-8")
    done = subprocess.run(
        [program("promtool"), "test", "rules", file], capture_output=True, check=False, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_no_example_uses_the_port_of_a_prometheus_exporter():
    """Exporters have registered the ports from 9100 to 9999."""
    root = HERE.parents[3]
    patterns = ("README.md", "docs/**/*.md", "config/**/*.*ml", "examples/compose.*")
    example = re.compile(r"""metrics(?: =)? "?(?:\S+:)?9[1-9]\d\d\b""")
    files = [file for pattern in patterns for file in root.glob(pattern)]
    assert [file for file in files if example.search(file.read_text("utf-8"))] == []
