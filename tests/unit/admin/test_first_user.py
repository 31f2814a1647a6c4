"""The users of a venue that was created without any can log in by each of its protocols."""

from pathlib import Path

import pytest

from oms.config import VenueConfig, load
from oms.messages.enums import Protocol
from tests.unit.admin.import_venue import ImportVenue, quick_hashes  # noqa: F401

TEMPLATE = Path(__file__).parents[3] / "config/prod.example.toml"


@pytest.mark.parametrize("is_imported", [False, True], ids=["added", "imported"])
def test_traders_of_the_production_template_have_every_protocol(tmp_path, is_imported):
    venue = ImportVenue(load(TEMPLATE, VenueConfig))
    if is_imported:
        venue.run(tmp_path, "name\nTOM\nLENA\n")
    else:
        venue.admin.add_trader("TOM")
        venue.admin.add_trader("LENA")
    directory = venue.engine.directory()
    for user in directory.users[-2:]:
        protocols = [one.protocol for one in directory.sessions if one.user_id == user.user_id]
        assert protocols == [Protocol.OUCH, Protocol.FIX, Protocol.HTTP]
