"""Programs reach the venue under the exchanges' own names, and only in their private network.

Every program here checks that its network is isolated before it names a real exchange.
"""

import json
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from oms.admin.samples import GUEST
from oms.cli.run_bot import own_key
from oms.drill.drill import Drill
from oms.drill.options import Options
from oms.drill.report import terminal
from oms.drill.stage import Stage, read_config, started_venue
from oms.drill.verdict.record import Promises
from oms.runtime.children import module_command
from tests.integration.test_run_bot import needs_namespaces
from tests.support.fix_engine import fetched
from tests.support.http_client import fetch
from tests.support.page_examples import ROOT
from tests.support.restricted import ORDINARY_ID, restricted
from tests.support.shared_venue import PRICES

pytestmark = [pytest.mark.integration, needs_namespaces, pytest.mark.timeout(300)]

OMS = module_command("oms.cli.main")
BOTS = ROOT / "tests/drill_bots"
BUYERS = BOTS / "built_in"
ISOLATED = """
import os, socket, ssl, sys, urllib.request
assert [name for _, name in socket.if_nameindex()] == ["lo"], "the network is not isolated"
"""
SYSTEM_FILES = (
    "/etc/hosts", "/etc/nsswitch.conf", "/etc/resolv.conf", "/etc/ssl/certs/ca-certificates.crt",
    "/etc/ssl/certs/java/cacerts",
)  # fmt: skip


def host_state():
    """The content of the system's files, and the mounts below /etc."""
    mounts = Path("/proc/self/mountinfo").read_text().splitlines()
    files = {path: path.read_bytes() for path in map(Path, SYSTEM_FILES) if path.exists()}
    return files, [line for line in mounts if " /etc" in line]


def test_every_kind_of_url_leads_to_the_venue_with_any_key(venue_bot):
    price = f"{float(PRICES['OAK']) * 0.97:.2f}"
    bot = venue_bot(sys.executable, BOTS / "exchange_urls.py", price)
    assert bot.wait() == 0, bot.lines
    assert bot.lines == [
        "signed order CANCELED", "logon 200", "subscription 200", "alpaca authorized", "order 200",
        "event mine", "without a key 401", "ticket False", "cancel -1021", "cancel CANCELED",
        "streams oak@trade", "market data authenticated",
    ]  # fmt: skip


ASKS_AT_THE_BASE_URL = """
headers = {"APCA-API-KEY-ID": "own", "APCA-API-SECRET-KEY": "own secret"}
for url in ("https://api.alpaca.markets", f"http://{os.environ['QUORATE_VENUE']}/alpaca"):
    try:
        request = urllib.request.Request(f"{url}/v2/account", headers=headers)
        print("status", urllib.request.urlopen(request).status)
    except urllib.error.HTTPError as error:
        print("status", error.code)
sys.stdout.flush()
os.execvp("sleep", ["sleep", "600"])
"""


def test_the_gateway_itself_accepts_no_other_key_and_the_host_is_unchanged(venue, venue_bot):
    before = host_state()
    bot = venue_bot(sys.executable, "-c", ISOLATED + ASKS_AT_THE_BASE_URL)
    assert [bot.wait_for("status"), bot.wait_for("status")] == ["status 200", "status 401"]
    host, port = venue.addresses_of("http")[0]
    headers = {"APCA-API-KEY-ID": "own", "APCA-API-SECRET-KEY": "own secret"}
    assert fetch(f"http://{host}:{port}/alpaca/v2/account", headers=headers).status == 401
    assert host_state() == before


def test_a_program_without_variables_trusts_the_authority_through_the_system(venue_bot):
    program = (
        ISOLATED + "print(urllib.request.urlopen('https://api.binance.com/api/v3/ping').status)"
    )
    # A Python from conda-forge has its own list of authorities, and ignores the system's.
    bot = venue_bot("env", "-i", "/usr/bin/python3", "-I", "-c", program)
    assert (bot.wait(), bot.lines) == (0, ["200"])


def run_bot(mode, venue, venue_admin, program, temporary):
    command = [*OMS, "run-bot", "--data", venue.folder.path, "--as", GUEST, "--", sys.executable]
    key_id, _ = own_key(venue.folder.path, GUEST)
    done = subprocess.run(
        restricted(mode, *command, "-c", ISOLATED + program),
        env=os.environ | {"TMPDIR": str(temporary)}, capture_output=True, text=True, check=False,
    )  # fmt: skip
    venue_admin("user", "api-key", "remove", key_id)
    assert not list(temporary.iterdir())
    return done


def test_run_bot_needs_no_privilege(venue, venue_admin, tmp_path):
    program = """
print(os.getuid(), int(open("/proc/self/status").read().split("CapEff:")[1].split()[0], 16))
print(urllib.request.urlopen("https://api.binance.com/api/v3/ping").status)
"""
    done = run_bot("ordinary-user", venue, venue_admin, program, tmp_path)
    notice = f"the bot writes to a private copy in {venue.folder.path}/bots/GUEST/files\n"
    assert (done.returncode, done.stderr) == (0, notice)
    assert done.stdout.split() == [str(ORDINARY_ID), "0", "200"]


def test_without_mounts_a_bot_is_not_started(venue, venue_admin, tmp_path):
    done = run_bot("no-mounts", venue, venue_admin, "print('started')", tmp_path)
    assert (done.returncode, done.stdout) == (1, "")
    assert "cannot mount /: Operation not permitted" in done.stderr
    assert "`unshare -rnm true` must succeed" in done.stderr


