"""`oms admin capacity` shows the usage of the tables, and raises them after a rehearsal."""

import json
from types import SimpleNamespace

import pytest

from oms.admin import AdminRejected, InvalidField
from oms.admin.defined import capacities
from oms.admin.rehearsal import rehearse
from oms.admin.requests import NoAnswer, RequestRefused
from oms.bounds import HARD_ORDERS_MAX
from oms.client.errors import OrderRejected
from oms.config import SettingsError
from oms.errors import CommandRejected
from oms.lab import Market
from oms.local.health.tables import judge_tables
from oms.messages import admin_commands as ac
from oms.messages import link
from oms.messages.enums import Table
from oms.messages.views import TableUsage
from oms.runtime import memory
from oms.venue.metrics.sheet import Sheet
from oms.venue.node.monitors.usage_watch import REJECTING_NS, SAMPLE_PERIOD_NS, UsageWatch
from oms.venue.node.serving.rehearsals import Rehearsals
from tests.support.older_rules import begin_with_rules

RAISE = ac.SetCapacity(0, 0, 0, 0, positions_max=100)


def market(**capacity):
    """Its one account has a position in OAK, and none in ELM."""
    account = {"firm": "A", "participant": "P", "cash": "1000", "shares": {"OAK": 5}}
    return Market(
        {
            "participants": ["P"],
            "instruments": [{"symbol": one, "reference_price": "10"} for one in ("OAK", "ELM")],
            "accounts": [account],
            "users": [{"name": "U", "participant": "P", "password": "PW", "accounts": ["A"]}],
            "capacity": {"orders_max": 10, "positions_max": 1, "currencies_max": 1} | capacity,
        }
    )


def sizes(admin):
    return {one.table: one.next_capacity or one.capacity for one in admin.capacity().tables}


def test_each_option_raises_its_own_table_and_warns_if_it_bounds_work():
    admin = market().administrator
    expected, warned = sizes(admin), set()
    assert len(expected) == 16
    for table in expected:
        expected[table] += 1
        notes = admin.set_capacity(**{table: expected[table]}).notes
        assert sizes(admin) == expected
        warned |= {table for note in notes if note.startswith("warning")}
        assert any("next trading day" in note for note in notes) == (table == "trades")
    assert warned == {"duplicates", "stops", "trailing_stops", "pegs", "shown_pegs"}


def test_the_command_without_a_size_shows_the_usage():
    admin = market(positions_max=3).admin
    assert "positions 1 3 33% 16,777,216 never" in " ".join(admin("capacity").split())
    assert "is 4 positions" in admin("capacity", "--positions", 4)
    found = {one["table"]: one for one in json.loads(admin("capacity", "--json"))["tables"]}
    assert (found["positions"]["used"], found["positions"]["capacity"]) == (1, 4)
    for words in (["--now"], ["--json", "--users", 5000]):
        with pytest.raises(SettingsError):
            admin("capacity", *words)


@pytest.mark.parametrize("orders", [9, 67_108_865])
def test_a_size_below_the_present_one_or_above_the_ceiling_changes_nothing(orders):
    admin = market().administrator
    with pytest.raises(InvalidField) as caught:
        admin.set_capacity(positions=5, orders=orders)
    assert (caught.value.field, sizes(admin)["positions"]) == ("orders", 1)


def test_a_long_pause_needs_a_closed_day_or_consent(monkeypatch):
    admin = market().administrator
    monkeypatch.setattr(capacities, "SHORT_PAUSE_ENTRIES", 1)
    admin.set_capacity(positions=2)
    admin.deposit_shares("A", "ELM", 1)
    with pytest.raises(CommandRejected, match="2 positions"):
        admin.set_capacity(positions=3)
    admin.set_capacity(stops=20_000)
    admin.set_capacity(positions=3, now=True)
    admin.end_day()
    admin.set_capacity(positions=4)
    assert sizes(admin)["positions"] == 4


def test_an_earlier_rule_version_only_raises_the_client_order_ids(monkeypatch):
    begin_with_rules(monkeypatch, 10)
    admin = market().administrator
    admin.set_capacity(client_order_ids=2_000_000)
    with pytest.raises(CommandRejected, match="oms admin rules 11"):
        admin.set_capacity(client_order_ids=3_000_000, positions=2)
    assert sizes(admin)["client_order_ids"] == 2_000_000
    with pytest.raises(SettingsError, match="payment_keys_max"):
        market(payment_keys_max=5)


