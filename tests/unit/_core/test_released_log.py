"""A log that the first release wrote, with its digests and a snapshot, on today's engines.

Its venue has random orders of all kinds, calls, bands, fees, busts, three currencies and two days.
The digest covers every event, so an engine that answers anything else than the release did differs.
"""

import importlib
import lzma
from pathlib import Path

import msgspec
import pytest

from oms.messages import commands as c
from oms.messages.packing import pack_batch
from oms.messages.rule_versions import RULES_SERVED
from oms.venue.node import rule_floor

GOLDEN = Path(__file__).parents[2] / "golden"
ENGINES = {"reference": "oms.reference.engine", "core": "oms._core.engine"}


class Released(msgspec.Struct):
    """The content of the file."""

    entries: list[bytes]
    digests: dict[int, tuple[int, int]]  # by log index, some: of the events so far, of the state
    snapshot_index: int  # the log index behind which the snapshot was taken
    snapshot: bytes


@pytest.fixture(scope="module")
def released():
    data = lzma.decompress((GOLDEN / "released_log.bin").read_bytes())
    return msgspec.msgpack.decode(data, type=Released)


def make_engine(name):
    return importlib.import_module(ENGINES[name]).Engine()


@pytest.mark.parametrize("name", ENGINES)
def test_it_leads_to_what_it_led_to(released, name):
    engine = make_engine(name)
    for index, entry in enumerate(released.entries, 1):
        engine.apply(index, entry)
        if index in released.digests:
            found = engine.digest(), engine.state_digest()
            assert found == released.digests[index], f"log index {index}"
    assert index == max(released.digests) == 500
    assert engine.directory().rule_version == 4


def test_its_snapshot_goes_on_like_the_log(released):
    engine, at = make_engine("core"), released.snapshot_index
    engine.restore(released.snapshot)
    engine.verify()
    assert engine.applied_index == at
    assert (engine.digest(), engine.state_digest()) == released.digests[at]
    for index, entry in enumerate(released.entries[at:], at + 1):
        engine.apply(index, entry)
    assert (engine.digest(), engine.state_digest()) == released.digests[index]


@pytest.mark.parametrize("start", ["reference", "core", "snapshot"])
@pytest.mark.parametrize("version", [9, 10, 11, 12, 13, 14, 15])
def test_a_released_rule_version_keeps_its_decisions(version, start):
    """Releases 0.34.3 to 0.40.0 computed these digests, for random sequences.

    Versions 9 and 10 have the seeds with which version 9 breaks a guarantee. Version 11 has
    sequences with busts, corporate actions, full tables and the upgrade from version 10. Version 12
    has short sales, drop copies, absent clients and the upgrade from version 11. Version 13 has
    FIX resets, kill switches, the values of sales and the upgrade from version 12. Version 14
    has stated resets, rejected Logons and changes, resent cancels and the upgrade from version 13.
    Version 15 also has scenarios with halts, auction bands, busts, splits, ISINs and reused IDs.
    """
    data = lzma.decompress((GOLDEN / f"released_logs_{version}.bin").read_bytes())
    for log in msgspec.msgpack.decode(data, type=list[Released]):
        engine = make_engine("core" if start == "snapshot" else start)
        if start == "snapshot":
            engine.restore(log.snapshot)
        for entry in log.entries[engine.applied_index :]:
            engine.apply(engine.applied_index + 1, entry)
        assert (engine.digest(), engine.state_digest()) == log.digests[len(log.entries)]


@pytest.mark.parametrize("name", ENGINES)
@pytest.mark.parametrize("version", [3, 16])
def test_rules_that_no_release_had_are_refused(name, version):
    """Applying other rules silently would lead to a different state than the log's."""
    genesis = c.Genesis(1, version, 0, 10, 1, 1, 1, 1, 1, 1)
    with pytest.raises(
        ValueError, match=f"has rule version {version}, but this release supports 4 to 15: run"
    ):
        make_engine(name).apply(1, pack_batch(1, [genesis]))


def kept_by_a_raise(engine):
    """Return the open orders, the cash and the positions."""
    directory = engine.directory()
    accounts = [engine.account(one.account_id) for one in directory.accounts]
    orders = [engine.session_orders(one.session_id) for one in directory.sessions]
    return (
        [(one.order_id, one.leaves_qty) for listed in orders for one in listed],
        [[one.cash for one in account.balances] for account in accounts],
        [[(one.instrument_id, one.qty) for one in account.positions] for account in accounts],
    )


@pytest.mark.parametrize("version", [9, 10, 11, 12, 13])
def test_one_entry_raises_a_released_venue_and_keeps_what_it_holds(version):
    """The sixth sequence of version 12 takes the permission admin from the owner's user.

    The engine then rejects every command of that user. `oms admin grant` refuses such a change.
    """
    data = lzma.decompress((GOLDEN / f"released_logs_{version}.bin").read_bytes())
    for number, log in enumerate(msgspec.msgpack.decode(data, type=list[Released]), 1):
        engines = [make_engine(name) for name in ENGINES]
        core = engines[-1]
        for engine in engines:
            for entry in log.entries:
                engine.apply(engine.applied_index + 1, entry)
        while core.is_work_pending:
            apply_to_all(engines, [])
        before, directory = kept_by_a_raise(core), core.directory_part(rule_floor.OWNER_SESSION)
        if (version, number) == (12, 6):
            assert "has lost the permission admin" in rule_floor.obstacle(directory, [], [])
            continue
        assert not rule_floor.obstacle(directory, [], [])
        apply_to_all(engines, rule_floor.raising_commands(directory, core.last_timestamp_ns))
        assert core.directory().rule_version == RULES_SERVED
        assert kept_by_a_raise(core) == before
        assert len({(engine.digest(), engine.state_digest()) for engine in engines}) == 1


def apply_to_all(engines, commands):
    entry = pack_batch(engines[-1].last_timestamp_ns + 1, commands)
    for engine in engines:
        engine.apply(engine.applied_index + 1, entry)
