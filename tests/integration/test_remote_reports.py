"""Acts in the reports, the log's tools and a backup of a real venue, with the manual's example."""

import json

import msgspec
import pytest

from oms.config import UserConfig
from oms.local.venue import LocalVenue
from tests.integration.test_backup import opened, run
from tests.integration.test_remote_administration import CONFIG, settled, urls
from tests.support.controlled import Caller
from tests.support.page_examples import shown_text

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

AUDITOR = UserConfig(name="AUDREY", participant="NORTH", password="secret", role="read")
ORDER = {"symbol": "OAK", "side": "BUY", "price": "99", "order_qty": "10"}


def log_in(venue, user):
    return Caller(venue.addresses_of("http")[0]).log_in(user, "secret")


def audited(venue, name, **parameters):
    """All rows of a report, which the function in the manual reads."""
    example = {}
    exec(shown_text("docs/reports.md", "Reports by REST", "python"), example)
    token = log_in(venue, "AUDREY").token
    return list(example["report"](urls(venue)[0], token, name, limit=4, **parameters))


def acts_of(rows):
    return [(row["description"], row["result"]) for row in rows if row["author"] == "ADA"]


def test_acts_are_reported_after_a_failover_a_rebuild_and_a_restore(tmp_path):
    config = msgspec.structs.replace(CONFIG, users=[*CONFIG.users, AUDITOR])
    with LocalVenue.temporary(config, gateway_count=0, others=["http"], administers=True) as venue:
        data, token = ("--data", str(venue.folder.path)), log_in(venue, "ADA").token

        def administer(name, **body):
            settled(urls(venue)[0], f"/v1/admin/{name}", body, token, key=name)

        order_id = log_in(venue, "TOM").post("/v1/orders", ORDER).body["order_id"]
        administer("deposit", account="GST", amount="12.5")
        expected = [("deposit cash: account GST, amount 12.5", "APPLIED")]
        assert acts_of(audited(venue, "admin")) == expected

        venue.kill(venue.leader())
        administer("cancel-order", order_id=int(order_id))
        expected.append((f"cancel an order: order {order_id}", "APPLIED"))
        run("report", "rebuild", *data)
        rows = audited(venue, "admin")
        assert acts_of(rows) == expected
        printed = run("report", "admin", "--format", "json", *data)
        assert rows == [json.loads(line) for line in printed.splitlines()]
        assert "no  " not in run("report", "check", *data)
        assert "canceled" in run("why", order_id, *data)
        running = ("--node", venue.leader())  # The default node can be the killed one.
        assert "ADMIN_CANCEL_ORDER" in run("log", "events", "--user", "ADA", *running, *data)
        run("backup", str(tmp_path / "backup"), *data)

    with opened(tmp_path / "backup", tmp_path / "restored") as restored:
        run("report", "check", "--data", str(restored.folder.path))
        rows = audited(restored, "admin")
        assert acts_of(rows) == expected
        assert "RESTORE" in [row["command"] for row in rows]
        statement = audited(restored, "statement", account="GST")
        assert [row["balance"] for row in statement if row["what"] == "CLOSING"] == ["1000012.5"]
