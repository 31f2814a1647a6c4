"""Extends Databento's flag of a gap to all instruments on the channel of the flagged record.

Called by the readers of `mbo` and `mbp-10` before they select their rows. Pure. The lost messages
may concern any instrument of the channel. In data without the column `channel_id`, such as
`mbp-10`, all records of a publisher count as one channel.
"""

import dataclasses
from collections.abc import Iterator
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.replay.formats.databento import AFTER_GAP, IN_SNAPSHOT
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import CellType, CellTypes, Mask
from oms.replay.tables.table import Block, Table

_LAST_FLAG: Final = "last flagged record"  # `column_name` returns no name with a space.
_NONE: Final = -1  # precedes the place of every record


def with_channel_gaps(table: Table) -> Table:
    """The same table. From the first flag on, its blocks have a column for `ChannelGaps`."""
    if "flags" not in table.names:
        return table
    keys = [one for one in ("publisher_id", "channel_id") if one in table.names]

    def blocks(types: CellTypes) -> Iterator[Block]:
        latest: dict[int, int] = {}
        more = {key: CellType.UNSIGNED for key in keys if key not in types}
        for block in table.blocks({**types, **more}):
            flags = _flags(block)
            if not (latest or (flags & AFTER_GAP).any()):
                yield block
                continue
            channels = np.zeros(len(block), np.int64)
            for key in keys:
                channels = channels << 16 | block.unsigned(key, 1 << 16).astype(np.int64)
            if "channel_id" in keys:  # A snapshot has the channel 0, whatever the real one is.
                channels[flags & IN_SNAPSHOT != 0] = _NONE
            places = _last_flags(block.places, channels, flags & AFTER_GAP != 0, latest)
            yield dataclasses.replace(block, columns={**block.columns, _LAST_FLAG: places})

    return dataclasses.replace(table, blocks=blocks)


class ChannelGaps:
    """Follows the selected records of one instrument."""

    def __init__(self) -> None:
        self._last_place = _NONE

    def follows_flag(self, block: Block) -> Mask:
        """Whether each record's channel had a flag since the instrument's preceding record."""
        before, self._last_place = self._last_place, int(block.places[-1])
        if _LAST_FLAG not in block.columns:
            return np.zeros(len(block), bool)
        return np.asarray(block.cells(_LAST_FLAG) > np.append(before, block.places[:-1]))


def _flags(block: Block) -> npt.NDArray[np.uint8]:
    """The flags of a DBN file are bytes, and need no check. Raises: SettingsError."""
    if getattr(block.columns["flags"], "dtype", None) == np.uint8:
        return block.cells("flags").astype(np.uint8)
    return block.unsigned("flags", 1 << 8).astype(np.uint8)


def _last_flags(
    places: Integers, channels: Integers, is_flagged: Mask, latest: dict[int, int]
) -> Integers:
    """The place of the last flag on each record's channel. `latest` has those of earlier blocks."""
    found = np.full(len(places), _NONE)
    for channel in np.unique(channels[channels != _NONE]).tolist():
        rows = np.flatnonzero(channels == channel)
        flagged = np.where(is_flagged[rows], places[rows], latest.get(channel, _NONE))
        found[rows] = np.maximum.accumulate(flagged)
        latest[channel] = int(found[rows[-1]])
    return found
