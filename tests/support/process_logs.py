"""Reads the logs of a venue's processes."""

import json

from oms.local.venue import LocalVenue


def complete_lines(venue: LocalVenue, name: str) -> list[str]:
    """Return the lines of a process's log, without a last line that is still being written.

    A write that spans two pages of the file can become visible to a reader in two steps.
    """
    return [line.decode() for line in venue.log_file(name).read_bytes().split(b"\n")[:-1]]


def logged(venue: LocalVenue, name: str, event: str) -> list[dict]:
    """Return the records of one event in a process's log.

    The log can also contain plain text, such as the error of a start that an earlier test provoked.
    """
    lines = complete_lines(venue, name)
    records = [json.loads(line) for line in lines if line.startswith("{")]
    return [record for record in records if record["event"] == event]
