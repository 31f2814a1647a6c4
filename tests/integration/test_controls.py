"""The routes under `/v1/test`, against real processes."""

import http.client
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from typing import get_args

import pytest

from oms.admin.samples import GUEST
from oms.client import OrderRejected, RejectCode
from oms.datadir.processes import CONTROL, Processes
from oms.gateways.testvenue.control_routes import ControlRoutes
from oms.local import administering
from oms.messages.enums import Entitlement
from oms.testvenue.controls import FaultName
from oms.testvenue.faults.kinds import FAULTS
from pytest_quorate.venue import pytest_runtest_teardown as tear_down
from tests.integration.test_http_schema import CHECKS
from tests.integration.test_http_schema import TOOL as SCHEMATHESIS
from tests.support.controlled import Caller, add_user, until
from tests.support.seeds import seed_of_this_run
from tests.support.shared_venue import PASSWORD, PRICES, with_two_gateways

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("venue_restored")]

PRICE = f"{float(PRICES['ALDER']) * 0.9:.2f}"
ORDER = {"symbol": "ALDER", "side": "BUY", "price": PRICE, "order_qty": "10"}
REFUSE = {"user": GUEST, "fault": "refuse", "reason": "HALTED", "gateway": "h1"}
QUOTE = {"symbol": "ALDER", "side": "BUY", "levels": [{"qty": "1", "price": PRICE}]}
REQUESTS = [
    ("GET", "/v1/test/processes", None),
    ("POST", "/v1/test/reset", None),
    ("POST", "/v1/test/provoke", REFUSE),
    ("POST", "/v1/test/kill", {"process": "leader"}),
    ("POST", "/v1/test/restart", {"process": "g1"}),
    *(
        ("POST", f"/v1/test/counterparty/{action}", {"order_id": "1"})
        for action in ("fill", "cancel", "bust", "reject")
    ),
    ("POST", "/v1/test/counterparty/quote", QUOTE),
    ("POST", "/v1/test/counterparty/withdraw", {}),
    ("POST", "/v1/test/paths", {"symbol": "ALDER", "path": "gap down 1%"}),
    ("GET", "/v1/test/paths", None),
    ("GET", "/v1/test/paths/1", None),
    ("DELETE", "/v1/test/paths/1", None),
]


@pytest.fixture(scope="module")
def root(venue, venue_admin):
    return add_user(venue, venue_admin, Entitlement.ADMIN)


@pytest.fixture
def guest(venue):
    return Caller(venue.addresses_of("http")[0]).log_in(GUEST, PASSWORD)


def control_pid(venue):
    return Processes(venue.folder.run, venue.folder.logs).pid(CONTROL)


def problems(caller):
    """The distinct results of all requests."""
    return {caller.call(*request).problem for request in REQUESTS}


def open_orders(guest):
    return guest.get("/v1/orders?account=GST&open=true").body["orders"]


def assert_order_is_accepted_after_election(guest):
    order = ORDER | {"client_order_id": "patient"}
    until(lambda: guest.post("/v1/orders", order).status in {200, 201})
    assert len(open_orders(guest)) == 1


def test_the_tables_of_this_file_and_of_the_api_are_complete():
    routes = {(route.method, route.path.format(path_id=1)) for route in ControlRoutes(None).routes}
    assert routes == {(method, path) for method, path, _ in REQUESTS}
    assert set(get_args(FaultName)) == FAULTS.keys()


def test_only_an_administrator_may_use_a_control(venue, venue_admin, guest):
    assert guest.post("/v1/orders", ORDER).status == 201
    pids = venue.pids()
    assert problems(guest) == {(403, "FORBIDDEN")}
    for role in (Entitlement.RISK, Entitlement.READ, Entitlement.RISK | Entitlement.READ):
        assert problems(add_user(venue, venue_admin, role)) == {(403, "FORBIDDEN")}
    assert problems(Caller(guest.address)) == {(401, "UNKNOWN_CREDENTIALS")}

    revoked = add_user(venue, venue_admin, Entitlement.ADMIN)
    demoted = add_user(venue, venue_admin, Entitlement.ADMIN)
    for caller in (revoked, demoted):
        until(lambda caller=caller: caller.get("/v1/test/processes").status == 200)
    venue_admin("user", "password", revoked.user)
    venue_admin("grant", demoted.user, "venue", "none")
    until(lambda: demoted.get("/v1/test/processes").status != 200)
    assert problems(revoked) == {(401, "UNKNOWN_CREDENTIALS")}
    assert problems(demoted) == {(403, "FORBIDDEN")}

    assert venue.pids() == pids
    assert guest.post("/v1/orders", ORDER).status == 201  # No fault is pending.
    assert len(open_orders(guest)) == 2  # Nothing was reset.


