"""A minimal client for Binance's spot API, which both coin bots use."""

import hmac
import http.client
import json
import os
import time
from urllib.parse import urlencode


class Rejected(Exception):
    """The request had no effect. The arguments are the error's code and message."""


class NoResponse(Exception):
    """The connection failed, the request timed out, or the response has status 5xx."""


def order_request(method: str, **parameters: str) -> dict[str, str]:
    """Place an order with POST, or query one with GET."""
    while True:
        query = urlencode({"symbol": "SOLUSDT", **parameters, "timestamp": int(time.time() * 1000)})
        signature = hmac.new(os.environ["QUORATE_SECRET"].encode(), query.encode(), "sha256")
        target = f"/binance/api/v3/order?{query}&signature={signature.hexdigest()}"
        connection = http.client.HTTPConnection(os.environ["QUORATE_VENUE"], timeout=5)
        try:
            connection.request(
                method, target, headers={"X-MBX-APIKEY": os.environ["QUORATE_KEY_ID"]}
            )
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
            raise Rejected(body["code"], body["msg"])
        time.sleep(int(response.headers["Retry-After"]))
