"""A small file system in memory, which a test can fill completely. Mounting it needs root."""

import contextlib
import errno
import subprocess

import pytest


class SmallDisk:
    def __init__(self, path):
        self.path = path

    def fill(self):
        with (self.path / "ballast").open("ab", buffering=0) as file:
            try:
                while True:
                    file.write(bytes(1 << 20))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def remount(self, mode):
        """`mode` is "ro" or "rw"."""
        subprocess.run(["mount", "-o", f"remount,{mode}", self.path], check=True)

    def free(self):
        (self.path / "ballast").unlink()


@contextlib.contextmanager
def small_disk(path, *, mib):
    path.mkdir()
    command = ["mount", "-t", "tmpfs", "-o", f"size={mib}m", "tmpfs", path]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        pytest.skip(f"cannot mount a small file system here: {done.stderr.strip()}")
    try:
        yield SmallDisk(path)
    finally:
        subprocess.run(["umount", "--lazy", path], check=True)
