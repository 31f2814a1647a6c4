"""After a restore, no client can mistake the new history for the one that was lost."""

import contextlib
import json
import re
import socket
import sqlite3
import subprocess
import sys
import time

import pytest

from oms.admin.requests import NodeRequests, RequestForbidden
from oms.admin.samples import demo_config
from oms.client import Client, LoginRejected, PriceUnits, VenueRestored
from oms.datadir.saved_passwords import passwords_after_restore
from oms.lab.day_clock import DayClock
from oms.local.backup.checking import verify
from oms.local.backup.followed import read_end
from oms.local.backup.kept import files_below, read_backup
from oms.local.venue import LocalVenue
from oms.messages import link, views
from oms.messages.commands import Login
from oms.messages.enums import Phase, Protocol
from oms.messages.rule_versions import RULES_SERVED
from oms.venue.history.store import tables_of
from oms.venue.replication.journal_reader import no_progress
from oms.venue.timetable.first_schedule import schedule_files
from oms.wire import soupbin
from oms.wire.fix_values import write_time
from oms.wire.transport import keys
from tests.integration.test_backup import opened, run
from tests.support import released
from tests.support.days import roll
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch
from tests.support.oms_command import oms_here

pytestmark = [pytest.mark.integration, pytest.mark.timeout(300)]
CONFIG = demo_config(1)
PASSWORDS = {user.name: user.password for user in CONFIG.users}
OTHER = next(name for name in PASSWORDS if name != "GUEST")


def address(venue, protocol):
    return venue.addresses_of(protocol)[0]


def directory(venue):
    return venue.requests().ask(venue.leader(), link.GetDirectory(), views.Directory, 60)


def soup_login(venue, protocol, session=b"", sequence=1):
    """The session name of the Login Accepted, or None if the login is rejected."""
    request = soupbin.LoginRequest(b"GUEST", PASSWORDS["GUEST"].encode(), session, sequence)
    with socket.create_connection(address(venue, protocol), 60) as connection:
        connection.sendall(soupbin.login_request(request))
        splitter = soupbin.FrameSplitter()
        while data := connection.recv(4096):
            for frame in splitter.feed(data):
                if frame[0] == soupbin.LOGIN_ACCEPTED:
                    return soupbin.parse_login_accepted(frame).session
                if frame[0] == soupbin.LOGIN_REJECTED:
                    return None
    raise AssertionError("the gateway has not responded")


def fix_trade(venue, fix, name):
    """Buy by FIX from a resting OUCH order, and return every ID in the two reports."""
    with Client.connect(venue.gateway_addresses, OTHER, PASSWORDS[OTHER]) as seller:
        price = directory(venue).instruments[0].reference_price
        seller.enter("ALDER", "SELL", 1, PriceUnits(price)).outcome(timeout=60)
        fix.send(
            b"D", (b"11", name), (b"55", b"ALDER"), (b"54", b"1"), (b"38", b"1"), (b"40", b"2"),
            (b"44", b"%.2f" % (price / 10_000)), (b"60", write_time(time.time_ns())),
        )  # fmt: skip
        accepted, filled = fix.next(), fix.next()
    assert (accepted[b"150"], filled[b"150"]) == (b"0", b"F")
    return {"order": accepted[b"37"], "report": accepted[b"17"], "fill": filled[b"17"]}


def get(venue, path):
    host, port = address(venue, "http")
    return fetch(f"http://{host}:{port}{path}").ok().json()


