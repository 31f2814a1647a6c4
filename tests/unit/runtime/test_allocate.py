"""A file that already has its blocks can be allocated again on a full disk."""

import errno
import os
import random
from unittest.mock import Mock

import pytest

from oms.runtime import system


def test_a_full_disk_fails_only_an_allocation_that_needs_blocks(tmp_path, monkeypatch):
    full = OSError(errno.ENOSPC, "No space left on device")
    monkeypatch.setattr(os, "posix_fallocate", Mock(side_effect=full), raising=False)
    with (tmp_path / "file").open("wb", buffering=0) as file:
        file.write(random.Random(1).randbytes(4_096))
        system.allocate(file.fileno(), 4_096)
        file.truncate(1 << 26)
        with pytest.raises(OSError, match="No space"):
            system.allocate(file.fileno(), 1 << 26)
