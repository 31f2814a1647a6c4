"""Compares the sample outputs of the manual that need a running venue, on the shared venue."""

import json
import re

import pytest
from websockets.sync.client import connect

from oms.client import MarketData
from oms.local.process_folders import keep
from tests.support.days import roll
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch
from tests.support.oms_command import oms_here
from tests.support.page_examples import assert_same_output, shown_command, shown_text
from tests.support.procedures import is_as_shown
from tests.support.shared_venue import PASSWORD

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

DATE = r"\d{4}-\d\d-\d\d"
TIME = r"\d\d:\d\d:\d\d\.\d{3}"
EVENT_NUMBER = r"(?<=\(event )[\d.]+"


def oms(venue, *arguments):
    done = oms_here(*arguments, environment={"OMS_DATA": str(venue.folder.path)}, is_merged=True)
    assert done.returncode == 0, done.stdout
    return done.stdout


def test_the_event_log(venue, venue_client, new_user):
    user, _, account = new_user()
    venue_client("MAKE1").enter("ALDER", "SELL", 3, "108.00").outcome(timeout=60)
    client = venue_client(user)
    client.enter("ALDER", "BUY", 3, "108.00").wait(timeout=60)
    client.enter("ALDER", "BUY", 1, "107.995").wait(timeout=60)
    venue.wait_equal()
    printed = oms(venue, "log", "events", "--user", user)
    printed = printed.replace(user, "ANNA  ").replace(account, "HRB ")
    varying = rf"{DATE}|{TIME}|(?<=match )\d+"
    assert_same_output(shown_text("docs/logs.md", "Events"), printed, varying)


def test_the_fix_log(venue, new_user):
    user, password, _ = new_user()
    client = FixClient(venue.addresses_of("fix")[0], user, password)
    client.log_on()
    order = ((b"55", b"ALDER"), (b"54", b"1"), (b"60", b"20261221-04:08:03"))
    client.send(b"F", (b"11", b"x"), (b"41", b"nope"), *order)
    assert client.next()[b"35"] == b"9"
    client.close()
    venue.wait_equal()
    lines = oms(venue, "fix", "log", user).splitlines(keepends=True)
    [printed] = [line for line in lines if "OrderCancelRequest:" in line]
    assert_same_output(shown_text("docs/logs.md", "FIX messages"), printed, TIME)


def test_a_new_feed_key(venue, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    arguments, shown = shown_command("docs/client.md", "Subscribe to a feed")
    varying = rf"{EVENT_NUMBER}|(?<=1:)\d+|(?<=see )/.*(?=/docs/)"
    assert_same_output(shown, oms(venue, *arguments), varying)


def test_a_new_api_key(venue):
    arguments, shown = shown_command("docs/bots.md", "API keys")
    printed = oms(venue, *arguments)
    oms(venue, "admin", "user", "api-key", "remove", re.findall(r"key id  (\w+)", printed)[0])
    assert_same_output(shown, printed, rf"{EVENT_NUMBER}|(?<=PK)\w{{16}}\b|(?<=secret  )\S+")


def next_message(stream, *, takes_heartbeat=False):
    while True:
        message = json.loads(stream.recv(timeout=30))
        if takes_heartbeat or message["type"] != "heartbeat":
            return message


def test_the_websocket_exchange(venue, venue_client):
    request, *shown = shown_text("docs/protocols/http.md", "WebSocket streams").splitlines()
    host, port = venue.addresses_of("http")[0]

    def post(path, body, **headers):
        url = f"http://{host}:{port}{path}"
        return fetch(url, body, headers).ok().json()

    token = post("/v1/tokens", {"user": "GUEST", "password": PASSWORD})["token"]
    headers = {"Authorization": f"Bearer {token}"}
    order = {"symbol": "ALDER", "side": "BUY", "price": "108.00", "order_qty": "1"}
    url = f"ws://{host}:{port}/v1/stream"
    with connect(url, additional_headers=headers) as stream:
        stream.send(json.dumps({"op": "subscribe", "channel": "orders", "account": "GST"}))
        next_message(stream)
        post("/v1/orders", order | {"client_order_id": "streamed"}, **headers)
        accepted = next_message(stream)
        while accepted.get("order", {}).get("client_order_id") != "streamed":
            accepted = next_message(stream)
    venue_client("MAKE1").enter("ALDER", "SELL", 1, "108.00").wait(timeout=60)
    numbers = {"811": accepted["seq"], "812": str(int(accepted["seq"]) + 1), "77": "..."}
    with connect(url, additional_headers=headers) as stream:
        stream.send(request.removeprefix("> ").replace("811", numbers["811"]))
        for line in shown:
            message = next_message(stream, takes_heartbeat="heartbeat" in line)
            pattern = re.sub("|".join(numbers), lambda found: numbers[found[0]], line)
            assert is_as_shown(pattern, f"< {json.dumps(message)}"), (line, message)


def test_a_new_market_data_gateway_and_its_book(venue, venue_client):
    page = "docs/protocols/market_data.md"
    before = venue.folder.venue
    roll(venue)
    client = venue_client("MAKE1")
    for side, qty, price in (
        ("SELL", 400, "108.15"), ("SELL", 200, "108.15"), ("SELL", 200, "108.14"),
        ("BUY", 300, "108.12"), ("BUY", 150, "108.08"), ("BUY", 200, "108.08"),
    ):  # fmt: skip
        client.enter("ALDER", side, qty, price).outcome(timeout=60)
    venue_client("GUEST").enter("ALDER", "SELL", 100, "108.12").wait(timeout=60)
    arguments, shown = shown_command(page, "Add a market data gateway")
    printed = oms(venue, *arguments)
    venue.reopen()
    try:
        assert_same_output(shown, printed, r"(?<= i)\d+|(?<=127\.0\.0\.1:)\d+")
        with MarketData.connect(venue.addresses_of("itch"), venue.keys, ["ALDER"]) as market:
            while not market["ALDER"].volume:
                assert market.next(timeout=30) is not None
        arguments, shown = shown_command(page, "View a book in the terminal")
        assert_same_output(shown, oms(venue, *arguments), f"{DATE}|{TIME}")
    finally:
        added = [one.name for one in venue.folder.venue.gateways if one not in before.gateways]
        venue.stop(names=added)
        keep(venue.folder, before)
        venue.reopen()
