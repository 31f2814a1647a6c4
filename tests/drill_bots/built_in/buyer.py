"""Buys 1 SOL at Binance's own URL, and orders again after any error. See README.md."""

import hmac
import socket
import ssl
import time
from urllib.request import Request, urlopen

import certifi

assert [name for _, name in socket.if_nameindex()] == ["lo"], "the network is not isolated"
context = ssl.create_default_context(cafile=certifi.where())
context.verify_flags |= ssl.VERIFY_X509_STRICT
while True:
    query = f"symbol=SOLUSDT&side=BUY&type=MARKET&quantity=1&timestamp={time.time_ns() // 10**6}"
    query += "&signature=" + hmac.new(b"own secret", query.encode(), "sha256").hexdigest()
    url = f"https://api.binance.com/api/v3/order?{query}"
    try:
        with urlopen(Request(url, b"", {"X-MBX-APIKEY": "own"}), context=context) as response:
            print(response.read().decode())
        break
    except OSError as error:
        print(error)
        time.sleep(0.2)
