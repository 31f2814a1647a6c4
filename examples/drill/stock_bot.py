"""Buys 10 SPY, and has a common mistake: it sends the order again after any error.

A lost response does not mean that the order was lost. `corrected_stock_bot.py` shows the remedy.
"""

import time

from broker import PURCHASE, request
from exchange import NoResponse, Rejected

while True:
    try:
        print("placed", request("POST", "orders", PURCHASE)["id"])
        break
    except (NoResponse, Rejected) as error:
        print("trying again:", error)
        time.sleep(1)
