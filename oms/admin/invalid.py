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
    """

    field: str = ""


def wrong(what: str, why: str, field: str = "") -> InvalidField:
    error = InvalidField(
        what=what,
        why=why,
        do="correct the command and run it again; nothing was changed",
        read=READ,
    )
    error.field = field
    return error


def nothing_named(words: str) -> InvalidField:
    why = f"at least one option is required; `oms admin {words} --help` lists the options"
    return wrong("no change was specified", why)


@contextlib.contextmanager
def usable(what: str, field: str = "") -> Iterator[None]:
    """Convert a ValueError about a field to an InvalidField."""
    try:
        yield
    except ValueError as error:
        raise wrong(what, str(error), field) from error
