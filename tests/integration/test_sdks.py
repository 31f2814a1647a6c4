"""Bots' SDKs at their newest versions: their programs trade as they are, and a death costs nothing.

Each is installed into an environment of its own, and its program sees nobody but the venue.
"""

import json
import re
import subprocess
import sys
from pathlib import Path
from textwrap import dedent

import pytest

from oms.admin.samples import GUEST
from oms.client import Client
from tests.portability.installing import run as run_elsewhere
from tests.support.http_client import fetch
from tests.support.page_examples import ROOT
from tests.support.shared_venue import PASSWORD, PASSWORDS, PRICES

pytestmark = [pytest.mark.integration, pytest.mark.slow, pytest.mark.timeout(900)]

PAGE = (ROOT / "docs/bots.md").read_text(encoding="utf-8")
KEY_CREATED = re.compile(r"applied \(event \d+\): .*API key.*")  # only in a user's first run
COUNT, UNTIL_DEATH = 30, 5
# A request without a response is sent again. A rejection as a duplicate shows that it had arrived.
PROGRAM = """
import sys, time
{0}
run, price = sys.argv[1:]
for number in range({1}):
    name, error = f"{{run}}-{{number}}", True
    while error:
        try:
            enter(name, price)
            error = None
        except Exception as found:
            error = not any(text in str(found) for text in ("Duplicate order", "must be unique"))
            print(type(found).__name__, str(found)[:300], file=sys.stderr)
            time.sleep(0.2)
    print(name, flush=True)
"""
SDKS = {
    "ccxt": """
import ccxt
exchange = ccxt.binance({"apiKey": "of a live account", "secret": "x"})
def enter(name, price):
    exchange.create_order("OAK/USD", "limit", "buy", 1, float(price), {"newClientOrderId": name})
""",
    "python-binance": """
from binance.client import Client
client = Client("of a live account", "x")
def enter(name, price):
    client.create_order(symbol="OAK", side="BUY", type="LIMIT", timeInForce="GTC", quantity=1,
                        price=price, newClientOrderId=name)
""",
    "binance-connector": """
from binance.spot import Spot
client = Spot("of a live account", "x")
def enter(name, price):
    client.new_order("OAK", "BUY", "LIMIT", timeInForce="GTC", quantity=1, price=price,
                     newClientOrderId=name)
""",
    "alpaca-py": """
from alpaca.trading.client import TradingClient
from alpaca.trading.requests import LimitOrderRequest
client = TradingClient("of a live account", "x", paper=False)
def enter(name, price):
    client.submit_order(LimitOrderRequest(symbol="OAK", qty=1, side="buy", time_in_force="day",
                                          limit_price=float(price), client_order_id=name))
""",
    "alpaca-trade-api": """
from alpaca_trade_api import REST
client = REST("of a live account", "x", "https://api.alpaca.markets")
def enter(name, price):
    client.submit_order("OAK", 1, "buy", "limit", "day", price, client_order_id=name)
""",
}
CCXT = "import ccxt\nexchange = ccxt.binance()\n"
ALPACA = "from alpaca.trading import *\nclient = TradingClient('of a live account', 'x')\n"
# Each SDK has the heading of its example, a program that enters an OCO order and counts the open
# orders, and a program with its output after the take-profit has been filled.
LINKED = {
    "ccxt": (
        "Binance order lists",
        CCXT + """
exchange.private_post_orderlist_oco(dict(
    symbol="OAK", side="SELL", quantity=1, aboveType="LIMIT_MAKER", abovePrice="{above}",
    belowType="STOP_LOSS", belowStopPrice="{below}", listClientOrderId="pair"))
print(len(exchange.fetch_open_orders("OAK/USD")))
""",
        (
            CCXT + """
for one in exchange.private_get_orderlist({"origClientOrderId": "pair"})["orders"]:
    by_name = {"origClientOrderId": one["clientOrderId"]}
    print(exchange.fetch_order(None, "OAK/USD", by_name)["status"])
""",
            "expired\nclosed",
        ),
    ),
    "alpaca-py": (
        "Alpaca order classes",
        ALPACA + """
client.submit_order(LimitOrderRequest(
    symbol="OAK", side="sell", qty=1, time_in_force="gtc", order_class="oco",
    client_order_id="exits", take_profit=TakeProfitRequest(limit_price={above}),
    stop_loss=StopLossRequest(stop_price={below})))
print(len(client.get_orders()))
""",
        (
            ALPACA + """
parent = client.get_order_by_client_id("exits")
print(parent.status.value, parent.legs[0].status.value)
""",
            "filled canceled",
        ),
    ),
}  # fmt: skip


def ask(venue, method: str, path: str, body: object = None, token: str = "") -> dict:
    host, port = venue.addresses_of("http")[0]
    data = None if body is None else json.dumps(body).encode()
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    return fetch(f"http://{host}:{port}{path}", data, headers, method=method).ok().json()


def python_with(package: str, directory: Path) -> Path:
    """The interpreter of a new environment in which the package is installed."""
    python = directory / "env/bin/python"
    install = [python, "-m", "pip", "install", "--quiet", "--prefer-binary", package]
    for words in ([sys.executable, "-m", "venv", directory / "env"], install):
        subprocess.run(words, check=True)
    return python


