"""An operation by REST does not stop halfway at a full table, and finds a free account name."""

import msgspec
import pytest

from oms.admin.defined.members import AddTrader
from oms.bounds import MASS_CANCELS_MAX, WORK_STEPS_MAX
from oms.gateways.http.admin import continuing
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
        assert f"can raise users_max = {sizes['users_max']} with" in found["detail"]

    play_administered(scenario)


def test_the_queue_of_mass_cancels_does_not_limit_the_sessions_of_a_user():
    async def scenario(world):
        for number in range(len(world.names.sessions("SAM")), MASS_CANCELS_MAX + 1):
            world.own("add-session", user="SAM", name=f"SAM{number}")
        assert (await world.post("ADA", "cancel", user="SAM")).status == 200

    play_administered(scenario)


@pytest.mark.parametrize(("attempts", "status", "keys_left"), [(6, 200, 0), (1, 422, 1)])
def test_a_full_queue_of_mass_cancels_is_awaited(monkeypatch, attempts, status, keys_left):
    """The first cancel needs three entries, so those of the other sessions fill the queue."""
    monkeypatch.setattr(continuing, "PAUSES_S", (0,) * attempts)

    async def scenario(world):
        venue = world.venue
        for number in range(len(world.names.sessions("U1")), MASS_CANCELS_MAX + 2):
            world.own("add-session", user="U1", name=f"U1X{number}")
        passwords = len(world.names.user("U1").credentials)
        world.own("add-api-key", user="U1")
        trader, size = venue.log_in(), WORK_STEPS_MAX - 1
        for start in range(1, 3 * size, size):
            venue.enter(trader, start, start + size - 1)
            venue.step()
        assert venue.engine.open_orders == 3 * size

        first = await world.post("ADA", "disable-user", "one", user="U1")
        assert first.status == status, first.body
        assert world.names.user("U1").is_disabled
        assert len(world.names.user("U1").credentials) == passwords + keys_left
        applied = world.applied_count()
        for _ in ("the same gateway", "a new gateway"):
            again = await world.post("ADA", "disable-user", "one", user="U1")
            assert (again.status, again.body["applied"]) == (status, first.body["applied"])
            assert world.applied_count() == applied
            await world.api.restart()
        assert venue.engine.open_orders == 0

    play_administered(scenario)
