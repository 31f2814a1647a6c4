"""Every operation is tried with every role, with none and with a revoked credential.

Each is aimed at the callers' own participant and at another one. An operation that is missing from
the table fails the test.
"""

import itertools
from typing import NamedTuple

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from oms.admin import fields, passwords
from oms.admin.limits_and_fees import SELF_TRADE_MODES
from oms.admin.operations import OPERATIONS
from oms.bounds import MONEY_MAX
from oms.gateways.http.admin import performing
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_events
from tests.unit.gateways.administered_api import play_administered
from tests.unit.gateways.served_api import order


class Target(NamedTuple):
    participant: str
    account: str
    user: str


OWN, OTHER = Target("NORTH", "A1", "U1"), Target("SOUTH", "B1", "SAM")
PUBLIC_KEY = (
    Ed25519PrivateKey.from_private_bytes(bytes(32))
    .public_key()
    .public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    .decode()
)
OWNER_ONLY = {"set-capacity"}
FOR_RISK_OFFICERS = {
    "set-limits", "set-risk", "kill", "restrict", "set-self-trade", "cancel", "cancel-order",
}  # fmt: skip

# Each function returns a valid request for the target `t`, given the ID that `prepare` returns.
REQUESTS = {
    "add-trader": lambda t, _: {
        "name": "NEW",
        "participant": t.participant,
        "password": "password",
    },
    "add-participant": lambda *_: {"name": "EAST"},
    "add-account": lambda t, _: {"account": "NEW", "participant": t.participant, "cash": "5"},
    "add-user": lambda t, _: {"name": "NEW", "accounts": [t.account], "password": "password"},
    "set-password": lambda t, _: {"user": t.user, "password": "password"},
    "disable-user": lambda t, _: {"user": t.user},
    "enable-user": lambda t, _: {"user": t.user},
    "add-public-key": lambda t, _: {"user": t.user, "public": PUBLIC_KEY},
    "revoke-credential": lambda t, _: {"user": t.user, "number": 0},
    "add-api-key": lambda t, _: {"user": t.user},
    "revoke-api-key": lambda _, key_id: {"key_id": key_id},
    "grant": lambda t, _: {"user": "U2", "account": t.account, "rights": "read"},
    "share-client-order-ids": lambda t, _: {"user": "TWIN", "other": t.user},
    "add-session": lambda t, _: {"user": t.user, "name": "DESK"},
    "set-session": lambda t, _: {"session": t.user, "time_digits": 6},
    "deposit": lambda t, _: {"account": t.account, "amount": "5"},
    "deposit-shares": lambda t, _: {"account": t.account, "symbol": "OAK", "quantity": "5"},
    "transfer": lambda t, _: {"source": t.account, "target": "A2", "amount": "5"},
    "bust": lambda _, match_id: {"match_id": match_id},
    "add-currency": lambda *_: {"code": "USD"},
    "set-currency-rate": lambda *_: {"code": "EUR", "rate": "1.2"},
    "set-fees": lambda t, _: {"schedule": 1, "to": t.account, "taker": "1"},
    "assign-fees": lambda t, _: {"account": t.account, "schedule": 1},
    "set-limits": lambda t, _: {"account": t.account, "max_order_qty": 5},
    "set-risk": lambda t, _: {"account": t.account, "max_open_orders": 5, "max_day_fills": 5},
    "kill": lambda t, _: {"scope": "account", "name": t.account},
    "unkill": lambda t, _: {"scope": "account", "name": t.account},
    "restrict": lambda t, _: {"symbol": "OAK", "account": t.account, "no_buy": True},
    "set-self-trade": lambda t, _: {"account": t.account, "mode": list(SELF_TRADE_MODES)[-1]},
    "cancel": lambda t, _: {"account": t.account},
    "cancel-order": lambda _, order_id: {"order_id": order_id},
    "set-phase": lambda *_: {"symbol": "OAK", "phase": "HALTED"},
    "start-day": lambda *_: {},
    "end-day": lambda *_: {},
    "add-instrument": lambda *_: {"symbol": "FIR"},
    "set-instrument": lambda *_: {"symbol": "OAK", "lot_size": "10"},
    "set-decimals": lambda *_: {"symbol": "OAK", "decimals": 1},
    "set-last-price": lambda *_: {"symbol": "OAK", "price": "101"},
    "set-tick-table": lambda *_: {"name": "T", "rows": ["0:0.01", "10:0.05"]},
    "assign-tick-table": lambda *_: {"symbol": "OAK", "name": "T"},
    "set-tick-size": lambda *_: {"symbol": "OAK", "tick_size": "0.05"},
    "set-bands": lambda *_: {"symbol": "OAK", "static": 500},
    "split": lambda *_: {"symbol": "OAK", "ratio": "2:1"},
    "dividend": lambda *_: {"symbol": "OAK", "amount": "0.485", "key": 17},
    "delist": lambda *_: {"symbol": "OAK", "price": "55.00", "key": 18},
    "set-capacity": lambda *_: {"client_order_ids": 1 << 20},
}
# The fields of a first result that another gateway cannot derive from the log.
NOT_DERIVED = {
    "add-public-key": {"message"},
    "revoke-credential": {"message"},
    "revoke-api-key": {"message"},
    "disable-user": {"message"},
    "add-currency": {"message"},
    "add-api-key": {"message", "key_id", "secret"},
    "start-day": {"message", "notes", "trading_date"},
}


