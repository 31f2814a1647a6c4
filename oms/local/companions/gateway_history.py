"""The process `history` as the child of a gateway (gateways/api/history_writer.py).

It exits when its standard input is closed, which happens even if the gateway is killed. The
reporting database tolerates an exit at any moment.
"""

import os
import sys
import threading
from pathlib import Path
from typing import NoReturn

from oms.datadir.processes import HISTORY, Processes
from oms.local.companions.report_keeper import keep
from oms.runtime.process_log import Log
from oms.venue.metrics.companion import become


def keep_for_gateway(settings: Path, log: Log) -> NoReturn:
    threading.Thread(target=_exit_with_gateway, daemon=True).start()
    data = settings.parent
    Processes(data / "run", data / "logs").note(HISTORY, os.getpid())
    keep(settings, log)


def _exit_with_gateway() -> NoReturn:
    os.read(sys.stdin.fileno(), 1)
    os._exit(0)


if __name__ == "__main__":
    sys.exit(become(HISTORY, keep_for_gateway))
