"""Encodes rows in the binary format of PostgreSQL's COPY. Called by `postgres/source.py`. Pure."""

from collections.abc import Iterable, Mapping, Sequence

def encode(
    rows: Iterable[tuple[object, ...]],
    columns: Sequence[tuple[str, int, Mapping[int, object] | None]],
) -> bytes:
    """Return the complete input of one COPY.

    Each column has a type, the place of its value in a row, and optionally a mapping that replaces
    that value. None becomes NULL. The types take these values:

    * `bigint`, `integer`: an integer
    * `date`: days since 1970
    * `timestamptz`: nanoseconds since 1970, of which whole microseconds are kept
    * `numeric`: units of 0.0001
    * `numeric_e6`: units of 0.000001
    * `text`: a string, in which NUL becomes U+FFFD, because PostgreSQL cannot store it
    """
