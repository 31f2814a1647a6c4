"""Looks up the ID of an instrument or account that a user has named."""

from collections.abc import Mapping

from oms.errors import InvalidArgument
from oms.messages.views import Directory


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


def check_user(user: str, directory: Directory) -> None:
    """Raises: InvalidArgument if the market has no such user."""
    users = [one.name.strip("\0 ") for one in directory.users[1:]]
    if user.upper() not in users:
        raise InvalidArgument(
            what=f"there is no user {user!r} in this market",
            why=f"the available users are: {', '.join(users) or 'none'}",
            do="use one of these users, or add the user to the market's configuration",
            read="docs/lab.md",
        )


def check_has_account(user: str, directory: Directory) -> None:
    """Raises: InvalidArgument if this existing user has no permission for any account."""
    view = next(one for one in directory.users if one.name.strip("\0 ") == user.upper())
    if not any(bits for account_id, bits in view.entitlements.items() if account_id):
        raise InvalidArgument(
            what=f"cannot log in as {user!r}",
            why="the user has no account",
            do="add an account's code to the user's `accounts` in the market's configuration",
            read="docs/lab.md",
        )
