"""`oms run-bot`: a bot as it is trades on the venue, and cannot reach anybody else."""

import hmac
import os
import signal
import socket
import subprocess
import sys
import time
from contextlib import suppress

import psutil
import pytest

from oms.admin.requests import NodeRequests
from oms.admin.samples import GUEST
from oms.admin.session import AdminSession
from oms.cli.run_bot import own_key
from oms.errors import InvalidArgument, InvalidConfiguration, QuorateError
from oms.testvenue.bots import launch
from pytest_quorate.bot import BotFailed
from tests.support.http_client import fetch

pytestmark = pytest.mark.integration

# Stands in for an SDK: one address is known, the other one came with a newer version.
SDK = """
class Exchange:
    id = "binance"
    def __init__(self, config={}):
        self.urls = {"api": {"public": "https://exchange.invalid/api/v3"}}
        self.apiKey = config["apiKey"]
"""
BOT = """
import os, sys, urllib.request, socket
from ccxt.base.exchange import Exchange
exchange = Exchange({"apiKey": "of a live account"})
assert exchange.apiKey == os.environ["QUORATE_KEY_ID"]
print(urllib.request.urlopen(exchange.urls["api"]["public"] + "/time").read().decode())
try:
    socket.create_connection(("127.0.0.1", int(sys.argv[1])))
except ConnectionRefusedError:
    sys.exit(7)
"""


def can_have_networks() -> bool:
    return not subprocess.call("unshare -rnm true", shell=True, stderr=subprocess.DEVNULL)


needs_namespaces = pytest.mark.skipif(
    not can_have_networks(), reason="this system gives users no namespaces"
)


@needs_namespaces
def test_a_bot_finds_the_venue_and_nobody_else(venue, tmp_path) -> None:
    (tmp_path / "ccxt/base").mkdir(parents=True)
    (tmp_path / "ccxt/base/exchange.py").write_text(SDK)
    with socket.create_server(("127.0.0.1", 0)) as live:
        live.setblocking(False)
        run = [sys.executable, "-m", "oms.cli.main", "run-bot", "--data", str(venue.folder.path)]
        bot = ["--as", GUEST, "--", sys.executable, "-c", BOT, str(live.getsockname()[1])]
        env = os.environ | {"PYTHONPATH": str(tmp_path)}
        done = subprocess.run([*run, *bot], env=env, capture_output=True, text=True, check=False)
        assert done.returncode == 7, done.stderr
        assert '{"serverTime":' in done.stdout
        with pytest.raises(BlockingIOError):
            live.accept()


@needs_namespaces
def test_a_bots_files_are_kept_with_the_venue(venue, venue_admin, tmp_path) -> None:
    for name in "trades", "log":
        (tmp_path / name).write_text("live\n")
    run = [sys.executable, "-m", "oms.cli.main", "run-bot", "--data", venue.folder.path]
    bot = ["--as", "guest", "--share", "log", "--", "sh", "-c", "echo paper | tee -a ~/trades log"]
    env = os.environ | {"HOME": str(tmp_path)}
    for _ in range(2):
        done = subprocess.run([*run, *bot], env=env, cwd=tmp_path, capture_output=True, check=True)
    venue_admin("user", "api-key", "remove", own_key(venue.folder.path, GUEST)[0])
    kept = venue.folder.path / "bots/GUEST/files"
    assert f"the bot writes to a private copy in {kept}\n" in done.stderr.decode()
    assert (tmp_path / "trades").read_text() == "live\n"
    for path in tmp_path / "log", kept / tmp_path.relative_to("/") / "trades":
        assert path.read_text() == "live\npaper\npaper\n"


@needs_namespaces
def test_a_restarted_bot_of_the_fixture_continues_its_own_copy(venue_bot, tmp_path) -> None:
    def start(name, **options):
        script = f"printf {name} >> state; echo state $(cat state); exec sleep 600"
        bot = venue_bot("sh", "-c", script, cwd=tmp_path, **options)
        return bot, bot.wait_for("state").split()[1]

    bots, states = zip(start("a"), start("b"), strict=True)
    for bot in bots:
        bot.kill()
    assert [*states, start("b")[1], start("c")[1]] == ["a", "b", "bb", "ac"]
    assert not (tmp_path / "state").exists()
    start("d", share=[tmp_path])
    assert (tmp_path / "state").read_text() == "d"


