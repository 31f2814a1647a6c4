"""The keys of the gateways that the owner has allowed to administer the venue.

Such a gateway has a key of its own, `gateway-admin-NAME`, besides the key that all gateways share.
It may administer for as long as its public key is published (`keys.py`). Nodes and gateways read
the files again when they change, so neither needs a restart. If the files cannot be read, no
gateway may administer.
"""

from pathlib import Path
from typing import Final

from zmq.utils import z85

from oms.config import SettingsError
from oms.wire.transport.keys import KeyFolder, Role, times_and_sizes
from oms.wire.transport.sockets import KeyPair

# An administering key's name begins with the gateway role, so that a release without administration
# accepts the key too.
_PREFIX: Final = f"{Role.GATEWAY}-admin-"


def key_name(gateway: str) -> str:
    return _PREFIX + gateway


class AdministeringKeys:
    """Reads the current public keys of the gateways that may administer the venue."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._seen: list[tuple[int, int]] | None = None
        self._names: dict[bytes, str] = {}
        self._own: KeyPair | None = None

    def names(self) -> dict[bytes, str]:
        """Return the keys' names by raw public key. During a rotation, former keys count too."""
        seen = times_and_sizes(self._path)
        if seen != self._seen:
            try:
                allowed = KeyFolder(self._path).allowed()
            except SettingsError:
                # The key files may be being copied, so the next call reads them again.
                return {}
            self._names = {key: name for key, name in allowed.items() if name.startswith(_PREFIX)}
            self._seen = seen
        return self._names

    def allows(self, key: bytes) -> bool:
        return key in self.names()

    def own(self, gateway: str) -> KeyPair | None:
        """Return this gateway's key pair, or None if the gateway may not administer.

        During a rotation, a running gateway keeps its pair for as long as the pair is valid.

        Raises:
            SettingsError: The public key is published, but the secret key cannot be used.
        """
        names = self.names()
        if self._own is not None and z85.decode(self._own.public) not in names:
            self._own = None
        if self._own is None and key_name(gateway) in names.values():
            self._own = KeyFolder(self._path).pair(key_name(gateway))
        return self._own
