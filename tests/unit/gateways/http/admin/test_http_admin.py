"""`POST /v1/admin/OPERATION` applies an operation exactly once, or states why it did not."""

import asyncio
import base64
import json

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from oms.admin.instruments import UNSIGNED
from oms.bounds import ACT_COMMANDS_MAX, COMMAND_BYTES
from oms.gateways.api.auth.identity import signed_text
from oms.gateways.api.nodes import acts
from oms.messages import admin_commands as ac
from oms.messages.commands import Act
from oms.messages.enums import CredentialKind, LaterKind
from tests.support.link_venue import CLUSTER_ID
from tests.unit.gateways.administered_api import PASSWORD, play_administered
from tests.unit.gateways.served_api import order

DEPOSIT = {"account": "A1", "amount": "5"}


def intercept_acts(world, action):
    """Call `action` with each act that has commands. It returns whether the act reaches the log."""
    step = world.venue.step

    def intercepting():
        found = [one for one in world.venue.pushed if isinstance(one, Act) and one.commands]
        if not found or action(found[0]):
            step()

    world.venue.step = intercepting


def test_a_repeat_returns_the_first_result_also_after_a_restart_and_on_a_new_day():
    async def scenario(world):
        before = world.cash()
        first = await world.post("ADA", "deposit", "k1", **DEPOSIT)
        assert (first.status, first.body["is_repeat"], first.body["applied"]) == (200, False, 1)
        assert first.body["message"].startswith("deposited 5")
        assert "idempotent-replayed" not in first.headers
        for change in (None, world.api.restart, world.api.new_day):
            if change is not None and (pending := change()) is not None:
                await pending
            again = await world.post("ADA", "deposit", "k1", **DEPOSIT)
            assert again.body == first.body | {"is_repeat": True}
            assert again.headers["idempotent-replayed"] == "true"
        assert world.cash() == before + 5

    play_administered(scenario)


def test_a_key_belongs_to_one_request_of_one_user():
    async def scenario(world):
        world.own("add-user", name="BEA", role="admin")
        before = world.cash()
        await world.post("ADA", "deposit", "k1", **DEPOSIT)
        other = await world.post("ADA", "deposit", "k1", account="A1", amount="6")
        assert (other.status, other.body["code"]) == (409, "IDEMPOTENCY_KEY_USED")
        assert not (await world.post("BEA", "deposit", "k1", **DEPOSIT)).body["is_repeat"]
        keys = [(await world.post("ADA", "deposit", **DEPOSIT)).body for _ in range(2)]
        assert world.cash() == before + 20
        again = await world.post("ADA", "deposit", keys[0]["idempotency_key"], **DEPOSIT)
        assert again.body["is_repeat"]

    play_administered(scenario)


def test_a_new_user_is_added_once_and_the_password_is_part_of_the_request():
    async def scenario(world):
        body = {"name": "nora", "accounts": ["A1"]}
        first, second = await asyncio.gather(
            *(world.post("ADA", "add-user", "k", **body) for _ in range(2))
        )
        assert {first.body["is_repeat"], second.body["is_repeat"]} == {False, True}
        assert first.body | {"is_repeat": True} == second.body | {"is_repeat": True}
        await world.api.log_in("NORA", first.body["password"])
        assert first.body["password"] not in world.api.log.getvalue()
        await world.api.restart()
        again = (await world.post("ADA", "add-user", "k", **body)).body
        assert again == first.body | {"is_repeat": True, "password": None}
        body = {"name": "otto", "accounts": ["A1"]}
        statuses = [
            (await world.post("ADA", "add-user", "k2", **body, password=password)).status
            for password in ("password1", "password1", "password2")
        ]
        assert statuses == [200, 200, 409]

    play_administered(scenario)


def test_an_operation_is_planned_again_when_the_directory_has_changed():
    async def scenario(world):
        rivals = ["R1", "R2"]

        def add_rival(_):
            if rivals:
                world.own("add-user", name=rivals.pop(), accounts=["A2"])
            return True

        intercept_acts(world, add_rival)
        added = (await world.post("ADA", "add-user", name="NORA", accounts=["A1"])).body
        assert not rivals
        assert world.names.user("NORA").user_id == added["user_id"]
        assert [list(world.names.user(one).entitlements) for one in ("NORA", "R1")] == [[1], [2]]

    play_administered(scenario)


def test_an_act_is_resent_to_a_new_leader():
    async def scenario(world):
        before, lost = world.cash(), []

        def lose_with_the_leader(act):
            if not lost:
                lost.append(act)
                world.venue.pushed.clear()
                world.venue.leader, world.venue.term = "n2", 2
            return True

        intercept_acts(world, lose_with_the_leader)
        assert (await world.post("ADA", "deposit", "k", **DEPOSIT)).status == 200
        assert (len(lost), world.cash()) == (1, before + 5)

    play_administered(scenario)


