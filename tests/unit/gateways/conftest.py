"""The FIX gateway's tests have its own link, as its process has."""

import pytest

from oms.gateways.fix.venue_link import FixLink


@pytest.fixture(autouse=True)
def own_link(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    if request.path.name.startswith("test_fix"):
        monkeypatch.setattr("tests.support.link_venue.VenueLink", FixLink)
