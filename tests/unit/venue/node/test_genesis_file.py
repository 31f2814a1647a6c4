"""The genesis file: whole entries, or a start that is refused."""

import struct
from pathlib import Path

import pytest

from oms.bounds import BATCH_HEADER_BYTES
from oms.config import SettingsError
from oms.messages.records import RULES_KNOWN, RULES_OLDEST
from oms.venue.node.genesis import load_entries, split_entries
from tests.support.node_parts import entry, genesis, login, order

ENTRIES = [entry(login()), entry(), entry(order(1), order(2))]


def test_entries_are_cut_where_they_end() -> None:
    assert split_entries(b"".join(ENTRIES)) == ENTRIES


def test_every_cut_is_noticed() -> None:
    """Half a genesis would be another venue."""
    whole = b"".join(ENTRIES)
    ends = {len(b"".join(ENTRIES[:count])) for count in range(1, 4)}
    for length in range(len(whole)):
        if length not in ends:
            with pytest.raises(ValueError, match=r"truncated|empty"):
                split_entries(whole[:length])


def test_what_is_no_entry_is_refused(tmp_path: Path) -> None:
    with pytest.raises(SettingsError, match="No such file"):
        load_entries(tmp_path / "genesis.bin")
    (tmp_path / "genesis.bin").write_bytes(ENTRIES[0] + b"\0" * 64)
    with pytest.raises(SettingsError, match="invalid log entry at byte"):
        load_entries(tmp_path / "genesis.bin")
    (tmp_path / "genesis.bin").write_bytes(ENTRIES[0])
    with pytest.raises(SettingsError, match="does not initialize a venue"):
        load_entries(tmp_path / "genesis.bin")


@pytest.mark.parametrize("version", [RULES_OLDEST - 1, RULES_OLDEST, RULES_KNOWN, RULES_KNOWN + 1])
def test_a_venue_of_other_rules_is_refused_before_it_starts(tmp_path: Path, version: int) -> None:
    first = bytearray(genesis()[0])
    struct.pack_into("<I", first, BATCH_HEADER_BYTES + 40, version)
    (tmp_path / "genesis.bin").write_bytes(first)
    if RULES_OLDEST <= version <= RULES_KNOWN:
        assert load_entries(tmp_path / "genesis.bin") == [first]
    else:
        with pytest.raises(SettingsError, match=f"rule version {version}"):
            load_entries(tmp_path / "genesis.bin")