def test_a_payment_without_room_for_its_key_names_the_remedy():
    admin = market(payment_keys_max=1).administrator
    admin.deposit("A", "1", key=1)
    with pytest.raises(AdminRejected, match=r"KEYS_FULL: .*set_capacity` \(payment_keys\)"):
        admin.deposit("A", "1", key=2)
    admin.set_capacity(payment_keys=2)
    assert [admin.deposit("A", "1", key=key).is_repeat for key in (1, 2)] == [True, False]


def test_a_split_with_a_key_is_applied_once(monkeypatch):
    admin = market().administrator
    admin.set_phase("OAK", "HALTED")
    assert [admin.split("OAK", "3:1", key=5).is_repeat for _ in range(2)] == [False, True]
    assert admin.account("A").positions[0].qty == 15
    begin_with_rules(monkeypatch, 10)
    with pytest.raises(CommandRejected, match="requires rule version 11"):
        market().administrator.split("OAK", "3:1", key=5)


def test_an_ouch_client_learns_which_table_is_full_and_trades_after_the_raise():
    lab = market()
    client = lab.client("U")
    with pytest.raises(OrderRejected, match=r"table of positions is full \(maximum 1\)"):
        client.enter("ELM", "BUY", 1, "10").outcome()
    lab.administrator.set_capacity(positions=2)
    client.enter("ELM", "BUY", 1, "10").outcome()
    assert len(client.open_orders()) == 1


def test_every_node_must_pass_its_rehearsal():
    responses = {
        "n1": [link.Rehearsal(is_done=False), link.Rehearsal(is_done=True)],
        "n2": [link.Rehearsal(is_done=False), link.Rehearsal(is_done=True, obstacle="is small")],
        "n3": [link.Rehearsal(is_done=False), NoAnswer()],
        "n4": [link.Rehearsal(is_done=False), RequestRefused("fenced")],
    }

    def ask(node_id, *_):
        response = responses[node_id].pop(0)
        if isinstance(response, Exception):
            raise response
        return response

    assert rehearse(ask, list(responses), RAISE) == [
        "n2 is small", "n3 does not respond", "n4 rejected the rehearsal (fenced)",
    ]  # fmt: skip


def test_a_rehearsal_may_take_as_long_as_its_node_responds(monkeypatch):
    minutes = []
    clock = SimpleNamespace(sleep=minutes.append, monotonic=lambda: 60 * len(minutes))
    monkeypatch.setattr("oms.admin.rehearsal.time", clock)
    assert rehearse(lambda *_: link.Rehearsal(is_done=len(minutes) == 60), ["n1"], RAISE) == []
    assert len(minutes) == 60


def test_client_order_ids_are_rehearsed_by_the_nodes_that_respond():
    responses = {"n1": NoAnswer(), "n2": RequestRefused("no")}

    def ask(node_id, *_):
        if node_id in responses:
            raise responses[node_id]
        return link.Rehearsal(is_done=True, obstacle="is small")

    command = ac.SetCapacity(0, 0, 0, 0, client_order_ids_max=2_000_000)
    assert rehearse(ask, ["n1"], command) == []
    assert rehearse(ask, ["n1", "n2"], command) == ["n2 rejected the rehearsal (no)"]
    assert rehearse(ask, ["n1", "n3"], command) == ["n3 is small"]


@pytest.mark.parametrize(("available", "passes"), [(2_000_000, True), (1_999_999, False)])
def test_a_node_needs_free_memory_for_two_further_states(monkeypatch, available, passes):
    assert memory.available_bytes() > 0 < memory.private_bytes()
    monkeypatch.setattr(memory, "available_bytes", lambda: available)
    rehearsals = Rehearsals(market()._venue.engine, state_bytes=lambda: 1_000_000)
    obstacles = rehearse(lambda _, request, *__: rehearsals.answer(request), ["n1"], RAISE)
    assert ["needs 2 MB of free memory" in one for one in obstacles] == ([] if passes else [True])


