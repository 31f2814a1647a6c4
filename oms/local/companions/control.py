"""The control process of a test venue, which carries out the requests to `/v1/test`.

An HTTP gateway starts it when it is needed (`oms/datadir/control_on_demand.py`), so a venue that is
never controlled by REST does not pay for it. It is a separate process because it outlives the
gateways that it restarts, and because a reset needs the owner's key. It exits when it has been idle
for a minute, or at SIGTERM, and first finishes the control that is running.
"""

import asyncio
import contextlib
import os
import signal
import sys
from functools import partial
from pathlib import Path
from typing import Final

from oms.datadir.processes import CONTROL
from oms.local.testvenue.control_server import ControlServer
from oms.local.testvenue.controls import Controls
from oms.runtime.process_log import Log
from oms.service.installed import is_service
from oms.testvenue.controls import Reply, Request
from oms.venue.metrics.companion import become

IDLE_S: Final = 60.0
_LOOK_S: Final = 0.5
_OF_SYSTEMD: Final = "systemd runs this venue's processes; use `oms down` and `oms up` on its host"


async def serve(data: Path, log: Log) -> None:
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    withheld = dict.fromkeys(("kill", "restart"), _OF_SYSTEMD) if is_service(data) else {}
    server = ControlServer(Controls(data, withheld), demo={}, record=partial(_record, log))
    async with server.listening(data / "run"):
        log.info("started", pid=os.getpid())
        while not stop.is_set() and server.idle_s < IDLE_S:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(stop.wait(), _LOOK_S)
    log.info("stopped")


def _record(log: Log, request: Request, reply: Reply) -> None:
    if request.control not in {"processes", "path-list", "path-get"}:
        outcome = f"{reply.code}: {reply.detail}" if reply.code else bytes(reply.result).decode()
        log.info("controlled", control=request.control, user=request.user, outcome=outcome)


if __name__ == "__main__":
    sys.exit(become(CONTROL, lambda settings, log: asyncio.run(serve(settings.parent, log))))