def test_the_first_bot_of_the_manual_prints_what_the_page_shows(tmp_path) -> None:
    program = re.search(r"```python\n(.*?)```", PAGE, re.DOTALL)
    shown = re.search(r"\$ oms run-bot .*? bot\.py\n(.*?)```", PAGE, re.DOTALL)
    assert program is not None
    assert shown is not None
    python = python_with("alpaca-py", tmp_path)
    (tmp_path / "bot.py").write_text(dedent(program[1]))

    def oms(*words):
        command = [sys.executable, "-m", "oms.cli.main", *words]
        return subprocess.check_output(command, cwd=tmp_path, stderr=subprocess.STDOUT, text=True)

    try:
        oms(*re.search(r"oms (up .*)", PAGE)[1].split())
        printed = oms(*re.search(r"\$ oms (.*) python", PAGE)[1].split(), python, "bot.py")
    finally:
        oms("down", "--data", "venue")
    assert KEY_CREATED.sub("", printed).split() == KEY_CREATED.sub("", shown[1]).split()


@pytest.mark.parametrize("package", LINKED)
def test_linked_orders_are_entered_as_the_manual_shows_and_survive_the_leader(
    venue, tmp_path, package
) -> None:
    heading, enter_oco, show_oco = LINKED[package]
    pages = [ROOT / "docs/protocols/binance.md", ROOT / "docs/protocols/alpaca.md"]
    section = "".join(page.read_text("utf-8") for page in pages).partition(f"# {heading}\n")[2]
    example = re.search(r"```python\n(.*?)```\s+```text\n(.*?)```", section, re.DOTALL)
    assert example is not None
    python = python_with(package, tmp_path)

    def run_bot(program: str) -> str:
        run = [sys.executable, "-m", "oms.cli.main", "run-bot", "--data", str(venue.folder.path)]
        bot = [*run, "--as", GUEST, "--", python, "-c", program]
        return KEY_CREATED.sub("", subprocess.check_output(bot, text=True)).strip()

    def trade(side: str, price: str) -> None:
        with Client.connect(venue.gateway_addresses, "SVEN", PASSWORDS["SVEN"]) as other:
            other.enter("OAK", side, 1, price).outcome(timeout=60)

    trade("SELL", PRICES["OAK"])
    with Client.connect(venue.gateway_addresses, GUEST, PASSWORD) as guest:
        guest.enter("OAK", "BUY", 1, PRICES["OAK"]).wait(timeout=60)
    assert run_bot(example[1]) == example[2].strip()
    above, below = (f"{float(PRICES['OAK']) + step:.2f}" for step in (0.05, -0.05))
    assert run_bot(enter_oco.format(above=above, below=below)) == "2"
    venue.kill(venue.leader())
    trade("BUY", above)
    program, expected = show_oco
    assert run_bot(program) == expected


@pytest.mark.parametrize("package", SDKS)
def test_no_order_is_lost_or_doubled_when_the_leader_dies(venue, tmp_path, package) -> None:
    python = python_with(package, tmp_path)
    token = ask(venue, "POST", "/v1/tokens", {"user": GUEST, "password": PASSWORD})["token"]
    listed = ask(venue, "GET", "/v1/instruments/OAK", token=token)
    price = f"{float(listed['reference_price']) * 0.9:.2f}"
    run = [sys.executable, "-m", "oms.cli.main", "run-bot", "--data", str(venue.folder.path)]
    program = PROGRAM.format(SDKS[package], COUNT)
    bot = [*run, "--as", GUEST, "--", python, "-c", program, package, price]
    names = []
    with subprocess.Popen(bot, stdout=subprocess.PIPE, text=True) as running:
        for line in running.stdout:
            names += [line.strip()] if line.startswith(package) else []
            if len(names) == UNTIL_DEATH:
                venue.kill(venue.leader())
    assert running.returncode == 0
    orders = ask(venue, "GET", "/v1/orders?account=GST&open=true&limit=1000", token=token)["orders"]
    entered = [one["client_order_id"] for one in orders]
    assert sorted(entered) == sorted(names)
    assert len(names) == COUNT


def test_both_commands_run_an_sdk_that_cannot_share_quorates_environment(venue, tmp_path) -> None:
    python_with("alpaca-trade-api==3.2.0", tmp_path)
    bot = ["--", "env/bin/python", ROOT / "tests/bot_peers/alpaca_legacy/main.py"]

    def output_of(*words) -> str:
        return run_elsewhere(tmp_path, sys.executable, "-m", "oms.cli.main", *words, *bot)

    with Client.connect(venue.gateway_addresses, "SVEN", PASSWORDS["SVEN"]) as seller:
        seller.enter("OAK", "SELL", 1, PRICES["OAK"]).outcome(timeout=60)
        assert "filled OAK" in output_of("run-bot", "--data", venue.folder.path, "--as", GUEST)
    assert "Result: passed" in output_of("drill", "--only", "late-response")
    assert "filled OAK" in (tmp_path / "drill-report/report.json").read_text()
