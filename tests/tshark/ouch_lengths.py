"""The lengths that the OUCH 5.0 specification allows, independent of the product's codec."""

from enum import Enum, auto
from typing import Final


class Appendage(Enum):
    """Whether an appendage, with its two-byte length, follows the fixed part of a message."""

    NEVER = auto()
    OPTIONAL = auto()
    REQUIRED = auto()


Layouts = dict[str, tuple[tuple[int, ...], Appendage]]  # type: (sizes of the fixed part, appendage)

INBOUND: Final[Layouts] = {
    "O": ((45,), Appendage.REQUIRED),  # Enter Order
    "U": ((38,), Appendage.REQUIRED),  # Replace Order
    "X": ((9,), Appendage.OPTIONAL),  # Cancel Order
    "M": ((10,), Appendage.OPTIONAL),  # Modify Order
    "C": ((17,), Appendage.REQUIRED),  # Mass Cancel
    "D": ((9,), Appendage.REQUIRED),  # Disable Order Entry
    "E": ((9,), Appendage.REQUIRED),  # Enable Order Entry
    "Q": ((1,), Appendage.OPTIONAL),  # Account Query
}
OUTBOUND: Final[Layouts] = {
    "S": ((10,), Appendage.NEVER),  # System Event
    "A": ((62,), Appendage.REQUIRED),  # Order Accepted
    "U": ((66,), Appendage.REQUIRED),  # Order Replaced
    "C": ((18,), Appendage.OPTIONAL),  # Order Canceled
    "D": ((31, 32), Appendage.OPTIONAL),  # AIQ Canceled
    "E": ((34,), Appendage.REQUIRED),  # Order Executed
    "B": ((36,), Appendage.OPTIONAL),  # Broken Trade
    "J": ((29,), Appendage.OPTIONAL),  # Rejected
    "P": ((13,), Appendage.OPTIONAL),  # Cancel Pending
    "I": ((13,), Appendage.OPTIONAL),  # Cancel Reject
    "T": ((30,), Appendage.OPTIONAL),  # Order Priority Update
    "M": ((18,), Appendage.OPTIONAL),  # Order Modified
    "R": ((14,), Appendage.REQUIRED),  # Order Restated
    "X": ((25,), Appendage.REQUIRED),  # Mass Cancel Response
    "G": ((17,), Appendage.REQUIRED),  # Disable Order Entry Response
    "K": ((17,), Appendage.REQUIRED),  # Enable Order Entry Response
    "Q": ((13,), Appendage.OPTIONAL),  # Account Query Response
}
TAGS_BY_VALUE_SIZE: Final = {
    1: (4, 6, 10, 12, 16, 17, 18, 25, 27, 28, 29),
    2: (24, 30),
    4: (2, 3, 5, 7, 11, 13, 14, 15, 22, 26),
    8: (1, 9, 23),
}
FIRST_PRIVATE_TAG: Final = 128


def length_problem(message: bytes, *, is_inbound: bool) -> str | None:
    """Return what is wrong with the type or the length of a message, or None."""
    kind = chr(message[0])
    layouts = INBOUND if is_inbound else OUTBOUND
    if kind not in layouts:
        return f"unknown OUCH 5.0 type {kind!r}"
    fixed_sizes, appendage = layouts[kind]
    for fixed in fixed_sizes:
        if len(message) == fixed and appendage is not Appendage.REQUIRED:
            return None
        if appendage is Appendage.NEVER:
            continue
        options_at = fixed + 2
        if int.from_bytes(message[fixed:options_at], "big") == len(message) - options_at:
            return _options_problem(message, options_at)
    return f"length {len(message)} is not valid for OUCH 5.0 type {kind!r}"


def _options_problem(message: bytes, offset: int) -> str | None:
    """Check the appendage's options. Each consists of a length, a tag and a value."""
    while offset < len(message):
        length = message[offset]
        if length < 1 or offset + 1 + length > len(message):
            return f"the option at offset {offset} does not fit into the appendage"
        tag, value_size = message[offset + 1], length - 1
        if tag < FIRST_PRIVATE_TAG and tag not in TAGS_BY_VALUE_SIZE.get(value_size, ()):
            return f"a value of {value_size} bytes is not valid for tag {tag}"
        offset += 1 + length
    return None
