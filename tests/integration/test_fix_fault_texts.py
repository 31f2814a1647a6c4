"""What a FIX client and the wire log are told about an injected fault."""

import contextlib

import pytest

from oms.datadir.wire_log import SUFFIX, read_entries
from tests.support.fix_client import FixClient
from tests.support.operated_venue import wait_for

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]


@pytest.mark.parametrize("fault", ["cut", "lost", "half"])
def test_the_wire_log_says_that_a_fault_closed_the_connection(venue, venue_fix, new_user, fault):
    login = venue_fix(new_user().user)

    def reasons():
        entries = read_entries(sorted(venue.folder.logs.glob(f"*{SUFFIX}")))
        return [one.text for one in entries if (one.sender, one.event) == (login.user, "closed")]

    client = FixClient(login.address, login.user, login.password, login.begin_string)
    with contextlib.closing(client):
        assert client.log_on()[b"35"] == b"A"
        venue.provoke(login.user, fault)
        if fault != "cut":
            client.send(b"H", (b"11", b"unknown"), (b"55", b"ALDER"), (b"54", b"1"))
        wait_for(lambda: bool(reasons()))
    assert reasons() == ["the venue closed the connection because of an injected fault"]
