"""The counterparty of a running venue: every protocol and interface, a failover, and a reset."""

import contextlib
import itertools
import json
import re
import shlex
import signal
import threading
import tomllib

import pytest
from typer.testing import CliRunner

from oms.admin.samples import GUEST
from oms.cli.main import app
from oms.config import venue_config
from oms.counterparty import CounterpartyRejected
from oms.datadir.processes import COUNTERPARTY
from oms.errors import QuorateError
from oms.grpc import quorate_pb2 as pb
from oms.local import LocalVenue
from oms.messages.enums import Entitlement
from tests.support.controlled import Caller, add_user, until
from tests.support.counterparty_market import CONFIG
from tests.support.fault_clients import CLIENTS, Fix, Person
from tests.support.fix_client import FixClient
from tests.support.fix_trader import TIME
from tests.support.page_examples import code_blocks
from tests.support.shared_venue import PASSWORD

pytestmark = pytest.mark.integration


def page_block(language):
    return next(block for kind, block in code_blocks("counterparty.md") if kind == language)


def terms(name, qty=100, price=b"10.00", symbol=b"FIG"):
    return [
        (b"11", name), (b"55", symbol), (b"54", b"1"), (b"38", b"%d" % qty), (b"40", b"2"),
        (b"44", price), (b"60", TIME), (b"21", b"1"),
    ]  # fmt: skip


def cancel(fix, name, original, symbol=b"FIG"):
    fix.send(b"F", (b"41", original), *terms(name, symbol=symbol)[:4], (b"60", TIME))


def report(fix, *tags):
    message = fix.next()
    return [message.get(b"%d" % tag, b"").decode() for tag in tags]


def log_on(venue, version):
    client = FixClient(venue.addresses_of("fix")[0], GUEST, PASSWORD, version)
    assert client.log_on((b"141", b"Y"))[b"35"] == b"A"
    return client


@pytest.fixture
def fix(venue, request):
    client = log_on(venue, getattr(request, "param", "FIX.4.4"))
    yield client
    client.close()


def test_the_example_of_the_page_passes(venue_client, venue_counterparty):
    names = {}
    exec(page_block("python"), names)
    names["test_a_partial_fill_is_followed_by_a_cancel"](venue_client, venue_counterparty)


@pytest.mark.parametrize("fix", ["FIX.4.2", "FIX.4.4", "FIXT.1.1"], indirect=True)
def test_a_fix_order_is_filled_replaced_busted_and_canceled(fix, venue_counterparty):
    fix.send(b"D", *terms(b"A1"))
    order = venue_counterparty.next_order(GUEST)
    order.fill(20)
    assert report(fix, 39) == ["0"]
    assert report(fix, 39, 32, 14, 151) == ["1", "20", "20", "80"]
    fix.send(b"G", (b"41", b"A1"), *terms(b"A2", 200, b"10.01"))
    assert report(fix, 150) == ["5"]
    assert str(order.fill("25%")[0].price) == "10.01"
    assert report(fix, 11, 32, 14) == ["A2", "50", "70"]
    venue_counterparty.order("A1").bust(0)
    assert report(fix, 11, 14, 151) == ["A2", "50", "130"]
    order.reject_cancel()
    cancel(fix, b"A3", b"A2")
    text = "ORDER_NOT_CANCELABLE: the order is open, but the venue rejected this request"
    assert report(fix, 35, 102, 434, 58) == ["9", "0", "1", text]
    order.cancel()
    assert report(fix, 150, 11, 14) == ["4", "A2", "50"]


def test_a_fix_replace_that_loses_its_priority_is_behind(fix, venue_counterparty):
    for name in (b"A1", b"B1"):
        fix.send(b"D", *terms(name))
    fix.send(b"G", (b"41", b"A1"), *terms(b"A2", 200))
    with pytest.raises(CounterpartyRejected, match="ORDER_AHEAD"):
        venue_counterparty.order("A2").fill()
    for name in ("B1", "A2"):
        venue_counterparty.order(name).fill()


def test_only_the_chosen_order_s_request_is_rejected(fix, venue_counterparty):
    for name in (b"A1", b"B1"):
        fix.send(b"D", *terms(name))
        assert report(fix, 150) == ["0"]
    venue_counterparty.order("B1").reject_replace("HALTED")
    fix.send(b"G", (b"41", b"A1"), *terms(b"A2", 50))
    assert report(fix, 35, 150) == ["8", "5"]
    fix.send(b"G", (b"41", b"B1"), *terms(b"B2", 50))
    assert report(fix, 35, 434) == ["9", "2"]