@pytest.mark.parametrize(
    ("table", "used", "is_rejecting", "counts"),
    [
        (Table.POSITIONS, 79, True, (0, 0)),
        (Table.POSITIONS, 80, True, (0, 1)),
        (Table.POSITIONS, 100, False, (0, 1)),
        (Table.POSITIONS, 100, True, (1, 0)),
        (Table.POSITIONS, 99, True, (0, 1)),
        (Table.ORDERS, 89, True, (0, 1)),
        (Table.ORDERS, 90, True, (1, 0)),
        (Table.ORDERS, 100, False, (0, 1)),
        (Table.DUPLICATES, 100, True, (1, 0)),
        (Table.STOPS, 100, True, (1, 0)),
        (Table.TRAILING_STOPS, 100, True, (1, 0)),
        (Table.PEGS, 100, True, (1, 0)),
        (Table.SHOWN_PEGS, 100, True, (1, 0)),
        (Table.CLIENT_ORDER_IDS, 100, True, (1, 0)),
        (Table.USERS, 100, True, (0, 1)),
        (Table.PAYMENT_KEYS, 100, True, (0, 1)),
        (Table.TRADES, 100, True, (0, 0)),
    ],
)
def test_health_warns_from_80_percent_and_degrades_if_rejecting(table, used, is_rejecting, counts):
    tables = [TableUsage(table, used, 100)]
    report = judge_tables(link.Usage(1, tables, is_rejecting, is_rate_limiting=is_rejecting))
    assert (len(report.rejecting), len(report.warnings)) == counts


def test_health_states_a_users_own_limit_and_the_remedy_of_each_table():
    full = [
        TableUsage(Table.CLIENT_ORDER_IDS, 1_000_000, 1_000_000),
        TableUsage(Table.ORDERS, HARD_ORDERS_MAX, HARD_ORDERS_MAX),
    ]
    [(ids, raising), (_, reducing)] = judge_tables(link.Usage(1, full, True)).rejecting.items()
    assert "100% full (the daily limit is 500,000 per user, 1,000,000 in all)" in ids
    assert "--client-order-ids" in raising
    assert "highest capacity" in reducing


@pytest.mark.parametrize(
    ("table", "counts", "is_rejecting"),
    [
        (Table.DUPLICATES, (0, 1), True),
        (Table.DUPLICATES, (0, 0), False),
        (Table.ORDERS, (1, 0), True),
        (Table.ORDERS, (0, 1), False),
    ],
)
def test_a_rate_limit_only_counts_for_the_table_of_the_duplicate_check(table, counts, is_rejecting):
    watch = UsageWatch(SimpleNamespace(applied_index=1, usage=lambda: [TableUsage(table, 9, 9)]))
    for now_ns, expected in ((0, is_rejecting), (REJECTING_NS, False)):
        watch.run(now_ns, reject_count=counts[0], rate_limit_count=counts[1])
        watch.describe(sheet := Sheet())
        assert bool(judge_tables(watch.read()).rejecting) == expected
        assert (
            f'quorate_table_rejecting{{table="{table.name.lower()}"}} {expected:d}' in sheet.text()
        )


def test_the_thread_of_the_metrics_does_not_use_the_engine():
    engine = SimpleNamespace(applied_index=1, usage=lambda: [TableUsage(Table.ORDERS, 9, 9)])
    watch = UsageWatch(engine)
    watch.run(0, reject_count=1)
    vars(engine).clear()
    watch.describe(sheet := Sheet())
    assert 'quorate_table_rejecting{table="orders"} 1' in sheet.text()


def test_a_node_samples_the_usage_rarely_and_remembers_rejections_for_a_while():
    lab = market(positions_max=2)
    watch = UsageWatch(lab._venue.engine)

    def positions_at(now_ns):
        watch.run(now_ns, reject_count=1)
        watch.describe(sheet := Sheet())
        assert 'quorate_table_capacity{table="positions"} 2' in sheet.text()
        return sheet.text().partition('quorate_table_used{table="positions"} ')[2].split()[0]

    assert positions_at(0) == "1"
    lab.administrator.deposit_shares("A", "ELM", 1)
    assert [positions_at(SAMPLE_PERIOD_NS + step) for step in (-1, 0)] == ["1", "2"]
    for now_ns, is_rejecting in ((REJECTING_NS - 1, True), (REJECTING_NS, False)):
        watch.run(now_ns, reject_count=1)
        assert watch.read().is_rejecting == is_rejecting
