"""A venue of `oms up` moves from 0.39.0 on Python 3.11 to this environment, and back.

The steps are those of docs/upgrades.md, Move to a new Python environment. A client trades
throughout, and a continuous backup and an export to PostgreSQL follow the venue.
tests/hosts/test_new_python_services.py has the same steps under systemd.
"""

import contextlib
import subprocess
from collections.abc import Iterator
from pathlib import Path

import psutil
import psycopg
import pytest

from oms.client import Client
from oms.local.backup.followed import read_end
from oms.local.backup.kept import read_backup
from oms.runtime.release import installed_version
from tests.integration.test_upgrade import NEW, OWNER, Upgrade, enter_long_lived_orders
from tests.support import postgres, released
from tests.support.numbering_trader import Trader
from tests.support.operated_venue import wait_for

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(1_800),
    pytest.mark.skipif(postgres.programs() is None, reason=postgres.MISSING),
]
RELEASE = "0.39.0"
PATIENCE_S = 120


def test_a_venue_moves_to_this_python_and_back_while_it_trades(tmp_path: Path) -> None:
    upgrade = Upgrade(released.tree_of(RELEASE), tmp_path)
    venue, old = upgrade.venue, upgrade.old
    with contextlib.ExitStack() as ends:
        dsn = ends.enter_context(postgres.running_server()).new_database()
        ends.enter_context(contextlib.closing(venue))
        ends.callback(upgrade.oms, NEW, "down")
        upgrade.oms(old, "up")
        orders = enter_long_lived_orders(upgrade)
        upgrade.oms(old, "admin", "backup-key", "--out", "key")
        upgrade.oms(old, "backup", "backup")
        trader = Trader(venue.gateway_addresses, upgrade.guest_password, tmp_path / "history")
        trader.start()
        followers = ends.enter_context(contextlib.ExitStack())
        followers.enter_context(following(old, tmp_path, dsn))
        check_followers(upgrade, dsn)

        for tree, version in (NEW, installed_version()), (old, RELEASE), (NEW, installed_version()):
            acknowledged = trader.acknowledged
            upgrade.oms(tree, "cluster", "restart")
            assert trader.acknowledged > acknowledged
            assert set(upgrade.releases().values()) == {version}
            interpreters = {psutil.Process(pid).cmdline()[0] for pid in venue.pids().values()}
            assert interpreters == {released.python_of(tree)}
            check_followers(upgrade, dsn)  # They still run the other release.
            followers.close()
            followers.enter_context(following(tree, tmp_path, dsn))
            check_followers(upgrade, dsn)
            assert upgrade.open_orders() == orders
            upgrade.oms(tree, "report", "check")
            assert "the backup is intact" in upgrade.oms(tree, "backup", "--verify", "backup")

        trader.stop()
        print(f"{trader.acknowledged} orders, the longest wait {trader.longest_s:.2f} s")
        with Client.connect(venue.gateway_addresses, "GUEST", upgrade.guest_password) as client:
            found = [order.leaves_qty for order in client.open_orders()]
        assert found == list(range(1, trader.acknowledged + 1))
        assert upgrade.oms(NEW, "log", "verify").count(": intact;") == len(venue.nodes)
    trader.judge(venue.folder.path)


@contextlib.contextmanager
def following(tree: Path, folder: Path, dsn: str) -> Iterator[None]:
    """Run a release's continuous backup and exporter, neither of which may exit by itself."""
    commands = "backup backup --follow --key key", f"report export --follow --to {dsn}"
    with contextlib.ExitStack() as ends:
        processes = []
        for words in commands:
            command = released.oms_command(tree, *words.split())
            process = subprocess.Popen(command, cwd=folder, env=released.environment(tree, folder))
            processes.append(ends.enter_context(process))
            ends.callback(process.terminate)
        yield
        assert [process.poll() for process in processes] == [None, None]


def check_followers(upgrade: Upgrade, dsn: str) -> None:
    """Wait until the export and the backup contain everything up to a new order."""
    with Client.connect(upgrade.venue.gateway_addresses, OWNER, upgrade.password) as client:
        client.enter("ALDER", "BUY", 1, "100", tif="IOC").outcome(timeout=60)
    index = max(one.applied_index for one in upgrade.venue.statuses().values() if one)
    wait_for(lambda: exported_index(dsn) >= index, PATIENCE_S)
    backup = upgrade.venue.folder.path.with_name("backup")
    wait_for(lambda: read_end(backup, read_backup(backup)).log_index >= index, PATIENCE_S)


def exported_index(dsn: str) -> int:
    try:
        return postgres.query(dsn, "SELECT log_index FROM quorate.progress")[0][0]
    except psycopg.errors.UndefinedTable:  # The first exporter has not yet created the schema.
        return 0
