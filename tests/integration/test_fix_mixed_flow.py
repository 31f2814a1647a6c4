"""A third-party FIX engine trades a mixed flow through `oms up` and a SIGKILL of the leader.

By the engine's own record, no order is lost, duplicated or reordered. By the gateway's metric, at
least 90% of the accepted orders took the compiled path. Run pytest with `-s` to see the figures.
"""

from contextlib import closing
from decimal import Decimal

import pytest

from oms.admin.samples import demo_config
from oms.cli import up_metrics
from oms.config.timeouts import TEST_ELECTION_TIMEOUT_MS
from oms.local.venue import LocalVenue
from tests.support import prometheus
from tests.support.fix_engine import STRICT, Engine, build_quickfixgo, settings
from tests.support.fix_mixed_flow import MixedFlow, check_record
from tests.support.oms_command import oms_here
from tests.support.operated_venue import wait_for

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

BEGIN = "FIX.4.4"
CONFIG = demo_config(1)
USER = CONFIG.users[0]
PRICES = {one.symbol: int(Decimal(one.reference_price) * 100) for one in CONFIG.instruments[:4]}
BURST = 50  # The engine sends this many requests without waiting for a response.
COMPILED_SHARE_MIN = 0.9


@pytest.fixture
def venue(tmp_path):
    """Three nodes, the gateways for OUCH and FIX, and `history`."""
    data = tmp_path / "venue"
    with LocalVenue.format(
        data, CONFIG, others=["fix"], election_timeout_ms=TEST_ELECTION_TIMEOUT_MS
    ) as made:
        started = oms_here("up", "--data", str(data), environment={})
        assert started.returncode == 0, started.stderr
        yield made


@pytest.fixture
def go_peer(tmp_path):
    """The peer is built first, so that no venue runs idle meanwhile."""
    return build_quickfixgo(tmp_path)


def test_quickfixgo_trades_a_mixed_flow_through_the_loss_of_the_leader(
    go_peer, tmp_path, venue, seed
):
    command, dictionaries = go_peer
    session = {"Password": USER.password, "DataDictionary": str(dictionaries / "FIX44.xml")}
    with closing(start_engine(command, session, venue, tmp_path)) as engine:
        trade_and_check(engine, venue, MixedFlow(seed, PRICES).requests(1000))


@pytest.mark.slow
def test_quickfixj_trades_a_long_mixed_flow_through_the_loss_of_the_leader(
    java_peer, tmp_path, venue, seed
):
    session = {"LogonTag": f"554={USER.password}", "ValidateIncomingMessage": "Y"}
    with closing(start_engine(java_peer, session, venue, tmp_path)) as engine:
        trade_and_check(engine, venue, MixedFlow(seed, PRICES).requests(5000))


def start_engine(command, session, venue, directory):
    ((host, port),) = venue.addresses_of("fix")
    address = {"SocketConnectHost": host, "SocketConnectPort": str(port)}
    session = session | {"BeginString": BEGIN, "SenderCompID": USER.name}
    file = settings(directory / "engine.cfg", STRICT | address, [session])
    return Engine([*command, str(file)], directory / "engine.log")


def trade_and_check(engine, venue, requests):
    engine.until(BEGIN, "on")
    middle = len(requests) // 2
    trade(engine, requests[: middle - BURST])
    leader = venue.leader()
    send(engine, requests[middle - BURST : middle])
    assert venue.kill(leader)  # The last burst is in flight, and the next one finds no leader.
    trade(engine, requests[middle:])
    assert venue.leader() not in {None, leader}

    engine.send(BEGIN, "35=AF|584=open|585=7")
    engine.until(BEGIN, "584=open", "912=Y")
    assert engine.refused() == []
    received = [message for _, way, message in engine.messages if way == "in"]
    listed = {one["37"]: int(one["151"]) for one in received if "584" in one}
    assert check_record(requests, [one for one in received if "584" not in one]) == listed
    with_parties = {one.cl_ord_id for one in requests if "448=" in one.text}
    assert with_parties <= {one["11"] for one in received if "448" in one}
    fill_count = sum(one.get("150") == "F" for one in received)
    print(f"{len(requests)} requests, {fill_count} fills, {len(listed)} orders left open")
    check_paths(venue, [request for request in requests if request.msg_type == "D"])


def trade(engine, requests):
    for first in range(0, len(requests), BURST):
        burst = requests[first : first + BURST]
        send(engine, burst)
        engine.until(BEGIN, f"11={burst[-1].cl_ord_id}")


def send(engine, requests):
    for request in requests:
        engine.send(BEGIN, request.text)


def check_paths(venue, orders):
    """Both processes have counted each order once, and the gateway has compiled enough of them."""
    addresses = up_metrics.addresses(venue.folder)

    def counts(process, metric):
        """The orders on the compiled path, and on the general path."""
        found = prometheus.values(prometheus.get(addresses[process], "/metrics")[1])
        return [int(found[f'{metric}{{path="{path}"}}']) for path in ("compiled", "general")]

    wait_for(lambda: sum(counts("history", "quorate_history_orders_total")) >= len(orders))
    history = counts("history", "quorate_history_orders_total")
    gateway = counts("f1", "quorate_gateway_orders_total")
    accepted = sum(order.kind != "rejected" for order in orders)
    # The metric includes rejected orders. At worst, every order on the general path was accepted.
    share = (accepted - gateway[1]) / accepted
    print(f"{len(orders)} orders, {accepted} accepted, of which at least {share:.1%} compiled")
    for name, (compiled, general) in (("gateway", gateway), ("history", history)):
        print(f"{name}: {compiled} compiled ({compiled / len(orders):.1%}), {general} general")
    assert sum(gateway) == sum(history) == len(orders)
    assert share >= COMPILED_SHARE_MIN