def test_a_gateway_that_may_not_administer_offers_no_control(venue, root):
    administering.turn_off(venue.folder, "h1")
    try:
        assert problems(root) == {(403, "ADMINISTRATION_OFF")}
    finally:
        administering.turn_on(venue.folder, "h1")
        root.log_in(root.user, root.password)


def test_any_other_venue_answers_404_to_everybody(venue, root, guest):
    hidden = venue.folder.reset.rename(venue.folder.path / "hidden")
    try:
        venue.restart("h1")
        for caller in (root, guest, Caller(root.address), Caller(root.address, "no-token")):
            assert problems(caller) == {(404, "NOT_FOUND")}
        assert "only on a test venue" in root.call("DELETE", "/v1/test/kill").body["detail"]
    finally:
        hidden.rename(venue.folder.reset)
        venue.restart("h1")


def test_a_reset_is_complete_when_it_is_answered(venue, venue_admin, root, guest):
    before = guest.get("/v1/accounts/GST").body
    named = ORDER | {"client_order_id": "again"}
    first = guest.post("/v1/orders", named).body
    venue_admin("deposit", "GST", "500")
    venue_admin("phase", "BIRCH", "HALTED")
    assert root.post("/v1/test/provoke", REFUSE).status == 200
    venue.kill("g2")

    reset = root.post("/v1/test/reset")

    assert reset.status == 200, reset.body
    assert all(process["is_running"] for process in reset.body["processes"])
    assert guest.get("/v1/instruments/BIRCH").body["phase"] == "CONTINUOUS"
    assert open_orders(guest) == []
    assert guest.get("/v1/accounts/GST").body["balances"] == before["balances"]
    second = guest.post("/v1/orders", named)
    assert second.status == 201
    assert second.body["order_id"] != first["order_id"]


def test_an_idempotency_key_ends_with_any_reset(venue, root, guest):
    def cash():
        return Decimal(guest.get("/v1/accounts/GST").body["balances"][0]["cash"])

    def deposit():
        body = {"account": "GST", "amount": "7"}
        return root.post("/v1/admin/deposit", body, Idempotency_Key="again").body["is_repeat"]

    before = cash()
    for reset in (venue.reset, lambda: root.post("/v1/test/reset"), venue.reset):
        assert [deposit(), deposit()] == [False, True]
        assert cash() == before + 7
        reset()


def test_the_leader_is_killed_and_restarted(venue, root, guest):
    listed = root.get("/v1/test/processes").body
    assert {one["name"]: one["pid"] for one in listed["processes"]} == venue.pids()
    assert (listed["leader"], listed["gateway"]) == (venue.leader(), "h1")

    killed = root.post("/v1/test/kill", {"process": "leader"}).body
    name = killed["name"]
    assert killed == {"name": listed["leader"], "kind": "node", "is_running": False, "pid": None}
    assert venue.pids()[name] is None
    again = root.post("/v1/test/kill", {"process": name})
    assert again.problem == (409, "WRONG_STATE", "/process")
    assert_order_is_accepted_after_election(guest)
    applied = venue.statuses(5)[venue.leader()].applied_index

    restarted = root.post("/v1/test/restart", {"process": name})
    assert (restarted.status, restarted.body["pid"]) == (200, venue.pids()[name])
    assert venue.statuses(5)[name].applied_index >= applied


