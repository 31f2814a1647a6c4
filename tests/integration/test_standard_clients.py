"""Standard HTTP clients log in with their defaults, with a chunked body, and with Expect."""

import asyncio
import json
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.unit.gateways.served_api import play

pytestmark = [pytest.mark.integration, pytest.mark.timeout(180)]
PEERS = Path(__file__).parents[1] / "http_peers"
BODY = json.dumps({"user": "U1", "password": "P1"})


def command(client, url):
    if client == "curl":
        post = ["-sS", "--noproxy", "127.0.0.1", "--http2", "-w", r"\n", url, "-d", BODY]
        chunked, expect = "Transfer-Encoding: chunked", "Expect: 100-continue"
        return ["curl", *post, "--next", *post, "-H", chunked, "--next", *post, "-H", expect]
    sources = {"java": ["Post.java"], "go": ["run", "post.go"], "node": ["post.mjs"]}
    return [client, *sources[client], url, BODY]


@pytest.mark.parametrize("client", ["curl", "node", "java", "go"])
def test_a_client_logs_in(client):
    if shutil.which(client) is None:
        pytest.skip(f"{client} is not installed")

    async def scenario(api):
        words = command(client, f"http://127.0.0.1:{api.server.port}/v1/tokens")
        output = await asyncio.to_thread(subprocess.check_output, words, cwd=PEERS, timeout=150)
        assert ["token" in json.loads(line) for line in output.splitlines()] == [True] * 3, output
        assert "upgrade" not in api.log.getvalue()

    play(scenario)
