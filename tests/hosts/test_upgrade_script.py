"""The ordinary operator follows "Upgrade on several hosts", with units that root has installed."""

import re

import pytest

from tests.hosts.machines import USER
from tests.hosts.test_machines import machines  # noqa: F401  # the fixture
from tests.hosts.test_operator_year import healthy, is_halted
from tests.hosts.test_repairs import deploy, orders_after_one_more, pipe
from tests.integration.test_timetable import ALWAYS_HALTED

pytestmark = [pytest.mark.integration, pytest.mark.timeout(1200)]


def process_ids(venue):
    """Return the main process of each running unit, by host and unit."""
    return {
        (name, unit): host.type(f"systemctl show -P MainPID {unit}")
        for name, host in venue.by_name.items()
        for unit in re.findall(
            r"quorate-\S+", host.type("systemctl list-units --plain --state=running 'quorate-*'")
        )
    }


def test_the_script_restarts_every_process_and_a_rejection_stops_none(machines):  # noqa: F811
    venue, _ = machines
    operator = venue.operator
    deploy(venue)
    venue.follow("Run the trading schedule and the reporting process")
    healthy(venue)
    assert orders_after_one_more(venue.gateways) == 1
    before = process_ids(venue)
    assert len(before) == 9, before

    for command, verb in (("cluster restart", "restart"), ("down --now", "stop")):
        error = operator.type(f"! oms {command} history --data site/operator")
        assert f"`sudo systemctl {verb} quorate-history.service`" in error
    settings = "/var/lib/quorate/f1/gateway.toml"
    venue.gateways.type(f"sed -i '1i lisen = 5' {settings}")
    operator.type("oms cluster restart --steps --cluster site/operator > restart.sh")
    assert "lisen" in operator.type("! sh restart.sh")
    venue.gateways.type(f"sed -i 1d {settings}")
    assert process_ids(venue) == before

    venue.follow("Upgrade on several hosts", "upgrades.md")
    after = process_ids(venue)
    assert after.keys() == before.keys()
    assert not after.items() & before.items()
    assert orders_after_one_more(venue.gateways) == 2

    for options in ("", "--end"):
        pipe(venue, f"cluster keys {options}")
        pipe(venue, "cluster restart --steps")

    (operator.root / "srv/halted.toml").write_text(ALWAYS_HALTED)
    operator.type("sudo systemctl stop quorate-timetable")
    error = operator.type("! oms admin timetable set halted.toml")
    operator.type(re.search(r"`(sudo .+?)`", error)[1])
    operator.type("oms admin timetable set halted.toml")
    venue.until(lambda: is_halted(venue), "the schedule's phase")
    healthy(venue)
    assert operator.type(f"find site ! -user {USER}") == ""
