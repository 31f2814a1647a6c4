"""Each test gets the venue of its own `venue_config`, and no fixture keeps another venue.

The projects here replace the venue's processes with a record of starts and stops. The case with
real processes is in integration/test_pytest_fixtures.py.
"""

import os
import subprocess
import sys
import textwrap
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
RECORDING = """
import contextlib, pathlib, types, pytest
from oms.local.venue import LocalVenue

def note(*words):
    with open(pathlib.Path(__file__).with_name("record"), "a") as file:
        print(*words, file=file)

def config(name):
    return {
        "participants": ["MINE"],
        "instruments": [{"symbol": "ACME"}],
        "accounts": [{"firm": "A1", "participant": "MINE"}],
        "users": [{"name": name, "participant": "MINE", "password": "P", "accounts": ["A1"]}],
    }

def defined(name):
    return pytest.fixture(scope="session", name="venue_config")(lambda: config(name))

@contextlib.contextmanager
def temporary(config, **options):
    venue = types.SimpleNamespace(name=config.users[0].name, is_running=True)
    venue.take_missed_kills = venue.waiting_faults = list
    note("start", venue.name)
    yield venue
    venue.is_running = False
    note("stop", venue.name)

LocalVenue.temporary = temporary
"""
CONFTEST = """
import pytest
import pytest_quorate.venue
from recording import defined

venue_config = defined("A")

def pytest_runtest_makereport(item):  # The teardown has no processes to restart.
    item.config.stash[pytest_quorate.venue._RUNNING] = None
"""


def run(folder, conftest="", base=CONFTEST, **tests):
    """Run a project. Returns pytest's output and the record."""
    files = {
        name: "import pytest\nfrom recording import *\n" + textwrap.dedent(text)
        for name, text in {"conftest": base + textwrap.dedent(conftest), **tests}.items()
    }
    for name, text in {**files, "recording": RECORDING}.items():
        (folder / f"{name}.py").write_text(text)
    environment = dict(os.environ, PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-Werror", "-p", "pytest_quorate.venue"],
        env=environment, cwd=folder, capture_output=True, text=True, timeout=100, check=False,
    )  # fmt: skip
    record = folder / "record"
    return done.stdout + done.stderr, record.read_text().splitlines() if record.exists() else []


def lives(*names):
    return [f"{what} {name}" for name in names for what in ("start", "stop")]


def test_the_venue_changes_only_with_the_contents_of_the_nearest_definition(tmp_path):
    output, record = run(
        tmp_path,
        test_1="""
        def test_conftest(venue, venue_logins):
            assert venue.name == "A"
            venue_logins["ADDED"] = "P"
        """,
        test_2="""
        venue_config = defined("A")
        def test_equal_contents(venue, venue_logins):
            assert list(venue_logins) == ["A", "ADDED"]
        """,
        test_3="""
        venue_config = defined("B")
        def test_module(venue):
            assert venue.name == "B"
        class TestClass:
            @pytest.fixture(scope="session")
            @staticmethod
            def venue_config(venue_config):
                return config(venue_config["users"][0]["name"] + "C")
            def test_class(self, venue):
                assert venue.name == "BC"
        def test_dynamic_request(request):
            assert request.getfixturevalue("venue").name == "B"
        """,
        test_4="""
        def test_conftest_again(venue, venue_logins):
            assert (venue.name, list(venue_logins)) == ("A", ["A"])
        """,
    )
    assert "6 passed" in output, output
    assert record == lives("A", "B", "BC", "B", "A")


def test_every_parameter_gets_its_venue(tmp_path):
    output, record = run(
        tmp_path,
        base=CONFTEST.replace('venue_config = defined("A")', ""),
        test_1="""
        @pytest.fixture(scope="session", params=["A", "B"])
        def name(request):
            return request.param
        @pytest.fixture(scope="session")
        def venue_config(name):
            return config(name)
        def test_dependency(venue, request):
            assert venue.name == request.node.callspec.id
        """,
        test_2="""
        @pytest.mark.parametrize("venue_config, name", [(config("C"), "C"), (config("D"), "D")])
        def test_direct(venue, name):
            assert venue.name == name
        @pytest.mark.parametrize("venue_config", [config("E")], indirect=True)
        def test_indirect_without_an_override(venue):
            assert venue.name == "E"
        """,
        test_3="""
        @pytest.fixture(scope="session", params=["F", "G"])
        def venue_config(request, venue_config):
            assert "GUEST" in [user.name for user in venue_config.users]
            return config(request.param)
        def test_override_of_the_default(venue, request):
            assert venue.name == request.node.callspec.id
        """,
    )
    assert "7 passed" in output, output
    names = [line.split()[1] for line in record[::2]]
    assert (sorted(names), record) == (list("ABCDEFG"), lives(*names))


def test_the_users_fixtures_end_before_their_venue_and_are_set_up_again(tmp_path):
    uses_all = """
        def test_all(dynamic, indirect, of_module, of_logins):
            assert dynamic.name == indirect.name == of_module.name == NAME
            assert dynamic.is_running and indirect.is_running and of_module.is_running
            assert of_logins == [NAME]
        """
    output, record = run(
        tmp_path,
        conftest="""
        @pytest.fixture(scope="session")
        def static(venue):
            yield venue
            assert venue.is_running
        @pytest.fixture(scope="session")
        def dynamic(request):
            venue = request.getfixturevalue("venue")
            yield venue
            assert venue.is_running
        @pytest.fixture(scope="session")
        def indirect(request):
            return request.getfixturevalue("static")
        @pytest.fixture(scope="module")
        def of_module(venue):
            return venue
        @pytest.fixture(scope="session")
        def of_logins(venue_logins):
            return list(venue_logins)
        """,
        test_1=uses_all + "NAME = 'A'",
        test_2=uses_all + "NAME = 'B'; venue_config = defined(NAME)",
        test_3=uses_all + "NAME = 'A'",
        test_4="""
        @pytest.fixture(scope="session")
        def venue():
            return types.SimpleNamespace(name="OWN", is_running=True)
        def test_an_override_of_the_venue(static, dynamic):
            assert static.name == dynamic.name == "OWN"
        """,
    )
    assert "4 passed in" in output, output
    assert record == lives("A", "B", "A")


def test_a_definition_that_cannot_be_used_fails_only_its_own_tests(tmp_path):
    invalid = """
        @pytest.fixture(scope="session")
        def venue_config():
            return {"instruments": [{"symbol": "OWN", "price": "10.00"}]}
        def test_invalid(venue):
            raise SystemError
        """
    valid = "def test_valid(venue): assert venue.name == 'A'"
    output, record = run(
        tmp_path,
        test_1=invalid,
        test_2=valid,
        test_3=invalid,
        test_4=invalid.replace('scope="session"', 'scope="module"'),
        test_5=valid,
    )
    assert "2 passed, 3 errors" in output, output
    assert "unknown key `price`" in output
    assert 'decorate it with @pytest.fixture(scope="session")' in output
    assert record == lives("A")
