"""HTTP against a real venue: the manual's examples, and problems reported at other venues."""

import base64
import json
import os
import re
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from email.message import Message
from pathlib import Path
from textwrap import dedent
from typing import NamedTuple

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from websockets.sync.client import connect

from oms.admin import credentials
from oms.admin.samples import GUEST
from oms.cli.admin.administrator import administrator
from oms.messages import admin_commands as ac
from oms.messages import link, views
from oms.messages.enums import CredentialKind
from tests.support.http_client import fetch
from tests.support.shared_venue import PASSWORD, PRICES, with_two_gateways

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "docs/protocols/http.md").read_text(encoding="utf-8")
RESTING_PRICE = f"{float(PRICES['ALDER']) * 0.9:.2f}"
VARYING = re.compile(r'("(?:order_id|created_at|updated_at|seq)": )"[0-9TZ:.-]+"')
OPEN_ORDERS = "/v1/orders?account=GST&open=true"

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(110),
    pytest.mark.usefixtures("venue_restored"),
]


class Response(NamedTuple):
    status: int
    headers: Message
    body: dict


class Running:
    """A venue with two HTTP gateways, and its guest."""

    def __init__(self, venue, password, folder):
        self.venue, self.password = venue, password
        self.urls = [f"http://{host}:{port}" for host, port in venue.addresses_of("http")]
        self.key = folder / "key.pem"
        self.private_key = Ed25519PrivateKey.generate()
        self.add_key()
        body = json.dumps({"user": GUEST, "password": password})
        self.token = self.ask("POST", "/v1/tokens", body)["token"]
        self.venue_id = self.ask("GET", "/v1/cluster")["venue_id"]

    def add_key(self):
        """As `oms admin user key` does."""
        key = self.private_key
        self.key.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        public = key.public_key().public_bytes_raw()
        with administrator(self.venue.folder.path) as admin:
            users = admin.read(link.GetDirectory(), views.Directory).users
            user = next(one for one in users if one.name.strip() == GUEST)
            place = credentials.free_places(user.credentials)[0]
            command = ac.SetCredential(
                0, 0, 0, 0, user.user_id, place, CredentialKind.ED25519, b"", public
            )
            admin.execute(command)

    def ask(self, method, path, body=None, at=0, **more):
        """Send a request that must succeed, and return the body of the response."""
        response = self.send(method, path, body, at, **more)
        assert 200 <= response.status < 300, response
        return response.body

    def enter(self, **changes):
        """Enter an order for one share that rests in the book, with any fields changed."""
        order = {
            "client_order_id": uuid.uuid4().hex,
            "account": "GST",
            "symbol": "ALDER",
            "side": "BUY",
            "ord_type": "LIMIT",
            "time_in_force": "DAY",
            "price": RESTING_PRICE,
            "order_qty": "1",
        }
        return self.send("POST", "/v1/orders", json.dumps(order | changes))

    def send(self, method, path, body=None, at=0, **more):
        """Send a request to the gateway with index `at`, and return the response."""
        headers = {"Authorization": f"Bearer {getattr(self, 'token', '')}"} | more
        data = None if body is None else body.encode()
        if "Quorate-Signature" in headers or path == "/v1/tokens":
            del headers["Authorization"]
        reply = fetch(self.urls[at] + path, data, headers, method=method)
        return Response(reply.status, reply.headers, reply.json())


@pytest.fixture(scope="module")
def running(venue, tmp_path_factory):
    """With another gateway, which any venue may get."""
    with_two_gateways(venue, "http")
    usual = {name: venue.folder.gateway_settings(name).read_text("utf-8") for name in ("h1", "h2")}

    def configure(name, text):
        venue.folder.gateway_settings(name).write_text(text, "utf-8")
        venue.restart(name)

    for name, text in usual.items():  # A low rate limit is quickly reached by the last test.
        limited = re.sub("orders_per_second = .*", "orders_per_second = 10", text)
        configure(name, "binance_weight_per_minute = 249\n" + limited)
    yield Running(venue, PASSWORD, tmp_path_factory.mktemp("http"))
    for name, text in usual.items():  # Other files share the venue.
        configure(name, text)


def test_a_gateways_settings_limit_binances_request_weight(running):
    url = f"{running.urls[0]}/binance/api/v3/depth?symbol=OAK&limit=5000"
    reply = fetch(url)
    assert reply.status == 429
    assert "current limit is 249 request weight" in reply.json()["msg"]


