"""Ends a stream if the file behind the secret of one of its API keys is replaced or removed.

That revokes API keys without a change in the log, so it has to be polled. The dialects' WebSockets
and streamed responses use this module.
"""

from typing import Final

from oms.gateways.api.auth.logins import Login
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.stream import Stream
from oms.gateways.dialects.endpoint import DialectEndpoint

PERIOD_S: Final = 1.0


class KeySecrets:
    """The secrets that a stream's client has proved."""

    def __init__(self, endpoint: DialectEndpoint, stream: Stream) -> None:
        self._endpoint = endpoint
        self._stream = stream
        self._proved: dict[str, tuple[Login, str]] = {}  # The keys are the IDs of API keys.

    def add(self, who: Login) -> None:
        """Watch the secret of a login's key. Raises: Refusal."""
        is_first = not self._proved
        self._proved.setdefault(who.api_key_id, (who, self._endpoint.secret_of(who)))
        if is_first:
            self._stream.pacing.repeater.add(PERIOD_S, self._request_check)

    def _request_check(self) -> bool:
        self._stream.pacing.secret_checks.add(self._check)
        return not self._stream.over.is_set()

    def _check(self) -> None:
        try:
            if any(self._endpoint.secret_of(who) != one for who, one in self._proved.values()):
                self._stream.end(End.REVOKED)
        except Refusal:  # The key may still be valid at another gateway.
            self._stream.end(End.GONE)
