"""The clients that OpenAPI Generator makes of /openapi.json compile, trade and page through a list.

The tools come from Maven Central, npm and the Go module proxy.
"""

import asyncio
import shutil
import subprocess
from pathlib import Path

import pytest

from oms.gateways.http.pages import openapi_json
from tests.unit.gateways.served_api import play

PROGRAMS = Path(__file__).parents[1] / "generated_clients"
GENERATOR = "org.openapitools:openapi-generator-cli:7.27.0"
ONLY_CODE = "--global-property=apiTests=false,modelTests=false,apiDocs=false,modelDocs=false"
MISSING = [name for name in ("mvn", "npm", "go") if shutil.which(name) is None]

pytestmark = [
    pytest.mark.integration,
    pytest.mark.slow,
    pytest.mark.timeout(900),
    pytest.mark.skipif(bool(MISSING), reason=f"these programs are not installed: {MISSING}"),
]


def run(directory, *command):
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-4_000:] + done.stderr[-4_000:]
    return done.stdout


@pytest.fixture(scope="module")
def generate(tmp_path_factory):
    tools = tmp_path_factory.mktemp("generator")
    run(tools, "mvn", "-q", "dependency:copy", f"-Dartifact={GENERATOR}", "-DoutputDirectory=.")
    (jar,) = tools.glob("*.jar")
    (tools / "openapi.json").write_bytes(openapi_json())
    command = ("java", "-XX:TieredStopAtLevel=1", "-jar", jar, "generate", "-i", "openapi.json")
    return lambda directory, *options: run(tools, *command, ONLY_CODE, "-o", directory, *options)


def typescript(generate, directory):
    generate(directory, "-g", "typescript-fetch")
    shutil.copy(PROGRAMS / "pages.ts", directory)
    run(directory, "npm", "install", "--prefix", ".", "--no-audit", "typescript@7")
    options = ("--strict", "--target", "esnext", "--module", "nodenext", "--outDir", "out")
    run(directory, "node_modules/.bin/tsc", *options, "pages.ts")
    return "node", "out/pages.js"


def go(generate, directory):
    module = ("--git-host", "example.org", "--git-user-id", "quorate", "--git-repo-id", "client")
    generate(directory, "-g", "go", *module)
    (directory / "pages").mkdir()
    shutil.copy(PROGRAMS / "pages.go", directory / "pages")
    run(directory, "go", "mod", "tidy")
    run(directory, "go", "build", "-o", "program", "./pages")
    return ("./program",)


def java(generate, directory):
    generate(directory, "-g", "java", "-p", "library=native,useSingleRequestParameter=true")
    shutil.copy(PROGRAMS / "Pages.java", directory / "src/main/java")
    run(directory, "mvn", "-q", "-B", "compile", "dependency:copy-dependencies")
    return "java", "-cp", "target/classes:target/dependency/*", "Pages"


@pytest.mark.parametrize("build", [typescript, go, java])
def test_a_generated_client_pages_through_its_orders(build, generate, tmp_path):
    command = build(generate, tmp_path)

    async def scenario(api):
        address = f"http://127.0.0.1:{api.server.port}"
        printed = await asyncio.to_thread(run, tmp_path, *command, address)
        assert printed.splitlines() == ["order-0 order-1", "order-2 order-3", "order-4"]

    play(scenario)