def test_the_first_order_by_curl(running):
    """The manual's commands print what it shows, except for IDs, times and sequence numbers."""
    blocks = re.findall(r"```console\n(.*?) *```", PAGE, re.DOTALL)
    assert len(blocks) == 8
    script, shown = "", ""
    for block in map(dedent, blocks):
        command = re.match(r"\$ ((?:.*[\\,]\n)*.*\n)", block)
        assert command is not None
        script += command[1].replace("python3", sys.executable)
        shown += block[command.end() :]
    env = os.environ | {"API": running.urls[0], "PASSWORD": running.password}
    printed = subprocess.check_output(["bash", "-ec", script], env=env, text=True)
    assert VARYING.sub(r"\1", printed) == VARYING.sub(r"\1", shown)


def test_a_signed_request_by_the_manual(running):
    """Its code, at either gateway."""
    code = re.search(r"```python\n(.*?)```", PAGE, re.DOTALL)
    assert code is not None
    names: dict = {}
    exec(code[1], names)
    path = "/v1/orders?account=GST&open=true"
    for at in (0, 1):
        signed = names["sign"](running.key, GUEST, running.venue_id, "GET", path)
        assert "orders" in running.ask("GET", path, at=at, **signed)


def test_a_repeated_link_at_another_gateway_is_the_same_link(running):
    order = {"client_order_id": "bracket", "symbol": "ALDER", "side": "BUY", "order_qty": "1"}
    body = json.dumps(order | {"price": "80", "take_profit": "120", "stop_loss": "70"})
    with ThreadPoolExecutor(2) as pool:
        both = list(pool.map(lambda at: running.send("POST", "/v1/orders", body, at), (0, 1)))
    assert sorted(one.status for one in both) == [200, 201]
    assert both[0].body == both[1].body
    link = running.ask("DELETE", f"/v1/links/{both[0].body['link_id']}", at=1)
    assert [one["ord_status"] for one in (link["entry"], *link["legs"])] == ["CANCELED"] * 3


def test_a_repeat_at_another_gateway_is_the_same_order(running):
    """With `min_seq` the second gateway's answer has what the first one has answered before."""
    body = {"client_order_id": "twice", "symbol": "ALDER", "side": "BUY", "price": "80"}
    text = json.dumps(body | {"order_qty": "1"})
    first, again = (running.ask("POST", "/v1/orders", text, at=at) for at in (0, 1))
    assert first["order_id"] == again["order_id"]
    path = f"/v1/orders/{first['order_id']}?min_seq={again['seq']}"
    assert running.ask("GET", path, at=1)["client_order_id"] == "twice"


def test_a_repeated_request_returns_the_first_order(running):
    """After a timeout, a client must be able to find out whether its order exists.

    Reported in https://github.com/ccxt/ccxt/issues/2599 and https://github.com/ccxt/ccxt/pull/1880.
    """
    first, again = (running.enter(client_order_id="repeated") for _ in range(2))
    assert (first.status, again.status) == (201, 200)
    assert again.body["order_id"] == first.body["order_id"]
    different = running.enter(client_order_id="repeated", order_qty="2")
    assert (different.status, different.body["code"]) == (409, "CLIENT_ORDER_ID_USED")
    assert different.body["order"]["order_id"] == first.body["order_id"]


def test_small_clock_skew_is_accepted_and_large_skew_is_reported(running):
    """A clock that is a few seconds off must not cause every signed request to be rejected.

    Reported in https://github.com/ccxt/ccxt/issues/773 and
    https://github.com/bmino/binance-triangle-arbitrage/issues/51.
    """

    def send_signed(ahead_s):
        timestamp = str(int((time.time() + ahead_s) * 1000))
        text = f"{running.venue_id}\n{timestamp}\nGET\n{OPEN_ORDERS}\n"
        signature = base64.b64encode(running.private_key.sign(text.encode())).decode()
        headers = {
            "Quorate-User": GUEST,
            "Quorate-Timestamp": timestamp,
            "Quorate-Signature": signature,
        }
        return running.send("GET", OPEN_ORDERS, **headers)

    for ahead_s in (-90, 90):
        response = send_signed(ahead_s)
        assert (response.status, response.body["code"]) == (401, "CLOCK_SKEW")
        assert response.body["skew_ms"] == pytest.approx(ahead_s * 1000, abs=5_000)
    assert send_signed(5).status == 200