@pytest.mark.parametrize("is_in_time", [True, False])
def test_an_unknown_outcome_is_settled_by_a_repeat(monkeypatch, is_in_time):
    async def scenario(world):
        before, is_held = world.cash(), True

        def hold(_):
            if is_held:
                monkeypatch.setattr(acts, "OUTCOME_GRACE_S", 1.0)
            return not is_held

        send = acts.Acts.send

        async def impatient(self, act, *more):
            if act.commands and is_held:
                monkeypatch.setattr(acts, "OUTCOME_GRACE_S", 0.05 - acts.WITHIN_MS / 1000)
            return await send(self, act, *more)

        monkeypatch.setattr(acts.Acts, "send", impatient)
        intercept_acts(world, hold)
        unknown = await world.post("ADA", "deposit", "k", **DEPOSIT)
        assert (unknown.status, unknown.body["code"]) == (504, "OUTCOME_UNKNOWN")
        assert unknown.body["certain_at"]
        if not is_in_time:
            world.api.pass_time(6_000_000_000)
        is_held = False
        again = await world.post("ADA", "deposit", "k", **DEPOSIT)
        assert (again.status, again.body["is_repeat"]) == (200, is_in_time)
        assert world.cash() == before + 5

    play_administered(scenario)


@pytest.mark.parametrize(
    ("revoke", "status"),
    [
        (lambda world: world.own("grant", user="ADA", account="venue", rights="none"), 403),
        (lambda world: world.revoke_password("ADA"), 401),
    ],
)
def test_a_revocation_stops_tokens_replays_and_requests_in_flight(revoke, status):
    async def scenario(world):
        await world.post("ADA", "deposit", "k", **DEPOSIT)
        before, pending = world.cash(), [revoke]

        def revoke_first(_):
            if pending:
                pending.pop()(world)
            return True

        intercept_acts(world, revoke_first)
        assert (await world.post("ADA", "deposit", "in-flight", **DEPOSIT)).status == status
        assert not pending
        assert (await world.post("ADA", "deposit", "k", **DEPOSIT)).status == status
        assert (await world.get("ADA", "directory")).status == status
        assert world.cash() == before

    play_administered(scenario)


def test_a_replay_is_refused_although_the_gateway_had_not_seen_the_revocation():
    async def scenario(world):
        await world.post("ADA", "deposit", "k", **DEPOSIT)
        step, pending = world.venue.step, ["ADA"]

        def revoke_before_the_question():
            if pending and any(isinstance(one, Act) for one in world.venue.pushed):
                world.own("grant", user=pending.pop(), account="venue", rights="read")
            step()

        world.venue.step = revoke_before_the_question
        assert (await world.post("ADA", "deposit", "k", **DEPOSIT)).status == 403
        assert not pending

    play_administered(scenario)


@pytest.mark.parametrize(
    ("operation", "body", "status", "pointer"),
    [
        ("deposit", {"account": "A1"}, 400, "/amount"),
        ("deposit", {"account": "A1", "amount": 5.5}, 400, "/amount"),
        ("deposit", {"account": "A1", "amount": "five"}, 400, "/amount"),
        ("deposit", {"account": "A1", "amount": "1" + "0" * 30}, 400, "/amount"),
        ("deposit", {"account": "A1", "amount": "0"}, 400, "/amount"),
        ("deposit", {"account": "ZZ", "amount": "5"}, 400, "/account"),
        ("deposit", {"account": "A" * 2000, "amount": "5"}, 400, "/account"),
        ("deposit", DEPOSIT | {"key": 7}, 400, "/key"),
        ("transfer", {"source": "A1", "target": "A1", "amount": "5"}, 400, "/target"),
        ("set-bands", {"symbol": "OAK", "static": 10_001}, 422, "/static"),
        ("bust", {"match_id": 1 << 64}, 400, "/match_id"),
        ("set-phase", {"symbol": "OAK", "phase": "OPEN"}, 400, "/phase"),
        ("add-user", {"name": "U1", "accounts": ["A1"]}, 400, "/name"),
        ("add-user", {"name": "N", "accounts": ["A1"], "password": "é"}, 400, "/password"),
    ],
)
def test_invalid_input_names_its_field_and_changes_nothing(operation, body, status, pointer):
    async def scenario(world):
        before = world.applied_count()
        refused = await world.post("ADA", operation, **body)
        assert (refused.status, refused.body["errors"][0]["pointer"]) == (status, pointer)
        assert "--" not in refused.body["detail"]
        assert world.applied_count() == before

    play_administered(scenario)


