"""Reads the logs of a venue's processes."""

import json

from oms.local.venue import LocalVenue


def logged(venue: LocalVenue, name: str, event: str) -> list[dict]:
    """Return the records of one event in a process's log.

    The log can also contain plain text, such as the error of a start that an earlier test provoked.
    """
    lines = venue.log_file(name).read_text().splitlines()
    records = [json.loads(line) for line in lines if line.startswith("{")]
    return [record for record in records if record["event"] == event]
