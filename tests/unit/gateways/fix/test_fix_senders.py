"""Which session a Logon gets, with and without FIX sessions in the configuration."""

import pytest

from oms.config.fix import FixSettings
from oms.gateways.fix.senders import Senders
from oms.messages import admin_commands as ac
from oms.messages.commands import Login
from oms.messages.enums import Protocol, SessionOption
from oms.venue.link.directory import DirectoryIndex
from tests.support.link_venue import LinkVenue
from tests.unit.gateways.fix_agreement import SESSION

STRICT = FixSettings(reject_unknown_senders=True)
OPEN = FixSettings(reject_unknown_senders=True, without_password=["OE1", "U2", "GONE"])
NAMED = "named"


@pytest.fixture(scope="module")
def directory():
    """u1 has its default session and the session OE1."""
    venue = LinkVenue()
    venue.start()
    views = venue.link.events.directory.views
    user_id = views.sessions[SESSION - 1].user_id
    opened = (len(views.sessions) + 1, user_id, 1, Protocol.FIX, SessionOption.NUMBERS_LOGINS)
    venue.apply([Login(1, 4711, 1)])
    venue.apply([ac.OpenSession(1, 1, 1, 1 << 62, *opened, name=b"OE1")])
    venue.run()
    return DirectoryIndex(venue.link.events.directory.views)


@pytest.mark.parametrize(
    ("settings", "sender", "user", "session", "needs_password"),
    [
        (FixSettings(), "NOSUCH", "u1", SESSION, True),
        (FixSettings(), "U2", "u1", SESSION, True),
        (FixSettings(), "OE1", "", NAMED, True),
        (STRICT, "NOSUCH", "u1", 0, True),
        (STRICT, "oe1", "u1", 0, True),
        (STRICT, "U2", "u1", 0, True),
        (STRICT, "OE1", "u2", 0, True),
        (STRICT, "u1", "", SESSION, True),
        (STRICT, "U1", "u1", SESSION, True),
        (STRICT, "OE1", "u1", NAMED, True),
        (OPEN, "OE1", "", NAMED, False),
        (OPEN, "OE1", "u2", NAMED, False),
        (OPEN, "U1", "", SESSION, True),
        (OPEN, "U2", "u1", 0, True),
        (OPEN, "GONE", "u1", 0, True),
    ],
)
def test_the_session_of_a_logon(directory, settings, sender, user, session, needs_password):
    logon = {b"49": sender.encode()} | ({b"553": user.encode()} if user else {})
    senders = Senders(settings)
    wanted = len(directory.views.sessions) if session == NAMED else session
    assert senders.credentials(logon, directory).session_id == wanted
    assert senders.needs_password(logon, directory) == needs_password
    assert ("SenderCompID (49)" in senders.why_refused(logon, directory)) == (not session)
