"""`GET /v1/reports/order` with a symbol lists the day's events that the user may read."""

from operator import itemgetter

from tests.unit.gateways.http.reports.test_http_reports import reporting  # noqa: F401 - a fixture
from tests.unit.gateways.reporting import Reporting


def test_the_pages_have_the_events_of_the_readable_accounts(reporting) -> None:  # noqa: F811
    async def scenario(it: Reporting) -> None:
        symbol = (await it.rows("AUDIT", "fills"))[0]["symbol"]
        own = [("B1", "SOUTH", "SOUTHY", what) for what in ("ACCEPTED", "EXECUTED")]
        others = [("A1", "NORTH", "U1", what) for what in ("ACCEPTED", "EXECUTED")]
        for user, expected in ("AUDIT", others + own), ("SOUTHY", own):
            found, cursor = [], ""
            while cursor is not None:
                page = (await it.get(user, f"order?symbol={symbol}&limit=1{cursor}")).body
                found += map(itemgetter("account", "participant", "user", "what"), page["rows"])
                cursor = page["next"] and f"&cursor={page['next']}"
            assert found == expected
        for query in ("", f"?order=1&symbol={symbol}"):
            assert (await it.get("AUDIT", f"order{query}")).status == 400

    reporting(scenario)
