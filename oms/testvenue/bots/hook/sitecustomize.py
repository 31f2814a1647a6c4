"""Redirects SDKs to the venue, with its addresses and keys, in each Python program of a bot.

Python runs this file at its start, because `launch.py` adds this folder to PYTHONPATH; it imports
nothing of this package, and the installed SDKs stay unchanged. Unlike the exchanges' names, the
redirection works without mounts, for any configured URL, and for a bot that has no key. This file
also makes certifi trust the certificate of those names.
"""

import functools
import importlib.abc
import importlib.util
import inspect
import os
import re
import sys
from collections.abc import Callable
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any, Final

_AT: Final = os.environ["QUORATE_VENUE"]
_STREAMS: Final = f"ws://{_AT}/binance/stream"
_KEY: Final = os.environ["QUORATE_KEY_ID"], os.environ["QUORATE_SECRET"]
_CCXT_DIALECTS: Final = {"binanceus": "binance"}


def turned(value: Any, dialect: str = "binance") -> Any:  # type: ignore[explicit-any]  # any SDK's
    """Replace addresses in a value, however nested, by the venue's."""
    if isinstance(value, dict):
        return {name: turned(one, dialect) for name, one in value.items()}
    if not isinstance(value, str) or f"//{_AT}/" in value:  # a class may have a base that is turned
        return value
    value = re.sub(r"^https?://[^/]+", f"http://{_AT}/{dialect}", value)
    return re.sub(r"^wss?://[^/]+", f"ws://{_AT}/{dialect}/stream", value)


def _ccxt(module: ModuleType) -> None:
    make = module.Exchange.__init__

    def begin(exchange: Any, *config: Any) -> None:  # type: ignore[explicit-any]
        make(exchange, *config)
        exchange.urls = turned(exchange.urls, _CCXT_DIALECTS.get(exchange.id, exchange.id))
        exchange.apiKey, exchange.secret = _KEY

    module.Exchange.__init__ = begin


def _given(dialect: str, **more: str) -> Callable[[ModuleType], None]:
    """Give the SDK's clients the venue's address and key, whatever arguments the bot passes.
    `more`: parameters with other addresses.
    """
    own: dict[str, str | None] = dict.fromkeys(("oauth", "oauth_token", "private_key"))
    own |= dict.fromkeys(("api_key", "key_id"), _KEY[0])
    own |= dict.fromkeys(("api_secret", "secret_key"), _KEY[1])
    own |= dict.fromkeys(("base_url", "data_url", "data_stream_url"), f"http://{_AT}/{dialect}")

    def change(module: ModuleType) -> None:
        for kind in [one for one in vars(module).values() if isinstance(one, type)]:
            if kind.__module__ == module.__name__ and "__init__" in vars(kind):
                kind.__init__ = _with(kind.__init__, {**own, **more})  # type: ignore[misc]

    return change


def _with(make: Any, own: dict[str, str | None]) -> Any:  # type: ignore[explicit-any]
    """The same constructor with these arguments replaced."""
    takes = inspect.signature(make)

    @functools.wraps(make)
    def begin(*given: object, **named: object) -> None:
        bound = takes.bind_partial(*given, **named)
        bound.arguments |= {name: one for name, one in own.items() if name in takes.parameters}
        make(*bound.args, **bound.kwargs)

    return begin


def _binance(module: ModuleType) -> None:
    """python-binance has addresses in its classes; binance-connector has the same module name."""
    for kind in [one for one in vars(module).values() if isinstance(one, type)]:
        for name in [name for name in vars(kind) if name.endswith("_URL")]:
            setattr(kind, name, turned(getattr(kind, name)))
    _given("binance")(module)


def _certifi(module: ModuleType) -> None:
    """Many HTTP clients trust only certifi's bundle, which no variable can replace."""
    if bundle := os.environ.get("QUORATE_CA_FILE"):
        from pathlib import Path  # noqa: PLC0415 - every Python program of the bot loads this file

        vars(module).update(where=lambda: bundle, contents=Path(bundle).read_text)


class _Finder(importlib.abc.MetaPathFinder):
    """Changes certain modules right after they are loaded."""

    changes: Final[dict[str, Callable[[ModuleType], None]]] = {
        "certifi.core": _certifi,
        "ccxt.base.exchange": _ccxt,
        "ccxt.async_support.base.exchange": _ccxt,
        "binance.base_client": _binance,
        "binance.ws.streams": _binance,
        "binance.api": _binance,
        "binance.websocket.spot.websocket_stream": _given("binance", stream_url=_STREAMS),
        "binance.websocket.spot.websocket_api": _given("binance", stream_url=f"{_STREAMS}/ws-api"),
        "alpaca.common.rest": _given("alpaca"),
        "alpaca.trading.stream": _given("alpaca", url_override=f"ws://{_AT}/alpaca/stream"),
        "alpaca.data.live.stock": _given("alpaca", url_override=f"ws://{_AT}/alpaca/v2/iex"),
        "alpaca_trade_api.rest": _given("alpaca"),
        "alpaca_trade_api.rest_async": _given("alpaca"),
        "alpaca_trade_api.stream": _given("alpaca"),
    }

    def find_spec(self, name: str, *_: object) -> ModuleSpec | None:
        """Handles only the modules in `changes`, each once."""
        change = self.changes.pop(name, None)
        spec = None if change is None else importlib.util.find_spec(name)
        if change is None or spec is None or spec.loader is None:
            return None
        load = spec.loader.exec_module

        def load_changed(module: ModuleType) -> None:
            load(module)
            change(module)

        spec.loader.exec_module = load_changed  # type: ignore[method-assign]
        return spec


sys.meta_path.insert(0, _Finder())