def test_a_cancel_that_races_with_a_fill_never_passes_the_fill_on(fix, venue_counterparty):
    fix.send(b"D", *terms(b"BEHIND", price=b"9.99"))
    behind = venue_counterparty.next_order(GUEST)
    for number in range(25):
        name = b"R%d" % number
        fix.send(b"D", *terms(name))
        order = venue_counterparty.next_order(GUEST)
        canceling = threading.Timer(number / 2_000, cancel, (fix, b"C" + name, name))
        canceling.start()
        try:
            order.fill()
            expected = "FILLED"
        except CounterpartyRejected as error:
            expected = {"ORDER_DONE": "CANCELED"}[error.cause]
        canceling.join()
        assert order.state().status == expected
    assert behind.state().fills == ()


def test_the_rest_routes_control_a_rest_order(venue, venue_admin):
    root = add_user(venue, venue_admin, Entitlement.ADMIN)
    guest = Caller(root.address).log_in(GUEST, PASSWORD)
    entry = {"symbol": "FIG", "side": "BUY", "price": "10.00", "order_qty": "100"}
    order_id = guest.post("/v1/orders", entry | {"client_order_id": "R1"}).body["order_id"]
    path, target = f"/v1/orders/{order_id}", {"client_order_id": "R1"}

    def control(action, body):
        return root.post(f"/v1/test/counterparty/{action}", body)

    filled = control("fill", target | {"qty": "20%"}).body
    assert (filled["status"], filled["fills"][0]["qty"]) == ("PARTIALLY_FILLED", "20")
    assert guest.get(path).body["leaves_qty"] == "80"
    rejected = control("fill", {"order_id": order_id, "qty": "81"})
    assert (*rejected.problem, rejected.body["reason"]) == (409, "WRONG_STATE", "ABOVE_REMAINDER")
    for body in ({}, target | {"order_id": order_id}, target | {"qty": "0"}):
        assert control("fill", body).problem == (400, "MALFORMED")
    assert control("reject", target | {"reason": "BECAUSE"}).status == 400
    assert control("bust", target).body["fills"][0]["is_busted"]
    assert control("reject", target).status == 200
    assert guest.call("DELETE", path).body["code"] == "ORDER_NOT_CANCELABLE"
    assert control("cancel", target).body["status"] == "CANCELED"
    levels = [{"qty": "5", "price": "10.01"}, {"qty": "5", "price": "10.02"}]
    placed = control("quote", {"symbol": "FIG", "side": "SELL", "levels": levels}).body
    assert [one["price"] for one in placed["orders"]] == ["10.01", "10.02"]
    assert control("withdraw", {}).body == {"canceled_count": 2}


def filled_and_status(protocol, client):
    """What the client's own protocol shows about its last order."""
    if protocol == "binance":
        order = client.look()
        return float(order["executedQty"]), order["status"]
    if protocol == "alpaca":
        order = client.ask("GET", f"/alpaca/v2/orders/{client.order}")[1]
        return float(order["filled_qty"]), order["status"].upper()
    order = client.look()
    return float(order.cum_qty), pb.OrdStatus.Name(order.ord_status)


@pytest.mark.parametrize("protocol", ["grpc", "trade", "binance", "alpaca"])
def test_an_order_of_an_api_is_controlled(venue, new_user, venue_counterparty, protocol):
    person = Person(venue, new_user())
    with contextlib.closing(CLIENTS[protocol](person)) as client:
        assert client.enter() == "ok"
        order = venue_counterparty.next_order(person.user)
        order.reject_cancel()
        assert client.cancel().startswith("rejected")
        order.reject_replace()
        assert client.replace().startswith("rejected")
        for act, expected in (
            (lambda: order.fill(2), (2, "PARTIALLY_FILLED")),
            (lambda: order.fill(3), (5, "PARTIALLY_FILLED")),
            (lambda: order.bust(0), (3, "PARTIALLY_FILLED")),
            # Binance keeps the status CANCELED for the owner's own cancel.
            (order.cancel, (3, "EXPIRED" if protocol == "binance" else "CANCELED")),
        ):
            act()
            until(lambda expected=expected: filled_and_status(protocol, client) == expected)
    assert venue.waiting_faults() == []


