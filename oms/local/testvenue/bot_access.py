"""Gives an isolated bot access to a venue's FIX gateways.

`oms run-bot`, `oms drill` and the fixture `venue_bot` call this module, so that a bot finds the
same environment variables under all three. It sends no request, and so works without a leader.
"""

from pathlib import Path

from oms.datadir.folder import HOST
from oms.local.testvenue.fix_settings import Sender, fix_login
from oms.local.venue import LocalVenue
from oms.testvenue.bots.launch import HTTP_ONLY, Access


def fix_access(
    venue: LocalVenue,
    user: str,
    password: str,
    folder: Path,
    *,
    port: int = 0,
    reset_on_logon: bool = True,
) -> Access:
    """Write a QuickFIX settings file into `folder`, and return the bot's ports and variables.

    `port` is the port for order entry in the bot's namespace. The default is the gateway's own.
    Without a password, the variables for the password and the settings file are left out.
    """
    gateways = venue.addresses_of("fix")
    if not gateways:
        return HTTP_ONLY
    port = port or gateways[0][1]
    login = fix_login(
        venue,
        Sender(user.upper(), user.upper()),
        password=password,
        folder=folder,
        reset_on_logon=reset_on_logon,
        address=(HOST, port),
    )
    variables = {
        "QUORATE_FIX": f"{HOST}:{port}",
        "QUORATE_FIX_SENDER": login.sender_comp_id,
        "QUORATE_FIX_TARGET": login.target_comp_id,
    }
    if password:
        variables["QUORATE_FIX_PASSWORD"] = password
        variables["QUORATE_FIX_SETTINGS"] = str(login.settings)
    ports = {address[1]: [address] for address in venue.addresses_of("fix-md")}
    return Access(ports | {port: gateways}, variables, shared=[folder])