def test_a_venue_without_nodes_is_brought_back(venue, root, guest):
    for _ in range(2):  # The second request waits for the election.
        assert root.post("/v1/test/kill", {"process": "leader"}).status == 200
    refused = root.post("/v1/test/kill", {"process": "leader"})
    assert refused.problem == (409, "WRONG_STATE", "/process")
    assert root.post("/v1/test/kill", {"process": venue.asked()[0]}).status == 200
    assert root.get("/v1/test/processes").body["leader"] is None
    for name in ("n1", "n2"):
        assert root.post("/v1/test/restart", {"process": name}).status == 200
    assert venue.leader() is not None
    assert root.post("/v1/test/reset").status == 200
    assert venue.pids()["n3"] is not None
    assert_order_is_accepted_after_election(guest)


def test_the_gateway_that_carries_the_request_is_restarted_but_not_killed(venue, root):
    pid = venue.pids()["h1"]
    refused = root.post("/v1/test/kill", {"process": "h1"})
    assert refused.problem == (422, "NOT_OFFERED", "/process")
    accepted = root.post("/v1/test/restart", {"process": "h1"})
    assert (accepted.status, accepted.body["pid"]) == (202, pid)

    def listed():
        try:
            return root.get("/v1/test/processes").body.get("processes")
        except OSError, http.client.HTTPException:
            return None

    pids = {one["name"]: one["pid"] for one in until(listed)}
    assert pids["h1"] not in {None, pid}


def test_concurrent_controls_of_two_gateways_take_turns(venue, root):
    second = with_two_gateways(venue, "http")[1]
    was_on = administering.is_on(venue.folder, "h2")
    administering.turn_on(venue.folder, "h2")
    try:
        other = Caller(second).log_in(root.user, root.password)
        with ThreadPoolExecutor(6) as pool:
            kills = pool.map(
                lambda caller: caller.post("/v1/test/kill", {"process": "g2"}), [root, other] * 3
            )
            assert sorted(kill.status for kill in kills) == [200, 409, 409, 409, 409, 409]
            resets = pool.map(lambda caller: caller.post("/v1/test/reset"), [root, other] * 3)
            assert [reset.status for reset in resets] == [200] * 6
        assert other.post("/v1/test/kill", {"process": "h1"}).status == 200
        assert other.post("/v1/test/restart", {"process": "h1"}).status == 200
        assert root.get("/v1/test/processes").status == 200
    finally:
        if not was_on:
            administering.turn_off(venue.folder, "h2")


@pytest.mark.parametrize("ending", [signal.SIGKILL, signal.SIGTERM])
def test_a_control_process_that_has_ended_is_started_again(venue, root, ending):
    assert root.get("/v1/test/processes").status == 200
    pid = control_pid(venue)
    assert venue.kill(CONTROL, ending)
    assert venue.wait_gone(CONTROL, 30)
    assert root.get("/v1/demo") == (200, None)
    assert root.get("/v1/test/processes").status == 200
    assert control_pid(venue) not in {None, pid}
    assert root.get("/v1/demo") == (200, None)


def test_faults_reach_clients_of_rest_and_ouch(root, guest, venue_client):
    injected = root.post("/v1/test/provoke", REFUSE | {"user": "guest"})
    effect = "the next order will be rejected with reason HALTED"
    assert injected == (200, {"user": GUEST, "gateway": "h1", "effect": effect})
    assert guest.post("/v1/orders", ORDER).body["code"] == "HALTED"
    assert guest.post("/v1/orders", ORDER).status == 201

    client = venue_client("ANNA")
    found = root.post("/v1/test/provoke", {"user": "ANNA", "fault": "refuse", "reason": "HALTED"})
    assert found.body["gateway"] == "g1"
    with pytest.raises(OrderRejected) as rejection:
        client.enter("ALDER", "BUY", 10, PRICE).outcome(timeout=30)
    assert rejection.value.reason == RejectCode.HALTED


def test_a_fault_at_a_rate_is_counted_and_ended_by_rest(root, guest):
    limit = {"user": GUEST, "fault": "rate-limit"}
    options = {"gateway": "h1", "of": "order", "ms": 600_000, "rate": 1, "seed": 3}
    assert "probability 1 (seed 3)" in root.post("/v1/test/provoke", limit | options).body["effect"]
    assert [guest.post("/v1/orders", ORDER).status for _ in range(2)] == [429, 429]
    assert root.post("/v1/test/provoke", limit | {"count": True}).body["count"] == 2
    assert root.post("/v1/test/reset").status == 200
    assert root.post("/v1/test/provoke", limit | {"count": True}).body["count"] == 0
    assert guest.post("/v1/orders", ORDER).status == 201


