"""What a gateway tells whoever asks how it is."""

import io
import os
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from oms.gateways.certificate import Certificate
from oms.gateways.numbers import GatewayNumbers
from oms.gateways.order_timer import OrderTimer
from oms.venue.metrics.counted_log import CountedLog
from tests.support.link_venue import LinkVenue
from tests.support.prometheus import complaints, values
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.lines import OUCH, Spoken
from tests.unit.gateways.served_api import ServedApi, order
from tests.unit.gateways.served_api import play as play_api
from tests.unit.gateways.served_venue import ServedVenue, play


@pytest.mark.parametrize("protocol", [OUCH, FIX], ids=["ouch", "fix"])
def test_logins_are_counted_in_every_protocol(protocol: Spoken) -> None:
    """So that guessed passwords are noticed."""

    async def scenario(served: ServedVenue) -> None:
        served.listener.log = log = CountedLog("g1", served.log)
        numbers = GatewayNumbers(served.venue.link, log, OrderTimer(), lambda: served.listener)
        await served.logged_in()
        guesser = await served.connect()
        guesser.login(user="u2", password="wrong")
        await served.until(lambda: guesser.is_over)
        text = numbers.metrics()
        found = values(text)
        assert found["quorate_gateway_ready"] == 1
        assert found["quorate_gateway_connections"] == 1
        assert found["quorate_gateway_sessions"] == 1
        assert found["quorate_gateway_logins_total"] == 1
        assert found["quorate_gateway_logins_refused_total"] == 1
        assert found['quorate_log_lines_total{level="info"}'] == 2
        assert complaints(text) == ""

    play(scenario, protocol)


def test_answers_by_http_are_counted_by_status() -> None:
    """A wrong password is a 401."""

    async def scenario(served: ServedApi) -> None:
        link, log = served.venue.link, CountedLog("h1", served.log)
        numbers = GatewayNumbers(link, log, OrderTimer(), lambda: served.server)
        await served.log_in()
        await served.call("POST", "/v1/tokens", {"user": "U2", "password": "wrong"})
        await served.call("GET", "/nowhere")
        text = numbers.metrics()
        found = values(text)
        for status, count in ((200, 1), (401, 1), (404, 1)):
            name = f'quorate_gateway_http_responses_total{{status="{status}"}}'
            assert found[name] == count, name
        assert complaints(text) == ""

    play_api(scenario)


def test_orders_by_http_are_counted_on_the_general_path() -> None:
    """A bracket has three orders. Queries and the gateway's own rejections do not count."""

    async def scenario(served: ServedApi) -> None:
        link, log = served.venue.link, CountedLog("h1", served.log)
        numbers = GatewayNumbers(link, log, OrderTimer(), lambda: served.server)
        await served.log_in()
        placed = await served.call("POST", "/v1/orders", order("a", post_only="CANCEL"))
        await served.call("POST", "/v1/orders", order("b", take_profit="101", stop_loss="90"))
        await served.call("POST", "/v1/orders", order("c", price="99.005"))
        await served.call("GET", "/v1/orders/by-client-order-id?client_order_id=a")
        await served.call("PATCH", f"/v1/orders/{placed.body['order_id']}", {"price": "98"})
        await served.call("DELETE", f"/v1/orders/{placed.body['order_id']}")
        found = values(numbers.metrics())
        assert found['quorate_gateway_orders_total{path="general"}'] == 4
        assert found['quorate_gateway_orders_total{path="compiled"}'] == 0
        assert found['quorate_gateway_order_changes_total{path="general"}'] == 2

    play_api(scenario)


def test_gateway_is_ready_when_orders_would_be_taken() -> None:
    """Each reason in words."""
    venue, server = LinkVenue(), [None]
    numbers = GatewayNumbers(
        venue.link, CountedLog("g1", io.StringIO()), OrderTimer(), lambda: server[0]
    )
    assert numbers.why_not_ready() == "waiting for the venue's directory from a node"
    venue.start()
    server[0] = object()
    assert numbers.why_not_ready() == ""
    client = venue.log_in()
    venue.is_full = True
    venue.enter(client, 1, 1)
    venue.run()
    assert numbers.why_not_ready() == "the leader is not accepting commands"
    venue.leader = None
    venue.term += 1
    venue.statuses()
    assert numbers.why_not_ready() == "the cluster has no leader"
    assert numbers.why_not_alive() == ""


def write_certificate(file: Path, until: datetime) -> None:
    """With its key, as a gateway has it."""
    key = Ed25519PrivateKey.generate()
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "localhost")])
    made = x509.CertificateBuilder(name, name, key.public_key(), 1, until - timedelta(9), until)
    secret = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    file.write_bytes(made.sign(key, None).public_bytes(Encoding.PEM) + secret)


def test_end_of_the_certificate_in_use_is_told(tmp_path: Path) -> None:
    """Nobody looks at a certificate before it is over. A gateway takes a new one while it runs."""
    log, file = CountedLog("h1", io.StringIO()), tmp_path / "gateway.pem"
    link, expiry = LinkVenue().link, "quorate_gateway_certificate_expiry_timestamp_seconds"
    first, second = datetime(2030, 1, 2, tzinfo=UTC), datetime(2031, 1, 2, tzinfo=UTC)
    write_certificate(file, first)
    certificate = Certificate(SimpleNamespace(tls_certificate=str(file), tls_key=""), log)
    numbers = GatewayNumbers(link, log, OrderTimer(), lambda: None, certificate)
    assert values(numbers.metrics())[expiry] == first.timestamp()
    write_certificate(file, second)
    os.utime(file, ns=(1, 1))  # on a disk with coarse times both may have been written at once
    certificate.reload_if_changed()
    assert values(numbers.metrics())[expiry] == second.timestamp()
    numbers = GatewayNumbers(link, log, OrderTimer(), lambda: None)
    assert "certificate" not in numbers.metrics()