def becomes(venue, status: int, key_id: str, secret: str) -> bytes:
    """What a key is answered, once it is answered so."""
    host, port = venue.addresses_of("http")[0]
    while True:
        text = f"timestamp={time.time_ns() // 1_000_000}"
        text += "&signature=" + hmac.new(secret.encode(), text.encode(), "sha256").hexdigest()
        url = f"http://{host}:{port}/binance/api/v3/account?{text}"
        answer = fetch(url, headers={"X-MBX-APIKEY": key_id})
        said = answer.content
        if answer.status == status:
            return said
        time.sleep(0.05)


def test_a_key_holds_until_it_is_removed_and_its_secret_is_in_no_file(venue, venue_admin) -> None:
    *_, key_id, _, secret = venue_admin("user", "api-key", "add", GUEST).split()
    assert b'"canTrade":true' in becomes(venue, 200, key_id, secret)
    for path in venue.folder.path.rglob("*"):
        assert not path.is_file() or secret.encode() not in path.read_bytes()
    venue_admin("user", "api-key", "remove", key_id)
    assert b'"code":-2015' in becomes(venue, 401, key_id, secret)


def test_keys_of_an_older_file_hold_until_it_is_gone(venue, venue_admin) -> None:
    """What secrets are made of is changed by a file with the next number, without a stop."""

    def add() -> tuple[str, str]:
        *_, key_id, _, secret = venue_admin("user", "api-key", "add", GUEST).split()
        return key_id, secret

    old = add()
    file = max(venue.folder.keys.glob("api-keys.*"), key=lambda one: int(one.suffix[1:]))
    next_file = file.with_suffix(f".{int(file.suffix[1:]) + 1}")
    next_file.write_bytes(os.urandom(32))
    new = add()
    for key in (old, new):
        becomes(venue, 200, *key)
    aside = file.rename(file.with_name("aside"))
    assert file.name.encode() in becomes(venue, 503, *old)
    becomes(venue, 200, *new)
    aside.rename(file)
    becomes(venue, 200, *old)
    for key_id, _ in (old, new):
        venue_admin("user", "api-key", "remove", key_id)


def test_a_first_start_waits_for_other_administrators(venue, venue_admin, monkeypatch) -> None:
    """Several bots are started at once, each for a login that has no key yet."""
    login, others = AdminSession.login, iter(range(3))

    def logged_in_and_out(session: AdminSession) -> None:
        login(session)
        for _ in others:  # another one logs in before this one's command
            with NodeRequests(venue.nodes, venue.keys) as requests:
                login(AdminSession(requests))
            break

    monkeypatch.setattr(AdminSession, "login", logged_in_and_out)
    key_id, _ = own_key(venue.folder.path, GUEST)
    assert next(others, None) is None
    assert key_id in venue_admin("user", "keys", GUEST)
    assert own_key(venue.folder.path, GUEST)[0] == key_id
    venue_admin("user", "api-key", "remove", key_id)


def test_connections_that_a_bot_leaves_open_end_without_a_word(caplog) -> None:
    with socket.create_server(("127.0.0.1", 0)) as gateway:
        door = socket.create_server(("127.0.0.1", 0))
        with socket.create_connection(door.getsockname()):

            class Bot:
                def wait(self) -> int:
                    """Over when its connection has been passed on."""
                    self.passed_on = gateway.accept()
                    return 3

            bot = Bot()
            assert launch.Launched(bot, {door: [gateway.getsockname()]}, "id").forward() == 3
            bot.passed_on[0].close()
    assert not caplog.records


FIX_LOGON = """
import os, signal, socket, time
from oms.wire.fix import encode
given = {name.removeprefix(b"QUORATE_FIX"): value for name, value in os.environb.items()}
host, port = given[b""].decode().split(":")
assert f"SocketConnectPort={port}" in open(given[b"_SETTINGS"]).read()
now = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime()).encode()
fields = {b"35": b"A", b"34": b"1", b"49": given[b"_SENDER"], b"56": given[b"_TARGET"], b"52": now}
fields |= {b"98": b"0", b"108": b"30", b"141": b"Y", b"554": given[b"_PASSWORD"]}
link = socket.create_connection((host, int(port)))
link.sendall(encode(b"FIX.4.4", fields.items()))
print(link.recv(1000).split(b"\\x01")[2].decode(), flush=True)
os.kill(os.getpid(), signal.SIGKILL)
"""