def test_a_rejection_is_explained_and_remembered():
    async def scenario(world):
        body = {"account": "B1", "amount": "-2000000"}
        first = await world.post("ADA", "deposit", "k", **body)
        assert (first.status, first.body["reason"]) == (422, "AMOUNT_UNAVAILABLE")
        assert ("B1 has 1,000,000" in first.body["detail"], first.body["applied"]) == (True, 0)
        world.own("deposit", account="B1", amount="2000000")
        again = await world.post("ADA", "deposit", "k", **body)
        assert (again.status, again.headers["idempotent-replayed"]) == (422, "true")
        for key in ("", "with space", "x" * 256):
            assert (await world.post("ADA", "deposit", key, **DEPOSIT)).status == 400
        assert (await world.post("ADA", "deposit", "x" * 255, **DEPOSIT)).status == 200

    play_administered(scenario)


def test_an_operation_may_have_32_commands_and_no_more():
    async def scenario(world):
        async def add(name, grants):
            return await world.post("ADA", "add-user", name=name, accounts=["A1"] * grants)

        others = (await add("N1", 1)).body["applied"] - 1
        before = world.applied_count()
        refused = await add("N2", ACT_COMMANDS_MAX - others + 1)
        assert (refused.status, refused.body["code"]) == (422, "OPERATION_TOO_LARGE")
        assert world.applied_count() == before
        assert (await add("N2", ACT_COMMANDS_MAX - others)).body["applied"] == ACT_COMMANDS_MAX

    play_administered(scenario)


def test_administration_is_off_until_it_is_allowed():
    async def scenario(world):
        before = len(world.venue.entries)
        world.venue.seal_keys = ()
        for refused in (
            await world.post("ADA", "deposit", **DEPOSIT),
            await world.get("ADA", "directory"),
        ):
            assert (refused.status, refused.body["code"]) == (403, "ADMINISTRATION_OFF")
            assert "`oms gateway administration h1 on`" in refused.body["detail"]
        me = (await world.call("ADA", "GET", "/v1/me")).body
        assert (me["roles"], me["administration"]) == (["ADMINISTRATOR"], refused.body["detail"])
        assert not any(
            entry[-COMMAND_BYTES] == LaterKind.ACT for entry in world.venue.entries[before:]
        )

    play_administered(scenario)


def test_a_token_that_any_gateway_could_have_made_does_not_administer():
    async def scenario(world):
        await world.api.log_in("ADA", PASSWORD)
        sealed = world.api.token
        for token, status in ((sealed, 200), (sealed.partition(".")[0], 401)):
            world.tokens["ADA"] = token
            assert (await world.call("ADA", "GET", "/v1/instruments")).status == 200
            assert (await world.post("ADA", "deposit", **DEPOSIT)).status == status
            renewed = await world.call("ADA", "POST", "/v1/tokens/renew")
            world.tokens["ADA"] = renewed.body["token"]
            assert (await world.post("ADA", "deposit", **DEPOSIT)).status == status

    play_administered(scenario)


