"""A client's address is taken from X-Forwarded-For only if a trusted proxy has added it."""

import msgspec
import pytest

from oms.config import GatewaySettings
from oms.gateways.http.proxies import Proxies
from tests.unit.gateways.http.test_http_framing import Line
from tests.unit.gateways.served_api import play


@pytest.mark.parametrize(
    "earlier", [b"", b"X-Forwarded-For: 127.0.0.1\r\n"], ids=["fast", "general"]
)
def test_market_data_without_a_key_depends_on_the_real_client(earlier):
    async def scenario(api):
        api.server._proxies = Proxies(["127.0.0.1", "10.0.0.0/24"])
        for peer, forwarded, status in (
            ("10.0.0.7", b"127.0.0.1", 200),
            ("10.0.1.7", b"127.0.0.1", 401),  # The head is known, but this peer is not trusted.
            ("::ffff:10.0.0.7", b"::ffff:127.0.0.1", 200),
            ("127.0.0.1", b"192.0.2.1", 401),
            ("127.0.0.1", b"127.0.0.1, 2001:db8::1", 401),
            ("127.0.0.1", b"192.0.2.1:51234, 127.0.0.1", 401),
            ("127.0.0.1", b"192.0.2.1\r\nX-Forwarded-For: 127.0.0.1", 401),
            ("127.0.0.1", b"127.0.0.1, unknown, 10.0.0.7", 400),
            ("127.0.0.1", b"127.0.0.1,", 400),
            ("127.0.0.1", b"127.0.0.1:http", 400),
            ("127.0.0.1", b"192.0.2.1" + b", 127.0.0.1" * 17, 400),
            ("127.0.0.1", b"unknown", 400),
            ("127.0.0.1", b"\xff", 400),
            ("127.0.0.2", b"unknown", 401),  # From here on, the proxy is not listed.
            ("127.0.0.2", b"127.0.0.1", 200),
            ("127.0.0.2", b"192.0.2.1", 401),
            ("127.0.0.2", b"127.0.0.1, 192.0.2.1", 401),
            ("127.0.0.2", b"192.0.2.1\r\nX-Forwarded-For: 127.0.0.1", 401),
            ("127.0.0.2", b"127.0.0.1\r\nX-Real-IP: 192.0.2.1", 401),
            ("127.0.0.2", b"127.0.0.1\r\nForwarded: for=192.0.2.1", 401),
        ):
            line = Line(api, peer)
            await line.send(
                b"GET /binance/api/v3/depth?symbol=OAK HTTP/1.1\r\nHost: localhost\r\n"
                b"%sX-Forwarded-For: %s\r\n\r\n" % (earlier, forwarded)
            )
            assert line.written.startswith(b"HTTP/1.1 %d " % status), (peer, forwarded)

    play(scenario)


def test_a_prefix_cannot_name_another_host():
    async def scenario(api):
        for prefix in ("//other.example", "https://other.example", "/\\other.example"):
            response = await api.call("GET", "/openapi.json", None, {"x-forwarded-prefix": prefix})
            assert response.status == 400

    play(scenario)


@pytest.mark.parametrize("network", ["proxy.example", "10.0.0.1/8", "*"])
def test_a_proxy_must_be_an_address_or_a_network(network):
    keys = {"name": "h1", "cluster_id": "1", "listen": "", "nodes": [], "keys": ""}
    with pytest.raises(msgspec.ValidationError, match="trusted_proxies"):
        msgspec.convert(keys | {"trusted_proxies": [network]}, GatewaySettings)


@pytest.mark.parametrize(
    ("forwarded", "client"),
    [
        (b"192.0.2.1:51234", "192.0.2.1"),
        (b"[2001:db8::1]:51234", "2001:db8::1"),
        (b"[2001:db8::1]", "2001:db8::1"),
        (b"2001:db8::1:80", "2001:db8::1:80"),
        (b"192.0.2.1, 10.0.0.2:80,[::ffff:10.0.0.3]:80", "192.0.2.1"),
        (b"anything, 127.0.0.1, 10.0.0.9, 192.0.2.1, 10.0.0.2", "192.0.2.1"),
        (b"192.0.2.1" + b", 10.0.0.2" * 16, "192.0.2.1"),
        (b"10.0.0.3, 10.0.0.2", "10.0.0.3"),
    ],
)
def test_the_client_is_the_last_address_that_is_not_a_listed_proxy(forwarded, client):
    assert Proxies(["10.0.0.0/24"]).client_of("10.0.0.1", {b"x-forwarded-for": forwarded}) == client
