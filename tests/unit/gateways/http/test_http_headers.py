"""What a request's headers say before anybody looks at it: by which name, how much, and once."""

import contextlib

import pytest

from oms.gateways.http.hosts import Hosts
from tests.unit.gateways.served_api import ServedApi, play


def test_pages_of_other_hosts_are_refused() -> None:
    """A browser would send what they ask it to."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        for headers in ({"host": "evil.example"}, {"origin": "http://evil.example"}, {"host": ""}):
            said = await api.call("GET", "/v1/accounts", headers=headers)
            assert (said.status, said.body["code"]) == (403, "FOREIGN_HOST"), headers
        for ours in (f"http://127.0.0.1:{api.server.port}", "http://localhost:3000"):
            headers = {"origin": ours, "host": "LocalHost"}
            assert (await api.call("GET", "/v1/accounts", headers=headers)).status == 200

    play(scenario)


def test_a_host_is_the_same_however_it_is_written() -> None:
    """In gateway.toml, by a browser, and by a proxy, which keeps the page's name or does not."""
    hosts = Hosts(["Venue.Example", "https://other.example:8443/", "fe80::1", "desk"])
    names = ("venue.example", "VENUE.example.:443", "other.example", "[FE80::1]:80", "desk:1")
    for host in (*names, "127.0.0.1:8080", "[::1]:8080"):
        for origin in names:
            headers = {b"host": host.encode(), b"origin": b"https://" + origin.encode()}
            assert hosts.refusal(headers) is None, headers
    for host in ("example", "venue.example.evil", "fe80", "null", "http://evil/venue.example"):
        for headers in ({b"host": host.encode()}, {b"host": b"desk", b"origin": host.encode()}):
            found = hosts.refusal(headers)
            assert found is not None, headers
            assert repr(host) in found.detail


@pytest.mark.parametrize(
    ("lines", "status", "word"),
    [
        ("", 400, "the Host header is required"),
        ("Host: evil\r\nHost: 127.0.0.1\r\n", 400, "only one Host header"),
        ("Host: localhost\r\nAuthorization: x\r\nauthorization: y\r\n", 200, "venue_id"),
        ("Host: localhost\r\nx: " + "a" * 16_384 + "\r\n", 431, "16,384 bytes"),
        ("Host: localhost\r\nno colon\r\n", 400, "not valid HTTP/1.1"),
        ("Host: localhost\r\nx: " + "a" * 16_000 + "\r\n", 200, "venue_id"),
    ],
)
def test_headers_are_checked_before_anything_else(lines: str, status: int, word: str) -> None:
    async def scenario(api: ServedApi) -> None:
        said = await api.raw(
            f"GET /v1/cluster HTTP/1.1\r\n{lines}connection: close\r\n\r\n".encode()
        )
        assert said.startswith(b"HTTP/1.1 %d " % status), said
        assert word in said.decode()
        assert said.count(b"date: ") == 1

    play(scenario)


def test_headers_without_an_end_are_cut_off() -> None:
    """Their length has a bound before anybody has asked anything."""

    async def scenario(api: ServedApi) -> None:
        endless = b"GET / HTTP/1.1\r\nx: " + b"a" * (1 << 20)
        with contextlib.suppress(ConnectionResetError):
            assert (await api.raw(endless)).startswith(b"HTTP/1.1 431 ")
        assert (await api.call("GET", "/readyz")).status == 200

    play(scenario)
