"""What administration sets by REST can be read back and sent again, and errors name their cause."""

from tests.unit.gateways.administered_api import play_administered
from tests.unit.gateways.served_api import order


async def apply(world, operation, /, **body):
    done = await world.post("ADA", operation, **body)
    assert done.status == 200, done
    return done.body


def test_settings_are_read_back():
    async def scenario(world):
        await apply(world, "set-fees", schedule=1, to="B1", maker="-0.25", taker="7")
        await apply(world, "assign-fees", account="A1", schedule=1)
        await apply(world, "set-risk", user="U1", order_rate=70)
        await apply(world, "set-risk", account="default", max_order_qty=5, max_day_fills=6)
        await apply(world, "set-risk", user="default", max_open_orders=4)
        await apply(world, "set-risk", account="A1", follow="max_order_qty")
        await apply(world, "add-currency", code="USD")
        await apply(world, "add-currency", code="EUR", rate="1.08")
        await apply(world, "set-tick-table", name="T", rows=["0:0.01", "10:0.05"])
        await apply(world, "assign-tick-table", symbol="OAK", name="T")
        await apply(world, "set-instrument", symbol="OAK", lot_size=10, price_collar_ticks=30)
        await apply(world, "add-session", user="U1", name="DESK", version="5.0SP2", drop_copy=True)
        await apply(world, "share-client-order-ids", user="U1", other="U2")
        directory = (await world.get("AUDI", "directory")).body
        settings, oak = directory["settings"], directory["instruments"][0]
        fees = {"schedule": 1, "to": "B1", "maker": "-0.25", "taker": "7"}
        assert settings["fee_schedules"] == [fees]
        assert settings["currency_rates"] == {"USD": "1", "EUR": "1.08"}
        assert settings["tick_tables"] == {"T": ["0:0.01", "10:0.05"]}
        defaults = settings["account_defaults"]
        assert (defaults["max_order_qty"], defaults["max_day_fills"]) == ("5", "6")
        assert (defaults["long_limit"], defaults["max_order_value"]) == (None, "1000000000")
        assert settings["session_defaults"]["max_open_orders"] == "4"
        assert (oak["tick_table"], oak["lot_size"], oak["price_collar_ticks"]) == ("T", "10", "30")
        user = next(one for one in directory["users"] if one["user"] == "U1")
        first, desk = user["sessions"][0], user["sessions"][-1]
        assert user["shares_client_order_ids_of"] == "U2"
        assert (first["limits"]["order_rate"], first["follows"]) == ("70", ["max-open-orders"])
        assert (desk["fix"]["version"], desk["fix"]["drop_copy"]) == ("5.0SP2", True)
        (limits,) = (await world.get("AUDI", "limits?account=A1")).body["limits"]
        assert (limits["fee_schedule"], limits["max_order_qty"]) == (1, "5")
        assert "max-order-qty" in limits["follows"]
        assert "long-limit" in limits["follows"]
        for_officer = (await world.get("RITA", "directory")).body["settings"]
        assert for_officer["fee_schedules"] == [fees | {"to": None}]
        part = (await world.get("AUDI", "directory?user=u1&symbol=OAK")).body
        assert (part["users"], part["instruments"], part["settings"]) == ([user], [oak], settings)
        assert [one["account"] for one in part["accounts"]] == list(user["accounts"])
        for reader, accounts in (("AUDI", ["B1"]), ("RITA", [])):
            part = (await world.get(reader, "directory?account=B1&user=NOBODY")).body
            assert ([one["account"] for one in part["accounts"]], part["users"]) == (accounts, [])

    play_administered(scenario)


def test_numbers_are_accepted_as_strings_and_as_integers():
    async def scenario(world):
        await world.call("U1", "POST", "/v1/orders", order("one"))
        (listed,) = (await world.get("ADA", "orders")).body["orders"]
        await apply(world, "cancel-order", order_id=listed["order_id"], idempotency_key="k")
        again = await apply(
            world, "cancel-order", order_id=int(listed["order_id"]), idempotency_key="k"
        )
        assert again["is_repeat"]
        await apply(world, "set-limits", account="A1", long_limit="77")
        await apply(world, "deposit-shares", account="A1", symbol="OAK", quantity=5)
        assert (await world.get("ADA", "limits")).body["limits"][0]["long_limit"] == "77"
        for operation, body, pointer in (
            ("cancel-order", {"order_id": "0"}, "/order_id"),
            ("cancel-order", {"order_id": 1.5}, "/order_id"),
            ("add-trader", {"name": "NEW", "shares": {"OAK": 1.5}}, "/shares/OAK"),
            ("add-trader", {"name": "NEW", "shares": {"A/B": 1}}, "/shares/A~1B"),
        ):
            refused = await world.post("ADA", operation, **body)
            assert (refused.status, refused.body["errors"][0]["pointer"]) == (400, pointer)
        schemas = (await world.api.call("GET", "/openapi.json")).body["components"]["schemas"]
        kinds = schemas["BustRequest"]["properties"]["match_id"]["anyOf"]
        assert {one["type"] for one in kinds} == {"integer", "string"}
        assert "HALTED" in schemas["SetPhaseRequest"]["properties"]["phase"]["enum"]

    play_administered(scenario)


