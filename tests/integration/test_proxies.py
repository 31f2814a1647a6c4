"""Two gateways behind the real nginx and HAProxy, configured with the text of docs/proxy.md."""

import contextlib
import json
import re
import ssl
import threading
import time
from http.client import HTTPSConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urljoin

import pytest
from websockets.sync.client import connect

from oms.admin.samples import GUEST
from tests.integration.test_http_gateway import RESTING_PRICE, Running
from tests.support.browser import DRIVER, browser
from tests.support.certificates import make_certificate
from tests.support.console import ENTER
from tests.support.http_client import Reply
from tests.support.page_examples import shown_text
from tests.support.proxies import PAGE, running_proxy
from tests.support.shared_venue import PASSWORD, with_two_gateways

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(180),
    pytest.mark.usefixtures("venue_restored"),
]
ORDER = {"symbol": "ALDER", "side": "BUY", "price": RESTING_PRICE, "order_qty": "1"}


class Front:
    """A client of the proxy."""

    def __init__(self, port, certificate):
        self.port, self.tls = port, ssl.create_default_context(cafile=certificate)

    def send(self, method, path, body=None, headers=None, source="127.0.0.1"):
        connection = HTTPSConnection(
            "127.0.0.1", self.port, timeout=60, context=self.tls, source_address=(source, 0)
        )
        with contextlib.closing(connection):
            headers = {"Host": "venue.example"} | (headers or {})
            connection.request(method, f"/exchange{path}", body and json.dumps(body), headers)
            response = connection.getresponse()
            return Reply(response.status, response.headers, response.read())

    def log_in(self):
        reply = self.send("POST", "/v1/tokens", {"user": GUEST, "password": PASSWORD})
        return {"Authorization": f"Bearer {reply.ok().json()['token']}"}


@pytest.fixture(scope="module")
def gateway_ports(venue):
    addresses = with_two_gateways(venue, "http")
    usual = {name: venue.folder.gateway_settings(name).read_text("utf-8") for name in ("h1", "h2")}

    def configure(name, text):
        venue.folder.gateway_settings(name).write_text(text, "utf-8")
        venue.restart(name)

    keys = shown_text(PAGE, "Prepare the gateways", "toml")
    for name, text in usual.items():
        configure(name, keys + re.sub(r"(?m)^hosts = .*\n", "", text))
    yield [port for _, port in addresses]
    for name, text in usual.items():  # Other files share the venue.
        configure(name, text)


@pytest.fixture(params=["nginx", "haproxy"])
def start_proxy(request, tmp_path):
    certificate = tmp_path / "venue.pem"
    make_certificate(certificate)
    with contextlib.ExitStack() as stack:

        def start(ports, issuer=None):
            proxy = running_proxy(request.param, tmp_path, certificate, ports, issuer)
            return Front(stack.enter_context(proxy), certificate)

        yield start


@pytest.fixture
def front(start_proxy, gateway_ports):
    return start_proxy(gateway_ports)