@pytest.fixture(scope="module")
def drill_of():
    """Return a function that prepares a drill. All its drills share one venue."""
    config = read_config(None)
    with started_venue(config, node_count=1, past_hours=0, is_interrupted=lambda: False) as venue:
        keys = []

        def prepare(*command):
            while keys:
                venue.administrator.revoke_api_key(keys.pop())
            options = Options(
                list(map(str, command)), Promises(), "", settle_s=0.5, directory=BUYERS
            )
            stage = Stage(venue, config, options, lambda: False)
            keys.append(stage.key.key_id)
            return Drill(stage)

        yield prepare


def python_buyer(_):
    return sys.executable, "buyer.py"


def go_buyer(folder):
    fetched(["go", "build", "-o", str(folder / "buyer"), "buyer.go"], BUYERS)
    return [folder / "buyer"]


def node_buyer(_):
    if shutil.which("node") is None:
        pytest.skip("node is not installed")
    return "node", "buyer.mjs"


def java_buyer(folder):
    fetched(["javac", "-d", str(folder), "Buyer.java"], BUYERS)
    return "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", folder, "Buyer"


@pytest.mark.parametrize("buyer", [python_buyer, go_buyer, node_buyer, java_buyer])
def test_a_duplicate_is_found_in_every_language(drill_of, tmp_path, buyer):
    drill = drill_of(*buyer(tmp_path))
    assert drill.play_all(["lost-response"]) == ("failed", ""), drill.scenarios[0].run.output
    assert [one.rule for one in drill.scenarios[1].failures] == ["duplicate-order"]


MEETS_OBSTACLES = """
import contextlib, time
own_roots = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
order = f"symbol=SOLUSDT&side=BUY&type=MARKET&quantity=0.001&timestamp={time.time_ns() // 10**6}"
trusting = ssl.create_default_context()
with socket.create_connection(("api.binance.com", 443)) as silent:
    silent.sendall(bytes([22, 3, 1]))  # A handshake begins, and ends without an alert.
    silent.shutdown(socket.SHUT_WR)
    silent.recv(100)
for url, body, context in (
    ("https://prices.invalid/", None, trusting),
    ("https://stream.binance.com:9443/", None, own_roots),
    ("https://api.binance.com/sapi/v1/mining/pub/algoList", None, trusting),
    ("https://api.alpaca.markets/v2/nothing", None, trusting),
    ("https://api.binance.com/api/v3/order", f"{order}&recvWindow=60000&signature=1", trusting),
):
    request = urllib.request.Request(url, body and body.encode(), {"X-MBX-APIKEY": "own"})
    with contextlib.suppress(OSError):
        urllib.request.urlopen(request, context=context)
sys.exit("a line of a stack trace\\n" * 50)
"""


def test_an_inconclusive_drill_names_the_obstacles_first(drill_of):
    drill = drill_of(sys.executable, "-c", ISOLATED + MEETS_OBSTACLES)
    report = drill.report(drill.play_all(["halt"]))
    assert report.result == "inconclusive"
    lines = [
        line.split(None, 2)[1:] for line in terminal.explanation(*report.scenarios).split("\n")
    ]
    assert [source for source, _ in lines[:7]] == ["OBSTACLE"] * 6 + ["output"]
    order, alpaca, binance, handshake, silent, name = (text for _, text in lines[:6])
    assert order == "an order was rejected: 400 -1013 Filter failure: LOT_SIZE"
    assert binance.startswith("a request is not supported: 400 -1104 GET /sapi/v1/mining/")
    assert "GET /v2/nothing is not supported" in alpaca
    assert silent.endswith("failed: the program closed the connection")
    assert handshake == "the TLS handshake with stream.binance.com failed: tlsv1 alert unknown ca"
    assert name == "the name prices.invalid does not resolve"


def drill_command(*program, options=()):
    return [*OMS, "drill", "--only", "lost-response", "--dir", BUYERS, *options, "--", *program]


def test_a_whole_drill_needs_no_privilege(tmp_path):
    command = restricted("ordinary-user", *drill_command(*python_buyer(tmp_path)))
    assert subprocess.run(command, cwd=tmp_path, check=False).returncode == 1
    report = json.loads((tmp_path / "drill-report/report.json").read_text())
    assert report["scenarios"][1]["findings"][0]["rule"] == "duplicate-order"


def test_a_whole_drill_without_mounts_is_refused(tmp_path):
    command = restricted("no-mounts", *drill_command(sys.executable, "-c", ISOLATED))
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (3, "")
    assert "`unshare -rnm true` must succeed" in done.stderr


def test_a_whole_drill_that_is_killed_leaves_the_host_unchanged(tmp_path):
    before, note = host_state(), tmp_path / "note"
    program = f'echo "$QUORATE_CA_FILE" > {note}.new; mv {note}.new {note}; exec sleep 600'
    command = drill_command("sh", "-c", program, options=["--share", tmp_path])
    with subprocess.Popen(command, cwd=tmp_path) as drill:
        while not note.exists():
            assert drill.poll() is None
            time.sleep(0.05)
        authority = Path(note.read_text().strip())
        files = [path.read_bytes() for path in authority.parent.rglob("*") if path.is_file()]
        drill.send_signal(signal.SIGKILL)
    assert not any(b"PRIVATE KEY" in content for content in files)
    while authority.parent.exists():
        time.sleep(0.05)
    assert host_state() == before