async def prepare(world, name, target):
    """Establish what the operation needs, and return the ID that it refers to."""

    async def enter(side):
        body = order(side, account=target.account, side=side)
        return int((await world.call(target.user, "POST", "/v1/orders", body)).body["order_id"])

    match name:
        case "revoke-api-key":
            return world.own("add-api-key", user=target.user).key_id
        case "cancel-order":
            return await enter("BUY")
        case "bust":
            await enter("BUY")
            await enter("SELL")
            events = unpack_events(world.venue.events)
            return next(one.match_id for one in events if one.kind == EventKind.TRADE)
        case "share-client-order-ids":
            world.own("add-user", name="TWIN", accounts=[target.account])
        case "set-currency-rate":
            world.own("add-currency", code="USD")
            world.own("add-currency", code="EUR", rate="1.1")
        case "assign-fees":
            world.own("set-fees", schedule=1, to="A2")
        case "start-day":
            world.own("end-day")
        case "set-decimals" | "split" | "dividend" | "delist":
            world.own("set-phase", symbol="OAK", phase="HALTED")
        case "assign-tick-table":
            world.own("set-tick-table", name="T", rows=["0:0.01"])
    return None


def test_the_table_has_every_operation():
    assert REQUESTS.keys() == OPERATIONS.keys()


@pytest.mark.parametrize("target", [OWN, OTHER], ids=["own", "other"])
@pytest.mark.parametrize("name", OPERATIONS)
def test_who_may_perform_an_operation(name, target):
    async def scenario(world):
        world.own("add-user", name="GONE", role="admin")
        world.own("add-user", name="FORMER", role="admin")
        await world.caught_up()
        for user in ("GONE", "FORMER"):
            assert (await world.get(user, "totals")).status == 200
        world.revoke_password("GONE")
        world.own("grant", user="FORMER", account="venue", rights="none")
        body = REQUESTS[name](target, await prepare(world, name, target))
        is_for_officer = name in FOR_RISK_OFFICERS and target == OWN
        refused = {"GONE": 401, "FORMER": 403, "U1": 403, "SAM": 403, "AUDI": 403, "RITA": 403}
        if name in OWNER_ONLY:
            refused = dict.fromkeys([*refused, "ADA"], 404)
        before = world.applied_count()
        for user, status in refused.items():
            if user != "RITA" or not is_for_officer:
                assert (await world.post(user, name, "k", **body)).status == status, user
        anonymous = await world.api.call("POST", f"/v1/admin/{name}", body)
        assert anonymous.status == refused["GONE"]
        assert world.applied_count() == before
        if name in OWNER_ONLY:
            assert "only the venue's owner" in anonymous.body["detail"]
            return
        if is_for_officer:
            done = await world.post("RITA", name, "k", **body)
            assert (done.status, world.applied_count() > before) == (200, True), done
            body = REQUESTS[name](target, await prepare_again(world, name))
            before = world.applied_count()
        done = await world.post("ADA", name, "k", **body)
        assert done.status == 200, done
        assert world.applied_count() - before == done.body["applied"] > 0
        await world.api.restart()
        again = (await world.post("ADA", name, "k", **body)).body
        differing = {field for field, value in done.body.items() if again[field] != value}
        assert differing == {"is_repeat", *NOT_DERIVED.get(name, ())}
        assert world.applied_count() - before == done.body["applied"]

    play_administered(scenario)


