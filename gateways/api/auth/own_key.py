"""Follows whether the owner allows this gateway to administer.

The gateway may administer while it has a published key of its own, and then pushes its commands
under that key. Without a usable key, it continues to serve orders under the shared key.
"""

from collections.abc import Callable
from pathlib import Path
from typing import Final

from zmq.utils import z85

from oms.config import SettingsError
from oms.gateways.api.auth.token_seals import seal_keys
from oms.runtime.process_log import Log
from oms.wire.transport.administering_keys import AdministeringKeys
from oms.wire.transport.sockets import KeyPair

LOOK_EVERY_NS: Final = 1_000_000_000


class OwnKey:
    """`push_with` receives the gateway's own key pair, or None for the shared key."""

    def __init__(
        self, keys: Path, gateway: str, push_with: Callable[[KeyPair | None], None], log: Log
    ) -> None:
        self._published = AdministeringKeys(keys)
        self._gateway = gateway
        self._push_with = push_with
        self._log = log
        self._state: tuple[KeyPair | None, list[bytes], str] = None, [], ""
        self._seal_keys: list[bytes] = []
        self._next_look_ns = 0

    def tick(self, now_ns: int) -> None:
        if now_ns >= self._next_look_ns:
            self._next_look_ns = now_ns + LOOK_EVERY_NS
            self.seal_keys()

    def recent_seal_keys(self) -> list[bytes]:
        """Return the latest result of `seal_keys`, without reading the directory of keys."""
        return self._seal_keys

    def seal_keys(self) -> list[bytes]:
        """Return the present keys for sealing tokens, or none if the gateway may not administer."""
        try:
            pair, problem = self._published.own(self._gateway), ""
        except SettingsError as error:
            pair, problem = None, str(error)
        publics = list(self._published.names()) if pair else []
        if (pair, publics, problem) != self._state:
            self._state = pair, publics, problem
            self._push_with(pair)
            self._seal_keys = seal_keys(z85.decode(pair.secret), publics) if pair else []
            if problem:
                self._log.error("administration_key_unusable", reason=problem)
            else:
                self._log.info("administration", is_on=pair is not None)
        return self._seal_keys