def test_a_copy_of_a_signed_request_has_no_further_effect():
    async def scenario(world):
        key, user = Ed25519PrivateKey.generate(), world.names.user("ADA")
        public = key.public_key().public_bytes_raw()
        world.send(
            ac.SetCredential(*UNSIGNED, user.user_id, 3, CredentialKind.ED25519, b"", public)
        )
        await world.caught_up()
        body, now = json.dumps(DEPOSIT).encode(), str(world.venue.clock.wall_ns() // 1_000_000)

        async def signed(target, **more):
            text = signed_text(f"{CLUSTER_ID:016x}", now, "POST", target, body)
            headers = {
                "quorate-user": "ADA",
                "quorate-timestamp": now,
                "quorate-signature": base64.b64encode(key.sign(text)).decode(),
            }
            return await world.api.call("POST", target, body, headers | more)

        before, path = world.cash(), "/v1/admin/deposit"
        for target in (path, f"{path}?idempotency_key=k"):
            assert [(await signed(target)).body["is_repeat"] for _ in range(2)] == [False, True]
            assert (await signed(target, **{"idempotency-key": "other"})).status == 400
        assert world.cash() == before + 10

    play_administered(scenario)


def test_a_risk_officer_tightens_but_never_loosens_and_learns_no_other_names():
    async def scenario(world):
        body = {"symbol": "OAK", "account": "A1"}
        assert (await world.post("RITA", "restrict", **body, no_buy=True)).status == 200
        assert (await world.call("U1", "POST", "/v1/orders", order("x"))).status == 422
        refused = await world.post("RITA", "restrict", **body, lift=True)
        assert (refused.status, refused.body["reason"]) == (403, "NOT_TIGHTER")
        foreign, unknown = [
            await world.post("RITA", "kill", scope="account", name=name) for name in ("B1", "B2")
        ]
        assert (foreign.status, foreign.body) == (403, unknown.body)
        assert (await world.post("RITA", "kill", scope="venue")).status == 403

    play_administered(scenario)


def test_role_holders_read_what_their_role_covers():
    async def scenario(world):
        for user, account in (("U1", "A1"), ("SAM", "B1"), ("U1", "A2")):
            await world.call(user, "POST", "/v1/orders", order(account, account=account))
        world.own("restrict", symbol="OAK", account="A2", no_buy=True)
        everything = ["A1", "A2", "B1"]
        for user, accounts in (("ADA", everything), ("AUDI", everything), ("RITA", ["A1", "A2"])):
            for what in ("accounts", "limits", "orders"):
                rows, query = [], ""
                while query is not None:
                    page = (await world.get(user, f"{what}?limit=2{query}")).body
                    rows += page[what]
                    query = page["next"] and f"&cursor={page['next']}"
                assert sorted(row["account"] for row in rows) == accounts
                one = await world.get(user, f"{what}?account=B1")
                assert one.status == (200 if "B1" in accounts else 404)
            directory = (await world.get(user, "directory")).body
            assert [one["account"] for one in directory["accounts"]] == accounts
            assert ("SAM" in str(directory), "SOUTH" in str(directory)) == ("B1" in accounts,) * 2
            assert not {"salt", "key_hash", "credentials"} & directory["users"][0].keys()
        (limits,) = (await world.get("RITA", "limits?account=A2")).body["limits"]
        assert limits["restrictions"] == {"OAK": ["NO_BUY"]}
        (row,) = (await world.get("AUDI", "orders?account=B1")).body["orders"]
        assert (row["user"], row["price"], row["leaves_qty"]) == ("SAM", "99", "10")
        totals = (await world.get("AUDI", "totals")).body
        assert (totals["is_balanced"], totals["cash"][0]["held"]) == (True, "2001000000")
        assert (await world.get("RITA", "totals")).status == 403
        for what in ("directory", "accounts", "limits", "orders", "totals"):
            assert (await world.get("U1", what)).status == 403
        me = (await world.call("RITA", "GET", "/v1/me")).body
        assert me == {
            "user": "RITA", "participant": "NORTH", "roles": ["RISK_OFFICER"], "accounts": {},
            "administration": None,
        }  # fmt: skip

    play_administered(scenario)


def test_a_dividend_is_previewed_and_paid_once_for_its_key():
    async def scenario(world):
        world.own("add-instrument", symbol="YEW", reference_price="50", phase="HALTED")
        world.own("deposit-shares", account="B1", symbol="YEW", quantity="1000")
        await world.caught_up()
        assert (await world.get("AUDI", "payout?symbol=YEW&per_share=0.485")).body == {
            "currency": "", "long_holders": 1, "short_holders": 0, "to_long": "485",
            "from_short": "0", "net": "485",
        }  # fmt: skip
        for user, query, status in (
            ("RITA", "symbol=YEW&per_share=1", 403),
            ("ADA", "symbol=FIR&per_share=1", 404),
            ("ADA", "symbol=YEW&per_share=0.0000001", 400),
        ):
            assert (await world.get(user, f"payout?{query}")).status == status
        before, dividend = world.cash("B1"), {"symbol": "YEW", "amount": "0.485"}
        assert (await world.post("ADA", "dividend", **dividend)).status == 400
        first = await world.post("ADA", "dividend", **dividend, key=17)
        assert (first.status, first.body["is_repeat"]) == (200, False)
        for _ in range(2):  # The second request also repeats the Idempotency-Key.
            repeat = await world.post("ADA", "dividend", "again", **dividend, key=17)
            assert (repeat.status, repeat.body["is_repeat"]) == (200, True)
            assert repeat.body["message"].startswith("already applied with key 17")
        assert world.cash("B1") == before + 485
        mistyped = await world.post("ADA", "delist", symbol="YEW", price="5500", key=18)
        assert (mistyped.status, mistyped.body["errors"][0]["pointer"]) == (400, "/price")
        assert "if the price is correct, use force" in mistyped.body["detail"]
        forced = {"symbol": "YEW", "key": 18, "force": True}
        too_high = await world.post("ADA", "delist", price="300000", **forced)
        assert (too_high.status, too_high.body["errors"][0]["pointer"]) == (422, "/price")
        delisted = await world.post("ADA", "delist", price=5500, **forced)
        assert (delisted.status, delisted.body["is_repeat"]) == (200, False)
        repeat = await world.post("ADA", "delist", symbol="YEW", price=5500, key=18)
        assert (repeat.status, repeat.body["is_repeat"]) == (200, True)
        assert (await world.get("ADA", "directory")).body["instruments"][-1]["is_delisted"]

    play_administered(scenario)
