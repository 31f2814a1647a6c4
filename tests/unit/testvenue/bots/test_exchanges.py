"""The names, the certificates and the translation that stand in for the exchanges."""

import asyncio
import contextlib
import hmac
import json
import socket
import ssl
import struct
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.x509.verification import PolicyBuilder, Store
from websockets.frames import Frame, Opcode

from oms.drill.wire.framing import Framer
from oms.testvenue.bots.exchanges import credentials, system_files
from oms.testvenue.bots.exchanges.authority import create_certificates
from oms.testvenue.bots.exchanges.credentials import Key
from oms.testvenue.bots.exchanges.front import Front
from oms.testvenue.bots.exchanges.names import look_up
from oms.testvenue.bots.exchanges.tls import server_context
from oms.testvenue.bots.exchanges.translation import MESSAGE_BYTES_MAX, Translator, Untranslatable

KEY = Key("ID", "SECRET")
NAMES = (
    "api.binance.com", "ws-api.binance.com", "stream.binance.us", "testnet.binance.vision",
    "ws-api.testnet.binance.vision", "paper-api.alpaca.markets", "stream.data.alpaca.markets",
    "stream.data.sandbox.alpaca.markets",
)  # fmt: skip
UPGRADE = (
    b"GET /ws-api/v3 HTTP/1.1\r\nHost: ws-api.binance.com:443\r\nConnection: Upgrade\r\n"
    b"Upgrade: websocket\r\nSec-WebSocket-Extensions: permessage-deflate\r\n\r\n"
)
UPGRADE_FOR_VENUE = (
    b"GET /binance/stream/ws-api/v3 HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: Upgrade\r\n"
    b"upgrade: websocket\r\n\r\n"
)


def sign(text):
    return hmac.new(b"SECRET", text, "sha256").hexdigest().encode()


def query(name, record_type=1):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return (
        struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, record_type, 1)
    )


def code_and_answers(response):
    number, flags, questions, answers = struct.unpack_from(">4H", response)
    assert (number, flags >> 15, questions) == (7, 1, 1)
    return flags & 15, answers


@pytest.mark.parametrize("name", [*NAMES, "API.Binance.COM"])
def test_an_exchange_has_only_a_loopback_address(name):
    response = look_up(query(name)).response
    assert (code_and_answers(response), response[-4]) == ((0, 1), 127)
    assert code_and_answers(look_up(query(name, record_type=28)).response) == (0, 0)


@pytest.mark.parametrize("name", ["com", "notbinance.com", "binance.com.test", "a.b.binance.com"])
def test_no_other_name_exists(name):
    lookup = look_up(query(name))
    assert (lookup.name, lookup.exists, code_and_answers(lookup.response)) == (name, False, (3, 0))


def test_a_malformed_query_gets_no_response():
    whole = query("api.binance.com")
    assert not any(look_up(whole[:length]) for length in range(len(whole)))
    assert look_up(whole[:12] + b"\xc0\x0c\0\1\0\1") is None


def test_the_authority_is_valid_for_the_exchanges_and_for_no_other_domain():
    certificates = create_certificates()
    authority = x509.load_pem_x509_certificate(certificates.authority_pem)
    server = x509.load_pem_x509_certificate(certificates.server_pem)
    for name in NAMES:
        verifier = (
            PolicyBuilder().store(Store([authority])).build_server_verifier(x509.DNSName(name))
        )
        assert verifier.verify(server, []) == [server, authority]
    constraints = authority.extensions.get_extension_for_class(x509.NameConstraints)
    assert constraints.critical
    assert {one.value for one in constraints.value.permitted_subtrees} == {
        "binance.com", "binance.us", "binance.vision", "alpaca.markets"
    }  # fmt: skip
    assert create_certificates().authority_pem != certificates.authority_pem


