"""From the released program to this one, machine by machine while clients trade, and back."""

import subprocess
import sys

import pytest

from oms.client import Client
from oms.local.venue import LocalVenue
from oms.release import installed_version
from tests.support import released
from tests.support.numbering_trader import Trader

pytestmark = [pytest.mark.integration, pytest.mark.before_merge, pytest.mark.timeout(1_800)]
MACHINES = (("n1", "g1"), ("n2", "g2"), ("n3",))
MAKE = (
    "from pathlib import Path; from oms.local.samples import demo_config;"
    "from oms.local.venue import LocalVenue;"
    "config = demo_config(1); LocalVenue.format(Path('venue'), config, gateway_count=2);"
    "print(*(one.password for one in config.users if one.name == 'GUEST'))"
)


@pytest.mark.parametrize("release", released.RELEASES)
def test_each_machine_is_upgraded_while_the_others_trade(release, tmp_path):
    old, new = tmp_path / "old", released.ROOT
    released.build(old, released.RELEASES[release])
    make = [sys.executable, "-c", MAKE]
    environment = {"PYTHONPATH": str(old)}
    password = subprocess.check_output(make, cwd=tmp_path, env=environment, text=True).strip()
    released.oms(old, tmp_path, "up")
    venue = LocalVenue.open(tmp_path / "venue")
    trader = Trader(venue.gateway_addresses, password, tmp_path / "trader.history")
    trader.start()
    try:
        for program in (new, old, new):
            for names in MACHINES:
                for name in names:
                    released.oms(program, tmp_path, "down", name)
                released.oms(program, tmp_path, "up")
                released.oms(program, tmp_path, "cluster", "health", "--exit-when-healthy")
            assert trader.is_alive(), trader.failed
        trader.stop()
        released.oms(new, tmp_path, "down", "history")  # its tables have no way back
        released.oms(new, tmp_path, "up")
        with Client.connect(venue.gateway_addresses, "GUEST", password) as client:
            found = [order.leaves_qty for order in client.open_orders()]
        assert found == list(range(1, trader.acknowledged + 1))
        print(f"{len(found)} orders, the longest wait {trader.longest_s:.2f} s")
        said = released.oms(new, tmp_path, "log", "verify")
        assert said.count("as written") == len(MACHINES)
        assert released.oms(new, tmp_path, "cluster", "status").count(installed_version()) == 3
    finally:
        released.oms(new, tmp_path, "down")
    trader.judge(venue.folder.path)
