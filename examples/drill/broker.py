"""A minimal client for Alpaca's Trading API, which both stock bots use."""

import http.client
import json
import os
import time

from exchange import NoResponse, Rejected

PURCHASE = {"symbol": "SPY", "side": "buy", "qty": "10", "type": "market", "time_in_force": "day"}


def request(method: str, path: str, fields: dict[str, str] | None = None) -> dict[str, str]:
    headers = {
        "APCA-API-KEY-ID": os.environ["QUORATE_KEY_ID"],
        "APCA-API-SECRET-KEY": os.environ["QUORATE_SECRET"],
        "Content-Type": "application/json",
    }
    content = json.dumps(fields) if fields else None
    while True:
        connection = http.client.HTTPConnection(os.environ["QUORATE_VENUE"], timeout=5)
        try:
            connection.request(method, f"/alpaca/v2/{path}", content, headers)
            response = connection.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise NoResponse(error) from error
        finally:
            connection.close()
        if response.status >= http.client.INTERNAL_SERVER_ERROR:  # The body can be an HTML page.
            raise NoResponse(f"status {response.status}")
        body: dict[str, str] = json.loads(text)
        if response.status == http.client.OK:
            return body
        if response.status != http.client.TOO_MANY_REQUESTS:
            raise Rejected(body["code"], body["message"])
        time.sleep(int(response.getheader("Retry-After", "5")))