# Each row has an operation, its fields, and the field and text that the error must have.
A1 = {"account": "A1"}
FOR_THE_OFFICER = [
    ("set-limits", A1 | {"long_limit": 51}, "long_limit", "its present 50"),
    ("set-risk", A1 | {"max_exposure": "0"}, "max_exposure", "its present 900.5"),
    ("set-risk", A1 | {"long_limit": 1, "max_day_loss": "8"}, "max_day_loss", "its present 7"),
    ("set-risk", A1 | {"day_loss_from_close": False}, "day_loss_from_close", "an administrator"),
    ("set-risk", A1 | {"order_rate": 101}, "order_rate", "its present 100"),
    ("set-risk", A1 | {"order_rate": 100}, "order_rate", "already 100"),
    ("set-risk", A1 | {"rate_window_ms": 1}, "rate_window_ms", "its present 60000"),
    ("set-risk", A1 | {"cancel_reserve": 1}, "cancel_reserve", "is 9 now"),
    ("set-risk", A1 | {"duplicate_window_ms": 1}, "duplicate_window_ms", "its present 20"),
    ("set-risk", A1 | {"short_sale": True}, "short_sale", "is false now"),
    ("set-risk", A1 | {"follow": "order_rate"}, "follow", "set the value itself"),
    ("restrict", A1 | {"symbol": "OAK", "lift": True}, "no_short", "is set now"),
    ("set-self-trade", A1 | {"mode": "oldest"}, "mode", "while it is none"),
    ("set-risk", {"user": "U1", "order_rate": 5}, "account", "give `account`"),
    ("cancel", {"user": "U1"}, "account", "give `account`"),
    ("kill", {"scope": "user", "name": "U1"}, "scope", "set scope to `account`"),
    ("cancel-order", {"order_id": 999}, "order_id", "open order 999"),
    ("cancel", {"account": "B1"}, "account", "given account is not one of them"),
    ("cancel", {"account": "B9"}, "account", "given account is not one of them"),
]


def test_a_risk_officer_learns_the_field_and_its_present_value():
    async def scenario(world):
        await apply(
            world, "set-risk", **A1, long_limit=50, max_exposure="900.5", max_day_loss="7",
            order_rate=100, rate_window_ms=60_000, cancel_reserve=9, duplicate_window_ms=20,
            short_sale=False,
        )  # fmt: skip
        await apply(world, "restrict", **A1, symbol="OAK", no_short=True)
        await apply(world, "set-self-trade", **A1, mode="newest")
        for operation, body, field, text in FOR_THE_OFFICER:
            refused = await world.post("RITA", operation, **body)
            assert refused.status == 403, body
            assert text in refused.body["detail"], body
            assert refused.body["errors"][0]["pointer"] == f"/{field}"
        assert (await world.post("RITA", "set-risk", **A1, order_rate=50)).status == 200

    play_administered(scenario)


def test_errors_name_routes_and_permissions():
    halt = "/v1/admin/set-phase` (symbol: OAK, phase: HALTED)"

    async def scenario(world):
        for operation, body, text in (
            ("split", {"symbol": "OAK", "ratio": "2:1"}, halt),
            ("bust", {"match_id": "9"}, "`GET /v1/reports/fills`"),
            ("set-session", {"session": "NONE", "name": "X"}, "`GET /v1/admin/directory`"),
            ("revoke-api-key", {"key_id": "NONE"}, "`GET /v1/admin/credentials`"),
            ("deposit", A1 | {"amount": "NaN"}, "invalid amount: 'NaN' is not a decimal number"),
        ):  # fmt: skip
            assert text in (await world.post("ADA", operation, **body)).body["detail"]
        refused = await world.call("AUDI", "POST", "/v1/orders", order("one", account="A1"))
        assert "lacks the permission `enter`" in refused.body["detail"]
        for number in range(9):
            world.own("add-account", account=f"X{number}", participant="NORTH")
        await world.caught_up()
        refused = await world.call("AUDI", "GET", "/v1/orders")
        assert refused.body["detail"].endswith(" others")

    play_administered(scenario)
