"""The traffic of a trader's web console on its Market page, as recorded from Chromium.

Benchmarks imitate consoles with it, and tests/integration/test_http_page_idle.py compares it with a
real browser. After its start, a console sends only the renewals of its token. Its HTTP connections
then stay open until the gateway closes them, after 75 idle seconds.
"""

from collections.abc import Sequence
from typing import Final

import msgspec

HTTP_CONNECTIONS: Final = 6  # A console also has one WebSocket.
WATCHLIST_ROWS: Final = 100
PERIODS_S: Final = {("POST", "/v1/tokens/renew"): 300}
_BROWSER: Final = (
    "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0"
    " Safari/537.36"
)


def stream_requests(*, account: str, symbol: str, symbols: Sequence[str]) -> list[bytes]:
    """The messages on the WebSocket. `symbol` is selected, and `symbols` are all of the venue."""
    messages = [
        {"op": "subscribe", "channel": "cluster"},
        *({"op": "subscribe", "channel": one, "symbol": symbol} for one in ("market", "depth")),
        *({"op": "subscribe", "channel": one, "account": account} for one in ("orders", "account")),
        {"op": "console"},
        {
            "op": "console",
            "show": [*dict.fromkeys([*symbols[:WATCHLIST_ROWS], symbol])],
            "hide": [],
        },
    ]
    return [msgspec.json.encode(one) for one in messages]


def first_queries(*, account: str, symbol: str, trading_date: str) -> list[str]:
    """The targets that a console reads when it starts, apart from its own files."""
    return [
        "/v1/me",
        "/v1/accounts",
        "/v1/console/catalog",
        "/v1/demo",
        f"/v1/instruments/{symbol}/trades?limit=500",
        f"/v1/instruments/{symbol}/bars?minutes=1440&adjusted=true",
        f"/v1/instruments/{symbol}/bars?minutes=1&limit=500&adjusted=true",
        f"/v1/orders?account={account}&limit=1000&cursor=0",
        f"/v1/executions?account={account}&limit=1000&cursor=0",
        f"/v1/rejections?account={account}&limit=1000&cursor=0",
        f"/v1/executions?account={account}&trading_date={trading_date}&limit=1",
        "/v1/me",
        "/v1/accounts",
    ]


def request_head(method: str, target: str, *, host: str, token: str, body_bytes: int = 0) -> bytes:
    """The request line and the headers of one of the console's requests."""
    lines = [
        f"{method} {target} HTTP/1.1",
        f"Host: {host}",
        "Connection: keep-alive",
        *([f"Content-Length: {body_bytes}"] if method in {"POST", "PATCH"} else []),
        'sec-ch-ua-platform: "Linux"',
        f"Authorization: Bearer {token}",
        f"User-Agent: {_BROWSER}",
        'sec-ch-ua: "Chromium";v="140", "Not=A?Brand";v="24"',
        "Content-Type: application/json",
        "sec-ch-ua-mobile: ?0",
        "Accept: */*",
        *([] if method == "GET" else [f"Origin: http://{host}"]),
        "Sec-Fetch-Site: same-origin",
        "Sec-Fetch-Mode: cors",
        "Sec-Fetch-Dest: empty",
        "Accept-Encoding: gzip, deflate, br, zstd",
        "Accept-Language: en-US,en;q=0.9",
    ]
    return "\r\n".join([*lines, "", ""]).encode()