@needs_namespaces
def test_a_fix_program_logs_on_and_its_death_is_reported_as_by_a_shell(
    venue, venue_logins, venue_admin
):
    done = subprocess.run(
        [sys.executable, "-m", "oms.cli.main", "run-bot", "--data", venue.folder.path,
         "--as", GUEST, "--", sys.executable, "-c", FIX_LOGON],
        env=os.environ | {"QUORATE_FIX_PASSWORD": venue_logins[GUEST]},
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    venue_admin("user", "api-key", "remove", own_key(venue.folder.path, GUEST)[0])
    assert (done.returncode, done.stdout.splitlines()[-1:]) == (137, ["35=A"]), done.stderr


def test_without_such_a_network_the_bot_is_not_started(monkeypatch, tmp_path) -> None:
    began = tmp_path / "began"
    text = (launch._HERE / "inside.py").read_text()
    flag = "_CLONE_NEWNET: Final = 0x40000000"
    assert flag in text
    (tmp_path / "inside.py").write_text(text.replace(flag, "_CLONE_NEWNET: Final = 1"))
    monkeypatch.setattr(launch, "_HERE", tmp_path)
    with pytest.raises(InvalidConfiguration, match="cannot create a network namespace"):
        launch.run(["touch", str(began)], [("127.0.0.1", 9)], ("id", "secret"))
    assert not began.exists()


ACCOUNT_READER = """
import os, socket, sys, time, urllib.request
headers = {
    "APCA-API-KEY-ID": os.environ["QUORATE_KEY_ID"],
    "APCA-API-SECRET-KEY": os.environ["QUORATE_SECRET"],
}
url = f"http://{os.environ['QUORATE_VENUE']}/alpaca/v2/account"
print("status", urllib.request.urlopen(urllib.request.Request(url, headers=headers)).status)
try:
    socket.create_connection(("127.0.0.1", int(sys.argv[1])))
except ConnectionRefusedError:
    print("status isolated", file=sys.stderr)
time.sleep(600)
"""


@needs_namespaces
def test_the_fixture_starts_an_isolated_bot_with_a_key(venue_bot) -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        bot = venue_bot(sys.executable, "-c", ACCOUNT_READER, str(other.getsockname()[1]))
        assert [bot.wait_for("status"), bot.wait_for("status")] == ["status 200", "status isolated"]
    with pytest.raises(BotFailed, match=r"(?s)did not print 'status' within 0.01 s.*status 200"):
        bot.wait_for("status", timeout=0.01)
    with pytest.raises(BotFailed, match="did not exit"):
        bot.wait(timeout=0.01)
    assert bot.stop() == -signal.SIGTERM
    with pytest.raises(BotFailed, match="exited without printing 'status'"):
        bot.wait_for("status")


@needs_namespaces
def test_killing_a_bot_ends_the_processes_that_it_started(venue_bot, tmp_path) -> None:
    bot = venue_bot("sh", "-c", "pwd -P; sleep 600 & echo child $!; wait", cwd=tmp_path)
    child = psutil.Process(int(bot.wait_for("child").split()[1]))
    bot.kill()
    assert (bot.wait(), bot.lines[0]) == (-signal.SIGKILL, str(tmp_path.resolve()))
    with suppress(psutil.NoSuchProcess):
        while child.status() != psutil.STATUS_ZOMBIE:
            time.sleep(0.01)
    assert venue_bot("true", user="guest").key_id == bot.key_id


@needs_namespaces
def test_the_fixture_reports_a_bot_that_cannot_start(venue_bot) -> None:
    with pytest.raises(InvalidArgument, match="cannot run 'no-such-program'"):
        venue_bot("no-such-program")
    with pytest.raises(QuorateError, match="NOBODY"):
        venue_bot("true", user="NOBODY")
    with pytest.raises(InvalidConfiguration, match="no HTTP gateway"):
        launch.start(["true"], [], ("id", "secret"))


@needs_namespaces
def test_a_bot_of_the_fixture_has_no_terminal_width_to_wrap_its_lines_at(venue_bot, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("LINES", "24")
    program = "import shutil; print('size', *shutil.get_terminal_size((1, 2)))"
    assert venue_bot(sys.executable, "-c", program).wait_for("size") == "size 1 2"


@needs_namespaces
def test_a_bot_does_not_inherit_the_signals_that_python_ignores(venue_bot) -> None:
    assert venue_bot("sh", "-c", "kill -PIPE $$").wait() == -signal.SIGPIPE