class Ready(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(204)
        self.end_headers()


def test_the_proxy_verifies_the_certificate_of_a_remote_gateway(start_proxy, tmp_path):
    own, other = tmp_path / "own.pem", tmp_path / "other.pem"
    make_certificate(own)
    make_certificate(other)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(own)
    with ThreadingHTTPServer(("127.0.0.1", 0), Ready) as gateway:
        gateway.socket = tls.wrap_socket(gateway.socket, server_side=True)
        threading.Thread(target=gateway.serve_forever).start()
        ports = [gateway.server_port] * 2
        try:
            assert start_proxy(ports, own).send("GET", "/v1/clock").status == 204
            assert start_proxy(ports, other).send("GET", "/v1/clock").status in {502, 503}
        finally:
            gateway.shutdown()


def test_the_api_works_under_a_prefix(front, venue, tmp_path):
    check_orders_and_stream(front)
    check_signatures(front, Running(venue, PASSWORD, tmp_path))
    check_pages(front)
    # Only a client on the gateway's host may omit the key. A forged address must have no effect.
    forged = {"X-Forwarded-For": "192.0.2.1"}
    front.send("GET", "/binance/api/v3/depth?symbol=ALDER", headers=forged).ok()
    wrong = {"user": f"U{front.port}", "password": "wrong"}
    assert any(front.send("POST", "/v1/tokens", wrong).status == 429 for _ in range(20))
    for _ in range(2):
        assert front.send("POST", "/v1/tokens", wrong, source="127.0.0.2").status == 401


def check_orders_and_stream(front):
    """The gateways take turns, so each cancel reaches the gateway that did not place the order."""
    login, url = front.log_in(), f"wss://127.0.0.1:{front.port}/exchange/v1/stream"
    with connect(url, ssl=front.tls, additional_headers=login, proxy=None) as stream:
        stream.send(json.dumps({"op": "subscribe", "channel": "orders", "account": "GST"}))
        messages = map(json.loads, stream)
        next(one for one in messages if one["type"] == "subscribed")
        orders = (one["order"] for one in messages if one["type"] == "event")
        for _ in range(10):
            order_id = front.send("POST", "/v1/orders", ORDER, login).ok().json()["order_id"]
            front.send("DELETE", f"/v1/orders/{order_id}", None, login).ok()
            for status in ("NEW", "CANCELED"):
                order = next(orders)
                assert (order["order_id"], order["ord_status"]) == (order_id, status)


def check_signatures(front, running):
    manual = {}
    exec(shown_text("docs/protocols/http.md", "Signed requests", "python"), manual)
    order_id = running.enter().body["order_id"]
    for method, path in (("GET", "/v1/accounts/%47ST"), ("DELETE", f"/v1/%6Frders/{order_id}")):
        signed = manual["sign"](running.key, GUEST, running.venue_id, method, path)
        front.send(method, path, None, signed).ok()


def check_pages(front):
    assert front.send("GET", "").headers["Location"].endswith("/exchange/")
    assert front.send("GET", "/openapi.json").json()["servers"] == [{"url": "/exchange"}]
    assert front.send("GET", "/", headers={"Origin": "https://other.example"}).status == 403
    for page in ("/", "/docs"):
        links = re.findall(r'(?:src|href)="([^#"]+)"', front.send("GET", page).content.decode())
        assert links
        for link in links:
            target = urljoin(f"/exchange{page}", link)
            assert target.startswith("/exchange/")
            front.send("GET", target.removeprefix("/exchange")).ok()


@pytest.mark.parametrize("method", ["POST", "PATCH", "DELETE", "PUT"])
def test_a_change_is_not_repeated_when_its_response_is_lost(start_proxy, method):
    received = []

    class Gateway(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response_only(200)
            self.end_headers()

    setattr(Gateway, f"do_{method}", lambda handler: received.append(handler.path))
    with ThreadingHTTPServer(("127.0.0.1", 0), Gateway) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            reply = start_proxy([server.server_port] * 2).send(method, "/v1/a%2Fb?c=%20")
        finally:
            server.shutdown()
    assert (reply.status, received) == (502, ["/v1/a%2Fb?c=%20"])


@pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)")
def test_the_console_trades_and_survives_the_loss_of_each_gateway(front, venue, tmp_path):
    login = front.log_in()
    with browser(tmp_path) as page:

        def shows(order_id):
            return page.run(
                "return import('/exchange/web/state.js')"
                f".then(({{state}}) => state.orders.has('{order_id}'))"
            )

        page.devtools("Security.setIgnoreCertificateErrors", ignore=True)
        page.open(f"https://127.0.0.1:{front.port}/exchange")
        page.wait(lambda: page.run("return login.open"))
        page.run(f"user.value = {GUEST!r}; password.value = {PASSWORD!r}; password.focus()")
        page.key(ENTER)
        page.wait(lambda: page.run("return document.querySelector('#ticket [name=price]').value"))
        page.press("#send")
        page.wait(lambda: re.search(r"Order \d+", page.text("#said")))
        assert [one for one in page.messages() if "status of 401" not in one] == []
        for name in ("h1", "h2"):
            venue.kill(name)
            venue.wait_gone(name, 30)
            try:
                while front.send("GET", "/readyz").status != 200:  # The proxy still avoids both.
                    time.sleep(0.2)
                order = front.send("POST", "/v1/orders", ORDER, login).ok().json()
                page.wait(lambda order=order: shows(order["order_id"]), 60)
            finally:
                venue.restart(name)
