"""Describes what the FIX gateways of a venue received, sent and refused during a failed test.

Called by the pytest plugin. Messages come from the wire logs. Refused connections come from the
gateways' own logs too, because a failed TLS handshake leaves nothing in a wire log.
"""

from collections.abc import Iterator
from datetime import datetime, tzinfo
from typing import Final

import msgspec

from oms.datadir.folder import DataFolder, speaks_fix
from oms.datadir.wire_log import SUFFIX, Entry, generations, read_entries, time_text
from oms.venue.history.safe_text import time_of_day

LINES_MAX: Final = 200
_MARKS: Final = {
    "in": ">",
    "out": "<",
    "in!": "> garbled:",
    "out!": "< garbled:",
    "unreadable": ">",
    "refused": "Logon refused:",
    "closed": "connection closed:",
}
_BEFORE_ANY_MESSAGE: Final = ("tls_refused", "connection_refused")


class _Logged(msgspec.Struct, frozen=True):
    ts: int
    event: str
    user: str = ""
    reason: str = ""


def describe(folder: DataFolder, since_ns: int) -> str:
    """Return the lines for the test's report. `>` is from a client, and `<` is from the venue."""
    entries: list[Entry] = []
    for gateway in folder.venue.gateways:
        if speaks_fix(gateway.protocol):
            logged = list(read_entries([folder.logs / f"{gateway.name}{SUFFIX}"], since_ns))
            entries += logged
            entries += _connections(folder, gateway.name, since_ns, with_closed=not logged)
    if not entries:
        return "The FIX gateways logged no message during this test."
    entries.sort(key=lambda entry: entry.time)
    omitted, last = entries[:-LINES_MAX], entries[-LINES_MAX:]
    zone = folder.zone
    lines = [_text(entry, zone) for entry in omitted if entry.event == "refused"][:LINES_MAX]
    if omitted:
        lines.append(f"(the last {LINES_MAX} of {len(entries)} lines follow)")
    lines += (_text(entry, zone) for entry in last)
    return "\n".join([*lines, f"(the times are in {zone})"])


def _text(entry: Entry, zone: tzinfo) -> str:
    time = time_of_day(datetime.fromisoformat(entry.time).astimezone(zone))
    place = f"{time} {entry.gateway} {entry.sender}"
    return f"{place} {_MARKS[entry.event]} {entry.text}"


def _connections(
    folder: DataFolder, name: str, since_ns: int, *, with_closed: bool
) -> Iterator[Entry]:
    """Yield the ends of connections that a gateway's own log has."""
    for path in reversed(generations(folder.logs / f"{name}.log")[:2]):
        for line in path.read_bytes().splitlines() if path.exists() else ():
            try:
                one = msgspec.json.decode(line, type=_Logged)
            except msgspec.DecodeError:  # A crashed process also writes plain text.
                continue
            is_refused = one.event in _BEFORE_ANY_MESSAGE
            is_closed = with_closed and one.event == "connection_closed"
            if one.ts >= since_ns and (is_refused or is_closed):
                event = "refused" if is_refused else "closed"
                yield Entry(time_text(one.ts), name, event, one.user or "?", "", one.reason)
