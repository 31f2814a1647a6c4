"""The file in which a test venue's simulated traders keep the state of price paths.

The traders write it while they run. While they do not, `--past` and a reset write it, and other
programs read the last statuses from it. The file is replaced as a whole.
"""

from pathlib import Path

import msgspec

from oms.runtime.atomic_files import Sync, write_whole
from oms.testvenue.price_paths.messages import STATE_FILE, SavedState


def load(data: Path) -> SavedState:
    """A file that a power failure has damaged counts as empty, as it holds only test state."""
    try:
        return msgspec.json.decode((data / STATE_FILE).read_bytes(), type=SavedState)
    except FileNotFoundError, msgspec.DecodeError:
        return SavedState()


def save(data: Path, state: SavedState) -> None:
    write_whole(data / STATE_FILE, msgspec.json.encode(state), sync=Sync.NOTHING)
