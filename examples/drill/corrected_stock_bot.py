"""Buys 10 SPY exactly once, even if a response is lost or the bot is restarted.

Alpaca accepts each client order ID only once, so an order with the same ID is safe to send again.
"""

import json
import time
import uuid
from pathlib import Path

from broker import PURCHASE, request
from exchange import NoResponse, Rejected

JOURNAL = Path("client-order-id.txt")
ENDED = ("filled", "canceled", "expired", "rejected")


def place() -> str:
    """Return the client order ID of the accepted order."""
    while True:
        if not JOURNAL.exists():  # A restarted bot must know what it may have sent.
            JOURNAL.write_text(uuid.uuid4().hex[:8])
        name = JOURNAL.read_text()
        try:
            request("POST", "orders", PURCHASE | {"client_order_id": name})
        except NoResponse as error:
            print("the outcome is unknown:", error)
        except Rejected as error:
            if "must be unique" in error.args[1]:  # An earlier attempt has arrived.
                return name
            print("trying again:", error)
            JOURNAL.unlink()
        else:
            return name
        time.sleep(1)


def wait_until_ended(name: str) -> dict[str, str]:
    while True:
        try:
            order = request("GET", f"orders:by_client_order_id?client_order_id={name}")
            if order["status"] in ENDED:
                return order
        except (NoResponse, Rejected) as error:
            print("the query failed:", error)
        time.sleep(1)


bought = wait_until_ended(place())["filled_qty"]
Path("position.json").write_text(json.dumps({"SPY": bought}))
print("bought", bought)
