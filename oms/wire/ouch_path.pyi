"""Reads and writes ordinary OUCH messages, in C. The Python code defines the results."""

from collections.abc import Callable
from typing import final

from oms.messages.commands import CancelOrder, NewOrder, ReplaceOrder

def encode_run(
    data: bytes,
    start: int,
    end: int,
    session_id: int,
    next_out_seq: int,
    symbols: dict[int, bytes],
    midnight_ns: int,
    packets: list[bytes],
    encode_other: Callable[[bytes, int, dict[int, bytes], int], bytes] = ...,
) -> tuple[int, int]:
    """Add the session's events from `next_out_seq` on to `packets`, as `encode_packet` writes them.

    Records of other sessions between `start` and `end` are skipped. Returns the next number and the
    offset reached: a day's first event is there, or a number is missing. Raises: see
    `encode_packet`, which `encode_other` replaces for rejections and other infrequent events.
    """

@final
class OrderReader:
    """Makes commands of one login's requests, if they are plain or have a known shape."""

    def __init__(
        self,
        *,
        session_id: int,
        conn_epoch: int,
        default_account_id: int,
        policy: int,
        sides: dict[int, int],
        day: int,
        ioc: int,
        limit: int,
    ) -> None:
        """`sides`, `day`, `ioc` and `limit` are the command's values for OUCH's codes."""

    @property
    def firms(self) -> dict[bytes, bytes]:
        """Appendages with a firm and nothing else, and the firm; the caller adds them."""

    def use_names(self, accounts: dict[bytes, int], instruments: dict[bytes, int]) -> None:
        """Use the names of a changed directory, and forget all shapes."""

    def forget_shapes(self) -> None:
        """Call this when the Python code would translate a message differently."""

    @property
    def shape_count(self) -> int:
        """The number of remembered shapes."""

    def learn(self, packet: bytes, command: object) -> None:
        """Keep a packet's command as a model, if the model reproduces that command."""

    def read(
        self, packet: bytes, client_seq: int, not_after_ns: int
    ) -> NewOrder | ReplaceOrder | CancelOrder | None:
        """The command in an unsequenced packet (without its length); None if it needs Python."""
