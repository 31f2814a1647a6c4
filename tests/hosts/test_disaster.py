"""Three hosts lose two disks under load, and the venue is restored as the manual describes."""

import json
import re
import shutil

import pytest

from oms.check.chaos.clients import chaos_config
from oms.check.log_source import entries
from oms.local.backup.checking import verify
from oms.local.backup.followed import read_entries
from oms.venue.replication.journal_reader import no_progress
from tests.hosts.machines import DATA, give_to_user
from tests.hosts.test_machines import (
    OPERATOR,
    machines,  # noqa: F401  # the fixture
    write_config,
)
from tests.support.booted_machine import PYTHON

pytestmark = [pytest.mark.integration, pytest.mark.timeout(900)]
PAGE = "disaster-recovery.md"


def start_traders(venue):
    venue.traded.mkdir()
    venue.operator.call(
        f"cd /srv; setsid {PYTHON} -m tests.hosts.traders venue.toml traded host4"
        " >traders.log 2>&1 </dev/null &"
    )
    venue.until((venue.traded / "now.json").exists, "traders")


def stop_traders(venue, how):
    (venue.traded / how).touch()
    (venue.traded / "stop").touch()
    venue.until((venue.traded / "seen.json").exists, "the traders' end")
    return json.loads((venue.traded / "seen.json").read_text())


def lose_disk(host):
    host.lose_power()
    host.replace_disk()


def followed_index(venue):
    metrics = venue.operator.call("curl -sf http://127.0.0.1:7210/metrics")
    found = re.search(r"(?m)^quorate_backup_log_index (\d+)", metrics)
    return int(found[1]) if found else 0


def test_two_lost_disks_cost_no_acknowledged_order(machines):  # noqa: F811
    """Once the first disk is lost, every commit needs the node that will survive."""
    venue, _ = machines
    first, second, _survivor = venue.nodes
    write_config(venue.operator.root / "srv/venue.toml", chaos_config(1))
    venue.follow("Set up three hosts")
    start_traders(venue)
    venue.follow("Continuous backup", "backup.md")
    venue.until_traded("a continuous backup")
    venue.operator.type("oms cluster transfer n1")
    lose_disk(first)
    venue.until_traded("one disk lost")
    committed = max(node.get("applied_index") or 0 for node in venue.status()["nodes"])
    venue.until(lambda: followed_index(venue) >= committed, "the backup after a failover")
    lose_disk(second)
    seen = stop_traders(venue, "abandon")
    venue.operator.type("sudo systemctl stop quorate-backup")

    first.has_power()
    second.has_power()
    venue.follow("Recover from the surviving disk", PAGE)
    venue.follow("Restore onto three hosts", PAGE, "--keep-credentials")

    first.type(f"oms log export --data {DATA} --raw --out /srv/log.raw")
    shutil.copy(first.root / "srv/log.raw", venue.operator.root / "srv/log.raw")
    give_to_user(venue.operator.root / "srv/log.raw")
    give_to_user(venue.traded)
    verdict = json.loads(venue.operator.type("oms check traded log.raw --json"))
    assert verdict["acknowledged"] >= seen["acknowledged"] > 0
    followed = verify(venue.operator.root / "srv/backup.earlier", no_progress)
    later = [(one.log_index, one.batch) for one in read_entries(*followed[:3])]
    assert later[-1][0] >= committed
    restored = dict(entries(first.root / "var/lib/quorate/n1"))
    assert [(index, restored[index]) for index, _ in later] == later

    venue.traded.rename(venue.traded.with_name("traded-before"))
    start_traders(venue)
    venue.operator.call_as_user(f"oms cluster transfer n1 {OPERATOR}")
    first.lose_power()
    venue.until_traded("the restored venue without its leader")
    seen = stop_traders(venue, "stop")
    assert seen["unsettled"] == 0
    assert seen["acknowledged"] > 0
