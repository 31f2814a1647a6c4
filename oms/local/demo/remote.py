"""Makes the demo its venue's control process, so that the console can read the demo's audit.

Called by `oms demo`. The console can also have the leader killed. The demo offers the test controls
that leave its audit intact, which are the list of processes and fault injection.
"""

import time
from contextlib import AbstractAsyncContextManager
from typing import Final

import msgspec

from oms.datadir.folder import DataFolder
from oms.local.demo.run import Demo
from oms.local.testvenue.control_server import ControlServer
from oms.local.testvenue.controls import Controls

LATELY_NS: Final = 250_000_000
_OWN_KILLS: Final = "the demo kills and restarts its nodes itself; use POST /v1/demo/kill"
_WITHHELD: Final = {
    "reset": "the demo cannot be reset, because its simulated traders never pause",
    "path-start": "the demo's traders follow no path; use `oms up --sample coins` instead",
    "kill": _OWN_KILLS,
    "restart": _OWN_KILLS,
}


class Audit(msgspec.Struct, frozen=True):
    """The audit's numbers, as in the live line."""

    acknowledged: str
    lost: str
    duplicated: str
    kills: str
    usual_ms: float  # a typical time from order to answer
    longest_ms: float  # among the latest answers; 0 without any
    said: str  # the result of the last kill, when it is known
    time_ms: float  # since 1970


def _audit(demo: Demo) -> Audit:
    line = demo.line()
    return Audit(
        acknowledged=str(line.orders),
        lost=str(line.lost),
        duplicated=str(line.duplicated),
        kills=str(line.kills),
        usual_ms=line.p50_us / 1000,
        longest_ms=demo.crowd.tally.longest_ms(time.perf_counter_ns() - LATELY_NS),
        said=line.last_kill,
        time_ms=time.time() * 1000,
    )


def remote(demo: Demo, folder: DataFolder) -> AbstractAsyncContextManager[None]:
    """Serve the venue's control socket until the end of the block."""

    def kill() -> Audit:
        demo.kill_leader()
        return _audit(demo)

    server = ControlServer(
        Controls(folder.path, _WITHHELD),
        demo={
            "demo-audit": lambda: _audit(demo),
            "demo-kill": kill,
            "demo-last-kill": lambda: demo.killer.kills.last,
        },
    )
    return server.listening(folder.run)
