"""The hook changes only addresses and keys, also in the oldest Python that it supports."""

import os
import shutil
import sys

import pytest

from oms.testvenue.bots import launch
from tests.portability.installing import attempt
from tests.support.fix_engine import fetched
from tests.unit.testvenue.bots.test_hook import CCXT, REST

LIBRARY = {
    "ccxt/__init__.py": "",
    "ccxt/base/__init__.py": "",
    "ccxt/base/exchange.py": CCXT + "        self.urls['doc'] = 'https://manual.invalid'",
    "ccxt/base/later.py": "",  # In a ZIP file, it shares its loader with the changed module.
    "alpaca_trade_api/__init__.py": "",
    "alpaca_trade_api/rest.py": REST,
    "sitecustomize.py": "print('the own sitecustomize runs')",
}
BOT = """
import sys
print(sorted(sys.modules), sys.modules["sitecustomize"].__file__)

import inspect, pickle
from alpaca_trade_api import rest
from ccxt.base import exchange, later

for module, kind in (exchange, exchange.Exchange), (rest, rest.REST):
    make = kind.__init__
    print(type(module.__loader__), type(module.__spec__.loader), make.__qualname__)
    print(inspect.signature(kind), inspect.getfullargspec(make), pickle.dumps(make))
    try:
        kind(*range(9))
    except TypeError as error:
        print(error)
client = exchange.Exchange(config={"apiKey": "LIVE"})
print(client.urls["doc"], client.apiKey, rest.REST("LIVE").said[0])
"""


@pytest.fixture(scope="module", params=["3.6", "current"])
def python(request, tmp_path_factory):
    if request.param == "current":
        return sys.executable
    prefix = tmp_path_factory.mktemp("python") / "prefix"
    create = ["micromamba", "create", "--yes", "--quiet", "--no-pyc", "--prefix", str(prefix)]
    fetched([*create, "-c", "conda-forge", f"python={request.param}"], prefix.parent)
    return prefix / "bin/python"


@pytest.mark.parametrize("is_zipped", [False, True])
def test_a_bot_sees_no_other_difference(python, tmp_path, is_zipped):
    library = tmp_path / "library"
    for name, text in LIBRARY.items():
        (library / name).parent.mkdir(parents=True, exist_ok=True)
        (library / name).write_text(text)
    path = shutil.make_archive(str(library), "zip", library) if is_zipped else str(library)

    def output(**environment):
        done = attempt(tmp_path, python, "-c", BOT, **environment)
        assert (done.returncode, done.stderr) == (0, "")
        return done.stdout

    alone = output(PYTHONPATH=path)
    environment = launch._environment(1, "ID", "SECRET")
    environment["PYTHONPATH"] += os.pathsep + path
    assert alone.endswith("LIVE LIVE\n")
    assert output(**environment) == alone.replace("LIVE", "ID")
    assert output(PYTHONPATH=environment["PYTHONPATH"]) == alone
