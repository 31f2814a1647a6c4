"""Administration through real gateways: their keys, the manual's example, and a failover."""

import itertools
import json
import os
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import msgspec
import pytest
import zmq
from typer.testing import CliRunner

from oms.admin.instruments import UNSIGNED
from oms.cli.main import app
from oms.config import AccountConfig, InstrumentConfig, UserConfig, VenueConfig
from oms.local.venue import LocalVenue
from oms.messages import admin_commands as ac
from oms.messages import link, views
from oms.messages.commands import Act, Login
from oms.messages.enums import Protocol
from oms.wire.transport import keys, sockets
from tests.integration.test_proxies import Front
from tests.support.certificates import make_certificate
from tests.support.http_client import fetch
from tests.support.page_examples import shown_text
from tests.support.proxies import running_proxy

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

CONFIG = VenueConfig(
    instruments=[InstrumentConfig(symbol="OAK", reference_price="100.00")],
    participants=["NORTH"],
    accounts=[AccountConfig(firm="GST", participant="NORTH", cash="1000000")],
    users=[
        UserConfig(name="ADA", participant="NORTH", password="secret", accounts=[], role="admin"),
        UserConfig(name="TOM", participant="NORTH", password="secret", accounts=["GST"]),
    ],
)
DEPOSIT = {"account": "GST", "amount": "1"}
_NAMES = itertools.count()


@pytest.fixture(scope="module")
def running():
    """The gateways h1 and h2 administer, and h3 does not."""
    with LocalVenue.temporary(
        CONFIG, gateway_count=0, others=["http"] * 3, administers=True
    ) as made:
        turn(made, "h3", "off")
        yield made


def turn(venue, gateway, setting):
    words = ["gateway", "administration", gateway, setting, "--data", str(venue.folder.path)]
    assert CliRunner().invoke(app, words, catch_exceptions=False).exit_code == 0


def urls(venue):
    return [f"http://{host}:{port}" for host, port in venue.addresses_of("http")]


def post(url, path, body, token="", key=None):
    headers = {"Authorization": f"Bearer {token}"} | ({"Idempotency-Key": key} if key else {})
    reply = fetch(url + path, json.dumps(body), headers)
    return reply.status, reply.json()


def settled(url, path, body, token, key=None):
    """Repeat a request for as long as the venue is unavailable or the outcome is unknown."""
    while (found := post(url, path, body, token, key))[0] in {503, 504}:
        time.sleep(0.05)
    return found


def log_in(url, user="ADA"):
    return post(url, "/v1/tokens", {"user": user, "password": "secret"})[1]["token"]


def read(venue, request, answer):
    return venue.requests().ask(venue.leader(), request, answer, 10)


def cash(venue):
    return read(venue, link.GetAccount(1), views.AccountView).cash // 10_000


def trades(url):
    order = {
        "client_order_id": f"o{next(_NAMES)}", "symbol": "OAK", "side": "BUY", "price": "99",
        "order_qty": "1",
    }  # fmt: skip
    return settled(url, "/v1/orders", order, log_in(url, "TOM"))[0] in {200, 201}


def test_the_example_of_the_manual(running):
    url, before = urls(running)[0], cash(running)
    example = shown_text("docs/remote-administration.md", "Perform an operation", "sh")
    environment = os.environ | {"URL": url, "TOKEN": log_in(url)}
    results = [
        json.loads(subprocess.check_output(["sh", "-c", example], env=environment)) for _ in "12"
    ]
    assert [one["is_repeat"] for one in results] == [False, True]
    assert cash(running) == before + 250


def test_the_owner_turns_administration_on_and_off_while_the_gateway_trades(running):
    first, _, third = urls(running)
    before, old_token = cash(running), log_in(third)

    def deposit(url, token):
        status, body = settled(url, "/v1/admin/deposit", DEPOSIT, token, f"k{next(_NAMES)}")
        return body.get("code", status)

    assert deposit(third, log_in(first)) == "ADMINISTRATION_OFF"
    assert deposit(first, old_token) == "UNKNOWN_CREDENTIALS"
    turn(running, "h3", "on")
    token = log_in(third)
    assert (deposit(third, token), deposit(first, token), trades(third)) == (200, 200, True)
    turn(running, "h3", "off")
    assert (deposit(third, token), trades(third)) == ("ADMINISTRATION_OFF", True)
    assert deposit(first, token) == "UNKNOWN_CREDENTIALS"
    assert cash(running) == before + 2


