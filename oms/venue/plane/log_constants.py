"""Constants and layouts that the compiled log (log.pyx) shares with oms/venue/replication.

oms/venue/replication/journal_format.py and raft_session.py document the formats.
"""

import struct
from typing import Final

from oms.bounds import ELECTION_TIMEOUT_MS

# ---- Raft

FOLLOWER: Final = 0
LEADER: Final = 2  # The Raft library uses 1 for a candidate.

# This is the time between a leader's heartbeats. Six fit into the shortest election timeout.
PERIOD_S: Final = 0.05
TIMEOUT_MIN_S: Final = ELECTION_TIMEOUT_MS / 1_000  # The default election timeout.
TIMEOUT_MAX_S: Final = 2 * TIMEOUT_MIN_S
# If no new entry carries a new commit index within this time, the leader sends it on its own.
COMMIT_NOTICE_S: Final = 0.003
# Applying a backlog of entries is interrupted this often, so that heartbeats are still sent.
APPLY_SLICE_S: Final = 0.01
# At most this many entries are read from the journal at a time to be applied.
APPLY_ENTRIES: Final = 64
NEVER: Final = float("inf")

# This first byte marks an application's entry in the Raft log. The Raft library's own entry types
# end at 3.
RAW: Final = b"\x20"

# ---- messages and frames

APPEND_ENTRIES_TAG: Final = 3
APPEND_REPLY_TAG: Final = 4
MESSAGE_BYTES: Final = 1 << 20  # This limits the total size of the entries in one Raft message.

ROOM: Final = 0  # The node has enough disk space, and accepts all entries.
# The node's disk is full, so it accepts only entries that may use its reserved space.
NO_ROOM: Final = 1
NO_RESERVE: Final = 2  # The node's reserved disk space is used up too, so it accepts no entries.

KEY_BYTES: Final = 32
TAG_BYTES: Final = 16  # The authentication tag makes an encrypted body this much longer.
FRAME_HEAD: Final = struct.Struct("<IQ")  # A frame's header has its length and its sequence number.
# An encrypted frame's header has its length, number, cluster ID, term and trading date.
SEALED_HEAD: Final = struct.Struct("<IQQQI")

# ---- journal

RECORD_MARKER: Final = 0xC3A5_1E7B
RECORD_HEAD: Final = struct.Struct("<IIQQQII")
CHAIN: Final = struct.Struct("<Q")
RECORD_HEADER_BYTES: Final = RECORD_HEAD.size + CHAIN.size
KIND_ENTRY: Final = 1
KIND_TRUNCATION: Final = 2
KIND_BASE: Final = 3

MARK_MAGIC: Final = 0x4B4D_4A51
MARK_HEAD: Final = struct.Struct("<II")
MARK_BODY: Final = struct.Struct("<QQQ")

# A sync that takes longer than this is slow. After SLOW_SYNCS consecutive slow syncs, a leader
# moves as many further syncs to its sync thread. Single slow syncs do not count, because busy cores
# cause them too.
SLOW_SYNC_NS: Final = 500_000
SLOW_SYNCS: Final = 32
# A leader also uses its sync thread after a single sync that took longer than this. It does so for
# one further sync per PAUSE_SHARE_NS of the excess, which is 18,500 syncs after a pause of 200 ms.
SYNC_PAUSE_NS: Final = 15_000_000
PAUSE_SHARE_NS: Final = 10_000

# This much of each journal segment is reserved for no-op, truncation and base records.
MARGIN_BYTES: Final = 4096
# A journal position has the offset in this many low bits, and the segment's number above them.
SEGMENT_SHIFT: Final = 40
# A cached entry needs this much memory in addition to its own bytes.
ENTRY_OVERHEAD_BYTES: Final = 194
