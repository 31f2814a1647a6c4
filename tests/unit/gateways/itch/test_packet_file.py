"""An ITCH gateway's packets can be read whether or not the disk has accepted them."""

import errno
import io
import os
import random
import tempfile
from unittest.mock import Mock

from oms.gateways.itch import packet_file
from oms.runtime.process_log import Log

SEED = 3
FULL = OSError(errno.ENOSPC, "No space left on device")


def test_a_failing_disk_loses_nothing_and_receives_the_backlog_later(monkeypatch):
    def write_sometimes(fd, data, write=os.write):
        if dice.random() < 0.5:
            raise FULL
        return write(fd, data[: dice.randint(1, 60)])

    print(f"seed {SEED}")
    dice, lines, model = random.Random(SEED), io.StringIO(), b"first"
    monkeypatch.setattr(packet_file, "CATCH_UP_BYTES", 100)
    file = packet_file.PacketFile(Log("i1", lines))
    with monkeypatch.context() as patch:
        patch.setattr(tempfile, "TemporaryFile", Mock(side_effect=FULL))
        file.append(model)
        assert file.read(start=0, end=5) == model
    with monkeypatch.context() as patch:
        patch.setattr(tempfile, "tempdir", tempfile.gettempdir())
        patch.setattr(os, "write", write_sometimes)
        for _ in range(300):
            packets = dice.randbytes(dice.randint(0, 50))
            file.append(packets)
            model += packets
            start, end = sorted(dice.choices(range(len(model) + 1), k=2))
            assert file.read(start=start, end=end) == model[start:end]
    for _ in range(0, len(model), 100):
        file.append(b"")
    assert not file._unwritten
    assert file.read(start=0, end=len(model)) == model
    assert lines.getvalue().count("temporary_file_failed") == 1
