"""The changes that `oms run-bot` makes in SDKs: whatever address a bot passes, its clients use the
venue's.

The SDKs here are small copies with the real ones' structure. The programs may connect only to
127.0.0.1: Python itself ends them at any other address.
"""

import os
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from oms.testvenue.bots import launch

ONLY_HERE = """
import sys

def check(event, args):
    if event == "socket.connect" and args[1][0] != "127.0.0.1" or event == "socket.getaddrinfo":
        sys.exit(f"{event} {args}")

sys.addaudithook(check)
"""
CCXT = """
class Exchange:
    id = "binance"
    def __init__(self, config={}):
        self.urls = {"api": {"public": "https://exchange.invalid/api/v3", "ws": {"spot":
            "wss://stream.exchange.invalid:9443/ws"}}}
        self.apiKey = config["apiKey"]
"""
# Its base is turned already when its own turn comes.
CCXT_ASYNC = """
import asyncio
from ccxt.base.exchange import Exchange as Base

class Exchange(Base):
    def __init__(self, config={}):
        super().__init__(config)

    async def fetch_time(self):
        at = self.urls["api"]["public"].removeprefix("http://").partition("/")
        reader, writer = await asyncio.open_connection(*at[0].split(":"))
        head = f"GET /{at[2]}/time HTTP/1.0", f"X-MBX-APIKEY: {self.apiKey}", "", ""
        writer.write("\\r\\n".join(head).encode())
        said = await reader.read()
        writer.close()
        return said.rpartition(b"\\r\\n")[2].decode()
"""
ASYNC_BOT = """
import asyncio
from ccxt.async_support.base.exchange import Exchange

exchange = Exchange({"apiKey": "of a live account"})
print(asyncio.run(exchange.fetch_time()), exchange.urls["api"]["ws"]["spot"])
"""
REST = """
class REST:
    def __init__(self, key_id=None, secret_key=None, base_url=None, api_version=None, oauth=None,
                 **more):
        self.said = key_id, secret_key, base_url, api_version, oauth, more
"""
STREAM = """
class TradingStream:
    def __init__(self, api_key, secret_key, paper=True, raw_data=False, url_override=None):
        self.said = api_key, secret_key, paper, url_override
"""

# What binance-connector has for streams, in a module of its own.
CONNECTOR = """
class SpotWebsocketStreamClient:
    def __init__(self, stream_url="wss://exchange.invalid:9443", on_message=None):
        self.said = stream_url + "/ws", on_message
"""


@pytest.fixture
def run(tmp_path: Path):
    """Run a program with these packages like the launcher; returns its output."""

    class Venue(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200)
            self.end_headers()
            self.wfile.write(f"{self.path} {self.headers['X-MBX-APIKEY']}".encode())

        def log_message(self, *_: object) -> None:
            """Nothing."""

    server = HTTPServer(("127.0.0.1", 0), Venue)
    threading.Thread(target=server.serve_forever, daemon=True).start()

    def run(program: str, **modules: str) -> str:
        for name, text in modules.items():
            path = tmp_path.joinpath(*name.split("__")).with_suffix(".py")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        env = launch._environment(server.server_port, "ID", "SECRET")
        env["PYTHONPATH"] += f"{os.pathsep}{tmp_path}"
        words = [sys.executable, "-c", ONLY_HERE + program]
        done = subprocess.run(words, env=env, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip().replace(f"127.0.0.1:{server.server_port}", "VENUE")

    yield run
    server.shutdown()
    server.server_close()


def test_ccxts_asyncio_side_finds_the_venue(run) -> None:
    modules = {"ccxt__base__exchange": CCXT, "ccxt__async_support__base__exchange": CCXT_ASYNC}
    said = run(ASYNC_BOT, **modules)
    assert said == "/binance/api/v3/time ID ws://VENUE/binance/stream/ws"


def test_ccxts_binance_us_uses_the_binance_api(run) -> None:
    bot = """
from ccxt.base.exchange import Exchange
print(Exchange({"apiKey": ""}).urls["api"]["public"])
"""
    said = run(bot, ccxt__base__exchange=CCXT.replace('"binance"', '"binanceus"'))
    assert said == "http://VENUE/binance/api/v3"


def test_a_subclass_with_its_own_id_uses_the_api_of_its_exchange(run) -> None:
    exchange = "from ccxt.base.exchange import Exchange\nclass binance(Exchange): pass"
    bot = """
from ccxt.binance import binance
class Mine(binance):
    id = "mine"
print(Mine({"apiKey": ""}).urls["api"]["public"])
"""
    said = run(bot, ccxt__base__exchange=CCXT, ccxt__binance=exchange)
    assert said == "http://VENUE/binance/api/v3"


def test_clients_get_the_venues_address_and_key_however_a_bot_says_others(run) -> None:
    bot = """
from alpaca_trade_api.rest import REST
from alpaca.trading.stream import TradingStream
print(REST("live", "secret", "https://exchange.invalid", "v2").said)
print(REST(base_url="https://exchange.invalid", oauth="live", raw_data=True).said)
print(TradingStream("live", secret_key="secret", paper=False).said)
"""
    said = run(bot, alpaca_trade_api__rest=REST, alpaca__trading__stream=STREAM)
    assert said.splitlines() == [
        "('ID', 'SECRET', 'http://VENUE/alpaca', 'v2', None, {})",
        "('ID', 'SECRET', 'http://VENUE/alpaca', None, None, {'raw_data': True})",
        "('ID', 'SECRET', False, 'ws://VENUE/alpaca/stream')",
    ]


def test_binance_connectors_streams_come_from_the_venue(run) -> None:
    bot = """
from binance.websocket.spot.websocket_stream import SpotWebsocketStreamClient as Client
print(Client(on_message=1).said, Client("wss://live.invalid").said)
"""
    said = run(bot, binance__websocket__spot__websocket_stream=CONNECTOR)
    assert said == "('ws://VENUE/binance/stream/ws', 1) ('ws://VENUE/binance/stream/ws', None)"


def test_ccxt_accepts_its_configuration_by_keyword(run) -> None:
    bot = """
from ccxt.async_support.base.exchange import Exchange
print(Exchange(config={"apiKey": "live"}).apiKey)
"""
    modules = {"ccxt__base__exchange": CCXT, "ccxt__async_support__base__exchange": CCXT_ASYNC}
    assert run(bot, **modules) == "ID"


def test_an_sdk_is_redirected_after_a_search_for_it_and_after_a_reload(run) -> None:
    bot = """
import importlib.util
assert importlib.util.find_spec("alpaca_trade_api.rest")
from alpaca_trade_api import rest
print(rest.REST().said[0], importlib.reload(rest).REST().said[0])
"""
    assert run(bot, alpaca_trade_api__rest=REST) == "ID ID"


def test_certifi_keeps_its_own_certificates(run, tmp_path, monkeypatch) -> None:
    (tmp_path / "launcher.pem").write_text("AUTHORITY")
    (tmp_path / "own.pem").write_text("OWN")
    monkeypatch.setenv("QUORATE_CA_FILE", str(tmp_path / "launcher.pem"))
    (tmp_path / "certifi").mkdir()
    (tmp_path / "certifi/__init__.py").touch()  # It hides the installed package.
    core = f"def where(): return {str(tmp_path / 'own.pem')!r}\ndef contents(): return 'OWN'"
    bot = """
from certifi.core import contents, where
print(open(where()).read() == contents(), where.__module__, *contents().split())
"""
    said = run(bot, certifi__core=core)
    assert said == "True certifi.core AUTHORITY OWN"
