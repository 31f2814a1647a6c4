"""Buys 1 SOL, and has a common mistake: it sends the order again after any error.

The client order ID does not prevent a second purchase, because Binance accepts an ID again once its
order is filled. `corrected_bot.py` shows the remedy.
"""

import json
import time
import uuid
from pathlib import Path

from exchange import NoResponse, Rejected, order_request


def buy(name: str) -> dict[str, str]:
    while True:
        try:
            return order_request(
                "POST", side="BUY", type="MARKET", quantity="1", newClientOrderId=name
            )
        except (NoResponse, Rejected) as error:
            print("trying again:", error)
            time.sleep(1)


order = buy(uuid.uuid4().hex[:8])
Path("position.json").write_text(json.dumps({"SOLUSDT": order["executedQty"]}))
print("bought", order["executedQty"])
