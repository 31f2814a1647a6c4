"""The health check's warning about the write-ahead log (WAL) of the reporting database.

The WAL grows with every commit while any program keeps a read transaction open. On one host, it
shares the nodes' disk.
"""

import shutil
from pathlib import Path
from typing import Final

from oms.datadir.processes import HISTORY
from oms.local.health.finding import Finding
from oms.local.health.resources import is_disk_short, size_text
from oms.venue.history.store import JOURNAL_BYTES_MAX, tables_of

USUAL_BYTES_MAX: Final = 4 << 20  # The process `history` normally reuses less than this.


def database_warnings(data: Path) -> list[Finding]:
    """Check the database of this data directory. A short disk lowers the limit."""
    journal = Path(f"{tables_of(data).resolve()}-wal")
    try:
        size, disk = journal.stat().st_size, shutil.disk_usage(journal)
    except OSError:  # The file exists only while the database is open.
        return []
    is_short = is_disk_short(free=disk.free, size=disk.total)
    if size <= (USUAL_BYTES_MAX if is_short else JOURNAL_BYTES_MAX):
        return []
    text = f"the write-ahead log {journal} has grown to {size_text(size)}"
    if is_short:
        text += f", and its disk has only {size_text(disk.free)} free"
    remedy = "end any open transaction on the reporting database, but never delete the file"
    return [Finding(HISTORY, text, remedy)]