@pytest.mark.parametrize(("key_name", "gain"), [("gateway", 0), ("gateway-admin-h1", 7)])
def test_the_same_act_has_an_effect_only_under_an_administering_key(running, key_name, gain):
    """The test takes the place of the stopped gateway h3."""
    running.stop(names=["h3"])
    directory, before = read(running, link.GetDirectory(), views.Directory), cash(running)
    own = next(one for one in directory.sessions if one.name.strip(" \0") == "h3")
    ada = next(one.user_id for one in directory.users if one.name.startswith("ADA"))
    asker = next(
        one for one in directory.sessions if (one.user_id, one.protocol) == (ada, Protocol.HTTP)
    )
    act = Act(
        own.session_id, own.conn_epoch + 1, 1, 1 << 62, (ac.DepositCash(*UNSIGNED, 1, 70_000),),
        asker.session_id, 0, 0, 1 << 62,
    )  # fmt: skip
    frame = msgspec.msgpack.encode(link.Push(5, [Login(own.session_id, 100 + gain, 5), act]))
    known, leader = keys.KeyFolder(running.folder.keys), running.leader()
    address = next(one.pull for one in running.nodes if one.node_id == leader)
    pair, public = known.pair(key_name), known.public(keys.node_name(leader))
    with (
        zmq.Context() as context,
        sockets.push(context, address, pair=pair, server_public=public) as push,
    ):
        assert push.poll(30_000, zmq.POLLOUT)
        push.send(frame)
        while (own.conn_epoch, own.client_seq) != (act.conn_epoch, 1):
            own = read(running, link.GetDirectory(), views.Directory).sessions[own.session_id - 1]
    assert cash(running) == before + gain
    running.restart("h3")


def test_two_gateways_apply_each_operation_once_although_the_leader_is_killed(running):
    both, before, count = urls(running)[:2], cash(running), 40
    token, halfway = log_in(both[0]), threading.Event()

    def perform_all(url):
        results = []
        for number in range(count):
            if number == count // 2:
                halfway.set()
            results.append(settled(url, "/v1/admin/deposit", DEPOSIT, token, f"deposit-{number}"))
            if number % 4 == 0:
                body = {"account": f"N{number}", "participant": "NORTH", "cash": "5"}
                results.append(settled(url, "/v1/admin/add-account", body, token, f"add-{number}"))
        return results

    leader = running.leader()
    with ThreadPoolExecutor() as pool:
        pending = pool.map(perform_all, both)
        assert halfway.wait(120)
        assert running.kill(leader)
        first, second = pending
    for (status, one), (other_status, other) in zip(first, second, strict=True):
        assert (status, other_status) == (200, 200), (one, other)
        assert one["is_repeat"] or other["is_repeat"]
        assert one | {"is_repeat": True} == other | {"is_repeat": True}
    assert cash(running) == before + count
    assert len(read(running, link.GetDirectory(), views.Directory).accounts) == 1 + count // 4
    running.restart(leader)
    assert trades(both[1])


def test_an_api_key_from_one_gateway_can_be_revoked_at_the_other(running):
    first, second, _ = urls(running)
    status, added = settled(first, "/v1/admin/add-api-key", {"user": "TOM"}, log_in(first), "api")
    assert status == 200, added
    assert added["secret"] == keys.api_secret(running.folder.keys, b"1", 3, added["key_id"])
    body = {"key_id": added["key_id"]}
    assert settled(second, "/v1/admin/revoke-api-key", body, log_in(second), "revoke")[0] == 200


def test_behind_a_proxy_the_other_gateway_returns_an_operations_own_outcome(running, tmp_path):
    """The gateways take turns. As in the console, the second copy's deadline has passed."""
    certificate, before = tmp_path / "venue.pem", cash(running)
    make_certificate(certificate)
    ports = [port for _, port in running.addresses_of("http")[:2]]
    login = {"Host": "127.0.0.1", "Authorization": f"Bearer {log_in(urls(running)[0])}"}
    with running_proxy("nginx", tmp_path, certificate, ports) as port:

        def send(name, body, key, query=""):
            headers = login | {"Idempotency-Key": key}
            front = Front(port, certificate)
            return front.send("POST", f"/v1/admin/{name}{query}", body, headers).json()

        def twice(*request):
            return send(*request), send(*request, expired)

        expired = "?deadline=2020-01-01T00:00:00Z"
        first, repeat = twice("add-user", {"name": "EVE", "accounts": ["GST"]}, "proxied-user")
        assert first["password"]
        assert (repeat["user_id"], repeat["password"]) == (first["user_id"], None)
        first, repeat = twice("deposit", DEPOSIT, "proxied-deposit")
        assert (first["is_repeat"], repeat) == (False, first | {"is_repeat": True})
        rejections = twice("deposit", DEPOSIT | {"amount": "-9000000"}, "proxied-withdrawal")
        assert [one["reason"] for one in rejections] == ["AMOUNT_UNAVAILABLE"] * 2
        assert send("deposit", DEPOSIT, "proxied-late", expired)["code"] == "TOO_LATE"
    assert cash(running) == before + 1
