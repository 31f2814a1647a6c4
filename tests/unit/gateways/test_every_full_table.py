"""Every rejection for a full table names the table and the remedy, in every protocol.

Each table has room for one entry, so the second of two requests is rejected. gRPC, Binance and
Alpaca translate the error that the API has raised for the REST request.
"""

import re
from typing import NamedTuple

import pytest
from google.rpc.status_pb2 import Status
from msgspec.structs import replace

from oms.admin import AdminRejected
from oms.gateways.api.full_tables import FullTables
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.errors import translate_error
from oms.gateways.grpc.refusals import details_of
from oms.lab import Market
from oms.messages.enums import Table
from oms.messages.reasons import RejectReason
from oms.reference import engine as reference_engine
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, numbers_of
from tests.support import link_venue, ouch_desk
from tests.unit.admin.test_raising_capacities import market
from tests.unit.gateways import served_api
from tests.unit.gateways.binary.test_ouch_fields import having
from tests.unit.gateways.fix.fix_requests import play_requests


class Case(NamedTuple):
    """The words for a table, and how an order that needs a place differs from a limit order."""

    words: str
    fix: str = ""
    rest: dict = {}  # noqa: RUF012 - it is never changed
    ouch: dict = {}  # noqa: RUF012


ORDER_TABLES = {
    Table.ORDERS: Case("open orders"),
    Table.POSITIONS: Case("positions"),
    Table.DUPLICATES: Case("recent orders per account"),
    Table.CLIENT_ORDER_IDS: Case("client order IDs"),
    Table.STOPS: Case(
        "stop orders per instrument", "40=4|99=101|44=102",
        {"ord_type": "STOP_LIMIT", "stop_price": "101", "price": "102"},
        {Tag.STOP_PRICE: 1_010_000},
    ),
    Table.TRAILING_STOPS: Case(
        "trailing stop orders per instrument", "40=P|18=a|211=1|99=101|44=102",
        {"ord_type": "TRAILING_STOP_LIMIT", "trail": "1", "stop_price": "101", "price": "102"},
        {Tag.STOP_PRICE: 1_010_000, Tag.STOP_TRAIL: 10_000},
    ),
    Table.PEGS: Case(
        "pegged orders", "40=P|18=R", {"ord_type": "PEG_PRIMARY"}, {Tag.PRICE_TYPE: "R"}
    ),
    Table.SHOWN_PEGS: Case(
        "displayed pegged orders per instrument", "40=P|18=R", {"ord_type": "PEG_PRIMARY"},
        {Tag.PRICE_TYPE: "R"},
    ),
}  # fmt: skip
ADMIN_TABLES = {
    Table.INSTRUMENTS: ("instruments", lambda admin, n: admin.add_instrument(f"NEW{n}")),
    Table.PARTICIPANTS: ("participants", lambda admin, n: admin.add_participant(f"NEW{n}")),
    Table.ACCOUNTS: ("accounts", lambda admin, n: admin.add_account(f"NEW{n}", participant="P")),
    Table.USERS: (
        "users", lambda admin, n: admin.add_user(f"NEW{n}", participant="P", accounts=["A"])
    ),
    Table.SESSIONS: ("sessions", lambda admin, n: admin.add_session("U", name=f"NEW{n}")),
    Table.POSITIONS: ("positions", lambda admin, _: admin.deposit_shares("A", "ELM", 1)),
    Table.PAYMENT_KEYS: ("payment keys", lambda admin, n: admin.deposit("A", "1", key=n + 1)),
    Table.CURRENCIES: (
        "currencies", lambda admin, n: admin.add_currency(("USD", "EUR")[n], rate=1)
    ),
}  # fmt: skip
IDS = Table.CLIENT_ORDER_IDS
KEEPS_ORDER = {Tag.KEEP_ORDER: "Y", Tag.CROSS_TYPE: "N"}


def tables(names):
    return pytest.mark.parametrize("table", names, ids=lambda table: table.name)


def shrink(monkeypatch, table):
    """Return a configuration in which the table has one free place at most, and use it."""
    config = link_venue.CONFIG
    accounts = [replace(one, all_shares=0) for one in config.accounts]
    if table is Table.DUPLICATES:
        limits = replace(config.risk.accounts, duplicate_window_ms=60_000)
        config = replace(config, risk=replace(config.risk, accounts=limits))
    if table is Table.POSITIONS:
        accounts[1] = replace(accounts[1], shares={"OAK": 1})
    if table is IDS:  # It has no configuration key, and one user gets half of it.
        monkeypatch.setitem(reference_engine._DEFAULT_SIZES, IDS, 2)
    else:
        capacity = replace(config.capacity, **{f"{table.name.lower()}_max": 1})
        config = replace(config, capacity=capacity)
    monkeypatch.setattr(link_venue, "CONFIG", replace(config, accounts=accounts))
    return link_venue.CONFIG


