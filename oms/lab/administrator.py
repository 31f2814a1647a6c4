"""Runs the product's own verbs of `oms admin` on a market in memory."""

from typing import Final, TypeVar

import msgspec

from oms.admin.requests import RequestRefused
from oms.admin.session import AdminSession
from oms.lab.venue import NODE_ID, Venue
from oms.local.participants import named
from oms.messages import link
from oms.messages.commands import Login
from oms.messages.passwords import KEY_BYTES, SALT_BYTES
from oms.node.queries import CannotAnswer
from oms.node.requests import find_outcome
from oms.transport.keys import Role

NO_FOLDER: Final = "/an in-process market has no data directory"  # for verbs that need one
# Fields that administrators fill at random. The log of a market is reproducible: they are zero.
_DRAWN: Final = {"salt": SALT_BYTES, "key_hash": KEY_BYTES, "verifier": KEY_BYTES}
_T = TypeVar("_T", bound=msgspec.Struct)


class InMemory:
    """Answers the requests that `NodeRequests` sends to nodes."""

    node_ids: Final = [NODE_ID]

    def __init__(self, venue: Venue) -> None:
        self._venue = venue

    def ask(self, node_id: str, request: link.Request, answer: type[_T], timeout_s: float) -> _T:
        del node_id, timeout_s
        try:
            found = self._answer(request)
        except CannotAnswer as error:
            raise RequestRefused(str(error)) from error
        assert isinstance(found, answer), "each request has its answer"
        return found

    def _answer(self, request: link.Request) -> msgspec.Struct:
        if not isinstance(request, link.Submit):
            return self._venue.queries.answer(request, Role.ADMIN)
        command = request.command
        if isinstance(command, Login):
            command = msgspec.structs.replace(command, nonce=self._venue.next_number())
        drawn = {name: bytes(size) for name, size in _DRAWN.items() if hasattr(command, name)}
        command = msgspec.structs.replace(command, **drawn)
        record = find_outcome(command, self._venue.administer(command))
        if not record:
            raise CannotAnswer("the command had no effect, because another administrator logged in")
        return link.Outcome(record)


class Administrator:
    """One session for all administrative commands of a market; the verbs' `VenueHere`."""

    def __init__(self, venue: Venue, time_zone: str) -> None:
        self._venue = venue
        self.time_zone = time_zone
        self.session = AdminSession(
            InMemory(venue),
            monotonic_ns=lambda: venue.now_ns,
            sleep=lambda seconds: venue.wait(round(seconds * 1e9)),
        )

    def participants(self) -> dict[int, str]:
        return dict(named(b"".join((self._venue.before, self._venue.log))))

    def run(self, *words: object) -> str:
        """Run a verb of `oms admin`; returns what it prints. Raises: SettingsError."""
        from oms.cli.admin.administrator import speaking_to, typed  # noqa: PLC0415 - it takes long

        with speaking_to(self):
            return typed(NO_FOLDER, *words)
