"""gRPC against a real venue: the manual's own examples, by languages and tools of others."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from oms.grpc import quorate_pb2 as pb
from tests.support.fix_engine import fetched
from tests.support.shared_venue import PASSWORD

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "docs/protocols/grpc.md").read_text(encoding="utf-8")
PEERS = ROOT / "tests/grpc_peers"
PACKAGE = "Moms/grpc/quorate.proto=quorate.test/peer/quorate"  # the stubs', for Go
# grpcurl resolves addresses by xDS, too, which takes a minute to compile.
XDS = '	_ "google.golang.org/grpc/xds"\n'

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]


@pytest.fixture
def address(venue):
    """Where the gateway listens."""
    [(host, port)] = venue.addresses_of("grpc")
    return f"{host}:{port}"


def example(language, number=0):
    """One of the manual's blocks in a language, counted from 0."""
    return re.findall(rf"```{language}\n(.*?)```", PAGE, re.DOTALL)[number]


def test_the_first_order_in_python(venue, address, capsys):
    """As the manual has it; another process knows the order."""
    names: dict = {"address": address, "password": PASSWORD}
    exec(example("python"), names)
    assert capsys.readouterr().out == example("text")
    assert names["order"].ord_status == pb.NEW
    assert names["found"] == names["order"]
    assert names["canceled"].ord_status == pb.CANCELED
    exec(example("python", 1), names)
    assert capsys.readouterr().out == example("text", 1)
    venue.restart("r1")
    exec(example("python"), names)
    assert names["order"].order_id == names["canceled"].order_id


@pytest.fixture(scope="module")
def tools(tmp_path_factory):
    """A folder with `grpcurl` and a client by the manual's code and stubs of its language."""
    folder = tmp_path_factory.mktemp("go")
    for name in ("go.mod", "go.sum"):
        shutil.copy(PEERS / name, folder)
    download = ["go", "mod", "download", "-json", "github.com/fullstorydev/grpcurl"]
    source = Path(json.loads(fetched(download, folder))["Dir"]) / "cmd/grpcurl"
    for name in ("grpcurl", "client", "quorate"):
        (folder / name).mkdir()
    for file in source.glob("*.go"):
        text = file.read_text("utf-8").replace(XDS, "")
        (folder / "grpcurl" / file.name).write_text(text, "utf-8")
    build = ["go", "build", "-mod=mod", "-o", f"{folder}/bin/"]
    made_by = ["google.golang.org/protobuf/cmd/protoc-gen-go"]
    made_by += ["google.golang.org/grpc/cmd/protoc-gen-go-grpc"]
    fetched([*build, "./grpcurl", *made_by], folder)
    outs = [
        f"--{kind}_out=module=quorate.test/peer,{PACKAGE}:{folder}" for kind in ("go", "go-grpc")
    ]
    plugins = [f"--plugin={folder}/bin/protoc-gen-{kind}" for kind in ("go", "go-grpc")]
    words = [sys.executable, "-m", "grpc_tools.protoc", "-I.", *plugins, *outs]
    run([*words, "oms/grpc/quorate.proto"], ROOT)
    (folder / "client/main.go").write_text(example("go"), "utf-8")
    run([*build, "./client"], folder)
    return folder / "bin"


def run(command, cwd, **env):
    """What it prints; it must end well."""
    done = subprocess.run(
        command, cwd=cwd, env=os.environ | env, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def watch(tools, address, token, *, count, **fields):
    """Return the first messages that grpcurl receives on the channel of GUEST's orders."""
    request = json.dumps({"channel": "orders", "account": "GST", **fields})
    command = [str(tools / "grpcurl"), "-plaintext", "-H", f"authorization: Bearer {token}"]
    command += ["-d", request, address, "quorate.v1.Quorate/Watch"]
    messages, text = [], ""
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as grpcurl:
        try:
            for line in grpcurl.stdout:
                text += line
                if line == "}\n":
                    message, text = json.loads(text), ""
                    assert "error" not in message, message
                    if "heartbeat" not in message:
                        messages.append(message)
                if len(messages) == count:
                    break
        finally:
            grpcurl.kill()
    return messages


@pytest.mark.slow  # Go compiles its gRPC library for two minutes
def test_grpcurl_lists_enters_and_watches(address, tools):
    """The manual's shell lines, and the gateway's own list of its services."""
    path = f"{tools}:{os.environ['PATH']}"
    plain = [str(tools / "grpcurl"), "-plaintext"]
    listed = run([*plain, address, "list"], tools).splitlines()
    assert {"quorate.v1.Quorate", "grpc.health.v1.Health"} <= set(listed)
    script = example("sh") + 'echo "$TOKEN" >token\n'
    made = run(["bash", "-c", script], tools, PATH=path, ADDRESS=address, PASSWORD=PASSWORD)
    assert json.loads(made)["ord_status"] == "NEW"
    token = (tools / "token").read_text().strip()
    # The venue is shared, so the account's first events may have expired. Only the last is read.
    [first] = watch(tools, address, token, count=1)
    before_last = str(int(first["subscribed"]["seq"]) - 1)
    _, last = watch(tools, address, token, count=2, after=before_last)
    assert last["order_event"]["order"]["client_order_id"] == "mine-2"


@pytest.mark.slow  # see above
def test_a_client_in_go_trades_by_generated_stubs(address, tools):
    """The manual's code: each order is answered once, in order."""
    said = run([str(tools / "client"), address, PASSWORD], tools).splitlines()
    names = [line.split()[2] for line in said if " ACCEPTED " in line]
    assert names == [f"go-{number}" for number in range(1, 101)]
