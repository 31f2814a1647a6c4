"""A suite that requests none of Quorate's fixtures runs as without Quorate.

Future versions of pytest are imitated by a conftest.py that changes a private interface.
"""

import re
import sys

import pytest

from tests.portability.installing import ROOT, attempt
from tests.unit.lab.test_venue_config_fixture import CONFTEST, RECORDING, lives, run

QUORATE = ["-p", "pytest_quorate.venue", "-p", "pytest_quorate.lab"]
OWN_VENUE = """
import pytest

@pytest.fixture(scope="session")
def venue():
    return __name__
"""
UNRELATED = {
    "earlier_plugin": """
import pytest

@pytest.fixture(name="market")
def own_market():
    return "OWN"
""",
    "conftest": OWN_VENUE + """
import os, sys

@pytest.fixture(scope="session")
def database(venue) -> list[str]:  # For any such annotation, pytest loads a further part of `ast`.
    return []

@pytest.fixture(scope="session")
def catalog(request):
    return {request.getfixturevalue("venue")}

@pytest.fixture(scope="session")
def broken(venue):
    raise LookupError("the report of this error has no frame of Quorate")

def pytest_generate_tests(metafunc):
    if "venue_client" in metafunc.fixturenames:
        metafunc.parametrize("venue_client", ["OWN"])

def pytest_unconfigure(config):
    print(sorted(os.environ), sorted(vars(config.option)), config.getini("markers"))
    print(sorted({name.partition(".")[0] for name in sys.modules} - {"pytest_quorate"}))
""",
    "test_a": """
import pytest

def test_write(database, catalog, market, venue_client):
    database.append(market + venue_client)

@pytest.mark.parametrize("venue", ["XNYS", "XLON"])
def test_parameter(catalog, venue):
    assert catalog == {"conftest"}

def test_error(broken):
    pass
""",
    "test_b": OWN_VENUE + "def test_read(database): assert database == ['OWNOWN']",
}  # fmt: skip
RELATED = {
    "recording": RECORDING,
    "conftest": CONFTEST + """
@pytest.fixture(scope="session")
def static(venue):
    return venue

@pytest.fixture(scope="session")
def dynamic(request):
    return request.getfixturevalue("venue")

@pytest.fixture(scope="session")
def database(venue):
    return []
""",
    "test_1": OWN_VENUE + "def test_own(static, dynamic): assert static == dynamic == 'test_1'",
    "test_2": """
def test_ours(request):
    assert [request.getfixturevalue(name).name for name in ("static", "dynamic")] == ["A", "A"]
""",
    "test_3": """
from recording import defined
venue_config = defined("B")
def test_another(dynamic, static): assert static.name == dynamic.name == "B"
""",
    "test_4": OWN_VENUE + "def test_write(database): database.append(1)",
    "test_5": OWN_VENUE + "def test_read(database): assert database == [1]",
}  # fmt: skip
CHANGES = {
    "FixtureDef.addfinalizer": """
add = pytest.FixtureDef.addfinalizer
pytest.FixtureDef.addfinalizer = lambda self, callback: add(self, callback)
""",
    "FixtureDef.execute": """
execute = pytest.FixtureDef.execute
pytest.FixtureDef.execute = property(execute.__get__)  # It ignores an instance's attribute.
""",
    "FixtureDef.finish": "pytest.FixtureDef.finish = lambda self, request: None",
    "HookCaller._call_history": """
import collections
def pytest_configure(config):
    hook = config.hook.pytest_plugin_registered
    hook._call_history = collections.deque(hook._call_history)
    config.pluginmanager.get_plugin("main").venue = "as in an earlier plugin"
""",
}


def run_pytest(folder, files, *options):
    for name, text in files.items():
        (folder / f"{name}.py").write_text(text)
    done = attempt(
        folder, sys.executable, "-m", "pytest", "-q", "-Werror", "--cache-clear", *options,
        PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1",
    )  # fmt: skip
    return re.sub(r" in \d+\.\d+s.*", "", done.stdout + done.stderr)


def test_an_unrelated_suite_has_the_same_output(tmp_path):
    without = run_pytest(tmp_path, UNRELATED, "-p", "earlier_plugin")
    assert "4 passed, 1 error\n" in without
    assert run_pytest(tmp_path, UNRELATED, "-p", "earlier_plugin", *QUORATE) == without


def test_only_fixtures_that_meet_quorates_venue_are_renewed(tmp_path):
    output = run_pytest(tmp_path, RELATED, *QUORATE)
    assert output.endswith("\n5 passed\n"), output
    assert (tmp_path / "record").read_text().splitlines() == lives("A", "B")


@pytest.mark.parametrize("interface", CHANGES)
def test_a_changed_interface_fails_only_the_tests_that_need_it(tmp_path, interface):
    output, _ = run(
        tmp_path,
        conftest=CHANGES[interface],
        test_1="def test_first(venue): pass",
        test_2="venue_config = defined('B')\ndef test_renewed(venue): pass",
        test_3=OWN_VENUE + "def test_unrelated(venue): assert venue == 'test_3'",
    )
    assert f"require the private interface {interface}, which has changed in pytest" in output
    assert "ERROR test_2.py" in output
    assert re.search(r"\n(1 passed, 2 errors|2 passed, 1 error) in", output), output
    assert "test_unrelated" not in output
