"""What an operator of three machines does in a year: another address, metrics for a machine that
looks at all, and a machine that boots.

Each is typed as the pages have it, where a real systemd runs the processes. The market
follows a timetable, whose process is killed, too.
"""

import json
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from oms.check.chaos.clients import chaos_config
from tests.hosts.machines import NameServer
from tests.hosts.test_machines import (
    OPERATOR,
    Machines,
    machines,  # noqa: F401  # the fixture
    write_config,
)

pytestmark = [pytest.mark.integration, pytest.mark.timeout(900)]
SITE = Path("srv/site/operator")


def test_another_address_and_a_boot_stop_nobody(
    machines: tuple[Machines, NameServer],  # noqa: F811
) -> None:
    """The files of a service stay its own, and the day goes on by itself."""
    venue, _ = machines
    write_config(venue.operator.root / "srv/venue.toml", chaos_config(1))
    venue.follow("Set up three hosts")
    for number, machine in enumerate([*venue.nodes, venue.gateways], 1):
        cluster = machine.root / "var/lib/quorate/cluster.toml"
        moved = cluster.read_text().replace('"host1"', '"10.77.1.2"')
        assert moved != cluster.read_text()
        cluster.write_text(moved)
        machine.type("export OMS_DATA=/var/lib/quorate")
        if number < 4:
            machine.type("oms node format --metrics 7100")
        if number in {1, 4}:
            doors = "g2 f2" if number == 1 else "g1 f1"
            machine.type(f"oms gateway format {doors} --metrics 7101")
        machine.type("systemctl restart quorate.target")
        healthy(venue)
    strangers = "find /var/lib/quorate ! -user quorate | grep -v ^/var/lib/quorate/lock$ || true"
    assert [one.type(strangers) for one in venue.nodes] == [""] * 3
    seen = [
        target
        for machine in (*venue.nodes, venue.gateways)
        for one in json.loads((machine.root / "var/lib/quorate/metrics.json").read_text())
        for target in one["targets"]
    ]
    assert sorted(seen)[:3] == [f"10.77.1.2:{port}" for port in (7100, 7101, 7102)]
    assert len(seen) == 7
    for target in seen:
        assert "_ready 1" in venue.operator.type(f"curl -sf http://{target}/metrics")

    begin = datetime.now(UTC) + timedelta(minutes=2)
    days = '["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]'
    plan = f'"00:00" = "CONTINUOUS"\n"{begin:%H:%M}" = "HALTED"\n"24:00" = "END"\n'
    (venue.operator.root / "srv/day.toml").write_text(f"weekdays = {days}\n[day]\n{plan}")
    said = venue.operator.type(f"oms admin timetable set day.toml {OPERATOR}")
    assert "oms install-systemd --data /srv/site/operator" in said
    venue.follow("Run the trading schedule and the reporting process")
    healthy(venue)
    timetables = "grep -ls '[.]timetable[.]main' /proc/[0-9]*/cmdline | wc -l"
    assert venue.operator.type(timetables) == "1\n", "the unit replaces the command's process"
    places = json.loads((venue.operator.root / SITE / "metrics.json").read_text())
    assert {one["labels"]["process"] for one in places} >= {"timetable"}
    venue.operator.type("sudo systemctl kill --signal=KILL quorate-timetable quorate-history")
    healthy(venue)
    tables = venue.operator.root / SITE / "history/history.sqlite"
    venue.until(tables.exists, "tables beside the operator's folder")
    assert "yes  the accounts hold exactly" in venue.operator.type(f"oms report check {OPERATOR}")
    venue.operator.lose_power()
    venue.operator.has_power()
    healthy(venue)
    venue.until(lambda: is_halted(venue), "the phase that was due")
    healthy(venue)


def is_halted(venue: Machines) -> bool:
    """The status also names the next scheduled phase, which must not count."""
    status = venue.operator.call_as_user(f"oms cluster status {OPERATOR}")
    return re.search(r"instruments: \d+ HALTED", status) is not None


def healthy(venue: Machines) -> None:
    """Wait until `oms cluster health` prints that the venue is healthy."""
    words = f"oms cluster health --exit-when-healthy --timeout 20 {OPERATOR}"
    venue.until(lambda: venue.operator.call_as_user(words) == "healthy\n", "health")