def assert_named(text, table):
    option = table.name.lower().replace("_", "-")
    assert f"table of {ORDER_TABLES[table].words} is full (maximum {1 + (table is IDS)}" in text
    assert f"`oms admin capacity --{option} NUMBER`" in text


def test_every_table_that_can_reject_is_covered():
    assert {*ORDER_TABLES, *ADMIN_TABLES} == set(Table) - {Table.TRADES}


@tables(ORDER_TABLES)
def test_fix(monkeypatch, table):
    shrink(monkeypatch, table)

    async def scenario(me):
        await me.ask("D", ORDER_TABLES[table].fix, "35=8")
        me.case += 1
        assert_named(await me.rejection("D", f"38=7|{ORDER_TABLES[table].fix}", "150=8"), table)

    play_requests(scenario)


def test_a_full_table_of_ids_rejects_fix_replaces_and_lists_but_no_cancel(monkeypatch):
    shrink(monkeypatch, IDS)

    async def scenario(me):
        await me.ask("D", "", "150=0")
        assert_named(await me.rejection("G", "", "35=9 39=0 41=a#"), IDS)
        await me.ask("F", "", "35=8 39=4 41=a#")
        me.case += 1
        first, _ = await me.ask("E", "", "150=8", "150=8")
        assert_named(first[b"58"].decode(), IDS)

    play_requests(scenario)


@tables(ORDER_TABLES)
def test_rest_grpc_binance_and_alpaca(monkeypatch, table):
    shrink(monkeypatch, table)
    raised, explain = [], FullTables.explain

    def noting(*arguments, **keywords):
        raised.append(explain(*arguments, **keywords))
        return raised[-1]

    monkeypatch.setattr(FullTables, "explain", noting)

    async def scenario(served):
        await served.log_in()
        for quantity in "12":
            order = served_api.order(quantity, order_qty=quantity, **ORDER_TABLES[table].rest)
            response = await served.call("POST", "/v1/orders", order)
        assert_named(response.body["detail"], table)
        assert response.status == {Table.POSITIONS: 422, Table.DUPLICATES: 429}.get(table, 503)

    served_api.play(scenario)
    assert_named(Status.FromString(details_of(raised[-1])).message, table)
    assert_named(translate_error(raised[-1], "POST /api/v3/order", {})[1]["msg"], table)
    assert_named(ALPACA.refuse(raised[-1], "POST /v2/orders", {}).body["message"], table)


def ouch_client(monkeypatch, table):
    config = shrink(monkeypatch, table)
    user = replace(config.users[0], name="A")
    return ouch_desk.RawClient(Market(replace(config, users=[user])))


def ouch_order(number, table):
    fields = ORDER_TABLES[table].ouch
    price = 1_020_000 if Tag.STOP_PRICE in fields else 990_000
    return having(m.EnterOrder(number, m.SIDE_BUY, number, b"OAK", price), fields)


def assert_extensions(response, table):
    found = numbers_of(response.appendage)
    reason = RejectReason.RATE_LIMIT if table is Table.DUPLICATES else RejectReason.CAPACITY
    tags = (Tag.REJECT_REASON, Tag.REJECT_NEEDED, Tag.REJECT_LIMIT)
    assert [found[tag] for tag in tags] == [reason, table, 1]


@tables([table for table in ORDER_TABLES if table is not IDS])  # OUCH has no such IDs.
def test_ouch(monkeypatch, table):
    client = ouch_client(monkeypatch, table)
    client.send(ouch_order(1, table))
    (response,) = client.send(ouch_order(2, table))
    assert isinstance(response, m.Rejected)
    assert_extensions(response, table)


@pytest.mark.parametrize(("fields", "kind"), [({}, m.Canceled), (KEEPS_ORDER, m.CancelReject)])
def test_an_ouch_replace_that_would_display_a_peg(monkeypatch, fields, kind):
    table = Table.SHOWN_PEGS
    client = ouch_client(monkeypatch, table)
    client.send(ouch_order(1, table), replace(ouch_order(2, table), display=ord("N")))
    (response,) = client.send(having(m.ReplaceRequest(2, 3, 2, 990_000), fields))
    assert isinstance(response, kind)
    assert_extensions(response, table)


@tables(ADMIN_TABLES)
def test_administration(table):
    words, add = ADMIN_TABLES[table]
    name = table.name.lower()
    used = next(one.used for one in market().administrator.capacity().tables if one.table == name)
    admin = market(**{f"{name}_max": max(used, 1)}).administrator
    with pytest.raises(AdminRejected) as rejection:  # noqa: PT012 - the first can be accepted
        add(admin, 0)
        add(admin, 1)
    assert re.search(f"(table of|too many) {words}", str(rejection.value))
    assert f"set_capacity` ({name})" in str(rejection.value)