def test_the_users_own_trust_settings_stay(tmp_path):
    certificates = create_certificates()
    (tmp_path / "own").write_bytes(b"own certificates")
    own = {"NODE_EXTRA_CA_CERTS": str(tmp_path / "own"), "JAVA_TOOL_OPTIONS": "-Xmx1g"}
    variables = system_files.write_overlay(tmp_path, certificates, own).variables
    bundle = Path(variables["NODE_EXTRA_CA_CERTS"]).read_bytes()
    assert bundle == certificates.authority_pem + b"own certificates"
    assert variables["JAVA_TOOL_OPTIONS"].endswith(" -Xmx1g")


def test_no_other_source_of_names_precedes_the_resolver():
    hosts = b"127.0.0.1 localhost # not api.binance.com\n192.0.2.1\tapi.binance.com\n"
    assert system_files.without_exchanges(hosts) == hosts.splitlines(keepends=True)[0]
    nsswitch = b"passwd: files sss\nhosts:  files myhostname resolve [!UNAVAIL=return] dns\n"
    assert system_files.with_dns(nsswitch).split() == (
        b"passwd: files sss hosts: files myhostname dns".split()
    )


def translations(data):
    """Yield the translation of the whole data, and that of its single bytes."""
    yield Translator(KEY).add(data)
    translator = Translator(KEY)
    yield b"".join(translator.add(data[at : at + 1]) for at in range(len(data)))


def test_requests_are_signed_again_however_they_are_split():
    data = (
        b"POST /api/v3/order?a=1%2B&signature=x%3D&b=2 HTTP/1.1\r\nHost: api.binance.com\r\n"
        b"X-MBX-APIKEY: own\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nc\r\n2\r\n=3\r\n0\r\n\r\n"
        b"PUT /x HTTP/1.1\r\nHost: api.binance.com\r\nContent-Length: 15\r\n\r\nd=4&signature=x"
        b"GET /v2/account HTTP/1.1\r\nHost: api.alpaca.markets\r\nAuthorization: Bearer x\r\n\r\n"
        b"GET /y?signature= HTTP/1.0\r\nHost: api.binance.com\r\nX-MBX-APIKEY:\r\n\r\n"
    )
    expected = (
        b"POST /binance/api/v3/order?a=1%%2B&signature=%b&b=2 HTTP/1.1\r\nhost: 127.0.0.1\r\n"
        b"x-mbx-apikey: ID\r\ncontent-length: 3\r\n\r\nc=3"
        b"PUT /binance/x HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: 78\r\n\r\nd=4&signature=%b"
        b"GET /alpaca/v2/account HTTP/1.1\r\nhost: 127.0.0.1\r\napca-api-key-id: ID\r\n"
        b"apca-api-secret-key: SECRET\r\n\r\n"
        b"GET /binance/y?signature= HTTP/1.0\r\nhost: 127.0.0.1\r\nx-mbx-apikey: \r\n\r\n"
    ) % (sign(b"a=1%2B&b=2c=3"), sign(b"d=4"))
    assert list(translations(data)) == [expected] * 2


EXPECTS = (
    b"POST /x HTTP/1.1\r\nHost: api.binance.com\r\nExpect: 100-Continue\r\n"
    b"Content-Length: 3\r\n\r\n"
)
CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"


@pytest.mark.parametrize(
    ("data", "interim"),
    [
        (EXPECTS, CONTINUE),
        (EXPECTS[:-1], b""),
        (EXPECTS + b"a=1", b""),
        (EXPECTS.replace(b"/1.1", b"/1.0"), b""),
    ],
)
def test_only_a_request_that_waits_gets_an_interim_response(data, interim):
    translator = Translator(KEY)
    translator.add(data)
    assert [translator.take_interim_response() for _ in range(2)] == [interim, b""]


def test_the_front_asks_for_the_body_of_a_request_that_waits(tmp_path):
    certificates = create_certificates()
    trust = ssl.create_default_context(cadata=certificates.authority_pem.decode())
    context = server_context(certificates.server_pem, tmp_path)

    async def echo(reader, writer):
        writer.write(await reader.read())

    async def exchange():
        listener = socket.create_server(("127.0.0.1", 0))
        front = Front(socket.socket(type=socket.SOCK_DGRAM), [listener], context, KEY, None)
        with contextlib.ExitStack() as servers:
            await front.start(echo, servers)
            reader, writer = await asyncio.open_connection(
                *listener.getsockname(), ssl=trust, server_hostname="api.binance.com"
            )
            with contextlib.closing(writer):
                writer.write(EXPECTS)
                interim = await reader.readuntil(b"\r\n\r\n")
                writer.write(b"a=1")
                return interim, await reader.read()

    assert asyncio.run(asyncio.wait_for(exchange(), 30)) == (
        CONTINUE,
        b"POST /binance/x HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: 3\r\n\r\na=1",
    )


