"""An operation by REST does not stop halfway at a full table, and finds a free account name."""

import msgspec

from oms.admin.defined.members import AddTrader
from oms.bounds import MASS_CANCELS_MAX
from oms.gateways.http.admin.earlier import directories_before
from tests.unit.gateways.administered_api import play_administered


def test_a_trader_who_does_not_fit_changes_nothing(monkeypatch):
    async def scenario(world):
        engine = world.venue.engine
        directory, sizes = engine.directory, {"users_max": len(engine.directory().users) + 2}
        monkeypatch.setattr(
            engine, "directory", lambda: msgspec.structs.replace(directory(), capacities=sizes)
        )
        for name, account in (("NORA", "NORA"), ("NORAH", "NOR2")):
            accounts = directory().accounts
            assert (await world.post("ADA", "add-trader", name=name)).body["account"] == account
            assert next(directories_before(AddTrader(name=name), directory())).accounts == accounts
        before = world.applied_count()
        found = (await world.post("ADA", "add-trader", name="LATE", cash="5")).body
        assert (found["reason"], found["applied"], world.applied_count()) == ("CAPACITY", 0, before)
        assert f"capacity.users_max = {sizes['users_max']} is fixed" in found["detail"]

    play_administered(scenario)


def test_the_queue_of_mass_cancels_does_not_limit_the_sessions_of_a_user():
    async def scenario(world):
        for number in range(len(world.names.sessions("SAM")), MASS_CANCELS_MAX + 1):
            world.own("add-session", user="SAM", name=f"SAM{number}")
        assert (await world.post("ADA", "cancel", user="SAM")).status == 200

    play_administered(scenario)
