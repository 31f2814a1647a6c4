"""The process that follows a venue's timetable.

Run it as `python -m oms.venue.timetable.main --settings FILE`.

Started by the local venue or by an init system; FILE is `timetable.toml` in the data folder, and
may come later. The process keeps nothing on disk and may be killed at any time: the next start
reads from the log what was given. It ends by a signal; or with exit code 1 when it failed; or, when
folder or timetable cannot be used, with four lines that say why and a code of
oms/service/exit_codes.py.
"""

import contextlib
import sys
import time
from pathlib import Path

from oms.admin.requests import NodeRequests
from oms.config import SettingsError
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import open_folder
from oms.datadir.processes import TIMETABLE
from oms.service.supervisor import Supervisor
from oms.venue.metrics.companion import Companion, become
from oms.venue.metrics.counted_log import CountedLog
from oms.venue.timetable.follower import Follower
from oms.venue.timetable.keeper import Clock


def follow(settings: Path, say: CountedLog) -> None:
    """Follow the timetable until a signal ends the process. Raises: SettingsError."""
    folder, supervisor = open_folder(settings.parent), Supervisor()
    seen = Companion(settings.parent, TIMETABLE, say)

    def report_and_sleep(seconds: float) -> None:
        seen.turned()
        supervisor.turned(time.monotonic_ns(), "following the trading schedule")
        time.sleep(seconds)
        if folder.is_operators:  # A node that has replaced another one may become the leader.
            with contextlib.suppress(SettingsError):  # The file may be in the middle of an edit.
                asks.set_nodes(read_cluster(folder.path).addresses)

    with NodeRequests(folder.venue.nodes, folder.keys) as asks:
        clock = Clock(time.monotonic_ns, report_and_sleep)
        follower = Follower(settings, folder.venue.time_zone, asks, clock, say)
        seen.more = follower.describe
        follower.run()


if __name__ == "__main__":
    sys.exit(become(TIMETABLE, follow))
