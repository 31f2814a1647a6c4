"""An order that finds the table of positions full is told so in every protocol, and not retried."""

import pytest
from grpc import StatusCode
from msgspec.structs import replace

from oms.gateways.api.full_tables import FullTables, with_table
from oms.gateways.api.schema.problems import CODES, Refusal
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.errors import translate_error
from oms.gateways.grpc.refusals import status_of
from oms.messages.enums import Table
from oms.messages.event_records import Figures
from oms.messages.reasons import RejectReason
from oms.messages.refusals import refusal_of
from tests.support import link_venue
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways import served_api, served_venue
from tests.unit.gateways.administered_api import play_administered
from tests.unit.gateways.fix.test_fix_orders import logged_on
from tests.unit.gateways.fix_line import FIX

REMEDY = "ask the operator to run `oms admin capacity --positions NUMBER`"
TEXT = f"the table of positions is full (maximum 1); {REMEDY}"


@pytest.fixture
def one_position(monkeypatch):
    """The only position belongs to an account for which U1 does not trade by default."""
    config = link_venue.CONFIG
    first, *others = (replace(one, shares={}, all_shares=0) for one in config.accounts)
    others[0] = replace(others[0], shares={"OAK": 1})
    capacity = replace(config.capacity, positions_max=1)
    monkeypatch.setattr(
        link_venue, "CONFIG", replace(config, accounts=[first, *others], capacity=capacity)
    )


@pytest.mark.usefixtures("one_position")
def test_rest_names_the_table_and_no_repeat_or_query_asks_for_a_retry():
    async def scenario(served):
        await served.log_in()
        order = {
            "account": "A1",
            "client_order_id": "a",
            "symbol": "OAK",
            "side": "BUY",
            "price": "99",
        }
        first, again = [
            await served.call("POST", "/v1/orders", order | {"order_qty": "1"}) for _ in range(2)
        ]
        query = await served.call("GET", "/v1/orders/by-client-order-id?client_order_id=a")
        assert (first.body["detail"], first.body["limit"]) == (TEXT, "1")
        for one in (first, again, query):
            assert (one.status, one.body["code"]) == (422, "TABLE_FULL")
            assert one.body["reason"] == "CAPACITY"

    served_api.play(scenario)


@pytest.mark.usefixtures("one_position")
@pytest.mark.parametrize(
    ("version", "text"),
    [(10, "a capacity limit of the venue has been reached: maximum 1"), (11, TEXT)],
)
def test_fix_names_the_table_from_rule_version_11_on(monkeypatch, version, text):
    begin_with_rules(monkeypatch, version)

    async def scenario(served):
        line = await logged_on(served)
        had = len(line.messages)
        line.enter(1)
        await served.until(lambda: len(line.messages) > had)
        assert line.messages[-1][b"58"] == f"CAPACITY: {text}".encode()

    served_venue.play(scenario, FIX)


def test_grpc_and_the_dialects_mark_only_a_table_that_is_freed_as_temporary():
    def error(table):
        measured = refusal_of(RejectReason.CAPACITY, Figures(table, 0, 1), (4, 0))
        refusal = Refusal("CAPACITY", measured.text, measured=measured)
        return with_table(refusal)

    full, busy = error(Table.POSITIONS), error(Table.ORDERS)
    assert status_of(full.code) == StatusCode.FAILED_PRECONDITION
    status, body = translate_error(full, "POST /api/v3/order", {})
    assert (status, body["code"], body["msg"]) == (400, -2010, TEXT)
    response = ALPACA.refuse(full, "POST /v2/orders", {})
    assert (response.status, response.body["message"]) == (422, TEXT)
    assert CODES[busy.code].status == 503
    assert "open orders is full (maximum 1); try again later" in busy.detail


def test_a_repeat_is_as_temporary_as_the_first_rejection():
    """The engine decides the request again after its deadline, so a retry can succeed."""
    tables, stored = FullTables(), Refusal("CAPACITY", "rejected")
    for name, table in (("a", Table.ORDERS), ("b", Table.POSITIONS)):
        measured = refusal_of(RejectReason.CAPACITY, Figures(table, 0, 1), (4, 0))
        refusal = Refusal("CAPACITY", measured.text, measured=measured)
        first = tables.explain(refusal, 1, name, is_stored=False)
        again = tables.explain(stored, 1, name, is_stored=True)
        assert (again.code, again.detail) == (first.code, measured.text)
        assert (again.code == "CAPACITY") == (table is Table.ORDERS)
    of_another_user = tables.explain(stored, 2, "b", is_stored=True)
    assert (of_another_user.code, "try again" in of_another_user.detail) == ("CAPACITY", True)


def test_an_auditor_reads_the_usage_and_a_risk_officer_does_not():
    async def scenario(world):
        tables = {one["table"]: one for one in (await world.get("AUDI", "capacity")).body["tables"]}
        assert tables["users"]["used"] == len(world.names.directory.users)
        assert (await world.get("RITA", "capacity")).status == 403

    play_administered(scenario)
