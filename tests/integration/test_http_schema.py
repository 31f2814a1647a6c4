"""The API's own description, and a tool that tries everything that it allows and forbids."""

import asyncio
import re
import shutil
import sys
from pathlib import Path

import pytest

from oms.gateways.api import venue
from oms.gateways.api.stored import past_days
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.administered_api import play_administered
from tests.unit.gateways.http.test_http_links import bracket
from tests.unit.gateways.reporting import Reporting
from tests.unit.gateways.served_api import order, play

TOOL = shutil.which("schemathesis", path=str(Path(sys.executable).parent))
CHECKS = (
    "not_a_server_error", "status_code_conformance", "content_type_conformance",
    "response_schema_conformance",
)  # fmt: skip

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(300),
    pytest.mark.skipif(TOOL is None, reason="schemathesis is not installed"),
]


def findings_first(report):
    """A long run prints only the first lines of a failure, so these must name the cause."""
    heading = re.search(r"(?m)^=+ (ERRORS|FAILURES) =+$", report)
    start = heading.start() if heading else 0
    return report[start:] + report[:start]


async def fuzz(api, token, *selection):
    asked = await asyncio.create_subprocess_exec(
        str(TOOL), "run", f"http://127.0.0.1:{api.server.port}/openapi.json",
        "--header", f"Authorization: Bearer {token}", *selection,
        "--checks", ",".join(CHECKS), "--max-examples", "10",
        "--seed", seed_of_this_run(), "--generation-database", "none", "--no-color",
        stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.STDOUT,
    )  # fmt: skip
    said, _ = await asyncio.wait_for(asked.communicate(), 280)
    assert asked.returncode == 0, findings_first(said.decode())


def test_every_answer_is_documented_and_none_is_a_fault(monkeypatch):
    """Some thousand requests, sensible and not; each answer has the status and shape that the
    description has.
    """
    monkeypatch.setattr(venue, "SEQ_WITHIN_S", 0.01)

    async def scenario(api):
        await api.log_in()
        assert (await api.call("POST", "/v1/orders", order("x-1"))).status == 201
        assert (await api.call("POST", "/v1/links", bracket())).status == 201
        await fuzz(api, api.token, "--exclude-path-regex", "^/v1/admin/")

    play(scenario, rates={"orders": 100_000, "cancels": 100_000, "reads": 100_000})


def test_every_answer_of_administration_is_documented_and_none_is_a_fault(monkeypatch):
    """The caller is an administrator, so the requests reach the planning and the engine."""
    monkeypatch.setattr(venue, "SEQ_WITHIN_S", 0.01)

    async def scenario(world):
        before = world.applied_count()
        paths = "--include-path-regex", "^/v1/(admin/|me$)"
        phases = "--phases", "examples,coverage,fuzzing"  # These routes have no OpenAPI links.
        await fuzz(world.api, world.token("ADA"), *paths, *phases)
        assert world.applied_count() > before

    play_administered(scenario)


def test_reports_answer_as_documented_when_there_is_a_database(tmp_path, monkeypatch):
    monkeypatch.setattr(venue, "SEQ_WITHIN_S", 0.01)
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0.0)

    async def scenario(api):
        await (await Reporting.start(api, tmp_path)).use("AUDIT")
        phases = ("--phases", "examples,coverage,fuzzing")  # Reports have no links to follow.
        await fuzz(api, api.token, "--include-path-regex", "^/v1/reports", *phases)

    play(scenario, rates={"orders": 100_000, "cancels": 100_000, "reads": 100_000})
