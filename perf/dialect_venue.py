"""Runs the venue that `bench_dialects.py` measures, with the interpreter of any checkout.

As a program, this file starts a venue, prints its addresses and credentials as one line of JSON,
and stops the venue when its standard input ends.
"""

import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stdout
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.samples import GUEST, TAKERS, demo_config
from oms.cli.report.places import ReportPaths
from oms.cli.report.tables import up_to_date
from oms.cli.run_bot import own_key
from oms.lab.made_up_past import format_with_past
from oms.local.venue import LocalVenue

PAST_HOURS: Final = 48
KEY_KNOWN_AFTER_S: Final = 0.5  # The gateway learns of a new API key from the log.


class DialectVenue(msgspec.Struct):
    """A running venue. `passwords` and `api_keys` are by user, and a key is an ID and a secret."""

    http: tuple[str, int]
    binary: list[tuple[str, int]]
    passwords: dict[str, str]
    api_keys: dict[str, tuple[str, str]]


@contextmanager
def venue_of(checkout: Path, interpreter: Path) -> Iterator[DialectVenue]:
    """Run a venue with the code of this checkout. Raises: SystemExit if it does not start."""
    if not interpreter.exists():
        raise SystemExit(f"no figure: {checkout} has no .venv; run scripts/setup there")
    with subprocess.Popen(
        [interpreter, Path(__file__).resolve()],
        cwd=checkout,
        env={**os.environ, "PYTHONPATH": str(checkout)},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as process:
        assert process.stdout is not None
        line = process.stdout.readline()
        if not line:
            raise SystemExit(f"no figure: the venue of {checkout} did not start")
        yield msgspec.json.decode(line, type=DialectVenue)


def _serve(data: Path) -> None:
    config = demo_config(1)
    with LocalVenue(format_with_past(data, config, PAST_HOURS, others=["http"])) as venue:
        venue.start()
        up_to_date(ReportPaths(data, None, None)).close()
        with redirect_stdout(sys.stderr):
            api_keys = {user: own_key(data, user) for user in (GUEST, TAKERS[0])}
        time.sleep(KEY_KNOWN_AFTER_S)
        found = DialectVenue(
            http=venue.addresses_of("http")[0],
            binary=list(venue.addresses_of("binary")),
            passwords={user.name: user.password for user in config.users},
            api_keys=api_keys,
        )
        print(msgspec.json.encode(found).decode(), flush=True)
        sys.stdin.read()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="oms-dialects-") as folder:
        _serve(Path(folder) / "venue")
