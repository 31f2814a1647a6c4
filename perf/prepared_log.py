"""A venue's folder whose nodes hold a long log before they were ever started.

Called by bench_restart.py for logs that would take hours to trade: the seeded flow of
order_flow.py, as entries of so many commands. What no node made is missing: snapshots and outputs.
So a start has to do all the work there is.
"""

from typing import Final

from oms.local.past_log import write_past
from oms.local.venue import LocalVenue
from oms.messages.packing import pack_batch
from oms.messages.records import BATCH_HEADER
from oms.venue.node.genesis import load_entries
from perf import order_flow

SEED: Final = 1


def prepare(venue: LocalVenue, commands: int, entry_commands: int) -> int:
    """Write the log of every node; the venue must not run. Returns how many entries."""
    genesis = load_entries(venue.folder.genesis)
    now_ns = BATCH_HEADER.unpack_from(genesis[0])[4]
    flow = order_flow.order_entries(SEED, commands, now_ns, entry_commands)
    entries = [*genesis, pack_batch(now_ns, order_flow.logins()), *flow]
    write_past(venue.folder, entries)
    return len(entries)
