"""A trip on a running venue appears in the metrics and the logs, and a reset clears it."""

import json
import re
import time

import pytest

from oms.cli.log.events import EventFilter, Form, events
from tests.support.prometheus import get, values

pytestmark = pytest.mark.integration

WITHIN_S = 20
TRIPS = 'quorate_account_trips_total{limit="value"}'


def test_a_trip_is_shown_with_its_figures(venue, venue_client, venue_admin, capsys):
    venue_admin("set-risk", "--account", "GST", "--max-day-value", "10.25")
    client = venue_client()
    client.enter("ALDER", "BUY", 1, "108.25").outcome(timeout=WITHIN_S)
    assert client.enter("ALDER", "SELL", 1, "108.25").wait(timeout=WITHIN_S).name == "FILLED"
    figures = "traded value 216.50, limit 10.25"

    node_id = venue.nodes[0].node_id
    log_file = venue.folder.logs / f"{node_id}.log"
    *_, address = re.findall(r'"event":"metrics","address":"([^"]+)"', log_file.read_text())
    deadline = time.monotonic() + WITHIN_S
    while not (found := values(get(address, "/metrics")[1]))[TRIPS]:
        assert time.monotonic() < deadline, "the node has not counted the trip"
        time.sleep(0.05)
    assert found['quorate_last_trip_used{limit="value"}'] == 216.5
    assert found['quorate_last_trip_limit{limit="value"}'] == 10.25

    capsys.readouterr()
    assert events(venue.folder.path, node_id, EventFilter(account="GST"), Form.TEXT) == 0
    lines = [" ".join(line.split()[1:]) for line in capsys.readouterr().out.splitlines()]
    assert f"GST tripped DAY_LIMIT {figures}" in lines
    logged = log_file.read_text().splitlines()
    assert any("account_tripped" in line and figures in line for line in logged)

    venue.reset()
    day = json.loads(venue_admin("show", "account", "GST", "--json"))["day_limits"]
    assert [name for name, value in day.items() if value] == ["day_loss_from_close"]