def test_an_idle_stream_sends_its_last_sequence_number_every_second(running):
    """A client must be able to tell an idle stream from one that has stopped.

    Reported in https://github.com/alpacahq/alpaca-py/issues/740. The interval is tested in virtual
    time, by `test_stream_heartbeats.py`.
    """
    url = running.urls[0].replace("http", "ws", 1) + "/v1/stream"
    heartbeats = []
    with connect(url, additional_headers={"Authorization": f"Bearer {running.token}"}) as stream:
        stream.send(json.dumps({"op": "subscribe", "channel": "orders", "account": "GST"}))
        while len(heartbeats) < 4:
            message = json.loads(stream.recv(timeout=60))
            if message["type"] == "heartbeat":
                heartbeats.append(message)
    # The first heartbeat may precede the subscription.
    assert all(heartbeat["seqs"].get("orders:GST") for heartbeat in heartbeats[1:]), heartbeats


def test_numbers_are_plain_decimal_strings_and_are_never_rounded(running):
    """Exponents must be rejected clearly, and JavaScript must not round IDs above 2^53.

    Reported in https://github.com/sammchardy/python-binance/issues/212 and
    https://github.com/binance/binance-connector-js/issues/536.
    """
    invalid = {"price": ["4.252e-05", 108.05, "1,080.50", "NaN"], "order_qty": ["1e2", -1]}
    for field, values in invalid.items():
        for value in values:
            response = running.enter(**{field: value})
            assert response.status == 400, value
            assert response.headers["content-type"].startswith("application/problem+json")
            assert response.body["errors"][0]["pointer"] == f"/{field}"
    off_tick = running.enter(price=RESTING_PRICE + "1")
    assert (off_tick.status, off_tick.body["code"]) == (422, "BAD_PRICE")
    accepted = running.enter()
    assert accepted.status == 201
    assert [name for name, value in accepted.body.items() if type(value) in {int, float}] == []


def test_paging_returns_each_of_many_simultaneous_orders_once(running):
    """Orders that share a timestamp must not be lost between two pages.

    Reported in https://github.com/ccxt/ccxt/pull/9409 and
    https://github.com/hitbtc-com/hitbtc-api/issues/130.
    """
    with ThreadPoolExecutor(25) as pool:
        entered = {one.body["order_id"] for one in pool.map(lambda _: running.enter(), range(25))}
    pages = [running.ask("GET", f"{OPEN_ORDERS}&limit=7")]
    while cursor := pages[-1]["next"]:
        pages.append(running.ask("GET", f"{OPEN_ORDERS}&limit=7&cursor={cursor}"))
    listed = [order["order_id"] for page in pages for order in page["orders"]]
    assert len(entered) == 25
    assert sorted(listed) == sorted(entered)


def test_a_client_order_id_is_any_printable_ascii_of_up_to_64_characters(running):
    """The IDs that trading systems generate must be accepted, and a rejection must state the rule.

    Reported in https://github.com/nautechsystems/nautilus_trader/issues/3651 and
    https://github.com/nautechsystems/nautilus_trader/issues/383.
    """
    for valid in (
        "a" * 64,
        "O-20210711-193500-VENUE-001-001-982",
        "6d47a5f0-6fd4-4b84-b56e-c23f0f689c20",
        "x.y:z|/+=~&?#",
    ):
        response = running.enter(client_order_id=valid)
        assert response.status == 201, response
        assert response.body["client_order_id"] == valid
    for invalid in ("a" * 65, "", "größe", "two words"):
        response = running.enter(client_order_id=invalid)
        assert response.status == 400, invalid
        assert "64" in response.body["detail"] + response.body["errors"][0]["detail"]


def test_a_client_that_exceeds_the_order_rate_can_still_cancel(running):
    """Cancels have their own rate limit. This test exhausts the order limit, so it must be last.

    Reported in https://github.com/hummingbot/hummingbot/issues/1291 and
    https://github.com/sammchardy/python-binance/issues/128.
    """
    order_id = running.enter().body["order_id"]
    for _ in range(3_000):
        response = running.enter()
        if response.status == 429:
            break
    assert response.status == 429
    assert int(response.headers["retry-after"]) >= 1
    assert running.send("DELETE", f"/v1/orders/{order_id}").status == 200
