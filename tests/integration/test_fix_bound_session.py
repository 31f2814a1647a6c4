"""A configured session in FIX 5.0 SP2 keeps its version and its reports through a failover."""

import msgspec
import pytest

from oms.admin.samples import demo_config
from oms.config.fix import FixConfig, FixSessionConfig
from oms.local.venue import LocalVenue
from tests.support.fix_client import FixClient
from tests.support.shared_venue import with_two_gateways

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

NOW = (b"60", b"20261221-04:08:03")
ISIN = "US0000000001"
FIX = FixConfig(
    security_ids={"ALDER": {"4": ISIN}},
    sessions=[FixSessionConfig("FIRM", "GUEST", needs_password=False, version="5.0SP2")],
)
OF_A_RESEND = {b"9", b"10", b"43", b"52", b"122"}


def content(message):
    return [field for field in message.items() if field[0] not in OF_A_RESEND]


def test_another_gateway_enforces_the_version_and_resends_the_same_reports():
    config = msgspec.structs.replace(demo_config(1), fix=FIX)
    with LocalVenue.temporary(config, node_count=1, others=("fix",)) as venue:
        first_gateway, second_gateway = with_two_gateways(venue, "fix")
        before = FixClient(first_gateway, "FIRM", version="FIXT.1.1")
        assert before.log_on()[b"1137"] == b"9"
        order = (b"55", b"ALDER"), (b"54", b"1"), (b"38", b"10"), (b"40", b"2"), (b"44", b"100")
        before.send(b"D", (b"11", b"one"), *order, NOW)
        before.send(b"q", (b"11", b"all"), (b"530", b"7"), NOW)
        accepted, mass_cancel, canceled = reports = [before.next() for _ in range(3)]
        assert (accepted[b"150"], accepted[b"48"], accepted[b"22"]) == (b"0", ISIN.encode(), b"4")
        assert (canceled[b"150"], canceled[b"48"]) == (b"4", ISIN.encode())
        assert mass_cancel[b"1369"] == mass_cancel[b"37"]
        venue.kill("f1")
        before.close()

        after = FixClient(second_gateway, "FIRM", version="FIXT.1.1")
        after.number = before.number
        assert after.log_on((b"789", b"2"))[b"35"] == b"A"
        assert [content(after.next()) for _ in reports] == [content(one) for one in reports]
        after.send(b"5")
        assert after.next()[b"35"] == b"5"
        after.close()

        older = FixClient(second_gateway, "FIRM", version="FIX.4.4")
        older.number = after.number
        logout = older.log_on()
        older.close()
        assert logout[b"58"] == b"BeginString (8) must be FIXT.1.1 for this session, not FIX.4.4"