def test_a_drop_copy_shows_what_the_counterparty_does(venue, new_user, venue_counterparty):
    person = Person(venue, new_user())
    venue.administrator.add_session(person.user, name="CPTYCOPY", drop_copy=True)
    with (
        contextlib.closing(Fix(person, "CPTYCOPY")) as copy,
        contextlib.closing(Fix(person, person.user)) as client,
    ):
        assert client.enter() == "ok"
        order = venue_counterparty.next_order(person.user)
        order.reject_cancel()
        assert client.cancel().startswith("rejected")
        order.fill(2)
        order.fill(3)
        order.bust(0)
        order.cancel()
        tags = (150, 37, 17, 32, 14, 151)
        own = [report(client, *tags) for _ in range(4)]
        assert [one[0] for one in own] == ["F", "F", "H", "4"]
        assert report(copy, 150) == ["0"]
        copies = (report(copy, 35, *tags) for _ in itertools.count())
        executions = (one[1:] for one in copies if one[0] == "8")
        assert list(itertools.islice(executions, 4)) == own


def test_the_commands_print_what_the_page_shows(venue, venue_client):
    def run(line):
        words = shlex.split(line.replace("DIR", str(venue.folder.path)))[1:]
        return CliRunner().invoke(app, words)

    sent = venue_client().enter("ALDER", "BUY", 100, "108.00", cl_ord_id="A1")
    sent.outcome(timeout=10)
    order_id = sent.order_id
    assert f"order {order_id} (A1)" in run("oms counterparty orders --data DIR").output
    steps = re.findall(r"\$ (.*)\n(.*)", page_block("console"))
    assert len(steps) == 3
    for command, shown in steps:
        assert run(command).output == shown.replace("order 1 ", f"order {order_id} ") + "\n"
    late = run(f"oms counterparty fill --order-id {order_id} --data DIR")
    assert (late.exception.cause, late.exception.exit_code) == ("ORDER_DONE", 1)
    placed = run("oms counterparty bid FIG 5@9.99 --json --data DIR")
    assert json.loads(placed.output)["user"] == "COUNTERPARTY"
    assert run("oms counterparty offer FIG 5 --data DIR").exit_code == 2
    assert "canceled 1 order " in run("oms counterparty withdraw --data DIR").output


def test_a_fill_happens_once_across_a_failover(venue, venue_client, venue_counterparty):
    sent = venue_client().enter("FIG", "BUY", 100, "10.00")
    order = venue_counterparty.next_order(GUEST)
    killing = threading.Timer(0.02, venue.kill, (venue.leader(), signal.SIGKILL))
    killing.start()
    for _ in range(20):
        order.fill(5)
    killing.join()
    assert [one.qty for one in order.state().fills] == [5] * 20
    assert sent.wait(timeout=20).name == "FILLED"


def test_a_reset_and_a_new_day(venue, fix, venue_counterparty):
    fix.send(b"D", *terms(b"A1"))
    fix.send(b"D", *terms(b"UNSEEN", price=b"9.00"))
    order = venue_counterparty.next_order(GUEST)
    order.fill(10)
    venue_counterparty.offer("FIG", [(5, "10.05")])
    venue_counterparty.order("UNSEEN")
    fix.close()
    venue.reset()
    assert venue_counterparty.open_orders() == []
    account = venue.administrator.account("CPTY")
    assert (account.cash, {one.qty for one in account.positions}) == (0, {0})
    with pytest.raises(CounterpartyRejected, match="NOT_BUSTABLE"):
        order.bust()
    again = log_on(venue, "FIX.4.4")
    again.send(b"D", *terms(b"A1", 30), (b"59", b"1"))
    again.send(b"D", *terms(b"H1", 40, b"9.00"), (b"59", b"1"), (b"111", b"0"))
    order, hidden = (venue_counterparty.next_order(GUEST) for _ in range(2))
    assert venue_counterparty.order("A1").state().qty == order.state().qty == 30
    again.close()
    venue.administrator.end_day()
    venue.administrator.start_day()
    venue.administrator.set_phase("all", "CONTINUOUS")
    order.fill(10)
    other = LocalVenue.open(venue.folder.path)  # It reads only the new day.
    assert other.counterparty.order("A1").fill()[0].qty == 20
    assert other.counterparty.order(hidden.state().order_id).fill()[0].qty == 40
    other.close()


