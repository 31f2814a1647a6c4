"""Under systemd, a gateway's host serves reports by REST, without the owner's key.

The process `history` runs in the gateway's unit, with that unit's user and restrictions.
"""

import json
import shlex

import pytest

from tests.hosts.test_machines import machines  # noqa: F401  # the fixture
from tests.hosts.test_operator_year import healthy
from tests.life.clients import PASSWORD, write_config

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]
DATA = "/var/lib/quorate"


def request(venue, user, path, body=None):
    curl = "curl -sS --fail --retry 30 --retry-delay 1 --retry-all-errors --stderr curl.log"
    curl += " --cacert site/operator/ca.pem https://host4:9443/v1/"
    login = shlex.quote(json.dumps({"user": user, "password": PASSWORD}))
    token = json.loads(venue.operator.type(f"{curl}tokens --json {login}"))["token"]
    data = f"--json {shlex.quote(json.dumps(body))}" if body else ""
    header = f"-H 'Authorization: Bearer {token}'"
    return json.loads(venue.operator.type(f"{curl}{shlex.quote(path)} {header} {data}"))


def trade_and_report(venue, quantity):
    """Return the quantities of all of the buyer's fills."""
    order = {"client_order_id": f"O{quantity}", "symbol": "ALDER", "price": "900"}
    for user, side in (("BERT", "SELL"), ("ANNA", "BUY")):
        request(venue, user, "orders", order | {"side": side, "order_qty": str(quantity)})
    seq = request(venue, "ANNA", "accounts/ANNA")["seq"]
    report = request(venue, "ANNA", f"reports/fills?min_seq={seq}")
    assert report["missing_days"] == []
    return [float(row["quantity"]) for row in report["rows"]]


def test_reports_survive_a_killed_writer_a_rebuild_and_a_power_cut(machines):  # noqa: F811
    venue, _ = machines
    host = venue.gateways
    write_config(venue.operator.root / "srv/venue.toml")
    host.type(f"export OMS_DATA={DATA}")
    venue.follow("Set up three hosts", options="--gateway h1=host4:9443")
    assert trade_and_report(venue, 1) == [1]

    pid = int(host.type("pgrep -u quorate -f 'oms[.]local[.]companions[.]gateway_history'"))
    assert "quorate-gateway@h1.service" in host.type(f"cat /proc/{pid}/cgroup")
    host.type(f"kill -KILL {pid}")
    assert trade_and_report(venue, 2) == [1, 2]

    host.type("oms report rebuild")
    assert trade_and_report(venue, 3) == [1, 2, 3]

    host.lose_power()
    host.has_power()
    healthy(venue)
    assert trade_and_report(venue, 4) == [1, 2, 3, 4]
    host.type("oms report check")
