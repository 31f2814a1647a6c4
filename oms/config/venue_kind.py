"""Tells a test venue from a production venue."""

from pathlib import Path
from typing import Final

RESET_FILE: Final = "reset.bin"
PAPER_FILE: Final = "paper.toml"  # `oms/datadir/paper_mark.py` describes it.


def is_test_venue(data: Path) -> bool:
    """Return whether a data directory has the state to which a test venue is reset."""
    return (data / RESET_FILE).exists()