def test_the_standing_rules_of_the_page_survive_a_restart_and_a_failover():
    config = CONFIG | tomllib.loads(page_block("toml"))
    with LocalVenue.temporary(venue_config(config), others=["fix"]) as own:
        fix = FixClient(own.addresses_of("fix")[0], "ANN", "A")
        fix.log_on()

        def enter(name, qty, price):
            fix.send(b"D", *terms(name, qty, price, symbol=b"ACME"))
            return own.counterparty.order(name.decode(), timeout=30)

        def outcome(order):
            until(lambda: not order.state().leaves_qty)
            return order.state().status, [one.qty for one in order.state().fills]

        kept = enter(b"K", 13, b"49.00")
        assert outcome(enter(b"A", 50, b"50.00")) == ("CANCELED", [10])
        cancel(fix, b"X", b"K", b"ACME")
        until(lambda: report(fix, 35) == ["9"])
        kept.cancel()
        unused = enter(b"U", 13, b"49.00")
        until(own.waiting_faults)
        unused.cancel()
        until(lambda: not own.waiting_faults())
        order = enter(b"B", 100, b"50.00")
        until(lambda: order.state().fills)
        own.kill(COUNTERPARTY)
        own.start_node(COUNTERPARTY)
        assert outcome(order) == ("FILLED", [20, 30, 50])
        order = enter(b"C", 200, b"50.00")
        own.kill(own.leader())
        assert outcome(order) == ("FILLED", [40, 60, 100])
        own.reset()
        fix.close()


def test_a_standing_rejection_happens_once_despite_stopped_processes():
    config = CONFIG | tomllib.loads(page_block("toml"))
    with LocalVenue.temporary(venue_config(config), others=["fix"]) as own:

        def connect():
            client = FixClient(own.addresses_of("fix")[0], "ANN", "A")
            assert client.log_on((b"141", b"Y"))[b"35"] == b"A"
            return client

        def restart_rules(name):
            """The rules take older orders first, so the end of a new order shows their progress."""
            own.kill(COUNTERPARTY)
            own.start_node(COUNTERPARTY)
            fix.send(b"D", *terms(name, 50, b"50.00", b"ACME"))
            until(lambda: report(fix, 150) == ["4"])

        fix = connect()
        own.kill(COUNTERPARTY)
        fix.send(b"D", *terms(b"K", 13, b"49.00", b"ACME"))
        order = own.counterparty.order("K")
        own.kill("f1")
        fix.close()
        with pytest.raises(QuorateError, match="gateway f1 does not respond"):
            order.reject_cancel()
        own.start_node(COUNTERPARTY)
        log = own.folder.path / "logs" / "counterparty.log"
        until(lambda: "gateway f1 does not respond" in log.read_text())
        own.restart("f1")
        until(own.waiting_faults)
        fix = connect()
        restart_rules(b"A")
        assert len(own.waiting_faults()) == 1
        cancel(fix, b"X", b"K", b"ACME")
        assert report(fix, 35) == ["9"]
        restart_rules(b"B")
        assert own.waiting_faults() == []
        cancel(fix, b"Y", b"K", b"ACME")
        assert report(fix, 150) == ["4"]
        fix.close()


@pytest.mark.parametrize("is_added_first", [True, False])
def test_a_rejection_holds_at_a_gateway_that_was_added(is_added_first):
    with LocalVenue.temporary(venue_config(CONFIG), others=["fix"]) as own:
        fix = FixClient(own.addresses_of("fix")[0], "ANN", "A")
        fix.log_on()
        fix.send(b"D", *terms(b"K", 13, b"49.00", b"ACME"))
        order = own.counterparty.order("K")
        assert report(fix, 150) == ["0"]
        fix.close()
        if not is_added_first:
            order.reject_cancel()
        words = ["gateway", "add", "--protocol", "fix", "--data", str(own.folder.path)]
        assert CliRunner().invoke(app, words).exit_code == 0
        try:
            if is_added_first:
                order.reject_cancel()
            other = LocalVenue.open(own.folder.path)
            fix = FixClient(other.addresses_of("fix")[-1], "ANN", "A")
            other.close()
            fix.log_on((b"141", b"Y"))
            assert report(fix, 148) == ["REPORTS_MISSING"]
            cancel(fix, b"X", b"K", b"ACME")
            assert report(fix, 35, 102) == ["9", "0"]
            fix.close()
        finally:
            CliRunner().invoke(app, ["down", "f2", "--data", str(own.folder.path)])


def test_a_session_that_is_not_connected_is_called_a_session(venue):
    venue.administrator.add_session(GUEST, name="IDLE")
    with pytest.raises(QuorateError, match="session IDLE is not connected"):
        venue.provoke("IDLE", "cut", at="f1")
