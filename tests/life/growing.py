"""Raises the capacities of a life's venue, at random or because the next step needs room."""

import json

from tests.life.record import ACCOUNTS, PRICES

TINY_TABLES = {
    "orders_max": 1,
    "instruments_max": len(PRICES),
    "participants_max": len(ACCOUNTS) + 1,
    "accounts_max": len(ACCOUNTS),
    "users_max": len(ACCOUNTS) + 2,
    "sessions_max": len(ACCOUNTS) + 2,
    "positions_max": len(ACCOUNTS) * len(PRICES),
    "payment_keys_max": 1,
    "trades_max": 1,
    "currencies_max": 1,
}
_ROOM = {"orders": 100, "payment_keys": 1}  # No step adds more entries than these at a time.


def raise_capacities(life):
    tables = life.random.sample(_tables(life), 4)
    _raise(life, {one["table"]: _increased(one, life.random.randint(1, 500)) for one in tables})


def make_room(life):
    tables = [one for one in _tables(life) if one["table"] in _ROOM]
    lacks = [(one, one["used"] + _ROOM[one["table"]] - one["capacity"]) for one in tables]
    if sizes := {one["table"]: _increased(one, lack) for one, lack in lacks if lack > 0}:
        _raise(life, sizes)


def _tables(life):
    return json.loads(life.site.operate("admin", "capacity", "--json"))["tables"]


def _increased(table, increase):
    return min((table["next_capacity"] or table["capacity"]) + increase, table["ceiling"])


def _raise(life, sizes):
    options = [f"--{table.replace('_', '-')}={size}" for table, size in sizes.items()]
    life.site.operate("admin", "capacity", *options)
    found = {one["table"]: one["next_capacity"] or one["capacity"] for one in _tables(life)}
    assert found | sizes == found
