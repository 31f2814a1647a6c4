"""Whatever happens to a backup or to the command that writes it, no order is silently lost."""

import errno
import os
from contextlib import closing
from random import Random

import pytest

from oms.check.chaos.disk.fuse import why_not
from oms.check.chaos.forgetful_disk import ForgetfulDisk
from oms.config import SettingsError
from oms.local.backup.checking import verify
from oms.local.backup.kept import FILE, LOCK, files_below
from oms.venue.replication.journal_reader import no_progress
from tests.support.backups import convert_to_format_1
from tests.support.seeds import seed_of_this_run

FILE_OPERATIONS = ("open", "mkdir", "link", "rename", "unlink", "rmdir", "fsync", "fdatasync")


def damages(data, draw):
    """Yield a file's content cut short, with one bit changed, and as None for a missing file."""
    used = len(data.rstrip(b"\0"))
    if used:
        yield data[: draw.randrange(used)]
        place = draw.randrange(used)
        yield data[:place] + bytes([data[place] ^ 1 << draw.randrange(8)]) + data[place + 1 :]
    yield None


def each_damage(out):
    seed = seed_of_this_run()
    print(f"seed {seed}")
    draw = Random(seed)
    for path in files_below(out):
        data = path.read_bytes()
        for damaged in damages(data, draw):
            if damaged is None:
                path.unlink()
            else:
                path.write_bytes(damaged)
            yield path
        path.write_bytes(data)


def test_each_damaged_file_is_named(stopped, out, tmp_path):
    kept = stopped.back_up(out)
    refused = set()
    for path in each_damage(out):
        try:
            assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index
        except SettingsError as error:
            assert path.name in str(error)  # noqa: PT017  # Harmless damage is not refused.
            assert not (tmp_path / "new").exists()
            refused.add(path)
        else:
            assert path.name in {LOCK, FILE}  # For example, its last line end may be missing.
    assert len(refused) == len(kept.files) + 1


def test_a_damaged_backup_of_format_1_is_refused_or_has_every_order(stopped, out, tmp_path):
    convert_to_format_1(out, stopped.back_up(out))
    refused = 0
    for _ in each_damage(out):
        try:
            assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index
        except SettingsError:
            refused += 1
            assert not (tmp_path / "new/venue.toml").exists()
    assert refused > 10


class Killed(BaseException):
    """Stands for the end of the process."""


def interrupt(patch, number, strike):
    """Call `strike` instead of the file operation with that number and of all later ones."""
    left = [number]

    def counted(call):
        def operation(*arguments, **options):
            left[0] -= 1
            if left[0] < 0:
                strike(is_first=left[0] == -1)
            return call(*arguments, **options)

        return operation

    for name in FILE_OPERATIONS:
        patch.setattr(os, name, counted(getattr(os, name)))
    return left


def back_up_until(number, strike, stopped, out):
    """Return whether the backup had fewer operations than `number`."""
    with pytest.MonkeyPatch.context() as patch:
        left = interrupt(patch, number, strike)
        try:
            stopped.back_up(out)
        except Killed, SettingsError:
            assert left[0] < 0
    return left[0] >= 0


@pytest.mark.parametrize("earlier", ["none", "format 1"])
def test_a_full_disk_at_any_operation_leaves_a_backup_that_can_be_continued(
    stopped, tmp_path, earlier
):
    def fail(*, is_first):
        raise OSError(errno.ENOSPC if is_first else errno.EIO, "injected")

    for number in range(1_000):
        out = tmp_path / str(number)
        if earlier != "none":
            convert_to_format_1(out, stopped.back_up(out, stopped.middle_index))
        if back_up_until(number, fail, stopped, out):
            break
        if earlier != "none":
            assert verify(out, no_progress).end.log_index in {
                stopped.middle_index,
                stopped.last_index,
            }
        stopped.back_up(out)
        assert verify(out, no_progress).end.log_index == stopped.last_index
    assert 30 < number < 999


@pytest.mark.timeout(400)
def test_a_power_cut_at_any_operation_leaves_a_backup_that_restores(stopped, tmp_path):
    if reason := why_not():
        pytest.skip(reason)
    seed = int(seed_of_this_run())
    print(f"seed {seed}")
    (tmp_path / "disk").mkdir()
    ends = []
    with closing(ForgetfulDisk.over(tmp_path / "disk")) as disk:

        def cut(*, is_first):
            if is_first:
                disk.cut(seed + len(ends))
            raise Killed

        is_finished = False
        while not is_finished:
            out = disk.mountpoint / str(len(ends))
            stopped.back_up(out, stopped.middle_index)
            if is_finished := back_up_until(len(ends), cut, stopped, out):
                disk.forget()
            disk.restore()
            ends.append(stopped.assert_restores(out, tmp_path / "new"))
    assert len(ends) > 30
    assert (ends[0], ends[-1]) == (stopped.middle_index, stopped.last_index)