async def prepare_again(world, name):
    if name != "cancel-order":
        return None
    return int((await world.call("U1", "POST", "/v1/orders", order("again"))).body["order_id"])


@pytest.mark.parametrize(
    ("name", "body"),
    [
        ("grant", {"user": "U1", "account": "venue", "rights": "admin"}),
        ("grant", {"user": "RITA", "account": "venue", "rights": "none"}),
        ("add-user", {"name": "NEW", "role": "admin"}),
        ("set-password", {"user": "AUDI"}),
        ("add-api-key", {"user": "RITA"}),
        ("add-public-key", {"user": "ADMIN", "public": PUBLIC_KEY}),
    ],
)
def test_an_administrator_cannot_give_roles_or_take_over_a_role_holder(name, body):
    async def scenario(world):
        before = world.applied_count()
        refused = await world.post("ADA", name, **body)
        assert (refused.status, refused.body["reason"]) == (403, "NOT_ADMIN")
        assert world.applied_count() == before

    play_administered(scenario)


def test_only_an_administrator_lists_credentials_and_gets_no_verifier():
    async def scenario(world):
        key_id = (await world.post("ADA", "add-api-key", user="SAM")).body["key_id"]
        rows = (await world.get("ADA", "credentials?user=sam")).body["credentials"]
        assert [tuple(row.values()) for row in rows] == [
            (0, "OUCH_PASSWORD", None),
            (1, "PASSWORD", None),
            (2, "API_KEY", key_id),
        ]
        for user in ("RITA", "AUDI", "SAM"):
            assert (await world.get(user, "credentials?user=SAM")).status == 403

    play_administered(scenario)


ODD_TEXTS = [
    "", " ", "é\0", "x" * 300, "-1", "0", "9" * 14, "9" * 40, "1e9", "0.000001", "NaN",
    ".", "..", "all", "default", "venue",
    # These are the most cash and shares that a venue can hold, which it cannot add to its own.
    "461168601842738.7903", str(MONEY_MAX),
]  # fmt: skip
# With these fields, an operation has several steps, each of which could fail after the first.
MORE_STEPS = {
    "add-trader": {"participant": None, "cash": "5", "shares": {"OAK": "1"}},
    "set-instrument": {"tick_size": "0.05"},
    "set-risk": {"order_rate": 10},
}
ODD_VALUES = {
    str: ODD_TEXTS,
    int: ["x", "7", -1, 0, 255, 70_000, (1 << 32) - 1, (1 << 63) - 1, 1 << 64],
    float: [-1.0, 1e-12, 9e9, 1e300],
    bool: [True, False],
    list[str]: [[], *([text] for text in ODD_TEXTS)],
    dict[str, str]: [{"": ""}, *({"OAK": text} for text in ODD_TEXTS)],
}


@pytest.mark.parametrize("name", sorted(OPERATIONS.keys() - OWNER_ONLY))
def test_one_odd_field_in_a_valid_request_is_applied_or_changes_nothing(name, monkeypatch):
    """Unlike schemathesis, this passes the lookup of names, and reaches the later checks."""
    monkeypatch.setattr(passwords, "hash_password", lambda *_, **__: bytes(range(32)))
    monkeypatch.setattr(performing, "hash_password", lambda *_, **__: bytes(range(32)))

    async def scenario(world):
        valid, wrong = REQUESTS[name](OWN, await prepare(world, name, OWN)), []
        valid |= MORE_STEPS.get(name, {})
        count = itertools.count()
        for field in fields.fields_of(OPERATIONS[name]):
            for value in ODD_VALUES[field.kind]:
                new = f"N{next(count)}"
                body = {
                    key: new if one in ("NEW", "FIR", "DESK") else one for key, one in valid.items()
                }
                before = world.applied_count()
                found = await world.post("ADA", name, **body | {field.name: value})
                is_unchanged = 400 <= found.status < 500 and world.applied_count() == before
                is_full = found.body.get("reason") == "CAPACITY"
                if found.status != 200 and not is_unchanged and not is_full:
                    wrong.append((field.name, value, found.body["detail"]))
        assert wrong == []

    play_administered(scenario)
