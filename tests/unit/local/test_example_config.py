"""The configuration that the documents tell people to copy."""

import re
import typing
from pathlib import Path

import msgspec

from oms.admin.genesis import build_genesis
from oms.config import CapacityConfig, VenueConfig, load
from oms.reference.engine import Engine

EXAMPLE = Path(__file__).parents[3] / "config" / "venue.example.toml"


def test_the_example_becomes_a_genesis_without_a_refusal() -> None:
    """A first try that fails on the file we ship would be our fault."""
    config = load(EXAMPLE, VenueConfig)
    engine = Engine()
    for index, entry in enumerate(build_genesis(config, cluster_id=1, now_ns=10**18), 1):
        engine.apply(index, entry)
    directory = engine.directory()
    assert [view.symbol for view in directory.instruments] == ["ALDER", "BIRCH"]
    assert [view.tick_table for view in directory.instruments] == [0, 1]
    assert [view.name for view in directory.users] == ["ADMIN", "ALICE", "BOB"]
    account = engine.account(1)
    assert account is not None
    assert account.cash == 1_000_000_0000
    assert directory.is_day_open


def keys_of(kind: object) -> set[str]:
    """The keys of a table of the file, and of the tables in it."""
    if not (isinstance(kind, type) and issubclass(kind, msgspec.Struct)):
        return set().union(*map(keys_of, typing.get_args(kind)))
    if kind is CapacityConfig:
        return set()  # one of them stands for all
    hints = typing.get_type_hints(kind)
    return hints.keys() | set().union(*map(keys_of, hints.values()))


def test_the_example_has_every_key() -> None:
    """No other file explains them all."""
    text = EXAMPLE.read_text(encoding="utf-8")
    shown = set(re.findall(r"^(?:# )?(\w+) = ", text, re.MULTILINE))
    shown |= {
        part
        for name in re.findall(r"^(?:# )?\[+([\w.]+)\]", text, re.MULTILINE)
        for part in name.split(".")
    }
    assert keys_of(VenueConfig) - shown == {"protocol"}  # of a login on OUCH there is one
