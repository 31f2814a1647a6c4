"""The error of a codec when the peer breaks the protocol.

Raised by every decoder of `oms/wire`; the connection's owner catches it, logs the reason and
closes. Decoders raise nothing else because of their input.
"""


class ProtocolError(Exception):
    """Received bytes violate the protocol.

    Attributes:
        offset: The position of the error, in bytes from the start of the decoder's input.
        reason: A description of the error.
    """

    def __init__(self, offset: int, reason: str) -> None:
        super().__init__(f"{reason} (at byte {offset})")
        self.offset = offset
        self.reason = reason
