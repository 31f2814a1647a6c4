"""A machine with a real systemd, in a container: what the units of `oms install-systemd` are for.

It has this machine's /usr, this interpreter with its libraries at /opt/quorate, and this source,
all of them read-only; no network but a loopback of its own, and none of this machine's services.
Its own files are in a temporary folder.
"""

import contextlib
import functools
import os
import shutil
import subprocess
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.support import control_groups

SOURCE = Path(__file__).resolve().parents[2]
PATIENCE_S = 180.0
PYTHON = "/opt/quorate/bin/python"
PATH = "/opt/quorate/bin:/usr/sbin:/usr/bin"
_OWN_FOLDERS = ("etc", "usr", "var/log", "tmp", "run", "proc", "sys", "dev", "srv", "opt/libpython")
# This has only libpython. An interpreter's OpenSSL must not replace that of the system's programs.
_ENVIRONMENT = {"LD_LIBRARY_PATH": "/opt/libpython"}
_DESCRIBE = (
    "import sys, sysconfig as s; print(sys.base_prefix, s.get_path('purelib'),"
    " s.get_python_version(), sep='\\n')"
)


class Machine:
    """`call` is its root's shell, once it was booted."""

    def __init__(self, root: Path) -> None:
        self._root = root
        self._group_name = f"quorate-{uuid.uuid4().hex}"
        self._bound = {"/usr": "/usr"}
        _furnish(root)
        self.install("/opt/quorate", sys.executable, SOURCE)

    def install(self, prefix: str, python: str, source: Path) -> None:
        """Add an environment with an interpreter's packages and a source tree, before the boot."""
        base, packages, version = _describe(python)
        for name, path in (("python", base), ("packages", packages), ("source", str(source))):
            self._bound[f"{prefix}/{name}"] = path
            (self._root / prefix.lstrip("/") / name).mkdir(parents=True)
        for library in Path(base).glob(f"lib/libpython{version}.so.*"):
            link = self._root / "opt/libpython" / library.name
            link.symlink_to(f"{prefix}/python/lib/{library.name}")
        files = {
            "pyvenv.cfg": f"home = {prefix}/python/bin\n",
            f"lib/python{version}/site-packages/bound.pth": f"{prefix}/source\n{prefix}/packages\n",
            "bin/oms": f"#!/bin/sh\nexport LD_LIBRARY_PATH={_ENVIRONMENT['LD_LIBRARY_PATH']}\n"
            f'exec {prefix}/bin/python -m oms.cli.main "$@"\n',
        }
        directory = self._root / prefix.lstrip("/")
        for name, text in files.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_text(text)
        (directory / "bin/oms").chmod(0o755)
        (directory / "bin/python").symlink_to(f"{prefix}/python/bin/python{version}")

    def boot(self) -> None:
        """Switch it on. Skips where no machine can be made."""
        probe = subprocess.run(
            self._nspawn("--pipe", "/bin/true"), capture_output=True, text=True, check=False
        )
        if probe.returncode:
            pytest.skip(f"systemd-nspawn cannot make a container here: {probe.stderr.strip()}")
        self._said = self._root.with_suffix(".log").open("w+")
        self._process = subprocess.Popen(
            control_groups.command_in(self._group_name, self._nspawn("--boot")),
            stdin=subprocess.DEVNULL,
            stdout=self._said,
            stderr=subprocess.STDOUT,
        )
        self._init = ""
        self.until(self._has_booted, "systemd")
        # nspawn lays a boot id of its own over the kernel's, which services do not see.
        self.call("while umount /proc/sys/kernel/random/boot_id; do :; done")

    def _nspawn(self, *arguments: str) -> list[str]:
        return [
            "systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--private-network",
            f"--directory={self._root}", f"--machine=quorate-{os.getpid()}",
            *(f"--bind-ro={here}:{there}" for there, here in self._bound.items()),
            *(f"--setenv={name}={value}" for name, value in _ENVIRONMENT.items()),
            *arguments,
        ]  # fmt: skip

    def _has_booted(self) -> bool:
        assert self._process.poll() is None, self.words()
        pid = str(self._process.pid)
        found = subprocess.run(["pgrep", "-P", pid], capture_output=True, text=True, check=False)
        self._init = found.stdout.partition("\n")[0]
        return bool(self._init) and self.call("systemctl is-system-running") in {
            "running\n",
            "degraded\n",
        }

    def call(self, command: str, patience_s: float = PATIENCE_S) -> str:
        """What a command prints there, whatever comes of it."""
        done = subprocess.run(
            ["nsenter", "-t", self._init, "-m", "-u", "-i", "-n", "-p", "-r", "-w", "--",
             "/usr/bin/env", *(f"{name}={value}" for name, value in _ENVIRONMENT.items()),
             f"PATH={PATH}", "/bin/bash", "-c", command],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=patience_s,
            check=False,
        )  # fmt: skip
        return done.stdout

    def until(self, is_so: Callable[[], bool], what: str) -> None:
        """Wait for something."""
        end_s = time.monotonic() + PATIENCE_S
        while not is_so():
            assert time.monotonic() < end_s, f"{what}: not in time\n{self.words()}"
            time.sleep(1)  # Most conditions start `oms`, which competes with the services.

    def words(self) -> str:
        """Its log and the end of its journal, for a failure's reader."""
        journal = self.call("journalctl --no-pager -n 40") if self._init else ""
        return self._root.with_suffix(".log").read_text() + journal

    def close(self) -> None:
        """Shut it down; pull its plug if it does not."""
        if self._process.poll() is None:
            self.call("systemctl poweroff")
        try:
            self._process.wait(PATIENCE_S)
        except subprocess.TimeoutExpired:
            self._process.terminate()  # nspawn ends all of it
            self._process.wait(PATIENCE_S)
        finally:
            self._said.close()
            control_groups.remove(self._group_name)


@functools.cache
def _describe(python: str) -> list[str]:
    """Return an interpreter's base prefix, its directory of packages, and its version."""
    return subprocess.check_output([python, "-c", _DESCRIBE], text=True).splitlines()


def _furnish(root: Path) -> None:
    for name in _OWN_FOLDERS:
        (root / name).mkdir(parents=True)
    for name in ("bin", "lib", "lib64", "sbin"):
        (root / name).symlink_to(f"usr/{name}")
    shutil.copy("/usr/lib/os-release", root / "etc/os-release")
    shutil.copy("/etc/ld.so.cache", root / "etc/ld.so.cache")
    (root / "etc/machine-id").write_text(f"{os.getpid():032x}\n")
    (root / "etc/passwd").write_text("root:x:0:0::/root:/bin/sh\n")
    (root / "etc/group").write_text("root:x:0:\n")
    system = root / "etc/systemd/system"
    system.mkdir(parents=True)
    (system / "default.target").symlink_to("/usr/lib/systemd/system/basic.target")
    words = " ".join(f"{name}={value}" for name, value in _ENVIRONMENT.items())
    (root / "etc/systemd/system.conf").write_text(f"[Manager]\nDefaultEnvironment={words}\n")


@contextlib.contextmanager
def booted_machine(
    folder: Path, prepare: Callable[[Machine], None] = lambda _: None
) -> Iterator[Machine]:
    """A machine that is up; off and gone afterwards. Skips where none can be made."""
    if os.getuid() != 0:
        pytest.skip("only root can boot a container: systemd's units are not tried")
    if shutil.which("systemd-nspawn") is None:
        pytest.skip("no systemd-nspawn here (apt-get install systemd-container)")
    machine = Machine(folder / "machine")
    prepare(machine)
    machine.boot()
    try:
        yield machine
    finally:
        machine.close()
