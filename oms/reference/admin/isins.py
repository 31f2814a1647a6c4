"""Sets the ISIN of an instrument.

Called by the administration. No two listed instruments have the same ISIN. A delisted instrument
keeps its ISIN for the records, but another instrument can be given the same one.
"""

from typing import Final

from oms.messages import records
from oms.messages.enums import LaterKind
from oms.messages.isin import is_isin
from oms.messages.reasons import RejectReason
from oms.reference.state.state import Answer, Venue

_FIELDS: Final = records.pick(LaterKind.SET_ISIN, "instrument_id", "isin")


def set_isin(venue: Venue, record: bytes) -> Answer:
    instrument_id, padded = _FIELDS.unpack(record)
    instrument = venue.instrument(instrument_id)
    if instrument is None:
        return RejectReason.UNKNOWN_ID, instrument_id
    if instrument.is_delisted:
        return RejectReason.DELISTED, instrument_id
    isin = padded.rstrip(b"\0")
    if venue.refuses(isin=isin and not is_isin(isin.decode("latin-1"))):
        return RejectReason.BAD_VALUE, instrument_id
    if is_taken(venue, isin, instrument_id):
        return RejectReason.DUPLICATE_ID, instrument_id
    instrument.isin = isin
    return RejectReason.NONE, instrument_id


def is_taken(venue: Venue, isin: bytes, instrument_id: int) -> bool:
    """Return whether a listed instrument other than `instrument_id` has this ISIN."""
    return bool(isin) and any(
        other.isin == isin and other.instrument_id != instrument_id and not other.is_delisted
        for other in venue.instruments
    )
