"""Writes the feed's frames for ordinary order and market data events, in compiled code."""

def ordinary_frame(data: bytes, offset: int, symbol: str) -> bytes | None:
    """Return the frame of the event at `offset`, or None if Python must build it.

    The event's auxiliary records, such as its client order ID, must precede it in `data`.
    """
