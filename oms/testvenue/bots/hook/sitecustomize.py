"""Redirects SDKs to the venue, with its addresses and keys, in each Python program of a bot.

Python runs this file at its start, because `launch.py` adds this folder to PYTHONPATH. The file
also makes certifi trust the certificate of the exchanges' names, and must change nothing else.
It runs in the bot's own Python, from 3.6 on, which need not have Quorate. It loads no module at
the start, because a loaded module would hide the bot's own file of that name, such as `token.py`.
"""

# ruff: noqa: PLC0415, PTH100, PTH105, PTH110, PTH116, PTH120, PTH123
# mypy: allow-any-explicit

import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from importlib.machinery import ModuleSpec
    from types import ModuleType
    from typing import Any

    _Change = Callable[[ModuleType], None]

# The bot can start a process that has PYTHONPATH, but lacks these variables.
_AT = os.environ.get("QUORATE_VENUE", "")
_KEY = os.environ.get("QUORATE_KEY_ID", ""), os.environ.get("QUORATE_SECRET", "")
_BUNDLE = os.environ.get("QUORATE_CA_FILE", "")
_STREAMS = f"ws://{_AT}/binance/stream"
_CCXT_DIALECTS = {"binanceus": "binance"}
_CCXT_WEB_PAGES = ("api_management", "doc", "fees", "logo", "referral", "www")


def turned(value: "Any", dialect: str = "binance") -> "Any":
    """Replace addresses in a value, however nested, by the venue's."""
    import re

    if isinstance(value, dict):
        return {
            name: one if name in _CCXT_WEB_PAGES else turned(one, dialect)
            for name, one in value.items()
        }
    if not isinstance(value, str) or f"//{_AT}/" in value:  # a class may have a base that is turned
        return value
    value = re.sub(r"^https?://[^/]+", f"http://{_AT}/{dialect}", value)
    return re.sub(r"^wss?://[^/]+", f"ws://{_AT}/{dialect}/stream", value)


def _ccxt(module: "ModuleType") -> None:
    make = module.Exchange.__init__

    def begin(self: "Any", *given: object, **named: object) -> None:
        make(self, *given, **named)
        self.urls = turned(self.urls, _ccxt_dialect(self))
        self.apiKey, self.secret = _KEY

    module.Exchange.__init__ = _like(make, begin)


def _ccxt_dialect(exchange: "Any") -> str:
    """A bot can change `id`, whereas ccxt names each exchange's class and module after it."""
    name: str = exchange.id
    for kind in type(exchange).__mro__:
        if kind.__module__.startswith("ccxt.") and kind.__module__.endswith(f".{kind.__name__}"):
            name = kind.__name__
            break
    return _CCXT_DIALECTS.get(name, name)


def _given(dialect: str, **more: str) -> "_Change":
    """Give the SDK's clients the venue's address and key, whatever arguments the bot passes.
    `more`: parameters with other addresses.
    """
    own = {
        **dict.fromkeys(("oauth", "oauth_token", "private_key")),
        **dict.fromkeys(("api_key", "key_id"), _KEY[0]),
        **dict.fromkeys(("api_secret", "secret_key"), _KEY[1]),
        **dict.fromkeys(("base_url", "data_url", "data_stream_url"), f"http://{_AT}/{dialect}"),
        **more,
    }

    def change(module: "ModuleType") -> None:
        for kind in _classes_in(module):
            if kind.__module__ == module.__name__ and "__init__" in vars(kind):
                _replace_arguments(kind, own)

    return change


def _replace_arguments(kind: "Any", own: "dict[str, Any]") -> None:
    """Wrap the constructor of a class, if it has any of these parameters."""
    import inspect

    make = kind.__init__
    takes = inspect.signature(make)
    replaced = {name: one for name, one in own.items() if name in takes.parameters}

    def begin(*given: object, **named: object) -> None:
        try:
            bound = takes.bind_partial(*given, **named)
        except TypeError:
            pass  # The constructor rejects these arguments with its own message.
        else:
            bound.arguments.update(replaced)
            given, named = bound.args, bound.kwargs
        make(*given, **named)

    if replaced:
        kind.__init__ = _like(make, begin)


def _like(original: "Any", wrapper: "Any") -> "Any":
    """Give a wrapper the name, the documentation and the signature of the original."""
    import functools
    import inspect

    functools.update_wrapper(wrapper, original)
    wrapper.__signature__ = inspect.signature(original)  # `getfullargspec` does not unwrap.
    return wrapper


