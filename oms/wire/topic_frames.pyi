"""Writes the topic frames of ordinary events, in C."""

def ordinary_frame(data: bytes, offset: int, symbol: str) -> bytes | None:
    """Return the frame of the event at `offset`, or None if Python must build it.

    The records that lead the event must precede it in `data`.
    """
