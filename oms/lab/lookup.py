"""Looks up the ID of an instrument or account that a user has named."""

from collections.abc import Mapping

from oms.errors import InvalidArgument


def number_of(name: str, known: Mapping[bytes, int], what: str) -> int:
    number = known.get(name.encode())
    if number is None:
        raise InvalidArgument(
            what=f"there is no {what} {name!r} in this market",
            why=f"the available {what}s are: {', '.join(one.decode() for one in known) or 'none'}",
            do=f"use one of these {what}s, or add the {what} to the market's configuration",
            read="docs/lab.md",
        )
    return number
