"""Decides whether a node's entries continue the log that a reader already has.

Two histories can share a cluster ID and log indexes. A reader therefore requests its own last entry
again with each page. A batch has a timestamp in nanoseconds, which identifies its history.
"""

from oms.messages.link import Entries, Entry


def continues(page: Entries, last: Entry) -> bool | None:
    """Return whether a page that was requested from `last` on has it, or None if that is unknown.

    The node may have archived the entry, may not have applied it yet, or may have skipped it.
    """
    if not page.first_index <= last.log_index <= page.applied_index:
        return None
    if not page.entries or page.entries[0].log_index != last.log_index:
        return False
    batch = page.entries[0].batch
    return batch == last.batch if batch and last.batch else None
