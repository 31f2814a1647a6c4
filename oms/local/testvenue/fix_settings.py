"""Writes the settings with which a FIX engine logs on to a local venue.

Called by the pytest fixture `venue_fix`. QuickFIX, QuickFIX/J and quickfixgo read the file.
Promises: the settings have the CompIDs, user-defined fields and certificate that the gateway has,
and the engine checks every message of the venue with the dictionary beside the file.
"""

from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from oms.admin.session import AdminSession
from oms.config.fix_file import has_wire_log, read_fix_settings
from oms.datadir.folder import open_folder, settings_in_force
from oms.datadir.gateway_kinds import KINDS
from oms.datadir.wire_log import SUFFIX, FixMessage, read_entries
from oms.errors import InvalidConfiguration
from oms.local.process_folders import add_gateway, next_gateway
from oms.local.testvenue.fix_trust import CERTIFICATE, write_trust
from oms.local.testvenue.fix_xml import write_dictionaries
from oms.local.venue import LocalVenue
from oms.messages import link, views
from oms.messages.enums import FixVersion, Protocol
from oms.runtime.atomic_files import Sync, write_whole

# The BeginString of each version, by the names that `venue_fix` accepts.
VERSIONS: Final = {
    "FIX.4.4": "FIX.4.4", "FIX.4.2": "FIX.4.2", "FIX.5.0SP2": "FIXT.1.1", "FIXT.1.1": "FIXT.1.1",
}  # fmt: skip
_DEFAULT_VERSIONS: Final = {FixVersion.FIX42: "FIX.4.2", FixVersion.FIX50SP2: "FIX.5.0SP2"}
_MARKET_DATA: Final = "fix-md"
_SOURCE_FILE: Final = "wire-log.json"
_BLANKS: Final = " \0"

# An engine ignores keys that it does not know. LogonTag is QuickFIX/J's, which adds these fields to
# the Logon itself. With the other engines the application adds them, from Username and Password.
_SETTINGS: Final = """\
[DEFAULT]
ConnectionType=initiator
StartTime=00:00:00
EndTime=23:59:59
HeartBtInt=30
ReconnectInterval=1
ResetOnLogon={reset_on_logon}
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


class _WireLogSource(msgspec.Struct, frozen=True):
    """Where the messages of a login are. It is a file, so that `FixLogin` keeps seven fields."""

    data: str
    pattern: str
    since_ns: int


class FixLogin(NamedTuple):
    """The settings with which a FIX engine can log on, as the `venue_fix` fixture returns them.

    Attributes:
        address: The host and port of the FIX gateway.
        begin_string: The BeginString (8), such as "FIX.4.4". FIX 5.0 SP2 has "FIXT.1.1".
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

    @property
    def certificate(self) -> Path | None:
        """The path of the gateway's TLS certificate in PEM format, or None without TLS."""
        path = self.settings.with_name(CERTIFICATE)
        return path if path.exists() else None

    def messages(self, by: str | None = None, msg_type: str | None = None) -> list[FixMessage]:
        """Read this SenderCompID's messages of the current test from the wire log.

        A message is in the log before the client can receive it or its response.

        Args:
            by: "client" or "venue", to return only the messages that this side sent.
            msg_type: A MsgType (35), to return only such messages.

        Returns:
            The messages in the order in which the gateways received and sent them.

        Raises:
            ValueError: `by` has another value.
            oms.errors.InvalidConfiguration: The venue's configuration turns the wire log off.
        """
        if by not in {None, "client", "venue"}:
            raise ValueError(f'by must be "client" or "venue", not {by!r}')
        saved = self.settings.with_name(_SOURCE_FILE).read_bytes()
        source = msgspec.json.decode(saved, type=_WireLogSource)
        data = Path(source.data)
        if not has_wire_log(data, read_fix_settings(data)):
            raise InvalidConfiguration(
                what=f"cannot read the FIX messages of {self.sender_comp_id}",
                why="the venue's wire log is off",
                do="remove `wire_log = false` from the table [fix] of the configuration",
                read="docs/fix-testing.md, The wire log",
            )
        entries = read_entries(sorted(data.glob(source.pattern)), source.since_ns)
        own = [
            one.message() for one in entries if one.is_message and one.is_of(self.sender_comp_id)
        ]
        return [one for one in own if by in {None, one.by} and msg_type in {None, one.get(35)}]


