"""The fixtures of the suite: one venue and one JVM for all tests, and new engines for each test."""

import os
from pathlib import Path

import pytest
from engine import Engine, Jvm

HERE = Path(__file__).parent


@pytest.fixture(scope="session")
def venue_config():
    return HERE / "venue.toml"


@pytest.fixture(scope="session")
def jvm():
    jars = Path(os.environ.get("QUICKFIXJ_JARS", HERE / "target" / "dependency"))
    if not any(jars.glob("quickfixj-core*.jar")):
        pytest.exit(f"QuickFIX/J is not in {jars}; run `mvn validate dependency:copy-dependencies`")
    running = Jvm(jars)
    yield running
    running.close()


@pytest.fixture
def start_engine(venue, venue_fix, jvm):
    """A function that starts an engine, and returns it when it has logged on.

    Order sessions keep their sequence numbers across reconnects, as in production. The reset makes
    the venue begin each test at 1. Market data sessions begin at 1 with each Logon.
    """
    venue.reset()
    engines = []

    def start(session="FIRM_OE1", version="FIX.4.4", *, market_data=False):
        login = venue_fix(session, version, reset_on_logon=market_data, market_data=market_data)
        engines.append(Engine(jvm, login))
        engines[-1].wait_for_logon()
        return engines[-1]

    yield start
    for one in engines:
        one.stop()
    for one in engines:
        assert one.login.messages(msg_type="3") == [], "a message was rejected as invalid"


@pytest.fixture
def engine(start_engine):
    """The order entry session, with FIX 4.4."""
    return start_engine()
