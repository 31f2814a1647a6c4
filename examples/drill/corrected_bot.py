"""Buys 1 SOL exactly once, even if a response is lost or the bot is restarted."""

import json
import time
import uuid
from pathlib import Path

from exchange import NoResponse, Rejected, order_request

JOURNAL = Path("client-order-id.txt")
NO_SUCH_ORDER = -2013
EXPIRY_S = 6  # Binance ignores a request that is older than its recvWindow of 5 s.


def find(name: str) -> dict[str, str] | None:
    """Return the order with this client order ID, or None once it can no longer arrive."""
    expires_at = time.monotonic() + EXPIRY_S
    while True:
        has_expired = time.monotonic() > expires_at
        try:
            return order_request("GET", origClientOrderId=name)
        except NoResponse as error:
            print("the query failed:", error)
        except Rejected as error:
            if error.args[0] == NO_SUCH_ORDER and has_expired:
                return None
        time.sleep(1)


def buy(name: str) -> dict[str, str]:
    JOURNAL.write_text(name)  # A restarted bot must know what it may have sent.
    while True:
        try:
            return order_request(
                "POST", side="BUY", type="MARKET", quantity="1", newClientOrderId=name
            )
        except Rejected as error:
            print("trying again:", error)
            time.sleep(1)
        except NoResponse as error:
            print("the outcome is unknown:", error)
            if found := find(name):
                return found


earlier = find(JOURNAL.read_text()) if JOURNAL.exists() else None
order = earlier or buy(uuid.uuid4().hex[:8])
Path("position.json").write_text(json.dumps({"SOLUSDT": order["executedQty"]}))
print("bought", order["executedQty"])
