"""The rule for every protocol: beyond loopback, a gateway requires TLS or a private network.

Called by a gateway when it starts, and by the commands that must know beforehand whether it can.
An issued certificate and the declaration of a private network are files, and not keys of
`gateway.toml`. The previous release ignores them, so they can exist before an upgrade and after a
rollback.
"""

from pathlib import Path
from typing import Final

import msgspec

from oms.config.processes import GatewaySettings
from oms.errors import InvalidConfiguration
from oms.runtime.addresses import is_loopback, split_address

PRIVATE_NETWORK_FILE: Final = "private-network"  # This empty file is in the data directory.
READ: Final = "docs/security.md, TLS"


def issued_file(gateway: str) -> str:
    """Return the name of the file in `keys/` with a gateway's private key and certificate."""
    return f"tls-{gateway}.pem"


def with_issued_certificate(settings: GatewaySettings) -> GatewaySettings:
    """Fill in the issued certificate of a gateway that needs one and names no other."""
    issued = Path(settings.keys) / issued_file(settings.name)
    if exposes_passwords(settings) and issued.exists():
        return msgspec.structs.replace(settings, tls_certificate=str(issued), tls_key="")
    return settings


def exposes_passwords(settings: GatewaySettings) -> bool:
    """Whether clients would send passwords in clear text over a network that is not private."""
    if settings.tls_certificate or is_loopback(split_address(settings.listen)[0]):
        return False
    return not _declaration(settings).exists()


def require_protection(settings: GatewaySettings, what: str) -> None:
    """Raises: SettingsError, with `what` as its first line, if the gateway must not listen."""
    if exposes_passwords(settings):
        raise InvalidConfiguration(
            what=what,
            why=f"{settings.name} would listen on {settings.listen} without TLS, which exposes"
            " passwords to the network",
            do="run `oms cluster certificates` (on several hosts, with the operator's directory),"
            " and enable TLS in the clients; or, if the network is private, keep the clients as"
            f" they are, and create the empty file {_declaration(settings)} (for `oms gateway run"
            " --from`, in the issued directory)",
            read=READ,
        )


def _declaration(settings: GatewaySettings) -> Path:
    return Path(settings.keys).parent / PRIVATE_NETWORK_FILE
