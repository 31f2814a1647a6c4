"""A PostgreSQL server on loopback, for the tests and the benchmark of `oms report export`.

It uses the installed programs, or those that scripts/test has unpacked. PostgreSQL refuses to run
as root, so root starts it as `nobody`. The server has its default durability settings, and stops by
itself if its caller is killed.
"""

import contextlib
import itertools
import os
import pwd
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import psutil
import psycopg

from oms.datadir.ports import free_ports

UNPACKED = Path(__file__).parents[2] / "build" / "postgresql"
MISSING = "PostgreSQL is not here: scripts/test unpacks Debian's package postgresql"
PASSWORD = "password-of-the-tests"
_INITDB = "usr/lib/postgresql/*/bin/initdb"
# The shell stops the server when its own input ends, which a killed caller causes too.
_GUARDED = '"$@" & read -r _; kill -QUIT $!; wait'


def programs() -> Path | None:
    """The directory that has `initdb` and `postgres`."""
    found = [*UNPACKED.glob(_INITDB), shutil.which("initdb"), *Path("/").glob(_INITDB)]
    return next((Path(path).resolve().parent for path in found if path), None)


class Server:
    def __init__(self, folder: Path, *, is_standby: bool = False) -> None:
        self._folder, self._programs = folder, programs()
        self._numbers = itertools.count()
        self._options = {"cwd": folder, "env": {"PATH": os.defpath}}
        if self._programs.is_relative_to(UNPACKED.resolve()):  # `nobody` may not reach the clone.
            copy = shutil.copytree(UNPACKED, folder / "programs", symlinks=True)
            self._programs = next(copy.glob(_INITDB)).parent
            libraries = ":".join(map(str, copy.glob("**/lib/*-linux-gnu*")))
            self._options["env"]["LD_LIBRARY_PATH"] = libraries
        (folder / "password").write_text(PASSWORD)
        if os.geteuid() == 0:
            user = pwd.getpwnam("nobody")
            for path in (folder, *folder.rglob("*")):
                os.lchown(path, user.pw_uid, user.pw_gid)
            self._options |= {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": []}
        options = "-D data -U postgres -A scram-sha-256 --pwfile password -E UTF8 --no-sync"
        command = [self._programs / "initdb", *options.split()]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL, **self._options)
        if is_standby:  # It has no primary, so its databases stay as they are.
            (folder / "data" / "standby.signal").touch()
        (self.port,) = free_ports(1)

    def start(self) -> None:
        options = f"-D data -h 127.0.0.1 -p {self.port} -c unix_socket_directories= -c jit=off"
        command = ["sh", "-c", _GUARDED, "sh", self._programs / "postgres", *options.split()]
        with (self._folder / "log").open("a") as log:
            self._guard = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=log, stderr=log, **self._options
            )
        until_s = time.monotonic() + 90
        while time.monotonic() < until_s:
            with contextlib.suppress(psycopg.OperationalError):
                query(self.dsn("postgres") + "?target_session_attrs=any", "SELECT 1")
                return
            time.sleep(0.1)
        raise TimeoutError((self._folder / "log").read_text())

    def crash(self) -> None:
        """Stop without a checkpoint, so that the next start performs crash recovery."""
        self._guard.communicate()

    def cpu_s(self) -> float:
        """The CPU time of all its processes, including those that have exited."""
        while True:
            with contextlib.suppress(psutil.NoSuchProcess):
                processes = psutil.Process(self._guard.pid).children(recursive=True)
                return sum(sum(process.cpu_times()[:4]) for process in processes)

    def dsn(self, database: str, login: str = "postgres") -> str:
        """PASSWORD is in the file that `running_server` sets as PGPASSFILE."""
        return f"postgresql://{login}@127.0.0.1:{self.port}/{database}"

    def new_database(self, options: str = "") -> str:
        name = f"test{next(self._numbers)}"
        query(self.dsn("postgres"), f"CREATE DATABASE {name} {options}")
        return self.dsn(name)


@contextlib.contextmanager
def running_server(*, is_standby: bool = False) -> Iterator[Server]:
    # A private TMPDIR would be closed to `nobody`.
    parent = "/tmp" if os.geteuid() == 0 else None
    with tempfile.TemporaryDirectory(prefix="quorate-postgres-", dir=parent) as folder:
        server = Server(Path(folder), is_standby=is_standby)
        try:
            with _password_file():
                server.start()
                yield server
        finally:
            server.crash()


@contextlib.contextmanager
def _password_file() -> Iterator[None]:
    with tempfile.NamedTemporaryFile("w") as file:
        print(f"127.0.0.1:*:*:*:{PASSWORD}", file=file, flush=True)
        before, os.environ["PGPASSFILE"] = os.environ.get("PGPASSFILE"), file.name
        try:
            yield
        finally:
            os.environ.pop("PGPASSFILE", None)
            if before is not None:
                os.environ["PGPASSFILE"] = before


def query(dsn: str, statement: str) -> list[tuple]:
    with psycopg.connect(dsn, autocommit=True) as connection:
        cursor = connection.execute(statement)
        return cursor.fetchall() if cursor.description else []
