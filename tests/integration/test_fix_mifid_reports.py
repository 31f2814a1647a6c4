"""A running venue gets an ISIN, and a FIX order's MiFID II data reaches the reports."""

import csv

import msgspec
import pytest
from typer.testing import CliRunner

from oms.admin.samples import demo_config
from oms.cli.main import app
from oms.config.fix import FixConfig, FixSessionConfig
from oms.local.venue import LocalVenue
from tests.support.fix_client import FixClient
from tests.unit.gateways.fix.test_fix_mifid import COMPLETE, SHORT
from tests.unit.gateways.fix_twins import fields_of

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

ISIN = "DE0007164600"
FIX = FixConfig(
    security_ids={"ALDER": {"4": "US0000000001"}},
    sessions=[FixSessionConfig("FIRM", "GUEST", needs_password=False)],
)
ORDER = f"48={ISIN}|22=4|38=10|40=2|44=100|60=20261221-04:08:03"


def test_the_reports_have_the_parties_the_capacity_and_the_isin() -> None:
    config = msgspec.structs.replace(demo_config(1), fix=FIX)
    with LocalVenue.temporary(config, node_count=1, others=("fix",)) as venue:

        def oms(command: str) -> str:
            done = CliRunner().invoke(app, [*command.split(), "--data", str(venue.folder.path)])
            assert done.exit_code == 0, done.output
            return done.stdout

        client = FixClient(venue.addresses_of("fix")[0], "FIRM")
        assert client.log_on()[b"35"] == b"A"
        oms(f"admin instrument set ALDER --isin {ISIN}")
        client.send(b"D", *fields_of(f"11=buy|54=1|528=A|{COMPLETE}|{ORDER}"))
        client.send(b"D", *fields_of(f"11=sell|54=2|528=P|{SHORT}|{ORDER}"))
        reports = [client.next() for _ in range(4)]
        client.close()
        assert [one[b"150"] for one in reports] == [b"0", b"0", b"F", b"F"]
        assert {(one[b"55"], one[b"48"]) for one in reports} == {(b"ALDER", ISIN.encode())}
        for report in ("orders", "fills", "order"):
            rows = csv.DictReader(oms(f"report {report} --symbol ALDER --format csv").splitlines())
            assert {
                (row["client_order_id"], row["capacity"], row["parties"], row["isin"])
                for row in rows
            } == {("buy", "AGENCY", COMPLETE, ISIN), ("sell", "PRINCIPAL", SHORT, ISIN)}
        assert (venue.folder.path / "logs" / "f1.log").read_text().count("isin_conflict") == 1
