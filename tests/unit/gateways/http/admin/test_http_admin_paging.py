"""The administrative lists are complete and ordered, however their reads are batched."""

from oms.gateways.http.admin import read_routes
from tests.unit.gateways.administered_api import play_administered
from tests.unit.gateways.served_api import order

ACCOUNTS = {"U1": "A1", "U2": "A2", "SAM": "B1"}


async def read_all(world, name, field, limit):
    values, cursor = [], "0"
    while cursor is not None:
        page = (await world.get("ADA", f"{name}?limit={limit}&cursor={cursor}")).body
        assert len(page[name]) <= limit
        values += [row[field] for row in page[name]]
        cursor = page["next"]
    return values


def test_min_seq_does_not_narrow_the_directory():
    async def scenario(world):
        whole = (await world.call("ADA", "GET", "/v1/admin/directory")).body
        assert whole["users"]
        assert (await world.call("ADA", "GET", "/v1/admin/directory?min_seq=1")).body == whole

    play_administered(scenario)


def test_pages_of_any_size_contain_every_row_once(monkeypatch):
    monkeypatch.setattr(read_routes, "_READS_AT_ONCE", 2)

    async def scenario(world):
        entered = []
        for number, (user, account) in enumerate([*ACCOUNTS.items()] * 4):
            body = order(f"order-{number}", account=account)
            entered.append((await world.call(user, "POST", "/v1/orders", body)).body["order_id"])
        for limit in (1, 5, 5_000):
            assert await read_all(world, "orders", "order_id", limit) == entered
        assert (await world.get("ADA", "orders?limit=5001")).status == 400
        for name in ("accounts", "limits"):
            assert await read_all(world, name, "account", 200) == [*ACCOUNTS.values()]

    play_administered(scenario)


def test_an_account_lists_the_order_of_a_user_who_has_lost_the_permission():
    async def scenario(world):
        async def listed():
            page = (await world.get("ADA", "orders?account=A1")).body
            return [(row["order_id"], row["user"]) for row in page["orders"]]

        world.own("grant", user="U2", account="A1", rights="enter,cancel,read")
        await world.caught_up()
        entered = []
        for user in ("U1", "U2"):
            response = await world.call(user, "POST", "/v1/orders", order(user, account="A1"))
            entered.append((response.body["order_id"], user))
        await world.call("U2", "POST", "/v1/orders", order("other", account="A2"))
        assert await listed() == entered
        world.own("grant", user="U2", account="A1", rights="none")
        await world.caught_up()
        assert await listed() == entered

    play_administered(scenario)
