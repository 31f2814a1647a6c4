"""Finds the session that a FIX Logon asks for, by the rules of the venue's `fix.toml`.

Called by the sessions of both FIX gateways. Pure. Without any rule, a SenderCompID that names no
session of the user selects the user's default session, as it always has.
"""

from collections.abc import Mapping
from typing import Final

from oms.config.fix import VALUE_BYTES_MAX, FixSettings
from oms.messages.enums import Protocol
from oms.venue.link.directory import NOBODY, Credentials, DirectoryIndex

Logon = Mapping[bytes, bytes]

_WRONG_PASSWORD: Final = "unknown user or wrong password"  # noqa: S105 - it is no password


class Senders:
    """The rules for SenderCompID (49), Username (553) and the password."""

    def __init__(self, settings: FixSettings, *, for_market_data: bool = False) -> None:
        self._for_market_data = for_market_data
        self._rejects_unknown = settings.reject_unknown_senders
        self._without_password = frozenset(settings.without_password)

    def needs_password(self, logon: Logon, directory: DirectoryIndex) -> bool:
        sender = _text(logon, b"49")
        is_exempt = sender in self._without_password
        return not (is_exempt and directory.owner_of(Protocol.FIX, sender))

    def user(self, logon: Logon, directory: DirectoryIndex) -> str:
        """Return the name under which the client logs on: Username (553) or SenderCompID (49).

        It may be the name of a session instead of a user.
        """
        has_user = b"553" in logon and self.needs_password(logon, directory)
        return _text(logon, b"553" if has_user else b"49")

    def credentials(self, logon: Logon, directory: DirectoryIndex) -> Credentials:
        """Return the session that the Logon selects and its password's hash, or NOBODY."""
        needs_password = self.needs_password(logon, directory)
        if needs_password and self._why_unknown(logon, directory):
            return NOBODY
        user, sender = _text(logon, b"553") if needs_password else "", _text(logon, b"49")
        return directory.credentials(
            user, Protocol.FIX, sender, for_market_data=self._for_market_data
        )

    def why_refused(self, logon: Logon, directory: DirectoryIndex) -> str:
        """Return the reason for a Logon that has no session, or has a wrong password."""
        if not self.needs_password(logon, directory):
            needed = "permission" if self._for_market_data else "permission to trade"
            return f"the session's user is disabled, has no password, or has no {needed}"
        return self._why_unknown(logon, directory) or _WRONG_PASSWORD

    def _why_unknown(self, logon: Logon, directory: DirectoryIndex) -> str:
        if not self._rejects_unknown:
            return ""
        sender, user = _text(logon, b"49"), _text(logon, b"553")
        owner = directory.owner_of(Protocol.FIX, sender) or directory.user_named(sender)
        shown = ascii(sender[: VALUE_BYTES_MAX + 1])
        if not owner:
            return f"SenderCompID (49) {shown} is not the name of a FIX session or of a user"
        if user and user.upper().strip() != owner:
            return f"SenderCompID (49) {shown} requires the Username (553) {owner}"
        return ""


def _text(logon: Logon, tag: bytes) -> str:
    return logon.get(tag, b"").decode("ascii", "replace")
