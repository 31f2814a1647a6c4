"""Finds what kept a program from trading, so that an inconclusive drill can name it first.

The launcher records the obstacles in the program's network, and the others are among the venue's
responses. `content.py` calls this module, which depends only on its arguments.
"""

import re
from collections.abc import Iterator
from typing import Final

from oms.drill.listing import STOCKS_MAX
from oms.drill.verdict.record import Kind, Message, Obstacle, Run
from oms.drill.verdict.unserved import unserved

OF_EACH_KIND_MAX: Final = 5
_REJECTIONS: Final = range(400, 500)
_NOT_OFFERED: Final = re.compile(r" -1104 |is not supported")
# Binance also uses status 400 for an unknown order (-2013) or symbol (-1121), and a late request.
_INVALID_READ: Final = re.compile(r"(400|422) (?!-2\d{3} |-10\d\d |-1121 |.*is not listed)")
_FIX_UNSUPPORTED: Final = re.compile(r"BusinessMessageReject .*\b380=3\b")
_ASSET_LIST: Final = re.compile(r"GET /alpaca/v2/assets( |$)")
_COLLAR: Final = re.compile(r"price collar|PRICE_COLLAR|PERCENT_PRICE")
_COLLAR_REMEDY: Final = (
    "The order's price is far from the drill's simulated price (docs/reference/drill-venue.md)."
    " Remove state files and fixed prices that come from the real market."
)
_FIX_REJECT: Final = re.compile(r"(BusinessMessage)?Reject\b")
_FIX_ORDER_REJECTION: Final = re.compile(
    r"ExecutionReport .*\b150=8\b|(BusinessMessage)?Reject .*\b372=[DE]\b"
)
_LISTEN_KEY: Final = "instead of a listen key"
_LISTEN_KEY_REMEDY: Final = (
    "Binance has withdrawn listen keys, so the program must get its order events from the WebSocket"
    " API. Some programs do that only with an Ed25519 key, which you can create with `openssl"
    " genpkey -algorithm ed25519`. Others need an upgrade."
)
# The later a program meets an obstacle, the more likely it is the cause. For example, a program
# whose order is rejected has survived the names that did not resolve.
# An empty list of assets is the exception, because it leads to requests without a valid symbol.
_REMEDIES: Final = {
    "assets": "Every asset is an active us_equity on NASDAQ, without attributes. Remove the"
    " program's filter, or give the program a fixed list of tickers and use --stocks.",
    "symbol": "For a stock program, use --stocks, which lists each ticker that the program names."
    " Otherwise, change the symbol, or list it with --config.",
    "fraction": "Round the quantity to the lot size, or use --stocks for lots of 0.01.",
    "order": "Change the order, or use --config for other symbols, filters or balances.",
    "message": "Correct the message. RefMsgType (372) is its type, and Text (58) is the cause.",
    "endpoint": "The venue has only a subset of each API (docs/bots.md). If the program can do"
    " without the request, turn it off in the program's settings.",
    "protocol": "The exchanges' names accept only HTTP/1.1 and WebSockets.",
    "handshake": "The program probably has its own list of certificate authorities. Make it trust"
    " the file in QUORATE_CA_FILE, or give it the base URLs (docs/bots.md, Built-in URLs and"
    " keys).",
    "name": "Only the names of Binance and Alpaca exist in a drill. Turn off the program's other"
    " services, such as notifications and price sources.",
    "exit": "Read the program's output. The command must start the program itself.",
}
_REMEDIES_WITH_STOCKS: Final = _REMEDIES | {
    "symbol": f"--stocks lists at most {STOCKS_MAX} tickers, such as AAPL or BRK.B, and no coins or"
    " options. Remove the other symbols from the program's settings.",
    "fraction": "The venue trades hundredths of a share, and does not round a quantity. Round it to"
    " two decimal places in the program, or order by notional.",
    "order": "Change the order. For other prices or balances, use --config instead of --stocks.",
}


def obstacles(run: Run) -> list[Obstacle]:
    """Return the distinct obstacles of a run without a fault, the most likely cause first."""
    found = unserved(run)
    if not run.updates or (run.exit and run.exit.code):  # Otherwise nothing else was in its way.
        explained = {one.t for one in found}
        found += [*run.obstacles, *(one for one in _in_responses(run) if one.t not in explained)]
    latest: dict[str, Obstacle] = {}
    for obstacle in sorted(found, key=lambda one: -one.t):
        latest.setdefault(obstacle.text, obstacle)
    return [
        obstacle
        for kind in _REMEDIES
        for obstacle in [one for one in latest.values() if one.kind == kind][:OF_EACH_KIND_MAX]
    ]


def remedy(obstacle: Obstacle, *, has_stocks: bool = False) -> str:
    if obstacle.kind == "order" and _COLLAR.search(obstacle.text):
        return _COLLAR_REMEDY
    remedies = _REMEDIES_WITH_STOCKS if has_stocks else _REMEDIES
    return _LISTEN_KEY_REMEDY if _LISTEN_KEY in obstacle.text else remedies[obstacle.kind]


def unsupported_requests(run: Run) -> list[str]:
    """Return each distinct rejection once. A program that trades anyway may have skipped a step."""
    return list(dict.fromkeys(filter(None, map(_unsupported, run.received))))


def _unsupported(response: Message) -> str:
    """Return the text of a response if the venue does not support the request."""
    request, text = response.request, response.text
    is_invalid_read = request and Kind.ROUTINE in request.kind and _INVALID_READ.match(text)
    if not (is_invalid_read or _NOT_OFFERED.search(text) or _FIX_UNSUPPORTED.match(text)):
        return ""
    if request is None or " /" not in request.text or " /" in text:
        return text  # The request has no path, or the response already names it.
    return f"{text} (for {' '.join(request.text.split()[:2])})"


def _in_responses(run: Run) -> Iterator[Obstacle]:
    for response in run.received:
        if _rejects_order(response):
            yield Obstacle(response.t, "order", f"an order was rejected: {response.text}")
        elif response.api == "fix" and _FIX_REJECT.match(response.text):
            yield Obstacle(response.t, "message", f"a FIX message was rejected: {response.text}")
        elif text := _unsupported(response):
            yield Obstacle(response.t, "endpoint", f"a request is not supported: {text}")
        elif response.is_empty and response.request and _ASSET_LIST.match(response.request.text):
            text = f"the list of assets is empty (for {response.request.text})"
            yield Obstacle(response.t, "assets", text)


def _rejects_order(response: Message) -> bool:
    if response.api == "fix":
        return bool(_FIX_ORDER_REJECTION.match(response.text))
    is_for_order = response.request is not None and Kind.ORDER in response.request.kind
    return is_for_order and response.status in _REJECTIONS