def test_clients_notice_a_restore_and_no_id_is_used_twice(tmp_path):
    backup = tmp_path / "backup"
    with LocalVenue.temporary(CONFIG, node_count=1, others=["fix", "http", "itch"]) as lost:
        fix = FixClient(address(lost, "fix"), "GUEST", PASSWORDS["GUEST"])
        fix.log_on()
        kept_ids = fix_trade(lost, fix, b"kept")
        run("backup", str(backup), "--data", str(lost.folder.path))
        lost_ids = fix_trade(lost, fix, b"lost")
        sessions = {protocol: soup_login(lost, protocol) for protocol in ("binary", "itch")}
        client = Client.connect(lost.gateway_addresses, "GUEST", PASSWORDS["GUEST"])
        assert get(lost, "/v1/cluster")["history"] == 0
    data = tmp_path / "restored"
    printed = run("up", "--from", str(backup), "--data", str(data), "--keep-credentials")
    with LocalVenue.open(data) as venue, client:
        run("admin", "reopen", "--data", str(data))
        history = re.search(r"history number (\d\d)", printed)[1]
        assert get(venue, "/v1/cluster")["history"] == int(history)
        with pytest.raises(VenueRestored):
            client.enter("ALDER", "BUY", 1, "1.00").outcome(timeout=60)
        for protocol, old in sessions.items():
            assert soup_login(venue, protocol, old, 2) is None
            new = soup_login(venue, protocol)
            assert new == old[:8] + history.encode()
            assert soup_login(venue, protocol, new, 2) == new

        logon = fix.log_on()
        assert (logon[b"35"], logon[b"34"]) == (b"A", b"1")
        fix.close()
        until(
            lambda: (
                not any(
                    one.is_logged_in
                    for one in directory(venue).sessions
                    if one.protocol == Protocol.FIX
                )
            ),
            "the logout",
        )
        fix.number = 1
        assert fix.log_on((b"141", b"Y"))[b"35"] == b"A"
        assert b"REPORTS_MISSING" in b" ".join(fix.next().values())
        new_ids = fix_trade(venue, fix, b"new")
        for kind, new_id in new_ids.items():
            assert int(new_id.split(b"-")[0]) > 10**14 > int(lost_ids[kind].split(b"-")[0])
        fix.send(b"2", (b"7", b"3"), (b"16", b"4"))
        assert [fix.next()[b"17"] for _ in range(2)] == [new_ids["report"], new_ids["fill"]]
        fix.close()
        logged = run("fix", "log", "GUEST", "--data", str(data))
        assert all(f"ExecID={one['report'].decode()}," in logged for one in (kept_ids, new_ids))

        old_match, new_match = (ids["fill"].split(b"-")[0].decode() for ids in (kept_ids, new_ids))
        assert oms_here("admin", "bust", old_match, "--data", str(data), environment={}).returncode
        run("admin", "bust", new_match, "--data", str(data))
        assert f"history {history}" in run("log", "events", "--data", str(data))
        date = roll(venue)
        assert soup_login(venue, "binary", date.encode()) is None
        assert soup_login(venue, "binary") == f"{date}{history}".encode()
        assert "no  " not in run("report", "check", "--data", str(data))
        with contextlib.closing(sqlite3.connect(tables_of(data))) as tables:
            assert ("RESTORE",) in tables.execute("SELECT command FROM admin").fetchall()
        assert ": intact;" in run("log", "verify", "--data", str(data))


def admin(venue, *words):
    return run("admin", *map(str, words), "--data", str(venue.folder.path))


def api_status(venue, printed):
    """The HTTP status for the API key that `oms admin user api-key add` has printed."""
    key, secret = (re.search(rf"(?m)^{one}\s+(\S+)", printed)[1] for one in ("key id", "secret"))
    host, port = address(venue, "http")
    headers = {"APCA-API-KEY-ID": key, "APCA-API-SECRET-KEY": secret}
    return fetch(f"http://{host}:{port}/alpaca/v2/account", headers=headers).status


def phases(venue):
    return [Phase(one.phase).name for one in directory(venue).instruments[:4]]


