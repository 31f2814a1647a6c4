"""Writes the settings with which a FIX engine logs on to a local venue.

Called by the pytest fixture `venue_fix`. QuickFIX, QuickFIX/J and quickfixgo read the file.
Promises: the logon works whatever the session's numbers were, because both sides begin at 1 with
each Logon, and the engine checks every message of the venue with the dictionary beside the file.
"""

from pathlib import Path
from typing import Final, NamedTuple

from oms.local.fix_xml import write_dictionaries
from oms.local.folder import settings_in_force
from oms.local.venue import LocalVenue

VERSIONS: Final = ("FIX.4.4", "FIX.4.2", "FIXT.1.1")

# An engine ignores keys that it does not know. LogonTag is QuickFIX/J's, which adds these fields to
# the Logon itself. With the other engines the application adds them, from Username and Password.
_SETTINGS: Final = """\
[DEFAULT]
ConnectionType=initiator
StartTime=00:00:00
EndTime=00:00:00
HeartBtInt=30
ReconnectInterval=1
ResetOnLogon=Y
UseDataDictionary=Y
{dictionaries}
FileStorePath={folder}/store
FileLogPath={folder}/log

[SESSION]
BeginString={login.begin_string}
SenderCompID={login.sender_comp_id}
TargetCompID={login.target_comp_id}
SocketConnectHost={login.address[0]}
SocketConnectPort={login.address[1]}
Username={login.user}
Password={login.password}
{logon_tags}
"""


class FixLogin(NamedTuple):
    """The settings with which a FIX engine can log on, as the `venue_fix` fixture returns them.

    Attributes:
        address: The host and port of the FIX gateway.
        begin_string: The BeginString (8), such as "FIX.4.4".
        sender_comp_id: The engine's SenderCompID (49).
        target_comp_id: The engine's TargetCompID (56).
        user: The Username (553).
        password: The Password (554).
        settings: The path of an initiator's settings file for QuickFIX, QuickFIX/J and quickfixgo.
    """

    address: tuple[str, int]
    begin_string: str
    sender_comp_id: str
    target_comp_id: str
    user: str
    password: str
    settings: Path


def fix_login(
    venue: LocalVenue, *, user: str, password: str, version: str, folder: Path
) -> FixLogin:
    """Write a user's settings into `folder`, for the first FIX gateway. Raises: LookupError."""
    if version not in VERSIONS:
        msg = f"{version!r} is not supported; the FIX versions are {', '.join(VERSIONS)}"
        raise LookupError(msg)
    gateway = next(one for one in venue.folder.venue.gateways if one.protocol == "fix")
    login = FixLogin(
        address=venue.addresses_of("fix")[0],
        begin_string=version,
        sender_comp_id=user,
        target_comp_id=settings_in_force(venue.folder, gateway.name).comp_id,
        user=user,
        password=password,
        settings=folder / "quickfix.cfg",
    )
    folder.mkdir(parents=True, exist_ok=True)
    dictionaries = write_dictionaries(folder, version, {})
    text = _SETTINGS.format(
        login=login, folder=folder, dictionaries=dictionaries, logon_tags=_logon_tags(login)
    )
    login.settings.write_text(text, encoding="utf-8")
    return login


def _logon_tags(login: FixLogin) -> str:
    """The Logon's fields with the password: RawData in FIX 4.2, which has no Username."""
    if login.begin_string == "FIX.4.2":
        return f"LogonTag=95={len(login.password)}\nLogonTag1=96={login.password}"
    return f"LogonTag=553={login.user}\nLogonTag1=554={login.password}"