def test_the_fixture_cancels_a_fault_that_was_injected_by_rest(root, guest, request):
    assert root.post("/v1/test/provoke", REFUSE).status == 200
    tear_down(request.node)
    assert guest.post("/v1/orders", ORDER).status == 201


@pytest.mark.skipif(SCHEMATHESIS is None, reason="schemathesis is not installed")
@pytest.mark.timeout(480)  # Schemathesis generates requests for every route under /v1/test.
def test_every_answer_of_a_test_venue_is_documented(root, tmp_path):
    host, port = root.address
    run = subprocess.run(
        [
            SCHEMATHESIS, "run", f"http://{host}:{port}/openapi.json",
            "--include-path-regex", "^/v1/test/", "--header", f"Authorization: Bearer {root.token}",
            "--checks", ",".join(CHECKS), "--max-examples", "10", "--seed", seed_of_this_run(),
            "--phases", "coverage,fuzzing", "--no-color",
        ],
        cwd=tmp_path, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert run.returncode == 0, run.stdout + run.stderr
    assert f"Tested: {len(REQUESTS)}\n" in run.stdout, run.stdout
    assert root.post("/v1/test/reset").status == 200


def test_an_invalid_request_names_its_field_and_changes_nothing(venue, root, guest):
    late = {"user": GUEST, "fault": "late", "gateway": "h1"}
    pids = venue.pids()
    for path, body, field in [
        ("provoke", late | {"user": "NOBODY"}, "user"),
        ("provoke", late | {"user": "H1"}, "user"),  # the gateway's own session
        ("provoke", late | {"user": "ADMIN"}, "user"),  # the owner, who has no client session
        ("provoke", late | {"user": root.user}, "user"),  # It would delay this very response.
        ("provoke", REFUSE | {"user": root.user}, "user"),  # This user cannot enter orders.
        ("provoke", late | {"fault": "early"}, "fault"),
        ("provoke", late | {"fault": "gap"}, "fault"),
        ("provoke", late | {"ms": 0}, "ms"),
        ("provoke", late | {"ms": 600_001}, "ms"),
        ("provoke", late | {"fault": "lost", "ms": 5}, "ms"),
        ("provoke", late | {"reason": "HALTED"}, "reason"),
        ("provoke", late | {"fault": "refuse"}, "reason"),
        ("provoke", REFUSE | {"reason": "BORED"}, "reason"),
        ("provoke", late | {"gateway": "h9"}, "gateway"),
        ("provoke", late | {"fault": "half", "gateway": "r1"}, "fault"),
        ("provoke", late | {"of": "balance"}, "of"),
        ("provoke", late | {"rate": 1.5}, "rate"),
        ("provoke", late | {"seed": 7}, "seed"),
        ("provoke", late | {"count": True}, "count"),
        ("provoke", {"user": "NOBODY", "fault": "late", "count": True}, "user"),
        ("provoke", {"user": "EVA", "fault": "late"}, "gateway"),
        ("provoke", late | {"at": "h1"}, "at"),
        ("kill", {}, "process"),
        ("kill", {"process": "n9"}, "process"),
        ("kill", {"process": CONTROL}, "process"),
        ("kill", {"process": "../n1"}, "process"),
        ("kill", {"process": "n1", "signal": 19}, "signal"),
        ("restart", {"process": "n9"}, "process"),
    ]:
        assert root.post(f"/v1/test/{path}", body).problem == (400, "MALFORMED", f"/{field}"), body
    absent = root.post("/v1/test/provoke", {"user": "EVA", "fault": "cut", "gateway": "g1"})
    assert absent.problem == (409, "WRONG_STATE", "/user")
    assert root.post("/v1/test/reset", {"hard": True}).problem == (400, "MALFORMED")
    assert venue.pids() == pids
    assert guest.post("/v1/orders", ORDER).status == 201
