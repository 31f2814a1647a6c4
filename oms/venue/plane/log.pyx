"""The compiled part of the replicated log: the base classes of oms/venue/replication.

Each included file has one job. README.md explains the design, and log.pyi is the interface.
"""

include "log_system.pxi"
include "log_records.pxi"
include "log_journal.pxi"
include "log_sync_thread.pxi"
include "log_cipher.pxi"
include "log_links.pxi"
include "log_core.pxi"
include "log_messages.pxi"
include "log_steady.pxi"