def test_a_restored_venue_is_halted_and_has_no_credential_of_the_backup(tmp_path):
    backup, data = tmp_path / "backup", tmp_path / "restored"
    symbols = [one.symbol for one in CONFIG.instruments]
    with LocalVenue.temporary(CONFIG, node_count=1, others=["http"]) as lost:
        api_key = admin(lost, "user", "api-key", "add", "GUEST")
        admin(lost, "feed-key", "GUEST", "--out", tmp_path / "feed")
        admin(lost, "backup-key", "--out", tmp_path / "key")
        exact = lost.administrator.set_password("GUEST").password
        admin(lost, "user", "disable", OTHER)
        admin(lost, "phase", symbols[1], "HALTED")
        admin(lost, "phase", symbols[2], "CLOSING_AUCTION")
        assert api_status(lost, api_key) == 200
        refused = oms_here("admin", "reopen", "--data", str(lost.folder.path), environment={})
        assert "not restored from a backup" in refused.stderr
        for name, content in schedule_files(CONFIG, is_test=False).items():
            (lost.folder.path / name).write_bytes(content)
        run("backup", str(backup), "--data", str(lost.folder.path))
        before, secret = directory(lost), (lost.keys / "api-keys.1").read_bytes()
    printed = run("up", "--from", str(backup), "--data", str(data))
    file = data / "new-passwords.txt"
    assert (str(file) in printed, file.stat().st_mode & 0o777) == (True, 0o600)
    passwords = passwords_after_restore(data)
    assert passwords.keys() == PASSWORDS.keys()
    with LocalVenue.open(data) as venue:
        assert phases(venue) == ["HALTED"] * 4
        old, new = (
            {one.verifier for user in found.users for one in user.credentials}
            for found in (before, directory(venue))
        )
        assert not old & new
        assert secret not in {path.read_bytes() for path in venue.keys.iterdir()}
        assert api_status(venue, api_key) == 401
        assert api_status(venue, admin(venue, "user", "api-key", "add", "GUEST")) == 200
        for user, password in (("GUEST", exact), (OTHER, passwords[OTHER])):
            with pytest.raises(LoginRejected):
                Client.connect(venue.gateway_addresses, user, password)
        Client.connect(venue.gateway_addresses, "GUEST", passwords["GUEST"]).close()

        admin(venue, "phase", symbols[3], "HALTED")
        venue.kill("n1")
        venue.restart("n1")
        record = (data / "reopen.toml").read_bytes()
        assert "is suspended" in admin(venue, "timetable", "show")
        admin(venue, "reopen")
        assert "is suspended" not in admin(venue, "timetable", "show")
        assert phases(venue) == ["CONTINUOUS", "HALTED", "CLOSING_AUCTION", "HALTED"]
        admin(venue, "phase", symbols[0], "HALTED")
        assert "nothing was changed" in admin(venue, "reopen")
        (data / "reopen.toml").write_bytes(record)  # An interrupted run leaves the file.
        admin(venue, "reopen")
        assert phases(venue) == ["HALTED", "HALTED", "CLOSING_AUCTION", "HALTED"]
        admin(venue, "phase", "all", "CONTINUOUS")
        assert phases(venue) == ["HALTED", "HALTED", "CONTINUOUS", "HALTED"]
        health = oms_here("cluster", "health", "--data", str(data), environment={}).stderr
        assert f"still halted in {symbols[0]}, {symbols[1]}, {symbols[3]};" in health


def until(is_so, what):
    deadline = time.monotonic() + 120
    while not is_so():
        assert time.monotonic() < deadline, what
        time.sleep(0.05)


