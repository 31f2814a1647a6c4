"""Finds the orders of a link in the reporting database.

An order's link is in its column `standing`, so the tables have the same layout as without links.
The orders of a link are entered by one command, and therefore have consecutive rows.
"""

import sqlite3
from functools import lru_cache
from typing import Final

from oms.bounds import LINK_ORDERS_MAX
from oms.messages.links import NOT_LINKED, Membership
from oms.messages.order import read_standing

_ROWS: Final = """
SELECT first_seq, standing, order_id FROM order_rows JOIN kinds USING (kind) WHERE first_seq
"""
_BEFORE: Final = f"{_ROWS} < ? ORDER BY first_seq DESC LIMIT ?"
_FROM: Final = f"{_ROWS} >= ? ORDER BY first_seq LIMIT ?"


def add_functions(db: sqlite3.Connection) -> None:
    """Define link_id(standing, order_id) and link_role(standing) for queries."""
    db.create_function("link_id", 2, link_id_of, deterministic=True)
    db.create_function("link_role", 1, lambda standing: _link(standing).role, deterministic=True)


def orders_of_link(db: sqlite3.Connection, first_seq: int) -> list[int]:
    """The first_seq of each order of this order's link, or only its own if it is not linked."""
    own = _link(db.execute(f"{_ROWS} = ?", (first_seq,)).fetchone()[1])
    if not own.bits:
        return [first_seq]
    rows = db.execute(_FROM, (first_seq, LINK_ORDERS_MAX)).fetchall()
    before = db.execute(_BEFORE, (first_seq, own.place)).fetchall()
    if link_id := link_id_of(*rows[0][1:]):  # Some of its orders can be missing after a gap.
        return [seq for seq, *order in (*reversed(before), *rows) if link_id_of(*order) == link_id]
    places = dict(enumerate([*reversed(before), *rows], own.place - len(before)))
    return [
        seq
        for place, (seq, standing, _) in places.items()
        if place < own.size and _link(standing).place == place
    ]


def link_id_of(standing: bytes | None, order_id: int) -> int | None:
    """The stored ID is relative to the order's own (standings.py). A rejected link has none."""
    link = _link(standing)
    return (link.link_id + order_id if link.bits else 0) or None


@lru_cache(maxsize=1_024)
def _link(standing: bytes | None) -> Membership:
    return NOT_LINKED if standing is None else read_standing(standing).order.link