def test_a_fragmented_request_of_the_websocket_api_is_signed_again():
    text = b'{"id":1,"params":{"price":1.10,"ok":true,"apiKey":"own","signature":"%b"}}' % (
        b"r" * 344
    )
    frames = [
        Frame(Opcode.TEXT, text[:20], fin=False),
        Frame(Opcode.PING, b""),
        Frame(Opcode.CONT, text[20:]),
    ]
    expected = b'{"id":1,"params":{"price":1.10,"ok":true,"apiKey":"ID","signature":"%b"}}' % sign(
        b"apiKey=ID&ok=true&price=1.10"
    )
    for data in translations(UPGRADE + b"".join(one.serialize(mask=True) for one in frames)):
        assert data.startswith(UPGRADE_FOR_VENUE)
        framer = Framer(is_websocket=lambda: True, lacks_body=lambda: False)
        ping, request = framer.add(data.removeprefix(UPGRADE_FOR_VENUE))
        assert (ping.raw[0], request.raw[0], request.body) == (0x89, 0x81, expected)


@pytest.mark.parametrize("opcodes", [[Opcode.TEXT, Opcode.TEXT], [Opcode.CONT]])
def test_fragments_out_of_order_are_not_repaired(opcodes):
    sent = b"".join(Frame(opcode, b"a", fin=False).serialize(mask=True) for opcode in opcodes)
    with pytest.raises(Untranslatable, match="out of order"):
        list(translations(UPGRADE + sent))


def test_a_connection_can_be_used_again_after_a_rejected_upgrade():
    assert list(translations(UPGRADE * 2)) == [UPGRADE_FOR_VENUE * 2] * 2


def test_both_forms_of_an_alpaca_logon_get_the_venues_key():
    for own, expected in (
        ({"key": "a", "secret": "b"}, {"key": "ID", "secret": "SECRET"}),
        (
            {"data": {"key_id": "a", "secret_key": "b"}},
            {"data": {"key_id": "ID", "secret_key": "SECRET"}},
        ),
    ):
        assert json.loads(credentials.alpaca_message(json.dumps(own).encode(), KEY)) == expected


@pytest.mark.parametrize(
    "payload",
    [b"", b"\xff", b"[1]", b'{"params": ["a@trade"]}', b'{"params": {"timestamp": 1}}',
     b'{"key": "", "secret": ""}', b'{"data": {"streams": []}}', b"[" * 10_000],
    ids=range(8),
)  # fmt: skip
def test_a_message_without_a_key_is_unchanged(payload):
    assert credentials.binance_message(payload, KEY) == payload
    assert credentials.alpaca_message(payload, KEY) == payload


@pytest.mark.parametrize(
    ("data", "why"),
    [
        (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "not valid HTTP/1.1"),
        (b"8=FIX.4.4\x01", "not valid HTTP/1.1"),
        (b"GET / HTTP/1.1\r\nHost: other.test\r\n\r\n", "'other.test' does not name an exchange"),
        (UPGRADE + b"\x81\x00", "frame is invalid"),
        (UPGRADE + b"\x81\xff" + (MESSAGE_BYTES_MAX + 1).to_bytes(8), "frame is invalid"),
    ],
)
def test_other_protocols_are_rejected_with_a_reason(data, why):
    with pytest.raises(Untranslatable, match=why):
        Translator(KEY).add(data)


def test_the_size_of_a_request_is_limited():
    translator = Translator(KEY)
    assert not translator.add(b"GET /".ljust(MESSAGE_BYTES_MAX, b"a"))
    with pytest.raises(Untranslatable, match="exceeds"):
        translator.add(b"a")