def test_a_followed_backup_continues_through_a_failover_and_a_new_day(tmp_path):
    backup, key = tmp_path / "backup", tmp_path / "key"
    with LocalVenue.temporary(CONFIG) as venue:
        data = str(venue.folder.path)
        run("backup", str(backup), "--data", data)
        revoke = run("admin", "backup-key", "--out", str(key), "--data", data).split(": oms ")[-1]
        with NodeRequests(venue.nodes, key, keys.Role.LOGIN, identity=b"x" * 16) as reader:
            for request in (
                link.Submit(Login(1, 1, 0)),
                link.CreateSnapshot(),
                link.GetDirectory(),
            ):
                with pytest.raises(RequestForbidden):
                    reader.ask("n1", request, views.Directory, 60)
        run("admin", "feed-key", "GUEST", "--out", str(tmp_path / "feed"), "--data", data)
        with (
            NodeRequests(
                venue.nodes, tmp_path / "feed", keys.Role.LOGIN, identity=b"y" * 16
            ) as feed,
            pytest.raises(RequestForbidden),
        ):
            feed.ask(venue.leader(), link.ReplayLog(1), link.Entries, 60)
        command = [sys.executable, "-m", "oms.cli.main", "backup", backup, "--follow", "--key", key]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as follower:
            try:
                leader = venue.leader()
                venue.kill(leader)
                venue.restart(leader)
                until(lambda: read_backup(backup).is_followed, "the follower starts")
                first_day_ns = time.time_ns()
                date = roll(venue)
                with Client.connect(venue.gateway_addresses, "GUEST", PASSWORDS["GUEST"]) as client:
                    client.enter("ALDER", "BUY", 11, "1.00").outcome(timeout=60)
                last = venue.wait_equal()[0].applied_index
                until(lambda: read_end(backup, read_backup(backup)).log_index >= last, "the order")
                assert "the backup is intact" in run("backup", "--verify", str(backup))
                run(*revoke.split(), "--data", data)
                assert "the key has been revoked" in follower.communicate(timeout=60)[1]
            finally:
                follower.kill()
    verified = verify(backup, no_progress)
    assert verified.day_began_ns > first_day_ns
    midnight_ns = verified.engine.directory().midnight_ns
    too_early = DayClock(midnight_ns, "UTC").text(max(first_day_ns, midnight_ns))
    words = "up", "--from", str(backup), "--at", too_early, "--data", str(tmp_path / "early")
    assert oms_here(*words, environment={}).returncode == 1
    assert not (tmp_path / "early").exists()
    with opened(backup, tmp_path / "restored") as restored:
        data = str(restored.folder.path)
        assert str(directory(restored).trading_date) == date
        assert "1.00" in run("admin", "show", "orders", "GUEST", "--data", data)
        assert run("log", "verify", "--data", data).count(": intact;") == 3
        assert len(list((restored.folder.path / "n3/archive").glob("*/events.log"))) == 1


@pytest.mark.timeout(released.BUILD_S + 300)
def test_a_backup_of_0_28_0_is_restored_and_left_unchanged(tmp_path):
    old, backup = released.tree_of("0.28.0"), tmp_path / "backup"
    try:
        released.oms(old, tmp_path, "up", "--nodes", "1", "--no-projector")
        for words in ("deposit GST 1234.56", "day end", "day start", "phase all CONTINUOUS"):
            released.oms(old, tmp_path, "admin", *words.split())
        account = json.loads(
            released.oms(old, tmp_path, "admin", "show", "account", "GST", "--json")
        )
        released.oms(old, tmp_path, "backup", str(backup))
    finally:
        released.oms(old, tmp_path, "down")
    before = {path: path.read_bytes() for path in files_below(backup)}
    data = str(tmp_path / "restored")
    run("up", "--from", str(backup), "--data", data)
    with LocalVenue.open(data) as venue:
        assert {one.phase for one in directory(venue).instruments} == {Phase.HALTED}
        run("admin", "reopen", "--data", data)
        assert {one.phase for one in directory(venue).instruments} == {Phase.CONTINUOUS}
        assert (directory(venue).rule_version, directory(venue).history > 0) == (RULES_SERVED, True)
        restored = json.loads(run("admin", "show", "account", "GST", "--json", "--data", data))
        assert restored["cash"] == account["cash"]
        assert "no  " not in run("report", "check", "--data", data)
    assert {path: path.read_bytes() for path in files_below(backup)} == before
