"""Makes, reads and checks passwords of logins; a given one is never printed or repeated."""

from collections.abc import Sequence

import typer

from oms.admin import credentials
from oms.admin.session import AdminSession
from oms.bounds import SOUP_PASSWORD_BYTES, SOUP_USER_BYTES, USER_NAME_BYTES_MAX
from oms.cli.admin.administrator import wrong
from oms.config import SettingsError
from oms.messages import views
from oms.messages.event_records import Event
from oms.messages.passwords import PASSWORD_BYTES_MAX


def from_stdin(*, is_wanted: bool) -> str | None:
    return typer.get_text_stream("stdin").readline().strip() if is_wanted else None


def give_password(
    session: AdminSession,
    user_id: int,
    chosen: str,
    has: Sequence[views.CredentialView],
    *,
    by_ouch: bool,
) -> Event:
    """Set it wherever it fits; none that the user had before is left."""
    try:
        commands = credentials.set_password(user_id, chosen, has, by_ouch=by_ouch)
    except ValueError as error:
        raise no_place(str(error)) from error
    return [session.execute(command) for command in commands][-1]


def print_password(made_up: str) -> None:
    print(f"password {made_up}  (shown only once)")


def by_whom(*, by_ouch: bool) -> str:
    """The rest of the answer for a login that OUCH has no room for."""
    if by_ouch:
        return ""
    return (
        f", not usable over OUCH, which allows {SOUP_USER_BYTES} characters in a name and"
        f" {SOUP_PASSWORD_BYTES} in a password"
    )


def check_login(name: str, chosen: str, *, has_others: bool) -> bool:
    """Whether OUCH has room; `has_others`: other protocols have more. Raises: SettingsError."""
    for what, text, by_ouch, most in (
        (f"user name {name!r}", name, SOUP_USER_BYTES, USER_NAME_BYTES_MAX),
        ("password", chosen, SOUP_PASSWORD_BYTES, PASSWORD_BYTES_MAX),
    ):
        length = most if has_others else by_ouch
        is_sent_whole = text.isascii() and text.isprintable() and text == text.strip()
        if not is_sent_whole or not 0 < len(text) <= length:
            why = (
                f"it must have 1 to {length} printable ASCII characters, without leading or"
                " trailing spaces"
            )
            more = (
                ""
                if has_others
                else " (this is the limit of OUCH; `oms gateway add` adds FIX, which allows more)"
            )
            raise wrong(f"invalid {what}", why + more)
    return len(name) <= SOUP_USER_BYTES and len(chosen) <= SOUP_PASSWORD_BYTES


def no_place(why: str) -> SettingsError:
    return wrong(
        "the user has the maximum number of credentials",
        f"{why}; revoke one with `oms admin user keys NAME --remove NUMBER`",
    )
