"""The election timeout, and the time limits that grow with it.

A host that needs a longer election timeout also delays gateways and starts. Each limit has a
minimum, which is its value in production.
"""

from typing import Annotated, Final

from msgspec import Meta

from oms.bounds import ELECTION_TIMEOUT_MAX_MS, ELECTION_TIMEOUT_MS, GATEWAY_LEASE_NS

ElectionTimeout = Annotated[int, Meta(ge=ELECTION_TIMEOUT_MS, le=ELECTION_TIMEOUT_MAX_MS)]
TEST_ELECTION_TIMEOUT_MS: Final = 2_000
START_TIMEOUT_S: Final = 30.0
LEADER_TIMEOUT_S: Final = 10.0


def gateway_lease_ns(election_timeout_ms: int) -> int:
    """Return how long a gateway may be silent before the leader logs out its sessions."""
    return max(GATEWAY_LEASE_NS, 5 * election_timeout_ms * 1_000_000)


def start_timeout_s(election_timeout_ms: int) -> float:
    """Return how long a venue or one of its processes may take to start."""
    return max(START_TIMEOUT_S, 50 * election_timeout_ms / 1_000)


def leader_timeout_s(election_timeout_ms: int) -> float:
    """Return how long to wait for a leader. The time is enough for two elections."""
    return max(LEADER_TIMEOUT_S, 5 * election_timeout_ms / 1_000)