class Sender(NamedTuple):
    """A SenderCompID, its user, and the version that an engine uses unless the test names one."""

    comp_id: str
    user: str
    version: str = "FIX.4.4"


def named_sessions(venue: LocalVenue) -> dict[str, Sender]:
    """Return the FIX sessions that have a name, by that name. Raises: SettingsError."""
    directory = AdminSession(venue.requests()).read(link.GetDirectory(), views.Directory)
    users = {one.user_id: one.name.strip(_BLANKS) for one in directory.users}
    return {
        name: Sender(
            name, users[one.user_id], _DEFAULT_VERSIONS.get(FixVersion(one.version), "FIX.4.4")
        )
        for one in directory.sessions
        if one.protocol == Protocol.FIX and (name := one.name.strip(_BLANKS))
    }


def begin_string_of(version: str) -> str:
    """Raises: LookupError."""
    if version not in VERSIONS:
        msg = f"{version!r} is not supported; the FIX versions are {', '.join(VERSIONS)}"
        raise LookupError(msg)
    return VERSIONS[version]


def fix_login(
    venue: LocalVenue,
    sender: Sender,
    *,
    password: str,
    folder: Path,
    reset_on_logon: bool = True,
    since_ns: int = 0,
    protocol: str = "fix",
    address: tuple[str, int] | None = None,
) -> FixLogin:
    """Write settings for the first gateway of `protocol` into `folder`. Raises: LookupError.

    `FixLogin.messages` returns the messages from `since_ns` on. `address` replaces the gateway's
    own, for an engine that connects through a forwarder.
    """
    if protocol == _MARKET_DATA:
        if not reset_on_logon:
            raise ValueError("a market data session requires reset_on_logon=True")
        _start_market_data_gateway(venue)
    gateway = next(one for one in venue.folder.venue.gateways if one.protocol == protocol)
    in_force = settings_in_force(venue.folder, gateway.name)
    login = FixLogin(
        address=address or venue.addresses_of(protocol)[0],
        begin_string=begin_string_of(sender.version),
        sender_comp_id=sender.comp_id,
        target_comp_id=in_force.comp_id,
        user=sender.user,
        password=password,
        settings=folder / "quickfix.cfg",
    )
    folder.mkdir(parents=True, exist_ok=True)
    own_fields = read_fix_settings(venue.folder.path).fields
    text = _SETTINGS.format(
        login=login,
        folder=folder,
        reset_on_logon="Y" if reset_on_logon else "N",
        dictionaries=write_dictionaries(folder, login.begin_string, own_fields),
        logon_tags=_logon_tags(login),
    )
    if protocol == _MARKET_DATA:  # An engine may also have an order session with these CompIDs.
        text += "SessionQualifier=MD\n"
    text += write_trust(folder, in_force.tls_certificate)
    write_whole(login.settings, text, sync=Sync.NOTHING)  # The file contains the password.
    pattern = f"{venue.folder.logs.name}/{KINDS[protocol].letter}*{SUFFIX}"
    source = _WireLogSource(str(venue.folder.path), pattern, since_ns)
    (folder / _SOURCE_FILE).write_bytes(msgspec.json.encode(source))
    return login


def _start_market_data_gateway(venue: LocalVenue) -> None:
    """Add the gateway unless the venue has one. It uses the sessions of the gateway for orders."""
    venue.folder.venue = open_folder(venue.folder.path).venue  # `oms gateway add` may have run.
    if not venue.addresses_of(_MARKET_DATA):
        gateway = next_gateway(venue.folder, _MARKET_DATA)
        add_gateway(venue.folder, gateway, venue.nodes)
        venue.restart(gateway.name)


def _logon_tags(login: FixLogin) -> str:
    """The Logon's fields with the password: RawData in FIX 4.2, which has no Username."""
    if login.begin_string == "FIX.4.2":
        return f"LogonTag=95={len(login.password)}\nLogonTag1=96={login.password}"
    return f"LogonTag=553={login.user}\nLogonTag1=554={login.password}"
