"""Finds the instruments whose volatility auction keeps repeating, for the health check.

The engine publishes the phase again for each extension and each further auction. This module counts
those events at the end of an instrument's market data, and reads nothing for other phases.
"""

import shlex
from collections.abc import Iterator
from typing import Final

from oms.admin.names import BLANKS
from oms.admin.session import AdminSession
from oms.bounds import EVENT_BYTES
from oms.local.health.finding import Finding
from oms.messages import link, views
from oms.messages.enums import EventKind, Phase
from oms.messages.event_records import unpack_event
from oms.wire.transport import topics

_PERIODS: Final = 4  # An auction, its extension and one further auction are normal after a jump.
_PAGE_EVENTS: Final = 256  # One response of a node has room for these.
_EVENTS_MAX: Final = 64 * _PAGE_EVENTS
_BEYOND_END: Final = 1 << 62


def repeating_auctions(session: AdminSession, directory: views.Directory) -> Iterator[Finding]:
    """Raises: AdminRejected, AdminUnavailable."""
    for instrument in directory.instruments:
        if instrument.phase != Phase.VOLATILITY_AUCTION:
            continue
        symbol = instrument.symbol.strip(BLANKS)
        phases = _latest_phases(session, symbol)
        if all(next(phases, None) == Phase.VOLATILITY_AUCTION for _ in range(_PERIODS)):
            yield Finding(
                f"instrument {symbol}",
                "its volatility auction keeps repeating, because orders crossed beyond a band",
                f"widen the bands with `oms admin bands {shlex.quote(symbol)}` and its options"
                " --static, --dynamic and --for, or cancel the crossing orders. Then end the"
                f" auction with `oms admin phase {shlex.quote(symbol)} CONTINUOUS`",
            )


def _latest_phases(session: AdminSession, symbol: str) -> Iterator[int]:
    """The published phases, the newest first."""
    topic = topics.market_data(symbol).decode()
    newest = session.read(link.ReplayTopic(topic, _BEYOND_END), link.Frames).topic_seq
    for last in range(newest, max(newest - _EVENTS_MAX, 0), -_PAGE_EVENTS):
        request = link.ReplayTopic(topic, max(last - _PAGE_EVENTS + 1, 1), as_records=True)
        records = session.read(request, link.Records)
        for offset in reversed(range(0, len(records.data), EVENT_BYTES)):
            if records.data[offset] == EventKind.PHASE_CHANGED:
                event = unpack_event(records.data, offset)
                if event.topic_seq <= last:
                    yield event.reason
        if records.expired_seq:
            return