def _classes_in(module: "ModuleType") -> "list[type]":
    return [one for one in vars(module).values() if isinstance(one, type)]


def _binance(module: "ModuleType") -> None:
    """python-binance has addresses in its classes; binance-connector has the same module name."""
    for kind in _classes_in(module):
        for name, value in list(vars(kind).items()):
            if name.endswith("_URL") and type(value) is str:
                setattr(kind, name, turned(value))
    _given("binance")(module)


def _certifi(module: "ModuleType") -> None:
    """Many HTTP clients trust only certifi's bundle, which no variable can replace."""
    if not _BUNDLE:
        return
    import functools

    find_original = module.where

    def where() -> str:
        return _with_authority(find_original())

    def contents() -> str:
        with open(where(), encoding="ascii", errors="ignore") as file:  # Comments can be UTF-8.
            return file.read()

    for name, wrapper in ("where", where), ("contents", contents):
        if hasattr(module, name):
            setattr(module, name, functools.update_wrapper(wrapper, getattr(module, name)))


def _with_authority(original: str) -> str:
    """Return a file with the launcher's certificates and certifi's, which a user can extend."""
    try:
        status = os.stat(original)
        merged = f"{_BUNDLE}.{status.st_dev}-{status.st_ino}.pem"
        if not os.path.exists(merged):
            unfinished = f"{merged}.{os.urandom(8).hex()}"  # Several processes can get here.
            with open(unfinished, "wb") as target:
                for path in _BUNDLE, original:
                    with open(path, "rb") as source:
                        target.write(source.read() + b"\n")
            os.replace(unfinished, merged)
    except OSError:  # A bot that may not write files must still reach the venue.
        return _BUNDLE
    return merged


_CHANGES: "dict[str, _Change]" = {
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


class _Finder:
    """Lets the later finders find the modules in `_CHANGES`, and wraps their loaders."""

    def find_spec(
        self, fullname: str, path: "Sequence[str] | None" = None, target: "ModuleType | None" = None
    ) -> "ModuleSpec | None":
        if fullname not in _CHANGES:
            return None
        for finder in sys.meta_path[sys.meta_path.index(self) + 1 :]:
            find = getattr(finder, "find_spec", None)
            spec: ModuleSpec | None = find(fullname, path, target) if find else None
            if spec is not None:
                if spec.loader is not None:
                    kind = _Loader if hasattr(spec.loader, "exec_module") else _LegacyLoader
                    spec.loader = kind(spec)  # type: ignore[assignment]  # It delegates the rest.
                return spec
        return None


class _LegacyLoader:
    """Changes a module after its own loader, which other modules can share, has loaded it.

    Before Python 3.10, the loader of a ZIP file has only `load_module`.
    """

    def __init__(self, spec: "ModuleSpec") -> None:
        self._spec = spec
        self._loader: Any = spec.loader

    def __getattr__(self, name: str) -> object:
        return getattr(object.__getattribute__(self, "_loader"), name)

    def load_module(self, fullname: "str | None" = None) -> "ModuleType":
        self._spec.loader = self._loader
        module: ModuleType = self._loader.load_module(fullname)
        _CHANGES[self._spec.name](module)
        return module


class _Loader(_LegacyLoader):
    """Does the same for a loader that has `exec_module`. The module keeps its own loader."""

    def exec_module(self, module: "ModuleType") -> None:
        module.__loader__ = self._spec.loader = self._loader
        self._loader.exec_module(module)
        _CHANGES[self._spec.name](module)


def _import_hidden_sitecustomize() -> None:
    """Import the module that Python would have found without this file, in place of this one."""
    here = os.path.dirname(os.path.abspath(__file__))
    entries = [(at, one) for at, one in enumerate(sys.path) if os.path.abspath(one) == here]
    for _, entry in entries:
        sys.path.remove(entry)
    this_module = sys.modules.pop(__name__, None)
    try:
        __import__(__name__)
    except ImportError as error:
        if error.name != __name__:
            raise
    finally:
        if this_module is not None:
            sys.modules.setdefault(__name__, this_module)
        for at, entry in entries:  # Some programs derive a child's PYTHONPATH from `sys.path`.
            sys.path.insert(at, entry)


if _AT:
    sys.meta_path.insert(0, _Finder())
if __name__ == "sitecustomize":
    _import_hidden_sitecustomize()
