"""The health check's findings about a process `history` that keeps failing. Pure.

A gateway announces the state of the process that it runs. The check itself sees the process of its
own data directory.
"""

from collections.abc import Collection, Iterable
from typing import Final

from oms.datadir.processes import HISTORY
from oms.local.health.finding import Finding
from oms.messages.link import Gateways
from oms.venue.history import damage_mark

LOCAL_FAILURE: Final = Finding(
    HISTORY,
    "cannot update or verify the reporting database",
    f"check the free disk space on this host, and read the log of `{HISTORY}`",
)
LOCAL_DAMAGE: Final = Finding(
    HISTORY, f"the reporting database is damaged: {damage_mark.WHY}", damage_mark.REMEDY
)


def reporting_findings(running: Collection[str], lists: Iterable[Gateways]) -> list[Finding]:
    # The last announcement under a name is that of the gateway's current process.
    latest = [{one.name: one.is_history_failing for one in found.announced} for found in lists]
    return [
        Finding(
            name,
            f"its process `{HISTORY}` cannot update or verify the reporting database, or it is"
            " damaged",
            f"check the free disk space on the host of {name}, and read the log of {name}",
        )
        for name in running
        if any(is_failing.get(name) for is_failing in latest)
    ]
