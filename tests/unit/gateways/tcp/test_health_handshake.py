"""A gateway without TLS warns of a client's handshake, but not of that of the health check."""

import contextlib
import json
import ssl

import pytest

from oms.config import TLS_RELOAD_FAILED
from tests.unit.gateways.running_engine import Floor, Wire


@pytest.mark.parametrize(("protocol", "level"), [(TLS_RELOAD_FAILED, "info"), ("h2", "warning")])
def test_the_level_of_an_unexpected_handshake(protocol, level):
    context, hello = ssl.create_default_context(), ssl.MemoryBIO()
    context.set_alpn_protocols([protocol])
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="venue").do_handshake()
    floor = Floor()
    Wire(floor).line.writer.write(hello.read())
    closed = json.loads(floor.venue.log_text.getvalue().splitlines()[-1])
    assert (closed["event"], closed["level"]) == ("connection_closed", level)
