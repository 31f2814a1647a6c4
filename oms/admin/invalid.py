"""The error for an operation's invalid input, which names the field."""

import contextlib
from collections.abc import Iterator
from typing import Final

from oms.errors import InvalidArgument

READ: Final = "docs/administration.md, Admin commands"


class InvalidField(InvalidArgument):
    """A field of an administrative operation is invalid. Nothing was changed.

    Attributes:
        field: The name of the field. It is empty if the mistake concerns no single field.
        item: The key of the invalid item, if the field is a mapping. Otherwise, it is None.
    """

    field: str = ""
    item: str | None = None


def wrong(what: str, why: str, field: str = "") -> InvalidField:
    error = InvalidField(
        what=what,
        why=why,
        do="correct the command and run it again; nothing was changed",
        read=READ,
    )
    error.field = field
    return error


@contextlib.contextmanager
def of_item(key: str) -> Iterator[None]:
    """Record in an InvalidField which item of a mapping it concerns."""
    try:
        yield
    except InvalidField as error:
        error.item = key
        raise


@contextlib.contextmanager
def usable(what: str, field: str = "") -> Iterator[None]:
    """Convert a ValueError about a field to an InvalidField."""
    try:
        yield
    except ValueError as error:
        raise wrong(what, str(error), field) from error
