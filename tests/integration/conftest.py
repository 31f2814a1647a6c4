"""What is in the one venue of a worker, and how each test finds it.

The venue is the product's own fixture (pytest_quorate/venue.py). Files that start another one
are in scripts/tidy.toml, each with a reason.
"""

import re
import signal
import subprocess
import sys
from typing import NamedTuple

import pytest

from oms.admin.session import AdminSession
from oms.datadir import gateway_kinds
from oms.messages.admin_commands import DepositShares
from oms.messages.link import GetDirectory
from oms.messages.views import Directory
from pytest_quorate.venue import _RUNNING
from tests.support import shared_venue
from tests.support.crash_evidence import assert_log_explains_everything
from tests.support.crash_load import new_seed
from tests.support.days import roll
from tests.support.fault_clients import Person
from tests.support.fix_engine import build_quickfixj

GUARD = """
import os, sys
from pathlib import Path
from oms.datadir import guardian
os.read(0, 1)
while guardian._kill_all(Path(sys.argv[1])):
    pass
"""


@pytest.fixture(scope="session", autouse=True)
def guard(tmp_path_factory):
    """Processes of venues in the tests' folders end with this process, however it ends."""
    command = [sys.executable, "-c", GUARD, str(tmp_path_factory.getbasetemp())]
    with subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True) as guarding:
        yield
        guarding.communicate()


@pytest.fixture
def seed():
    """The run's; pytest shows it when the test fails."""
    return new_seed()


@pytest.fixture(scope="session")
def venue_config():
    """The same for everybody."""
    return shared_venue.CONFIG


@pytest.fixture(scope="session")
def config():
    """The sample's part of it."""
    return shared_venue.SAMPLE


class Login(NamedTuple):
    """A user that no test has used yet."""

    user: str
    password: str
    account: str


@pytest.fixture(scope="session")
def new_user(venue, venue_admin, venue_logins):
    """Makes one: its numbers begin at 1 by every protocol, and until the next reset its account has
    cash and shares.
    """

    def make():
        number = len(venue_logins)
        user, firm = f"NEW{number:03}", f"N{number:03}"
        venue_admin("account", "add", firm, "--participant", "GUESTS", "--cash", 100_000_000)
        session = AdminSession(venue.requests())
        directory = session.read(GetDirectory(), Directory)
        for one in directory.instruments:
            place = len(directory.accounts), one.instrument_id
            session.execute(DepositShares(0, 0, 0, 0, *place, 1_000_000))
        said = venue_admin("user", "add", user, "--account", firm)
        venue_logins[user] = re.search(r"(?m)^password (\S+)", said)[1]
        return Login(user, venue_logins[user], firm)

    return make


@pytest.fixture(scope="module")
def known_person(venue, new_user):
    """A user with every kind of credential, whom the tests of one file share."""
    return Person(venue, new_user())


@pytest.fixture
def person(venue_admin, known_person):
    """The file's user, with cash again. A reset takes the cash of a user who was added later."""
    venue_admin("deposit", known_person.account, "1000000")
    return known_person


@pytest.fixture(autouse=True)
def fresh(request):
    """No test sees the one before."""
    if "venue" in request.fixturenames:
        venue = request.getfixturevalue("venue")
        if venue is request.config.stash.get(_RUNNING, None):
            venue.reset()


@pytest.fixture(scope="session")
def explained(venue):
    """At the very end both engines play the whole log, whatever has happened by then."""
    yield
    signal.setitimer(signal.ITIMER_REAL, 0)  # this is no part of the last test, nor of its time
    venue.stop()
    assert_log_explains_everything(venue)


@pytest.fixture
def witnessed(venue, explained):  # noqa: ARG001 - its end is asked for
    """A new day: every session's numbers begin at 1, as the evidence of a crash needs them."""
    roll(venue)


@pytest.fixture
def binary_only(monkeypatch):
    """`oms up`, typed here, makes no gateways of other protocols: each takes a second to start."""
    monkeypatch.setattr(gateway_kinds, "is_installed", lambda _kind: False)


@pytest.fixture(scope="session")
def java_peer(tmp_path_factory):
    """The command that runs QuickFIX/J, without its settings file."""
    return build_quickfixj(tmp_path_factory.mktemp("quickfixj"))
