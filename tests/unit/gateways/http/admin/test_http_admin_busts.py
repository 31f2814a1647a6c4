"""A bust through REST corrects the recipients of transfers, or is rejected with its cause."""

from oms.bounds import BUST_REPLAY_MAX
from oms.messages import admin_commands as ac
from tests.unit.gateways.administered_api import play_administered
from tests.unit.gateways.served_api import order


async def buy_and_transfer(world):
    """An account without shares buys 10 at 99.00 and 10 at 101.00, and transfers 10 to another."""
    for account in ("B2", "B3"):
        world.own("add-account", account=account, participant="SOUTH")
    world.own("deposit", account="B2", amount="10000")
    world.own("add-user", name="BEN", accounts=["B2", "B3"])
    await world.caught_up()
    for price in ("99.00", "101.00"):
        for user, account, side in (("BEN", "B2", "BUY"), ("SAM", "B1", "SELL")):
            body = order(price, account=account, side=side, price=price)
            assert (await world.call(user, "POST", "/v1/orders", body)).status == 201
    world.own("transfer", source="B2", target="B3", symbol="OAK", amount="10")


async def recipients_cost(world):
    await world.caught_up()
    account = await world.call("BEN", "GET", "/v1/accounts/B3")
    return float(account.body["positions"][0]["cost"])


def test_the_account_of_a_recipient_has_the_corrected_cost():
    async def scenario(world):
        await buy_and_transfer(world)
        assert await recipients_cost(world) == 1_000
        assert (await world.post("ADA", "bust", match_id=2)).body["notes"] == []
        assert await recipients_cost(world) == 990

    play_administered(scenario)


def test_a_bust_that_cannot_correct_the_costs_is_rejected():
    async def scenario(world):
        await buy_and_transfer(world)
        for _ in range(BUST_REPLAY_MAX // 512):
            own = world.venue.engine.directory().sessions[0]
            numbers = range(own.client_seq + 1, own.client_seq + 513)
            world.venue.apply(
                [ac.DepositShares(1, own.conn_epoch, seq, 1 << 62, 1, 1, 1) for seq in numbers]
            )
        world.venue.run()
        await world.caught_up()
        response = await world.post("ADA", "bust", "k1", match_id=2)
        assert response.status == 422
        assert "costs and profits cannot be corrected" in str(response.body)
        assert await recipients_cost(world) == 1_000
        assert (await world.post("ADA", "deposit", account="B3", amount="5")).body["notes"] == []

    play_administered(scenario)
