"""The frame of a companion process: the one for the history, the timetable, or robots.

Called by these processes: `become` runs one, and `Companion` answers for it. `metrics` in its
settings file is its address, as for nodes and gateways; `oms up` chooses a port where it is left
open. It reports what every process does, whether it still works, and `more`.
"""

import argparse
import contextlib
import json
import signal
import sys
import time
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Final

from oms.config import SettingsError, read_utf8
from oms.config.toml_files import parse_toml
from oms.runtime import temporary_files
from oms.runtime.addresses import split_address
from oms.runtime.process_log import Log
from oms.runtime.umask import private_umask
from oms.service.exit_codes import exit_code
from oms.venue.metrics import counted_log
from oms.venue.metrics.counted_log import CountedLog
from oms.venue.metrics.server import MetricsServer
from oms.venue.metrics.sheet import Sheet

TARGETS_FILE: Final = "metrics.json"  # in the data folder, in Prometheus' format
SILENT_S: Final = 120.0  # after so long without work the process counts as hung
_ANYWHERE: Final = "127.0.0.1:0"


def place_of(data: Path, name: str) -> str:
    """A process's metrics address; port 0: any; empty: none. Raises: OSError, ValueError."""
    with contextlib.suppress(FileNotFoundError):
        return address_file(data, name).read_text("utf-8").strip()
    try:
        said = parse_toml(read_utf8(data / f"{name}.toml"))
    except FileNotFoundError:
        said = {}
    place = str(said.get("metrics", _ANYWHERE))
    host, port = split_address(place)
    if host and port == "0":
        return f"{place.removesuffix(port)}{_chosen_port(data, name)}"
    return place


def address_file(data: Path, name: str) -> Path:
    """Return the file whose metrics address overrides the process's settings.

    The settings of `timetable` are the trading schedule, which each new schedule replaces.
    """
    return data / f"{name}.metrics"


def _chosen_port(data: Path, name: str) -> int:
    try:
        targets = json.loads((data / TARGETS_FILE).read_bytes())
        place = next(str(one["targets"][0]) for one in targets if one["labels"]["process"] == name)
        return int(split_address(place)[1])
    except (OSError, ValueError, LookupError, TypeError, StopIteration):
        return 0


@private_umask()
def become(name: str, work: Callable[[Path, CountedLog], object]) -> int:
    """Run the process: `--settings DIR/NAME.toml`. Returns its exit code, if it ends by itself."""
    parser = argparse.ArgumentParser(description=f"Run the process `{name}` of a venue.")
    parser.add_argument("--settings", type=Path, required=True, help=f"DIR/{name}.toml")
    settings = parser.parse_args().settings.absolute()
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    say = CountedLog(name, sys.stderr, role="process")
    temporary_files.keep_in(settings.parent)
    try:
        work(settings, say)
    except SettingsError as error:
        say.error("cannot_start", reason=str(error))
        return exit_code(error)
    except Exception as error:  # noqa: BLE001  the top of the process: say why, then die
        say.error("failed", reason=repr(error), traceback=traceback.format_exc())
        return 1
    return 0


class Companion:
    """Serves the metrics of its process."""

    def __init__(self, data: Path, name: str, log: Log) -> None:
        self._log = log
        self._turned_s = time.monotonic()
        self.more: Callable[[Sheet], None] | None = None  # adds its own metrics
        try:
            place = place_of(data, name)
        except (OSError, ValueError) as error:  # its work continues without metrics
            log.error("metrics_not_served", reason=str(error))  # noqa: TRY400  # ours
        else:
            MetricsServer(self, place, log)

    def turned(self) -> None:
        """The process has done a piece of its work, or looked for some."""
        self._turned_s = time.monotonic()

    def metrics(self) -> str:
        """The metrics of every process, and its own."""
        sheet = Sheet()
        counted_log.describe(sheet, self._log)
        if self.more is not None:
            self.more(sheet)
        return sheet.text()

    def why_not_alive(self) -> str:
        """Empty: the process works."""
        silent_s = time.monotonic() - self._turned_s
        return (
            f"the process has made no progress for {silent_s:.0f} s" if silent_s > SILENT_S else ""
        )

    def why_not_ready(self) -> str:
        """The same: it serves no one."""
        return self.why_not_alive()
