"""The health check's finding about a leader that lacks CPU time. Pure.

The leader measures its own delay (oms/venue/node/monitors/cpu_watch.py), so the network does not
affect it.
"""

from collections.abc import Iterator
from typing import Final

from oms.local.health.finding import Finding
from oms.messages.link import Status

WAKE_DELAY_NS_MAX: Final = 20_000_000  # A host that is merely loaded causes a few milliseconds.
_NS_PER_MS: Final = 1_000_000


def cpu_findings(leader: Status | None) -> Iterator[Finding]:
    """A sync can also delay the leader, so its time is added to the limit."""
    if leader is not None and leader.wake_delay_ns >= WAKE_DELAY_NS_MAX + leader.sync_ns:
        yield Finding(
            leader.node_id,
            f"lacks CPU time, which delays orders by about {leader.wake_delay_ns // _NS_PER_MS} ms",
            f"check the CPU quota of {leader.node_id} and the load of its host; if the nodes have"
            " their own hosts, run `oms cluster transfer`",
        )
